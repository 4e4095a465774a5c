"""`evacuate`, the guard during a drain, and the Event of a change. Each pod is on its own Kubernetes node, and has a real server."""
import json
import signal
import time

from changing import PASSWORD, Changing, is_master
from cluster import NAME, POD_NAME, meanwhile, refused
from instance import NAME as MASTER_NAME
from program import redisctl
from servers import eventually
from switching import FIRST, SECOND, THIRD, Switching
from workloads import Workloads

CALM = ["--override", "latency"]
BUDGET = f"redisctl-guard-{NAME}"


def set_node(cluster, name, **spec):
    cluster.change("nodes", name, lambda node: node["spec"].update(spec))


def held_pods(cluster):
    budget = cluster.get("poddisruptionbudgets", BUDGET)
    return budget and budget["spec"]["selector"]["matchExpressions"][0]["values"]


class Draining(Switching):
    def evacuate(self, *arguments, code=0, outcome="done"):
        return self.finished(self.begin("evacuate", *arguments, *CALM), code, outcome)

    def doctor(self):
        findings = self.start("doctor", "--kubeconfig", self.config, "--via", "port-forward").finish().document["findings"]
        return {finding["code"]: finding for finding in findings}

    def guard(self, *flags):
        running = self.begin("guard", "--interval", "200ms", *CALM, *flags)
        running.until_event("watch", "started")
        return running


class Evacuate(Draining):
    def test_the_master_leaves_and_later_returns_home(self):
        self.write()
        self.assert_says(self.evacuate("machine-0", code=6, outcome="refused"), "CHECK_FAILED", NAME, "guard of", "redisctl guard")
        moved = self.evacuate("machine-0", "--override", "guard").result
        self.assertEqual([line.partition(",")[0] for line in moved["achieved"] if "return-home" in line], ["after the drain"])
        master = moved["to"]
        self.check_state(master)
        self.write()
        self.evacuate(f"node/machine-{master[-1]}")
        self.check_state(FIRST)

    def test_nothing_to_do_and_unknown_names(self):
        self.cluster.store("nodes", {"metadata": {"name": "empty"}, "spec": {}})
        for name in "machine-2", "empty":
            self.evacuate(name, outcome="noop")
            self.finished(self.begin("switchover", "--from", f"k8s-node/{name}", "--avoid", "k8s-node/empty"), 0, "noop")
        self.assertIn("empty", redisctl("evacuate", "empty", "--kubeconfig", self.config, "--dry-run").out)
        for words in ["evacuate", "typo"], ["switchover", "--from", "typo"], ["switchover", "--avoid", "k8s-node/typo"]:
            self.assertEqual(self.begin(*words).finish().code, 3, words)
        self.check_state(FIRST)

    def test_a_mistyped_kubernetes_node_is_corrected(self):
        answer = self.begin("switchover", "--from", "machin-0").finish()
        self.assertEqual(answer.code, 3, answer)
        self.assertIn("--from machine-0", answer.out + answer.err)

    def test_a_name_that_cannot_be_verified_is_refused(self):
        self.cluster.on("GET", "/nodes/", refused(403, "Forbidden"), for_ever=True)
        answer = self.begin("evacuate", "typo").finish()
        self.assertEqual(answer.code, 6, answer)
        self.assertIn("--override node-name", answer.out + answer.err)
        self.evacuate("empty", "--override", "node-name", outcome="noop")
        self.evacuate("machine-2", outcome="noop")  # its pod confirms the name

    def test_the_pod_on_a_tainted_node_is_read_once(self):
        def reads():
            self.cluster.asked.clear()
            self.assertEqual(self.begin("evacuate", "machine-0", "--override", "guard", *CALM, "--dry-run").finish().code, 0)
            return sum(path.endswith(f"/pods/{SECOND}") for _, path, _ in self.cluster.asked)

        untainted = reads()
        set_node(self.cluster, "machine-1", taints=[{"key": "maintenance", "effect": "NoSchedule"}])
        self.assertEqual(reads(), untainted + 1)

    def test_no_replica_elsewhere(self):
        for pod in SECOND, THIRD:
            self.cluster.change("pods", pod, lambda one: one["spec"].update(nodeName="machine-0"))
        self.assert_says(self.evacuate("machine-0", code=6, outcome="refused"), "CHECK_FAILED", NAME, "replica-elsewhere")

    def test_terminating_replicas_do_not_count(self):
        for pod in SECOND, THIRD:
            self.cluster.change("pods", pod, lambda one: one["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))
        self.assert_says(self.evacuate("machine-0", code=6, outcome="refused"), "CHECK_FAILED", NAME, "replica-elsewhere")

    def test_all_replicas_are_cordoned(self):
        for number in 1, 2:
            set_node(self.cluster, f"machine-{number}", unschedulable=True)
        self.assert_says(self.evacuate("machine-0", "--override", "guard", code=6, outcome="refused"), "CHECK_FAILED", NAME, "cordoned", "--override k8s-node")

    def test_a_second_master_is_not_safe(self):
        self.server(SECOND).command("REPLICAOF", "NO", "ONE")
        self.assert_says(self.evacuate("machine-2", code=6, outcome="refused"), "CHECK_FAILED", NAME, "2 masters", "heal")

    def test_the_last_copy_of_the_data_is_not_drained(self):
        master = self.server(FIRST)
        master.command("SET", "kept", 1)
        self.server(THIRD).wait_linked()
        master.options += ["repl-diskless-sync yes", "repl-diskless-sync-delay 60"]
        master.stop()
        master.start()
        self.assert_says(self.evacuate("machine-2", code=6, outcome="refused"), "CHECK_FAILED", NAME, "came back empty", f"--failed {FIRST}")

    def test_all_instances(self):
        single, = self.system(password=PASSWORD, replicas=0)
        pod = self.cluster.pod_of(0, single)
        pod["metadata"] = {"name": "single-0", "uid": "uid-of-single", "labels": {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "single"}}
        self.cluster.store("pods", pod)
        self.write()
        answer = self.begin("evacuate", "machine-0", "-A", "--override", "guard", *CALM).finish()
        total = json.loads(answer.out.splitlines()[-1])
        self.assertEqual((answer.code, len(total["errors"])), (9, 1), answer)
        self.assertIn("default/single", total["errors"][0]["message"])
        self.check_state(SECOND if is_master(self.server(SECOND)) else THIRD)


class Guard(Draining):
    def test_a_cordon_moves_the_master_and_the_budget(self):
        guard = self.guard()
        self.assertEqual(held_pods(self.cluster), [FIRST])
        self.write()
        set_node(self.cluster, "machine-1", taints=[{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}])
        set_node(self.cluster, "machine-0", unschedulable=True)
        guard.until_event("evacuate", "done", THIRD)
        eventually("the old master may be evicted", lambda: held_pods(self.cluster) == [THIRD])
        self.check_state(THIRD)
        guard.send(signal.SIGTERM)
        self.finished(guard)
        self.assertIsNone(held_pods(self.cluster))

    def drain_a_master_that_persists(self, *persisting_replicas) -> tuple[str, list]:
        for pod in FIRST, *persisting_replicas:
            self.server(pod).command("CONFIG", "SET", "save", "3600 1")
        guard = self.guard()
        set_node(self.cluster, "machine-0", unschedulable=True)
        master = guard.until_event("evacuate", "done")["node"]
        return master, [event["reason"] for event in self.cluster.all("events")]

    def test_a_replica_that_persists_is_preferred(self):
        self.server(SECOND).command("CONFIG", "SET", "replica-priority", 1)
        master, events = self.drain_a_master_that_persists(THIRD)
        self.assertEqual(master, THIRD)
        self.assertNotIn("RedisctlMasterNotPersistent", events)

    def test_a_replica_that_saves_nothing_takes_over_with_a_warning(self):
        _, events = self.drain_a_master_that_persists()
        self.assertIn("RedisctlMasterNotPersistent", events)

    def test_doctor_says_that_the_own_budget_can_stop_aks(self):
        self.guard()
        self.assertEqual(held_pods(self.cluster), [FIRST])
        limit = self.doctor()["DRAIN_NEEDS_CORDON"]
        self.assertIn("AKS can refuse to start an upgrade", limit["message"])
        self.assertIn("redisctl harden", limit["hint"].splitlines()[0])
        self.assertEqual(limit["severity"], "info")

        node = self.cluster.get("nodes", "machine-1")
        self.cluster.store("nodes", node | {"metadata": {"name": "aks-pool-1"}})
        self.cluster.change("pods", SECOND, lambda pod: pod["spec"].update(nodeName="aks-pool-1"))
        self.assertEqual(self.doctor()["DRAIN_NEEDS_CORDON"]["severity"], "warning")

    def test_a_guard_that_loses_its_lease_leaves_its_evacuation_to_the_next_guard(self):
        def take_lease():
            self.cluster.change("leases", BUDGET, lambda lease: lease["spec"].update(holderIdentity="another guard"))
            time.sleep(2.5)  # until its next renewal

        guard = self.guard()
        self.write()
        self.cluster.on("PATCH", f"/services/{NAME}", meanwhile(take_lease))
        set_node(self.cluster, "machine-0", unschedulable=True)
        self.assertIn("LOCK_LOST", guard.finish().out)
        self.assertEqual([pod for pod in (FIRST, SECOND, THIRD) if is_master(self.server(pod))], [FIRST])

        self.cluster.change("leases", BUDGET, lambda lease: lease["spec"].update(holderIdentity=""))
        successor = self.guard()
        master = eventually("the master has moved", lambda: next((pod for pod in (SECOND, THIRD) if is_master(self.server(pod))), None), 60)
        successor.until_event("master", "done", master)
        successor.send(signal.SIGTERM)
        successor.finish()
        self.check_state(master)

    def test_a_repair_does_not_wait_for_a_replica_that_the_evacuation_cannot_link(self):
        guard = self.guard()
        set_node(self.cluster, "machine-1", unschedulable=True)
        self.cluster.on("PATCH", f"/services/{NAME}", meanwhile(lambda: self.server(SECOND).command("CONFIG", "SET", "masterauth", "wrong")))
        set_node(self.cluster, "machine-0", unschedulable=True)
        eventually("the old master follows the new one", lambda: self.server(FIRST).info().get("master_link_status") == "up")
        guard.until_event("master", "done", THIRD)
        self.server(FIRST).stop()
        self.assertTrue(self.server(FIRST).start())
        guard.until_event("attach", "done", FIRST, seconds=60)
        # An evacuation that had waited to its end would have failed.
        self.assertIn(("evacuate", "done"), [(event["step"], event["status"]) for event in guard.events()])
        self.server(SECOND).command("CONFIG", "SET", "masterauth", PASSWORD)
        eventually("the replica is linked", lambda: self.server(SECOND).info()["master_link_status"] == "up")
        self.assertEqual([pod for pod in (FIRST, SECOND, THIRD) if is_master(self.server(pod))], [THIRD])

    def test_a_blocked_drain_has_a_visible_reason(self):
        guard = self.guard()
        for number in 2, 1, 0:
            set_node(self.cluster, f"machine-{number}", unschedulable=True)
        guard.until_event("alarm", "failed", "k8s-node/machine-0")
        self.assertIn("RedisctlEvacuationFailed", [event["reason"] for event in self.cluster.all("events")])
        budget = self.cluster.get("poddisruptionbudgets", BUDGET)
        guard.send(signal.SIGTERM)
        self.finished(guard, 0, "noop")
        self.assertIsNone(held_pods(self.cluster))
        self.cluster.store("poddisruptionbudgets", budget)  # as a killed guard leaves it
        self.assertIn("GUARD_GONE", self.doctor())

    def test_a_pending_replica_does_not_block_the_drain(self):
        def make_pending(pod):
            del pod["spec"]["nodeName"]
            pod["status"] = {"phase": "Pending", "podIP": "", "conditions": [{"type": "PodScheduled", "status": "False", "message": "no room"}]}

        self.server(THIRD).stop()
        self.cluster.change("pods", THIRD, make_pending)
        guard = self.guard()
        set_node(self.cluster, "machine-0", unschedulable=True)
        guard.until_event("evacuate", "done", SECOND)
        eventually("the old master may be evicted", lambda: held_pods(self.cluster) == [SECOND])

    def test_a_terminating_master_hands_over_on_its_own_cordoned_node(self):
        for pod in SECOND, THIRD:
            self.cluster.change("pods", pod, lambda one: one["spec"].update(nodeName="machine-0"))
        # Without a watch, every poll reads the node, so the drain below always finds its moment.
        self.cluster.on("GET", "/nodes.*watch=", refused(403, "Forbidden"), for_ever=True)
        guard = self.guard()
        self.write()

        def drain():
            self.cluster.change("pods", FIRST, lambda pod: pod["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z"))
            set_node(self.cluster, "machine-0", unschedulable=True)

        self.cluster.on("GET", "/nodes/machine-0", meanwhile(drain))  # after the poll has listed the pods
        master = guard.until_event("evacuate", "done")["node"]
        self.assertNotIn("move-replica", [event["step"] for event in guard.events()])
        self.check_state(master)

    def test_a_live_master_leaves_a_not_ready_node(self):
        guard = self.guard()
        self.write()
        set_node(self.cluster, "machine-1", unschedulable=True)
        self.cluster.machine_not_ready(FIRST, tunnels=True)
        withdrawn = [{"type": "Ready", "status": "False", "lastTransitionTime": "2026-01-01T00:00:00Z"}, {"type": "ContainersReady", "status": "True"}]
        self.cluster.change("pods", FIRST, lambda pod: pod["status"].update(conditions=withdrawn))
        guard.until_event("evacuate", "done", THIRD)
        self.check_state(THIRD)

    def test_the_master_stays_while_the_cluster_recovers_from_an_api_outage(self):
        guard = self.guard("--interval", "15s")
        self.write()
        outage = self.cluster.on("PUT", "/leases/", refused(503, "ServiceUnavailable"), for_ever=True)
        time.sleep(8)  # the Lease runs out between two polls
        set_node(self.cluster, "machine-0", taints=[{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}])
        self.cluster.machine_not_ready(FIRST, tunnels=True)
        withdrawn = [{"type": "Ready", "status": "False", "lastTransitionTime": "2026-01-01T00:00:00Z"}, {"type": "ContainersReady", "status": "True"}]
        self.cluster.change("pods", FIRST, lambda pod: pod["status"].update(conditions=withdrawn))
        outage.clear()
        eventually("the guard has decided", lambda: "kube-proxy" in guard.stderr(), 30)
        self.assertNotIn("evacuate", [event["step"] for event in guard.events()])
        guard.send(signal.SIGTERM)
        guard.finish()
        successor = self.guard()
        eventually("its successor has decided the same", lambda: "kube-proxy" in successor.stderr(), 30)
        self.assertNotIn("evacuate", [event["step"] for event in successor.events()])
        self.check_state(successor.until_event("evacuate", "done", seconds=120)["node"])

    def test_without_the_permission_it_blocks_nothing(self):
        self.cluster.on("GET", "/nodes/", refused(403, "Forbidden"), for_ever=True)
        guard = self.guard()
        guard.send(signal.SIGTERM)
        self.assertEqual((self.finished(guard, 0, "noop").steps("failed"), held_pods(self.cluster)), ([], None))


class ChartBudget(Draining):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Workloads(self.servers))
        self.config = self.cluster.kubeconfig()
        self.cluster.store("poddisruptionbudgets", {
            "metadata": {"name": "chart"}, "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app.kubernetes.io/instance": NAME}}},
            "status": {"disruptionsAllowed": 1, "currentHealthy": 3, "desiredHealthy": 2, "expectedPods": 3}})

    def until_reserved(self, *pods):
        def reserved():
            return tuple(self.cluster.get("poddisruptionbudgets", "chart")["status"].get("disruptedPods", ()))

        eventually(f"the chart's budget lists {pods}", lambda: reserved() == pods)
        self.assertIsNone(held_pods(self.cluster))

    def test_the_master_is_held_without_a_second_budget(self):
        guard = self.guard()
        self.until_reserved(FIRST)
        limit = self.doctor()["DRAIN_NEEDS_CORDON"]
        self.assertIn("redisctl harden", limit["hint"])
        self.assertNotIn("AKS", limit["message"])  # the chart's budget allows an eviction
        set_node(self.cluster, "machine-1", unschedulable=True)
        self.until_reserved()
        set_node(self.cluster, "machine-1", unschedulable=False)
        self.until_reserved(FIRST)
        guard.send(signal.SIGTERM)
        self.finished(guard, 0, "noop")
        self.until_reserved()

    def test_with_an_older_role_doctor_names_the_value(self):
        self.cluster.on("PATCH", "/status", refused(403, "Forbidden"), for_ever=True)
        guard = self.guard()
        self.assertIn("podDisruptionBudget.enabled=false", self.doctor()["DRAIN_EVICTS_MASTER"]["hint"])
        self.until_reserved()
        set_node(self.cluster, "machine-0", unschedulable=True)
        guard.until_event("evacuate", "done")

    def test_a_cordoned_pool_moves_one_replica_and_then_the_master(self):
        def on_new_node(ordinal, server):
            pod = Workloads.pod_of(self.cluster, ordinal, server)
            pod["spec"]["nodeName"] = "new"
            return pod

        self.cluster.pod_of = on_new_node
        self.cluster.store("nodes", {"metadata": {"name": "new"}, "spec": {}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}})
        for number in range(3):
            set_node(self.cluster, f"machine-{number}", unschedulable=True)
        master = self.guard("--override", "k8s-node").until_event("evacuate", "done", seconds=60)["node"]
        self.assertEqual(self.cluster.deleted, [master])
        self.until_reserved()


class BesideSentinels(Changing):
    def setUp(self):
        super().setUp()
        self.group = self.start_instance(f"masterauth {PASSWORD}", password=PASSWORD)
        self.cluster = self.enterContext(Workloads([self.group.master, *self.group.replicas]))
        self.cluster.add_sentinels(self.group.sentinels)
        self.target = ["--kubeconfig", self.cluster.kubeconfig(), "--via", "port-forward", "--yes", *CALM]

    def test_the_quorum_would_be_lost(self):
        change = self.change("evacuate", "machine-0", *self.target, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", NAME, "remaining-sentinels")

    def test_the_guard_evacuates(self):
        nodes = [self.group.master, *self.group.replicas]
        guard = self.start("guard", *self.target)
        guard.until_event("watch", "started", FIRST)
        writer = self.writing(nodes, writers=1)
        set_node(self.cluster, "machine-0", unschedulable=True)
        master = guard.until_event("evacuate", "done", seconds=40)["node"]
        self.assert_nothing_lost(writer, self.cluster.servers[master])
        eventually("the budget follows", lambda: held_pods(self.cluster) == [master])

    def test_the_service_follows_their_failover(self):
        guard = self.start("guard", "--master-service", "writes", *self.target)
        guard.until_event("service", "done", FIRST)
        self.group.master.freeze()

        def follows():
            port = int(self.group.sentinels[0].command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER_NAME)[1])
            pod = self.cluster.get("services", "writes")["spec"]["selector"][POD_NAME]
            return pod != FIRST and self.cluster.servers[pod].port == port

        eventually("the Service selects the new master", follows, 60)
        self.assertEqual(self.journals(), {}, "the guard promoted nothing")
        eventually("both moves have an Event", lambda: sum("guard service" in event["message"] for event in self.cluster.all("events")) >= 2)

    def test_the_clients_of_a_deposed_master_are_disconnected(self):
        guard = self.start("guard", "--master-service", "writes", *self.target)
        guard.until_event("service", "done", FIRST)
        # The Sentinels would disconnect the clients too, when they demote the master.
        self.group.master.command("ACL", "SETUSER", "default", "-slaveof", "-replicaof")
        pooled = self.enterContext(self.group.master.client())
        pooled.command("SET", "order", 1)
        self.group.sentinels[0].command("SENTINEL", "FAILOVER", MASTER_NAME)
        guard.until_event("disconnect", "done", FIRST, seconds=40)
        self.assertNotEqual(self.cluster.get("services", "writes")["spec"]["selector"][POD_NAME], FIRST)
        self.assertRaises((OSError, EOFError), pooled.command, "SET", "order", 2)


class History(Draining):
    def history(self, *arguments):
        answer = self.start("history", "--kubeconfig", self.config, *arguments, env={"XDG_STATE_HOME": str(self.state / "colleague")}).finish()
        self.fits(answer.document, "History", answer)
        return answer.document["items"]

    def test_a_colleague_sees_the_change(self):
        change = self.done(self.switch())
        item, = self.history("--instance", NAME)
        self.assertEqual((item["operation"], item["from"], item["to"], item["outcome"]), (change.operation, FIRST, SECOND, "done"))
        self.assertEqual(item["user"], "oidc:on-call")
        self.assertEqual(self.history("--instance", "other"), [])
        own = self.start("history", "--kubeconfig", self.config).finish().document["items"]
        self.assertEqual([one["by"] for one in own], [None])
        self.assertEqual(self.start("history", "-n", "other").finish().document["items"], [])

    def test_a_report_describes_the_newer_change_of_a_colleague(self):
        def reported(*operation):
            answer = redisctl("report", *operation, "--kubeconfig", self.config, "--json", env={"XDG_STATE_HOME": str(self.state)})
            item, = answer.document["items"]
            return item["operation"], item["to"], bool(item["journal"])

        own = self.done(self.switch()).operation
        self.assertEqual(reported(), (own, SECOND, True))
        time.sleep(1)  # start times have whole seconds
        colleague = {"XDG_STATE_HOME": str(self.state / "colleague")}
        other = self.finished(self.start("return-home", "--kubeconfig", self.config, "--via", "port-forward", "--yes", *CALM, env=colleague)).operation
        self.assertEqual([reported(), reported(other), reported(own)], [(other, FIRST, False), (other, FIRST, False), (own, SECOND, True)])

    def test_a_colleague_sees_what_the_guard_attached(self):
        self.done(self.switch())
        guard = self.guard()
        home = self.server(FIRST)
        home.stop()
        home.master = None
        home.start()
        guard.until_event("attach", "done", FIRST)
        guard.send(signal.SIGTERM)
        self.finished(guard)
        item, = (one for one in self.history() if one["command"] == "guard attach")
        self.assertEqual((item["instance"], item["to"], item["outcome"]), (NAME, SECOND, "done"))

    def test_a_forbidden_event_fails_no_change(self):
        self.cluster.on("POST", "/events", refused(403, "Forbidden"), for_ever=True)
        self.assertEqual(self.done(self.switch()).run_warnings, [])
