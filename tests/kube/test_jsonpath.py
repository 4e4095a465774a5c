"""-o jsonpath beside kubectl, on the same document."""
import json
import unittest

from program import redisctl
from real_api import RealApi
from servers import Server

TEMPLATES = ["{.items[].name}", "{.items[0].nodes[*].role}", "{range .items[0].nodes[*]}{.name},", "{.items[7].name}", "{.items[0].nodes[0:5].name}",
             "{.items[0].nodes[-1].name}", "{.items[0].nodes[1:].name}", "{.items[0].nodes[::2].name}", "{.items[0].nodes[0,0].role}", "{.items[0].namespace}",
             "{.items[0].nodes[*].masterPort}", "{.nothing}", r'{"\x20"}|{"\u00e9"}|{"\t"}|{"\101"}', "{range .items[0].nodes[*]}{$.name};{end}",
             "{.items[0].witnesses[0]}", '{.items[0].nodes[?(@.role=="replica")].name}', "{.items[0]['name','health']}", "{..linkStatus}",
             "{.items[0].sentinels}"]


class JsonPath(unittest.TestCase):
    def test_it_agrees_with_kubectl(self):
        master = self.enterContext(Server())
        self.enterContext(Server(replica_of=master)).wait_linked()
        status = ["status", "--host", master.address]
        # kubectl would take a document with "items" for a list of objects.
        as_object = {"apiVersion": "v1", "kind": "Status2", "metadata": {"name": "x"}, "entries": redisctl(*status, "--json").document["items"]}
        api = self.enterContext(RealApi())
        for template in TEMPLATES:
            with self.subTest(template):
                ours = redisctl(*status, "-o", f"jsonpath={template}")
                theirs = api.kubectl("annotate", "--local", "-f", "-", "a=b", "-o", f"jsonpath={template.replace('.items', '.entries')}",
                                     input=json.dumps(as_object), check=False)
                self.assertEqual(ours.code == 0, theirs.returncode == 0, (ours, theirs))
                if ours.code == 0:
                    self.assertEqual(ours.out, theirs.stdout)


if __name__ == "__main__":
    unittest.main()
