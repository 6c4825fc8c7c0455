"""Keeps Neo4j's outcomes in a file, because it needs far longer for a case than GraphDB does."""

import hashlib
import pickle
import re
import sqlite3
from pathlib import Path

from tools.neo4j_judge import graphs
from tools.neo4j_judge.bolt import TooLarge
from tools.neo4j_judge.cases import Case
from tools.neo4j_judge.servers import DUMP, Outcome, Runner

_FORMAT = 1  # Raise it when Outcome, Answer or the preparation of a server changes.
_LOCK_SECONDS_MAX = 60


class Stuck(Exception):
    """Neo4j has ignored its timeout and must be started anew. The case is skipped from now on."""


class Recorded:
    """Each thread needs its own object. They may share the file, also with other processes."""

    def __init__(self, file: Path, server: Runner) -> None:
        self._server = server
        self._outcomes = sqlite3.connect(file, timeout=_LOCK_SECONDS_MAX, isolation_level=None)
        self._outcomes.execute("PRAGMA journal_mode = WAL")
        self._outcomes.execute("PRAGMA synchronous = NORMAL")
        self._outcomes.execute("CREATE TABLE IF NOT EXISTS outcomes (key PRIMARY KEY, outcome)")

    def run(self, case: Case, steps_max: int) -> Outcome:
        """This is a Runner."""
        key = hashlib.sha256(repr((
            _FORMAT, [step.render() for step in case.steps()], steps_max, case.eager,
            case.writes and DUMP, case.graph and (graphs.LOAD, case.graph.parameters()),
            [graphs.SCHEMA[name] for name in sorted(case.schema)])).encode()).digest()
        for kept, in self._outcomes.execute("SELECT outcome FROM outcomes WHERE key = ?", (key,)):
            outcome: Outcome | None = pickle.loads(kept)
            if outcome is None:
                raise TooLarge
            return outcome
        try:
            outcome = self._server(case, steps_max)
        except TimeoutError as error:
            self._keep(key, None)
            raise Stuck("Neo4j has stopped answering") from error
        # Such an error says nothing about the right answer.
        if re.search("OutOfMemory|MemoryLimit|TimedOut|Terminated", outcome.answers[-1].error):
            raise TooLarge
        self._keep(key, outcome)
        return outcome

    def _keep(self, key: bytes, outcome: Outcome | None) -> None:
        self._outcomes.execute("INSERT OR IGNORE INTO outcomes VALUES (?, ?)",
                               (key, pickle.dumps(outcome)))
