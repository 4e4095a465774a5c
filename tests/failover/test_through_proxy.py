"""An address that follows the role is not an identity."""
import dying
from changing import Changing
from haproxy import Haproxy, first_write, require_haproxy
from program import redisctl
from servers import free_port


class ThroughProxy(Changing):
    def proxy_of(self, master) -> str:
        require_haproxy()
        port = free_port()
        generated = redisctl("haproxy", "generate", "--host", master.address, "--bind", "127.0.0.1", "--write-port", port, "--read-port", free_port())
        self.enterContext(Haproxy(generated.out, port))
        first_write(port, None)
        return f"127.0.0.1:{port}"

    def check_failover(self, nodes):
        proxy = self.proxy_of(nodes[0])
        result = self.change("failover", "--host", proxy, "--promote", nodes[1].address, "--yes").result
        self.assertEqual((result["from"], result["to"], result["lostBytes"]), (nodes[0].address, nodes[1].address, 0))
        self.assert_one_master(nodes, nodes[1])
        listed = redisctl("history", "--host", proxy, "-o", "name", env={"XDG_STATE_HOME": str(self.state)})
        self.assertEqual(listed.out.split(), [result["operation"]])

    def test_without_sentinels(self):
        self.check_failover(self.system())

    def test_with_sentinels(self):
        self.check_failover(self.start_instance().servers)

    def test_a_generated_configuration_has_the_own_addresses(self):
        nodes = self.system()
        text = redisctl("haproxy", "generate", "--host", self.proxy_of(nodes[0])).out
        self.assertEqual({line.split()[2] for line in text.splitlines() if line.strip().startswith("server ")}, {node.address for node in nodes})

    def test_the_proxy_beside_the_nodes(self):
        nodes = self.system()
        result = self.change("failover", "--host", self.proxy_of(nodes[0]), *self.hosts(nodes), "--promote", nodes[1].address, "--yes").result
        self.assertEqual(result["from"], nodes[0].address)
        self.assert_one_master(nodes, nodes[1])

    def test_a_configuration_is_checked_through_its_proxy(self):
        nodes = self.system()
        file = self.state / "haproxy.cfg"
        file.write_text(redisctl("haproxy", "generate", "--host", nodes[0].address).out.replace(" 127.0.0.1:", " localhost:"))
        answer = redisctl("haproxy", "check", file, "--host", self.proxy_of(nodes[0]))
        self.assertEqual(answer.code, 0, answer)

    def interrupt_failover(self, nodes) -> str:
        proxy = self.proxy_of(nodes[0])
        killed = self.start("failover", "--host", proxy, "--promote", nodes[1].address, "--yes", env=dying.at_intent("repoint", "die", die_whole=1))
        self.assertEqual(killed.finish().code, dying.KILLED)
        first_write(int(proxy.rpartition(":")[2]), None)
        return proxy

    def test_a_resume(self):
        nodes = self.system()
        self.change("resume", "--host", self.interrupt_failover(nodes), "--yes")
        self.assert_one_master(nodes, nodes[1])

    def test_a_resume_while_no_server_lists_a_replica(self):
        nodes = self.system()
        proxy = self.interrupt_failover(nodes)
        # The demoted master has disconnected its replica, which would otherwise return within a second.
        nodes[0].command("ACL", "SETUSER", "default", "-psync", "-sync")
        nodes[0].command("CLIENT", "KILL", "TYPE", "replica")
        self.change("resume", "--host", proxy, "--yes")
        self.assert_one_master(nodes, nodes[1])

    def test_a_flag_may_name_the_master_by_the_proxy(self):
        nodes = self.system()
        proxy = self.proxy_of(nodes[0])
        self.change("failover", "--host", proxy, "--from", proxy, "--promote", nodes[1].address, "--yes")
        self.assert_one_master(nodes, nodes[1])
