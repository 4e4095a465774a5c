"""What every command promises among several instances. The list of commands comes from the command table, so a new one is covered."""
import re
import signal

import hints
from changing import PASSWORD, Changing, Running
from cluster import NAME
from command_coverage import TABLE, command_table
from instance import master
from neighbors import NEIGHBOR, TARGET, Neighbors, changing_calls
from program import Answer
from servers import eventually
from target_rows import ROWS

WITH_TARGET = re.findall(r'"([^"]+)", \w+, target,', TABLE.read_text())
CONSENT = re.compile(r"(?<!\S)(?:-y|--yes|--accept-data-loss|--confirm(?! NAME\b))(?!\S)")
# Commands outside the group `change` that change something.
ALSO_CHANGING = {"cli", "exec", "reach"}
# Without --instance, these do not refuse a namespace with several instances.
SELECTS_BY_ITSELF = {
    "abort": "the journal names the instance",
    "resume": "the journal names the instance",
    "promote-replica": "the node selects its instance",
    "rebuild": "the node selects its instance",
    "resync-replica": "the node selects its instance",
    "sentinel reset": "only one instance has Sentinels",
    "sentinel set": "only one instance has Sentinels",
    "sentinel sync": "only one instance has Sentinels",
    "aof-rewrite": "it only saves; test_several_instances.py has its prompt",
    "bgsave": "it only saves; test_several_instances.py has its prompt",
    "evacuate": "its target is a Kubernetes node",
}
# They read records, which need no instance to exist.
WITHOUT_LOOKUP = {"history", "report"}
# They run until they are stopped.
LONG_RUNNING = {"guard", "migrate relay"}
# The exit code on the target, where it is not 0.
EXIT_CODES = {
    "delete-check": 1,  # the pods have no volumes
    "reach": 4,  # the fake API server runs no Jobs; test_reach.py has a real one
    "upgrade manifests": 3,  # nor does it list its resources; test_upgrade_manifests.py has a real one
}


class OneTarget(Changing):
    def check_command(self, command):
        self.assertIn(command, ROWS, "add a row to target_rows.py")
        self.command, self.scenario = command, ROWS[command](self)
        others = [self.written(f"masterauth {PASSWORD}", password=PASSWORD, replicas=1) for _ in range(2)]
        self.api = Neighbors(self.scenario.cluster, *others)
        self.others = self.api.changes_of_others()
        self.is_change = command_table()[command] == "change"
        untouched = self.changes_of_target()
        self.check_unknown_instances()
        if (self.is_change or command in ALSO_CHANGING) and command not in SELECTS_BY_ITSELF:
            self.check_ambiguous_target()
        if self.is_change:
            self.check_confirmation_of_another_instance()
        self.check_read_only()
        self.assertEqual(self.changes_of_target(), untouched)
        self.check_run()

    def changes_of_target(self):
        running = [server for server in self.scenario.servers if server.process.poll() is None]
        settings = [master(sentinel)["parallel-syncs"] for sentinel in self.scenario.sentinels]
        writes = [change[:2] for change in self.scenario.cluster.changes]
        return changing_calls(running) | {"Sentinels": settings, "API": writes}

    def begin(self, *target, confirm=TARGET, **env):
        consent = ["--yes", "--confirm", confirm] if self.is_change else []
        words = [*self.command.split(), "--kubeconfig", self.api.kubeconfig(), "--via", "port-forward", *target, *consent, *self.scenario.arguments]
        return self.enterContext(Running(*words, env=self.environment(self.scenario.env | env)))

    def finish(self, running: Running) -> Answer:
        answer = running.finish(120)
        self.assertEqual(self.api.changes_of_others(), self.others, answer)
        return answer

    def hints_with_consent(self, answer):
        lines = [line for output in (answer.out, answer.err) for hint in hints.hints_in(output) for _, line in hints.COMMAND.findall(hint)]
        return [line for line in lines if CONSENT.search(line)]

    def check_unknown_instances(self):
        for name in ("default/my-redsi", "default/queue", "shop/sessions", "empty/my-redis"):
            answer = self.finish(self.begin("--instance", name, confirm=NAME))
            if self.command not in WITHOUT_LOOKUP:
                self.assertNotEqual(answer.code, 0, answer)
            self.assertEqual(self.hints_with_consent(answer), [], answer)

    def check_ambiguous_target(self):
        answer = self.finish(self.begin("-n", "default", confirm=NAME))
        self.assertIn(answer.code, (3, 6), answer)
        self.assertIn(f"{TARGET}, {NEIGHBOR}", answer.err)
        self.assertIn("--instance NAME", answer.err)
        self.assertEqual(self.hints_with_consent(answer), [], answer)

    def check_confirmation_of_another_instance(self):
        for name in (NEIGHBOR, f"shop/{NAME}"):
            answer = self.finish(self.begin("--instance", TARGET, confirm=name))
            self.assertEqual(self.hints_with_consent(answer), [], answer)

    def check_read_only(self):
        backups = set(self.state.glob("backups/**/*"))
        answer = self.finish(self.begin("--instance", TARGET, REDISCTL_READ_ONLY="1"))
        is_refused = self.is_change or self.command in ALSO_CHANGING
        self.assertEqual(answer.code, 6 if is_refused else EXIT_CODES.get(self.command, 0), answer)
        if self.is_change:
            self.assertNotIn("read-only mode", self.finish(self.begin("--instance", TARGET, "--dry-run", REDISCTL_READ_ONLY="1")).err)
        self.assertLessEqual(backups, set(self.state.glob("backups/**/*")), answer)

    def check_run(self):
        self.api.twin.asked.clear()
        running = self.begin("--instance", TARGET)
        if self.command in LONG_RUNNING:
            self.stop_when_working(running)
        answer = self.finish(running)
        self.assertEqual(answer.code, EXIT_CODES.get(self.command, 0), answer)
        self.assertEqual(self.api.twin.asked, [], answer)
        self.assertNotRegex(answer.said, r"sessions-\d|shop/", answer)
        for line in self.hints_with_consent(answer):
            self.assertRegex(line, rf"^{self.command} (?=.*--namespace default)(?=.*--instance (default/)?{NAME})", answer)

    def stop_when_working(self, running):
        if self.command == "guard":
            eventually("the replica is attached", lambda: self.scenario.servers[2].info()["master_link_status"] == "up", 60)
        else:
            eventually("it reports", lambda: running.lines or running.stderr())
        running.send(signal.SIGINT)


for name in WITH_TARGET:
    setattr(OneTarget, "test_" + name.replace(" ", "_").replace("-", "_"), lambda self, command=name: self.check_command(command))
