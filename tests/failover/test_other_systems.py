"""Another system's servers stay as they are, whoever follows them and whatever is asked for; ours come back to our master."""
from changing import Changing, is_master
from healing import Healing, await_link
from servers import Sentinel, eventually
from watched import Watched


class Foreign(Healing):
    """Two systems, and a replica of ours that somebody made follow the other one's master."""

    def two(self) -> tuple:
        ours, theirs = self.system(), self.system(replicas=1)
        for n in range(10):
            ours[0].command("SET", f"ours:{n}", n)
            theirs[0].command("SET", f"theirs:{n}", n)
        for replica in (*ours[1:], *theirs[1:]):
            replica.wait_linked()
        return ours, theirs

    def steal(self, node, master) -> None:
        node.command("REPLICAOF", "127.0.0.1", master.port)
        eventually("it copied the other system", lambda: node.info().get("master_link_status") == "up" and node.command("EXISTS", "theirs:0"))

    def assert_left_alone(self, theirs: list) -> None:
        self.assertEqual([is_master(node) for node in theirs], [True] + [False] * (len(theirs) - 1))
        for node in theirs:
            self.assertEqual(node.command("DBSIZE"), 10)
            self.assertEqual(self.settings(node), self.before[node])

    def test_heal_takes_ours_back_and_leaves_theirs_alone(self):
        ours, theirs = self.two()
        self.steal(ours[2], theirs[0])
        plan = self.look(nodes=ours)
        self.assertEqual([(check["name"], check["node"]) for check in plan["checks"]], [("whose-replica", ours[2].address)], plan)
        self.assertIn(f"--keep {ours[0].address}", plan["checks"][0]["hint"])
        change = self.heal("--keep", ours[0].address, nodes=ours)
        self.assertEqual(change.result["to"], ours[0].address, change)
        self.assert_one_master(ours, ours[0])
        self.assertEqual(ours[2].command("EXISTS", "theirs:0", "ours:0"), 1)
        self.assert_left_alone(theirs)

    def test_a_master_of_ours_that_came_back_empty_is_no_reason_to_empty_its_replica(self):
        """Its replica follows a new master whom nobody named: by the histories that looks like another system's."""
        empty, new, follower = self.system()
        new.command("REPLICAOF", "NO", "ONE")
        new.command("SET", "kept", 1)
        follower.command("REPLICAOF", "127.0.0.1", new.port)
        await_link(follower, "up")
        empty.stop()
        empty.start()
        plan = self.look(nodes=[empty, follower])
        self.assertRegex(plan["checks"][0]["hint"], rf"\Aredisctl heal --host {new.address} ")
        self.heal(nodes=[empty, follower], code=6, outcome="refused")
        self.heal(nodes=[empty, follower, new])
        self.assert_one_master([new, empty, follower], new)
        self.assertEqual(empty.command("GET", "kept"), b"1")

    def test_no_other_change_reaches_them(self):
        ours, theirs = self.two()
        self.steal(ours[2], theirs[0])
        answer = self.start("config set", "maxmemory-samples", "7", "--yes", nodes=ours).finish()
        self.assertEqual(answer.code, 0, answer)
        self.assertEqual([node.command("CONFIG", "GET", "maxmemory-samples")[1] for node in (*ours, *theirs)], [b"7"] * 3 + [b"5"] * 2)
        self.change("resync-replica", ours[2].address, "--confirm", ours[0].address, nodes=ours)
        self.assert_one_master(ours, ours[0])
        self.assert_left_alone(theirs)


class Watchful(Watched, Foreign):
    """Both have Sentinels: they tell whose a master is, also where the user names it as one of ours."""

    def two(self) -> tuple:
        theirs = Changing.system(self, replicas=1)
        for _ in range(2):
            self.enterContext(Sentinel("sentinel down-after-milliseconds orders 5000", monitors={"orders": theirs[0]}, quorum=2))
        ours = self.system()
        for n in range(10):
            ours[0].command("SET", f"ours:{n}", n)
            theirs[0].command("SET", f"theirs:{n}", n)
        return ours, theirs

    def test_heal_takes_ours_back_and_leaves_theirs_alone(self):
        ours, theirs = self.two()
        self.steal(ours[2], theirs[0])
        plan = self.look(nodes=ours)
        self.assertEqual(plan["checks"], [], plan)
        whose = f"{ours[2].address} replicates from {theirs[0].address}, which belongs to another instance: "
        self.assertTrue(any(whose in note and "monitor it as orders" in note for note in plan["notes"]), plan)
        self.heal(nodes=ours)
        self.assert_one_master(ours, ours[0])
        self.assert_left_alone(theirs)

    def test_also_where_the_user_names_their_master(self):
        ours, theirs = self.two()
        self.steal(ours[2], theirs[0])
        named = [*ours, theirs[0]]
        answer = self.start("heal", "--keep", theirs[0].address, nodes=named).finish()
        self.assertEqual(answer.code, 3, answer)
        self.assertIn("belongs to another instance", answer.err)
        self.heal(nodes=named)
        self.assert_one_master(ours, ours[0])
        self.assert_left_alone(theirs)

    def test_status_and_doctor_say_whose_it_is(self):
        ours, theirs = self.two()
        self.steal(ours[2], theirs[0])
        for command in ("status", "doctor"):
            answer = self.start(command, nodes=ours).finish()
            self.assertEqual(answer.code, 1, answer)
            found = {finding["code"]: finding for finding in answer.document["findings"]}
            self.assertRegex(found["ORPHAN"]["message"],
                             rf"replicates from {theirs[0].address}, which belongs to another instance: .*\(127.0.0.1:\d+\) monitor it as orders")
            self.assertNotIn(theirs[0].address, found["ORPHAN"]["hint"])
            self.assertNotIn("SPLIT_BRAIN", found)

    # Without Sentinels of ours nothing but the histories tells, which is the other class's.
    test_a_master_of_ours_that_came_back_empty_is_no_reason_to_empty_its_replica = None
