"""After a failover, the chart restarts its initial master from the AOF on the pod's volume."""
from pathlib import Path

from cluster import NAME, POD_NAME, SERVICES, refused
from servers import eventually
from switching import FIRST, SECOND, Switching


class RestartedFromItsVolume(Switching):
    def setUp(self):
        super().setUp()
        old, new = self.server(FIRST), self.server(SECOND)
        old.command("MSET", "order", "old", "customer", "old")
        old.command("CONFIG", "SET", "appendonly", "yes")
        eventually("the AOF is written", lambda: old.info("persistence")["aof_rewrite_in_progress"] == "0")
        self.done(self.begin("failover", "--promote", SECOND, "--settle", "50ms"))
        eventually("the uptimes will differ", lambda: int(new.info("server")["uptime_in_seconds"]) > 2)
        old.stop()
        new.command("SET", "order", "new")
        old.options.append("appendonly yes")
        self.assertTrue(old.start())
        eventually("it has loaded the AOF", lambda: old.info("persistence")["loading"] == "0")

    def test_heal_keeps_the_master_of_the_services(self):
        self.assertEqual(self.begin("heal", "--apply", "--yes").finish().code, 6)
        change = self.finished(self.begin("heal", "--apply", "--confirm", NAME))
        self.check_state(SECOND)
        self.assertEqual([server.command("GET", "order") for server in self.servers], [b"new"] * 3)
        self.assertTrue(Path(change.result["unshared"][0]["file"]).is_file(), change)

    def test_clients_of_the_second_master_do_not_wait_for_its_save(self):
        change = self.finished(self.begin("heal", "--apply", "--confirm", NAME))
        steps = [event["step"] for event in change.events if event["status"] == "done"]
        self.assertEqual(steps[steps.index("fence"):][:3], ["fence", f"disconnect-{FIRST}", f"save-{FIRST}"])

    def test_the_result_is_unknown_if_the_final_observation_fails(self):
        def fail_lists(*_):
            self.cluster.on("GET", r"/pods(\?|$)", refused(403, "Forbidden"), for_ever=True)

        self.cluster.when(FIRST, b"min-replicas-to-write\r\n$4\r\n1000", fail_lists)
        change = self.finished(self.begin("heal", "--apply", "--confirm", NAME), 9, "unknown")
        self.assert_says(change, "NOT_OBSERVED", "", hint="^redisctl status")
        self.check_state(SECOND)

    def test_the_user_chooses_once_it_has_accepted_a_write(self):
        self.server(FIRST).command("SET", "order", "late")
        self.check_asks_for_a_choice()

    def test_the_user_chooses_if_it_has_more_keys(self):
        self.server(SECOND).command("FLUSHALL")
        self.server(SECOND).command("SET", "order", "new")
        self.check_asks_for_a_choice()

    def test_a_reset_selector_is_no_evidence(self):
        self.server(SECOND).command("MSET", *(word for number in range(100) for word in (f"key:{number}", number)))
        for name in SERVICES:
            self.cluster.change("services", name, lambda service: service["spec"]["selector"].update({POD_NAME: FIRST}))
        self.server(FIRST).command("SET", "order", "late")
        change = self.finished(self.begin("heal", "--apply", "--confirm", NAME), 6, "refused")
        self.assert_says(change, "CHECK_FAILED", "keep", hint=f"^redisctl heal --keep {SECOND}")
        self.finished(self.begin("heal", "--apply", "--confirm", NAME, "--keep", SECOND))
        self.check_state(SECOND)

    def test_it_does_not_replace_the_promoted_pod_while_that_is_down(self):
        for server in self.servers[1:]:
            server.stop()
        change = self.finished(self.begin("heal", "--apply", "--confirm", NAME), 6, "refused")
        self.assert_says(change, "CHECK_FAILED", "silent", hint=f"--keep {FIRST}")

    def check_asks_for_a_choice(self):
        self.assert_says(self.finished(self.begin("heal", "--apply", "--confirm", NAME), 6, "refused"), "CHECK_FAILED", "keep", hint=f"--keep {SECOND}")
