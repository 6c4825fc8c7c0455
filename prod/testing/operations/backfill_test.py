#!/usr/bin/env python3
"""The backfill of a live migration, which the cluster stores as sorted runs."""

from cluster import ClusterTest, main
from prod.testing.launcher.nodes import eventually

PAIRS = 6000


class BackfillTest(ClusterTest):
    def test_a_node_that_was_down_gets_the_runs(self):
        old, new = self.cluster(1, shards=2), self.cluster()
        for cluster in (old, new):
            cluster.start()
        eventually("the cluster version of runs",
                   lambda: new.json("cluster", "status")["cluster_version"] >= 10)
        old.cli("exec", "CREATE INDEX FOR (a:A) ON (a.i)")
        old.cli("exec", f"UNWIND range(1, {PAIRS}) AS i CREATE (:A {{i: i}})-[:R]->(:B)")
        absent = new.nodes[2]
        absent.stop()
        writer = self.writer(old)
        eventually("the migration starts", lambda: new.attempt(
            "migrate", "start", "--source", old.addresses()).returncode == 0)
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        writer.finish(self)
        absent.start()
        new.wait_healthy(absent)
        expected = old.content()
        eventually("the cutover", lambda: new.attempt("migrate", "cutover").returncode == 0)
        self.assertEqual(new.content(), expected)
        new.cli("shard", "validate")
        self.assertEqual(new.value("MATCH (a:A) RETURN count(a)"), PAIRS)
        self.assertEqual(new.value("MATCH (a:A)-[:R]->(:B) WHERE a.i <= 10 RETURN sum(a.i)"), 55)


if __name__ == "__main__":
    main()
