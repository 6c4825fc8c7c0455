"""Describes transactions for the workload `calls` of the JavaScript client, and reads its turns."""

import dataclasses
import math
from typing import Any

from bench.context import Bench
from bench.database import Database

Turn = dict[str, Any]


@dataclasses.dataclass
class Form:
    """A transaction that each client repeats in a turn. client/calls.mjs lists the parameters."""
    title: str
    statements: list[str]
    mode: str = "auto"  # or "explicit", without retries, or "managed"
    clients: int = 1
    calls: int = 1
    batch: int = 1  # the length of $keys and $rows
    timeout_ms: int = 0


@dataclasses.dataclass
class Turns:
    """The turns of one form on one database."""
    counted: list[Turn]
    warm_up: list[Turn]

    def calls(self, field: str) -> list[Any]:
        """Returns "ms", "attempts", "committed" or "rows" of every call, also of the warm-up."""
        return [call[field] for turn in self.warm_up + self.counted for call in turn["calls"]]

    def commits(self) -> int:
        return sum(self.calls("committed"))

    def ms(self) -> list[float]:
        """Returns the time of each turn, which is infinite if a call has not committed."""
        return [turn["ms"] if all(call["committed"] for call in turn["calls"]) else math.inf
                for turn in self.counted]

    def cpu_us(self, idle_share: float) -> list[float]:
        """Returns the servers' CPU time per call in each turn, less what they use while idle."""
        return [1000 * (turn["cpu_ms"] - idle_share * turn["observed_ms"]) / len(turn["calls"])
                for turn in self.counted]


def run_forms(bench: Bench, databases: list[Database], forms: list[Form], rounds: int = 1,
              seconds: float = 0, warm_up: int = 0) -> list[list[Turns]]:
    """All take turns for the rounds, and for at least the seconds. Returns `[form][database]`."""
    warm_up = 0 if bench.smoke else warm_up
    sides = iter(bench.client("calls", *databases, forms=list(map(dataclasses.asdict, forms)),
                              rounds=warm_up + bench.rounds(rounds),
                              seconds=bench.seconds(seconds)))
    return [[Turns(turns[warm_up:], turns[:warm_up]) for _, turns in zip(databases, sides)]
            for _ in forms]
