#!/usr/bin/env python3
"""Rule L7 on a small tmpfs in a mount namespace of the test's own."""

import os
import subprocess
import sys

from cluster import ClusterTest, eventually, get, main


class FullDiskTest(ClusterTest):
    def on_small_disk(self, node):
        for name in ("data", "raft"):
            (node.home / name).mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=600m", "tmpfs", node.home / name],
                           check=True)

    def fill(self, node):
        """Takes all the space at once, as another program might."""
        path = node.home / "data" / "filler"
        disk = os.statvfs(path.parent)
        with open(path, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, (disk.f_bavail - 16) * disk.f_frsize)
        eventually("not ready", lambda: "the disk is full" in get(node, "/readyz")[1])
        self.assertEqual(get(node, "/readyz")[0], 503)
        return path

    def test_a_single_node_refuses_writes_and_serves_reads(self):
        cluster = self.cluster(size=1)
        node = cluster.nodes[0]
        self.on_small_disk(node)
        cluster.start()
        cluster.cli("exec", "CREATE (:A)")
        filler = self.fill(node)
        for _ in range(2):
            self.refused(cluster.attempt("exec", "CREATE (:A)"), 1, "disk is full")
            read = cluster.attempt("query", "LOAD CSV FROM 'file:///a.csv' AS row RETURN row")
            self.refused(read, 1, "LOAD CSV")
            self.assertEqual(cluster.value("MATCH (a:A) RETURN count(a)"), 1)
            self.assertIn("the disk is full", cluster.cli("cluster", "status"))
            node.kill()
            node.start()
            eventually("restarted", lambda: "the disk is full" in get(node, "/readyz")[1])
            self.assertEqual(cluster.value("MATCH (a:A) RETURN count(a)"), 1)
        filler.unlink()
        eventually("ready", lambda: get(node, "/readyz")[0] == 200)
        cluster.cli("exec", "CREATE (:A)")

    def test_a_cluster_writes_while_a_majority_has_room(self):
        cluster = self.cluster()
        for node in cluster.nodes[:2]:
            self.on_small_disk(node)
        cluster.start()
        writer = self.writer(cluster)
        fillers = [self.fill(cluster.nodes[0])]
        eventually("leads nothing",
                   lambda: cluster.json("cluster", "status")["nodes"][0]["shards"] == [])
        writer.finish(self)
        fillers.append(self.fill(cluster.nodes[1]))
        eventually("refuses", lambda: "disk is full" in cluster.attempt(
            "--timeout", 3, "exec", "CREATE (:A)").stderr)
        # A new leader has to commit an entry before it serves reads.
        cluster.nodes[2].stop()
        cluster.nodes[2].start()
        self.assertEqual(cluster.value("MATCH (w:W) RETURN count(w)"), len(writer.acknowledged))
        for filler in fillers:
            filler.unlink()
        cluster.wait_healthy()
        cluster.cli("exec", "CREATE (:A)")
        self.assertTrue(cluster.json("stats", "--digest")["replicas_equal"])


if __name__ == "__main__":
    if "IN_NAMESPACE" in os.environ:
        main()
    elif subprocess.run(["unshare", "-rm", "true"], check=False).returncode != 0:
        print("skipped: this machine does not allow a private tmpfs")
    else:
        os.execvpe("unshare", ["unshare", "-rm", *sys.argv], {**os.environ, "IN_NAMESPACE": "1"})
