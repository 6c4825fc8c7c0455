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

    def test_the_statement_decides_whether_a_shifted_read_is_compared(self):
        old, new = self.cluster(size=1), self.cluster()
        old.start()
        new.start()
        old.cli("exec", "CREATE (:P {brand: 'rand', updated: '2024-02-29'})")
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        new.cli("migrate", "shift-reads", 100, "--compare-one-in=1")

        def counts():
            status = new.json("migrate", "status")
            return status["reads_compared"], status["reads_not_compared"]

        # A read that the primary answers is not counted, so each is repeated until one is.
        def read_until(values, counted):
            def holds():
                new.rows(f"MATCH (p:P) RETURN {values}")
                return counts()[counted] > 0
            eventually("a read is counted", holds)

        read_until("p.brand, date(p.updated), 'limit' AS sum", 0)
        self.assertEqual(counts()[1], 0)
        read_until("rand()", 1)


if __name__ == "__main__":
    main()
