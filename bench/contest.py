"""Runs the same statements on several Bolt servers in alternating turns, and compares the answers.

A *turn* is one server's share of a *round*. All servers get the same rows in a round.
"""

import contextlib
import dataclasses
import json
import math
import subprocess
import time
from pathlib import Path
from typing import Iterator, Protocol, Sequence

from bench import agreement
from bench.agreement import Agreement, Answer
from bench.context import Bench
from bench.processes import WAIT_SECONDS_MAX, Failure, busy_share, launcher

CSV_FILE = "rows.csv"  # in the import folder
_TURN_SECONDS = 0.4  # of repeated calls on the slowest server, at full size
_WARM_UP_ROUNDS, _COUNTED_ROUNDS = 4, 8  # of repeated calls
_CALLS_MIN = 4  # for each client in a turn
_CALLS_GROWTH_MAX = 6  # from one round to the next
_IDLE_PERIOD_SECONDS, _IDLE_SHARE_MAX, _IDLE_WAIT_SECONDS_MAX = 0.03, 0.3, 10


class Server(Protocol):
    @property
    def name(self) -> str: ...

    @property
    def address(self) -> str: ...

    @property
    def pids(self) -> list[int]: ...

    def cpu_seconds(self) -> float: ...

    def disk_bytes(self) -> int: ...

    def stop(self) -> None: ...

    def start(self) -> None: ...


@dataclasses.dataclass(frozen=True)
class Work:
    """A call runs the statements. Its parameters are a row of `source`, or with `batch`, that many
    rows as $rows. A # in a statement stands for the number of the row."""
    statements: Sequence[str]
    source: str = "serial"  # in client/rows.mjs
    mode: str = "write"  # or "read", which are managed transactions, or "auto"
    batch: int = 0
    from_csv: bool = False  # One call finds all rows of the turn in CSV_FILE.
    clients: int = 1
    writer: str = ""  # a statement that a further client runs 100 times a second
    agree: Agreement = agreement.equal


@dataclasses.dataclass
class Turn:
    seconds: float
    cpu_seconds: float = 0
    client_seconds: float = 0
    retries: int = 0
    answers: list[Answer] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Result:
    turns: list[list[Turn]]  # by server and round
    operations: int = 1  # A time is the sum of a server's turns, divided by this.

    def mean(self, place: int, field: str = "seconds") -> float:
        return float(sum(getattr(turn, field) for turn in self.turns[place])) / self.operations

    def answers(self, place: int) -> list[Answer]:
        return [answer for turn in self.turns[place] for answer in turn.answers]


class Client:
    """The process of client/turns.mjs."""

    def __init__(self, process: subprocess.Popen[str], import_folder: Path) -> None:
        self._process = process
        self._csv_file = import_folder / CSV_FILE

    def run(self, server: Server, work: Work, rows: range, persons: int) -> Turn:
        assert self._process.stdin and self._process.stdout
        calls = {"statements": work.statements, "source": work.source, "batch": work.batch,
                 "first": rows.start, "count": len(rows), "persons": persons,
                 "file": str(self._csv_file) if work.from_csv else ""}
        print(json.dumps({"address": server.address, "mode": work.mode, "clients": work.clients,
                          "writer": work.writer, "work": calls}),
              file=self._process.stdin, flush=True)
        reply = json.loads(self._process.stdout.readline() or '{"error": "the client has ended"}')
        if "error" in reply:
            raise Failure(f"{server.name}: {'; '.join(work.statements):.300}: {reply['error']}")
        return Turn(**reply)


@contextlib.contextmanager
def client(bench: Bench, import_folder: Path) -> Iterator[Client]:
    with subprocess.Popen(bench.client_command("turns"), cwd=bench.packages("neo4j-driver"),
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Client(process, import_folder)
        finally:
            process.kill()


@dataclasses.dataclass
class Contest:
    """Each method raises Failure if a server's answers differ from those of the first."""
    client: Client
    servers: Sequence[Server]
    scale: float
    is_brief: bool = False  # A workload has as few rounds as possible.
    waits_for_idle: bool = True  # after each turn
    _serial: int = 0  # the first row that repeated calls have not used

    def size(self, full: int, least: int = 1) -> int:
        return max(round(full * self.scale), least)

    @property
    def persons(self) -> int:
        """The size of the graph from which client/rows.mjs draws ids."""
        return 100 * self.size(2000, 2)

    def run(self, work: Work, rows: range = range(1)) -> list[Answer]:
        """Runs work that is not measured, and returns the first server's answers."""
        turns = [self.client.run(server, work, rows, self.persons) for server in self.servers]
        self.compare(work, turns)
        return turns[0].answers

    def execute(self, *statements: str, agree: Agreement = agreement.equal) -> list[Answer]:
        return self.run(Work(statements, mode="auto", agree=agree))

    def check_indexes(self, label: str) -> None:
        """Waits for the label's indexes, which must be the same on all servers."""
        def are_keys_built() -> bool:
            work = Work(["SHOW CONSTRAINTS YIELD *"], mode="auto")
            return not any("POPULATING" in str(self.client.run(server, work, range(1), 0).answers)
                           for server in self.servers)

        self.execute(f"CALL db.awaitIndexes({WAIT_SECONDS_MAX})",
                     "SHOW INDEXES YIELD name, type, labelsOrTypes, properties, state"
                     f" WHERE '{label}' IN labelsOrTypes"
                     " RETURN name, type, properties, state ORDER BY name")
        launcher.eventually("the unique keys are built", are_keys_built, WAIT_SECONDS_MAX)

    def bulk(self, work: Work, rows: range, rounds: int) -> Result:
        """Measures the time for all rows. No batch is divided between rounds."""
        unit = work.batch or 1
        step = unit * math.ceil(len(rows) / unit / (1 if self.is_brief else rounds))
        parts = [rows[first:first + step] for first in range(0, len(rows), step)]
        # Planning would be a large part of a small load.
        self.run(dataclasses.replace(work, agree=agreement.anything, statements=[
            f"EXPLAIN {text}" for text in work.statements]), rows[:unit])
        return self._result([self._round(work, part, number) for number, part in enumerate(parts)])

    def each(self, work: Work, rounds: int, before: Sequence[str] = ()) -> Result:
        """Measures the mean time of a long call. The statements `before` precede each round."""
        measured = []
        for number in range(1 if self.is_brief else rounds):
            self.execute(*before)
            measured.append(self._round(work, self.fresh_rows(1), number))
        return self._result(measured, len(measured))

    def repeated(self, work: Work) -> Result:
        """Measures the mean time of short calls. Each round sets the number of calls of the next,
        so that a turn is about equally long however fast the slowest server is."""
        warm_up, counted = (1, 1) if self.is_brief else (_WARM_UP_ROUNDS, _COUNTED_ROUNDS)
        seconds = _TURN_SECONDS * math.sqrt(min(self.scale, 1))
        rounds, counts, count = [], [], _CALLS_MIN * work.clients
        for number in range(warm_up + counted):
            rounds.append(self._round(work, self.fresh_rows(count), number))
            counts.append(count)
            growth = min(seconds / max(turn.seconds for turn in rounds[-1]), _CALLS_GROWTH_MAX)
            count = max(round(count * growth), _CALLS_MIN * work.clients)
        return self._result(rounds[warm_up:], sum(counts[warm_up:]))

    def restart(self) -> Result:
        """Measures the time from the start after an orderly stop to the first answer."""
        work = Work(["MATCH (n) RETURN 1 LIMIT 1"], mode="read")

        def turn(server: Server) -> Turn:
            server.stop()
            begin = time.monotonic()
            server.start()
            first = self.client.run(server, work, range(1), 0)
            seconds = time.monotonic() - begin
            self._wait_until_idle([server])
            return Turn(seconds, server.cpu_seconds(), answers=first.answers)

        turns = [turn(server) for server in self.servers]
        self.compare(work, turns)
        return self._result([turns])

    def fresh_rows(self, count: int) -> range:
        self._serial += count
        return range(self._serial - count, self._serial)

    def compare(self, work: Work, turns: Sequence[Turn]) -> None:
        for server, turn in zip(self.servers[1:], turns[1:], strict=True):
            for ours, theirs in zip(turns[0].answers, turn.answers, strict=True):
                if not work.agree(ours, theirs):
                    raise Failure(f"the answers to `{'; '.join(work.statements)}` differ:\n"
                                  f"  {self.servers[0].name}: {ours}\n  {server.name}: {theirs}")

    def _round(self, work: Work, rows: range, number: int) -> list[Turn]:
        """Every other round has the opposite order."""
        if number == 0:
            self._wait_until_idle(self.servers)
        turns = {place: self._turn(self.servers[place], work, rows)
                 for place in sorted(range(len(self.servers)), reverse=number % 2 == 1)}
        ordered = [turns[place] for place in sorted(turns)]
        self.compare(work, ordered)
        return ordered

    def _turn(self, server: Server, work: Work, rows: range) -> Turn:
        """The CPU time includes the background work that the turn has caused, which would
        otherwise also slow the next server down."""
        before = server.cpu_seconds()
        turn = self.client.run(server, work, rows, self.persons)
        self._wait_until_idle([server])
        turn.cpu_seconds = server.cpu_seconds() - before
        return turn

    def _wait_until_idle(self, servers: Sequence[Server]) -> None:
        pids = [pid for server in servers for pid in server.pids]
        deadline = time.monotonic() + (_IDLE_WAIT_SECONDS_MAX if self.waits_for_idle else 0)
        while (time.monotonic() < deadline
               and busy_share(pids, _IDLE_PERIOD_SECONDS) > _IDLE_SHARE_MAX):
            pass

    def _result(self, rounds: list[list[Turn]], operations: int = 1) -> Result:
        result = Result([list(turns) for turns in zip(*rounds)], operations)
        if not any(answer["rows"] or answer["counters"] for answer in result.answers(0)):
            raise Failure("a workload has neither found nor changed anything")
        return result
