#!/usr/bin/env python3
"""A restored cluster has its indexes, counts and unique keys, and a delta keeps them."""

import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent))

from cluster import ClusterTest, main  # noqa: E402
from prod.testing.launcher.nodes import eventually  # noqa: E402

PERSONS = 2000
TEXT_BYTES = 3000  # so that each shard exceeds what may be staged without a turn
SHARDS = 4
KEY_STATE = "SHOW CONSTRAINTS YIELD keyState"


def snapshot(source, name, base=None):
    flags = ("--incremental", "--base", base) if base else ()
    source.cli("snapshot", "create", source.folder / name, *flags)
    return source.folder / name


def staged_bytes(node):
    total = 0
    for file in (node.home / "raft").rglob("stage-*"):
        try:
            total += file.stat().st_size
        except FileNotFoundError:
            pass
    return total


def names(cluster, email):
    return cluster.value(f"MATCH (p:Person {{email: {email}}}) RETURN collect(p.name)")


class DerivedDataTest(ClusterTest):
    def source(self):
        source = self.cluster(size=1)
        source.start()
        source.cli("exec", "CREATE CONSTRAINT email FOR (p:Person) REQUIRE p.email IS UNIQUE")
        source.cli("exec", "CREATE INDEX name FOR (p:Person) ON (p.name)")
        source.cli("exec", f"UNWIND range(1, {PERSONS}) AS i "
                           f"CREATE (:Person {{email: i, name: i, text: '{'x' * TEXT_BYTES}'}})")
        return source

    def form(self, cluster):
        """The joining nodes stage far less than they receive."""
        founder, *others = cluster.nodes
        cluster.launch()
        peak = 0

        def installed():
            nonlocal peak
            peak = max(peak, *map(staged_bytes, others))
            return all(node.log().count("installed a snapshot") > SHARDS for node in others)

        eventually("the replicas arrive", installed)
        self.assertLess(peak, PERSONS * TEXT_BYTES / SHARDS / 4)
        cluster.wait_healthy(*cluster.nodes)
        eventually("the founder is ready", lambda: "server: ready" in founder.log())
        self.assertIn("handing the restored indexes", founder.log())

    def test_the_standard_migration_builds_nothing(self):
        source = self.source()
        full = snapshot(source, "full.json")
        source.cli("exec", "MATCH (p:Person {email: 1}) SET p.email = -1")
        source.cli("exec", "MATCH (p:Person {email: 2}) DELETE p")
        first = snapshot(source, "first.json", full)
        cluster = self.cluster(shards=SHARDS)
        cluster.nodes[0].restore(full)
        cluster.nodes[0].restore(first, "--incremental")
        self.form(cluster)
        self.assertEqual(cluster.value(KEY_STATE), "ONLINE")
        self.assertEqual([names(cluster, email) for email in (-1, 1, 2, 3)], [[1], [], [], [3]])
        eventually("the cluster has version 10",
                   lambda: cluster.json("cluster", "status")["cluster_version"] >= 10)
        cluster.cli("shard", "validate")  # also compares the counts with scans
        # No key can be built from now on.
        cluster.cli("readonly", "enable")

        source.cli("exec", "MATCH (a:Person {email: 3}), (b:Person {email: 4}) "
                           "SET a.email = 4, b.email = 3")
        source.cli("exec", "MATCH (p:Person {email: 5}) DELETE p")
        source.cli("exec", "CREATE (:Person {email: 1, name: 0})-[:KNOWS]->(:Person)")
        cluster.nodes[2].kill()
        cluster.cli("import", "--format=jsonl", snapshot(source, "second.json", first))
        self.assertEqual(cluster.value(KEY_STATE), "ONLINE")
        self.assertEqual([names(cluster, email) for email in (1, 3, 4, 5)], [[0], [4], [3], []])
        self.assertEqual(cluster.value("MATCH (p:Person) RETURN count(p)"), PERSONS)
        self.assertEqual(cluster.value("MATCH (p:Person) WHERE p.name < 4 RETURN count(p)"), 3)

        cluster.cli("readonly", "disable")
        writer = self.writer(cluster)
        self.assertNotEqual(cluster.attempt("exec", "CREATE (:Person {email: 1})").returncode, 0)
        cluster.cli("exec", "CREATE (:Person {email: 2}), (:Person {email: 5})")
        cluster.nodes[2].start()
        writer.finish(self)
        cluster.wait_healthy(*cluster.nodes)
        cluster.cli("shard", "validate")


if __name__ == "__main__":
    main()
