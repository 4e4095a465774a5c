"""SET, MULTI, scripts and functions at once, through a planned switch of each version with each engine.

None that was acknowledged is lost, or the plan said before that this cannot be promised."""
from changing import Changing
from versions import INSTALLED, NEWEST_VALKEY, VERSIONS
from watched import Watched

# Their servers know no FAILOVER.
OLD = ("6.0",)
# No functions, and no SENTINEL DEBUG, which the tests use to make Sentinels faster.
BEFORE_7 = ("6.0", "6.2")
ALL_ENGINES = "sentinel-coordinated", "sentinel", "sentinel-ahead"
# With Sentinels, where it is not the two that all others know.
ENGINES = {"6.0": ("sentinel",), **dict.fromkeys(("valkey-9", NEWEST_VALKEY), ALL_ENGINES)}


class Through(Changing):
    def check_switch(self, nodes: list, version: str, engine: str) -> list:
        chosen = ["--engine", engine] if engine else []
        promised = self.plan("failover", "--promote", nodes[1].address, *chosen, nodes=nodes)["lossBoundBytes"] == 0
        kinds = ("set", "transaction", "script") if version in BEFORE_7 else ("set", "transaction", "script", "function")
        writers = {kind: self.writing(nodes, kind=kind, writers=1, rate=300) for kind in kinds}
        change = self.change("failover", "--promote", nodes[1].address, *chosen, "--yes", nodes=nodes, code=None)
        # docs/contributing/engines.md: without a pause, a script that runs just before the demotion rolls the failover back.
        if version == "6.0" and (change.code, change.steps("failed")) == (8, ["drain"]):
            self.assertEqual({writer.stop(master=nodes[0].address).lost for writer in writers.values()}, {0}, change)
            return nodes
        self.assertEqual((change.code, change.result["outcome"]), (0, "done"), change)
        lost = {kind: writer.stop(master=nodes[1].address).lost for kind, writer in writers.items()}
        said = change.result["proof"]["nothingLost"]
        self.assertEqual((promised, lost, said), (True, dict.fromkeys(kinds, 0), True), change)
        return [nodes[1], nodes[0], *nodes[2:]]


class Alone(Through):
    def test_without_sentinels(self):
        for version in (INSTALLED, *VERSIONS):
            with self.separate_case(version=version):
                nodes = self.system(version=version)
                for engine in ("fenced",) if version in OLD else ("failover-command", "fenced"):
                    with self.subTest(engine=engine):
                        nodes = self.check_switch(nodes, version, engine)


class ByASentinel(Watched, Through):
    def test_with_sentinels(self):
        for version in (INSTALLED, *VERSIONS):
            self.sentinel_versions = (INSTALLED if version in BEFORE_7 else version,)
            for engine in ENGINES.get(version, ("sentinel", "sentinel-ahead")):
                with self.separate_case(version=version, engine=engine):
                    self.check_switch(self.system(version=version), version, engine)
