#!/usr/bin/env python3
"""The backfill of a live migration, which the cluster stores as sorted runs, and shifted reads."""

from cluster import ClusterTest, main
from prod.testing.launcher.nodes import eventually

PAIRS = 6000


class BackfillTest(ClusterTest):
    def check_that_the_statement_decides_whether_a_shifted_read_is_compared(self, new):
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        new.cli("migrate", "shift-reads", 100, "--compare-one-in=1")

        def counts():
            status = new.json("migrate", "status")
            return status["reads_compared"], status["reads_not_compared"]

        # A read that the primary answers is not counted, so each is repeated until one is.
        def read_until(values, counted):
            def holds():
                new.rows(f"MATCH (p:P) RETURN {values}")
                return counts()[counted] > 0
            eventually("a read is counted", holds)

        read_until("p.brand, date(p.updated), 'limit' AS sum", 0)
        self.assertEqual(counts()[1], 0)
        read_until("rand()", 1)

    def test_a_node_that_was_down_gets_the_runs(self):
        old, new = self.cluster(1, shards=2), self.cluster()
        for cluster in (old, new):
            cluster.start()
        eventually("the cluster version of runs",
                   lambda: new.json("cluster", "status")["cluster_version"] >= 10)
        old.cli("exec", "CREATE INDEX FOR (a:A) ON (a.i)")
        old.cli("exec", f"UNWIND range(1, {PAIRS}) AS i CREATE (:A {{i: i}})-[:R]->(:B)")
        old.cli("exec", "CREATE (:P {brand: 'rand', updated: '2024-02-29'})")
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
        self.check_that_the_statement_decides_whether_a_shifted_read_is_compared(new)
        eventually("the cutover", lambda: new.attempt("migrate", "cutover").returncode == 0)
        self.assertEqual(new.content(), expected)
        new.cli("shard", "validate")
        self.assertEqual(new.value("MATCH (a:A) RETURN count(a)"), PAIRS)
        self.assertEqual(new.value("MATCH (a:A)-[:R]->(:B) WHERE a.i <= 10 RETURN sum(a.i)"), 55)


if __name__ == "__main__":
    main()
