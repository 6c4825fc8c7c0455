#!/usr/bin/env python3
"""The change feed across the switches of a live migration, through the write proxy."""

import json

from cluster import CLI, PROXY, ClusterTest, main
from prod.testing.launcher.nodes import eventually, free_address

LARGE = 12000


class FeedMigrationTest(ClusterTest):
    def start(self, *clusters):
        for cluster in clusters:
            cluster.start()
        eventually("the cluster version that continues the feed", lambda: all(
            cluster.json("cluster", "status")["cluster_version"] >= 10 for cluster in clusters))

    def changes(self, cluster, cursor):
        output = cluster.cli("--format", "jsonl", "changes", "--from", cursor, "--until-now")
        return [json.loads(line) for line in output.splitlines()]

    def switch(self, new, step):
        """Returns the warnings of the command."""
        results = []

        def succeeds():
            results.append(new.attempt("migrate", *step.split()))
            return results[-1].returncode == 0
        eventually(step, succeeds)
        return results[-1].stderr

    def test_a_consumer_notices_no_switch(self):
        old, new, proxy = self.cluster(1, shards=2), self.cluster(), free_address()
        self.start(old, new)
        self.spawn(PROXY, "--listen", proxy, "--primary", old.addresses(),
                   "--shadow", new.addresses())
        eventually("the proxy serves", lambda: old.attempt("stats", at=proxy).returncode == 0)
        self.changes(old, "now")
        file, errors = old.folder / "changes", old.folder / "errors"
        with open(file, "w") as output, open(errors, "w") as error_output:
            consumer = self.spawn(CLI, "--address", proxy, "--format", "jsonl", "changes",
                                  "--from", "oldest", stdout=output, stderr=error_output)

        def received():
            return [json.loads(line) for line in file.read_text().split("\n")[:-1]]

        def await_more():
            count = len(received())
            eventually("changes arrive", lambda: len(received()) >= count + 3)

        old.cli("exec", "CREATE (:Hub {name: 'h'})-[:SPOKE {w: 1}]->(:Rim)")
        writer = self.writer(new, proxy)
        await_more()
        before_the_copy = received()[0]["cursor"]
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        old.cli("exec", "CREATE (:Marker)")
        old.cli("exec", "MATCH (h:Hub) DETACH DELETE h")
        eventually("the deletion arrives", lambda: '"delete"' in file.read_text())
        await_more()
        deleted = next(i for i, one in enumerate(received())
                       if one["changes"][0]["operation"] == "delete")
        for step in ("cutover --dry-run", "cutover"):
            self.assertIn("continue on the cluster from timestamp", self.switch(new, step))
        await_more()
        self.refused(old.attempt("changes", "--until-now"), 1, "not the primary")
        self.refused(new.attempt("changes", "--from", before_the_copy), 1, "live migration")
        self.assertNotIn("change feed", self.switch(new, "rollback"))
        await_more()
        self.assertEqual(self.changes(old, before_the_copy)[:3], received()[1:4])
        self.switch(new, "cutover")
        await_more()
        new.cli("migrate", "finalize")
        old.kill()
        await_more()
        writer.finish(self)
        eventually("all arrive", lambda: len(received()) >= len(writer.acknowledged) + 3)
        feed = received()
        self.assertIsNone(consumer.poll())
        self.assertEqual(errors.read_text(), "")
        commits = [one["commit_timestamp"] for one in feed]
        self.assertEqual(commits, sorted(set(commits)))
        pairs = [one["changes"] for one in feed[1:deleted] + feed[deleted + 1:]
                 if one["changes"][0]["node"]["labels"] != ["Marker"]]
        self.assertEqual({len(changes) for changes in pairs}, {3})
        self.assertEqual([change["node"]["properties"]["n"] for changes in pairs
                          for change in changes[:2] if change["node"]["labels"] == ["W"]],
                         writer.acknowledged)
        hub, spoke = (change["before"] for change in feed[deleted]["changes"])
        self.assertEqual((hub["labels"], hub["properties"]), (["Hub"], {"name": "h"}))
        self.assertEqual(spoke, feed[0]["changes"][2]["relationship"])
        # The cluster has logged the deletion as the follower, and the source is gone.
        self.assertEqual(self.changes(new, feed[deleted - 1]["cursor"]), feed[deleted:])

    def test_a_large_deletion_has_every_last_state(self):
        node = self.cluster(1)
        self.start(node)
        node.cli("exec", f"UNWIND range(1, {LARGE}) AS i CREATE (:Large {{i: i}})")
        self.changes(node, "now")
        node.cli("exec", "MATCH (n:Large) DETACH DELETE n")
        (deletion,) = self.changes(node, "oldest")
        self.assertEqual(sorted(change["before"]["properties"]["i"]
                                for change in deletion["changes"]), list(range(1, LARGE + 1)))


if __name__ == "__main__":
    main()
