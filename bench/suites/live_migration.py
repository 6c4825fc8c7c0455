"""A live migration from one node to three: the proxy, the backfill, and the pause at cutover."""

import contextlib
import statistics
import subprocess
import time
from dataclasses import dataclass, field
from typing import Iterator

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, amount, compare, medians, quantile, ratio, take_turns, text
from bench.processes import WAIT_SECONDS_MAX, Failure, free_address, launcher, peak_mib

_RATE = 400  # requests per second while latency is measured
_LATENCY_SECONDS = 10
_SETTLE_SECONDS = 1  # A write that begins this late after a switch still counts for its pause.
# The defaults depend on the machine. Both parts fill up as the graph grows, and then stay full.
_CONFIG: launcher.Sections = {"storage": {"block_cache": "256MiB", "write_buffer": "64MiB"}}


@dataclass
class Load:
    """Its requests, which are known when it has ended: "r" or "w", and the begin and duration."""
    requests: list[tuple[str, float, float]] = field(default_factory=list)

    def ms(self, begin: float, end: float, kinds: str = "rw") -> list[float]:
        """Returns the durations of the requests that ran at some time in the interval."""
        found = [1000 * seconds for kind, start, seconds in self.requests
                 if kind in kinds and start <= end and start + seconds >= begin]
        if not found:
            raise Failure("no request ran during a measurement")
        return found


def _interval(seconds: float) -> tuple[float, float]:
    begin = time.monotonic()
    time.sleep(seconds)
    return begin, time.monotonic()


class Migration:
    """A node with the graph of persons, an empty cluster, and a proxy in front of both."""

    def __init__(self, bench: Bench, factor: int, stack: contextlib.ExitStack) -> None:
        self.bench = bench
        self.persons = bench.count(100_000 * factor)
        self.old: Database = stack.enter_context(bench.graphdb(start=False))
        self.restore_seconds = self.old.restore(bench.persons_snapshot(factor)).seconds
        self.old.start()
        self.old.wait_until("readonly", "disable")  # It succeeds once the node can keep holds.
        self.new: Database = stack.enter_context(bench.graphdb(3, config=_CONFIG))
        self.source, self.proxy_address = self.old.addresses[0], free_address()
        log = stack.enter_context(open(self.new.folder / "proxy.log", "w"))
        self.proxy = stack.enter_context(subprocess.Popen(
            [bench.program("graphdb-write-proxy"), "--listen", self.proxy_address,
             "--metrics-listen", free_address(), "--primary", self.source,
             "--shadow", ",".join(self.new.addresses)],
            stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        stack.callback(self.proxy.kill)

    def command(self, *words: str) -> str:
        return self.new.cli("migrate", *words).output

    def wait_synced(self) -> None:
        self.command("status", "--wait-synced", "--timeout", str(WAIT_SECONDS_MAX))

    def settle(self) -> None:
        """Compactions, and the indexes and counts that a restored or promoted database builds,
        would take the processors from what is measured next."""
        self.bench.settle(self.old.pids + self.new.pids)

    @contextlib.contextmanager
    def load(self, address: str, write_percent: int = 50, rate: int = _RATE) -> Iterator[Load]:
        self.settle()
        load = Load()
        with subprocess.Popen(
                [self.bench.program("live_load"), "--address", address, "--clients", "8",
                 "--nodes", str(self.persons), "--rate", str(rate),
                 "--write-percent", str(write_percent)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as clients:
            assert clients.stdout is not None
            clients.stdout.readline()
            try:
                yield load
            finally:
                output, _ = clients.communicate()
        if clients.returncode != 0:
            raise Failure(f"a client of {address} failed")
        load.requests = [(kind, int(begin_us) / 1e6, int(took_us) / 1e6)
                         for kind, begin_us, took_us in map(str.split, output.splitlines())]

    def rate(self, address: str, write_percent: int) -> float:
        with self.load(address, write_percent, rate=0) as load:
            begin, end = _interval(self.bench.seconds(2))
        return len(load.ms(begin, end)) / (end - begin)

    def backfill_seconds(self) -> float:
        self.settle()
        begin = time.monotonic()
        self.command("start", "--source", self.source)
        self.wait_synced()
        return time.monotonic() - begin

    def pause_ms(self, command: str) -> float:
        """Returns the longest write around one cutover or rollback."""
        with self.load(self.proxy_address) as load:
            time.sleep(self.bench.seconds(_SETTLE_SECONDS))
            self.wait_synced()
            begin = time.monotonic()
            self.command(command)
            _, end = _interval(self.bench.seconds(_SETTLE_SECONDS))
        return max(load.ms(begin, end, "w"))


def _before_cutover(bench: Bench, it: Migration) -> Figures:
    for title, percent in (("reads", 0), ("half writes", 50), ("writes", 100)):
        proxied, direct = take_turns([it.proxy_address, it.source], bench.rounds(3),
                                     lambda address: it.rate(address, percent))
        yield medians(f"Throughput through the proxy, against direct calls: {title}", proxied,
                      direct, "/s", Bar(0.6, 0.9, at_least=True))
    # A person has 31 keys with its relationships. The backfill must outlast the measurement.
    throttle = min(20_000, round(31 * it.persons / (3 * _LATENCY_SECONDS)))
    with it.load(it.source) as load:
        quiet = _interval(bench.seconds(_LATENCY_SECONDS))
        it.command("throttle", str(throttle))
        it.command("start", "--source", it.source)
        it.new.wait_until("migrate", "status", expect="backfilling")
        busy = _interval(bench.seconds(_LATENCY_SECONDS))
        if "backfilling" not in it.command("status"):
            raise Failure("the throttled backfill ended during the measurement")
    yield compare(f"p99 during a backfill of {throttle:,} keys per second, against without",
                  quantile(load.ms(*busy), 0.99), quantile(load.ms(*quiet), 0.99), "ms",
                  Bar(2, 1.2))


def live_migration(bench: Bench, cases: dict[str, int]) -> Figures:
    """A case names the size of its graph."""
    pauses = {}
    for name, factor in cases.items():
        with contextlib.ExitStack() as stack:
            it = Migration(bench, factor, stack)
            if name == "proxy":
                yield from _before_cutover(bench, it)
                continue
            backfill = it.backfill_seconds()
            with it.load(it.proxy_address) as load:
                steady = _interval(bench.seconds(_LATENCY_SECONDS))
            cutovers, rollbacks = zip(*((it.pause_ms("cutover"), it.pause_ms("rollback"))
                                        for _ in range(bench.rounds(3))))
            proxy_mib, node_mib = peak_mib(it.proxy.pid), peak_mib(*it.new.pids)
        pauses[name] = statistics.median(cutovers)
        yield compare(f"Longest write pause of a cutover against the steady write p99, {name}"
                      " graph", max(cutovers), quantile(load.ms(*steady, "w"), 0.99), "ms",
                      Bar(30, 5) if name == "small" else Bar())
        yield amount(f"Longest pause of a rollback, {name} graph", max(rollbacks), "ms").detail()
        yield ratio(f"Backfill against `restore`, {name} graph", backfill / it.restore_seconds,
                    Bar(8, 3)).also({"Measured": text(backfill, "s")})
        yield amount(f"Peak memory of the proxy, {name} graph", proxy_mib, "MiB")
        yield amount(f"Peak memory of a node of the cluster, {name} graph", node_mib, "MiB")
    if len(pauses) == 2:
        yield compare("Median pause of a cutover, large graph against small", pauses["large"],
                      pauses["small"], "ms", Bar(1.5, 1))


LIVE_MIGRATION = Suite(
    "live-migration", "Throughput is the median of three alternating rounds with clients that never"
    " wait. Latency is measured at 400 requests per second, half of them writes. Each graph has"
    " three cutovers.", {"proxy": 1, "small": 1, "large": 10}, live_migration)
