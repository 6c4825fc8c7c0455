#!/usr/bin/env python3
"""Commands, error codes and limits of statements on real processes. commands.mjs is the client."""

import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operations"))
from cluster import ClusterTest, main  # noqa: E402
from prod.testing.launcher.nodes import attempt, eventually, free_address  # noqa: E402


class CommandsTest(ClusterTest):
    def start(self, **config):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")
        cluster = self.cluster(size=1)
        self.bolt = free_address()
        cluster.more = lambda node: {"bolt": {"listen_addr": self.bolt}, **config}
        cluster.start()
        return cluster

    def drive(self, case):
        drivers = os.environ["GRAPHDB_DRIVERS"]
        with self.subTest(case=case):
            result = attempt(f"{drivers}/node", HERE / "commands.mjs", case, f"bolt://{self.bolt}",
                             GRAPHDB_DRIVERS=drivers)
            self.assertEqual(result.returncode, 0, result.stderr[:3000])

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
