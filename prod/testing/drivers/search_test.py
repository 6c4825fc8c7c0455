#!/usr/bin/env python3
"""Every kind of index and constraint on three nodes, with one down, and in copies of the graph.

The clients are in search.mjs.
"""

from driver_test_case import DRIVERS, DriverTestCase, main

DEFINITIONS = ("SHOW INDEXES YIELD createStatement, options",
               "SHOW CONSTRAINTS YIELD createStatement")
RANKED = ("CALL db.index.fulltext.queryNodes('words', 'w1 w2~1 \"w3 w4\"') YIELD node, score "
          "RETURN node.n, score")

# Only analyzer version 2 finds the first word, and both find the prefix.
GERMAN = {("first", "Mueller"): 0, ("first", "Mül*"): 1, ("newest", "Mueller"): 1,
          ("newest", "Mül*"): 1}


class SearchTest(DriverTestCase):
    script = "search.mjs"

    def drive(self, case, *nodes):
        with self.subTest(case=case):
            self.end(self.begin(DRIVERS[-1], case, *(f"bolt://{node.bolt}" for node in nodes)))

    def create_both_analyzer_versions(self, cluster):
        cluster.cli("exec", "CREATE (:first:newest {name: 'Müller'})")
        for name, more in (("first", ", `fulltext.analyzer_version`: 1"), ("newest", "")):
            cluster.cli("exec", f"CREATE FULLTEXT INDEX {name} FOR (n:{name}) ON EACH [n.name] "
                        f"OPTIONS {{indexConfig: {{`fulltext.analyzer`: 'german'{more}}}}}")

    def check_both_analyzer_versions(self, cluster):
        for (name, words), count in GERMAN.items():
            rows = cluster.rows(f"CALL db.index.fulltext.queryNodes('{name}', '{words}') "
                                "YIELD node RETURN node.name")
            self.assertEqual(rows, [["Müller"]] * count, (name, words))

    def test_with_a_node_down_and_in_copies(self):
        cluster = self.with_bolt()
        cluster.start()
        self.drive("load", *cluster.nodes)
        self.drive("compare", *cluster.nodes)
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        for case in ("contend", "transactions", "compare"):
            self.drive(case, *cluster.nodes[:2])

        self.create_both_analyzer_versions(cluster)
        self.check_both_analyzer_versions(cluster)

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
            self.check_both_analyzer_versions(copy)
            self.drive("compare", *copy.nodes)


if __name__ == "__main__":
    main()
