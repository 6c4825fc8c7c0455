#!/usr/bin/env python3
"""The change feed, zones and repair, key rotation and incident bundles on real nodes."""

import json
import os
import time
from pathlib import Path

from cluster import CLI, ClusterTest, eventually, main
from prod.testing.launcher.nodes import attempt

SIM = Path(os.environ["SIM"]).resolve()


def survives(cluster):
    return cluster.json("cluster", "status")["survives_zone_loss"]


class ProductionTest(ClusterTest):
    def changes(self, cluster, cursor, **more):
        output = cluster.cli("--format", "jsonl", "changes", "--from", cursor, "--until-now",
                             **more)
        return [json.loads(line) for line in output.splitlines()]

    def test_the_feed_continues_on_another_node_without_gap_or_repeat(self):
        cluster = self.cluster()
        cluster.start()
        self.assertEqual(self.changes(cluster, "now"), [])
        file = cluster.folder / "changes"
        with open(file, "w") as output:
            self.spawn(CLI, "--address", cluster.addresses(), "--format", "jsonl", "changes",
                       "--from", "oldest", stdout=output)
        writer = self.writer(cluster, cluster.nodes[2].client)
        eventually("changes arrive", file.read_text)
        cluster.nodes[0].kill()
        time.sleep(1)
        writer.finish(self)
        cluster.cli("exec", "UNWIND range(1, 20000) AS i CREATE (:Large {i: i})")
        eventually("all arrive", lambda: file.read_text().count("\n") > len(writer.acknowledged))
        *small, large = [json.loads(line) for line in file.read_text().splitlines()]
        self.assertEqual(len(large["changes"]), 20000)
        self.assertEqual({len(one["changes"]) for one in small}, {3})
        nodes = [change["node"] for one in small for change in one["changes"][:2]]
        self.assertEqual([node["properties"]["n"] for node in nodes if node["labels"] == ["W"]],
                         writer.acknowledged)
        edges = [one["changes"][2]["relationship"] for one in small]
        self.assertCountEqual(
            [[edge[f"{end}element_id"] for end in ("", "start_", "end_")] for edge in edges],
            cluster.rows("MATCH (a:W)-[r]->(b) RETURN elementId(r), elementId(a), elementId(b)"))
        self.assertEqual(self.changes(cluster, small[1]["cursor"]), [*small[2:], large])
        past = cluster.json("query", "--at", small[1]["commit_timestamp"], "MATCH (n) RETURN n")
        self.assertEqual(len(past["rows"]), 4)
        self.refused(cluster.attempt("query", "--at", 2**60, "RETURN 1"), 1, "in the future")
        self.refused(cluster.attempt("query", "--at", "2001-01-01T00:00:00Z", "RETURN 1"), 1,
                     "no longer kept")
        self.refused(cluster.attempt("changes", "--from", "f" * 32 + ":1"), 1, "history")
        for name, role in (("ada", "admin"), ("bob", "reader")):
            cluster.cli("user", "add", name, "--role", role, "--password-stdin", stdin="secret",
                        GRAPHDB_USER="ada", GRAPHDB_PASSWORD="secret")
        self.assertEqual(cluster.attempt("changes", "--until-now").returncode, 1)
        self.assertEqual(self.changes(cluster, small[-1]["cursor"], GRAPHDB_USER="bob",
                                      GRAPHDB_PASSWORD="secret"), [large])

    def test_replicas_spread_over_zones_and_are_rebuilt(self):
        cluster = self.cluster(size=4, shards=4)
        cluster.more = lambda node: {"node": {"zone": "aabc"[cluster.nodes.index(node)]}}
        cluster.start()
        eventually("each zone may fail", lambda: survives(cluster))
        for shard in cluster.settle()["shards"]:
            self.assertLessEqual({"node3", "node4"}, set(shard["voters"]))
        self.assertIn("any one zone: yes", cluster.cli("cluster", "status"))
        cluster.cli("node", "auto-repair", "enable", "--after", "5s")
        writer = self.writer(cluster, cluster.nodes[2].client)
        cluster.nodes[0].kill()
        eventually("every shard has three replicas again", lambda: all(
            sorted(shard["voters"]) == ["node2", "node3", "node4"]
            for shard in cluster.json("node", "list")["shards"]))
        writer.finish(self)
        cluster.nodes[0].start()
        eventually("the node is active again",
                   lambda: cluster.json("node", "list")["nodes"][0]["state"] == "active")

    def test_the_key_is_replaced_under_writes_and_a_hold_survives_restarts(self):
        cluster = self.cluster()
        cluster.start()
        writer = self.writer(cluster, cluster.nodes[0].client)
        self.assertEqual(cluster.json("cluster", "key", "rotate")["generation"], 2)
        cluster.nodes[2].kill()
        self.refused(cluster.attempt("--timeout", 3, "cluster", "key", "rotate"), 3, "node3")
        cluster.nodes[2].start()
        eventually("the rotation ends",
                   lambda: cluster.json("cluster", "key", "status")["generation"] == 3)
        writer.finish(self)
        cluster.cli("cluster", "upgrade", "hold")
        cluster.kill()
        cluster.start()
        self.assertIn("is held until", cluster.cli("cluster", "status"))
        self.assertFalse(cluster.json("cluster", "upgrade", "finalize")["held"])
        self.assertIn("rotate_generation", json.dumps(cluster.nodes[0].audit()))

    def test_a_bundle_has_no_secrets_and_its_outages_can_be_rehearsed(self):
        cluster = self.cluster()
        cluster.more = lambda node: {
            "node": {"zone": "zone-" + node.name},
            "query": {"slow_threshold": "1ms", "import_urls": ["https://example.com/hunter2/"]}}
        cluster.start()
        eventually("the zones are known", lambda: survives(cluster))
        cluster.cli("user", "add", "ada", "--role", "admin", "--password-stdin", stdin="hunter2")
        cluster.env.update(GRAPHDB_USER="ada", GRAPHDB_PASSWORD="hunter2")
        cluster.cli("exec", "UNWIND range(1, 5000) AS i CREATE ({secret: 'hunter2'})")
        cluster.nodes[1].kill()
        time.sleep(4)
        cluster.nodes[1].start()
        cluster.wait_healthy()
        cluster.nodes[2].kill()
        time.sleep(4)
        file = cluster.folder / "incident.json"
        self.assertIn("no answer from node3", cluster.cli("debug", "bundle", file))
        self.refused(cluster.attempt("debug", "bundle", file), 2, "exists")
        cluster.kill()
        self.assertNotIn("hunter2", file.read_text())
        bundle = json.loads(file.read_text())
        self.assertEqual([(one["node"], one["restarted"], one["ended"] is None)
                          for one in bundle["outages"] if one["restarted"] or not one["ended"]],
                         [("node2", True, False), ("node3", False, True)])
        first = bundle["nodes"][0]
        self.assertIn("slow_threshold", first["config"])
        self.assertIn("graphdb_raft_term", first["metrics"])
        self.assertIn("query", {line["component"] for line in first["logs"]})
        result = attempt(SIM, "rehearse", "--bundle", file, "--seed", 1)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertIn("node3 is node3 in zone-node3", result.stdout)
        self.assertRegex(result.stdout,
                         r"(?s)node2 (is killed|loses power).*node3 (is killed|loses power)")
        file.write_text(file.read_text()[:-20])
        self.refused(attempt(SIM, "rehearse", "--bundle", file), 2, "not valid JSON")


if __name__ == "__main__":
    main()
