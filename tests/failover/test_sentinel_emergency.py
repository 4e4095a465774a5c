"""The master that Sentinels watch is dead (protocols.md 7.9, rows 36-42 as far as they are about that): they are waited for where they act, one of them is told
where they do not, and it is done by hand where none can. Nobody fights about it afterwards, and what is lost is not guessed."""
import os
import signal
import time

import dying
import speed
from changing import is_master
from instance import known
from servers import Server, eventually
from watched import NAME, SHORTEST_DOWN_AFTER, Watched

UNKNOWN = "the old master is unreachable, so it is unknown which of its last writes never reached a replica"


class Dead(Watched):
    down_after = 30_000

    def new_master(self, nodes: list, change):
        return next(node for node in nodes if node.address == change.result["to"])

    def assert_unknown_loss(self, change, reason: str = UNKNOWN) -> None:
        self.assertEqual((change.result["mode"], change.result["lostBytes"], change.result["lostReason"]), ("emergency", None, reason), change)

    def assert_calm(self, nodes: list, master, seconds: float) -> None:
        """Nobody is of another mind, however long one waits. `nodes`: those that live."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertEqual([node.address for node in nodes if is_master(node)], [master.address])
            self.assert_sentinels_name(master)
            time.sleep(0.5)
        self.assert_one_master(nodes, master)

    def set_priority(self, replica, priority: int) -> None:
        def lists_it(sentinel) -> bool:
            return any((one["name"], one["slave-priority"]) == (replica.address, str(priority)) for one in known(sentinel, "REPLICAS"))

        replica.command("CONFIG", "SET", "replica-priority", priority)
        self.remember(replica)
        eventually("the Sentinels have read the priority", lambda: all(map(lists_it, self.sentinels)))

    def check(self, plan: dict, name: str, node: str = "") -> dict:
        return next(check for check in plan["checks"] if check["name"] == name and (check["node"] or "") == node)


class TheyDoNotAct(Dead):
    def test_they_notice_it_late_and_one_is_told(self):
        """Down-after is half a minute: nobody waits for that. When their half minute is over, and the next one, all is as it was."""
        nodes = self.written()
        plan_before = self.plan("failover", nodes=nodes)
        self.assertEqual(plan_before["mode"], "planned")
        writer = self.writing(nodes)
        self.kill(nodes)
        plan = self.plan("failover", nodes=nodes)
        # The kill can fall between the master's writes to its replicas. A Sentinel's offsets are up to 10 s old, so it may
        # then prefer the wrong one, and is steered.
        steered = ["prefer", "preferred", "sentinel-failover", "tell-sentinels", "repoint", "give-back-priorities"]
        self.assertIn([step["id"] for step in plan["steps"]],
                      [[*promotion, "replicas-linked", "write", "sentinels-agree", "persist"]
                       for promotion in (steered[2:5], steered)])
        self.assertRegex(" ".join(plan["notes"]), "the Sentinels will not mark the master as down for another [0-9]+ s")
        began = time.monotonic()
        change = self.emergency(nodes)
        speed.at_most(time.monotonic() - began, 15, "emergency failover before down-after")
        self.assertIn("sentinel-failover", change.steps(), "it waited for the Sentinels' own failover")
        self.assertEqual((change.result["engine"], change.result["to"]), ("sentinel", plan["to"]), change)
        self.assert_unknown_loss(change)
        new = self.new_master(nodes, change)
        self.assertEqual([warning["code"] for warning in change.run_warnings], ["OLD_MASTER_AWAY"], change)
        before = int(new.info()["master_repl_offset"])
        eventually("the writer goes on", lambda: int(new.info()["master_repl_offset"]) > before + 300)
        self.assert_calm(nodes[1:], new, 65)
        result = writer.stop(master=new.address)
        self.assertLessEqual(result.lost, 20, result)

    def test_row_37_no_quorum(self):
        """Two of three are dead, so nobody will ever act. The third is told; the two come back with the view of their files, and believe its epoch."""
        self.down_after = SHORTEST_DOWN_AFTER
        nodes = self.written()
        for sentinel in self.sentinels[1:]:
            sentinel.stop()
        eventually("the last one notices", lambda: "s_down" in str(self.sentinels[0].command("SENTINEL", "SENTINELS", NAME)))
        time.sleep(1)
        self.kill(nodes)
        change = self.emergency(nodes)
        self.assertEqual(change.result["engine"], "sentinel", change)
        self.assertRegex(str(self.journals()), "the Sentinels cannot agree on a failover: the Sentinels cannot reach their quorum")
        self.assert_unknown_loss(change)
        new = self.new_master(nodes, change)
        self.assert_one_master(nodes[1:], new)
        for sentinel in self.sentinels[1:]:
            sentinel.start()
        eventually("they hear of it", lambda: {self.said(sentinel)["port"] for sentinel in self.sentinels} == {str(new.port)})
        self.assert_calm(nodes[1:], new, 60)

    def test_the_other_one_is_wanted(self):
        """--promote: a Sentinel would take the one with the lower priority number; it is kept from that, and all priorities are as before."""
        nodes = self.written()
        nodes[2].command("CONFIG", "SET", "replica-priority", "10")
        self.remember(*nodes)
        time.sleep(1)
        self.kill(nodes)
        change = self.emergency(nodes, "--promote", nodes[1].address)
        self.assertEqual((change.result["engine"], change.result["to"]), ("sentinel", nodes[1].address), change)
        self.assertIn("give-back-priorities", change.steps())
        self.assert_one_master(nodes[1:], nodes[1])
        self.assert_calm(nodes[1:], nodes[1], 12)

    def test_another_machine_restores_the_priorities_of_a_lost_run(self):
        nodes = self.written()
        nodes[2].command("CONFIG", "SET", "replica-priority", "10")
        self.remember(*nodes)
        self.kill(nodes)
        lost = {"XDG_STATE_HOME": str(self.state / "lost"), **dying.at_intent("sentinel-failover", "die")}
        self.assertEqual(self.emergency(nodes, "--promote", nodes[1].address, env=lost, code=None).code, dying.KILLED)
        self.assertEqual([self.settings(node)["replica-read-only"] for node in nodes[1:]], ["yes", "yes"])
        eventually("the Sentinel knows the priority", lambda: any(one["slave-priority"] == "0" for one in known(self.sentinels[0], "REPLICAS")), 15)
        self.sentinels[0].command("SENTINEL", "FAILOVER", NAME)
        eventually("the Sentinels have finished", lambda: all(self.said(one)["port"] == str(nodes[1].port) for one in self.sentinels), 30)
        status = self.start("status", nodes=nodes[1:]).finish()
        self.assertIn("CHANGE_LEFTOVER", [finding["code"] for finding in status.document["findings"]], status)
        self.change("heal", "--apply", "--yes", nodes=nodes[1:])
        self.assert_one_master(nodes[1:], nodes[1])
        self.assertEqual([node.command("EXISTS", "redisctl:switch") for node in nodes[1:]], [0, 0])

    def test_row_42_they_disagree(self):
        """One names a replica: it is no judge of this. The others' epoch convinces it."""
        nodes = self.written()
        odd = self.sentinels[2]
        self.mislead(odd, nodes[1])
        self.kill(nodes)
        plan = self.plan("failover", nodes=nodes)
        self.assertIn(f"{odd.address}: it reports 127.0.0.1:{nodes[1].port}", self.check(plan, "sentinel-candidate", nodes[2].address)["value"])
        change = self.emergency(nodes, "--promote", nodes[2].address)
        eventually("all name it", lambda: {self.said(sentinel)["port"] for sentinel in self.sentinels} == {str(nodes[2].port)})
        self.assert_calm(nodes[1:], nodes[2], 12)
        self.assert_unknown_loss(change)

    def test_row_41_it_is_at_it_already(self):
        """INPROG: somebody else told it in that moment; the failover that is under way is the one that is watched."""
        nodes = self.written()
        self.kill(nodes)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes, env=dying.at_intent("sentinel-failover")).until_stopped()
        self.sentinels[0].command("SENTINEL", "FAILOVER", NAME)
        change = self.finished(running.go_on())
        self.assert_one_master(nodes[1:], self.new_master(nodes, change))

    def test_row_41_it_finds_nobody_at_the_last_moment(self):
        """NOGOODSLAVE: it refuses, nothing was changed, and the next run says why for each replica."""
        nodes = self.written()
        self.kill(nodes)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes, env=dying.at_intent("sentinel-failover")).until_stopped()
        for replica in nodes[1:]:
            replica.command("CONFIG", "SET", "replica-priority", "0")
        time.sleep(1.5)
        change = self.finished(running.go_on(), code=8, outcome="rolled-back")
        self.assertRegex(str(change.result["errors"]), "NOGOODSLAVE|aborted the failover", change)
        again = self.emergency(nodes, code=6, outcome="refused")
        self.assert_says(again, "REFUSED", "no node of .* can become the master", "it has replica-priority 0, so it must not become the master")
        self.assertEqual([is_master(node) for node in nodes[1:]], [False, False])

    def test_the_hint_replaces_the_master_after_the_leading_sentinel_died(self):
        nodes = self.written()
        self.kill(nodes)
        confirm = ["--confirm", nodes[0].address]
        running = self.start("failover", "--accept-data-loss", *confirm, nodes=nodes, env=dying.at_intent("sentinel-failover")).until_stopped()
        self.sentinels[0].stop()
        change = self.finished(running.go_on(), code=8, outcome="rolled-back")
        retry = ["failover", "--accept-data-loss", "--failed", nodes[0].address]
        hints = {warning["code"]: warning["hint"] for warning in change.result["warnings"]}
        self.assertIn(" ".join(retry), hints["MASTER_NOT_REPLACED"])
        again = self.finished(self.start(*retry, *confirm, nodes=nodes))
        self.assertEqual([node for node in nodes[1:] if is_master(node)], [self.new_master(nodes, again)])

    def test_killed_and_resumed(self):
        nodes = self.written()
        self.kill(nodes)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes, env=dying.at_intent("sentinel-failover")).until_stopped()
        running.send(signal.SIGKILL)
        running.finish()
        change = self.change("resume", "--yes")
        self.assert_one_master(nodes[1:], self.new_master(nodes, change))
        self.assert_unknown_loss(change)


class OutdatedRecords(Dead):
    """--promote holds although the Sentinels' list of replicas does not show their next choice."""

    def test_a_priority_that_was_just_restored(self):
        nodes = self.written()
        rival, target = nodes[1:]
        self.set_priority(rival, 0)
        self.kill(nodes)
        self.suspend_polls()
        rival.command("CONFIG", "SET", "replica-priority", 10)
        self.remember(rival)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, "--promote", target.address, nodes=nodes,
                             env=dying.at_intent("sentinel-failover")).until_stopped()
        self.resume_polls()
        self.finished(running.go_on())
        self.assert_one_master(nodes[1:], target)

    def test_a_replica_that_is_not_announced(self):
        nodes = self.written()
        rival, target = nodes[1:]
        self.set_priority(rival, 10)
        self.hide(rival)
        self.kill(nodes)
        self.emergency(nodes, "--promote", target.address)
        self.assert_one_master(nodes[1:], target)

    def test_a_replica_that_attached_too_late_to_be_discovered(self):
        nodes = self.written()
        rival, target = nodes[1:]
        self.set_priority(rival, 10)
        self.kill_after_a_new_replica_attached(nodes)
        self.emergency(nodes, "--promote", target.address)
        self.assert_one_master(nodes[1:], target)

    def test_one_replica_is_not_announced_and_another_is_undiscovered(self):
        nodes = self.written()
        rival, target = nodes[1:]
        self.set_priority(rival, 10)
        self.hide(rival)
        self.kill_after_a_new_replica_attached(nodes)
        self.emergency(nodes, "--promote", target.address)
        self.assert_one_master(nodes[1:], target)

    def hide(self, replica) -> None:
        replica.command("CONFIG", "SET", "replica-announced", "no")
        self.remember(replica)
        eventually("the Sentinels hide it", lambda: all(len(known(sentinel, "REPLICAS")) == 1 for sentinel in self.sentinels))

    def kill_after_a_new_replica_attached(self, nodes: list) -> None:
        self.suspend_polls()
        nodes.append(self.enterContext(Server(replica_of=nodes[0])).wait_linked())
        self.remember(nodes[-1])
        self.kill(nodes)
        self.resume_polls()

    def suspend_polls(self) -> None:
        """The Sentinels send an invalid command in place of INFO, and so keep their records."""
        for sentinel in self.sentinels:
            sentinel.command("SENTINEL", "SET", NAME, "rename-command", "INFO", "ECHO")

    def resume_polls(self) -> None:
        resumed = time.monotonic()
        for sentinel in self.sentinels:
            sentinel.command("SENTINEL", "SET", NAME, "rename-command", "INFO", "INFO")

        def has_polled(sentinel) -> bool:
            elapsed_ms = (time.monotonic() - resumed) * 1000
            return all(int(replica["info-refresh"]) < elapsed_ms for replica in known(sentinel, "REPLICAS"))

        eventually("the Sentinels have polled the replicas", lambda: all(map(has_polled, self.sentinels)))


class TheyCannot(Dead):
    def test_row_38_tilt(self):
        """All are in tilt: for half a minute they do nothing, also when they are told. It is done by hand and they are told whom to watch."""
        nodes = self.written()
        for sentinel in self.sentinels:
            os.kill(sentinel.process.pid, signal.SIGSTOP)
        time.sleep(3)
        for sentinel in self.sentinels:
            os.kill(sentinel.process.pid, signal.SIGCONT)
        for sentinel in self.sentinels:
            eventually("tilt", lambda: sentinel.info("sentinel")["sentinel_tilt"] == "1")
        self.kill(nodes)
        for sentinel in self.sentinels:
            # It calls nobody down in tilt, and disconnected only between two tries to connect.
            eventually("it has not heard it for long", lambda: int(self.said(sentinel)["last-ok-ping-reply"]) >= 3_000)
        plan = self.plan("failover", nodes=nodes)
        self.assertIn("it is in TILT mode", self.check(plan, "sentinel-candidate", nodes[1].address)["value"])
        self.assertEqual((plan["engine"], self.check(plan, "sentinels", plan["to"])["verdict"]), ("emergency", "warn"))
        change = self.emergency(nodes)
        self.assertEqual(change.result["engine"], "emergency", change)
        self.assert_unknown_loss(change)
        new = self.new_master(nodes, change)
        self.assert_sentinels_name(new)
        self.assertEqual({self.said(sentinel)["down-after-milliseconds"] for sentinel in self.sentinels}, {str(self.down_after)})
        self.assertEqual({self.said(sentinel)["failover-timeout"] for sentinel in self.sentinels}, {"10000"})
        self.assert_calm(nodes[1:], new, 60)

    def test_none_of_them_answers(self):
        """It is not begun unasked: they will decide once more when they come back. Asked for, it is done by hand."""
        nodes = self.written()
        self.kill(nodes)
        for sentinel in self.sentinels:
            sentinel.stop()
        refused = self.emergency(nodes, code=6, outcome="refused")
        self.assert_says(refused, "CHECK_FAILED", "the failover was refused by preflight checks: sentinels-silent", f"{self.sentinels[0].address}: .*at least one Sentinel responds", "--override sentinels-silent")
        self.assertEqual([is_master(node) for node in nodes[1:]], [False, False])
        change = self.emergency(nodes, "--override", "sentinels-silent")
        self.assert_one_master(nodes[1:], self.new_master(nodes, change))
        self.assert_unknown_loss(change)

    def test_a_sentinel_that_nobody_named(self):
        nodes = self.written()
        self.kill(nodes)
        self.silence()
        change = self.emergency(nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "the failover was refused by preflight checks: sentinels", "no Sentinel monitors the master", "specify a reachable Sentinel: --sentinel HOST:PORT")


class LostRole(Dead):
    def test_it_is_back_as_a_replica_of_itself(self):
        """As the Spotahome operator's pods come back: its process lives, so the Sentinels see nothing wrong, and nobody is the master."""
        self.back_as_a_replica_of(0)

    def test_it_is_back_as_a_replica_of_one_that_follows_it(self):
        """As hand-written manifests start all but one: a circle, and the Sentinels still call it the master."""
        self.back_as_a_replica_of(1)

    def test_it_is_back_from_its_aof_and_already_follows_the_target(self):
        self.assert_old_master_was_saved(self.back_as_a_replica_of(1, "appendonly yes", promote=1))

    def test_it_is_back_from_its_aof_and_follows_another_replica(self):
        self.assert_old_master_was_saved(self.back_as_a_replica_of(1, "appendonly yes", promote=2))

    def test_a_slow_failover_does_not_let_it_resync_before_it_is_saved(self):
        nodes = self.restarted_from_its_aof()
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, "--promote", nodes[2].address, nodes=nodes,
                             env=dying.at_intent(f"detach-{nodes[0].address}")).until_stopped()
        eventually("the node that it followed serves replicas again", lambda: nodes[1].info()["master_link_status"] == "up")
        time.sleep(2.5)  # a replica reconnects every second
        self.assert_old_master_was_saved(self.finished(running.go_on()))
        self.assert_one_master([nodes[2], *nodes[:2]], nodes[2])

    def test_a_killed_failover_is_resumed(self):
        nodes = self.killed_before_the_promotion()
        self.assert_old_master_was_saved(self.change("resume", "--yes", "--confirm", nodes[0].address, nodes=nodes))
        self.assert_one_master([nodes[2], *nodes[:2]], nodes[2])

    def test_an_aborted_failover_can_be_repeated(self):
        nodes = self.killed_before_the_promotion()
        aborted = self.change("abort", "--yes", nodes=nodes, code=None)
        self.assertEqual(aborted.result["outcome"], "rolled-back", aborted)
        self.assert_old_master_was_saved(self.emergency(nodes, "--promote", nodes[2].address))
        self.assert_one_master([nodes[2], *nodes[:2]], nodes[2])

    def test_it_is_saved_if_the_sentinel_promotes_another_replica(self):
        nodes = self.restarted_from_its_aof()
        self.set_priority(nodes[2], 10)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes,
                             env=dying.at_intent("sentinel-failover")).until_stopped()
        self.set_priority(nodes[1], 1)
        self.assert_old_master_was_saved(self.finished(running.go_on()))
        self.assert_one_master([nodes[1], nodes[0], nodes[2]], nodes[1])

    def killed_before_the_promotion(self) -> list:
        nodes = self.restarted_from_its_aof()
        killed = self.emergency(nodes, "--promote", nodes[2].address, code=None, env=dying.at_intent("sentinel-failover", "die", die_whole=1))
        self.assertEqual(killed.code, dying.KILLED, killed)
        return nodes

    def restarted_from_its_aof(self) -> list:
        nodes = self.written("appendonly yes")
        self.kill(nodes)
        nodes[0].options.append(f"replicaof 127.0.0.1 {nodes[1].port}")
        nodes[0].start()
        return nodes

    def assert_old_master_was_saved(self, change) -> None:
        self.assertIn(change.result["from"], [saved["node"] for saved in change.result["unshared"] if saved["file"]], change)

    def back_as_a_replica_of(self, number: int, *options: str, promote: int = None):
        nodes = self.written(*options)
        writer = self.writing(nodes)
        nodes[0].save()
        self.kill(nodes)
        nodes[0].options.append(f"replicaof 127.0.0.1 {nodes[number].port}")
        nodes[0].start()
        status = self.start("status", nodes=nodes).finish()
        self.assertEqual(status.code, 1, status)
        self.assertIn("NO_MASTER", {finding["code"] for finding in status.document["findings"]}, status)
        # Its AOF can have a last write that no replica received.
        has_most_keys = all(nodes[0].command("DBSIZE") > replica.command("DBSIZE") for replica in nodes[1:])
        hint = next(finding["hint"] for finding in status.document["findings"] if finding["code"] == "NO_MASTER")
        self.assertIn("redisctl heal" if has_most_keys else "redisctl failover", hint, status)
        asked = self.change("failover", "--yes", nodes=nodes, code=6, outcome="refused")
        self.assert_says(asked, "DATA_LOSS", f"{nodes[0].address} is down|was restarted and is no longer the master", "the old master was restarted", "redisctl failover --accept-data-loss")
        began = time.monotonic()
        change = self.emergency(nodes, *(("--promote", nodes[promote].address) if promote else ()))
        speed.at_most(time.monotonic() - began, 15, "emergency failover after the master restarted as a replica")
        self.assertEqual((change.result["engine"], change.result["from"]), ("sentinel", nodes[0].address), change)
        self.assertEqual((change.result["mode"], change.result["lostBytes"]), ("emergency", None), change)
        self.assertRegex(change.result["lostReason"], "^the old master was restarted, so it is unknown which of its last writes never reached a replica")
        new = self.new_master(nodes, change)
        self.assertIn("old-follows", change.steps())
        self.assert_one_master([new, *(node for node in nodes if node is not new)], new)
        self.assert_calm(nodes, new, 30)
        self.assertEqual(self.start("status", nodes=nodes).finish().code, 0)
        result = writer.stop(master=new.address)
        self.assertLessEqual(result.lost, 20, result)
        return change


class TheyAct(Dead):
    down_after = SHORTEST_DOWN_AFTER

    def test_they_are_waited_for(self):
        """It is told what is waited for and for how long; then who is the master. We changed nothing, and do not know what was lost."""
        nodes = self.written()
        self.kill(nodes)
        change = self.change("failover", "--yes", nodes=nodes, outcome="noop")
        self.assertRegex(change.answer.err, f"{nodes[0].address} is down; waiting up to [0-9]+ s for the Sentinels to replace it")
        self.assertRegex(change.answer.err, f"the Sentinels made {change.result['to']} the master after [0-9.]+ s")
        self.assertEqual((change.result["engine"], change.result["changed"], change.result["mode"]), ("sentinel", False, "emergency"), change)
        self.assert_unknown_loss(change, "the Sentinels performed the failover, so it is unknown which of the old master's last writes never reached a replica")
        new = self.new_master(nodes, change)
        eventually("they all name it", lambda: {self.said(sentinel)["port"] for sentinel in self.sentinels} == {str(new.port)})
        self.assert_one_master(nodes[1:], new, seconds=12)

    def test_a_dry_run_does_not_wait(self):
        self.down_after = 3_000
        nodes = self.written()
        self.kill(nodes)
        plan = self.plan("failover", nodes=nodes)
        calm = self.check(plan, "sentinel-calm")
        self.assertEqual((calm["verdict"], calm["hint"]), ("warn", "redisctl waits for the Sentinels before making any change"), plan)

    def test_row_36_their_leader_dies_when_it_is_elected(self):
        """The others begin again after twice the failover-timeout only: they are waited for as long as an election takes, then one is told."""
        nodes = self.written()
        for sentinel in self.sentinels:
            sentinel.command("SENTINEL", "SIMULATE-FAILURE", "crash-after-election")
        self.kill(nodes)
        running = self.start("failover", "--accept-data-loss", "--confirm", nodes[0].address, nodes=nodes)
        dead = eventually("one dies", lambda: [each for each in self.sentinels if each.process.poll() is not None])
        for sentinel in self.sentinels:
            if sentinel not in dead:
                sentinel.command("SENTINEL", "SIMULATE-FAILURE", "help")
        change = self.finished(running)
        self.assertRegex(change.answer.err, "the Sentinels took no action for [0-9.]+ s: the Sentinels have considered the master down for [0-9]+ s without starting a failover")
        new = self.new_master(nodes, change)
        self.assertEqual(change.result["engine"], "sentinel", change)
        self.assert_one_master(nodes[1:], new)
        self.assert_calm(nodes[1:], new, 25)

    def test_another_one_is_wanted(self):
        nodes = self.written()
        nodes[1].command("CONFIG", "SET", "replica-priority", "10")
        time.sleep(1)
        self.kill(nodes)
        change = self.change("failover", "--yes", "--promote", nodes[2].address, nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "OTHER_MASTER", f"the Sentinels made {nodes[1].address} the master, not {nodes[2].address}", hint=f"redisctl failover --promote {nodes[2].address}")
