#!/usr/bin/env python3
"""Nodes with the threads of a large machine, whatever the cores of this one."""

import re
from pathlib import Path

from cluster import ClusterTest, eventually, get, main

NETWORK_THREADS = {"graphdb-receive", "graphdb-clients", "graphdb-peers"}


def thread_names(node):
    names = set()
    for thread in Path(f"/proc/{node.pid()}/task").iterdir():
        try:
            names.add((thread / "comm").read_text().strip())
        except (FileNotFoundError, ProcessLookupError):
            continue  # The thread has ended.
    return names


class CoresTest(ClusterTest):
    def test_writes_survive_a_kill_and_a_drain_with_network_threads(self):
        cluster = self.cluster()
        first, second, small = cluster.nodes
        certs = cluster.folder / "certs"
        cluster.cli("cert", "ca", "--dir", certs)
        for node in cluster.nodes:
            cluster.cli("cert", "node", node.name, "--host", node.host, "--dir", certs)
        cluster.more = lambda node: {
            "node": {"processors": 2 if node is small else 8},
            "raft": {"tls": {"enabled": True, "cert_file": f"{certs}/{node.name}.crt",
                             "key_file": f"{certs}/{node.name}.key", "ca_file": f"{certs}/ca.crt"}}}
        cluster.start()
        self.assertLessEqual(NETWORK_THREADS, thread_names(first))
        self.assertEqual(NETWORK_THREADS & thread_names(small), set())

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
        self.assertGreater(float(metrics["process_cpu_seconds_total"]),
                           float(metrics["graphdb_loop_cpu_seconds_total"]))


if __name__ == "__main__":
    main()
