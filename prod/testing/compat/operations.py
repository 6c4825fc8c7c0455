"""The zones, cluster settings and continuous backups of stored releases, and their checks.

They need cluster version 9. Stored data depends on the constants.
"""

from pathlib import Path
from typing import Any

from prod.testing.compat import features
from prod.testing.launcher.nodes import (PATIENCE_SECONDS, Cluster, Node, Sections, eventually,
                                         expect_equal)

ZONES = {"node1": "east", "node2": "east", "node3": "north", "node4": "west"}
SHARDS = 2
RESTARTED_NODE = "node2"  # the outage in the bundle
# The encrypted backup began with the first key and continued with the second.
BACKUP_KEYS = ["01" * 32, "02" * 32]
RECORDED_STATEMENT = "CREATE (:Recorded)"
_REPAIR_AFTER_HOURS = 7


def zone_config(node: Node) -> Sections:
    return {"node": {"zone": ZONES[node.name]}}


def wait_for_zones(cluster: Cluster) -> None:
    eventually("any zone may fail", lambda: cluster.json("cluster", "status")["survives_zone_loss"])


def change_settings(cluster: Cluster) -> None:
    cluster.cli("node", "auto-repair", "enable", "--after", f"{_REPAIR_AFTER_HOURS}h")
    cluster.cli("cluster", "key", "rotate")
    cluster.cli("cluster", "upgrade", "hold")


def start_and_check_settings(cluster: Cluster) -> None:
    """The last node starts late, so that its zone can only come from the stored topology."""
    cluster.more = zone_config
    for node in cluster.nodes:
        cluster.configure(node)
    for node in cluster.nodes[:-1]:
        node.start()
    eventually("a majority answers", lambda: cluster.attempt("node", "list").returncode == 0)
    state = cluster.json("node", "list")
    expect_equal("zones", {node["node"]: node["zone"] for node in state["nodes"]}, ZONES)
    expect_equal("zones of the replicas",
                 [sorted(ZONES[name] for name in shard["voters"]) for shard in state["shards"]],
                 [sorted(set(ZONES.values()))] * SHARDS)
    expect_equal("automatic repair", state["repair_after_ms"], _REPAIR_AFTER_HOURS * 3_600_000)
    cluster.nodes[-1].start()
    cluster.wait_healthy(*cluster.nodes)
    wait_for_zones(cluster)
    spare, = ZONES.keys() - state["shards"][0]["voters"]
    features.expect_refused(
        cluster.attempt("shard", "move", 0, "--from", "node4", "--to", spare), "zone")
    expect_equal("the cluster key", cluster.json("cluster", "key", "status")["generation"], 2)
    expect_equal("the hold", cluster.json("cluster", "upgrade", "status")["held"], True)


def start_backup(cluster: Cluster, target: Path) -> None:
    cluster.cli("backup", "start", "--to", f"file:{target}", "--flush-every", "1s")
    wait_for_backup(cluster)


def wait_for_backup(cluster: Cluster) -> Any:
    return cluster.json("--timeout", PATIENCE_SECONDS, "backup", "status", "--wait-current")
