"""Point reads and writes over gRPC: against etcd, against another build, and by thread."""

import contextlib
import statistics
from pathlib import Path
from typing import Iterator

from bench import peers
from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import (Bar, amount, median_ratio, paired, ratio, standard_error, take_turns,
                           text)
from bench.point_load import TITLES, Clocks, PointLoad, Turn
from bench.processes import Failure, launcher, note
from bench.suites.shop import run_shop


def _cells(turn: Turn) -> dict[str, str]:
    return {"p50": text(turn.p50_ms, "ms"), "p99": text(turn.p99_ms, "ms"),
            "CPU per call": text(turn.cpu_us, "µs")}


def against_etcd(bench: Bench, cases: dict[str, tuple[str, int, Bar]]) -> Figures:
    with peers.etcd(bench) as etcd, bench.graphdb(3) as database:
        theirs, ours = PointLoad(bench, etcd), PointLoad(bench, database)
        for kind, clients, bar in cases.values():
            def turn(operation: str) -> Turn:
                load = ours if operation in TITLES else theirs
                result = load.turn(operation, 2, clients, warmup=0.4)
                if kind == "write":  # Compactions must not run in the turn of the other system.
                    bench.settle(etcd.pids + database.pids, compact=load is ours, period=0.4)
                return result

            operations = [f"etcd-{kind}", kind, f"cypher-{kind}"]
            base, *others = (sorted(turns, key=lambda one: one.rate)[len(turns) // 2]
                             for turns in take_turns(operations, bench.rounds(5), turn))
            yield amount(f"etcd `{'Put' if kind == 'write' else 'Range'}`, {clients} in flight",
                         base.rate, "/s").also(_cells(base))
            for operation, result, limits in zip(operations[1:], others, (bar, Bar())):
                yield ratio(TITLES[operation], result.rate / base.rate, limits).also(
                    {"Measured": text(result.rate, "/s"), **_cells(result)})


ETCD = Suite(
    "etcd", "Three nodes of GraphDB, with nine shards, and three of etcd take turns for five rounds"
    " of 2 s. A row shows the round with the median rate, and its ratio to etcd's.",
    {f"{kind}-{clients}": (kind, clients, Bar(required, target, at_least=True))
     for kind, clients, required, target in [
         ("read", 1, 0.9, 1.2), ("read", 64, 0.9, 1.8), ("read", 256, 0.9, 1.8),
         ("write", 1, 0.7, 1.2), ("write", 64, 0.9, 1.5), ("write", 256, 1, 1.5)]}, against_etcd)


def against_baseline(bench: Bench, cases: dict[str, tuple[str, Bar]]) -> Figures:
    """Short turns cancel the drift of the machine. Two processes of one program also differ, for
    example in the layout of their memory, so each pair of nodes counts as one sample."""
    builds = [bench.programs(), bench.baseline("cfc64e6")]
    samples: dict[str, list[list[list[float]]]] = {name: [] for name in cases}
    for pair in range(bench.rounds(10)):
        order = -1 if pair % 2 else 1
        with contextlib.ExitStack() as stack:
            nodes = [stack.enter_context(bench.graphdb(programs=one)) for one in builds[::order]]
            loads = [PointLoad(bench, node) for node in nodes]
            for name, (operation, _) in cases.items():
                turns = take_turns(loads, 1 + bench.rounds(8), lambda load: load.turn(
                    operation, 0.2, clients=16, warmup=0.03).cpu_us)
                samples[name].append([side[1:] for side in turns[::order]])
                note(f"{name}, pair {pair + 1}: {median_ratio(*samples[name][-1]):.3f}")
    for name, (operation, bar) in cases.items():
        ratios = [median_ratio(*sides) for sides in samples[name]]
        ours, theirs = (statistics.median(sum(side, [])) for side in zip(*samples[name]))
        mean = statistics.geometric_mean(ratios)
        yield ratio(f"CPU of a {TITLES[operation]}", mean, bar).also(
            {"Measured": text(ours, "µs"), "Baseline": text(theirs, "µs"), "Ratio": f"{mean:.3f}",
             **standard_error(ratios)})


CPU = Suite(
    "cpu", "One node of this build and one of the baseline serve 16 clients in eight alternating"
    " rounds of 0.2 s, after one for warming up. The ratio of the servers' CPU time per call is the"
    " median of the rounds, averaged over ten new pairs of nodes.",
    {"read": ("cypher-read", Bar(1.02, 0.95)), "write": ("cypher-write", Bar(1.02, 0.95))},
    against_baseline)


def _thread_clocks(pids: list[int]) -> Clocks:
    clocks = {}
    for pid in pids:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has ended.
                clocks[int(thread.name)] = int((thread / "schedstat").read_text().split()[0]) / 1e9
    return clocks


@contextlib.contextmanager
def _both_builds(bench: Bench, processors: int) -> Iterator[list[Database]]:
    config: launcher.Sections = {"node": {"processors": processors}}
    with (bench.graphdb(3, config=config) as ours,
          bench.graphdb(3, config=config, programs=bench.baseline("cfc64e6")) as theirs):
        yield [ours, theirs]


def _by_thread(work: str, busiest: list[list[float]], total: list[list[float]]) -> Figures:
    """Each list has the milliseconds of this build and of the baseline, by round."""
    if not statistics.median(busiest[0]):
        raise Failure("this kernel does not report the CPU time of threads")
    yield paired(f"{work}: CPU of the busiest thread", busiest[0], busiest[1], "ms",
                 Bar(0.5, 0.2)).also({"Ceiling": text(1000 / statistics.median(busiest[0]), "/s")})
    yield paired(f"{work}: CPU of all threads", total[0], total[1], "ms")


def threads_of_orders(bench: Bench) -> Figures:
    with _both_builds(bench, 8) as databases:
        sides = run_shop(bench, dict(zip(("this build", "the baseline"), databases)))
    yield from _by_thread("Order", [side.per_order("busiest_ms") for side in sides],
                          [side.per_order("cpu_ms") for side in sides])


def threads_of_points(bench: Bench) -> Figures:
    with _both_builds(bench, 8) as databases:
        loads = [PointLoad(bench, database, connections=4) for database in databases]
        for work, operation in (("Lookup", "cypher-read"), ("Update", "cypher-write")):
            sides = take_turns(loads, bench.rounds(5), lambda load: load.turn(
                operation, 1.5, warmup=0.3, clocks=_thread_clocks))
            yield from _by_thread(
                work, [[max(turn.cpu_us_by_id.values()) / 1000 for turn in side] for side in sides],
                [[turn.cpu_us / 1000 for turn in side] for side in sides])


def lone_write(bench: Bench) -> Figures:
    with _both_builds(bench, 2) as databases:
        loads = [PointLoad(bench, database) for database in databases]
        ours, theirs = take_turns(loads, bench.rounds(7), lambda load: load.turn(
            "cypher-write", 0.6, clients=1, warmup=0.2).p50_ms)
    yield paired("Median latency of a lone client's update", ours, theirs, "ms", Bar(0.8, 0.5))


LOOPS = Suite(
    "loops", "Three nodes of this build and three of the baseline take turns, with nine shards and"
    " `node.processors: 8`, or 2 for the lone client. Orders come from 32 clients, and lookups and"
    " updates from 64, which share four connections to each node. At the ceiling, the busiest"
    " thread would use a whole core. A ratio is the median of the ratios within each round.",
    {"orders": threads_of_orders, "points": threads_of_points, "lone-write": lone_write})
