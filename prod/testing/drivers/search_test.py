#!/usr/bin/env python3
"""Every kind of index and constraint on three nodes, with one down, and in copies of the graph.

The clients are in search.mjs.
"""

from driver_test_case import DRIVERS, DriverTestCase, main

DEFINITIONS = ("SHOW INDEXES YIELD createStatement", "SHOW CONSTRAINTS YIELD createStatement")
RANKED = ("CALL db.index.fulltext.queryNodes('words', 'w1 w2~1 \"w3 w4\"') YIELD node, score "
          "RETURN node.n, score")


class SearchTest(DriverTestCase):
    script = "search.mjs"

    def drive(self, case, *nodes):
        with self.subTest(case=case):
            self.end(self.begin(DRIVERS[-1], case, *(f"bolt://{node.bolt}" for node in nodes)))

    def test_with_a_node_down_and_in_copies(self):
        cluster = self.with_bolt()
        cluster.start()
        self.drive("load", *cluster.nodes)
        self.drive("compare", *cluster.nodes)
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        for case in ("contend", "transactions", "compare"):
            self.drive(case, *cluster.nodes[:2])

        file = cluster.folder / "backup.jsonl"
        cluster.cli("snapshot", "create", file)
        self.assertIn('"required_features":["index_kinds"]', file.read_text().splitlines()[0])
        restored, imported = self.with_bolt(1), self.with_bolt(1)
        restored.shards = 1
        restored.nodes[0].restore(file)
        restored.start()
        imported.start()
        imported.cli("import", "--format=jsonl", file)
        for copy in (restored, imported):
            for query in (*DEFINITIONS, RANKED):
                self.assertEqual(copy.rows(query), cluster.rows(query))
            self.drive("compare", *copy.nodes)


if __name__ == "__main__":
    main()
