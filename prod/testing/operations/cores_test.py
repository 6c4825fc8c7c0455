#!/usr/bin/env python3
"""Nodes with the threads of a large machine, whatever the cores of this one."""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import ClusterTest, eventually, get, main

GATEWAY_THREAD = "graphdb-gateway"


def thread_names(node):
    names = []
    for thread in Path(f"/proc/{node.pid()}/task").iterdir():
        try:
            names.append((thread / "comm").read_text().strip())
        except (FileNotFoundError, ProcessLookupError):
            continue  # The thread has ended.
    return names


class CoresTest(ClusterTest):
    def test_writes_survive_a_kill_and_a_drain_with_gateway_loops(self):
        cluster = self.cluster()
        first, second, small = cluster.nodes
        certs = cluster.folder / "certs"
        cluster.cli("cert", "ca", "--dir", certs)
        for node in cluster.nodes:
            cluster.cli("cert", "node", node.name, "--host", node.host, "--dir", certs)
        cluster.more = lambda node: {
            "node": {"processors": 2 if node is small else 8},
            "raft": {"tls": {"enabled": True, "cert_file": f"{certs}/{node.name}.crt",
                             "key_file": f"{certs}/{node.name}.key", "ca_file": f"{certs}/ca.crt"}},
            "grpc": {"tls": {"enabled": True, "cert_file": f"{certs}/{node.name}.crt",
                             "key_file": f"{certs}/{node.name}.key"}}}
        cluster.env["GRAPHDB_CA_FILE"] = f"{certs}/ca.crt"
        cluster.start()
        self.assertEqual(thread_names(first).count(GATEWAY_THREAD), 4)
        self.assertNotIn(GATEWAY_THREAD, thread_names(small))

        writer = self.writer(cluster)
        eventually("writes have begun", lambda: writer.acknowledged)
        first.kill()
        cluster.cli("exec", "UNWIND range(1, 5000) AS i CREATE (:P {i: i})")
        first.start()
        cluster.wait_healthy(first)
        self.assertEqual(cluster.rows("MATCH (p:P) RETURN p.i AS i ORDER BY i", at=first.client),
                         [[i] for i in range(1, 5001)])
        second.stop()
        second.start()
        writer.finish(self)
        cluster.wait_healthy(second)
        self.assertEqual(cluster.digest()["nodes"], 5000 + 2 * len(writer.acknowledged))

        metrics = dict(re.findall(r"^(\w+) (\S+)$", get(first, "/metrics")[1], re.M))
        self.assertGreater(float(metrics["graphdb_loop_busy_seconds_total"]), 0)
        self.assertGreater(float(metrics["graphdb_loop_cpu_seconds_total"]), 0)
        self.assertEqual(metrics["graphdb_gateway_loops"], "4")
        self.assertGreater(float(metrics["graphdb_gateway_loops_cpu_seconds_total"]), 0)
        self.assertGreater(float(metrics["process_cpu_seconds_total"]),
                           float(metrics["graphdb_loop_cpu_seconds_total"]))

    def test_statements_on_all_loops_are_listed_counted_and_terminated(self):
        cluster = self.cluster(size=1)
        cluster.more = lambda node: {"node": {"gateway_loops": 3}}
        cluster.start()
        node = cluster.nodes[0]
        endless = "UNWIND range(1, 90000) AS a UNWIND range(1, 90000) AS b RETURN sum(a % b)"
        clients = [self.spawn_cli(cluster, node, "--timeout", "120", "exec", endless)
                   for _ in range(4)]
        show = "SHOW TRANSACTIONS YIELD transactionId, currentQuery AS q WHERE q STARTS WITH 'UNW'"
        eventually("all are listed", lambda: len(cluster.rows(show)) == len(clients))
        self.assertIn("graphdb_requests_running 4\n", get(node, "/metrics")[1])
        for name, _ in cluster.rows(show):
            cluster.cli("exec", f"TERMINATE TRANSACTION '{name}'")
        for client in clients:
            self.assertIn("TERMINATE", client.communicate()[1])

    def test_loops_share_the_logins_the_read_cache_and_the_temporary_files(self):
        cluster = self.cluster(size=1)
        cluster.more = lambda node: {"node": {"gateway_loops": 3},
                                     "query": {"statement_memory": "4MiB"}}
        cluster.start()
        cluster.cli("exec", "UNWIND range(1, 3000) AS i CREATE (:P {i: i})")
        for name, role in (("ada", "admin"), ("bob", "reader")):
            cluster.cli("user", "add", name, "--role", role, "--password-stdin", stdin=name)
            cluster.env.update(GRAPHDB_USER="ada", GRAPHDB_PASSWORD="ada")
        bob = {"GRAPHDB_USER": "bob", "GRAPHDB_PASSWORD": "bob"}
        spills = ("UNWIND range(1, 60000) AS i WITH toString(i) + 'padding of the key' AS key "
                  "ORDER BY key DESC RETURN count(DISTINCT key)")

        def work(number):
            cluster.cli("exec", f"CREATE INDEX FOR (n:L{number}) ON (n.p)")
            cluster.cli("exec", f"MATCH (p:P {{i: {number + 1}}}) SET p.seen = true")
            self.assertEqual(cluster.value("MATCH (p:P) RETURN sum(p.i)", **bob), 3000 * 3001 // 2)
            self.assertEqual(cluster.json("--timeout", 120, "query", spills)["rows"], [[60000]])
            self.refused(cluster.attempt("exec", "CREATE ()", **bob), 1, "has the role reader")
            self.refused(cluster.attempt("query", "RETURN 1", GRAPHDB_PASSWORD="old"), 1, "wrong")

        cluster.cli("query", "RETURN 1", **bob)
        self.refused(cluster.attempt("query", "RETURN 1", GRAPHDB_PASSWORD="old"), 1, "wrong")
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(work, range(6)))
        self.assertEqual(cluster.value("MATCH (p:P {seen: true}) RETURN count(p)"), 6)
        metrics = dict(re.findall(r"^(\w+) (\S+)$", get(cluster.nodes[0], "/metrics")[1], re.M))
        self.assertGreater(float(metrics["graphdb_read_cache_statements_total"]), 0)
        self.assertEqual(metrics["graphdb_statements_spilled_total"], "6")
        cluster.cli("user", "remove", "bob")
        for _ in range(3):  # once on each loop
            self.refused(cluster.attempt("query", "RETURN 1", **bob), 1, "wrong")


if __name__ == "__main__":
    main()
