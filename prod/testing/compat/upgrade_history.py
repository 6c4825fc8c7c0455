"""A continuous backup and a consumer of the change feed that last through all of upgrade.py."""

import json
from typing import Any

from prod.testing.compat import history, operations
from prod.testing.compat.upgrade_writer import Writer
from prod.testing.launcher.nodes import Cluster, Failure, Node, expect_equal, run


def _transactions(cluster: Cluster, cursor: str, at: str = "") -> list[Any]:
    output = cluster.cli("--format", "jsonl", "changes", "--from", cursor, "--until-now", at=at)
    return [json.loads(line) for line in output.splitlines()]


def _outline(feed: list[Any]) -> list[Any]:
    """Leaves out the fields that only the new CLI prints."""
    return [(one["commit_timestamp"], len(one["changes"])) for one in feed]


class History:
    def __init__(self, old: Cluster, new: Cluster) -> None:
        """Begins both with the old programs."""
        self.old, self.new = old, new
        self.url = f"file:{old.folder / 'backup'}"
        (old.folder / "backup").mkdir()
        # A restore would otherwise read the config of this machine.
        self.config = old.folder / "restore.yaml"
        self.config.write_text(old.nodes[0].config_file.read_text())
        # The leaders of both releases get to write full snapshots.
        old.cli("backup", "start", "--to", self.url, "--flush-every", "1s", "--full-every", "10s")
        operations.wait_for_backup(old)
        self.first_cursor = history.write_until_moment(old)["cursor"]
        self.first_graph = old.json("stats", "--digest")
        self.received: list[Any] = []

    def read_feed(self, side: Cluster, node: Node) -> None:
        """Continues from the last cursor, whichever program has given it out."""
        cursor = self.received[-1]["cursor"] if self.received else self.first_cursor
        self.received += _transactions(side, cursor, at=node.client)

    def _expect_restored(self, side: Cluster, name: str, graph: Any, *flags: object) -> None:
        output = run(side.programs.server, "restore", "--from", self.url, "--config", self.config,
                     "--data-dir", self.old.folder / f"restored-{name}", *flags)
        if f"digest {graph['digest']}" not in output:
            raise Failure(f"restore {name}: got {output!r}, expected the digest {graph['digest']}")

    def check_backup(self, name: str) -> None:
        """Both releases verify the target, and restore the present moment from it."""
        graph = self.new.json("stats", "--digest")
        self._expect_whole_backup()
        for label, side in (("old", self.old), ("new", self.new)):
            side.cli("backup", "verify", "--from", self.url)
            self._expect_restored(side, f"{name}-{label}", graph, "--at", graph["timestamp"])

    def _expect_whole_backup(self) -> None:
        operations.wait_for_backup(self.new)
        for node in self.new.nodes:
            self.new.cli("backup", "verify", at=node.client)
            status = self.new.json("backup", "status", at=node.client)
            expect_equal(f"gaps and losses through {node.name}: {status}",
                         (status["gaps"], status["losses"]), (0, 0))

    def finish(self, writers: list[Writer]) -> None:
        """Requires that the upgrade is finalized and that the writers have ended."""
        new = self.new
        history.write(new, [(1, None)])
        self.read_feed(new, new.nodes[0])
        deletion, = self.received[-1]["changes"]
        expect_equal("the last state of a node from before the upgrade",
                     deletion["before"]["properties"]["text"], dict(history.BEFORE_MOMENT)[1])
        commits = [one["commit_timestamp"] for one in self.received]
        expect_equal("the order of the feed", commits, sorted(set(commits)))
        for writer in writers:
            writer.verify_changes([change for one in self.received for change in one["changes"]])
        for side in (self.old, new):
            expect_equal("the feed after the cursor from before the upgrade",
                         _outline(_transactions(side, self.first_cursor)), _outline(self.received))
        self._expect_whole_backup()
        expect_equal("the backup still has the moment before the upgrade",
                     operations.wait_for_backup(new)["oldest"]["timestamp"]
                     <= self.first_graph["timestamp"], True)
        self._expect_restored(new, "first", self.first_graph, "--at", self.first_graph["timestamp"])
        self._expect_restored(new, "newest", new.digest())
