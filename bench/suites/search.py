"""Vector search beside pgvector's, and full-text search beside PostgreSQL's."""

import contextlib
from typing import Any, Callable, Iterator

from bench import peers
from bench.context import Bench, Figures, Suite
from bench.figures import Bar, amount, compare, medians


@contextlib.contextmanager
def _steps(bench: Bench) -> Iterator[Callable[[str], Any]]:
    """Yields a function that runs a step of client/search.mjs."""
    def step(name: str) -> Any:
        bench.settle(database.pids, period=3)
        return bench.client("search", database, needs=["pg"], step=name, queries=bench.rounds(100),
                            count=bench.count(100_000, 1000), postgres=postgres.addresses[0])

    settings = {"shared_buffers": "2GB", "maintenance_work_mem": "1GB"}
    with peers.postgres(bench, settings) as postgres, bench.graphdb() as database:
        yield step


def vectors(bench: Bench) -> Figures:
    with _steps(bench) as step:
        ours, theirs = step("loadVectors")
        exact, approximate = step("exact"), step("approximate")
    yield compare("Loading the vectors", sum(ours), sum(theirs), "ms").detail()
    for title, (ours, theirs), bar in (
            ("Vectors, against pgvector's exact scan", exact["quiet"], Bar(0.5, 0.1)),
            ("The same, each after a write to GraphDB", exact["written"], Bar()),
            ("Vectors, against pgvector's HNSW index", approximate["pair"], Bar())):
        yield medians(title, ours, theirs, "ms", bar)
    yield amount("Share of the true ten best that HNSW finds", 100 * approximate["recall"], "%")
    yield amount("Building the HNSW index", approximate["build"] / 1000, "s")
    yield amount("First search of GraphDB", exact["first"] / 1000, "s")


def texts(bench: Bench) -> Figures:
    with _steps(bench) as step:
        ours, theirs = step("loadTexts")
        yield compare("Loading the documents", sum(ours), sum(theirs), "ms").detail()
        for kind, (ours, theirs) in step("texts").items():
            yield medians(f"Documents for two {kind} words, against a GIN index and `ts_rank`",
                          ours, theirs, "ms", Bar(1.5, 0.7))


SEARCH = Suite(
    "search", "One node and PostgreSQL take turns, each through its JavaScript driver. A time is"
    " the median of 100 vector queries or 20 text queries for the ten best results.",
    {"vectors": vectors, "texts": texts})
