#!/usr/bin/env python3
"""Commands, error codes and limits of statements on real processes. commands.mjs is the client."""

from driver_test_case import DRIVERS, DriverTestCase, main
from prod.testing.launcher.nodes import eventually


class CommandsTest(DriverTestCase):
    script = "commands.mjs"

    def start(self, **config):
        cluster = self.with_bolt(size=1, more=lambda node: config)
        self.bolt = cluster.nodes[0].bolt
        cluster.start()
        return cluster

    def drive(self, case):
        with self.subTest(case=case):
            self.end(self.begin(DRIVERS[-1], case, f"bolt://{self.bolt}"))

    def test_commands(self):
        cluster = self.start()
        for case in ("system", "listings", "codes"):
            self.drive(case)
        self.refused(cluster.attempt("exec", "DROP INDEX nope"), 1, "index `nope` does not exist")
        cluster.cli("readonly", "enable")
        self.assertEqual(cluster.value("SHOW DEFAULT DATABASE YIELD access"), "read-only")
        cluster.cli("readonly", "disable")
        add = ("user", "add", "--password-stdin", "--role")
        cluster.cli(*add, "admin", "ada", stdin="a password")
        cluster.cli(*add, "reader", "bo", stdin="a password", GRAPHDB_USER="ada",
                    GRAPHDB_PASSWORD="a password")
        self.drive("users")
        self.drive("passwords")
        audit = str(cluster.nodes[0].audit())
        self.assertIn("set_password", audit)
        self.assertNotIn("the third", audit + cluster.nodes[0].log())

    def test_ids_clocks_and_schema_on_a_cluster_with_a_node_down(self):
        cluster = self.with_bolt()
        cluster.start()
        self.bolt = cluster.nodes[0].bolt
        for case in ("clocks", "wording"):
            self.drive(case)
        cluster.nodes[0].stop()
        self.bolt = cluster.nodes[1].bolt
        eventually("writes succeed", lambda: cluster.attempt("exec", "CREATE ()").returncode == 0)
        for case in ("relationshipIds", "pathSearches", "emptySchema"):
            self.drive(case)

    def test_an_index_on_long_values_is_awaited_and_changes_no_result(self):
        self.start()
        self.drive("largeIndex")

    def test_values_count_towards_the_budget(self):
        self.start(query={"memory_budget": "16MiB"})
        self.drive("memory")


if __name__ == "__main__":
    main()
