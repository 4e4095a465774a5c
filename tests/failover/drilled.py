"""What the tests of drills share: Sentinels around a system that may suffer, and the report of a drill of it."""
from changing import Changing
from instance import Instance
from program import Answer
from servers import eventually

# As long as the Sentinels of the tests need for a failover, and then for making the old master a replica.
TIMES = ["--baseline", "2s", "--hold", "5s", "--settle", "13s"]
MARK = "redisctl:drill-until"


class Drilled(Changing):
    def allowed(self, save: str = "3600 1", **how) -> tuple:
        """Sentinels around a system that may suffer, and the flags that every drill of it has."""
        council = self.enterContext(Instance(master_options=(f"save {save}",), **how))
        for replica in council.replicas:
            replica.command("CONFIG", "SET", "save", save.strip('"'))
        flags = [*council.flags(), "--confirm", council.sentinels[0].address]
        self.drill("allow", *flags, "--for", "1h")
        return council, flags

    def marked(self, *options: str) -> tuple:
        """The same without Sentinels."""
        nodes = self.written("save 3600 1", *options)
        flags = [*self.hosts(nodes), "--confirm", nodes[0].address]
        self.drill("allow", *flags, "--for", "1h")
        return nodes, flags

    def drill(self, fault: str, *arguments, code: int = 0) -> Answer:
        answer = self.start("drill", fault, *arguments).finish(120)
        self.assertEqual(answer.code, code, answer)
        return answer

    def report(self, fault: str, *arguments, code: int = 0) -> dict:
        answer = self.drill(fault, *arguments, "--json", code=code)
        document = answer.document
        self.fits(document, "DrillReport", answer)
        return document["items"][0]

    def assert_nothing_left(self, council: Instance) -> None:
        """But the mark, and what the test itself has written."""
        for node in (council.master, *council.replicas):
            eventually("only the mark is left",
                       lambda node=node: {key for key in node.command("KEYS", "*") if not key.startswith(b"test:")} <= {MARK.encode()}, 5)
