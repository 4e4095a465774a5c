"""A guarded instance in a real Prometheus, with and without honor_labels: the guard's alerts, and the dashboard."""
import json
import os
import re
import time
import unittest

from cluster import NAME
from program import CHART
from prometheus import SCRAPE_SECONDS, Exporter, Prometheus, shortened_rules
from servers import eventually, free_port
from switching import FIRST, SECOND, THIRD
from test_guard_reconciler import LEASE, SECONDS, Guarded

DASHBOARD = json.loads((CHART / "files/dashboard.json").read_text())
VARIABLES = {"$namespace": ".*", "$instance": NAME, "$__range": "10m", "$__rate_interval": "20s"}


def expanded(expression):
    return re.sub(r"\$\w+", lambda found: VARIABLES[found[0]], expression)


class Monitored(Guarded):
    def setUp(self):
        super().setUp()
        self.guard_address = f"127.0.0.1:{free_port()}"

    def monitor(self, *flags):
        self.exporter = self.enterContext(Exporter(*self.target, *flags))
        addresses, rules = [self.exporter.address, self.guard_address], shortened_rules()
        self.monitors = [self.enterContext(Prometheus(addresses, rules, honors)) for honors in (True, False)]
        self.await_query("count_over_time(redisctl_up[10m]) > 2")
        self.await_query("redisctl_guard_can_fence")

    def await_query(self, expression):
        for prometheus in self.monitors:
            prometheus.await_query(expression)

    def serving_guard(self):
        return self.guard("--failover-after", "5m", "--serve", self.guard_address)


class GuardAlerts(Monitored):
    def await_alert(self, name):
        alert = (name, "default", NAME, "")
        for prometheus in self.monitors:
            self.assertIn(alert, prometheus.await_alerts({alert}))

    def assert_never_fired(self, *names):
        for prometheus in self.monitors:
            self.assertEqual([alert for alert in prometheus.ever_fired() if alert[0] in names], [])

    def test_each_condition(self):
        for server in self.servers.values():
            server.command("SAVE")
        guard = self.serving_guard()
        self.monitor()
        self.await_alert("RedisGuardCannotFence")
        self.assert_never_fired("RedisGuardNotObserving", "RedisWritesLost", "RedisGuardAlarm")

        self.servers[FIRST].command("SET", "unsaved", os.urandom(50_000))
        self.await_polls(3)
        guard.process.kill()
        self.await_alert("RedisGuardNotObserving")
        for prometheus in self.monitors:
            self.assertIn({"summary": f"default/{NAME} has no working guard",
                           "description": f"redisctl doctor -n default --instance {NAME}"},
                          [alert["annotations"] for alert in prometheus.firing()])

        for server in self.servers.values():
            server.stop()
        for server in self.servers.values():
            self.assertTrue(server.start())
        self.cluster.change("leases", LEASE, lambda lease: lease["spec"].update(leaseDurationSeconds=1))
        self.serving_guard()
        self.await_alert("RedisWritesLost")

        self.await_master(FIRST)
        self.servers[THIRD].command("REPLICAOF", "NO", "ONE")
        self.await_query("ALERTS{alertname='RedisGuardAlarm', alertstate='firing', code='TWO_MASTERS'}")
        self.await_alert("RedisGuardAlarm")


class Dashboard(Monitored):
    def run_queries(self, prometheus):
        """(panel ID, refId) → the series of that query, as Grafana would ask for them."""
        results, now = {}, time.time()
        for panel in DASHBOARD["panels"]:
            for target in panel.get("targets", []):
                span = {} if target.get("instant") else {"start": self.began, "end": now, "step": SCRAPE_SECONDS}
                found = prometheus.api("query_range" if span else "query", query=expanded(target["expr"]), **span)
                results[panel["id"], target["refId"]] = found["result"]
        return results

    def shown(self, prometheus, title, query="A"):
        """The series of a query, in the last panel of that title."""
        panel = [panel for panel in DASHBOARD["panels"] if panel["title"] == title][-1]
        return self.run_queries(prometheus)[panel["id"], query]

    def number(self, prometheus, title, query="A"):
        [series] = self.shown(prometheus, title, query)
        return float(series["value"][1])

    def test_every_query_during_a_failover(self):
        self.began, store = time.time(), self.state / "backups"
        self.assertEqual(self.start("backup", "rdb", *self.target, "--dir", store).finish().code, 0)
        guard = self.serving_guard()
        self.monitor("--dir", store, "--recordings", store)
        for prometheus in self.monitors:
            self.assertEqual([self.number(prometheus, title) for title in ("Health", "Failovers")], [0, 0])

        failover = self.start("failover", *self.target, "--yes", "--promote", SECOND)
        while failover.process.poll() is None:
            for prometheus in self.monitors:
                self.run_queries(prometheus)
            time.sleep(0.5)  # only spaces the queries
        self.assertEqual(failover.finish().code, 0)
        self.await_query(f"count_over_time(redis_up{{redis_pod='{FIRST}', role='replica'}}[10m]) > 2")
        for prometheus in self.monitors:
            roles = {series["metric"]["redis_pod"]: (series["values"][0][1], series["values"][-1][1])
                     for series in self.shown(prometheus, "Master over time")}
            self.assertEqual(roles, {FIRST: ("2", "1"), SECOND: ("1", "2"), THIRD: ("1", "1")})
            self.assertEqual(self.number(prometheus, "Failovers"), 1)
            self.assertTrue(0 <= self.number(prometheus, "Backup age") <= time.time() - self.began + 1)
            self.assertEqual(self.number(prometheus, "Recording age"), -1)  # shown as "never"
            self.assertEqual(len(self.shown(prometheus, "Memory")), 3)  # a new role starts no new line

        self.servers[THIRD].command("REPLICAOF", "NO", "ONE")
        self.await_alarm(guard, "TWO_MASTERS")
        self.await_query("count_over_time(redisctl_guard_alarm[10m]) > 2")
        for prometheus in self.monitors:
            self.assertEqual([self.number(prometheus, title) for title in ("Health", "Critical")], [2, 1])
            self.assert_no_query_is_empty(prometheus)
            self.assert_variables_offer_the_instance(prometheus)

        self.exporter.stop()
        for prometheus in self.monitors:
            eventually("it has no metrics", lambda one=prometheus: self.number(one, "Health") == 3, SECONDS, 1)
            self.assertEqual(self.number(prometheus, "Without metrics"), 1)

    def assert_no_query_is_empty(self, prometheus):
        """Except for the one that says that no failover is automatic."""
        [protection] = [panel["id"] for panel in DASHBOARD["panels"] if panel["title"] == "Protection"]
        empty = [query for query, series in self.run_queries(prometheus).items() if not series]
        self.assertEqual(empty, [(protection, "C")])

    def assert_variables_offer_the_instance(self, prometheus):
        offered = {}
        for variable in DASHBOARD["templating"]["list"]:
            if variable["type"] == "query":
                series, label = re.fullmatch(r"label_values\((.*), (\w+)\)", expanded(variable["query"])).groups()
                offered[variable["name"]] = prometheus.api(f"label/{label}/values", **{"match[]": series})
        self.assertEqual(offered, {"namespace": ["default"], "instance": [NAME]})


if __name__ == "__main__":
    unittest.main()
