"""The stop hook of `redisctl harden`, on real servers. tests/cluster/test_pool_upgrade.py runs it with a guard."""
import contextlib
import os
import signal
import subprocess
import unittest

from hooked_pods import HOOK, PORT, RDB, SERVICE, Release
from servers import Authority, eventually


def end_container(hook):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(hook.pid, signal.SIGKILL)


class StopHook(unittest.TestCase):
    def start(self, *options, **how):
        self.release = self.enterContext(Release(*RDB, *options, **how))
        self.master, self.first, self.second = self.release.start()

    def connect_as(self, name):
        client = self.enterContext(self.master.client())
        client.command("CLIENT", "SETNAME", name)
        return client

    def terminate(self, pod, **settings):
        hook = pod.start_script(HOOK.with_name("stop_hook.sh"), "echo", "the user's hook", **settings)
        self.addCleanup(end_container, hook)
        return hook

    def check_waits(self, hook):
        self.assertRaises(subprocess.TimeoutExpired, hook.wait, 2)

    def check_ends(self, hook):
        self.assertEqual((hook.communicate(timeout=60)[0], hook.returncode), (b"the user's hook\n", 0))

    def test_it_waits_for_the_whole_switch_and_for_another_replica(self):
        self.start("min-replicas-to-write 1", tls=self.enterContext(Authority()))
        self.connect_as("redisctl:guard")
        self.second.shut_down()
        hook = self.terminate(self.master)
        eventually("the hook waits", lambda: "waiting for the guard" in self.master.log())
        switch = self.connect_as("redisctl:0123456789ab")
        self.first.command("REPLICAOF", "NO", "ONE")
        self.release.route_to(self.first)
        self.master.command("REPLICAOF", SERVICE, PORT)
        eventually("the old master is a replica", lambda: self.first.info()["min_slaves_good_slaves"] == "1")
        self.check_waits(hook)
        switch.command("QUIT")
        self.check_waits(hook)
        self.second.run()
        self.check_ends(hook)

    def test_of_two_replicas_that_stop_together_one_stays_for_the_self_fence(self):
        self.start("min-replicas-to-write 1")
        self.first.name = "shop-redis-master-0"  # the hook's host name
        early = self.terminate(self.second)
        late = self.terminate(self.first)
        self.check_ends(early)
        self.second.shut_down()
        eventually("the hook waits", lambda: "waiting for another replica" in self.first.log())
        self.check_waits(late)
        self.second.run()
        self.check_ends(late)

    def test_it_holds_no_replica_and_no_master_without_a_guard(self):
        self.start()
        self.check_ends(self.terminate(self.first))
        self.check_ends(self.terminate(self.master))

    def test_it_gives_up_on_an_idle_guard_and_on_a_frozen_server(self):
        self.start()
        self.connect_as("redisctl:guard")
        self.check_ends(self.terminate(self.master, timeout=2))
        self.master.freeze()
        self.check_ends(self.terminate(self.master, timeout=1))
