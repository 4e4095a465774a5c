"""The judge itself: it carries out each form of fix, and gives each verdict. doctor's findings are replaced; the servers are real."""
import shlex
import unittest
from unittest import mock

import judge
import operator_cli
from operator_cli import Finding
from systems import Certificates
from table import MUTATIONS
from versions import INSTALLED

TIMEOUT_SECONDS = 10
ROWS = {mutation.id: mutation for mutation in MUTATIONS}


def verdict_with(row_id, message, hint="", severity="warning", always=False):
    """The judge's result if doctor reports this finding after the mutation, or `always`."""
    probed = set()

    def doctor(system):
        is_mutated = system.root in probed
        probed.add(system.root)
        values = {"target": shlex.join(operator_cli.target_flags(system)), "node": system.candidate, "sentinels": system.sentinels}
        return [Finding("TEST", severity, message.format(**values), hint.format(**values))] if is_mutated or always else []

    mutation = ROWS[row_id]
    with Certificates() as certificates, mock.patch.object(operator_cli, "doctor", doctor):
        return judge.judge(mutation, mutation.systems[0], INSTALLED, certificates, TIMEOUT_SECONDS)


class Table(unittest.TestCase):
    def test_ids_are_unique(self):
        self.assertEqual(len(ROWS), len(MUTATIONS))

    def test_a_word_of_the_command_line_does_not_name_a_setting(self):
        finding = Finding("TEST", "warning", "maxmemory-policy differs", "redisctl exec --user oncall -- ACL SETUSER shop '+config|get'")
        self.assertFalse(judge.names(finding, ["maxmemory", "exec", "oncall", "SET", "+config"]))
        self.assertTrue(judge.names(finding, ["+config|get"]))


class Verdicts(unittest.TestCase):
    ROW = "master.min-replicas-to-write.too-many"

    def check(self, verdict, *arguments, **options):
        result = verdict_with(*arguments, **options)
        self.assertEqual(result.verdict, verdict, result)

    def test_a_note_is_not_a_warning(self):
        self.check(judge.MISSED, self.ROW, "min-replicas-to-write is 3", severity="info")

    def test_a_warning_of_the_healthy_system_does_not_count(self):
        self.check(judge.MISSED, self.ROW, "min-replicas-to-write is set", always=True)

    def test_not_named(self):
        self.check(judge.NOT_NAMED, self.ROW, "the master refuses writes")

    def test_a_fix_that_does_not_help(self):
        self.check(judge.FIX_FAILED, self.ROW, "min-replicas-to-write is 3", "redisctl config set timeout 600 {target}")

    def test_false_alarm(self):
        self.check(judge.FALSE_ALARM, "candidate.maxmemory.harmless", "maxmemory differs", severity="critical")


class Fixes(unittest.TestCase):
    def check(self, row_id, message, hint):
        result = verdict_with(row_id, message, hint)
        self.assertIsNotNone(result.experiment)
        self.assertEqual(result.verdict, judge.OK, result)

    def test_config_set_with_a_password(self):
        self.check("candidate.masterauth.wrong-for-user", "", "redisctl config set masterauth --value-file FILE --node {node.address} {target}")

    def test_exec_with_a_confirmation(self):
        self.check("candidate.acl.shop.other-password", "", "redisctl exec --node {node.address} {target} -- ACL SETUSER shop resetpass '>PASSWORD'")

    def test_a_sentinel_setting(self):
        self.check("sentinel.auth-pass.wrong", "", 'set "sentinel auth-pass mymaster PASSWORD" in sentinel.conf on {sentinels[0].address}, and restart it')

    def test_set_in_a_file_and_resync(self):
        self.check("candidate.databases.fewer", "",
                   'set "databases 16" in {node.config_file} on {node.address}, and restart it, then redisctl resync-replica {node.address} --full {target}')

    def test_remove_from_a_file(self):
        self.check("candidate.rename-command.replicaof", "", 'remove "rename-command REPLICAOF…" from redis.conf on {node.address}, and restart it')

    def test_make_writable(self):
        self.check("candidate.data-dir.sync-fails", "", "make {node.data_dir} writable on {node.address}")
