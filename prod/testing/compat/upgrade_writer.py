"""The client that writes throughout upgrade.py, and its model of the graph."""

import itertools
import threading
from typing import Any

from prod.testing.launcher.nodes import Cluster, Failure, Node, expect_equal, retry

# Of a numbered pair of nodes: None (absent), 0 (created) or 1 (updated).
State = int | None


class Writer(threading.Thread):
    """Creates numbered pairs of nodes, updates each pair and deletes every third one.

    `allowed` maps each number to the series of states that it may have gone through. An
    acknowledged write extends the series. A failed one may have done so, and is its pair's last.
    """

    def __init__(self, cluster: Cluster, label: str) -> None:
        super().__init__()
        self.cluster = cluster
        self.addresses = cluster.addresses()  # including those of nodes that will be stopped
        self.label = label
        self.allowed: dict[int, list[list[State]]] = {}
        self.acknowledged = 0
        self.failed = 0
        self.stopping = threading.Event()

    def _write(self, number: int, state: State, statement: str) -> bool:
        series, = self.allowed.get(number, [[]])
        try:
            self.cluster.cli("--timeout", 20, "exec", statement, at=self.addresses)
        except Failure:
            self.allowed[number] = [series, series + [state]]
            self.failed += 1
            return False
        self.allowed[number] = [series + [state]]
        self.acknowledged += 1
        return True

    def run(self) -> None:
        for number in itertools.count():
            if self.stopping.is_set():
                return
            pair = f"(a:{self.label} {{number: {number}}})-[r:PAIR]->(b:Other)"
            steps: list[tuple[State, str]] = [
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
        # While its first address is down, the CLI of da933b8 waits 2 s before each write.
        retry(60 + 3 * writes, reached)

    def verify(self, cluster: Cluster, node: Node) -> None:
        rows = cluster.rows(f"MATCH (a:{self.label}) OPTIONAL MATCH (a)-[:PAIR]->(b) "
                            "RETURN a.number, a.state, b.state", at=node.client)
        states = {number: state for number, state, _ in rows}
        expect_equal(f"{self.label}: rows without duplicates", len(states), len(rows))
        expect_equal(f"{self.label}: half-written pairs", [r for r in rows if r[1] != r[2]], [])
        for number in self.allowed.keys() | states.keys():
            allowed = {series[-1] if series else None for series in self.allowed.get(number, [[]])}
            if states.get(number) not in allowed:
                raise Failure(f"{self.label} {number} through {node.name}: "
                              f"state {states.get(number)}, expected one of {allowed}")

    def verify_changes(self, changes: list[Any]) -> None:
        """Requires each write exactly once and in order among the `changes` of the feed."""
        numbers: dict[int, int] = {}  # by id, because a deleted node has no label
        seen: dict[int, list[State]] = {}
        for node in (change["node"] for change in changes if "node" in change):
            if self.label in node["labels"]:
                numbers[node["id"]] = node["properties"]["number"]
            if node["id"] in numbers:
                seen.setdefault(numbers[node["id"]], []).append(node["properties"].get("state"))
        for number in self.allowed.keys() | seen.keys():
            allowed = self.allowed.get(number, [[]])
            if seen.get(number, []) not in allowed:
                raise Failure(f"{self.label} {number} in the feed: "
                              f"states {seen.get(number)}, expected one of {allowed}")
