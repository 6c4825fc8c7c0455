#!/usr/bin/env python3
"""Unique keys and contention on three nodes, one of them down. The clients are in writes.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main


class WritesTest(DriverTestCase):
    script = "writes.mjs"

    def test_with_a_node_down(self):
        cluster = self.with_bolt()
        cluster.start()
        urls = [f"bolt://{node.bolt}" for node in cluster.nodes]
        self.end(self.begin(DRIVERS[-1], "keys", *urls))
        cluster.nodes[2].kill()
        cluster.cli("exec", "MATCH (u:User) DELETE u")
        for case in ("keys", "disjointWriters", "largeBesideSmall", "waitsAreShown",
                     "managedTakeTurns", "mergesWithoutAnIndex"):
            with self.subTest(case=case):
                self.end(self.begin(DRIVERS[-1], case, *urls[:2]))

    def test_constraints_checked_after_each_statement(self):
        cluster = self.with_bolt(more=lambda node: {"txn": {"check_constraints": "statement"}})
        cluster.start()
        urls = [f"bolt://{node.bolt}" for node in cluster.nodes]
        self.end(self.begin(DRIVERS[-1], "duplicatesFailTheirStatement", *urls))


if __name__ == "__main__":
    main()
