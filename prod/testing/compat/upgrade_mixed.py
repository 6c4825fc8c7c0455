"""What an operator does and sees while upgrade.py has nodes of two releases side by side."""

import itertools
import json

from prod.testing.compat import features
from prod.testing.launcher.nodes import PATIENCE_SECONDS, Cluster, Node, expect_equal, retry

_EXIT_REFUSED = 1
_LARGE_TRANSACTION_NODES = 3000


def _judges(new: Cluster, old_judges: bool) -> list[Node]:
    """Returns the running nodes whose program reports the health of the shards."""
    return [node for node in new.nodes
            if node.running() and (old_judges or node.server == new.programs.server)]


def _expect_can_stop(new: Cluster, asked: Node, node: Node, status: int) -> None:
    result = new.attempt("node", "can-stop", node.name, at=asked.client)
    expect_equal(f"can-stop {node.name} through {asked.name}: {result.stdout}{result.stderr}",
                 result.returncode, status)


def check_health(old: Cluster, new: Cluster, old_judges: bool) -> None:
    """Requires that all nodes run. A node that cannot judge the health never permits a stop."""
    def check(asked: Node) -> None:
        for side in (old, new):
            side.cli("cluster", "status", at=asked.client)
        knows = asked in _judges(new, old_judges)
        if knows:
            health = new.json("cluster", "status", at=asked.client)["health"]
            expect_equal(f"problems through {asked.name}", health["problems"], [])
        for node in new.nodes:
            _expect_can_stop(new, asked, node, 0 if knows else _EXIT_REFUSED)

    for asked in new.nodes:
        retry(PATIENCE_SECONDS, lambda: check(asked))


def check_outage(new: Cluster, stopped: Node, old_judges: bool) -> None:
    """Requires that only `stopped` is down."""
    def names_it(asked: Node) -> None:
        health = new.json("cluster", "status", at=asked.client)["health"]
        expect_equal(f"the shards through {asked.name}",
                     [(shard["state"], shard["down"]) for shard in health["shards"]],
                     [("short", [stopped.name])] * new.shards)

    running = [node for node in new.nodes if node is not stopped]
    for asked, node in itertools.product(running, running):
        _expect_can_stop(new, asked, node, _EXIT_REFUSED)
    for asked in _judges(new, old_judges):
        retry(PATIENCE_SECONDS, lambda: names_it(asked))


def write_variety(new: Cluster, label: str, has_kinds: bool) -> None:
    """Makes both releases apply more kinds of log entries than those of the writers."""
    statements = [
        f"UNWIND range(1, {_LARGE_TRANSACTION_NODES}) AS i"
        f" CREATE (:{label} {{i: i, text: 'word ' + toString(i)}})-[:{label} {{i: i}}]->()",
        f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.i IS UNIQUE",
        f"CREATE INDEX {label}_dropped FOR (n:{label}) ON (n.text)"]
    if has_kinds:
        statements += [f"CREATE FULLTEXT INDEX {label}_text FOR (n:{label}) ON EACH [n.text]",
                       f"CREATE INDEX FOR ()-[r:{label}]-() ON (r.i)"]
    features.execute(new, statements)
    features.definitions(new)
    features.execute(new, [f"MATCH (n:{label}) WHERE n.i % 3 = 0 DETACH DELETE n",
                           f"MATCH (n:{label}) WHERE n.i % 3 = 1 SET n.i = -n.i, n.text = 'other'",
                           f"DROP INDEX {label}_dropped"])


def replace_node(new: Cluster, node: Node) -> None:
    """The node keeps its program, and gets each replica from the leader of that group."""
    new.cli("raft", "snapshot")
    node.kill()
    node.wipe()
    retry(PATIENCE_SECONDS, lambda: new.cli("node", "replace", node.name))
    node.start()
    new.settle()


def check_snapshots(old: Cluster, new: Cluster) -> None:
    """Each CLI takes a snapshot through a node of each release."""
    file = old.folder / "mixed.jsonl"
    for side, node in itertools.product((old, new), (new.nodes[0], new.nodes[-1])):
        side.cli("snapshot", "create", file, at=node.client)
        new.cli("snapshot", "verify", file)
        file.unlink()


def check_scrub(new: Cluster) -> None:
    """Requires that all replicas of each group have the same bytes."""
    result = new.attempt("--format", "json", "cluster", "scrub", "start")
    expect_equal(f"scrub: {result.stdout}{result.stderr}", result.returncode, 0)
    report = json.loads(result.stdout)
    expect_equal(f"replicas that the scrub found equal in {report}",
                 [sorted(group["equal"]) for group in report["shards"]],
                 [[node.name for node in new.nodes]] * (new.shards + 1))
