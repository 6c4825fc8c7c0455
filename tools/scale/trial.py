"""One run of one step: its databases, its clients and its measurements."""

import argparse
import collections
import contextlib
import sys
import time
from pathlib import Path
from typing import Any, Iterator

import clients
from database import NODE_MEMORY_BYTES, Database
from graph import Graph
from meter import Meter
from plan import MIB
from prod.testing.launcher.nodes import Failure, Programs, free_address

HERE = Path(__file__).resolve().parent
_SETTLE_SECONDS_MIN = 30  # the limit of a wait for idle servers, on a small graph
_SETTLE_SECONDS_PER_NODE = 20e-6
_WARM_UP_SECONDS = 1
_TIMELINE_POINTS = 200

Interval = tuple[float, float]


class Trial:
    def __init__(self, options: argparse.Namespace, meter: Meter) -> None:
        self.options = options
        self.meter = meter
        self.graph = Graph(options.nodes, options.seed)
        self.programs = Programs.in_folder(options.programs)
        self.result: dict[str, Any] = {"seconds": 0.0, "cpu_seconds": 0.0, "problems": []}
        self.requests: list[clients.Request] = []  # of the last `load`, once it has ended
        self._intervals: dict[str, Interval] = {}
        self._begin = time.monotonic()
        meter.reset()

    def folder(self, name: str) -> Path:
        folder = self.meter.folder / name
        folder.mkdir(exist_ok=True)
        return folder

    def database(self, name: str) -> Database:
        return Database(self.meter, self.programs, name, 1 if name == "source" else 3)

    def settle(self) -> float:
        with self.meter.spending("idle"):
            return self.meter.wait_until_idle(
                _SETTLE_SECONDS_MIN + _SETTLE_SECONDS_PER_NODE * self.graph.nodes)

    @contextlib.contextmanager
    def timed(self) -> Iterator[None]:
        """The work that the step is about, as opposed to its preparation and its checks."""
        begin, cpu_before = time.monotonic(), self.meter.cpu_seconds()
        with self.meter.spending("timed"):
            yield
        self._intervals["during"] = begin, time.monotonic()
        self.result["seconds"] += time.monotonic() - begin
        self.result["cpu_seconds"] += self.meter.cpu_seconds() - cpu_before

    def measure_background(self) -> None:
        """Waits for the work that the timed part has left behind, such as compactions."""
        cpu_before = self.meter.cpu_seconds()
        self.result["background_seconds"] = self.settle()
        self.result["background_cpu_seconds"] = self.meter.cpu_seconds() - cpu_before

    @contextlib.contextmanager
    def proxy(self, source: Database, cluster: Database) -> Iterator[list[str]]:
        """Yields the Bolt address of a write proxy."""
        listen, bolt = free_address(), free_address()
        self.meter.start("proxy", cluster.folder / "proxy.log",
                         self.options.programs / "graphdb-write-proxy", "--listen", listen,
                         "--bolt-listen", bolt, "--primary", source.address,
                         "--shadow", cluster.address)
        source.until("the proxy serves", lambda: bool(self.meter.run(
            self.programs.cli, "--no-tls", "--address", listen, "query", "RETURN 1")))
        yield [bolt]
        self.meter.stop("proxy")

    @contextlib.contextmanager
    def load(self, addresses: list[str], tolerated: tuple[str, ...] = ()) -> Iterator[None]:
        """Runs the clients, at first alone. An error without a `tolerated` prefix is a problem."""
        folder = self.folder("clients")
        number = len(list(folder.glob("*.requests"))) + 1
        log, errors = folder / f"{number}.requests", folder / f"{number}.errors"
        log.touch()
        self.settle()
        process = self.meter.start("clients", errors, sys.executable, HERE / "clients.py",
                                   self.graph.nodes, self.graph.seed, log,
                                   number * clients.SERIALS_PER_RUN, *addresses)
        with self.meter.spending("alone"):
            self.meter.sleep(_WARM_UP_SECONDS)
            begin = time.monotonic()
            self.meter.sleep(self.options.alone_seconds)
        self._intervals["alone"] = begin, time.monotonic()
        yield
        self.meter.stop("clients", how=None)
        self.requests = list(clients.read_log(log))
        outcomes = collections.Counter(request.outcome for request in self.requests)
        if process.returncode != 0 or clients.WRONG in outcomes or clients.OK not in outcomes:
            raise Failure(f"the clients failed, with the outcomes {dict(outcomes)}; see {errors}")
        self.result["outcomes"] = dict(outcomes)
        self.result["problems"] += [
            f"{count} requests ended with {outcome}; see {errors}"
            for outcome, count in outcomes.items()
            if not outcome.startswith((clients.OK, *tolerated))]

    def record_latency(self) -> None:
        """Compares the timed part of the last `load` with the time in which it ran alone."""
        latency = self.result["latency"] = {}
        for kind in ("reads", "writes"):
            for name, (begin, end) in self._intervals.items():
                if found := clients.overlapping(self.requests, begin, end, kind == "writes"):
                    latency[f"{kind}_{name}"] = {"p99_ms": clients.p99_ms(found),
                                                 "requests": len(found)}
        begin, end = self._intervals["during"]
        self.result["timeline"] = {"seconds": end - begin, "points": clients.timeline(
            self.requests, self._intervals["alone"][0], end, begin, _TIMELINE_POINTS)}
        delays = sorted(each.late_seconds for each in self.requests if begin <= each.begin <= end)
        if delays:
            latency["client_delay_p99_ms"] = delays[len(delays) * 99 // 100] * 1e3

    def conclude(self) -> dict[str, Any]:
        self.meter.sample()
        memory = self.meter.peak_memory
        self.result["problems"] += [
            f"{name} used {peak // MIB} MiB of memory, and {NODE_MEMORY_BYTES // MIB} are allowed"
            for name, peak in memory.items() if peak > NODE_MEMORY_BYTES]
        return {**self.result, "memory_mib": {name: peak / MIB for name, peak in memory.items()},
                "disk_mib": self.meter.peak_disk / MIB,
                "spent_seconds": {name: ms / 1e3 for name, ms in self.meter.spent.items()},
                "elapsed_seconds": time.monotonic() - self._begin}
