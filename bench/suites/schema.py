"""CREATE INDEX and CREATE CONSTRAINT on three nodes, and what clients notice of them."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, compare, ratio
from bench.point_load import PointLoad
from bench.processes import Failure

_FILL_NODES = 25_000  # of one statement
# The multiplier scatters the values, so that their order is not that of the nodes.
_FILL = ("UNWIND range({first}, {last}) AS i CREATE (:Person {{name: 'Person ' + toString(i), "
         "email: toString(i * 2654435761 % 4294967296) + '@example.org', age: i % 80}})")


class Build(NamedTuple):
    title: str
    kind: str
    definition: str
    growth: Bar  # of its time on ten times the graph
    rounds: int = 1  # A build that is repeated is too short for clients to notice.


def _create(database: Database, build: Build) -> float:
    """Returns the seconds until nothing continues in the background."""
    begin = time.monotonic()
    try:
        database.execute(f"CREATE {build.kind} b {build.definition}")
    except Failure as error:
        if "timed out" not in str(error):
            raise
        database.wait_until("query", "SHOW INDEXES YIELD name, state WHERE name = 'b'",
                            expect="ONLINE")
    if build.kind == "CONSTRAINT":
        database.wait_until("query", "SHOW CONSTRAINTS YIELD keyState", expect="ONLINE")
    return time.monotonic() - begin


def _seconds(bench: Bench, database: Database, build: Build) -> float:
    samples = []
    for _ in range(bench.rounds(build.rounds)):
        bench.settle(database.pids)
        samples.append(_create(database, build))
        database.execute(f"DROP {build.kind} b")
    return statistics.median(samples)


def _p99_ratio(bench: Bench, database: Database, load: PointLoad, build: Build) -> float:
    def p99() -> float:
        return load.turn("cypher-write", 1, clients=4, warmup=0.1).p99_ms

    bench.settle(database.pids)
    alone = [p99() for _ in range(bench.rounds(5))]
    with ThreadPoolExecutor(1) as pool:
        creation, during = pool.submit(_create, database, build), [p99()]
        while not creation.done():
            during.append(p99())
        creation.result()
    database.execute(f"DROP {build.kind} b")
    return statistics.mean(during) / statistics.mean(alone)


def builds(bench: Bench, cases: dict[str, Build]) -> Figures:
    times = []
    for persons in (bench.count(100_000), bench.count(1_000_000)):
        with bench.graphdb(3) as database:
            load = PointLoad(bench, database, keys=1000)  # It chooses its ids, so it comes first.
            for first in range(0, persons, _FILL_NODES):
                last = min(first + _FILL_NODES, persons) - 1
                database.execute(_FILL.format(first=first, last=last))
            database.execute("UNWIND range(1, 10) AS n CREATE (:Rare {n: n})")
            times.append({name: _seconds(bench, database, build) for name, build in cases.items()})
            for build in cases.values():
                if len(times) == 2 and build.rounds == 1:
                    yield ratio(f"{build.title}: p99 of clients during the larger build, against"
                                " without", _p99_ratio(bench, database, load, build), Bar(3, 1.5))
    small, large = times
    for name, build in cases.items():
        yield compare(build.title, large[name], small[name], "s", build.growth)
    if {"index", "constraint"} <= cases.keys():
        yield ratio("A constraint against an index", large["constraint"] / large["index"],
                    Bar(2.5, 1.5)).detail()


SCHEMA = Suite(
    "schema", "A time is that of a build on three nodes with 1,000,000 graph nodes, against"
    " 100,000. The p99 of four writing clients is the mean over windows of 1 s.",
    {"rare": Build("An index on a label that only ten nodes have", "INDEX",
                   "FOR (r:Rare) ON (r.n)", Bar(2, 1.2), rounds=5),
     "index": Build("An index", "INDEX", "FOR (p:Person) ON (p.email)", Bar(12, 10)),
     "constraint": Build("A constraint", "CONSTRAINT", "FOR (p:Person) REQUIRE p.email IS UNIQUE",
                         Bar(12, 10))}, builds)
