#!/usr/bin/env python3
"""Upgrades a three-node cluster one node at a time while clients write.

    upgrade.py --old DIR --new DIR --folder DIR [--writes N]

Each of --old and --new holds graphdb and graphdb-cli. tools/campaigns/upgrade runs this.
"""

import argparse
import itertools
import sys
import threading
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "launcher"))

from nodes import Failure, Nodes, Programs, expect_equal, free_addresses, retry  # noqa: E402

_NEW_CLUSTER_VERSION = 5


class Writer(threading.Thread):
    """Creates numbered pairs of nodes, updates each pair and deletes every third one.

    `allowed` maps each number to the states that it may be in: None (absent), 0 (created)
    or 1 (updated). An acknowledged write leaves one state; a failed one adds its own.
    """

    def __init__(self, nodes: Nodes, programs: Programs, label: str) -> None:
        super().__init__()
        self.nodes = nodes
        self.programs = programs
        self.label = label
        self.allowed: dict[int, set[int | None]] = {}
        self.acknowledged = 0
        self.failed = 0
        self.stopping = threading.Event()

    def _write(self, number: int, state: int | None, statement: str) -> bool:
        try:
            self.nodes.cli(self.programs, "--timeout", 20, "exec", statement)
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

    def verify(self, programs: Programs, node: int) -> None:
        rows = self.nodes.rows(programs, f"MATCH (a:{self.label}) OPTIONAL MATCH (a)-[:PAIR]->(b) "
                               "RETURN a.number, a.state, b.state", node)
        states = {number: state for number, state, _ in rows}
        expect_equal(f"{self.label}: rows without duplicates", len(states), len(rows))
        expect_equal(f"{self.label}: half-written pairs", [r for r in rows if r[1] != r[2]], [])
        for number in self.allowed.keys() | states.keys():
            allowed = self.allowed.get(number, {None})
            if states.get(number) not in allowed:
                raise Failure(f"{self.label} {number} through node{node + 1}: "
                              f"state {states.get(number)}, expected one of {allowed}")


def cluster_version(nodes: Nodes, new: Programs, node: int) -> int:
    return int(nodes.json(new, "cluster", "status", node=node)["cluster_version"])


def roll(nodes: Nodes, old: Programs, new: Programs, writers: list[Writer], writes: int) -> None:
    def keep_writing() -> None:
        for writer in writers:
            writer.wait_for(writes)

    def replace(index: int, programs: Programs) -> None:
        nodes.stop(index)
        keep_writing()
        nodes.start(programs, index)
        nodes.wait_healthy(old)
        keep_writing()
        print(f"node{index + 1} runs {programs.server}", flush=True)

    keep_writing()
    # A node can go back to the old program as long as the cluster version has not risen.
    for index, programs in ((2, new), (2, old), (2, new), (1, new)):
        replace(index, programs)
    expect_equal("cluster version with one old node", cluster_version(nodes, new, 2), 1)
    replace(0, new)
    for index in nodes.indexes:
        retry(60, lambda: expect_equal(f"cluster version on node{index + 1}",
                                       cluster_version(nodes, new, index), _NEW_CLUSTER_VERSION))
    keep_writing()


def check_old_cli(nodes: Nodes, old: Programs, new: Programs) -> None:
    for command in ("cluster status", "shard map", "raft stats", "stats"):
        nodes.cli(old, *command.split())
    expect_equal("digest through the old CLI", nodes.digest(old), nodes.digest(new))
    snapshot = nodes.folder / "by-old-cli.jsonl"
    nodes.cli(old, "snapshot", "create", snapshot)
    for programs in (old, new):
        nodes.cli(programs, "snapshot", "verify", snapshot)


def upgrade(old: Programs, new: Programs, folder: Path, writes: int) -> str:
    with Nodes(folder, free_addresses(3)) as nodes:
        nodes.start_all(old)
        writers = [Writer(nodes, old, "OldClient"), Writer(nodes, new, "NewClient")]
        for writer in writers:
            writer.start()
        try:
            roll(nodes, old, new, writers, writes)
        finally:
            for writer in writers:
                writer.stopping.set()
            for writer in writers:
                writer.join()
        for writer, index in itertools.product(writers, nodes.indexes):
            writer.verify(new, index)
        check_old_cli(nodes, old, new)
        before = nodes.digest(new)
        nodes.kill_all()
        nodes.start_all(new)
        expect_equal("digest after a restart", nodes.digest(new), before)
    return (f"{sum(writer.acknowledged for writer in writers)} writes acknowledged, "
            f"{sum(writer.failed for writer in writers)} failed, none lost; replicas equal; "
            f"cluster version {_NEW_CLUSTER_VERSION}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    for name in ("--old", "--new", "--folder"):
        parser.add_argument(name, type=Path, required=True)
    parser.add_argument("--writes", type=int, default=50, help="per client and phase")
    options = parser.parse_args()
    old, new = (Programs(path / "graphdb", path / "graphdb-cli")
                for path in (options.old, options.new))
    try:
        print(upgrade(old, new, options.folder, options.writes))
    except Failure as failure:
        print(f"upgrade failed: {failure}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
