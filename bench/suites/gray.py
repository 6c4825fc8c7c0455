"""What clients of the healthy nodes notice while one node has a gray failure."""

import contextlib
from typing import Callable, ContextManager

from bench.context import Bench, Figures, Suite
from bench.figures import Bar, amount, compare, quantile
from bench.processes import launcher, note
from prod.testing.launcher.gray import GrayFaults

Fault = Callable[[GrayFaults, launcher.Node], ContextManager[None]]
Samples = dict[str, list[float]]  # milliseconds of the "writes" and "reads" that succeeded


def measure(bench: Bench, baseline: Fault, fault: Fault) -> list[Samples]:
    """The victim is the bootstrap node, which also leads the meta group."""
    results = []
    with bench.graphdb(3, start=False) as database:
        faults = GrayFaults(database.cluster)
        database.start()
        database.constrain("Value", "key")
        for each in (baseline, fault):
            database.wait_ready()
            with each(faults, database.nodes[0]):
                results.append(bench.client("keyedValues", database, nodes=[1, 2], clients=4,
                                            after=bench.seconds(15), seconds=bench.seconds(16)))
    return results


def rate(bench: Bench, title: str, fault: Fault) -> Figures:
    healthy, degraded = ((len(one["writes"]) + len(one["reads"])) / bench.seconds(16) for one in
                         measure(bench, lambda *_: contextlib.nullcontext(), fault))
    yield compare(title, degraded, healthy, "/s", Bar(0.7, 0.95, at_least=True))


def slow_disk(bench: Bench) -> Figures:
    return rate(bench, "Rate while one node's syncs take 200 ms", GrayFaults.slow_disk)


def lost_frames(bench: Bench) -> Figures:
    return rate(bench, "Rate while one node loses large frames", GrayFaults.lost_frames)


def freezes(bench: Bench) -> Figures:
    frozen, freezing = (quantile(one["writes"], 0.99) for one in
                        measure(bench, lambda _, victim: victim.paused(), GrayFaults.freezes))
    yield compare("p99 of writes while one node freezes for 2 s in every 4, against its staying"
                  " frozen", freezing, frozen, "ms", Bar(3, 1.5))


def full_load(bench: Bench) -> Figures:
    """Busy processors are no gray failure."""
    with bench.graphdb(3) as database:
        def terms() -> int:
            return sum(group["term"] for group in database.json("raft", "stats")["groups"])
        database.constrain("Value", "key")
        before = terms()
        result = bench.client("bulkMerges", database, nodes=[0, 1, 2], clients=4, loaders=6,
                              batch=bench.count(10_000), after=0, seconds=bench.seconds(60))
        for message in sorted(set(result["errors"])):
            note(message)
        yield amount("New terms of a healthy cluster in 60 s beside six bulk `MERGE` loaders",
                     terms() - before, bar=Bar(0))
        yield amount("Batches of those loaders that fail", len(result["errors"]), bar=Bar(0))
        yield amount("Rows that they store", result["rows"]).detail()


GRAY = Suite(
    "gray", "On three nodes with nine shards, four clients of two nodes write and read values of"
    " 3 KB by key. The third node leads the meta group when its fault begins. A figure covers 16 s"
    " from 15 s after that, and a rate is compared with the healthy cluster.",
    {"slow-disk": slow_disk, "lost-frames": lost_frames, "freezes": freezes,
     "full-load": full_load})
