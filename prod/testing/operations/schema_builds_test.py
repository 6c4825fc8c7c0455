#!/usr/bin/env python3
"""Indexes and constraints on more nodes than one step or page takes, while clients write."""

from cluster import ClusterTest, eventually, main

NODES = 4500
UNIQUE = "CREATE CONSTRAINT u FOR (p:P) REQUIRE p.i IS UNIQUE"


class SchemaBuildsTest(ClusterTest):
    def test_builds_with_a_node_down_agree_with_the_data(self):
        cluster = self.cluster()
        cluster.start()
        eventually("the cluster has the version that builds by parts",
                   lambda: cluster.json("cluster", "status")["cluster_version"] >= 10)
        cluster.cli("exec", f"UNWIND range(1, {NODES}) AS i CREATE (:P {{i: i, g: i % 10}})")
        cluster.cli("exec", f"CREATE (:P:Twin {{i: {NODES - 7}.0}})")
        victim, second, third = cluster.nodes
        writer = self.writer(cluster, at=f"{second.client},{third.client}")

        cluster.cli("exec", "CREATE INDEX g FOR (p:P) ON (p.g)")
        self.assertEqual(cluster.value("MATCH (p:P {g: 3}) RETURN count(p)"), NODES // 10)

        victim.kill()
        refusal = cluster.attempt("exec", UNIQUE)
        self.assertNotEqual(refusal.returncode, 0)
        self.assertIn(f"both have label `P` and `i` = {NODES - 7}", refusal.stderr)
        # The entry of the deleted node stays in the index, next to that of its twin.
        cluster.cli("exec", "MATCH (t:Twin) DELETE t")
        cluster.cli("exec", UNIQUE)
        self.assertEqual(cluster.value("SHOW CONSTRAINTS YIELD keyState"), "ONLINE")
        self.assertEqual(cluster.value(
            f"UNWIND range(0, {NODES + 1}) AS i MATCH (p:P {{i: i}}) RETURN count(p)"), NODES)
        self.assertIn("already exists", cluster.attempt("exec", "CREATE (:P {i: 9})").stderr)
        writer.finish(self)

        victim.start()
        cluster.settle()

        def replicas_are_equal():
            report = cluster.json("cluster", "scrub", "start")
            return [len(shard["equal"]) for shard in report["shards"]] == [3] * 4

        eventually("the restarted node has the same entries", replicas_are_equal)


if __name__ == "__main__":
    main()
