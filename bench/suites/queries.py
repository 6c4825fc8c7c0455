"""Whole-graph queries on a social network in the schema of LDBC SNB, beside Kuzu."""

import contextlib
import statistics
from functools import partial
from pathlib import Path
from typing import Any, Iterator

from bench import social_graph
from bench.context import ROOT, Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, amount, compare, quantile, ratio, summary, take_turns, text
from bench.processes import Failure, launcher, note, peak_mib
from bench.suites.graph import SMALL_MEMORY, SMALL_MEMORY_MIB

_SCANS, _SHORT, _COMPLEX = (ROOT / f"bench/queries/{name}.cypher"
                            for name in ("scans", "short", "complex"))
_THREADS = 2
_LARGE_CACHE_MIB = 1536
_CACHE_BYTES = "graphdb_read_cache_bytes"

Results = dict[str, dict[str, Any]]  # by the name of the query


class Network:
    """A folder with CSV files, a snapshot of them and Kuzu's database. Later runs reuse it."""

    def __init__(self, bench: Bench, factor: int = 1, source: Path | None = None) -> None:
        self.bench = bench
        self.lsqb = sorted(bench.shared("conformance/lsqb/cypher").glob("q*.cypher"))
        self.keys = factor == 1  # On the large graph, constraints take long and are not needed.
        scale = factor * max(bench.scale, 0.02)
        self.data = bench.work / (source.name if source else f"social-{scale:g}-x{factor}")
        if not (self.data / "graph.json").exists():
            note(f"writing {self.data}")
            graph = social_graph.convert(source) if source else social_graph.generate(scale)
            graph.write(self.data)
        if not (self.data / "snapshot").exists():
            with bench.graphdb() as database:
                self._import(database)
                database.create_snapshot(self.data / "snapshot")

    def _import(self, database: Database) -> None:
        files = []
        for label in social_graph.NODE_COLUMNS:
            labels = ":".join(filter(None, [label, social_graph.SECOND_LABELS.get(label)]))
            files += ["--nodes", f"{labels}={self.data / label}.csv"]
        for edge in social_graph.EDGE_COLUMNS:
            files += ["--relationships", f"{edge[1]}={self.data / social_graph.edge_file(edge)}"]
        database.cli("import", "--id-type", "integer", *files)
        for label in social_graph.NODE_COLUMNS if self.keys else ():  # as Kuzu's primary keys
            database.execute(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")

    @contextlib.contextmanager
    def server(self, nodes: int = 1, workers: int = _THREADS, release: str = "",
               large: bool = False) -> Iterator[Database]:
        """Yields an idle database that has just been restarted, with an empty read cache."""
        config: launcher.Sections = {"query": {"worker_threads": workers}}
        if large:
            config = {**SMALL_MEMORY, "query": {**SMALL_MEMORY["query"], **config["query"],
                                                "read_cache": f"{_LARGE_CACHE_MIB}MiB"}}
        programs = self.bench.baseline(release) if release else None
        with self.bench.graphdb(nodes, 9, config, programs, start=False) as database:
            database.restore(self.data / "snapshot")
            for restarted in (False, True):
                database.start()
                if large and not restarted:
                    for [name] in database.json("query", "SHOW CONSTRAINTS YIELD name")["rows"]:
                        database.execute(f"DROP CONSTRAINT {name}")
                database.wait_until("query", "CALL db.awaitIndexes(600)")
                self.bench.settle(database.pids, compact=True)
                if not restarted:
                    database.cluster.stop()
            yield database

    def restart(self, database: Database, cache_bytes: float) -> None:
        self.bench.settle(database.pids)
        database.restart(read_cache=f"{cache_bytes:.0f}B")

    def job(self, *databases: Database, seconds: float = 0.5, **more: Any) -> Any:
        """Runs the scans and LSQB unless `files` names others; see client/queries.mjs."""
        job: dict[str, Any] = {"files": [_SCANS, *self.lsqb], "timeout_ms": 300_000, **more}
        result = self.bench.client("queries", *databases, data=self.data, **job,
                                   seconds=self.bench.seconds(seconds),
                                   rounds=self.bench.rounds(3),
                                   warm_up_calls=self.bench.rounds(500))
        for name, query in result["queries"].items():
            if "error" in query:
                raise Failure(f"{name}: {query['error']}")
            query["ms"] = statistics.median(query["rounds"])
        return result

    def ours(self, database: Database, **more: Any) -> Results:
        return dict(self.job(database, **more)["queries"])

    def kuzu(self, **more: Any) -> Results:
        return dict(self.job(needs=["kuzu"], kuzu=self.data / "kuzu", threads=_THREADS,
                             **more)["queries"])


def _ratios(ours: Results, other: Results, same_graph: bool = True) -> list[float]:
    for name in ours:
        if same_graph and ours[name]["answers"] != other[name]["answers"]:
            raise Failure(f"the answers to {name} differ")
    return [ours[name]["ms"] / other[name]["ms"] for name in ours]


def _mean(ours: Results, other: Results, same_graph: bool = True) -> float:
    return statistics.geometric_mean(_ratios(ours, other, same_graph))


def _of(results: Results, *files: Path) -> Results:
    return {name: result for name, result in results.items()
            if result["file"] in {file.name for file in files}}


def _first_ms(results: Results) -> float:
    return float(next(iter(results.values()))["first_ms"])


def _against_kuzu(title: str, ours: Results, kuzu: Results, bar: Bar = Bar()) -> Figures:
    def span(results: Results) -> str:
        times = [results[name]["ms"] for name in ours]
        return f"{text(min(times), 'ms')} to {text(max(times), 'ms')}"

    for name, result in ours.items():
        yield compare(name, result["ms"], kuzu[name]["ms"], "ms").detail()
    yield ratio(f"{title} against Kuzu", _mean(ours, kuzu), bar).also(
        {"Measured": span(ours), "Baseline": span(kuzu), "Worst": text(max(_ratios(ours, kuzu)))})


def _cold(network: Network, results: Results) -> Figures:
    for title, files in (("scan", [_SCANS]), ("join", network.lsqb)):
        yield amount(f"First {title} without a saved cache", _first_ms(_of(results, *files)), "ms")


def _after_restart(network: Network, database: Database, cache_bytes: float, bar: Bar,
                   **kuzu: int) -> Figures:
    """The client starts as soon as the node answers. Opening Kuzu's database is not counted."""
    network.restart(database, cache_bytes)
    ours, theirs = network.ours(database, files=[_SCANS]), network.kuzu(files=[_SCANS], **kuzu)
    _ratios(ours, theirs)
    yield compare("First scan after a restart, against Kuzu's first", _first_ms(ours),
                  _first_ms(theirs), "ms", bar)


def against_kuzu(bench: Bench) -> Figures:
    network = Network(bench)
    files = [_SCANS, *network.lsqb, _SHORT, _COMPLEX]
    kuzu = network.kuzu(files=files)
    with network.server() as database:
        ours = network.ours(database, files=files)
        yield amount("Size of the read cache", database.metric(_CACHE_BYTES) / 2 ** 20, "MiB")
    for title, group, bar in (("Ten scans and aggregates", [_SCANS], Bar()),
                              ("The joins of LSQB", network.lsqb, Bar()),
                              ("The 14 complex reads of SNB", [_COMPLEX], Bar(0.7, 0.3)),
                              ("Its 7 short reads", [_SHORT], Bar())):
        yield from _against_kuzu(title, _of(ours, *group), kuzu, bar)
    yield from (figure.detail() for figure in summary(
        "Scans and LSQB against Kuzu", _ratios(_of(ours, _SCANS, *network.lsqb), kuzu),
        Bar(2, 0.8), Bar(10, 2)))


def on_sample(bench: Bench) -> Figures:
    network = Network(bench, source=bench.shared("datasets/ldbc-snb-sample"))
    kuzu = network.kuzu(files=[_SHORT, _COMPLEX])
    with network.server() as database:
        ours = network.ours(database, files=[_SHORT, _COMPLEX])
    _ratios(ours, kuzu)
    yield from _against_kuzu("The complex reads on LDBC's sample", _of(ours, _COMPLEX), kuzu)


def beside_writes(bench: Bench) -> Figures:
    network = Network(bench)
    with network.server() as database:
        alone = network.ours(database)
        beside = network.job(database, beside="writes")
        probes = network.job(database, beside="probes", only="LSQB q9", seconds=10)
    rate = 1000 * len(beside["writes_beside"]) / beside["ms"]
    yield ratio(f"Scans and LSQB beside {rate:.0f} writes a second to the same labels, against no"
                " writes", _mean(beside["queries"], alone, same_graph=False), Bar(2, 1.2))
    yield compare("p99 of point writes beside LSQB q9, against alone",
                  quantile(probes["writes_beside"], 0.99), quantile(probes["writes_alone"], 0.99),
                  "ms", Bar(3, 1.5))


def two_servers(title: str, first: dict[str, Any], second: dict[str, Any], rounds: int, bar: Bar,
                bench: Bench, **job: Any) -> Figures:
    network = Network(bench)
    with network.server(**first) as one, network.server(**second) as other:
        sides = take_turns([one, other], bench.rounds(rounds), partial(network.ours, **job))
    yield ratio(title, statistics.median(map(_mean, *sides)), bar)


QUERIES = Suite(
    "queries", "A time is the median of at least three rounds after the first, or of fewer if they"
    " take more than 10 s. The ratio for several queries is a geometric mean. The answers of the"
    " two sides must be equal.",
    {"kuzu": against_kuzu, "sample": on_sample, "writes": beside_writes,
     "release": partial(two_servers, "Scans and LSQB against the baseline", {},
                        {"release": "775458e"}, 3, Bar(1.15, 0.7), seconds=0.2),
     "cluster": partial(two_servers, "Scans and LSQB on three nodes with nine shards, against one",
                        {"nodes": 3}, {}, 1, Bar(3, 1.5)),
     "workers": partial(two_servers, "LSQB q9 on two workers, against one", {}, {"workers": 1}, 5,
                        Bar(0.65, 0.55), only="LSQB q9", seconds=1)})


def with_half_the_cache(bench: Bench) -> Figures:
    network = Network(bench)
    with network.server() as database:
        whole = network.ours(database)
        needed = database.metric(_CACHE_BYTES)
        yield from _cold(network, whole)
        yield from _after_restart(network, database, 2 * needed, Bar(3, 1))
        network.restart(database, needed / 2)
        yield from summary("Scans and LSQB with half of the cache against all",
                           _ratios(network.ours(database), whole), Bar(4, 1.5), Bar(15, 3))


CACHE = Suite("cache", "One node runs the scans and LSQB, and is restarted with other sizes of the"
              " read cache.", {"half": with_half_the_cache})


def on_larger_graph(bench: Bench) -> Figures:
    small, large = Network(bench), Network(bench, factor=10)
    with large.server(large=True) as database:
        cold = large.ours(database)  # The first queries run while the read cache is being loaded.
        with small.server(large=True) as other:
            base, warm = small.ours(other), large.ours(database)
        _ratios(cold, warm)
        yield from summary("Scans and LSQB against a tenth of the graph",
                           _ratios(warm, base, same_graph=False), Bar(10))
        yield from _cold(large, cold)
        yield amount("Peak memory of the node", peak_mib(*database.pids), "MiB",
                     Bar(SMALL_MEMORY_MIB + _LARGE_CACHE_MIB))
        _ratios(_of(warm, _SCANS), large.kuzu(files=[_SCANS]))
        quarter = max(round(database.metric(_CACHE_BYTES) / 4), 64 << 20)  # Kuzu needs that much.
        yield from _after_restart(large, database, quarter, Bar(), memory=quarter)
        ours = large.ours(database)
    kuzu: Results = {}
    for name in ours:
        try:
            kuzu |= large.kuzu(memory=quarter, only=f"^{name}$", timeout_ms=10_000)
        except Failure as error:
            note(f"left out, because Kuzu lacks the memory or the time: {error}")
    both = {name: ours[name] for name in kuzu}
    for title, files in (("scans", [_SCANS]), ("joins of LSQB", large.lsqb)):
        if group := _of(both, *files):
            yield from _against_kuzu(f"{len(group)} {title} with {quarter >> 20} MiB", group, kuzu)
    yield ratio("All of them against Kuzu", _mean(both, kuzu), Bar(1, 0.4)).detail()


LARGE = Suite(
    "large-graph", "One node runs the scans and LSQB on ten times the graph, without constraints."
    " The read cache and Kuzu's buffer pool then get a quarter of what the cache needs. Queries for"
    " which Kuzu lacks the memory or 10 s are left out.", {"quarter": on_larger_graph})
