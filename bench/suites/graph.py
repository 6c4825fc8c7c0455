"""Loading and small queries on the graph of persons, beside Kuzu and Grafeo."""

import json
from pathlib import Path
from typing import Any, Iterable

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, amount, compare, ratio, text
from bench.processes import launcher, peak_mib, run

GRPC_PACKAGES = ["@grpc/grpc-js", "@grpc/proto-loader"]
SMALL_MEMORY: launcher.Sections = {
    "storage": {"block_cache": "384MiB", "node_cache": "128MiB", "write_buffer": "64MiB"},
    "query": {"memory_budget": "512MiB"}}
# The two caches, four write buffers, the requests' budget and the largest adjacency cache.
SMALL_MEMORY_MIB = 384 + 128 + 4 * 64 + 512 + 256

_LOAD, _EMPTY, _POINT = "bulk load", "empty call", "point by id"
_HOPS = ["1-hop count distinct", "2-hop count distinct", "3-hop count distinct"]
_WRITES = ["insert node, autocommit", "insert edge, autocommit"]
# The names in the peers' runners, with a title and the limits against Kuzu.
_OPERATIONS = {
    _POINT: ("Indexed lookup", Bar(2, 0.5)),
    "point by property, no idx": ("Lookup without an index", Bar()),
    _HOPS[0]: ("1 hop", Bar()),
    _HOPS[1]: ("2 hops", Bar(0.15, 0.05)),
    _HOPS[2]: ("3 hops", Bar(0.3, 0.1)),
    "shortest path <=10": ("Shortest path", Bar(0.5, 0.1)),
    _WRITES[0]: ("Insert a node", Bar()),
    _WRITES[1]: ("Insert a relationship", Bar()),
    _LOAD: ("Bulk load", Bar(2, 1)),
}

Run = dict[str, Any]  # by operation, in the format of the peers' runners


def _ms(results: Run, name: str) -> float:
    entry = results[name]
    return float(entry["seconds"] * 1000 if name == _LOAD else entry["median_us"] / 1000)


def _expect_equal_answers(ours: Run, other: Run, title: str) -> None:
    """A runner that runs out of time has fewer samples, and so another sum."""
    for name in (_OPERATIONS.keys() & ours.keys() & other.keys()) - {*_WRITES, _LOAD}:
        launcher.expect_equal(f"the sum and the samples of '{name}' against {title}",
                              *((each[name]["sum"], each[name]["n"]) for each in (ours, other)))


def load_persons(bench: Bench, database: Database, data: Path) -> float:
    """Returns the seconds of the load, with the index, as Kuzu's includes its primary key."""
    index = database.cli("exec", "CREATE INDEX person_id FOR (p:Person) ON (p.id)")
    load = database.cli("import", "--nodes", f"Person={data / 'persons.csv'}",
                        "--relationships", f"KNOWS={data / 'knows.csv'}")
    bench.settle(database.pids, compact=True)
    return index.seconds + load.seconds


def _graphdb(bench: Bench, names: Iterable[str], nodes: int = 1, factor: int = 1,
             config: launcher.Sections | None = None) -> Run:
    data = bench.persons(factor)
    with bench.graphdb(nodes, config=config) as database:
        seconds = load_persons(bench, database, data)
        results = bench.client("graphOperations", needs=GRPC_PACKAGES, grpc=database.addresses[0],
                               data=data, library=bench.shared("bench-peers") / "lib.mjs",
                               only=[_EMPTY, *(name for name in names if name != _LOAD)],
                               warm_up_calls=bench.rounds(2000))
        return {**results, _LOAD: {"seconds": seconds}, "peak_mib": peak_mib(*database.pids)}


def _peer(bench: Bench, name: str, package: str) -> Run:
    with bench.folder() as folder:
        run("node", bench.shared("bench-peers") / f"{name}.mjs", bench.persons(), folder / "db",
            cwd=bench.packages(package))
        return dict(json.loads((folder / "db.result.json").read_text()))


def against_peers(bench: Bench) -> Figures:
    kuzu, grafeo = _peer(bench, "kuzu", "kuzu"), _peer(bench, "grafeo", "@grafeo-db/js")
    ours = _graphdb(bench, _OPERATIONS)
    _expect_equal_answers(ours, kuzu, "Kuzu")
    _expect_equal_answers(ours, grafeo, "Grafeo")
    for name, (title, bar) in _OPERATIONS.items():
        ms = _ms(ours, name)
        if name == _POINT:
            title += f", less {text(_ms(ours, _EMPTY), 'ms')} for an empty gRPC call"
            ms -= _ms(ours, _EMPTY)
        yield compare(title, ms, _ms(kuzu, name), "ms", bar).also(
            {"Grafeo": text(_ms(grafeo, name), "ms") if name in grafeo else "failed"})


def on_cluster(bench: Bench) -> Figures:
    one, three = (_graphdb(bench, _HOPS, nodes) for nodes in (1, 3))
    _expect_equal_answers(three, one, "one node")
    for name in [*_HOPS, _LOAD]:
        yield ratio(f"{_OPERATIONS[name][0]}, three nodes against one",
                    _ms(three, name) / _ms(one, name), Bar(None, None if name == _LOAD else 2))


def on_larger_graph(bench: Bench) -> Figures:
    names = [_POINT, *_WRITES, _LOAD]
    small, large = (_graphdb(bench, names, 1, factor, SMALL_MEMORY) for factor in (1, 10))
    for name in names:
        yield ratio(f"{_OPERATIONS[name][0]}, ten times the graph against the graph",
                    _ms(large, name) / _ms(small, name), Bar(None if name == _LOAD else 1.5)).also(
            {"Measured": text(_ms(large, name), "ms")})
    yield amount("Peak memory of the node, ten times the graph", large["peak_mib"], "MiB",
                 Bar(SMALL_MEMORY_MIB)).also({"Baseline": text(small["peak_mib"], "MiB")})


GRAPH = Suite(
    "graph", "A time is the median of 50 to 1,000 calls from Node.js, one at a time. The baseline"
    " is Kuzu unless the row names another. The checksums of the answers must be equal.",
    {"peers": against_peers, "cluster": on_cluster, "large": on_larger_graph})
