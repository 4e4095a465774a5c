"""redisctl heal where Sentinels watch: it does what they want themselves, at once and with what would be lost saved before. Only --keep overrules them."""
import time

import dying
from changing import is_master
from instance import known
from servers import eventually
from watched import NAME, Watched


class TwoMasters(Watched):
    def poll_roles_every(self, milliseconds: int) -> None:
        for sentinel in self.sentinels:
            sentinel.command("SENTINEL", "DEBUG", "info-period", milliseconds)

    def split(self) -> list:
        """Somebody promoted a replica by hand, and it took a write; the Sentinels would throw that away some ten seconds later."""
        nodes = self.system()
        self.poll_roles_every(60_000)
        nodes[1].command("REPLICAOF", "NO", "ONE")
        nodes[1].command("SET", "mine", "1")
        nodes[0].command("SET", "ours", "1")
        return nodes

    def test_the_one_that_they_do_not_name_is_demoted(self):
        nodes = self.split()
        plan = self.plan("heal", "--keep", nodes[0].address, nodes=nodes, code=1)
        self.assertEqual([check["name"] for check in plan["checks"]], [], plan)
        change = self.change("heal", "--apply", "--keep", nodes[0].address, "--confirm", nodes[0].address, nodes=nodes)
        self.assertEqual(change.result["to"], nodes[0].address, change)
        self.assertRegex(change.result["lostReason"], f"1 write that existed only on {nodes[1].address}, saved in ")
        self.assert_one_master(nodes, nodes[0])
        self.assertEqual((nodes[0].command("GET", "mine"), nodes[1].command("GET", "ours")), (None, b"1"))
        self.poll_roles_every(500)
        end = time.monotonic() + 15
        while time.monotonic() < end:
            self.assertEqual([is_master(node) for node in nodes], [True, False, False])
            self.assert_sentinels_name(nodes[0])
            time.sleep(0.5)

    def test_a_sentinel_that_monitors_the_demoted_master_is_corrected(self):
        nodes = self.split()
        stray = self.sentinels[0]
        stray.command("SENTINEL", "REMOVE", NAME)
        stray.command("SENTINEL", "MONITOR", NAME, nodes[1].host, nodes[1].port, 2)
        self.change("heal", "--apply", "--keep", nodes[0].address, "--confirm", nodes[0].address, nodes=nodes)
        self.assert_sentinels_name(nodes[0])
        self.assert_one_master(nodes, nodes[0])

    def test_reading_the_backlog_adds_no_replica_to_their_lists(self):
        nodes = self.split()
        running = self.start("heal", nodes=nodes, env=dying.at_send("*3\r\n$5\r\nPSYNC\r\n$40")).until_stopped()
        eventually("the master lists redisctl", lambda: any("name=redisctl" in line and "flags=S" in line
                                                            for line in nodes[0].command("CLIENT", "LIST").decode().splitlines()))
        self.poll_roles_every(100)
        time.sleep(1)  # several INFO periods
        self.assertEqual([len(known(sentinel, "REPLICAS")) for sentinel in self.sentinels], [2, 2, 2])
        running.go_on().finish()

    def test_keep_overrules_them(self):
        nodes = self.split()
        change = self.change("heal", "--apply", "--keep", nodes[1].address, "--confirm", nodes[0].address, nodes=nodes)
        self.assertRegex(change.result["lostReason"], f"1 write that existed only on {nodes[0].address}, saved in ")
        self.assert_sentinels_name(nodes[1])
        self.assert_one_master(nodes, nodes[1])

    def test_the_hint_names_the_best_data_against_them(self):
        nodes = self.system()
        self.poll_roles_every(60_000)
        nodes[1].command("REPLICAOF", "NO", "ONE")
        nodes[1].command("SET", "mine", "1")
        change = self.change("heal", "--apply", "--yes", nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "watchers", hint=f"redisctl heal --keep {nodes[1].address}")

    def test_without_one_that_can_be_asked_it_only_tells(self):
        nodes = self.split()
        self.silence()
        change = self.change("heal", "--apply", "--keep", nodes[0].address, "--confirm", nodes[0].address, nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "heal was refused by preflight checks: watchers", "a reachable Sentinel", "specify a Sentinel: --sentinel HOST:PORT")


class NoMaster(Watched):
    down_after = 30_000

    def test_it_is_failover_that_helps(self):
        nodes = self.system()
        nodes[0].command("SET", "one", "1")
        nodes[0].stop()
        nodes[0].options.append(f"replicaof 127.0.0.1 {nodes[0].port}")
        nodes[0].start()
        for replica in nodes[1:]:
            eventually("noticed", lambda: replica.info()["master_link_status"] == "down")
        change = self.change("heal", "--apply", nodes=nodes, code=6, outcome="refused")
        self.assert_says(change, "CHECK_FAILED", "heal was refused by preflight checks: watchers", "a master", f"redisctl failover --accept-data-loss --failed {nodes[0].address} --host")
        self.assertEqual([is_master(node) for node in nodes], [False, False, False])
