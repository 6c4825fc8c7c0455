"""How single statements cope with a large graph, on one node."""

import statistics

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, compare
from bench.processes import Failure, launcher
from bench.session import Session

_SLOW_MS = 100  # A round that takes longer is not repeated.
_BUDGET_MIB_MIN = 16  # that a node accepts
_HUB = "(:P {id: 0})"

Cases = dict[str, tuple[str, str]]  # a title and a statement


def _load_people(database: Database, count: int) -> None:
    file = database.folder / "people.csv"
    with open(file, "w") as out:
        out.write("id:ID,at:int,email\n")
        out.writelines(f"{i},{7 * i},user{i * 7919 % count}@example.com\n" for i in range(count))
    database.cli("import", "--id-type", "integer", "--nodes", f"P={file}")
    database.cli("query", "CALL db.awaitIndexes()")


def _cpu_ms(bench: Bench, cases: Cases, count: int) -> list[float]:
    with bench.graphdb(config={"query": {"read_cache": "0B"}}) as database:
        _load_people(database, count)
        session = Session(database)
        session.run(["CREATE CONSTRAINT FOR (p:P) REQUIRE p.id IS UNIQUE",
                     "CREATE INDEX FOR (p:P) ON (p.at)",
                     "MATCH (h:P {id: 0}), (p:P) CALL (h, p) { CREATE (p)-[:F]->(h) }"
                     " IN TRANSACTIONS",
                     "MATCH (p:P) WHERE 100 <= p.id < 110 CREATE (p)-[:RARE]->(p)"])
        bench.settle(database.pids, compact=True)
        first = {text: session.milliseconds([text], 2) for _, text in cases.values()}
        return [ms if ms > _SLOW_MS else session.measure([text])[1] for text, ms in first.items()]


def small_work(bench: Bench, cases: Cases) -> Figures:
    small, large = (_cpu_ms(bench, cases, bench.count(count, 200)) for count in (1000, 50_000))
    for (title, _), ours, base in zip(cases.values(), large, small):
        yield compare(title, ours, base, "ms", Bar(3, 1.2))


SMALL_WORK = Suite(
    "small-work", "A row compares the server's CPU time on 50,000 nodes with that on 1,000, without"
    " the read cache and after a first run. A time is the median of five samples of 12 runs.",
    {"last-present": ("Last ten by an index, with a condition on the property",
                      "MATCH (p:P) WHERE p.at IS NOT NULL RETURN p.id ORDER BY p.at DESC LIMIT 10"),
     "last": ("Last ten by an index", "MATCH (p:P) RETURN p.id ORDER BY p.at DESC LIMIT 10"),
     "extremes": ("`min` and `max`", "MATCH (p:P) RETURN min(p.at), max(p.at)"),
     "or": ("`OR` of three keys",
            "MATCH (p:P) WHERE p.id = 5 OR p.id = 9 OR p.at = 70 SET p.seen = $n"),
     "hub": ("One relationship of a hub", f"MATCH {_HUB}<-[r:F]-(:P {{id: 77}}) SET r.x = $n"),
     "hub-untyped": ("One relationship of a hub, without its type",
                     f"MATCH {_HUB}<-[r]-(:P {{id: 77}}) RETURN r.x"),
     "rare-type": ("Ten relationships of a rare type", "MATCH ()-[r:RARE]->() RETURN r")},
    small_work)


def spill(bench: Bench, cases: Cases) -> Figures:
    def timed(statement: str, budget_mib: int, spills: bool) -> tuple[float, str]:
        """Restarts the node, so that its peak memory is that of this statement."""
        database.restart(memory_budget=f"{budget_mib}MiB", read_cache="1GiB")
        database.wait_until("query", "PROFILE MATCH (p:P) RETURN sum(p.at)", expect="CachedScan")
        if ("on disk" in database.cli("query", f"PROFILE {statement}").output) != spills:
            raise Failure(f"{statement} must {'' if spills else 'not '}spill with {budget_mib} MiB")
        runs = [database.cli("--format", "csv", "query", statement) for _ in range(bench.rounds(3))]
        return statistics.median(one.seconds for one in runs), runs[0].output

    with bench.graphdb() as database:
        _load_people(database, bench.count(1_000_000, least=200_000))  # Fewer would not spill.
        bench.settle(database.pids, compact=True)
        for title, rest in cases.values():
            enough, expected = timed(f"MATCH (p:P) {rest}", 4096, spills=False)
            needed = database.metric("graphdb_query_memory_peak_bytes") / 2 ** 20
            budget = max(round(needed / 10), _BUDGET_MIB_MIN)
            short, answer = timed(f"MATCH (p:P) {rest}", budget, spills=True)
            launcher.expect_equal(f"the answer to {rest} on disk", answer, expected)
            yield compare(title, short, enough, "s", Bar(4, 2)).also(
                {"Memory": f"{budget} of {needed:.0f} MiB"})


SPILL = Suite(
    "spill", "A row compares the time of a statement on a million nodes with a tenth of the memory"
    " that it needs, and with enough. A time is the median of three, and the answers must be"
    " equal.",
    {"sort": ("Sort", "WITH p ORDER BY toUpper(p.email) RETURN max(p.id)"),
     "grouping": ("Grouping", "WITH p.email AS email, count(*) AS n RETURN n, count(*)"),
     "duplicates": ("Search for duplicates", "WITH p.email AS email, collect(p.id) AS ids"
                    " WHERE size(ids) > 1 RETURN count(*)"),
     "distinct": ("`DISTINCT`", "WITH DISTINCT p.email AS email, p.at AS at RETURN count(*)")},
    spill)
