"""Common patterns of application code, as ratios."""

from functools import partial
from pathlib import Path

from bench.calls import Form, run_forms
from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, amount, paired
from bench.processes import launcher
from bench.suites.writes import idle_share, update_beside_writes

_INCREMENT = "MATCH (c:Counter {id: $id}) SET c.n = c.n + 1"
_THREE = ["MATCH (c:Counter {id: $id}) RETURN c.n", _INCREMENT, "CREATE (:Entry {counter: $id})"]
_DETOUR = 5  # columns between the middle of the grid and the gap in each of its two walls


def _create_counters(database: Database) -> None:
    database.constrain("Counter", "id")
    database.execute("UNWIND range(0, 999) AS id CREATE (:Counter {id: id, n: 0})")


def contended(bench: Bench) -> Figures:
    """All increment counter 0. The other two statements use data of the client's own."""
    hot = _INCREMENT.replace("$id", "0")
    read, _, append = (statement.replace("$id", "$client") for statement in _THREE)
    forms = [Form(mode, statements, mode, clients=12, calls=bench.rounds(15)) for mode, statements
             in (("auto", [hot]), ("managed", [hot]), ("managed", [read, hot, append]))]
    with bench.graphdb(3) as database:
        _create_counters(database)
        results = [one for [one] in run_forms(bench, [database], forms, seconds=14, warm_up=1)]
        database.expect("MATCH (c:Counter {id: 0}) RETURN c.n",
                        sum(turns.commits() for turns in results))
    yield paired("Contended managed transactions against auto-commit", results[1].ms(),
                 results[0].ms(), "ms", Bar(3, 1.5))
    attempts = [turns.calls("attempts") for turns in results]
    yield amount("Share of them that the driver repeats",
                 max(100 - 100 * each.count(1) / len(each) for each in attempts), "%", Bar(2, 0))


def uncontended(bench: Bench) -> Figures:
    forms = [Form(title, statements, "managed", calls=bench.rounds(60)) for title, statements in
             (("one statement", [_INCREMENT]), ("three statements", _THREE))]
    with bench.graphdb(3) as new, bench.graphdb(3, programs=bench.baseline("775458e")) as old:
        for database in (new, old):
            _create_counters(database)
        results = run_forms(bench, [new, old], forms, seconds=36, warm_up=2)
        for database, sides in zip((new, old), zip(*results)):
            attempts = [count for turns in sides for count in turns.calls("attempts")]
            launcher.expect_equal("attempts of a transaction", set(attempts), {1})
            database.expect("MATCH (c:Counter) RETURN sum(c.n)", len(attempts))
        idle = [idle_share(bench, database) for database in (new, old)]
    for form, (ours, theirs) in zip(forms, results):
        yield paired(f"CPU of an uncontended managed transaction of {form.title}, against the"
                     " baseline", ours.cpu_us(idle[0]), theirs.cpu_us(idle[1]), "µs",
                     Bar(1.05, 0.7))


def _write_grid(side: int, nodes: Path, relationships: Path) -> None:
    """Two rows are walls with one gap each: their nodes are closed, and no road leaves them."""
    gaps = {side // 3: side // 2 + _DETOUR, 2 * side // 3: side // 2 - _DETOUR}
    with open(nodes, "w") as places, open(relationships, "w") as roads:
        places.write(":ID,id:int,open:boolean\n")
        roads.write(":START_ID,:END_ID,km:int\n")
        for place in range(side * side):
            row, column = divmod(place, side)
            is_open = gaps.get(row, column) == column
            places.write(f"{place},{place},{str(is_open).lower()}\n")
            if column + 1 < side:
                roads.write(f"{place},{place + 1},1\n")
            if row + 1 < side:
                roads.write(f"{place},{place + side},{int(is_open)}\n")


def shortest(bench: Bench) -> Figures:
    side = round(bench.count(317 ** 2, least=400) ** 0.5)
    paths = {"": "-[:L]-+", "relationships": "-[r:L WHERE r.km > 0]-+",
             "nodes": "((:S)-[:L]-(n:S) WHERE n.open)+"}
    forms = [Form(what, [f"MATCH p = SHORTEST 1 (:S {{id: 0}}) {path} (:S {{id: {side ** 2 - 1}}})"
                         " RETURN length(p)"], timeout_ms=60_000) for what, path in paths.items()]
    with bench.graphdb() as database:
        nodes, relationships = database.folder / "nodes.csv", database.folder / "roads.csv"
        _write_grid(side, nodes, relationships)
        database.execute("CREATE INDEX FOR (n:S) ON (n.id)")
        database.cli("import", "--nodes", f"S={nodes}", "--relationships", f"L={relationships}")
        bench.settle(database.pids)
        results = [one for [one] in run_forms(bench, [database], forms, 5, seconds=6, warm_up=1)]
    for form, turns in zip(forms, results):
        for rows in turns.calls("rows"):
            launcher.expect_equal(form.statements[0], rows,
                                  [[2 * (side - 1) + (4 * _DETOUR if form.title else 0)]])
        if form.title:
            yield paired(f"`SHORTEST` with a condition on {form.title} against the plain form",
                         turns.ms(), results[0].ms(), "ms", Bar(5, 2))


ORDERS = Suite(
    "orders", "The sides of a comparison run at the same time and take turns. A ratio is the median"
    " of the ratios within each round, and for the update the ratio of the medians.",
    {"contended": contended,
     "update": partial(update_beside_writes, 5000, "managed", 400, Bar(3, 1.5)),
     "uncontended": uncontended, "shortest": shortest})
