#!/usr/bin/env python3
"""Nodes with a wrong config or wrong folders name the cause, and the step that they advise works.

A restored snapshot is never lost to an empty cluster.
"""

import re
from pathlib import Path

from cluster import ClusterTest, eventually, main
from prod.testing.launcher.nodes import free_address

SNAPSHOT = Path("core/snapshot/testdata/golden.gsnap.jsonl").resolve()
EMPTY_BOTH = "delete the contents of raft.data_dir and storage.data_dir on "


def await_log(node, text):
    eventually(f"{node.name} logs '{text}'", lambda: text in node.log())


def founded_id(node):
    return re.findall(r"founding cluster (\w{32})", node.log())[-1]


class NodesTest(ClusterTest):
    def setUp(self):
        self.nodes = self.cluster(shards=1)
        self.first, self.second, self.third = self.nodes.nodes

    def start(self, *nodes, bootstrap=False, **sections):
        self.nodes.more = lambda node: {"raft": {"bootstrap": bootstrap}, **sections}
        for node in nodes:
            self.nodes.configure(node)
            node.start()

    def found(self):
        self.start(self.first, bootstrap=True)
        await_log(self.first, "meta: leads")

    def expect_stop(self, node, text):
        self.assertEqual(node.wait(), 2)
        self.assertIn(text, node.log())


class MistakesTest(NodesTest):
    def expect_refused(self, node, text):
        self.expect_stop(node, text)
        self.assertTrue(self.first.running())

    def test_a_second_founder_is_refused(self):
        self.nodes.members.remove(self.third)
        self.found()
        self.start(self.second, bootstrap=True)
        self.expect_refused(self.second, "raft.bootstrap is true on node2 and on node1, and node1 "
                            "is already in a cluster; set raft.bootstrap to false on node2")

    def test_other_peers_or_another_number_of_shards_are_refused(self):
        self.found()
        listed, self.second.raft = self.second.raft, free_address(self.second.host)
        self.start(self.third)
        self.expect_refused(self.third, "raft.peers differs: node3 has node1=")
        self.assertIn(f"node2={self.second.raft},", self.third.log())
        self.second.raft = listed
        self.start(self.second, sharding={"num_shards": 4})
        self.expect_refused(self.second, "sharding.num_shards differs: node2 has 4, node1 has 1")

    def test_a_member_that_lost_its_disk_is_refused(self):
        self.nodes.start()
        self.third.kill()
        self.third.wipe()
        self.third.start()
        self.expect_refused(self.third, "refused by the cluster: node3 has store ")
        self.assertIn("Start it with its original folders", self.third.log())

    def test_a_founder_that_meets_the_data_of_another_cluster_names_both_and_stops(self):
        self.nodes.members.remove(self.third)
        self.nodes.start()
        self.nodes.stop()
        theirs = founded_id(self.first)
        self.first.wipe()
        self.first.log_file.unlink()
        self.found()
        self.second.start()
        ours = founded_id(self.first)
        self.assertNotEqual(ours, theirs)
        self.expect_stop(self.first, f"node2 belongs to cluster {theirs}, node1 to cluster {ours}")

    def test_without_a_founder_the_status_and_the_log_name_the_cause(self):
        def states():
            return [line["status"] for line in self.nodes.json("cluster", "status")["nodes"]]
        self.start(self.first, self.second)
        await_log(self.first, "on every node that answers (no answer from node3)")
        self.assertEqual(states()[2], "Unreachable")
        self.start(self.third)
        cause = "raft.bootstrap is false on every node, so none founds the cluster"
        for node in self.nodes.nodes:
            await_log(node, cause)
        self.assertEqual(states(), ["Forming"] * 3)
        printed = self.nodes.attempt("--config", self.first.config_file, "cluster", "status")
        self.assertIn(cause, printed.stdout + printed.stderr)
        self.second.stop()
        self.start(self.second, bootstrap=True)
        self.nodes.wait_healthy(*self.nodes.nodes)


class RestoredTest(NodesTest):
    def setUp(self):
        super().setUp()
        self.first.restore(SNAPSHOT)

    def join_empty(self):
        for node in (self.second, self.third):
            if (node.home / "data").exists():
                node.wipe()
            self.start(node)

    def expect_restored_graph(self):
        self.nodes.wait_healthy(*self.nodes.nodes)
        self.assertIn("Bern", self.nodes.cli("query", "MATCH (c:City) RETURN c.name",
                                             at=self.third.client))

    def test_the_restored_node_founds_when_all_start_together(self):
        self.start(self.first, bootstrap=True)
        await_log(self.first, "listening for clients")
        self.start(self.second, self.third, bootstrap=True)
        for node in (self.second, self.third):
            self.expect_stop(node, "raft.bootstrap")
            self.assertNotIn("founding cluster", node.log())
        self.start(self.second, self.third)
        self.expect_restored_graph()

    def test_an_empty_cluster_that_is_still_forming_gives_way(self):
        self.start(self.third, bootstrap=True)
        await_log(self.third, "founding cluster")
        self.start(self.first, bootstrap=True)
        self.expect_stop(self.third, EMPTY_BOTH + "node3")
        await_log(self.first, "founding cluster")
        # Clearing raft.bootstrap alone is not enough, and it must not stop the restored node.
        self.start(self.third)
        self.expect_stop(self.third, "keep the cluster that holds your data")
        self.join_empty()
        self.expect_restored_graph()

    def test_a_cluster_that_may_have_writes_is_left_to_the_operator(self):
        self.start(self.second)
        self.start(self.third, bootstrap=True)
        for node in (self.second, self.third):
            await_log(node, "server: ready")
        self.start(self.first, bootstrap=True)
        self.expect_stop(self.first, "storage.data_dir on every node except node1")
        for node in (self.second, self.third):
            node.stop()
        self.first.start()
        self.join_empty()
        self.expect_restored_graph()

    def test_a_second_restored_node_is_told_to_join_empty(self):
        self.second.restore(SNAPSHOT)
        self.start(self.first, bootstrap=True)
        await_log(self.first, "founding cluster")
        self.start(self.second, bootstrap=True)
        self.expect_stop(self.second, EMPTY_BOTH + "node2")
        self.join_empty()
        self.expect_restored_graph()


if __name__ == "__main__":
    main()
