"""Two at once, a disk that is full, and a lock that is lost (protocols.md 7.9, rows 3-5)."""
import socket
import time
from pathlib import Path

import dying
from changing import Changing, is_master
from servers import eventually


class Two(Changing):
    def held(self, *arguments):
        nodes = self.system()
        writer = self.writing(nodes)
        first = self.start("failover", "--promote", nodes[1].address, *arguments, "--yes", nodes=nodes, env=dying.at_intent("probe")).until_stopped()
        return nodes, writer, first

    def test_row_3_on_one_machine(self):
        """Row 3: the second one is refused, and told who is at work; the first one is not disturbed."""
        nodes, writer, first = self.held()
        change = self.change("failover", "--promote", nodes[2].address, "--yes", nodes=nodes, code=6, outcome="refused")
        operation = eventually("its first event is read", first.events)[0]["operation"]
        self.assertRegex(change.answer.err, "other-redisctl|under way", change)
        # Both at once: each waits 15 s, and a holder that is frozen for 30 s has lost its lock.
        for running in [self.start(command, "--yes", nodes=nodes) for command in ("resume", "abort")]:
            change = self.finished(running, 6, "refused")
            self.assert_says(change, "LOCKED", f"operation {operation} is still running", "the process that started or resumed it is still running", "redisctl history")
        history = self.start("history").finish().document["items"][0]
        self.assertEqual((history["operation"], history["running"], history["ended"]), (operation, True, None))
        self.finished(first.go_on())
        self.assert_one_master(nodes, nodes[1])
        self.assert_nothing_lost(writer, nodes[1])

    def test_row_3_on_two_machines(self):
        """Row 3: without a file in common it is the first one's connections that tell."""
        nodes, writer, first = self.held()
        other = Path(self.state, "elsewhere")
        change = self.change("failover", "--promote", nodes[2].address, "--yes", nodes=nodes, code=6, outcome="refused", env={"XDG_STATE_HOME": str(other)})
        self.assert_says(change, "CHECK_FAILED", "the failover was refused by preflight checks: other-redisctl", f"other-redisctl: .*{first.events()[0]['operation']}, required: none running",
                         "if its process was killed: redisctl resume")
        self.finished(first.go_on())
        self.assert_one_master(nodes, nodes[1])
        self.assert_nothing_lost(writer, nodes[1])

    def test_a_run_that_has_just_ended_is_no_other(self):
        """Through a port-forward a server hears of a closed connection a second late, and scripts begin the next command at once."""
        nodes = self.system()
        with socket.create_connection(("127.0.0.1", nodes[0].port)) as left:
            left.sendall(b"CLIENT SETNAME redisctl:0123456789ab\r\n")
            self.assertEqual(left.recv(99), b"+OK\r\n")
            next_one = self.start("failover", "--promote", nodes[1].address, "--yes", nodes=nodes)
            eventually("a survey that asks who is connected", lambda: b"cmdstat_client|list:" in nodes[0].command("INFO", "commandstats"))
        self.finished(next_one)
        self.assert_one_master(nodes, nodes[1])

    def test_row_3_both_begin_at_the_same_moment(self):
        """Row 3: whatever they see of each other: at most one of them changes anything, nothing is lost."""
        for round in range(4):
            with self.subTest(round=round):
                nodes = self.system()
                writer = self.writing(nodes)
                runs = [self.start("failover", "--promote", nodes[number].address, "--yes", nodes=nodes, env={"XDG_STATE_HOME": str(self.state / f"machine{round}{number}")})
                        for number in (1, 2)]
                changes = [self.read(run.finish()) for run in runs]
                codes = sorted(change.code for change in changes)
                self.assertIn(codes, ([0, 6], [6, 6]), f"{changes[0]}\n{changes[1]}")
                masters = [node for node in nodes if is_master(node)]
                done = [change.result["to"] for change in changes if change.code == 0]
                self.assertEqual([node.address for node in masters], done or [nodes[0].address])
                self.assert_one_master(nodes, masters[0], journal=False)
                self.assert_nothing_lost(writer, masters[0])

    def test_row_4_the_lock_is_taken_over_in_the_middle(self):
        """Row 4: somebody else's name is in the key on the master. The next step that changes something notices it, and leaves that key alone."""
        nodes, writer, first = self.held("--engine", "fenced")
        nodes[0].command("SET", "redisctl:lock", "somebody@elsewhere/1/another", "PX", 60000)
        time.sleep(1.1)  # a confirmation of the lock counts for a second
        change = self.finished(first.go_on(), 8, "rolled-back")
        self.assert_says(change, "LOCK_LOST", "was lost", "somebody@elsewhere")
        self.assertEqual(nodes[0].command("GET", "redisctl:lock"), b"somebody@elsewhere/1/another", change)
        self.assert_one_master(nodes, nodes[0])
        self.assert_nothing_lost(writer, nodes[0])

    def test_row_5_the_disk_is_full(self):
        """Row 5: without a journal nothing is begun; when it fills up before the switch all is undone, and behind it all is finished."""
        for engine in ("failover-command", "fenced"):
            nodes, codes = self.system(), set()
            writer = self.writing(nodes, writers=1)
            for number in range(1, 40):
                with self.subTest(engine=engine, number=number):
                    change = self.change("failover", "--promote", nodes[1].address, "--engine", engine, "--yes", nodes=nodes, env=dying.env(full_at_write=number), code=None)
                    self.assertIn(change.code, (0, 6, 8), change)
                    if change.code != 0:
                        self.assertRegex(str(change.result["errors"]), "No space left on device", change)
                    if change.code == 0:
                        nodes = [nodes[1], nodes[0], nodes[2]]
                    self.assert_one_master(nodes, nodes[0], journal=False)
                    # Behind the switch what is not written down is at worst found done by a resume.
                    for path in (self.state / "redisctl" / "ops").glob("*.jsonl"):
                        path.unlink()
                    codes.add(change.code)
                    if change.code == 0 and not change.run_warnings:
                        break
            self.assertEqual(codes, {0, 6, 8})
            self.assert_nothing_lost(writer, nodes[0])
