#!/usr/bin/env python3
"""The backlog of garbage on running nodes. The campaign `steady` watches it being removed."""

import re

from cluster import ClusterTest, eventually, get, main


def values(cluster, name, labels=""):
    """The values of a metric on all running nodes."""
    return [float(value) for node in cluster.nodes if node.running() for value in re.findall(
        rf"^graphdb_collection_{name}\{{.*{labels}.*\}} (\S+)$", get(node, "/metrics")[1], re.M)]


class CollectionTest(ClusterTest):
    def test_the_backlog_counts_updates_and_survives_a_node(self):
        cluster = self.cluster()
        cluster.more = lambda node: {"txn": {"version_retention": "1h"}}
        cluster.start()
        eventually("the shards have their version",
                   lambda: cluster.json("cluster", "status")["cluster_version"] >= 10)
        writer = self.writer(cluster)  # It only creates.
        cluster.cli("exec", "UNWIND range(1, 300) AS i CREATE (:Job {i: i})")
        cluster.cli("exec", "MATCH (j:Job) SET j.done = true")
        eventually("the updates are counted", lambda: sum(values(cluster, "backlog")) >= 300)
        cluster.nodes[0].kill()
        eventually("the new leaders report the backlog and why it waits",
                   lambda: sum(values(cluster, "backlog")) >= 300
                   and sum(values(cluster, "waiting", 'cause="retention"')) == 3
                   and sum(age > 0 for age in values(cluster, "age_seconds")) == 3)
        self.assertEqual(sum(values(cluster, "versions_total")), 0)
        writer.finish(self)


if __name__ == "__main__":
    main()
