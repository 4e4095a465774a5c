"""Two instances in one namespace, and a third of the same name in another: names, writes, prompts and completion."""
import re

from api_server import Answer, Fake
from changing import PASSWORD, Changing
from cluster import NAME
from command_coverage import TABLE
from keyboard import Keyboard
from neighbors import NEIGHBOR, TARGET, TWIN, Neighbors, changing_calls
from program import REDISCTL, redisctl
from workloads import Workloads

PODS = [f"{instance}-{ordinal}" for instance in (TARGET, NEIGHBOR, TWIN) for ordinal in range(2)]
MASTERS = PODS[::2]


class SeveralInstances(Changing):
    def setUp(self):
        super().setUp()
        self.instances = {name: self.written(f"masterauth {PASSWORD}", password=PASSWORD, replicas=1) for name in (TARGET, NEIGHBOR, TWIN)}
        self.cluster = self.enterContext(Workloads(self.instances[TARGET]))
        self.api = Neighbors(self.cluster, self.instances[NEIGHBOR], self.instances[TWIN])
        self.env = {"KUBECONFIG": self.api.kubeconfig(), "XDG_STATE_HOME": str(self.state), "XDG_CACHE_HOME": str(self.state / "cache")}

    def ask(self, line, *more, code=0):
        answer = redisctl(*line.split(), *more, env=self.env)
        self.assertEqual(answer.code, code, answer)
        return answer

    def terminal(self, line):
        return Keyboard([REDISCTL, *line.split()], self.environment(self.env))

    def having(self, key):
        return [name for name, nodes in self.instances.items() if nodes[0].command("EXISTS", key)]

    def all_calls(self):
        return changing_calls([node for nodes in self.instances.values() for node in nodes])


class Writes(SeveralInstances):
    def test_only_a_known_read_goes_to_all_instances_of_a_namespace(self):
        before = self.all_calls()
        for command in ("DEL one", "EVAL return 0", "EVAL_RO return 0", "PUBLISH news 1", "SLOWLOG RESET", "ACL LOG RESET", "BGSAVE", "NO.SUCH", "FLUSHALL"):
            for program in ("exec", "cli", "exec --yes", f"exec --confirm {NAME}"):
                with self.subTest(command=command, program=program):
                    error, = self.ask(f"{program} -n default --json -- {command}", code=6).document["errors"]
                    self.assertEqual(error["code"], "SEVERAL_INSTANCES")
                    self.assertIn(f"{TARGET}, {NEIGHBOR}", error["cause"])
                    self.assertNotRegex(error["hint"], "--yes|--confirm")
        self.assertEqual(self.all_calls(), before)
        for command in ("GET one", "INFO", "config get hz", "OBJECT ENCODING one", "SLOWLOG GET", "DBSIZE"):
            self.assertEqual(len(self.ask(f"exec -n default --json -- {command}").document["items"]), 2)

    def test_a_script_that_asks_for_several_instances_is_not_prompted(self):
        self.ask("exec -A -- SET everywhere 1")
        self.ask("exec -n default -l app.kubernetes.io/name=redis -- SET selected 1")
        self.ask(f"exec --node {MASTERS[1]} --node {MASTERS[2]} -- SET named 1")
        self.assertEqual([self.having(key) for key in ("everywhere", "selected", "named")], [[TARGET, NEIGHBOR, TWIN], [TARGET, NEIGHBOR], [NEIGHBOR, TWIN]])
        self.ask("exec -A --confirm my-redis -- FLUSHALL", code=6)
        self.api.allows_foreign_writes = True
        self.assertEqual(len(self.ask("bgsave -n default --json").document["items"]), 2)

    def test_the_selector_of_a_named_system_is_no_request_for_several(self):
        config = self.state / "config.yaml"
        config.write_text("systems: {orders: {namespace: default, selector: app.kubernetes.io/name=redis}}\n")
        self.ask(f"exec orders --config {config} -- DEL one", code=6)
        self.assertEqual(self.having("one"), [TARGET, NEIGHBOR, TWIN])

    def test_a_terminal_is_asked_first(self):
        before = self.all_calls()
        for line in ("exec -A -- DEL one", "cli -n default -l app.kubernetes.io/name=redis -- DEL one", "bgsave -n default", "aof-rewrite -A"):
            with self.subTest(line=line), self.terminal(line) as terminal:
                terminal.wait_for(TARGET, NEIGHBOR, "[y/N]")
                terminal.type("n\n")
                self.assertEqual((terminal.end(), self.all_calls()), (6, before), terminal.shown)
        with self.terminal("exec -A -- DEL one") as terminal:
            terminal.wait_for("[y/N]")
            terminal.type("y\n")
            self.assertEqual((terminal.end(), self.having("one")), (0, []), terminal.shown)
        with self.terminal(f"exec -A --node {NAME}-0 -- DEL one") as terminal:
            self.assertIn(f"2 instances: {TARGET}, {TWIN}.", terminal.wait_for("[y/N]"))
        for line in ("exec -A --yes -- SET two 2", "exec -A -- GET two", f"bgsave {TARGET}"):
            with self.subTest(line=line), self.terminal(line) as terminal:
                self.assertEqual(terminal.end(), 0, terminal.shown)

    def test_the_node_to_promote_selects_its_instance(self):
        others = self.api.changes_of_others()
        for target, node in (("-n default", f"{NAME}-1"), ("", f"default/{NAME}-0")):
            result = self.ask(f"failover {target} --promote {node} --yes --override latency --settle 50ms -o result").document
            self.assertEqual(result["to"], node.removeprefix("default/"))
        self.ask(f"failover -A --promote {NAME}-1 --yes", code=3)
        self.assertEqual(self.api.changes_of_others(), others)

    def test_a_choice_among_all_namespaces_reaches_that_namespace(self):
        others = self.api.changes_of_others()
        with self.terminal("config set hz 20 -A --yes") as terminal:
            terminal.wait_for(f"1  {TARGET}", "Enter a number: ")
            terminal.type("1\n")
            self.assertEqual(terminal.end(), 0, terminal.shown)
        self.assertEqual((self.instances[TARGET][0].command("CONFIG", "GET", "hz")[1], self.api.changes_of_others()), (b"20", others))


class Names(SeveralInstances):
    def test_instance_names_are_accepted_back(self):
        names = self.ask("status -A -o name").out.split()
        self.assertEqual(names, [TARGET, NEIGHBOR, TWIN])
        for name in names:
            for line in (f"status {name}", f"status -A --instance {name}", f"role {name}", f"memory {name}", f"config get {name} hz", f"info {name}",
                         f"exec {name}"):
                with self.subTest(line=line):
                    item, = self.ask(line, "--json", *(["--", "PING"] if line.startswith("exec") else [])).document["items"]
                    self.assertEqual(f"{item['namespace']}/{item.get('instance') or item['name']}", name)

    def test_a_plain_name_selects_the_instance_where_it_is_not_ambiguous(self):
        for line in ("memory sessions", "memory sessions sessions-1", "config get sessions hz", "info sessions", "info sessions memory", "keys sessions o*",
                     "dbsize sessions", "cli sessions -- PING", "status sessions-1"):
            with self.subTest(line=line):
                item, = self.ask(f"-n default --json {line}").document["items"]
                self.assertEqual(item.get("instance") or item["name"], "sessions")
        self.ask("config set sessions hz 20 -n default --yes")
        self.assertEqual([nodes[0].command("CONFIG", "GET", "hz")[1] for nodes in self.instances.values()], [b"10", b"20", b"10"])
        self.assertEqual(len(self.ask("info memory -n default --json").document["items"]), 2)
        self.ask("config set save 900 1 -n default --yes", code=2)
        self.ask("failover sessions-1 -n default --yes", code=3)

    def test_completion_offers_nodes_in_a_condition_and_operations(self):
        self.assertEqual(self.ask("__complete wait sessions -n default --for master=").out.split(), ["master=sessions-0", "master=sessions-1"])
        operation = self.ask(f"failover {TARGET} --yes --override latency --settle 50ms -o result").document["operation"]
        self.assertEqual(self.ask("__complete report", operation[:4]).out.split("\t")[0], operation)
        self.assertEqual(self.ask("__complete resume", operation[:4]).out, "")

    def test_pod_names_of_several_instances_are_qualified(self):
        self.assertEqual(self.ask("master-info -A -o name").out.split(), MASTERS)
        self.assertEqual(re.findall(r"# (\S+)", self.ask("exec -A -- PING").out), MASTERS)
        self.assertEqual(self.ask(f"master-info {TARGET} -o name").out.split(), [f"{NAME}-0"])
        self.assertEqual(self.ask("backup rdb -A --dry-run -o name", "--dir", self.state).out.split(), PODS[1::2])
        self.cluster.on("GET", "/log", lambda request: Fake.say(request, Answer(200, "2027-01-02T10:00:00Z Ready\n")) or True, for_ever=True)
        self.assertEqual(sorted(re.findall(r"(?m)^\S+", self.ask("logs -A").out)), PODS[:2])
        with_nodes = [name for name in re.findall(r'"([^"]+)", (?:look|judge|inspect), target,', TABLE.read_text())
                      if "[NODE...]" in redisctl(*name.split(), "--help").out]
        self.assertIn("role", with_nodes)
        quickly = {"latency": ["--duration", "100ms"], "stats": ["--interval", "100ms"]}
        # Their output has no list of nodes.
        for command in sorted({*with_nodes, "pods", "replication-info", "info", "config get"} - {"events", "logs", "monitor"}):
            with self.subTest(command=command):
                self.assertEqual(self.ask(f"{command} -A -o name", *quickly.get(command, [])).out.split(), PODS)
                if command != "metrics":
                    self.assertNotRegex(self.ask(f"{command} -A --no-headers", *quickly.get(command, [])).out, rf"(?m)^{NAME}-\d")

    def test_pod_names_are_accepted_back(self):
        for pod in PODS:
            item, = self.ask(f"role {pod} --json").document["items"]
            self.assertEqual([f"{item['namespace']}/{node['name']}" for node in item["nodes"]], [pod])
        self.assertEqual(self.ask("ping -o name", *MASTERS[1:]).out.split(), MASTERS[1:])

    def test_the_awaited_master_selects_its_instance(self):
        self.assertEqual(self.ask(f"wait --for master={MASTERS[1]} -o name").out.split(), [NEIGHBOR])

    def test_findings_and_errors_name_their_instance(self):
        self.instances[TWIN][1].stop()
        self.assertRegex(self.ask("replication-info -A", code=7).out, rf"(?m)^(critical|warning) .* {TWIN}: ")
        self.assertIn(f"error: {TWIN}: ", self.ask("memory -A", code=7).err)

    def test_a_name_where_a_pattern_or_a_file_stands_leads_to_the_flag(self):
        for line, code in ((f"keys {NEIGHBOR}", 0), (f"bigkeys {NEIGHBOR}", 0), (f"restore rdb dump.rdb {NEIGHBOR}", 2)):
            self.assertIn("use --instance ", self.ask(line, code=code).err)

    def test_a_name_before_the_pattern_or_the_backup_selects_the_instance(self):
        self.instances[NEIGHBOR][0].command("SET", "user:1", 1)
        self.ask(f"backup rdb {NEIGHBOR} --dir {self.state}")
        self.assertIn(NEIGHBOR, self.ask(f"restore rdb {NEIGHBOR} latest --dir {self.state} --replace-all --dry-run").out)
        self.assertIn("user:1", self.ask(f"keys {NEIGHBOR} user:*").out)

    def test_a_setting_that_will_not_last_is_noted_in_the_result(self):
        notes = self.ask(f"config set {TARGET} hz 20 --yes -o result").document["notes"]
        self.assertIn("lost when a pod restarts", " ".join(notes))

    def test_a_prefix_that_contradicts_the_namespace_flag(self):
        for line in (f"flush -n shop {TARGET} --all --confirm {NAME}", f"restart -n shop {MASTERS[0]} --yes"):
            self.assertIn("is not in namespace shop", self.ask(line, code=2).err)

    def test_a_prefix_outranks_the_default_system(self):
        config = self.state / "config.yaml"
        config.write_text("default: orders\nsystems: {orders: {host: '127.0.0.1:1'}}\n")
        self.assertEqual(self.ask(f"role {MASTERS[1]} --config {config} -o name").out.split(), ["sessions-0"])

    def test_a_hint_suggests_the_closest_name_or_none(self):
        for typed, hint in {"failover default/sesions --yes": "failover --instance sessions --namespace default",
                            f"flush default/queue --all --confirm {NAME}": "flush --instance NAME --all --namespace default",
                            f"failover {TARGET} --promote {NAME}-9 -y": f"failover --promote NODE --namespace default --instance {NAME}",
                            f"failover {TARGET} --promote my-redsi-1 --accept-data-loss --delete-old-pod --confirm {NAME}":
                                f"failover --promote {NAME}-1 --namespace default --instance {NAME}"}.items():
            with self.subTest(typed=typed):
                self.assertIn(f" redisctl {hint}\n", redisctl(*typed.split(), env=self.env).said)


class Completion(SeveralInstances):
    def offers(self, line):
        return self.ask("__complete", *line.split(" ")).out.split()

    def test_nodes_are_those_of_the_chosen_instance(self):
        own, neighbors = [f"{NAME}-0", f"{NAME}-1"], ["sessions-0", "sessions-1"]
        config = self.state / "config.yaml"
        config.write_text("default: orders\nsystems: {orders: {namespace: default, instance: sessions}}\n")
        for line, nodes in {"failover -n default --promote ": own + neighbors,
                            "failover -n default sessions --promote ": neighbors,
                            f"failover -n default --instance {NAME} --promote ": own,
                            f"failover {NEIGHBOR} --promote ": neighbors,
                            "failover -n default --from sessions-0 --promote ": neighbors,
                            f"exec {NEIGHBOR} --node ": neighbors,
                            f"logs --config {config} --node ": neighbors,
                            f"logs --config {config} --instance orders --node ": neighbors}.items():
            with self.subTest(line=line):
                self.assertEqual(self.offers(line), nodes)

    def test_qualified_names(self):
        self.assertEqual(self.offers("status default/"), [TARGET, NEIGHBOR])
        self.assertEqual(self.offers("status -A "), [TARGET, NEIGHBOR, TWIN])
        self.assertEqual(self.offers("logs default/se"), PODS[2:4])
        self.assertEqual(self.offers(f"flush {NEIGHBOR} --confirm "), ["sessions"])
