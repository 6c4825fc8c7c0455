"""Aged rounds: a churned graph that exceeds the caches, and scrubs that hardly pause.

The old data is a ring of large nodes. Clients keep replacing its parts, so that it stays whole.
"""

import json
import re

from history import Attempt, History, Script
from prod.testing.launcher.nodes import PATIENCE_SECONDS, Cluster, Failure, Node, Sections, retry

CHURN = "churn"  # a kind of transaction
SCRUB = "scrub"  # an event: the replicas of a shard have been compared
NODES = 8000
TEXT_BYTES = 2048  # all nodes together have twice the size of the block cache
SETTINGS: Sections = {
    "storage": {"block_cache": "8MiB", "node_cache": "256KiB", "cache_size": 64,
                "write_buffer": "1MiB"},
    "query": {"read_cache": "1MiB"},
    "history": {"retention": "5s"},  # so that old versions are collected during the round
    "scrub": {"period": "5s"}}

_BATCH = 400
_TEXT = f"apoc.text.random({TEXT_BYTES})"
# These statements apply to each `id`.
_LINK = f"MATCH (a:Old {{id: id}}), (b:Old {{id: (id + 1) % {NODES}}}) CREATE (a)-[:NEXT]->(b)"
_REPLACE = ("MATCH (a)-[:NEXT]->(old:Old {id: id})-[:NEXT]->(b) "
            "WITH id, a, old, b, size(old.text) AS bytes DETACH DELETE old "
            f"CREATE (a)-[:NEXT]->(:Old {{id: id, text: {_TEXT}}})-[:NEXT]->(b)")
_REWRITE = f"MATCH (old:Old {{id: id}}) SET old.text = {_TEXT}"


def _for_each(cluster: Cluster, step: int, statement: str) -> None:
    for first in range(0, NODES, _BATCH * step):
        last = min(first + _BATCH * step, NODES) - 1
        cluster.cli("exec", f"UNWIND range({first}, {last}, {step}) AS id {statement}")


def fill(cluster: Cluster) -> None:
    cluster.cli("exec", "CREATE INDEX FOR (o:Old) ON (o.id)")
    _for_each(cluster, 1, f"CREATE (:Old {{id: id, text: {_TEXT}}})")
    _for_each(cluster, 1, _LINK)
    wear(cluster)


def wear(cluster: Cluster) -> None:
    """Leaves old versions, deleted elements and dead index entries, also among the shop's keys."""
    _for_each(cluster, 4, _REPLACE)
    _for_each(cluster, 5, _REWRITE)
    _for_each(cluster, 8, "CREATE (:Order {id: toString(id) + ' gone', state: 'archived'})")
    _for_each(cluster, 8, "MATCH (o:Order {id: toString(id) + ' gone'}) DELETE o")


def churn(node: int, attempt: Attempt) -> Script:
    rows = yield f"WITH $id AS id {_REPLACE} RETURN a.id, b.id, bytes", {"id": node}
    if rows != [[(node - 1) % NODES, (node + 1) % NODES, TEXT_BYTES]]:
        raise Failure(f"old node {node} has the neighbors and size {rows}: {attempt}")


def check_ring(cluster: Cluster) -> None:
    rows = cluster.rows("MATCH (a:Old) OPTIONAL MATCH (a)-[:NEXT]->(b) "
                        "RETURN a.id, b.id, size(a.text) ORDER BY a.id")
    expected = [[node, (node + 1) % NODES, TEXT_BYTES] for node in range(NODES)]
    if rows != expected:
        wrong = next(pair for pair in zip([*rows, None], [*expected, None]) if pair[0] != pair[1])
        raise Failure(f"the ring of old nodes has {wrong[0]} instead of {wrong[1]}")


def check_scrub_log(node: Node) -> None:
    """A later scrub or a replacement ends a finding, but the log keeps it."""
    if found := re.search(r"^\S+ error \S+ scrub: .*", node.log(), re.MULTILINE):
        raise Failure(f"a scrub has found damage; {node.log_file} says: {found[0]}")


class Scrubs:
    """Counts the comparisons that run by themselves, and fails if any scrub has found damage."""

    def __init__(self, cluster: Cluster, history: History) -> None:
        self._cluster = cluster
        self._history = history
        self._seen: set[tuple[str, str]] = set()

    def observe(self) -> None:
        result = self._cluster.attempt("--format", "json", "cluster", "scrub", "status")
        for shard in json.loads(result.stdout or "{}").get("shards", []):
            comparison = (str(shard["shard"]), shard["compared"])
            if len(shard["equal"]) > 1 and comparison not in self._seen:
                self._seen.add(comparison)
                self._history.note(SCRUB, comparison[0])

    def conclude(self, source: Cluster) -> None:
        """Also requires one more scrub that reaches every replica."""
        self.observe()
        try:
            retry(PATIENCE_SECONDS, lambda: self._cluster.cli(
                "--timeout", PATIENCE_SECONDS, "cluster", "scrub", "start"))
        finally:
            for node in (*source.nodes, *self._cluster.nodes):
                check_scrub_log(node)
