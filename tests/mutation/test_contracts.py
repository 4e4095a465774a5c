"""The contracts for the two rows whose hints once did harm. test_contracts_table has every row."""
import unittest

from contracts import add_contract_test
from mutation import Step, config_set, on, row
from nodes import Node
from systems import System
from table import MUTATIONS


def fill(system: System, node: Node) -> None:
    if node is system.master:
        for number in range(300):
            node.command("SET", f"cached:{number}", b"x" * 100_000)


FULL_CACHE = row("servers", "full-cache", ("password",), "maxmemory-policy", config_set("maxmemory 24mb"),
                 on("master", config_set("maxmemory-policy allkeys-lru")), Step("the cache fills", fill))


class Contracts(unittest.TestCase):
    pass


add_contract_test(Contracts, FULL_CACHE)
add_contract_test(Contracts, next(each for each in MUTATIONS if each.id == "candidate.masterauth.empty"))
