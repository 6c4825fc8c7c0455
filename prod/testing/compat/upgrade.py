#!/usr/bin/env python3
"""Upgrades a three-node cluster one node at a time while clients write.

    upgrade.py [--release COMMIT] --old DIR --new DIR --folder DIR [--writes N]

Each of --old and --new holds graphdb and graphdb-cli. tools/campaigns/upgrade runs this.
"""

import argparse
import copy
import itertools
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import analyzers, features, kinds  # noqa: E402
from prod.testing.launcher.nodes import (Cluster, Failure, Node, Programs,  # noqa: E402
                                         expect_equal, retry)

_OLD_CLUSTER_VERSIONS = {"da933b8": 1, "a48dfe6": 5, "775458e": 9}
_NEW_CLUSTER_VERSION = 10
_SWITCH_SECONDS = 5  # within which a version that is not held would rise
_FEATURES_CLUSTER_VERSION = 5  # has everything that features.py creates
_KINDS_CLUSTER_VERSION = 8  # the same for kinds.py and analyzers.py


def with_cli(cluster: Cluster, programs: Programs) -> Cluster:
    """Returns a view of the same nodes whose commands use the CLI of `programs`."""
    view = copy.copy(cluster)
    view.programs = programs
    return view


class Writer(threading.Thread):
    """Creates numbered pairs of nodes, updates each pair and deletes every third one.

    `allowed` maps each number to the states that it may be in: None (absent), 0 (created)
    or 1 (updated). An acknowledged write leaves one state; a failed one adds its own.
    """

    def __init__(self, cluster: Cluster, label: str) -> None:
        super().__init__()
        self.cluster = cluster
        self.addresses = cluster.addresses()  # including those of nodes that will be stopped
        self.label = label
        self.allowed: dict[int, set[int | None]] = {}
        self.acknowledged = 0
        self.failed = 0
        self.stopping = threading.Event()

    def _write(self, number: int, state: int | None, statement: str) -> bool:
        try:
            self.cluster.cli("--timeout", 20, "exec", statement, at=self.addresses)
        except Failure:
            self.allowed.setdefault(number, {None}).add(state)
            self.failed += 1
            return False
        self.allowed[number] = {state}
        self.acknowledged += 1
        return True

    def run(self) -> None:
        for number in itertools.count():
            if self.stopping.is_set():
                return
            pair = f"(a:{self.label} {{number: {number}}})-[r:PAIR]->(b:Other)"
            steps: list[tuple[int | None, str]] = [
                (0, f"CREATE {pair} SET a.state = 0, b.state = 0"),
                (1, f"MATCH {pair} SET a.state = 1, b.state = 1"),
            ]
            if number % 3 == 0:
                steps.append((None, f"MATCH {pair} DELETE r, a, b"))
            for state, statement in steps:
                if not self._write(number, state, statement):
                    break

    def wait_for(self, writes: int) -> None:
        goal = self.acknowledged + writes

        def reached() -> None:
            if self.acknowledged < goal:
                raise Failure(f"{self.label}: {self.acknowledged} of {goal} writes acknowledged")
        retry(60 + writes, reached)

    def verify(self, cluster: Cluster, node: Node) -> None:
        rows = cluster.rows(f"MATCH (a:{self.label}) OPTIONAL MATCH (a)-[:PAIR]->(b) "
                            "RETURN a.number, a.state, b.state", at=node.client)
        states = {number: state for number, state, _ in rows}
        expect_equal(f"{self.label}: rows without duplicates", len(states), len(rows))
        expect_equal(f"{self.label}: half-written pairs", [r for r in rows if r[1] != r[2]], [])
        for number in self.allowed.keys() | states.keys():
            allowed = self.allowed.get(number, {None})
            if states.get(number) not in allowed:
                raise Failure(f"{self.label} {number} through {node.name}: "
                              f"state {states.get(number)}, expected one of {allowed}")


def cluster_version(new: Cluster, node: Node) -> int:
    return int(new.json("cluster", "status", at=node.client)["cluster_version"])


def wait_for_version(new: Cluster, version: int) -> None:
    for node in new.nodes:
        retry(60, lambda: expect_equal(f"cluster version on {node.name}",
                                       cluster_version(new, node), version))


def roll(old: Cluster, new: Cluster, old_version: int, writers: list[Writer], writes: int) -> None:
    def keep_writing() -> None:
        for writer in writers:
            writer.wait_for(writes)

    def replace(node: Node, side: Cluster) -> None:
        node.stop()
        keep_writing()
        node.server = side.programs.server
        old.more = lambda _: {"upgrade": {"hold": True}} if side is new else {}
        old.configure(node)
        node.start()
        old.wait_healthy(*old.nodes)
        keep_writing()
        print(f"{node.name} runs {node.server}", flush=True)

    keep_writing()
    first, second, third = old.nodes
    # A node can go back to the old program as long as the cluster version has not risen.
    for node, side in ((third, new), (third, old), (third, new), (second, new)):
        replace(node, side)
    expect_equal("cluster version with one old node", cluster_version(new, third), old_version)
    replace(first, new)
    new.cli("cluster", "upgrade", "hold")
    for side in (old, new):
        time.sleep(_SWITCH_SECONDS)
        expect_equal("held cluster version", cluster_version(new, third), old_version)
        replace(first, side)
    new.cli("cluster", "upgrade", "finalize")
    wait_for_version(new, _NEW_CLUSTER_VERSION)
    keep_writing()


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
    if has_kinds:
        features.execute(old, kinds.FIRST_STATEMENTS + kinds.LATER_STATEMENTS)
        analyzers.create(old)
    writers = [Writer(old, "OldClient"), Writer(new, "NewClient")]
    for writer in writers:
        writer.start()
    try:
        roll(old, new, old_version, writers, writes)
    finally:
        for writer in writers:
            writer.stopping.set()
        for writer in writers:
            writer.join()
    for writer, node in itertools.product(writers, new.nodes):
        writer.verify(new, node)
    if has_features:
        features.check_indexes_and_values(new)
        features.check_users(new)
    if has_kinds:
        kinds.check(new)
        analyzers.check(new)
    check_old_cli(old, new)
    before = new.digest()
    new.kill()
    new.start()
    expect_equal("digest after a restart", new.digest(), before)
    return (f"{sum(writer.acknowledged for writer in writers)} writes acknowledged, "
            f"{sum(writer.failed for writer in writers)} failed, none lost; replicas equal; "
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
