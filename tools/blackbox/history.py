"""The record of a round: each attempt of a transaction, and each fault."""

import collections
import dataclasses
import json
import threading
import time
from pathlib import Path
from typing import Any, Generator

# The outcomes have Jepsen's names, which the checker reads.
COMMITTED, FAILED, UNKNOWN = "ok", "fail", "info"

Rows = list[list[Any]]
Script = Generator[tuple[str, dict[str, Any]], Rows, None]  # see workload.py


@dataclasses.dataclass
class Attempt:
    """One transaction as the server sees it. A managed transaction may have several."""

    number: int
    kind: str  # of the transaction; see workload.py
    invoked: float  # not after the first message was sent
    labels: dict[str, str]  # the driver, route and mode
    completed: float = 0.0  # not before the last answer was received
    outcome: str = UNKNOWN
    error: dict[str, str] | None = None
    facts: dict[str, Any] = dataclasses.field(default_factory=dict)  # what it wrote and read


class History:
    """Thread-safe. `counts` has the number of each event, outcome, and label of a commit."""

    def __init__(self) -> None:
        self.attempts: list[Attempt] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self._events: list[dict[str, Any]] = []
        self._began = time.monotonic()
        self._lock = threading.Lock()

    def now(self) -> float:
        return time.monotonic() - self._began

    def begin(self, kind: str, invoked: float, labels: dict[str, str]) -> Attempt:
        with self._lock:
            self.attempts.append(Attempt(len(self.attempts), kind, invoked, labels))
            return self.attempts[-1]

    def end(self, attempt: Attempt, outcome: str, error: dict[str, str] | None) -> None:
        with self._lock:
            attempt.completed, attempt.outcome, attempt.error = self.now(), outcome, error
            self.counts[outcome] += 1
            if outcome == COMMITTED:
                self.counts.update([attempt.kind, *attempt.labels.values()])

    def note(self, event: str, detail: str = "") -> None:
        with self._lock:
            self._events.append({"invoked": self.now(), "event": event, "detail": detail})
            self.counts[event] += 1

    def write(self, file: Path) -> None:
        """Writes the attempts and events in the order of time, one JSON object a line."""
        entries = self._events + [vars(attempt) for attempt in self.attempts]
        with open(file, "w") as out:
            for entry in sorted(entries, key=lambda each: each["invoked"]):
                print(json.dumps(entry), file=out)
