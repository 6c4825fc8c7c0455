#!/usr/bin/env python3
"""Large messages, large results and many indexes. The clients are in limits.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main
from cluster import PROXY
from prod.testing.launcher.nodes import eventually, free_address, is_listening


class LimitsTest(DriverTestCase):
    script = "limits.mjs"

    def start(self, **query):
        cluster = self.with_bolt(size=1, more=lambda node: {"query": query} if query else {})
        cluster.start()
        eventually("the newest cluster version", lambda: self.returns_a_large_result(cluster))
        return cluster, f"bolt://{cluster.nodes[0].bolt}"

    @staticmethod
    def returns_a_large_result(cluster):
        return cluster.attempt("exec", "CREATE () RETURN range(1, 300000)").returncode == 0

    def test_embeddings_are_stored_and_returned_also_through_the_write_proxy(self):
        cluster, url = self.start(memory_budget="2GiB")
        bolt = free_address()
        self.spawn(PROXY, "--listen", free_address(), "--bolt-listen", bolt,
                   "--primary", cluster.addresses(), "--shadow", free_address())
        eventually("the proxy listens", lambda: is_listening(bolt))
        self.end(self.begin(DRIVERS[-1], "embeddings", url, f"bolt://{bolt}"))

    def test_large_messages_share_the_memory_budget(self):
        _, url = self.start(memory_budget="96MiB")
        self.end(self.begin(DRIVERS[-1], "crowded", url))

    def test_many_indexes_survive_a_restart_and_a_restore(self):
        cluster, url = self.start()
        self.end(self.begin(DRIVERS[-1], "indexes", url))
        cluster.stop()
        cluster.start()
        snapshot = self.folder() / "graph.snapshot"
        cluster.cli("snapshot", "create", snapshot)
        restored = self.cluster(size=1)
        restored.configure(restored.nodes[0])
        restored.nodes[0].restore(snapshot)
        restored.start()
        for each in (cluster, restored):
            each.cli("exec", "DROP CONSTRAINT one")
            each.cli("exec", "CREATE (:L7 {id: 1, name: 'a'})")
            self.assertEqual(len(each.rows("SHOW RANGE INDEXES")), 300)
            self.assertEqual(each.value("MATCH (n:L7 {id: 1}) RETURN count(n)"), 2)


if __name__ == "__main__":
    main()
