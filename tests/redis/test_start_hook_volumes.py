"""The start hook orders AOFs by their positions, and keeps replaced files while there is room."""
import os
import shutil
import signal
import subprocess
import time

from hooked_pods import AOF, HOOK, PORT, RDB, Release
from servers import eventually
from test_start_hook import Hooked


class Positions(Hooked):
    def setUp(self):
        self.started(*AOF, "appendfsync always")

    def update(self, value, replicas=2):
        """The number of keys falls."""
        with self.master.client() as client:
            client.command("DEL", min(self.master.keys() - {b"old:9"}))
            for _ in range(10):
                client.command("SET", "old:9", value)
            eventually("the writes are replicated", lambda: client.command("WAIT", replicas, 1000) >= replicas)

    def snapshot(self):
        copy = self.release.folder / "snapshot"
        subprocess.run(["cp", "-a", self.master.folder, copy], check=True)
        return copy

    def scale_to_zero(self, *replicas):
        for pod in replicas or (self.second, self.first):
            pod.start_script(HOOK.with_name("stop_hook.sh")).communicate(timeout=60)
            pod.shut_down()
        self.master.shut_down()

    def replace_volume(self, snapshot=None):
        shutil.rmtree(self.master.folder)
        if snapshot:
            snapshot.rename(self.master.folder)
        else:
            self.master.folder.mkdir()

    def check_scale_up(self, value):
        for pod in self.release.pods:
            pod.run()
        self.release.wait_until_settled(self.master)
        self.assertEqual(self.master.command("GET", "old:9"), value, self.master.hook_log())

    def test_an_ordinary_restart_of_all_pods_copies_nothing(self):
        self.update("last")
        self.scale_to_zero()
        self.check_scale_up(b"last")
        self.check_no_copy_was_needed()

    def test_a_restored_volume_loses_to_the_other_volumes(self):
        snapshot = self.snapshot()
        self.update("after the snapshot")
        self.scale_to_zero()
        self.replace_volume(snapshot)
        self.check_scale_up(b"after the snapshot")

    def test_also_if_the_master_has_restarted_since_the_snapshot(self):
        snapshot = self.snapshot()
        self.master.shut_down()
        self.release.wait_until_settled(self.master.run())
        self.release.wait_for_positions(*self.release.pods)
        self.update("after the restart")
        self.scale_to_zero()
        self.replace_volume(snapshot)
        self.check_scale_up(b"after the restart")

    def test_a_lost_volume_is_replaced_from_the_replica_that_stopped_last(self):
        self.first.shut_down()
        self.update("only on the second", replicas=1)
        self.scale_to_zero(self.second)
        self.replace_volume()
        self.check_scale_up(b"only on the second")

    def test_a_replica_of_an_earlier_history_does_not_win_after_a_power_loss(self):
        self.first.shut_down()
        self.master.shut_down()
        self.release.wait_until_settled(self.master.run(), self.second)
        self.release.wait_for_positions(self.master, self.second)
        self.second.shut_down()
        self.update("only on the master", replicas=0)
        self.master.lose_power()
        self.check_scale_up(b"only on the master")
        self.check_no_copy_was_needed()

    def test_published_messages_are_not_taken_for_lost_writes(self):
        history = self.master.folder / "redisctl" / "history"

        def publish():
            self.master.command("PUBLISH", "events", "a message that no AOF has")
            return int(history.read_text().split()[3]) > 1000

        eventually("the hook has measured them", publish, 60, 0.1)
        for _ in range(5):
            publish()
        self.master.command("WAIT", 2, 5000)
        self.master.stop()
        self.release.wait_until_settled(self.master.run())
        self.check_no_copy_was_needed()

    def test_a_replica_wins_over_a_short_aof_whose_history_was_not_recorded(self):
        self.master.shut_down()
        self.master.run().wait_for_log("promoted this pod")
        self.release.wait_until_settled(self.master)
        os.killpg(self.master.hook.pid, signal.SIGSTOP)
        (self.master.folder / "redisctl" / "position").unlink()
        keys = self.crash_with_older_files()
        self.check_master(self.master.run(), keys)

    def test_the_position_of_version_4_is_read(self):
        for replica in self.first, self.second:
            self.release.net.cut(self.master, replica)
        self.update("unreplicated", replicas=0)
        self.master.lose_power()
        (self.master.folder / "redisctl" / "history").unlink()
        self.release.net.repair()
        self.release.wait_until_settled(self.master.run())
        self.assertEqual(self.master.command("GET", "old:9"), b"unreplicated")

    def test_the_position_is_announced_until_the_server_has_a_role_again(self):
        def is_announced():
            return b"name=redisctl-position:" in self.master.command("CLIENT", "LIST")

        self.first.command("REPLICAOF", "127.0.0.1", 1)
        self.master.stop()
        self.master.run().wait_for_log("has detached")
        self.master.command("REPLICAOF", "127.0.0.1", 1)
        self.master.wait_for_log("is left alone")
        time.sleep(2)
        self.assertTrue(is_announced())
        self.master.command("REPLICAOF", "NO", "ONE")
        eventually("the announcement ends", lambda: not is_announced(), 30, 0.2)

    def test_a_replica_keeps_the_files_that_a_full_resync_replaces(self):
        self.master.shut_down()
        self.master.run()
        self.first.wait_for_log("saved.1")


class SmallVolume(Hooked):
    def replace_master(self, kilobytes):
        """Its volume has 16 MiB."""
        release = self.release = self.enterContext(Release(*RDB))
        old = release.pods[0]
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", old.folder], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", old.folder], check=True)
        self.master, self.first, self.second = release.start()
        old.command("SET", "bulk", os.urandom(kilobytes * 1024))
        release.write(old, "old")
        self.first.command("REPLICAOF", "NO", "ONE")
        self.second.command("REPLICAOF", self.first.host, PORT)
        old.command("SET", "unreplicated", "kept")
        old.shut_down()
        release.route_to(self.first)
        old.run().wait_for_log("this pod is a replica")
        return old.folder / "redisctl" / "saved"

    def test_files_are_kept_while_the_server_can_save_and_no_longer(self):
        saved = self.replace_master(4000)
        time.sleep(6)  # the hook checks the space every 5 s
        self.assertIn(b"unreplicated", (saved / "dump.rdb").read_bytes())
        self.master.save()

        (self.master.folder / "other").write_bytes(bytes(4000 * 1024))
        self.master.wait_for_log(f"too full to keep the files in {saved}")
        self.assertFalse(saved.exists())
        self.master.save()
