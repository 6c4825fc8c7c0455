#!/usr/bin/env python3
"""Reports from the read cache on three nodes, one of them down. The clients are in reports.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main
from prod.testing.launcher.nodes import eventually


class ReportsTest(DriverTestCase):
    script = "reports.mjs"

    def test_with_a_node_down(self):
        cluster = self.with_bolt()
        cluster.start()
        urls = [f"bolt://{node.bolt}" for node in cluster.nodes]
        self.end(self.begin(DRIVERS[-1], "create", *urls))
        self.end(self.begin(DRIVERS[-1], "besideWrites", *urls))
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        for case in ("besideWrites", "readThenWrite"):
            with self.subTest(case=case):
                self.end(self.begin(DRIVERS[-1], case, *urls[:2]))

    def test_beyond_memory(self):
        cluster = self.with_bolt(more=lambda _: {
            "query": {"read_cache": "256KiB", "statement_memory": "4MiB"},
            "storage": {"node_cache": "0B"}})
        cluster.start()
        urls = [f"bolt://{node.bolt}" for node in cluster.nodes]
        for case in ("create", "createOrders", "besideOrders"):
            self.end(self.begin(DRIVERS[-1], case, *urls))
        self.assertIn("MiB on disk", cluster.nodes[0].log())
        cluster.nodes[2].kill()
        for node in cluster.nodes[:2]:
            file = node.home / "data/read-cache"
            eventually("the cache is saved", file.exists)
            file.write_bytes(b"damaged" * 100_000)
        cluster.nodes[0].kill()
        cluster.nodes[0].start()
        eventually("two nodes serve", lambda: cluster.cli("exec", "CREATE (:Marker)"))
        for case in ("besideOrders", "besideWrites"):
            self.end(self.begin(DRIVERS[-1], case, *urls[:2]))

    def test_an_import_is_seen(self):
        folder = self.folder()
        old, new = self.cluster(1), self.cluster(1)
        old.start()
        new.start()
        old.cli("exec", "UNWIND range(1, 2000) AS i CREATE (:N {i: i})-[:R]->(:M)")
        old.cli("snapshot", "create", folder / "base")
        new.cli("readonly", "enable")
        new.cli("import", folder / "base")
        report = "MATCH (n:N)-[:R]->(:M) RETURN sum(n.i)"
        eventually("the cache is used",
                   lambda: "CachedScan" in new.cli("query", "PROFILE " + report))
        self.assertEqual(new.value(report), 2001000)
        old.cli("exec", "MATCH (n:N) WHERE n.i > 3 DETACH DELETE n")
        old.cli("snapshot", "create", "--incremental", folder / "delta", "--base", folder / "base")
        new.cli("import", folder / "delta")
        self.assertEqual(new.value(report), 6)


if __name__ == "__main__":
    main(at_once=1)
