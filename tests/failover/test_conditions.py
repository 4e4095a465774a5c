"""Each command has the same outcome under each condition of production as without it, or a difference that the table explains.

REDISCTL_CONDITIONS        a regular expression for the rows to run, such as translated_ or . for all; without it, a sample
REDISCTL_CONDITIONS_SEED   selects the sample (1)
"""
import contextlib
import itertools
import os
import random
import re
import tempfile
import unittest
from pathlib import Path

import conditions
from asking import PASSWORD
from command_coverage import changing_commands
from condition_scenarios import CONFIRMED, SCENARIOS, Difference, ExpectedRefusalError, Operator
from instance import Condition, Instance
from servers import eventually

SAMPLE_SIZE = 4
CONDITIONS = {
    "none": Condition(),
    "old": conditions.LongUptime(),
    "slow_loading": conditions.SlowLoading(),
    "many_clients": conditions.ManyClients(),
    "lagging": conditions.LaggingReplica(),
    "broken": conditions.BrokenReplica(),
    "recorder": conditions.AttachedRecorder(),
    "distant": conditions.DistantOperator(),
    "same_port": conditions.SamePort(),
    "translated": conditions.TranslatedAddresses(),
}

LINK_DOWN = Difference("the broken replica is reported", code=1, findings=frozenset({"REPLICA_LINK_DOWN", "REPLICA_CANNOT_LOG_IN", "MASTER_CANNOT_LOG_IN"}))
LOCKED_OUT = Difference("the result names the broken replica", says="cannot log in")
UNHEALTHY = Difference("a drill of an unhealthy instance would mislead", code=6, says="healthy")
IN_USE = Difference("so many clients suggest production", flags=("--override", "clients"))
# By row, then by command.
DIFFERENCES: dict[tuple[str, str], dict[str, Difference]] = {
    ("broken", "reading"): {"status": LINK_DOWN, "doctor": LINK_DOWN},
    ("broken", "sentinels"): {"status": LINK_DOWN, "doctor": LINK_DOWN,
                              "sentinel reset": Difference("the Sentinels would forget the broken replica", code=6, says="live-nodes")},
    ("broken", "drills"): {"drill hang": UNHEALTHY},
    ("broken", "isolation"): {"drill isolate": UNHEALTHY},
    ("broken", "crash"): {"drill kill": UNHEALTHY},
    ("broken", "shutdown"): {"drill stop": UNHEALTHY},
    ("broken", "emergency"): {"failover": LOCKED_OUT},
    ("broken", "emergency_without_quorum"): {"failover": LOCKED_OUT},
    ("broken", "flush"): {"flush": Difference("the result names the broken replica", says="already disconnected")},
    ("broken", "repairs"): {"resync-replica": Difference("it discards the only other copy", flags=CONFIRMED),
                            "heal": Difference("it reports what it cannot repair", code=9, says="redisctl doctor")},
    ("many_clients", "drills"): {"drill hang": IN_USE, "drill switch": IN_USE},
    ("many_clients", "isolation"): {"drill isolate": IN_USE},
    ("many_clients", "crash"): {"drill kill": IN_USE},
    ("many_clients", "shutdown"): {"drill stop": IN_USE},
}

# Rows that do not apply.
OMITTED = {("lagging", name): "the Sentinels would point the replica past the relay that delays it"
           for name, scenario in SCENARIOS.items() if scenario.sentinels}
OMITTED["translated", "relayed_migration"] = "the servers have no route to a relay on the operator's machine"

WITHOUT_SCENARIO = {
    "it needs Kubernetes": ("return-home", "evacuate", "rebuild", "label sync", "harden", "guard", "snapshot create", "snapshot restore", "shell",
                            "scale replicas", "scale sentinels", "restart", "upgrade run", "upgrade rollback"),
}


class WithData(Condition):
    def apply(self, instance: Instance) -> None:
        instance.master.command("SET", "order", 1)
        eventually("the write is replicated", lambda: all(replica.command("GET", "order") for replica in instance.replicas))


class Conditions(unittest.TestCase):
    def test_every_changing_command_has_a_scenario_or_a_reason(self):
        covered = itertools.chain(*(scenario.commands for scenario in SCENARIOS.values()), *WITHOUT_SCENARIO.values())
        self.assertEqual(set(changing_commands()) - set(covered), set())

    def play(self, condition: str, name: str) -> None:
        scenario = SCENARIOS[name]
        instance = self.enterContext(Instance(sentinels=scenario.sentinels, down_after=5_000, password=PASSWORD, conditions=(WithData(), CONDITIONS[condition]),
                                              server_options=("save 3600 1", f"masterauth {PASSWORD}")))
        operator = Operator(instance, Path(self.enterContext(tempfile.TemporaryDirectory())), DIFFERENCES.get((condition, name), {}))
        with contextlib.suppress(ExpectedRefusalError):
            scenario.play(operator, instance)
            self.assertLessEqual(set(scenario.commands), operator.commands_run)


def selected_rows() -> list[tuple[str, str]]:
    rows = [row for row in itertools.product(CONDITIONS, SCENARIOS) if row not in OMITTED]
    if pattern := os.environ.get("REDISCTL_CONDITIONS"):
        return [row for row in rows if re.search(pattern, "_".join(row))]
    return random.Random(int(os.environ.get("REDISCTL_CONDITIONS_SEED", "1"))).sample([row for row in rows if row[0] != "none"], SAMPLE_SIZE)


for selected in selected_rows():
    setattr(Conditions, "test_" + "_".join(selected), lambda self, row=selected: self.play(*row))
