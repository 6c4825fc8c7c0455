#!/usr/bin/env python3
"""Procedures under contention on three nodes, one of them down, and their limits.

The clients are in procedures.mjs.
"""

from driver_test_case import DRIVERS, DriverTestCase, main


class ProceduresTest(DriverTestCase):
    script = "procedures.mjs"

    def drive(self, case, *nodes):
        with self.subTest(case=case):
            self.end(self.begin(DRIVERS[-1], case, *(f"bolt://{node.bolt}" for node in nodes)))

    def test_with_a_node_down(self):
        cluster = self.with_bolt()
        cluster.start()
        cluster.cli("exec", "CREATE CONSTRAINT FOR (t:Tag) REQUIRE t.name IS UNIQUE")
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        for case in ("merges", "batches", "transactions", "options", "schema"):
            self.drive(case, *cluster.nodes[:2])

    def test_roles_budgets_and_timeouts(self):
        cluster = self.with_bolt(1, lambda node: {"query": {"memory_budget": "16MiB"}})
        cluster.start()
        self.drive("limits", *cluster.nodes)
        add = ("user", "add", "--password-stdin", "--role")
        cluster.cli(*add, "admin", "ada", stdin="a password")
        for name, role in (("bo", "reader"), ("cy", "writer")):
            cluster.cli(*add, role, name, stdin="a password", GRAPHDB_USER="ada",
                        GRAPHDB_PASSWORD="a password")
        self.drive("roles", *cluster.nodes)


if __name__ == "__main__":
    main()
