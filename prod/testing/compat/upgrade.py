#!/usr/bin/env python3
"""Upgrades a three-node cluster one node at a time while clients write.

    upgrade.py [--release COMMIT] --old DIR --new DIR --folder DIR [--writes N]

Each of --old and --new holds graphdb and graphdb-cli. tools/campaigns/upgrade runs this.
"""

import argparse
import copy
import itertools
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import analyzers, features, kinds, upgrade_mixed  # noqa: E402
from prod.testing.compat.upgrade_history import History  # noqa: E402
from prod.testing.compat.upgrade_writer import Writer  # noqa: E402
from prod.testing.launcher.nodes import (Cluster, Failure, Node, Programs,  # noqa: E402
                                         expect_equal, retry)

_OLD_CLUSTER_VERSIONS = {"da933b8": 1, "a48dfe6": 5, "775458e": 9, "cfc64e6": 10}
_NEW_CLUSTER_VERSION = 11
_SWITCH_SECONDS = 5  # within which a version that is not held would rise
_FEATURES_CLUSTER_VERSION = 5  # has everything that features.py creates
_KINDS_CLUSTER_VERSION = 8  # the same for kinds.py and analyzers.py
_HISTORY_CLUSTER_VERSION = 9  # has the continuous backup and the change feed
_ANALYZERS_2_VERSION = 10
_HEALTH_CLUSTER_VERSION = 10  # its programs report the health of the shards


def with_cli(cluster: Cluster, programs: Programs) -> Cluster:
    """Returns a view of the same nodes whose commands use the CLI of `programs`."""
    view = copy.copy(cluster)
    view.programs = programs
    return view


def cluster_version(new: Cluster, node: Node) -> int:
    return int(new.json("cluster", "status", at=node.client)["cluster_version"])


def wait_for_version(new: Cluster, version: int) -> None:
    for node in new.nodes:
        retry(60, lambda: expect_equal(f"cluster version on {node.name}",
                                       cluster_version(new, node), version))


class Roll:
    """The upgrade of the running nodes, with every way back that the manual allows."""

    def __init__(self, old: Cluster, new: Cluster, old_version: int, writes: int) -> None:
        self.old, self.new, self.old_version, self.writes = old, new, old_version, writes
        self.old_judges = old_version >= _HEALTH_CLUSTER_VERSION
        self.writers = [Writer(old, "OldClient"), Writer(new, "NewClient")]
        self.history = History(old, new) if old_version >= _HISTORY_CLUSTER_VERSION else None

    def _keep_writing(self) -> None:
        for writer in self.writers:
            writer.wait_for(self.writes)

    def _switch(self, node: Node, side: Cluster) -> None:
        node.stop()
        self._keep_writing()
        upgrade_mixed.check_outage(self.new, node, self.old_judges)
        node.server = side.programs.server
        self.old.more = lambda _: {"upgrade": {"hold": True}} if side is self.new else {}
        self.old.configure(node)
        node.start()
        self.old.wait_healthy(*self.old.nodes)
        self._keep_writing()
        upgrade_mixed.check_health(self.old, self.new, self.old_judges)
        if self.history:
            self.history.read_feed(side, node)
        print(f"{node.name} runs {node.server}", flush=True)

    def _use_mixed_cluster(self, name: str) -> None:
        """Only the second node is ever replaced. The others keep the bytes that their own programs
        wrote for each log entry, so that the scrub compares those.
        """
        if self.old_version >= _FEATURES_CLUSTER_VERSION:
            upgrade_mixed.write_variety(self.new, name, self.old_version >= _KINDS_CLUSTER_VERSION)
            upgrade_mixed.replace_node(self.new, self.new.nodes[1])
        upgrade_mixed.check_snapshots(self.old, self.new)
        self._keep_writing()
        if self.history:
            self.history.check_backup(name)
        print(f"the mixed cluster works: {name}", flush=True)

    def _roll(self) -> None:
        old, new = self.old, self.new
        self._keep_writing()
        first, second, third = old.nodes
        # A node can go back to the old program as long as the cluster version has not risen.
        for side in (new, old, new):
            self._switch(third, side)
        self._use_mixed_cluster("one_new")
        self._switch(second, new)
        self._use_mixed_cluster("one_old")
        expect_equal("cluster version with one old node", cluster_version(new, third),
                     self.old_version)
        self._switch(first, new)
        new.cli("cluster", "upgrade", "hold")
        # The node then returns to the old program with the record of a scrub in its identity file.
        if self.old_version >= _FEATURES_CLUSTER_VERSION:
            upgrade_mixed.check_scrub(new)
        for side in (old, new):
            time.sleep(_SWITCH_SECONDS)
            expect_equal("held cluster version", cluster_version(new, third), self.old_version)
            if self.history:
                self.history.check_backup(f"held_before_{'old' if side is old else 'new'}")
            self._switch(first, side)
        new.cli("cluster", "upgrade", "finalize")
        wait_for_version(new, _NEW_CLUSTER_VERSION)
        self._keep_writing()

    def run(self) -> None:
        for writer in self.writers:
            writer.start()
        try:
            self._roll()
        finally:
            for writer in self.writers:
                writer.stopping.set()
            for writer in self.writers:
                writer.join()
        for writer, node in itertools.product(self.writers, self.new.nodes):
            writer.verify(self.new, node)
        if self.history:
            self.history.finish(self.writers)


def check_old_cli(old: Cluster, new: Cluster) -> None:
    for command in ("cluster status", "shard map", "raft stats", "stats"):
        old.cli(*command.split())
    expect_equal("digest through the old CLI", old.digest(), new.digest())
    snapshot = old.folder / "by-old-cli.jsonl"
    old.cli("snapshot", "create", snapshot)
    for side in (old, new):
        side.cli("snapshot", "verify", snapshot)


def upgrade(old: Cluster, new: Cluster, old_version: int, writes: int) -> str:
    old.start()
    has_features = old_version >= _FEATURES_CLUSTER_VERSION
    if has_features:
        wait_for_version(new, old_version)
        features.execute(old, features.TEMPORAL_WRITES + features.FIRST_DEFINITIONS
                         + features.LATER_DEFINITIONS)
        # Both programs then maintain and search an index while they run side by side.
        old.cli("exec", "CREATE CONSTRAINT FOR (a:OldClient) REQUIRE a.number IS UNIQUE")
        features.create_users(old)
    has_kinds = old_version >= _KINDS_CLUSTER_VERSION
    samples = analyzers.SAMPLES_2 if old_version >= _ANALYZERS_2_VERSION else analyzers.SAMPLES
    if has_kinds:
        features.execute(old, kinds.FIRST_STATEMENTS + kinds.LATER_STATEMENTS)
        analyzers.create(old, samples)
    roll = Roll(old, new, old_version, writes)
    roll.run()
    if has_features:
        features.check_indexes_and_values(new)
        features.check_users(new)
    if has_kinds:
        kinds.check(new)
        analyzers.check(new, samples)
    check_old_cli(old, new)
    before = new.digest()
    new.kill()
    new.start()
    expect_equal("digest after a restart", new.digest(), before)
    upgrade_mixed.check_scrub(new)
    return (f"{sum(writer.acknowledged for writer in roll.writers)} writes acknowledged, "
            f"{sum(writer.failed for writer in roll.writers)} failed, none lost; replicas equal; "
            f"cluster version {_NEW_CLUSTER_VERSION}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--release", choices=list(_OLD_CLUSTER_VERSIONS), default="da933b8")
    for name in ("--old", "--new", "--folder"):
        parser.add_argument(name, type=Path, required=True)
    parser.add_argument("--writes", type=int, default=50, help="per client and phase")
    options = parser.parse_args()
    try:
        with Cluster(options.folder, Programs.in_folder(options.old)) as old:
            new = with_cli(old, Programs.in_folder(options.new))
            print(upgrade(old, new, _OLD_CLUSTER_VERSIONS[options.release], options.writes))
    except Failure as failure:
        print(f"upgrade failed: {failure}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
