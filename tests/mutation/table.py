"""The whole mutation table, and the controls."""
import table_acl
import table_sentinels
import table_servers
from mutation import Mutation, row
from systems import SYSTEMS

MUTATIONS: list[Mutation] = [*table_servers.ROWS, *table_sentinels.ROWS, *table_acl.ROWS]
# Rows without steps. Those that target one Sentinel have the quorum of 3 that such mutations run with.
CONTROLS: list[Mutation] = [
    *(row("servers", f"control.{system}", (system,), (), harmless=True) for system in SYSTEMS),
    *(row("sentinel", f"control.{system}", (system,), (), harmless=True) for system in SYSTEMS if system.endswith("+sentinel")),
]
