#!/usr/bin/env python3
"""Readiness, status and plans while nodes are down or are being rebuilt."""

import json
import re

from cluster import ClusterTest, eventually, get, main


def health(cluster):
    return cluster.json("cluster", "status")["health"]


def can_stop(cluster, node):
    return cluster.attempt("node", "can-stop", node.name)


class HealthTest(ClusterTest):
    def test_a_replaced_node_is_not_ready_until_it_has_its_replicas(self):
        cluster = self.cluster(shards=2)
        cluster.more = lambda node: {"raft": {"transfer_rate": "1MiB"}}
        cluster.start()
        first, second, replaced = cluster.nodes
        # Random digits hardly compress, so the copy takes several seconds at that rate.
        cluster.cli("exec", "UNWIND range(1, 1200) AS i CREATE (:R {noise: "
                            "reduce(s = '', j IN range(1, 500) | s + toString(rand()))})")
        cluster.cli("raft", "snapshot")
        eventually("any node may stop", lambda: can_stop(cluster, second).returncode == 0)
        self.refused(cluster.attempt("node", "can-stop", "node9"), 2, "the nodes are node1")
        writer = self.writer(cluster, at=f"{first.client},{second.client}")
        replaced.kill()
        replaced.wipe()
        cluster.cli("node", "replace", replaced.name)
        verdict = can_stop(cluster, second)
        self.assertEqual(verdict.returncode, 1, verdict.stdout)
        self.assertIn("shards 0, 1", verdict.stdout)
        replaced.start()
        reasons = set()

        def is_ready():
            status, text = get(replaced, "/readyz")
            reasons.add(text)
            return status == 200
        eventually("the new node is ready", is_ready)
        voting = [group["group"] for group in
                  cluster.json("raft", "stats", at=replaced.client)["groups"]
                  if replaced.name in group["voters"]]
        self.assertEqual(len(voting), 3, voting)
        self.assertRegex(" ".join(reasons), "has not received its replicas of .*shard")
        eventually("another node may stop", lambda: can_stop(cluster, second).returncode == 0)
        second.stop()
        eventually("the others are ready without it",
                   lambda: get(first, "/readyz")[0] == get(replaced, "/readyz")[0] == 200)
        eventually("the others lead both shards", lambda: sum(
            node["leaders"] for node in cluster.json("node", "list")["nodes"]) == 2)
        self.assertRegex(cluster.cli("node", "list"), rf"\n{second.name} .* 2 +0\n")
        remedies = " ".join(health(cluster)["remedies"])
        self.assertIn(f"node replace {second.name}", remedies)
        self.assertNotIn("node remove", remedies)
        writer.finish(self)

    def test_the_nodes_of_a_lost_zone_are_removed_one_by_one(self):
        cluster = self.cluster(size=6, shards=4)
        cluster.more = lambda node: {"node": {"zone": f"zone-{(int(node.name[-1]) + 1) // 2}"}}
        cluster.start()
        eventually("each zone may fail",
                   lambda: cluster.json("cluster", "status")["survives_zone_loss"])
        before = cluster.settle()
        lost = cluster.nodes[4:]
        for node in lost:
            node.kill()
        writer = self.writer(cluster, at=cluster.addresses())
        after = cluster.json("--timeout", 90, "node", "remove", "node5")
        for old, new in zip(before["shards"], after["shards"]):
            self.assertEqual("node6" in new["target"], "node6" in old["target"])
            self.assertNotIn("node5", new["voters"])
        cluster.cli("--timeout", 90, "node", "remove", "node6")
        eventually("every shard is whole", lambda: health(cluster)["problems"] == [])
        writer.finish(self)

    def test_shards_without_a_majority_are_named_with_the_way_out(self):
        cluster = self.cluster(size=5, shards=5)
        cluster.start()
        shards = cluster.settle()["shards"]
        dead = sorted(shards[0]["target"][1:])
        expected = [shard["shard"] for shard in shards if set(dead) <= set(shard["target"])]
        for node in cluster.nodes:
            if node.name in dead:
                node.kill()
        node = next(node for node in cluster.nodes if node.running())
        eventually("the shards are named",
                   lambda: health(cluster)["unavailable_shards"] == expected)
        named = "no majority: shards? " + ", ".join(map(str, expected))
        recover = "cluster recover --lost " + ",".join(dead)
        for text in (cluster.cli("cluster", "status"), get(node, "/")[1]):
            self.assertRegex(text, named)
            self.assertIn(recover, text)
        page = get(node, "/")[1]
        self.assertNotIn("<b class=good>", page)
        self.assertEqual(page.count("<td class=down>"),
                         sum(name in dead for shard in shards for name in shard["target"]) + 2)
        eventually("the metrics name them", lambda: expected == [
            int(shard) for shard in re.findall(
                r'^graphdb_group_has_majority\{group="(\d+)"} 0', get(node, "/metrics")[1], re.M)])
        verdict = cluster.attempt("--format", "json", "node", "can-stop", node.name)
        self.assertEqual(verdict.returncode, 1)
        self.assertLessEqual(set(expected), set(json.loads(verdict.stdout)["shards_at_risk"]))
        self.refused(cluster.attempt("--timeout", 6, "node", "remove", dead[0]), 3, recover)

        next(other for other in cluster.nodes if other.running() and other is not node).kill()
        eventually("the meta group is named",
                   lambda: health(cluster)["meta_group"]["state"] == "no_majority")
        eventually("readiness names it",
                   lambda: "no majority: the meta group" in get(node, "/readyz")[1])


if __name__ == "__main__":
    main()
