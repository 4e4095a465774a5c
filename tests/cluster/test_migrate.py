"""A living system moves to another one in Kubernetes, and back, while clients write."""
import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from testbed.places import NODE_IP, SOURCE
from world import systems
from world.kubectl import eventually, kubectl
from world.migrating import LATE, Migrating, Side
from world.program import redisctl, start
from world.switching import RunningInCluster, state_folder

import dying  # of tests/support, which world has put on the path
from servers import Server

SERVICE, NOTE = "cart-redis-master", "redisctl.io/migrated-from"


class Migrate(Migrating):
    def test_from_bitnami_with_sentinels_to_another_chart(self):
        """In another namespace, with another password. The old system is an older version: it can follow only where it misses no byte of the stream."""
        left, entered = self.needed(systems.LEFT, systems.ENTERED)
        self.between(Side(left, "elm", "elm-redis-node-0", systems.PASSWORD, sentinels="elm-"), Side(entered, "oak", "oak-valkey-0", systems.OTHER_PASSWORD))
        self.migrate("start")
        # It is no trouble of its own that all of it follows the old system.
        eventually("the new system is at most degraded",
                   lambda: self.only(redisctl("status", "--json", "-n", entered.namespace).document["items"])["health"] == "degraded")
        self.there_back_and_there()
        self.assertEqual(self.progress()["stage"], "moved")
        # As Sentinels leave it after a way back.
        self.new.ask("oak-valkey-1", "REPLICAOF", self.old.ip(self.old.lead), 6379)
        self.finish()

    def test_from_a_single_server_to_three_with_sentinels(self):
        """In one namespace: the old Service goes along, and its clients notice next to nothing."""
        grown, = self.needed(systems.GROWN)
        self.between(Side(grown, "cart", "cart-redis-master-0", systems.PASSWORD), Side(grown, "big", "big-redis-node-0", systems.PASSWORD, sentinels="big-"))
        own = self.old.selectors(SERVICE)
        self.migrate("start")
        with self.old.writer_inside("big-redis-node-2", SERVICE, rate=200) as writer:
            self.move("switch")
            self.assertEqual(self.old.leads_to(SERVICE), [self.new.lead])
            self.move("back")
            self.assertEqual(self.old.selectors(SERVICE), own)
            self.move("switch")
            self.finish()
            keys = self.new.ask(self.new.lead, "DBSIZE")
            eventually("it writes on", lambda: self.new.ask(self.new.lead, "DBSIZE") > keys + 10)
            seen = writer.stop(master=self.new.address)
        self.assertEqual((seen.lost, seen.why), (0, None), seen)
        self.assertNotIn(NOTE, self.old.service(SERVICE)["metadata"]["annotations"])

    def test_a_switch_whose_service_argo_cd_resets_is_undone(self):
        grown, = self.needed(systems.GROWN)
        self.between(Side(grown, "cart", "cart-redis-master-0", systems.PASSWORD), Side(grown, "big", "big-redis-node-0", systems.PASSWORD, sentinels="big-"))
        service = ("service", SERVICE, "-n", grown.namespace)
        kubectl("annotate", *service, f"argocd.argoproj.io/tracking-id=cart:/Service:{grown.namespace}/{SERVICE}")
        manifest = {"spec": {"selector": self.old.service(SERVICE)["spec"]["selector"]}}

        def self_heal():
            eventually("the old master has handed over", lambda: self.old.ask(self.old.lead, "ROLE")[0] == b"slave")
            time.sleep(2)
            kubectl("patch", *service, "-p", json.dumps(manifest))

        self.migrate("start")
        with ThreadPoolExecutor() as pool:
            healed = pool.submit(self_heal)
            answer = redisctl("migrate", "switch", *self.target, "--yes", "--override", "latency", "--json", timeout=180, XDG_STATE_HOME=self.state)
            self.assertEqual((answer.code, "GITOPS_REVERTED" in answer.out), (8, True), answer)
            healed.result()
        self.assertEqual((self.old.leads_to(SERVICE), self.old.ask(self.old.lead, "SET", "later", 1)), ([self.old.lead], b"OK"))

    def test_from_a_plain_host(self):
        """Its password is in a file, that of the pods in their Secret."""
        left, = self.needed(systems.LEFT)
        new = Side(left, "elm", "elm-redis-node-0", systems.PASSWORD, sentinels="elm-")
        host = self.enterContext(Server(f"bind 127.0.0.1 {NODE_IP}", "save 3600 1", password=systems.OTHER_PASSWORD))
        host.command("SET", "one", "1")
        (file := systems.FOLDER / "password").write_text(host.password)
        self.target = ["--host", f"{NODE_IP}:{host.port}", "--password-file", file, "--to-namespace", new.namespace]
        self.migrate("start")
        for verb in ("switch", "back", "switch"):
            self.assertEqual(self.migrate(verb).result["lostBytes"], 0)
            self.assertEqual(new.names_master(new), verb == "switch")
        self.migrate("finish")
        eventually("the new system is on its own", new.is_healthy, 60, 1)
        self.assertEqual((new.ask(new.lead, "GET", "one"), host.info()["master_port"]), (b"1", "1"))

    def test_where_neither_reaches_the_other(self):
        """redisctl reaches both, each by a kubeconfig of its own, and carries the replication: there, back, and after it was killed in the middle."""
        subprocess.run([SOURCE / "cluster", "policies"], check=True)
        secluded, enclosed = self.needed(systems.SECLUDED, systems.ENCLOSED)
        self.between(Side(secluded, "yew", "yew-redis-0", systems.PASSWORD), Side(enclosed, "fig", "fig-valkey-0", systems.PASSWORD))
        config = json.loads(kubectl("config", "view", "--raw", "--flatten", "-o", "json"))
        config["current-context"] = config["contexts"][0]["name"] = "far"
        (file := systems.FOLDER / "far").write_text(json.dumps(config))
        self.target += ["--context", "test", "--to-kubeconfig", file]
        self.assertIn("redisctl migrate relay", self.migrate("start", code=8).answer.err)

        relay = self.enterContext(RunningInCluster(start("migrate", "relay", *self.target)))
        eventually("both relay ports are open", lambda: len(relay.lines) == 2, 30)
        old, new = self.old.lead, f"far/{enclosed.namespace}/{self.new.lead}"
        self.assertEqual(sorted(relay.lines), [f"{new} reaches {old} at 127.0.0.1:16378\n", f"{old} reaches {new} at 127.0.0.1:16379\n"])
        self.migrate("start", "--link", "relay")

        def kill_the_relay():
            relay.send(signal.SIGKILL)
            eventually("the link is down", lambda: not self.progress()["linkUp"], 30)
            self.enterContext(RunningInCluster(start("migrate", "relay", *self.target)))
            eventually("it is up again", lambda: self.progress()["linkUp"], 30)

        self.there_back_and_there(kill_the_relay)
        self.finish()

    def test_to_a_system_with_tls(self):
        """The old one has no certificates to follow it with: the relay speaks TLS for it."""
        old, new = self.needed(systems.UNLED, systems.TLS)
        self.target = ["-n", old.namespace, "--to-namespace", new.namespace]
        refused = self.migrate("start", code=6)
        self.assertRegex(refused.answer.err, "(?s)refused by preflight checks: tls.*redisctl migrate relay")
        relay = self.enterContext(RunningInCluster(start("migrate", "relay", *self.target)))
        eventually("both relay ports are open", lambda: len(relay.lines) == 2, 30)
        self.migrate("start", "--link", "relay")
        switched = self.migrate("switch")
        self.assertEqual(switched.result["proof"]["resyncs"], {"fir-redis-0": "partial"})
        self.assertEqual({warning["code"] for warning in switched.run_warnings}, {"SERVICE_NOT_MOVED"})
        self.assertIsNone(switched.result["writeOutageMs"])
        self.migrate("finish", "--confirm", "fir")
        eventually("the new system is healthy", lambda: redisctl("status", "--fail-on", "warning", "-n", new.namespace).code == 0, 60, 1)

    def test_within_one_namespace_from_redis_8_to_valkey(self):
        """Valkey cannot load the copy of Redis 8, so that redisctl translates it. The switch is killed, and a colleague finishes it on another machine."""
        neighbours, = self.needed(systems.NEIGHBOURS)
        self.between(Side(neighbours, "old", "old-0"), Side(neighbours, "new", "new-0"))
        self.old.ask("old-0", "HSET", "hash", *(word for i in range(300) for word in (f"f{i}", i)))
        self.migrate("start", "--via", "port-forward")
        self.migrate("cancel")
        self.migrate("start", "--via", "direct")
        self.assertEqual(self.new.ask("new-0", "HGET", "hash", "f299"), b"299")
        self.ask("migrate", "switch", *self.target, *LATE, "--engine", "fenced", "--yes", code=dying.KILLED, XDG_STATE_HOME=state_folder("lost"),
                 **dying.at_intent("promote", "die", die_whole=1))
        self.assertEqual(self.new.lease()["holder"], self.old.lease()["holder"])
        self.ask("resume", *self.target[:4], "--yes", XDG_STATE_HOME=self.state, timeout=120)
        self.assertEqual((self.new.roles(), self.old.roles()), ({"new-0": "master"}, {"old-0": "new-0"}))
        self.move("back")
        self.migrate("cancel")
        self.assertEqual((self.new.ask("new-0", "DBSIZE"), self.old.ask("old-0", "HLEN", "hash"), bool(self.new.lease()["holder"])), (0, 300, False))
