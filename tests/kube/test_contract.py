"""What every changing command promises. The list of commands comes from the program, so a new one is covered."""
import contextlib
import json
import os
import re
import signal
import time

from changing import SWITCHING, Changing, Running
from cluster import NAME
from command_coverage import changing_commands
from contract_scenarios import SCENARIOS
from instance import master
from keyboard import Keyboard
from program import REDISCTL, redisctl
from servers import eventually
from walking import answer_to_prompt

RENEWAL_SECONDS = 5
# They only save data, or run the user's own program. Cron jobs have always run them without --yes.
WITHOUT_CONSENT = {"aof-rewrite", "bgsave", "migrate relay", "shell", "snapshot create"}
# They run until they are stopped, beside other changes, so they hold no lock on the instance and write no journal.
LONG_RUNNING = {"guard", "migrate relay", "shell"}
# They continue another run's journal, so an interruption would use up the scenario. tests/failover/test_kill_and_resume.py interrupts them.
CONTINUING = {"abort", "resume"}


class Contract(Changing):
    def check_contract(self, command):
        self.assertIn(command, SCENARIOS, "add a scenario to contract_scenarios.py")
        self.command, self.scenario = command, SCENARIOS[command](self)
        self.untouched = self.observe()
        planned = self.check_dry_run()
        self.check_warnings_of_the_plan()
        self.check_consent()
        if command in LONG_RUNNING:
            return
        self.check_refused_while_locked()
        if command not in WITHOUT_CONSENT:
            self.check_changed_at_the_prompt()
        if command not in CONTINUING:
            self.check_lock_is_renewed()
            for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
                self.check_signal(number)
            self.check_killed()
        self.check_run(planned)

    def words(self, *flags):
        applies = ["--apply"] if self.command == "heal" and "--dry-run" not in flags else []
        return [*self.scenario.target, *self.scenario.arguments, *applies, *flags]

    def confirmed(self, *flags):
        return self.words("--yes", "--confirm", self.scenario.instance, *flags)

    def run_to_end(self, words):
        return self.start(self.command, *words, env=self.scenario.env).finish(120)

    def history(self):
        return self.start("history").finish().document["items"]

    def observe(self):
        """All that a change can alter. The lock and the probe keys expire by themselves."""
        state = {}
        for server in self.scenario.servers:
            info = server.info("all")
            keys = sorted(key for key in server.command("KEYS", "*") if not key.startswith((b"redisctl:lock", b"redisctl:probe")))
            settings = server.command("CONFIG", "GET", "*")
            forks = sorted(name for name in info if name in ("cmdstat_bgsave", "cmdstat_bgrewriteaof"))
            state[server.address] = (info["run_id"], info["role"], info.get("master_port"), keys, dict(zip(settings[::2], settings[1::2], strict=True)),
                                     server.command("ACL", "LIST"), forks)
        for sentinel in self.scenario.sentinels:
            state[sentinel.address] = [master(sentinel)[name] for name in ("port", "parallel-syncs", "num-other-sentinels")]
        if cluster := self.scenario.cluster:
            state["objects"] = {key: json.dumps([thing["metadata"].get(name) for name in ("uid", "labels", "annotations")] + [thing.get("spec")])
                                for key, thing in list(cluster.objects.items()) if key[0] not in ("leases", "endpointslices")}
        return state

    def assert_refused(self, answer):
        self.assertEqual(answer.code, 6, answer)
        self.assertEqual(self.observe(), self.untouched, answer)

    def check_dry_run(self):
        """Returns the IDs of the steps, if the command prints a Plan."""
        journals, lease = self.journals(), self.lease()
        answer = self.run_to_end(self.confirmed("--dry-run"))
        self.assertEqual(answer.code, 1 if self.command == "heal" else 0, answer)
        self.assertEqual((self.observe(), self.journals(), self.lease()), (self.untouched, journals, lease), answer)
        plans = [document for document in documents_in(answer.out) if document["kind"] == "Plan"]
        return [step["id"] for step in plans[-1]["steps"]] if plans else None

    def check_result(self, words, outcome):
        calm = ["--override", "latency"] if self.command in SWITCHING else []
        with Running(*self.command.split(), *calm, "-o", "result", *words, env=self.environment(self.scenario.env)) as running:
            answer = running.finish(120)
        result = answer.document
        self.fits(result, "ChangeResult", answer)
        self.assertEqual((result["command"], result["outcome"], result["exitCode"]), (self.command, outcome, answer.code), answer)
        self.assertEqual(result["changed"], outcome not in ("planned", "refused"), answer)
        self.assertEqual(unreported_warnings(answer.err, result), [], answer)
        return answer

    def check_warnings_of_the_plan(self):
        """The configuration file gives every command a warning on stderr, beside those of its checks."""
        config = self.state / "config.yaml"
        config.write_text("unknown: 1\nsystems: {}\n")
        words = self.confirmed("--dry-run", "--config", config, *(["--override", "latency"] if self.command in SWITCHING else []))
        screen = redisctl(*self.command.split(), *words, env=self.environment(self.scenario.env))
        self.assertEqual(screen.err.count("unknown key"), 1, screen)
        result = self.check_result(words, "planned").document
        self.assertEqual(unreported_warnings(screen.out + screen.err, result), [], screen)

    def check_home_drift(self, result):
        status = self.start("status", *self.scenario.target).finish().document
        has_drifted = "HOME_DRIFT" in [finding["code"] for finding in status["findings"]]
        codes = [warning["code"] for warning in result["warnings"]]
        self.assertEqual("HOME_DRIFT" in codes[:1], has_drifted, result["warnings"])

    def check_consent(self):
        if self.command == "shell":  # it has no JSON output
            return self.assert_refused(redisctl("shell", *self.words("--confirm", "another")))
        self.assert_refused(self.run_to_end(self.words("--yes", "--confirm", "another")))
        self.check_result(self.words("--yes", "--confirm", "another"), "refused")
        if self.command not in WITHOUT_CONSENT:
            self.assert_refused(self.run_to_end(self.words()))
        if self.command != "guard":
            answer = self.run_to_end(self.confirmed("--step"))
            self.assert_refused(answer)
            self.assertIn("--step needs a terminal", answer.err)
        return None

    def lease(self):
        return self.scenario.cluster and json.dumps(self.scenario.cluster.get("leases", f"redisctl-{NAME}"))

    @contextlib.contextmanager
    def locked_by_another(self):
        holder = "jane@laptop/7/0123456789ab"
        if cluster := self.scenario.cluster:
            now = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())
            spec = {"holderIdentity": holder, "leaseDurationSeconds": 30, "acquireTime": now, "renewTime": now}
            cluster.store("leases", {"metadata": {"name": f"redisctl-{NAME}"}, "spec": spec})
            yield
            cluster.change("leases", f"redisctl-{NAME}", lambda lease: lease["spec"].update(holderIdentity=""))
        else:
            with self.scenario.servers[0].client() as client:
                client.command("CLIENT", "SETNAME", f"redisctl:lock:{holder}")
                yield
                client.command("CLIENT", "SETNAME", "")

    def check_refused_while_locked(self):
        with self.locked_by_another():
            answer = self.run_to_end(self.confirmed())
            self.assert_refused(answer)
            self.assertIn("jane@laptop", answer.out + answer.err)

    def check_changed_at_the_prompt(self):
        """A node that becomes unreadable is a change that every scenario can take back. failover/test_outdated_plan.py has the other kinds."""
        operations, node = set(self.journals()), self.scenario.servers[-1]
        with Keyboard([REDISCTL, *self.command.split(), *self.words()], self.environment(self.scenario.env)) as terminal:
            answer = answer_to_prompt(terminal)
            node.command("ACL", "SETUSER", "default", "-info")
            terminal.type(answer)
            code = terminal.end()
        node.command("ACL", "SETUSER", "default", "+@all")
        self.assertIn("has changed since the plan was made", terminal.shown)
        self.assertEqual((code, self.observe(), set(self.journals())), (6, self.untouched, operations), terminal.shown)

    @contextlib.contextmanager
    def waiting_at_first_step(self):
        with Keyboard([REDISCTL, *self.command.split(), *self.confirmed("--step")], self.environment(self.scenario.env)) as terminal:
            terminal.wait_for("Continue? [y/N]")
            yield terminal

    def seconds_since_renewal(self):
        """None: nobody holds the lock."""
        if self.scenario.cluster:
            spec = json.loads(self.lease())["spec"]
            renewed = time.mktime(time.strptime(spec["renewTime"][:19], "%Y-%m-%dT%H:%M:%S"))
            return time.mktime(time.gmtime()) - renewed if spec["holderIdentity"] else None
        clients = [dict(field.split("=", 1) for field in line.split()) for line in self.scenario.servers[0].command("CLIENT", "LIST").decode().splitlines()]
        return next((int(client["idle"]) for client in clients if client["name"].startswith("redisctl:lock:")), None)

    def check_lock_is_renewed(self):
        with self.waiting_at_first_step() as terminal:
            time.sleep(RENEWAL_SECONDS + 1)
            eventually("the lock is renewed", lambda: self.seconds_since_renewal() < RENEWAL_SECONDS, RENEWAL_SECONDS)
            terminal.type("n\n")
            self.assertEqual(terminal.end(), 6, terminal.shown)
        self.assertEqual((self.observe(), self.seconds_since_renewal()), (self.untouched, None))

    def check_signal(self, number):
        with self.waiting_at_first_step() as terminal:
            os.kill(terminal.pid, number)
            self.assertEqual(terminal.end(), 128 + number, terminal.shown)
        self.assertEqual((self.observe(), self.seconds_since_renewal(), self.history()[0]["outcome"]), (self.untouched, None, "refused"))

    def check_killed(self):
        before = len(self.history())
        with self.waiting_at_first_step() as terminal:
            os.kill(terminal.pid, signal.SIGKILL)
        killed, *earlier = self.history()
        self.assertEqual((len(earlier), killed["ended"], killed["running"]), (before, None, False), killed)
        if not killed["goesOnBy"]:
            aborted = self.start("abort", killed["operation"], *self.target_of_abort(), "--yes", env=self.scenario.env).finish()
            self.assertEqual(aborted.code, 0, aborted)

    def target_of_abort(self):
        if self.command == "password sync":
            return self.scenario.arguments
        return self.scenario.target if self.scenario.cluster else []

    def check_run(self, planned):
        answer = self.check_result(self.confirmed(), "rolled-back" if self.command == "abort" else "done")
        self.assertEqual(answer.code, 0, answer)
        if self.scenario.cluster:
            self.check_home_drift(answer.document)
        self.assertEqual({entry["running"] for entry in self.history()}, {False})
        if self.command in CONTINUING:
            return self.assert_journals_closed()
        entry = next(entry for entry in self.history() if entry["command"] == self.command)
        self.assertEqual(entry["outcome"], "done", entry)
        run = [record["step"] for record in self.journals()[entry["operation"]] if record["record"] == "step"]
        # A rollout also reports the pods that it has to attach again.
        self.assertEqual([step for step in run if not step.startswith("attach-")], planned or run, answer)
        return None


def unreported_warnings(screen, result):
    """The lines that warn a person, but whose check or sentence is not in `warnings`. The check `latency` differs from run to run."""
    messages = [warning["message"] for warning in result["warnings"]]
    sentences = re.findall(r"(?m)^redisctl: warning: (.*)", screen)
    checks = re.findall(r"(?m)^(?:warning|overridden): ([\w-]+)", screen)
    named = {re.split("[: ]", message)[0] for message in messages} | {"latency"}
    return [sentence for sentence in sentences if sentence not in messages] + [check for check in checks if check not in named]


def documents_in(text):
    decoder, documents = json.JSONDecoder(), []
    while text := text.lstrip():
        document, end = decoder.raw_decode(text)
        documents.append(document)
        text = text[end:]
    return documents


for name in changing_commands():
    setattr(Contract, "test_" + name.replace(" ", "_").replace("-", "_"), lambda self, command=name: self.check_contract(command))
