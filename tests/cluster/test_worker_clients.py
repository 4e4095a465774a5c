"""The clients of a worker that learns of a failover late."""
from pathlib import Path

from world import placed, workers
from world.charts import Switching
from world.kubectl import eventually
from world.switching import change_of
from world.writers import Writers, keys_in

THREE_WORKERS = True


class Clients(Switching):
    def test_a_late_kube_proxy_strands_no_client(self):
        [redis] = self.enterContext(placed.install(placed.SB, placement=("n1", "n2", "n2")))
        writers = self.enterContext(Writers(redis))

        def refusals() -> list[float]:
            return [write.at for write in writers.attempts("n3") if write.failure == "READONLY"]

        with workers.fault("cut-control", "n3"):
            running = self.enterContext(redis.begin("switchover", "--promote", redis.names[1], XDG_STATE_HOME=self.state))
            eventually("the old master keeps refusing the client", lambda: len(refusals()) >= 12, 60)
        done = change_of(running.finish())
        self.assertEqual(done.code, 0, done)
        writers.wait_until_writing()
        self.assertEqual(writers.missing_on(redis.names[1]), set())
        print(f"gap {writers.longest_gap('n3'):.1f} s; reported {done.result['writeOutageMs']} ms", flush=True)
        # The client may note its last refusal later than redisctl does.
        self.assertGreater(done.result["writeOutageMs"], 1000 * (refusals()[-2] - refusals()[0]), done)

    def test_the_guard_saves_the_writes_of_a_returning_master(self):
        [redis] = self.enterContext(placed.install(placed.BITNAMI))
        old, new = redis.names[:2]
        writers = self.enterContext(Writers(redis))
        guard = self.enterContext(redis.begin("guard", "--no-evacuate", XDG_STATE_HOME=self.state))
        guard.until_event("watch", "started")
        with workers.fault("partition", "n1"):
            done = redis.change("failover", "--accept-data-loss", "--confirm", redis.kind.instance, "--promote", new, XDG_STATE_HOME=self.state)
            self.assertEqual(done.code, 0, done)
            with workers.fault("power-off", "n1"):
                writers.stop()
        guard.until_event("attach", "done", seconds=150)
        eventually("the old master follows", lambda: redis.sole_master() == new, 120, 1)
        saved = keys_in(b"".join(file.read_bytes() for file in Path(self.state).rglob(f"returned-{old}-*/*.rdb")))
        missing = writers.missing_on(new)
        self.assertTrue(missing)
        self.assertEqual(missing - saved, set())
