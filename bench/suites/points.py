"""Point reads and writes over gRPC: against etcd, against another build, and by thread."""

import contextlib
import statistics
from pathlib import Path

from bench import peers
from bench.context import Bench, Figures, Suite
from bench.figures import (Bar, amount, compare, median_ratio, ratio, standard_error, take_turns,
                           text)
from bench.point_load import TITLES, Clocks, PointLoad, Turn
from bench.processes import Failure, note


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
         ("write", 1, 0.7, 1.2), ("write", 64, 1, 1.5), ("write", 256, 1, 1.5)]}, against_etcd)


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


def loop_shares(bench: Bench, cases: dict[str, int]) -> Figures:
    for processors in cases.values():
        with bench.graphdb(3, config={"node": {"processors": processors}}) as database:
            load = PointLoad(bench, database)
            for operation in sorted(TITLES, key=lambda name: "write" in name):
                turn = load.turn(operation, 5, warmup=1, clocks=_thread_clocks)
                if not turn.cpu_us:
                    raise Failure("this kernel does not report the CPU time of threads")
                others = dict(turn.cpu_us_by_id)
                loops = [others.pop(pid) for pid in database.pids]  # A loop has its process's id.
                yield compare(f"{TITLES[operation]}, `node.processors: {processors}`", sum(loops),
                              turn.cpu_us, "µs").also(
                    {"Rate": text(turn.rate, "/s"), "Ceiling": text(1e6 / max(loops), "/s"),
                     "Busiest other thread": text(max(others.values()) / max(loops))})


LOOPS = Suite(
    "loops", "Three nodes serve 64 clients for 5 s. A row compares the event loops' CPU time per"
    " call with that of all threads. At the ceiling, the busiest loop would use a whole core. The"
    " last column is relative to that loop.",
    {"processors-2": 2, "processors-8": 8}, loop_shares)
