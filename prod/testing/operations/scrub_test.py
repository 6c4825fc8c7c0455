#!/usr/bin/env python3
"""The runbook of docs/operating/damage.md, with bits flipped in table files of a running node."""

import json

from cluster import ClusterTest, eventually, get, main

NODES = 4000
# Random digits hardly compress, so these nodes fill most of the table file.
FILL = (f"UNWIND range(1, {NODES}) AS i CREATE (:P {{i: i, "
        "text: reduce(s = '', k IN range(1, 20) | s + toString(rand()))})")


def flip_bits(node, fractions):
    file = max((node.home / "data" / "engine").glob("*.sst"), key=lambda one: one.stat().st_size)
    with open(file, "r+b") as table:
        for fraction in fractions:
            offset = int(file.stat().st_size * fraction)
            table.seek(offset)
            byte = table.read(1)[0]
            table.seek(offset)
            table.write(bytes([byte ^ 1]))
    return file.name


class ScrubTest(ClusterTest):
    def filled(self):
        cluster = self.cluster()
        cluster.more = lambda node: {"scrub": {"rate": "0B"}}
        cluster.start()
        cluster.cli("exec", FILL)
        self.assertTrue(cluster.json("cluster", "scrub", "start")["complete"])
        cluster.cli("raft", "snapshot")
        return cluster

    def expect_healed(self, cluster, victim):
        cluster.settle()
        self.assertEqual(len(list((victim.home / "data").glob("replaced-*/engine"))), 1)
        report = cluster.json("cluster", "scrub", "start")
        self.assertEqual([len(shard["equal"]) for shard in report["shards"]], [3] * 4)
        self.assertEqual(cluster.value("MATCH (p:P) RETURN count(p.i)", at=victim.client), NODES)
        self.assertEqual(cluster.json("shard", "repair", "--recount", "--dry-run")["miscounts"], [])
        self.assertIn("graphdb_scrub_damaged 0\n", get(victim, "/metrics")[1])

    def test_a_flipped_bit_is_found_and_the_node_is_rebuilt_under_writes(self):
        cluster = self.filled()
        victim, second, third = cluster.nodes
        writer = self.writer(cluster, at=f"{second.client},{third.client}")
        name = flip_bits(victim, [0.5])

        result = cluster.attempt("--format", "json", "cluster", "scrub", "start")
        self.refused(result, 1, "damaged data")
        findings = [node["finding"] for node in json.loads(result.stdout)["nodes"]]
        self.assertIn(name, findings[0])
        self.assertEqual(findings[1:], ["", ""])
        self.assertIn("node rebuild node1", cluster.cli("cluster", "status"))
        self.assertIn("graphdb_scrub_damaged 1\n", get(victim, "/metrics")[1])
        self.assertIn("graphdb_ready 0\n", get(victim, "/metrics")[1])
        eventually("the page names the damage", lambda: "damaged: node1" in get(second, "/")[1])
        self.assertEqual(cluster.attempt("node", "can-stop", second.name).returncode, 1)
        eventually("the damaged node may stop",
                   lambda: cluster.attempt("node", "can-stop", victim.name).returncode == 0)
        self.refused(cluster.attempt("node", "rebuild", second.name), 1, "node1 is damaged")

        cluster.cli("--timeout", 90, "node", "rebuild", victim.name)
        writer.finish(self)
        self.expect_healed(cluster, victim)

    def test_a_node_that_stops_at_a_bad_checksum_is_rebuilt_automatically(self):
        cluster = self.filled()
        victim = cluster.nodes[2]
        cluster.cli("node", "auto-repair", "enable")
        victim.stop()
        flip_bits(victim, [0.4, 0.5, 0.6])
        victim.start()

        def has_stopped():
            cluster.attempt("--timeout", 5, "stats", "--digest", at=cluster.nodes[0].client)
            return not victim.running()
        eventually("the node meets the damage", has_stopped)

        def supervise():
            if not victim.running():
                victim.start()
            return "moved the old store" in victim.log()
        eventually("the node is rebuilt", supervise)
        self.expect_healed(cluster, victim)


if __name__ == "__main__":
    main()
