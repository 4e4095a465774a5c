"""The start hook of `redisctl harden`, on real servers."""
import itertools
import os
import shutil
import signal
import subprocess
import time
import unittest

import later_client
from hooked_pods import AOF, HOOK, PASSWORD, PORT, RDB, SERVICE, Pod, Release
from program import redisctl
from resp import ReplyError
from servers import Authority, Server, eventually
from versions import NEWEST_REDIS, NEWEST_VALKEY

VERSIONS = ("6.2", "7.4", "8.0", "8.8", "valkey-8.1", "valkey-9", NEWEST_REDIS, NEWEST_VALKEY)


class Hooked(unittest.TestCase):
    def started(self, *options, **how):
        self.release = self.enterContext(Release(*options, **how))
        self.master, self.first, self.second = self.release.start()
        self.release.write(self.master, "old")

    def crash_with_older_files(self):
        """Returns the keys that the replicas have."""
        if self.master.info("persistence")["aof_enabled"] == "1":
            eventually("the AOF is written", lambda: self.master.info("persistence")["aof_rewrite_in_progress"] == "0")
            self.master.command("CONFIG", "SET", "appendonly", "no")
        else:
            self.master.save()
        self.release.write(self.master, "new")
        keys = self.master.keys()
        self.master.stop()
        return keys

    def check_master(self, master, keys, *replicas):
        self.release.wait_until_settled(master, *replicas)
        for pod in (master, *replicas) if replicas else self.release.pods:
            self.assertEqual(pod.keys(), keys, master.hook_log())

    def check_no_copy_was_needed(self):
        self.assertNotIn("copying", self.master.hook_log())


class Versions(Hooked):
    def check_life_cycle(self, version):
        self.started(*RDB, version=version, tls=self.enterContext(Authority()))
        keys = self.master.keys()
        self.master.shut_down()
        self.check_master(self.master.run(), keys)
        self.assertIn("previous stop: clean", self.master.hook_log())
        self.check_no_copy_was_needed()
        keys = self.crash_with_older_files()
        self.check_master(self.master.run(), keys)
        self.assertIn("previous stop: crash", self.master.hook_log())

    def check_older_aof(self, version):
        self.started(*AOF, version=version)
        keys = self.crash_with_older_files()
        self.check_master(self.master.run(), keys)

    def test_a_client_with_other_defaults(self):
        self.release = self.enterContext(Release(*RDB, tls=self.enterContext(Authority())))
        later_client.install(self.release.folder / "bin")
        self.release.environment |= {"VALKEYCLI_USER": "application", "VALKEYCLI_AUTH": "of-the-application"}
        self.master, self.first, self.second = self.release.start()
        self.release.write(self.master, "old")
        keys = self.crash_with_older_files()
        self.check_master(self.master.run(), keys)
        self.first.start_script(HOOK.with_name("stop_hook.sh")).communicate(timeout=60)
        self.assertTrue((self.first.folder / "redisctl" / "was-replica").exists())
        probe = self.first.start_script(HOOK.with_name("hook_probe.sh"), peer=self.second.host)
        results = dict(line.split(maxsplit=1) for line in probe.communicate(timeout=60)[0].decode().splitlines())
        self.assertEqual(results, dict.fromkeys(("programs", "volume", "login", "service", "peer"), "ok"))


for each in VERSIONS:
    suffix = each.replace(".", "_").replace("-", "_")
    setattr(Versions, f"test_rdb_over_tls_{suffix}", lambda self, version=each: self.check_life_cycle(version))
    setattr(Versions, f"test_aof_{suffix}", lambda self, version=each: self.check_older_aof(version))


class Restart(Hooked):
    def test_the_promoted_pod_stays_the_master_when_all_restart(self):
        self.started(*AOF)
        self.first.command("REPLICAOF", "NO", "ONE")
        self.release.route_to(self.first)
        self.master.command("REPLICAOF", SERVICE, PORT)
        self.second.command("CLIENT", "KILL", "TYPE", "master")
        self.release.write(self.first, "new")
        keys = self.first.keys()
        for pod in (self.first, self.master, self.second):
            pod.shut_down()
        self.master.run().wait_for_log("waiting for Service")
        self.first.run().wait_for_log("promoted this pod")
        self.second.run()
        self.check_master(self.first, keys)

    def test_the_promoted_pod_stays_the_master_after_a_rollback_has_removed_the_flags(self):
        self.started(*AOF, "repl-diskless-sync-delay 3")
        self.master.shut_down()
        self.first.command("REPLICAOF", "NO", "ONE")
        self.release.route_to(self.first)
        self.release.write(self.first, "new", replicas=1)
        keys = self.first.keys()
        self.master.has_flags = self.first.has_flags = False
        self.check_master(self.first, keys, self.master.run())
        self.first.shut_down()
        self.check_master(self.first.run(), keys)

    def test_the_aof_of_a_former_replica_is_not_complete(self):
        """A rollout has deleted the target of a failover that had already moved the Service."""
        self.started(*AOF)
        self.first.start_script(HOOK.with_name("stop_hook.sh")).communicate(timeout=60)
        self.first.shut_down()
        self.release.write(self.master, "new", replicas=1)
        keys = self.master.keys()
        self.release.route_to(self.first)
        self.master.shut_down()
        self.check_master(self.first.run(), keys, self.second)

    def test_a_complete_aof_wins_after_a_crash(self):
        """The replicas lack the last writes, and the stock chart would keep them."""
        self.started(*AOF, "appendfsync always")
        for replica in (self.first, self.second):
            self.release.net.cut(self.master, replica)
        self.release.write(self.master, "unreplicated", replicas=0)
        keys = self.master.keys()
        self.master.stop()
        self.release.net.repair()
        self.check_master(self.master.run(), keys)
        self.check_no_copy_was_needed()

    def test_a_replica_that_was_disconnected_long_ago_does_not_win(self):
        self.started(*AOF)
        for replica in (self.first, self.second):
            replica.command("CONFIG", "SET", "masterauth", "wrong")
        self.master.command("CLIENT", "KILL", "TYPE", "replica")
        time.sleep(8)  # more than the hook's tolerance
        self.master.command("DEL", "old:1", "old:2")
        keys = self.master.keys()
        self.master.lose_power()
        self.master.run().wait_for_log("promoted this pod")
        self.assertEqual(self.master.keys(), keys)

    def test_a_replica_that_notices_the_crash_only_after_a_partition_does_not_win(self):
        self.started(*AOF)
        self.master.command("CONFIG", "SET", "appendfsync", "always")  # otherwise a slow fsync postpones the write
        self.release.net.isolate(self.master)
        self.master.command("SET", "unreplicated", "kept")
        self.master.stop()
        self.master.run().wait_for_log("may be isolated")
        eventually("the links have outlived the crash", lambda: int(self.master.info("server")["uptime_in_seconds"]) > 4)
        self.release.net.repair()
        self.master.wait_for_log("promoted this pod")
        self.check_no_copy_was_needed()
        self.assertEqual(self.master.command("GET", "unreplicated"), b"kept")

    def test_the_users_hook_runs_too_and_the_log_reaches_the_server_output(self):
        self.started(*RDB)
        self.master.shut_down()
        marker = self.master.folder / "a file with spaces"
        self.master.run("touch", str(marker)).wait_for_log("promoted this pod")
        self.assertTrue(marker.exists())
        self.second.shut_down()
        self.second.run().wait_for_log("this pod is a replica")
        eventually("the output has the line", lambda: "redisctl start hook: this pod is a replica" in self.second.log())

    def test_with_the_shell_of_alpine(self):
        if not shutil.which("busybox"):
            self.skipTest("needs busybox")
        self.started(*RDB, shell=("busybox", "sh"))
        keys = self.crash_with_older_files()
        self.check_master(self.master.run(), keys)

    def test_a_missing_client_fails_the_hook(self):
        done = subprocess.run([shutil.which("sh"), HOOK], env={"PATH": "/nonexistent"}, capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 1)
        self.assertIn("redis-cli", done.stderr)


class LaterChanges(Hooked):
    """The hooks' arguments are from before the change."""

    def check_restart(self, variables, config="", *, tls=None, **settings):
        release = self.release = self.enterContext(Release(*RDB, tls=tls, **settings))
        release.flags_know_tls = False
        release.environment |= variables
        for pod in release.pods:
            file = release.folder / f"{pod.name}.conf"
            file.write_bytes(f'dir "{pod.folder}"\r\n{config}'.encode())
            pod.run(config=f"/nonexistent {file}", dir="/nonexistent")
        master, replica, _ = release.pods
        # A TLS server that connects to itself does not respond until its hook has ended that.
        master.wait_for_log("promoted this pod")
        release.wait_until_settled(master)
        release.write(master, "old")
        keys = master.keys()
        replica.start_script(HOOK.with_name("stop_hook.sh"), config=release.folder / f"{replica.name}.conf", dir="/nonexistent").communicate(timeout=60)
        self.assertTrue((replica.folder / "redisctl" / "was-replica").exists())
        master.shut_down()
        (master.folder / "redisctl" / "start-hook.log").unlink()
        master.run(config=release.folder / f"{master.name}.conf", dir="/nonexistent").wait_for_log("promoted this pod")
        self.check_master(master, keys)

    def test_tls_and_a_port_in_the_variables_of_bitnami(self):
        tls = self.enterContext(Authority())
        files = {"CERT_FILE": tls["client.crt"], "KEY_FILE": tls["client.key"], "CA_FILE": tls["ca.crt"], "PORT": PORT, "ENABLED": "yes"}
        self.check_restart({f"REDIS_TLS_{name}": str(value) for name, value in files.items()}, tls=tls, cli_options="", port=7000)

    def test_tls_in_a_configuration_file(self):
        tls = self.enterContext(Authority())
        config = f"port 0\ntls-port {PORT}\ntls-cert-file {tls['client.crt']}\ntls-key-file {tls['client.key']}\ntls-ca-cert-file {tls['ca.crt']}"
        self.check_restart({}, config, tls=tls, cli_options="")

    def test_tls_is_turned_off_beside_a_service_named_redis(self):
        self.check_restart({"REDIS_TLS_ENABLED": "no", "REDIS_PORT": "tcp://10.0.0.1:7000"}, cli_options="--tls")

    def test_the_services_port(self):
        self.check_restart({"REDIS_MASTER_SERVICE_PORT": str(PORT)}, service_port=7000)


class RecreatedService(Hooked):
    """It leads to the first pod, which was a replica and had stopped replicating."""

    def check(self, *options):
        self.started(*options)
        release, stale, former = self.release, self.master, self.first
        former.command("REPLICAOF", "NO", "ONE")
        release.route_to(former)
        stale.command("REPLICAOF", SERVICE, PORT)
        self.second.command("CLIENT", "KILL", "TYPE", "master")
        record = stale.folder / "redisctl" / "master"
        eventually("the first pod has recorded its master", lambda: record.exists() and record.read_text().startswith(former.name))
        stale.command("REPLICAOF", "127.0.0.1", "2")
        # A restart gives the master another replication ID, and an update leaves the number of keys.
        former.shut_down()
        release.wait_until_settled(former.run(), self.second)
        former.command("SET", "old:1", "updated")
        for pod in release.pods:
            pod.shut_down()

        release.route_to(stale)
        stale.run(timeout=2).wait_for_log(f"{former.name}.redis-headless was the master, and may have newer data; run: redisctl heal")
        self.assertFalse(stale.is_master())
        former.run()
        release.wait_until_settled(stale, former)
        self.assertEqual(stale.command("GET", "old:1"), b"updated", stale.hook_log())
        self.assertFalse(record.exists())

    def test_if_the_link_breaks_and_the_pod_stops_right_after_a_failover(self):
        self.started(*RDB)
        release, stale, former = self.release, self.master, self.first
        os.killpg(stale.hook.pid, signal.SIGSTOP)  # between two of its polls
        former.command("REPLICAOF", "NO", "ONE")
        release.route_to(former)
        stale.command("CONFIG", "SET", "masterauth", "wrong")
        stale.command("REPLICAOF", SERVICE, PORT)
        stale.start_script(HOOK.with_name("stop_hook.sh")).communicate(timeout=60)
        for pod in release.pods:
            pod.shut_down()
        release.route_to(stale)
        stale.run().wait_for_log("waiting: cannot compare")
        self.assertFalse(stale.is_master())

    def test_with_an_aof(self):
        self.check(*AOF)

    def test_with_snapshots(self):
        self.check(*RDB)


class SlowMachine(Hooked):
    def test_calls_that_take_longer_than_their_first_limit(self):
        self.started(*RDB)
        keys = self.master.keys()
        self.master.shut_down()
        client = self.release.folder / "bin" / "redis-cli"
        client.write_text(client.read_text().replace("exec ", '[ "$(uname -n)" != redis-0 ] || sleep 2.5\nexec '))
        self.master.run().wait_for_log("promoted this pod")
        self.assertEqual(self.master.keys(), keys)

    def test_a_restart_fetches_no_documentation_from_its_server(self):
        self.started(*RDB)
        self.master.shut_down()
        self.release.wait_until_settled(self.master.run())
        self.assertEqual([name for name in self.master.info("commandstats") if name.startswith("cmdstat_command")], [])


class LaggingReplicas(Hooked):
    """Their links are up until the master fails, but they lack its last commands."""

    def fail_after(self, command, how, overwrites=0):
        self.started(*AOF, "appendfsync always")
        eventually("the hook knows the AOF's offset", (self.master.folder / "redisctl" / "position").exists, 30, 0.2)
        for _ in range(overwrites):
            self.master.command("SET", "old:0", os.urandom(1000))
        self.master.command("WAIT", 2, 5000)
        for replica in (self.first, self.second):
            self.release.net.cut(self.master, replica)
        self.master.command(*command)
        keys, value = self.master.keys(), self.master.command("GET", "old:0")
        how(self.master)
        self.release.net.repair()
        self.check_master(self.master.run(), keys)
        self.assertEqual(self.master.command("GET", "old:0"), value)
        self.check_no_copy_was_needed()

    def test_they_do_not_win_with_keys_that_the_master_has_deleted(self):
        self.fail_after(("DEL", "old:1", "old:2"), Pod.stop)

    def test_they_do_not_win_after_a_rewrite_that_the_hook_has_not_seen(self):
        def rewrite_and_crash(pod):
            pod.command("BGREWRITEAOF")
            eventually("the AOF is rewritten", lambda: pod.info("persistence")["aof_rewrite_in_progress"] == "0")
            pod.stop()

        self.fail_after(("DEL", "old:1", "old:2"), rewrite_and_crash, overwrites=100)

    def test_they_do_not_undo_an_update_after_a_power_loss(self):
        self.fail_after(("SET", "old:0", "updated"), Pod.lose_power)

    def test_they_do_not_undo_a_deletion_after_a_power_loss(self):
        self.fail_after(("DEL", "old:1"), Pod.lose_power)


class KeptFiles(Hooked):
    def attach_to_first_replica(self):
        """As redisctl does with a master that it has replaced."""
        self.first.command("REPLICAOF", "NO", "ONE")
        self.master.command("REPLICAOF", self.first.host, PORT)

    def check_write_is_kept(self):
        self.master.wait_for_log("stay in")
        self.assertIsNone(self.master.command("GET", "unreplicated"))
        saved = (self.master.folder / "redisctl" / "saved").iterdir()
        self.assertTrue(any(b"unreplicated" in file.read_bytes() for file in saved), self.master.hook_log())

    def write_without_replicas(self):
        self.started(*AOF, "appendfsync always")
        eventually("the hook has linked the files", (self.master.folder / "redisctl" / "position").exists, 30, 0.2)
        self.first.command("REPLICAOF", "127.0.0.1", 1)
        self.master.command("SET", "unreplicated", "kept")

    def test_those_of_a_restarted_master_that_redisctl_replaces(self):
        self.write_without_replicas()
        self.master.stop()
        self.master.run().wait_for_log("has detached")
        self.attach_to_first_replica()
        self.check_write_is_kept()

    def test_those_of_a_master_that_has_kept_running(self):
        self.write_without_replicas()
        self.attach_to_first_replica()
        self.check_write_is_kept()

    def test_a_planned_failover_keeps_none(self):
        self.started(*AOF)
        self.master.command("FAILOVER", "TO", self.first.host, PORT)
        self.master.wait_for_log("this pod is a replica")
        self.assertEqual(list((self.master.folder / "redisctl").glob("saved*")), [])

    def test_they_are_deleted_after_three_days_without_a_restart(self):
        self.started(*AOF)
        old, recent = (self.master.folder / "redisctl" / name for name in ("saved", "saved.2"))
        for directory, days in ((old, 3.1), (recent, 2.9)):
            directory.mkdir()
            os.utime(directory, (time.time() - days * 86_400,) * 2)
        eventually("the old files are gone", lambda: not old.exists(), 30, 0.2)
        self.assertTrue(recent.exists())


class Recovery(Hooked):
    def test_a_lost_volume(self):
        self.started(*AOF)
        keys = self.master.keys()
        self.master.stop()
        shutil.rmtree(self.master.folder)
        self.master.folder.mkdir()
        self.check_master(self.master.run(), keys)

    def test_lost_updates_after_a_power_loss(self):
        """The numbers of keys are equal, so only the restart of the machine shows that the AOF may be incomplete."""
        self.started(*AOF)
        self.master.command("CONFIG", "SET", "appendonly", "no")
        with self.master.client() as client:
            client.command("SET", "old:1", "updated")
            eventually("the update is replicated", lambda: client.command("WAIT", 2, 1000) == 2)
        keys = self.master.keys()
        self.master.lose_power()
        self.check_master(self.master.run(), keys)
        self.assertEqual(self.master.command("GET", "old:1"), b"updated")

    def test_the_replica_with_the_most_writes_is_the_source(self):
        self.started(*RDB)
        self.master.save()
        self.release.write(self.master, "on-both")
        self.release.net.cut(self.master, self.first)
        self.release.write(self.master, "on-second", replicas=1)
        keys = self.master.keys()
        self.master.stop()
        self.release.net.repair()
        self.check_master(self.master.run(), keys)

    def move_master_to(self, master):
        """It gets a new replication ID. The resyncs are partial, so they replace no RDB."""
        master.command("REPLICAOF", "NO", "ONE")
        self.release.route_to(master)
        for pod in self.release.pods:
            if pod is not master:
                pod.command("REPLICAOF", "127.0.0.1", "2")
                pod.command("REPLICAOF", SERVICE, PORT)
        self.release.wait_until_settled(master)

    def save_after_failovers(self, pod, value):
        """The key counts stay equal, and the RDB has no replication ID in common with earlier ones."""
        self.move_master_to(self.first)
        self.move_master_to(self.master)
        with self.master.client() as client:
            client.command("SET", "old:1", value)
            eventually("the update is replicated", lambda: client.command("WAIT", 2, 1000) == 2)
        pod.save()

    def check_newest_rdb_wins(self, *pods):
        keys = self.master.keys()
        for number, pod in enumerate(pods):
            self.save_after_failovers(pod, f"update-{number}")
        for pod in self.release.pods:
            pod.lose_power()
        for pod in self.first, self.second:
            pod.run()
        self.check_master(self.master.run(), keys)
        self.assertEqual(self.master.command("GET", "old:1"), b"update-2", self.master.hook_log())

    def test_the_newest_rdb_of_a_replica_wins_across_failovers(self):
        self.started(*RDB)
        self.check_newest_rdb_wins(self.master, self.first, self.second)

    def test_the_newest_rdb_of_the_master_wins_across_failovers(self):
        self.started(*RDB)
        self.check_newest_rdb_wins(self.second, self.first, self.master)
        self.check_no_copy_was_needed()

    def test_a_second_crash_during_the_copy(self):
        self.started(*AOF)
        keys = self.crash_with_older_files()
        for replica in (self.first, self.second):
            replica.command("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        self.master.run()
        eventually("a replica serves the copy", lambda: self.first.is_master() or self.second.is_master(), 60)
        self.master.stop()
        for replica in (self.first, self.second):
            replica.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.check_master(self.master.run(), keys)

    def test_writes_resume_if_the_copy_is_impossible(self):
        self.started(*RDB)
        old_keys = self.master.keys()
        self.crash_with_older_files()
        for replica in (self.first, self.second):
            replica.command("ACL", "SETUSER", "default", "-replicaof")
        self.master.run(timeout=3).wait_for_log("newer writes are lost")
        self.assertEqual((self.master.is_master(), self.master.keys()), (True, old_keys))

    def test_the_user_chose_to_wait_and_then_deletes_the_pod(self):
        """The clean shutdown must not hide the crash before it."""
        self.started(*AOF)
        keys = self.crash_with_older_files()
        self.master.run(on_crash="wait", timeout=1).wait_for_log("has newer data; run")
        self.master.shut_down()
        self.master.run(on_crash="wait", timeout=1).wait_for_log("has newer data; run")
        self.assertEqual([pod.is_master() for pod in self.release.pods], [False] * 3)
        self.assertEqual(self.first.keys(), keys)

    def test_absent_peers_are_awaited_after_a_crash(self):
        self.started(*RDB)
        keys = self.crash_with_older_files()
        for replica in (self.first, self.second):
            replica.shut_down()
        self.master.run().wait_for_log("cannot compare the data")
        self.first.run()
        self.second.run()
        self.check_master(self.master, keys)


class SlowData(Hooked):
    def test_an_empty_master_waits_for_replicas_that_load_for_longer_than_the_timeout(self):
        self.started(*RDB)
        self.master.command("MSET", *(word for number in range(300) for word in (number, os.urandom(200))))
        self.release.write(self.master, "new")
        keys = self.master.keys()
        for pod in self.release.pods:
            pod.shut_down()
        shutil.rmtree(self.master.folder)
        self.master.folder.mkdir()
        for replica in (self.first, self.second):
            replica.options += ["key-load-delay 25000", "loading-process-events-interval-bytes 1024"]
            replica.wait = False
            replica.run()
        self.check_master(self.master.run(timeout=3), keys)

    def test_an_empty_master_waits_for_replicas_that_start_after_the_timeout(self):
        self.started(*AOF)
        keys = self.master.keys()
        for pod in self.release.pods:
            pod.shut_down()
        shutil.rmtree(self.master.folder)
        self.master.folder.mkdir()
        self.master.run(timeout=1).wait_for_log("this pod is empty")
        self.check_master(self.master, keys, self.first.run(), self.second.run())

    def test_an_older_master_waits_for_a_loading_replica_that_answers_slowly(self):
        self.started(*RDB)
        self.master.command("MSET", *(word for number in range(400) for word in (number, os.urandom(20))))
        keys = self.crash_with_older_files()
        for replica in (self.first, self.second):
            replica.shut_down()
        # It serves clients every 1.7 s, and a call can need three such turns. That is more than 2 s, and well below the hook's 10 s.
        self.first.options += ["key-load-delay 40000", "loading-process-events-interval-bytes 1024"]
        self.first.wait = False
        self.first.run()
        eventually("it is promoted", self.master.run(timeout=8).is_master, 120)
        self.assertEqual(self.master.keys(), keys, self.master.hook_log())

    def is_ready(self, pod):
        try:
            return pod.command("PING") == b"PONG"
        except ReplyError:
            return False

    def restart_replica_without_its_resync(self):
        self.started(*AOF)
        self.master.command("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        self.first.shut_down()
        self.first.run(ready="synced", timeout=3)
        eventually("the probe fails", lambda: not self.is_ready(self.first))

    def test_a_replica_is_not_ready_before_its_first_sync(self):
        self.restart_replica_without_its_resync()
        time.sleep(5)  # more than the timeout
        self.assertFalse(self.is_ready(self.first))
        self.master.command("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.release.wait_until_settled(self.master)
        self.assertEqual(self.first.command("CONFIG", "GET", "replica-serve-stale-data")[1], b"yes")

    def test_a_replica_without_a_master_lets_its_statefulset_go_on(self):
        self.restart_replica_without_its_resync()
        self.master.stop()
        eventually("the probe passes", lambda: self.is_ready(self.first))

    def test_rollouts_keep_the_files_of_a_crash(self):
        self.started(*AOF, "repl-diskless-sync-delay 2")
        self.first.stop()
        self.first.run().wait_for_log("previous stop: crash")
        self.check_master(self.master, self.master.keys())
        marker = self.first.folder / "redisctl" / "saved" / "of-the-crash"
        marker.touch()
        self.first.start_script(HOOK.with_name("stop_hook.sh")).communicate(timeout=60)
        self.first.shut_down()
        self.first.run().wait_for_log("stay in")
        self.assertTrue(marker.exists(), self.first.hook_log())


class StaleService(Hooked):
    def fail_over_behind_the_service(self):
        self.first.command("REPLICAOF", "NO", "ONE")
        self.second.command("REPLICAOF", self.first.host, PORT)
        self.release.write(self.first, "new", replicas=1)

    def test_an_isolated_pod_waits_until_the_timeout(self):
        self.started(*RDB)
        self.release.net.isolate(self.master)
        self.master.shut_down()
        self.master.run().wait_for_log("may be isolated")
        self.assertFalse(self.master.is_master())
        self.master.shut_down()
        self.master.run(timeout=1).wait_for_log("promoted this pod")

    def test_a_reset_selector_loses_no_write_in_a_rollout(self):
        self.started(*AOF)
        self.master.shut_down()
        self.fail_over_behind_the_service()
        self.master.run().wait_for_log("is the master")
        self.release.write(self.first, "newest")
        self.assertFalse(self.master.is_master())
        keys = self.first.keys()
        self.first.shut_down()
        self.check_master(self.master, keys, self.first.run())

    def check_leftover_master_is_not_copied(self, minimum):
        self.started(*AOF)
        self.first.command("CONFIG", "SET", "min-replicas-to-write", minimum)
        self.first.command("REPLICAOF", "NO", "ONE")
        self.master.command("SET", "newest", 1)
        self.master.shut_down()
        self.master.run().wait_for_log("is the master")
        self.first.command("REPLICAOF", SERVICE, PORT)
        self.master.wait_for_log("promoted this pod")
        self.assertEqual(self.master.command("GET", "newest"), b"1")
        self.assertRegex(self.master.info("commandstats")["cmdstat_replicaof"], "^calls=1,")

    def test_a_deposed_master_is_not_copied(self):
        self.check_leftover_master_is_not_copied(minimum=0)

    def test_a_node_that_a_repair_has_left_fenced_is_not_copied(self):
        self.check_leftover_master_is_not_copied(minimum=1000)

    def test_files_that_another_master_has_replaced_are_kept(self):
        self.started(*AOF, "repl-diskless-sync-delay 2")
        self.master.shut_down()
        self.fail_over_behind_the_service()
        self.master.run().wait_for_log("is the master")
        self.release.write(self.first, "newest")
        self.release.route_to(self.first)
        self.master.wait_for_log("stay in")

    def test_also_if_the_link_has_come_and_gone_between_two_polls(self):
        self.started(*AOF)
        self.master.shut_down()
        self.fail_over_behind_the_service()
        self.assertTrue(self.master.start())
        self.master.command("CONFIG", "SET", "masterauth", "keeps the link down")
        self.master.run_hook()
        # A hook that is stopped earlier may send its REPLICAOF after this test's.
        eventually("the hook follows the master", lambda: self.master.info()["master_host"] != SERVICE)
        os.killpg(self.master.hook.pid, signal.SIGSTOP)
        self.master.command("CONFIG", "SET", "masterauth", PASSWORD)
        eventually("it has resynced", lambda: self.master.info()["master_link_status"] == "up")
        self.master.command("REPLICAOF", "127.0.0.1", 1)
        os.killpg(self.master.hook.pid, signal.SIGCONT)
        self.master.wait_for_log("is left alone")
        self.assertTrue(any((self.master.folder / "redisctl").glob("saved/*")), self.master.hook_log())

    def test_a_promotion_between_two_polls_is_no_resync(self):
        self.started(*AOF)
        self.master.stop()
        self.first.command("REPLICAOF", "127.0.0.1", 1)
        self.master.run().wait_for_log("has detached")
        os.killpg(self.master.hook.pid, signal.SIGSTOP)
        self.master.command("REPLICAOF", "NO", "ONE")
        eventually("a replica has synced", lambda: self.second.info()["master_link_status"] == "up")
        os.killpg(self.master.hook.pid, signal.SIGCONT)
        self.master.wait_for_log("is already a master")
        self.assertNotIn("stay in", self.master.hook_log())

    def test_the_files_of_a_returning_master_are_kept(self):
        self.started(*RDB)
        self.release.net.isolate(self.master)
        self.fail_over_behind_the_service()
        self.master.command("SET", "unreplicated", "kept")
        self.master.save()
        self.master.stop()
        self.release.route_to(self.first)
        self.master.run().wait_for_log("waiting for Service")
        self.release.net.repair()
        self.check_master(self.first, self.first.keys(), self.master)
        with Server(dump=(self.master.folder / "redisctl" / "saved" / "dump.rdb").read_bytes()) as saved:
            self.assertEqual(saved.command("GET", "unreplicated"), b"kept")

    def test_the_kept_aof_brings_back_an_unreplicated_write(self):
        self.started(*AOF, "appendfsync always", "repl-diskless-sync-delay 2")
        self.master.save()
        self.fail_over_behind_the_service()
        self.master.command("SET", "unreplicated", "kept")
        self.master.stop()
        self.release.route_to(self.first)
        self.master.run().wait_for_log("stay in")
        with Server() as target:
            saved = str(self.master.folder / "redisctl" / "saved")
            answer = redisctl("restore", "aof", saved, "--only-missing", "--host", target.address, "--confirm", target.address)
            self.assertEqual((answer.code, target.command("GET", "unreplicated")), (0, b"kept"), answer)

    def test_an_overdue_hook_notices_a_promotion_during_its_wait_for_a_silent_peer(self):
        self.started(*AOF)
        self.master.shut_down()
        self.first.command("REPLICAOF", "127.0.0.1", 1)
        self.second.freeze()

        own_reads = itertools.count()

        def other_reads() -> int:
            calls = self.first.info("commandstats")["cmdstat_info"].split(",")[0].removeprefix("calls=")
            return int(calls) - next(own_reads)

        # Counted from before the start, or the hook's last check before its promotion could pass for its first read.
        before = other_reads()
        self.master.run(timeout=0)
        eventually("the hook has read the detached peer", lambda: other_reads() > before, 30)
        self.first.command("REPLICAOF", "NO", "ONE")
        self.master.wait_for_log("is the master; run")
        self.assertFalse(self.master.is_master(), self.master.hook_log())

    def test_the_hook_leaves_a_server_that_redisctl_has_detached(self):
        self.started(*RDB)
        self.crash_with_older_files()
        self.master.run(on_crash="wait").wait_for_log("has newer data; run")
        self.master.command("REPLICAOF", "127.0.0.1", 1)
        self.master.wait_for_log("is left alone")
