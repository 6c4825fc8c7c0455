"""The first pass of the map: which swarm seeds give each condition which value."""

import concurrent.futures
import os
import queue
import shelve
import subprocess
import zlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

Job = TypeVar("Job")
Answer = TypeVar("Answer")

SURVEY_CPU_MS_MAX = 120_000
# Turn the digits of a record into a byte for each run: 1 if the condition had that value.
_HAD_VALUE = {False: bytes.maketrans(b"0123", b"\0\1\0\1"),
              True: bytes.maketrans(b"0123", b"\0\0\1\1")}


@dataclass(frozen=True)
class Record:
    """A condition or the entry of a function; see sim/tool/conditions.h."""
    number: int
    file: str
    line: int
    column: int
    kind: str
    scope: str

    @property
    def name(self) -> str:
        return f"{self.file}:{self.line}:{self.column}:{self.kind}"


@dataclass(frozen=True)
class Run:
    seed: int
    oracle: str  # `ok` if it has passed
    cpu_ms: int
    features: tuple[str, ...]  # The first one leads the run.
    seen: bytes  # a digit for each record


class Runner:
    """One process of forced_run.cc."""

    def __init__(self, program: Path) -> None:
        self._process = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                         text=True)
        self.records: list[Record] = []
        while line := self._read():
            name, scope = line.split(" ")
            file, row, column, kind = name.split(":")
            self.records.append(Record(len(self.records), file, int(row), int(column), kind, scope))

    def _read(self) -> str:
        assert self._process.stdout
        line: str = self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"the instrumented program ended with status {self._process.wait()}")
        return line.rstrip("\n")

    def run(self, seed: int, cpu_ms_max: int, record: int = -1, value: bool = False) -> Run:
        print(seed, record, int(value), cpu_ms_max, file=self._process.stdin, flush=True)
        oracle, cpu_ms, features, seen = self._read().split(" ", 3)
        return Run(seed, oracle, int(cpu_ms), tuple(features.split(",")), seen.encode())

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()


class Runners:
    """A runner for each processor."""

    def __init__(self, program: Path) -> None:
        self._all = [Runner(program) for _ in os.sched_getaffinity(0)]
        self.records = self._all[0].records
        self._idle: queue.SimpleQueue[Runner] = queue.SimpleQueue()
        for runner in self._all:
            self._idle.put(runner)
        self._threads = concurrent.futures.ThreadPoolExecutor(len(self._all))

    def map(self, work: Callable[[Runner, Job], Answer], jobs: Iterable[Job]) -> Iterator[Answer]:
        def on_idle_runner(job: Job) -> Answer:
            runner = self._idle.get()
            try:
                return work(runner, job)
            finally:
                self._idle.put(runner)
        return self._threads.map(on_idle_runner, jobs)

    def close(self) -> None:
        self._threads.shutdown(cancel_futures=True)
        for runner in self._all:
            runner.close()


class Survey:
    def __init__(self, runs: list[Run], records: list[Record]) -> None:
        self._records = records
        self._breadths: dict[str, dict[int, int]] = {}
        self.failed = [run for run in runs if run.oracle != "ok"]
        self.runs = [run for run in runs if run.oracle == "ok"]
        self._digits = b"".join(run.seen for run in self.runs)
        self._width = len(self.runs[0].seen) if self.runs else 1

    def _marks(self, record: Record, value: bool) -> bytes:
        return self._digits[record.number::self._width].translate(_HAD_VALUE[value])

    def count(self, record: Record, value: bool) -> int:
        return self._marks(record, value).count(1)

    def breadths(self, file: str) -> dict[int, int]:
        """For each seed, how many values its run has given to the conditions of the file."""
        if file not in self._breadths:
            columns = [self._marks(record, value) for record in self._records
                       if record.file == file for value in (False, True)]
            self._breadths[file] = {run.seed: sum(marks)
                                    for run, marks in zip(self.runs, zip(*columns))}
        return self._breadths[file]

    def runs_with(self, record: Record, value: bool) -> list[Run]:
        return [run for run, mark in zip(self.runs, self._marks(record, value)) if mark]


def take_survey(runners: Runners, seeds: range, state: Path) -> Survey:
    """Continues the survey that the folder `state` holds."""
    with shelve.open(str(state / "survey")) as saved:
        missing = [seed for seed in seeds if str(seed) not in saved]
        for run in runners.map(lambda runner, seed: runner.run(seed, SURVEY_CPU_MS_MAX), missing):
            saved[str(run.seed)] = (run.oracle, run.cpu_ms, run.features, zlib.compress(run.seen))
        rows = [(seed, *saved[str(seed)]) for seed in seeds]
    return Survey([Run(seed, oracle, cpu_ms, features, zlib.decompress(seen))
                   for seed, oracle, cpu_ms, features, seen in rows], runners.records)
