"""A drill held against clients that are none of its own, and its findings against what it prints to prevent them."""
import os
import shlex
import signal

import dying
import speed
from aware import Aware
from drilled import Drilled
from haproxy import Haproxy, require_haproxy
from instance import NAME
from program import redisctl
from servers import eventually, free_port
from walking import Walk
from witness import Witness


class Truth(Drilled):
    def test_what_it_says_is_what_others_see(self):
        """Of the same outage: how long a client was away that asks the Sentinels, and what of the acknowledged writes the last master does not have."""
        council, flags = self.allowed()
        witness = self.enterContext(Witness(council.master.address))
        aware = self.enterContext(Aware([sentinel.address for sentinel in council.sentinels], NAME, every=0.01))
        words = [*flags, "--override", "clients", "--client", f"witness={witness.address}", "--baseline", "1s", "--hold", "5s", "--settle", "3s"]
        # It has asked for the first of its keys, and deleted none.
        running = self.start("drill hang", *words, env=dying.at_send("MGET")).until_stopped(120)
        aware.stop()
        master = next(replica for replica in council.replicas if replica.info()["role"] == "master")
        lost = witness.lost(master)
        answer = running.go_on().finish()
        report = answer.document["items"][0]
        clients = {client["name"]: client for client in report["clients"]}
        away, felt = clients["sentinel"]["writesAwayMs"], aware.longest_ms()
        print(f"away {away} ms, another client {felt:.0f} ms; lost {clients['witness']['lost']}; late "
              f"{report['lateMs']} ms, {1000 * aware.late:.0f} ms", flush=True)
        self.assertEqual(clients["witness"]["acknowledged"], len(witness.acknowledged), answer)
        self.assertEqual(clients["witness"]["lost"], lost, answer)
        self.assertGreater(clients["witness"]["lost"], 10, answer)
        self.assertEqual((clients["sentinel"]["lost"], aware.lost(master)), (0, 0), answer)
        # Both try every ten milliseconds, and ask all Sentinels meanwhile. What a busy machine adds they have measured themselves.
        tolerance = 50 + report["lateMs"] + 1000 * aware.late
        speed.at_most(abs(away - felt) / 1000, tolerance / 1000, "difference between the downtimes that two clients measure")
        # Neither measures how late the servers run, so the test allows half of the downtime on top.
        self.assertLess(abs(away - felt), tolerance + felt / 2, answer)
        self.assert_nothing_left(council)

    def test_lost_writes_are_prevented_by_what_is_printed(self):
        """Of a client with a fixed address, while there are two masters; one that goes through HAProxy loses none."""
        require_haproxy()
        council, flags = self.allowed()
        port = free_port()
        text = redisctl("haproxy", "generate", *council.flags(), "--bind", "127.0.0.1", "--write-port", port, "--read-port", free_port()).out
        self.enterContext(Haproxy(text, port))
        words = [*flags, "--client", f"haproxy=127.0.0.1:{port}", "--baseline", "1s", "--hold", "5s", "--settle", "4s"]

        def drilled(code: int) -> tuple:
            eventually("a drill may begin", lambda: self.start("drill hang", *words, "--dry-run").finish().code == 0)
            document = self.drill("hang", *words, code=code).document
            return document["items"][0], {finding["code"]: finding["hint"] for finding in document["findings"]}

        first, hints = drilled(1)
        lost = {client["name"]: client["lost"] for client in first["clients"]}
        self.assertEqual((lost["haproxy"], lost["node"] > 50), (0, True), first)
        self.assertIn("client 'haproxy' can write again", [event["what"] for event in first["events"]])
        self.assertIn(hints["DRILL_TWO_MASTERS"], hints["DRILL_LOST_WRITES"])
        pasted = Walk([], self.environment()).paste(hints["DRILL_TWO_MASTERS"])
        self.assertEqual(pasted.code, 0, pasted)
        second, hints = drilled(0)
        self.assertEqual((hints, second["comparedWith"]), ({}, first["id"]), second)
        self.assertIn(f"node: 0 writes lost (previously {lost['node']})", second["better"])

    def test_an_empty_restart_is_prevented_by_what_is_printed(self):
        # No Sentinel takes it for down, however long a busy machine needs for its restart.
        council, flags = self.allowed(save='""', down_after=60_000)
        master = council.master

        def killed(code: int) -> dict:
            process = master.info("server")["process_id"]
            started = f"cd {master.folder}; {shlex.join(master.program)} server.conf >log 2>&1 &"
            answer = self.drill("kill", *flags, "--override", "backup", "--override", "persistence", "--baseline", "1s", "--hold", "100ms", "--settle", "1s",
                                "--fault-command", f"kill -KILL {process}", "--undo-command", started, code=code)
            return {finding["code"]: finding["hint"] for finding in answer.document["findings"]}

        # The one that the drill has started is no child of ours.
        self.addCleanup(lambda: os.kill(int(master.info("server")["process_id"]), signal.SIGKILL))
        hint = killed(1)["DRILL_EMPTIED"]
        self.assertIn("config set", hint)
        self.assertEqual(self.start(*shlex.split(hint)[1:], "--yes").finish().code, 0)
        self.drill("allow", *flags)
        self.assertEqual(killed(0), {})
