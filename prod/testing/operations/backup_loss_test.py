#!/usr/bin/env python3
"""A backup on real nodes says when it cannot be restored, has ended or lacks a right, and heals."""

import datetime
import json
import re
import threading
import time

from cluster import SERVER, ClusterTest, eventually, get, main
from prod.testing.launcher.nodes import attempt
from s3_servers import FaultyS3, s3_settings

FAST = ("--flush-every", "250ms")


def status(cluster):
    return cluster.json("backup", "status")


def wait_current(cluster):
    return cluster.json("--timeout", 90, "backup", "status", "--wait-current")


def metric(node, name):
    found = re.search(rf"^graphdb_backup_{name} (\S+)", get(node, "/metrics")[1], re.M)
    return float(found[1]) if found else None


def intercept(server, refusal):
    """`refusal(method, path)` returns the status of an error, or None to serve the request."""
    base = server.RequestHandlerClass

    def serve(handler):
        code = refusal(handler.command, handler.path)
        if code is None:
            return getattr(base, "do_" + handler.command)(handler)
        handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
        return handler.answer(code, b"<Error><Code>Injected</Code></Error>")

    server.RequestHandlerClass = type("Handler", (base,), {
        "do_GET": serve, "do_PUT": serve, "do_DELETE": serve})


class BackupLossTest(ClusterTest):
    def restore(self, url, *flags):
        return attempt(SERVER, "restore", "--from", url, "--data-dir", self.folder() / "data",
                       *flags)

    def restores(self, nodes, url, *flags):
        result = self.restore(url, *flags)
        self.assertRegex(result.stdout, rf"restored {nodes} nodes? and", result.stderr)
        return result

    def test_lost_snapshots_are_noticed_and_replaced_with_a_node_down(self):
        cluster, target = self.cluster(), self.folder()
        url = f"file:{target}"
        cluster.start()
        cluster.cli("backup", "start", "--to", url, *FAST)
        first = wait_current(cluster)
        cluster.nodes[0].kill()
        writer = self.writer(cluster, cluster.addresses())
        for file in target.glob("*/*/full-*"):
            file.unlink()
        eventually("the loss is noticed", lambda: status(cluster)["losses"] == 1)
        writer.finish(self)
        healed = wait_current(cluster)
        self.assertIn("is missing", healed["last_loss"])
        self.assertGreater(healed["oldest"]["timestamp"], first["newest"]["timestamp"])
        self.restores(2 * len(writer.acknowledged), url)
        self.assertIn("has lost part", cluster.nodes[1].log() + cluster.nodes[2].log())
        eventually("the metric counts it", lambda: metric(cluster.nodes[1], "losses_total") == 1)
        cluster.cli("backup", "stop")
        eventually("the metric says so", lambda: metric(cluster.nodes[1], "running") == 0)

    def test_verify_and_start_record_a_loss_and_now_takes_a_snapshot(self):
        cluster, target = self.cluster(1), self.folder()
        url = f"file:{target}"
        cluster.start()
        self.refused(cluster.attempt("backup", "now"), 1, "no backup is running")
        cluster.cli("exec", "CREATE ()")
        cluster.cli("backup", "start", "--to", url, *FAST)
        first = wait_current(cluster)["last_full"]["timestamp"]
        second = cluster.json("backup", "now", "--wait")["last_full"]["timestamp"]
        self.assertGreater(second, first)
        cluster.cli("backup", "stop")

        [file] = target.glob(f"*/*/full-*-{second:020}-*")
        file.write_bytes(file.read_bytes()[:-1])
        self.assertEqual(cluster.attempt("backup", "verify").returncode, 1)
        left = status(cluster)
        self.assertEqual((left["losses"], left["oldest"]["timestamp"]), (1, first))
        self.assertLess(left["newest"]["timestamp"], second)
        self.restores(1, url, "--at", left["newest"]["timestamp"])

        for file in target.glob("*/*/full-*"):
            file.unlink()
        self.assertEqual(cluster.json("backup", "start", "--to", url, *FAST)["losses"], 2)
        self.assertEqual(wait_current(cluster)["state"], "running")
        self.restores(1, url)
        listed = self.restore(url, "--at", "2001-01-01T00:00:00Z").stderr
        self.assertIn("can be restored:\n  20", listed)

    def test_the_history_from_before_a_restore_can_be_removed(self):
        old, new, target = self.cluster(1), self.cluster(1), self.folder()
        url = f"file:{target}"
        old.start()
        old.cli("exec", "CREATE ()")
        old.cli("backup", "start", "--to", url, *FAST)
        earlier = wait_current(old)["history"]
        old.kill()
        attempt(SERVER, "restore", "--from", url, "--data-dir", new.nodes[0].home / "data")
        new.start()
        forget = ("backup", "forget", "--history")
        self.refused(new.attempt(*forget, earlier, "--yes"), 1, "backup start")
        new.cli("backup", "start", "--to", url, *FAST)
        own = wait_current(new)["history"]
        self.refused(new.attempt(*forget, own, "--yes"), 1, "belongs to this backup")
        self.refused(new.attempt(*forget, "", "--yes"), 2, "--history")
        self.assertIn("nothing was changed", new.cli(*forget, earlier))
        self.refused(self.restore(url), 2, "several histories")
        new.cli(*forget, earlier, "--yes")
        self.assertFalse((target / earlier).exists())
        self.restores(1, url)

    def test_missing_rights_a_hot_name_and_an_outage(self):
        server, cluster, url = FaultyS3(), self.cluster(), "s3://b/p"
        self.addCleanup(server.stop)
        settings = {"backup": {"s3": s3_settings(cluster.folder, server.address)}}
        cluster.more = lambda node: settings
        cluster.start()
        puts, limited, down = [], threading.Event(), threading.Event()

        def refusal(method, path):
            if method == "PUT":
                puts.append(path)
            if limited.is_set() and (method == "DELETE" or "?" in path):
                return 403
            return 503 if down.is_set() and "/full-" in path and "?" not in path else None

        intercept(server, refusal)
        limited.set()
        started = cluster.attempt("backup", "start", "--to", url, *FAST)
        self.assertEqual(started.returncode, 0, started.stderr)
        self.assertRegex(started.stderr, r"(?s)warning: node\d cannot list.*cannot delete")
        self.assertEqual(len(wait_current(cluster)["warnings"]), 2)
        self.assertEqual(len(puts), len(set(puts)), "a name was written twice")
        probing_nodes = [path.split("-")[-2] for path in puts if "/target-probe-" in path]
        self.assertEqual(sorted(probing_nodes), ["0", "1", "2"])
        eventually("the metric says so", lambda: metric(cluster.nodes[1], "missing_rights") == 2)
        limited.clear()
        cluster.cli("exec", "CREATE ()")
        eventually("the warnings end", lambda: status(cluster)["warnings"] == [])
        wait_current(cluster)
        cluster.kill()

        config = cluster.folder / "only-backup.yaml"
        config.write_text(json.dumps(settings))
        down.set()
        threading.Timer(2, down.clear).start()
        self.restores(1, url, "--config", config)

    def test_a_migration_warns_and_the_backup_of_the_cluster_waits(self):
        old, new = self.cluster(1), self.cluster()
        old_url, new_url = f"file:{self.folder()}", f"file:{self.folder()}"
        old.start()
        new.start()
        old.cli("exec", "UNWIND range(1, 10) AS i CREATE ()")
        old.cli("backup", "start", "--to", old_url, *FAST)
        new.cli("backup", "start", "--to", new_url, *FAST)
        wait_current(new)
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        eventually("the backup waits", lambda: status(new)["state"] == "waiting")
        self.assertIn("not the primary", status(new)["waiting"])
        self.assertIn("follower of a live migration", self.restores(0, new_url).stderr)
        new.cli("backup", "stop")
        self.assertEqual(new.json("backup", "start", "--to", new_url, *FAST)["state"], "waiting")

        def warns(*words):
            result = new.attempt("migrate", *words)
            if words[0] != "postflight":
                self.assertEqual(result.returncode, 0, result.stderr)
            return "has no continuous backup" in result.stderr

        self.assertFalse(warns("cutover"))
        after = wait_current(new)
        self.assertEqual((after["state"], after["gaps"]), ("running", 0))
        self.assertNotIn("warning", self.restores(10, new_url).stderr)
        old.cli("backup", "stop")
        self.assertEqual(old.json("backup", "start", "--to", old_url, *FAST)["state"], "waiting")
        self.assertNotIn("has a gap", "".join(node.log() for node in new.nodes + old.nodes))

        old.cli("backup", "stop")
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        self.assertTrue(warns("rollback"))
        new.cli("backup", "stop")
        old.cli("backup", "start", "--to", old_url, *FAST)
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        self.assertTrue(warns("cutover", "--dry-run"))
        self.assertTrue(warns("cutover"))
        self.assertTrue(warns("postflight", "--observe", "1ms", "--skip", "writes"))
        self.assertTrue(warns("finalize"))

    def migration_with_backups(self):
        """Returns the source, the cluster and their targets. Neither backup flushes by itself."""
        old, new = self.cluster(1), self.cluster(1)
        targets = {side: self.folder() / "target" for side in (old, new)}
        old.start()
        new.start()
        eventually("a recent cluster version", lambda: all(
            side.json("cluster", "status")["cluster_version"] >= 10 for side in (old, new)))
        # The shards of a new cluster gain four versions a second, and no command shows theirs.
        time.sleep(3)
        new.cli("migrate", "start", "--source", old.addresses())
        for side, target in targets.items():
            side.cli("backup", "start", "--to", f"file:{target}", "--flush-every", "1h")
        eventually("the source has a full snapshot", lambda: status(old)["newest"])
        return old, new, targets

    def test_every_commit_around_the_switches_is_in_one_of_the_backups(self):
        old, new, targets = self.migration_with_backups()
        commits = []

        def commit(side):
            at = side.json("exec", "CREATE ()")["timestamp"]
            time.sleep(0.01)
            commits.append((side, at, datetime.datetime.now(datetime.timezone.utc).isoformat()))
            time.sleep(0.01)

        def switch(command, primary, follower):
            new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
            commit(primary)
            new.cli("migrate", command)
            commit(follower)

        switch("cutover", old, new)
        # Without its marker, a target counts as not mounted.
        markers = [next(target.glob("target-*")) for target in targets.values()]
        for marker in markers:
            marker.rename(marker.with_suffix(".hidden"))
        switch("rollback", new, old)
        switch("cutover", old, new)
        # The time marks of the last second do not survive a crash.
        time.sleep(1.5)
        for side in (old, new):
            side.kill()
            side.start()
        finalized = new.attempt("migrate", "finalize")
        for marker in markers:
            marker.with_suffix(".hidden").rename(marker)
        new.cli("backup", "start", "--to", f"file:{targets[new]}", *FAST)
        wait_current(new)
        eventually("the source has stored everything", lambda: status(old)["state"] == "waiting")

        for count, (side, timestamp, moment) in enumerate(commits, 1):
            for at in (timestamp, moment):
                self.restores(count, f"file:{targets[side]}", "--at", at)
        self.assertEqual(finalized.returncode, 0)
        self.assertIn("keep the source running", finalized.stderr)
        for side in (old, new):
            self.assertEqual((status(side)["gaps"], status(side)["holes"]), (0, []))
            self.assertEqual(side.json("backup", "verify")["holes"], [])
        self.assertNotIn("backup", old.cli("hold", "list"))

        # Release cfc64e6 writes no such object.
        for note in targets[old].glob("*/switched-*"):
            note.unlink()
        self.assertIn("may be in neither backup",
                      old.cli("backup", "verify", "--from", f"file:{targets[old]}"))
        old.cli("backup", "start", "--to", f"file:{targets[old]}")
        self.assertIn("may be in neither backup", old.cli("backup", "status"))

    def test_a_forced_switch_is_reported_as_a_hole(self):
        old, new, targets = self.migration_with_backups()
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        migration = new.json("migrate", "cutover")["migration_id"]
        eventually("the source follows", lambda: status(old)["state"] == "waiting")
        new.kill()
        old.cli("readonly", "disable", "--arbiter-lost", "--migration-id", migration)
        at = old.json("exec", "CREATE ()")["timestamp"]
        old.cli("backup", "start", "--to", f"file:{targets[old]}", *FAST)
        wait_current(old)
        self.restores(1, f"file:{targets[old]}", "--at", at)
        for words in (("status",), ("verify",), ("verify", "--from", f"file:{targets[old]}")):
            [hole] = old.json("backup", *words)["holes"]
            self.assertIn("--arbiter-lost", hole)


if __name__ == "__main__":
    main()
