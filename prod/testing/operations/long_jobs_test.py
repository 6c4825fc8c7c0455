#!/usr/bin/env python3
"""Very large statements, and batches, scans and a full backup on nodes that fail meanwhile."""

import re
import signal

from cluster import SERVER, ClusterTest, eventually, main
from prod.testing.launcher.cases import long_only
from prod.testing.launcher.nodes import attempt

ENDLESS = ("UNWIND range(1, 1000000000) AS i CALL (i) {{ CALL apoc.util.sleep(5) "
           "CREATE (:{label}) }} IN TRANSACTIONS OF 2 ROWS")


class LongJobsTest(ClusterTest):
    def await_progress(self, cluster):
        show = "SHOW TRANSACTIONS YIELD statusDetails"
        eventually("batches are listed", lambda: any(
            re.match(r"Committed: \d+ batches with", row[0]) for row in cluster.rows(show)))

    def check_errors(self, cluster):
        result = cluster.attempt("exec", "UNWIND [1, 2, 3, 4, 0] AS i CALL (i) "
                                         "{ CREATE (:F {x: 1 / i}) } IN TRANSACTIONS OF 2 ROWS")
        self.refused(result, 1, "graphdb-cli: Committed: 2 batches with 4 rows. line 1")

        result = cluster.attempt("--timeout", 2, "exec", ENDLESS.format(label="T"))
        report = re.search(r"graphdb-cli: Committed: (\d+) batch", result.stderr)
        self.assertIsNotNone(report, result.stderr)
        self.assertIn(cluster.value("MATCH (n:T) RETURN count(n)") - 2 * int(report[1]), (0, 2))
        self.assertEqual(result.returncode, 1)
        self.assertNotRegex(result.stderr, "majority|Nothing was changed")

        process = self.spawn_cli(cluster, cluster.nodes[0], "exec", ENDLESS.format(label="I"))
        eventually("batches commit", lambda: cluster.value("MATCH (n:I) RETURN count(n)") > 20)
        process.send_signal(signal.SIGINT)
        self.assertRegex(process.communicate()[1], "^graphdb-cli: Committed: .*interrupted")
        eventually("the statement ends", lambda: len(cluster.rows("SHOW TRANSACTIONS")) == 1)

    def test_batches_report_their_commits_and_survive_a_node(self):
        cluster = self.cluster()
        cluster.start()
        self.check_errors(cluster)
        cluster.cli("exec", "UNWIND range(1, 400) AS i CREATE (:L {visits: 0})")
        process = self.spawn_cli(cluster, cluster.nodes[0], "exec", (
            "MATCH (n:L) CALL (n) { CALL apoc.util.sleep(5) SET n.visits = n.visits + 1 } "
            "IN TRANSACTIONS OF 10 ROWS"))
        visited = "MATCH (n:L {visits: 1}) RETURN count(n)"
        eventually("batches commit", lambda: cluster.value(visited) > 0)
        cluster.nodes[1].kill()
        _, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertEqual(cluster.value(visited), 400)
        self.refused(cluster.attempt("stats", "--digest"), 3, "3 replicas could not be compared")

        process = self.spawn_cli(cluster, cluster.nodes[0], "exec", ENDLESS.format(label="P"))
        self.await_progress(cluster)

    @long_only
    def test_a_detach_delete_above_the_limit_names_a_statement_that_works(self):
        cluster = self.cluster(1)
        cluster.start()
        cluster.flags = ["--timeout", "600"]
        cluster.cli("exec", "CREATE (:Other)-[:T]->(:Other), (:Hub)")
        # This waits for the cluster version that large transactions need.
        cluster.cli("exec", "CREATE INDEX FOR (o:Other) ON (o.name)")
        for count in (250_000, 85_000):  # Each relationship has three keys.
            cluster.cli("exec", f"MATCH (h:Hub) UNWIND range(1, {count}) AS i "
                                "CREATE (h)-[:T]->(:Leaf)")
        detach = "MATCH (h:Hub) DETACH DELETE h"
        result = cluster.attempt("exec", detach)
        self.refused(result, 1, "txn.write_keys_max (1000000)")
        for _ in range(2):
            self.assertIn("relationships deleted: 1000",
                          cluster.cli("exec", result.stderr.split("`")[1]))
        self.assertIn("relationships deleted: 333000", cluster.cli("exec", detach))
        self.assertEqual(cluster.value("MATCH ()-[r]->() RETURN count(r)"), 1)
        self.assertEqual(cluster.value("MATCH (h:Hub) RETURN count(h)"), 0)

    def test_a_full_backup_continues_after_a_restart(self):
        cluster, target = self.cluster(1), self.folder() / "target"
        cluster.start()
        cluster.cli("exec", "UNWIND range(1, 100000) AS i CALL (i) { CREATE (:N {i: i}) } "
                            "IN TRANSACTIONS OF 20000 ROWS")
        cluster.cli("backup", "start", "--to", f"file:{target}", "--flush-every", "300ms")
        # The second part is written after the first one has its checkpoint.
        eventually("there are two parts", lambda: list(target.glob("*/*/full-*.00000002")))
        cluster.nodes[0].kill()
        manifest = next(target.glob("*/*/full-*.00000002")).with_suffix("")
        cluster.start()
        cluster.json("--timeout", 90, "backup", "status", "--wait-current")
        self.assertTrue(manifest.exists())
        restored = attempt(SERVER, "restore", "--from", f"file:{target}", "--data-dir",
                           self.folder() / "data")
        self.assertIn(cluster.digest()["digest"], restored.stdout, restored.stderr)


if __name__ == "__main__":
    main()
