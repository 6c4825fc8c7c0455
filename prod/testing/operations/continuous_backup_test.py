#!/usr/bin/env python3
"""Continuous backup to a folder and to S3, and restores to a moment, on real nodes."""

import datetime
import json
import shutil
import time

from cluster import SERVER, ClusterTest, eventually, get, main
from prod.testing.launcher.nodes import attempt, retry
from s3_servers import SECRET, FaultyS3, Seaweed, s3_settings

FAST = ("--flush-every", "300ms")
LOGIN = {"GRAPHDB_USER": "ada", "GRAPHDB_PASSWORD": "secret"}


def now():
    """A time between the commits before and those after, with an offset from UTC."""
    time.sleep(0.01)
    zone = datetime.timezone(datetime.timedelta(hours=2))
    moment = datetime.datetime.now(zone).isoformat()
    time.sleep(0.01)
    return moment


def wait_current(cluster):
    return cluster.json("--timeout", 90, "backup", "status", "--wait-current")


def restore(copy, url, *flags):
    return attempt(SERVER, "restore", "--from", url, "--data-dir", copy.nodes[0].home / "data",
                   *flags)


class BackupTest(ClusterTest):
    def restored(self, url, *flags, size=1):
        copy = self.cluster(size)
        result = restore(copy, url, *flags)
        self.assertEqual(result.returncode, 0, result.stderr)
        return copy

    def refused_restore(self, status, text, url, *flags):
        copy = self.cluster(1)
        self.refused(restore(copy, url, *flags), status, text)
        copy.start()
        self.assertEqual(copy.value("MATCH (n) RETURN count(n)"), 0)
        copy.kill()

    def test_a_moment_is_restored_with_schema_and_users_after_the_leader_was_killed(self):
        cluster, url = self.cluster(), f"file://{self.folder()}/a backup"
        cluster.start()
        cluster.cli("exec", "UNWIND range(1, 3000) AS i CREATE (:Old {i: i})-[:R]->(:Old)")
        cluster.cli("backup", "start", "--to", url, "--full-every", "4s", *FAST)
        wait_current(cluster)
        cluster.cli("exec", "CREATE CONSTRAINT once FOR (o:Old) REQUIRE o.i IS UNIQUE")
        cluster.cli("user", "add", "ada", "--role", "admin", "--password-stdin", stdin="secret")
        cluster.env.update(LOGIN)
        cluster.nodes[0].kill()
        survivors = cluster.addresses()
        writer = self.writer(cluster, survivors)
        time.sleep(2)
        writer.finish(self)
        before, moment = cluster.json("stats"), now()
        rows = "MATCH (a)-[r]->(b) RETURN id(r) AS id, a, r, b ORDER BY id"
        content = cluster.rows(rows)
        cluster.cli("exec", "MATCH (n) DETACH DELETE n")
        cluster.cli("exec", "DROP CONSTRAINT once")
        cluster.cli("user", "add", "eve", "--role", "admin", "--password-stdin", stdin="secret")
        self.assertEqual(wait_current(cluster)["gaps"], 0)
        self.assertEqual(cluster.json("backup", "verify")["problems"], [])
        self.assertNotIn("a backup", get(cluster.nodes[1], "/")[1])
        self.assertIn("graphdb_backup_age_seconds", get(cluster.nodes[1], "/metrics")[1])
        cluster.cli("backup", "stop")
        self.refused(cluster.attempt("backup", "status", "--wait-current"), 1, "no backup")
        cluster.kill()

        for at, size in ((moment, 3), (before["timestamp"], 1)):
            copy = self.restored(url, "--at", at, size=size)
            copy.env.update(LOGIN)
            copy.start()
            self.assertEqual(copy.rows(rows), content)
            self.assertEqual([user["name"] for user in copy.json("user", "list")["users"]], ["ada"])
            eventually("the constraint holds",
                       lambda: "once" in copy.cli("query", "SHOW CONSTRAINTS"))
            self.assertEqual(copy.attempt("exec", "CREATE (:Old {i: 7})").returncode, 1)
            copy.cli("exec", "CREATE ()-[:R]->()")
            self.assertEqual(len(copy.rows(rows)), len(content) + 1)
            copy.kill()
        self.assertIn("restored 0 nodes", restore(self.cluster(1), url).stdout)

    def test_a_missing_damaged_or_foreign_piece_is_named(self):
        cluster, target = self.cluster(1), self.folder() / "target"
        cluster.start()
        cluster.cli("backup", "start", "--to", f"file:{target}", *FAST)
        for _ in range(4):
            wait_current(cluster)
            cluster.cli("exec", "CREATE ()")
        wait_current(cluster)
        cluster.cli("backup", "stop")
        piece, other = sorted(target.glob("*/*/log-*"))[-2:]
        intact = piece.read_bytes()
        for content, text in ((intact[:-3], piece.name), (other.read_bytes(), "does not belong"),
                              (None, "missing")):
            piece.unlink()
            if content:
                piece.write_bytes(content)
            self.refused_restore(1, text, f"file:{target}")
            for flags in ((), ("--from", f"file:{target}")):
                result = cluster.attempt("backup", "verify", *flags)
                self.assertEqual(result.returncode, 1)
                self.assertIn(text, result.stdout)
        piece.write_bytes(intact)
        self.refused_restore(2, "2001-01-01", f"file:{target}", "--at", "2001-01-01T00:00:00Z")
        for flags in (("--at", "yesterday"), ("--at", "")):
            self.refused(restore(self.cluster(1), f"file:{target}", *flags), 2, "--at")
        self.refused(cluster.attempt("backup", "start", "--to", "/mnt/x"), 1, "file:///")
        self.refused(cluster.attempt("backup", "start", "--to", "s3://a:b@c/d"), 2, "credentials")
        self.refused(cluster.attempt("backup", "start", "--to", "file:/x", "--keep", "7"), 2, "7d")

    def test_pruning_keeps_the_period(self):
        cluster, url = self.cluster(1), f"file:{self.folder()}"
        cluster.start()
        cluster.cli("backup", "start", "--to", url, "--full-every", "1s", "--keep", "3s", *FAST)
        first = wait_current(cluster)["last_full"]["timestamp"]
        eventually("the first snapshot is pruned", lambda: first < cluster.json(
            "backup", "list")["ranges"][0]["first"]["timestamp"])
        cluster.cli("backup", "stop")
        kept, *later = cluster.json("backup", "verify")["ranges"]
        # The stop may come between a full snapshot and the flush of the log that leads to it.
        for snapshot in later:
            self.assertEqual(snapshot["first"], snapshot["last"])
            self.assertGreater(snapshot["first"]["timestamp"], kept["last"]["timestamp"])
        begin, end = (datetime.datetime.fromisoformat(kept[key]["time"])
                      for key in ("first", "last"))
        self.assertGreater((end - begin).total_seconds(), 2)

    def test_a_target_that_is_down_full_or_silent_does_not_stop_writes(self):
        server, cluster = FaultyS3(), self.cluster()
        self.addCleanup(server.stop)
        cluster.more = lambda node: {"backup": {"s3": s3_settings(cluster.folder, server.address)}}
        cluster.start()
        server.status = 403
        self.refused(cluster.attempt("backup", "start", "--to", "s3://b/p"), 1, "status 403")
        server.status = 200
        cluster.cli("backup", "start", "--to", "s3://b/p", *FAST)
        wait_current(cluster)
        writer = self.writer(cluster, cluster.nodes[1].client)
        for server.status in (503, 507):
            eventually("the status names the problem",
                       lambda: str(server.status) in cluster.json("backup", "status")["problem"])
        eventually("the metric says so",
                   lambda: "graphdb_backup_failing 1" in get(cluster.nodes[2], "/metrics")[1])
        server.awake.clear()
        self.refused(cluster.attempt("--timeout", 3, "backup", "status", "--wait-current"), 3,
                     "not current")
        writer.finish(self)
        cluster.nodes[0].stop()  # with a request that is never answered
        server.status = 200
        server.awake.set()
        self.assertEqual(wait_current(cluster)["gaps"], 0)
        copy = self.restored("s3://b/p", "--config", cluster.nodes[0].config_file)
        copy.start()
        self.assertEqual(copy.value("MATCH (w:W) RETURN count(w)"), len(writer.acknowledged))

    def test_an_encrypted_backup_needs_its_keys(self):
        cluster, target = self.cluster(1), self.folder()
        keys, url = cluster.folder / "keys", f"file:{target}"
        keys.write_text("1" * 64)
        cluster.more = lambda node: {"backup": {"key_file": str(keys)}}
        cluster.start()
        cluster.cli("backup", "start", "--to", url, *FAST)
        self.assertTrue(wait_current(cluster)["encrypted"])
        old_keys = shutil.copy(keys, cluster.folder / "old")
        keys.write_text("2" * 64 + "\n" + "1" * 64)
        cluster.cli("exec", "CREATE ()")
        wait_current(cluster)
        cluster.cli("backup", "stop")
        self.assertEqual({file.read_bytes()[:8] for file in target.glob("*/*/*")}, {b"GDBCRYPT"})
        self.refused_restore(2, "no key was given", url)
        self.refused_restore(2, "a key that is not in", url, "--key-file", old_keys)
        self.assertIn("restored 1 node ", restore(self.cluster(1), url, "--key-file", keys).stdout)

    def test_seaweedfs(self):
        if Seaweed.program() is None:
            self.skipTest("skipped: `weed` of SeaweedFS is not installed")
        server, cluster, url = Seaweed(self.folder()), self.cluster(), "s3://bucket/a/graph"
        self.addCleanup(server.stop)
        cluster.more = lambda node: {"backup": {"s3": s3_settings(cluster.folder, server.address)}}
        cluster.start()
        # Random text does not compress, so the snapshot has several large parts.
        for _ in range(4):
            cluster.cli("exec", "UNWIND range(1, 1000) AS i "
                                "CREATE ({ids: [j IN range(1, 100) | randomUUID()]})")
        retry(90, lambda: cluster.cli("backup", "start", "--to", url, *FAST))
        first = wait_current(cluster)["last_full"]["timestamp"]
        self.writer(cluster).finish(self)
        cluster.cli("backup", "start", "--to", url, "--full-every", "5s", "--keep", "1s")
        eventually("the first snapshot is pruned", lambda: first < cluster.json(
            "backup", "list")["ranges"][0]["first"]["timestamp"])
        wait_current(cluster)
        self.assertEqual(cluster.json("backup", "verify")["problems"], [])
        cluster.cli("backup", "stop")
        environment = {"AWS_ACCESS_KEY_ID": "graphdb-test", "AWS_SECRET_ACCESS_KEY": SECRET,
                       "AWS_ENDPOINT_URL": f"http://{server.address}"}
        command = (SERVER, "restore", "--from", url, "--data-dir", self.folder() / "data")
        self.refused(attempt(*command, **{**environment, "AWS_SECRET_ACCESS_KEY": "wrong"}), 1,
                     "SignatureDoesNotMatch")
        self.assertIn(cluster.digest()["digest"], attempt(*command, **environment).stdout)
        self.assertNotIn(SECRET, json.dumps([node.log() for node in cluster.nodes]))


if __name__ == "__main__":
    main()
