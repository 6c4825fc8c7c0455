"""Keyed writes, contention and loading, with Neo4j's driver. Each case checks that the stored data
equals what was acknowledged."""

import contextlib
import math
import statistics
import uuid
from functools import partial

from bench.calls import Form, run_forms
from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, Figure, amount, compare, medians, ratio, text
from bench.processes import busy_share, launcher

_KEYED = {"Insert under a uniqueness constraint": "CREATE (:U {key: $key})",
          "`MERGE` of a new key": "MERGE (:U {key: $key})",
          "Lookup by key": "MATCH (u:U {key: $name}) RETURN u.key",
          "Insert without a constraint": "CREATE (:Plain {key: $key})"}


def idle_share(bench: Bench, database: Database) -> float:
    bench.settle(database.pids, compact=True, busy_max=0.2 + 0.03 * len(database.nodes))
    return statistics.median(busy_share(database.pids, bench.seconds(1)) for _ in range(3))


def keyed(shapes: dict[str, tuple[int, int, Bar]], bench: Bench) -> Figures:
    """A shape has the nodes, the shards, and the limits for its cost against the first shape's."""
    forms = [Form(title, [statement], calls=bench.count(1000))
             for title, statement in _KEYED.items()]
    with contextlib.ExitStack() as stack:
        databases = [stack.enter_context(bench.graphdb(*shape[:2])) for shape in shapes.values()]
        for database in databases:
            database.constrain("U", "key")
            database.execute("UNWIND range(0, 1999) AS i CREATE (:U {key: 'name' + i})")
        insert, merge, lookup, plain = results = run_forms(bench, databases, forms, 5, warm_up=1)
        for place, database in enumerate(databases):
            database.expect("MATCH (u:U) RETURN count(u)",
                            2000 + insert[place].commits() + merge[place].commits())
            launcher.expect_equal("rows of a lookup", {*map(len, lookup[place].calls("rows"))}, {1})
        idle = [idle_share(bench, database) for database in databases]
    costs = [[statistics.median(turns.cpu_us(share)) for turns, share in zip(sides, idle)]
             for sides in results]
    first, *others = shapes
    for form, sides, row in zip(forms, results, costs):
        yield Figure(form.title, row[0],
                     cells={name: text(cost, "µs") for name, cost in zip(shapes, row)})
        for name, cost in zip(others, row[1:]) if sides is not plain else ():
            yield ratio(f"{form.title}, {name} against {first}", cost / row[0],
                        shapes[name][2]).detail()
    yield ratio(f"Insert with a constraint against without, {first}", costs[0][0] / costs[-1][0],
                shapes[first][2]).detail()


KEYED = Suite(
    "keyed", "The clusters of a case run at the same time and take turns. A figure is the CPU time"
    " of all servers per operation, less what they use while idle, as the median of five rounds of"
    " 1,000 operations.",
    {"shards": partial(keyed, {"3 shards": (3, 3, Bar(1.5, 1.1)),
                               "64 shards": (3, 64, Bar(1.3, 1.05)),
                               "256 shards": (3, 256, Bar(None, 1.05))}),
     "nodes": partial(keyed, {"3 nodes": (3, 9, Bar()), "9 nodes": (9, 9, Bar(1.3, 1.1))})})


def conflicts(bench: Bench, database: Database, title: str, forms: list[Form],
              count: str) -> Figures:
    """The query `count` must return the number of rows that the forms have committed."""
    results = [turns for [turns] in run_forms(bench, [database], forms)]
    rows = [turns.commits() * form.batch for form, turns in zip(forms, results)]
    database.expect(count, sum(rows))
    rates = [1000 * done / turns.counted[0]["ms"] for done, turns in zip(rows, results)]
    shares = [100 - 100 * statistics.fmean(turns.calls("committed")) for turns in results]
    for form, rate in zip(forms, rates):
        yield amount(f"{title}, {form.title}", rate, "rows/s").detail()
    yield amount(f"{title}: highest share of conflicts", max(shares), "%", Bar(1, 0)).also(
        {"Remark": f"{sum(form.clients * form.calls for form in forms)} transactions;"
                   f" {text(min(rates))} to {text(max(rates), 'rows/s')}"})


def loaders(bench: Bench) -> Figures:
    with bench.graphdb(3) as database:
        database.constrain("Unique", "key")
        database.execute("CREATE INDEX FOR (n:Indexed) ON (n.key)")
        for label, kind in (("Unique", "a constraint"), ("Indexed", "an index")):
            merge = f"UNWIND $rows AS row MERGE (u:{label} {{key: row.key}}) SET u.n = row.n"
            forms = [Form(f"batches of {batch:,}", [merge], "explicit", 4, bench.rounds(calls),
                          bench.count(batch))
                     for batch, calls in ((100, 25), (1000, 5), (5000, 2), (50_000, 1))]
            yield from conflicts(bench, database, f"Four loaders under {kind}", forms,
                                 f"MATCH (u:{label}) RETURN count(u)")


def hub(bench: Bench) -> Figures:
    merges = ["MERGE (h)-[:R]->(:Leaf {id: $key})", "MERGE (l:Leaf {id: $key}) MERGE (h)-[:R]->(l)"]
    forms = [Form(f"`{merge}`", [f"MATCH (h:Hub {{id: {number}}}) {merge}"], "explicit", 8,
                  bench.rounds(50)) for number, merge in enumerate(merges)]
    with bench.graphdb(3) as database:
        database.constrain("Leaf", "id")
        database.constrain("Hub", "id")
        database.execute("CREATE (:Hub {id: 0}), (:Hub {id: 1})")
        yield from conflicts(bench, database, "Eight clients on one hub", forms,
                             "MATCH (:Hub)-[r]->() RETURN count(r)")


def update_beside_writes(nodes: int, mode: str, pause_ms: int, bar: Bar, bench: Bench) -> Figures:
    nodes = bench.count(nodes)
    with bench.graphdb(3) as database:
        database.execute("CREATE INDEX FOR (n:Item) ON (n.id)",
                         f"UNWIND range(1, {nodes}) AS id CREATE (:Item {{id: id, hits: 0}})")
        times = bench.client("updateBesideWrites", database, nodes=nodes, mode=mode,
                             pause_ms=pause_ms, rounds=bench.rounds(5))
        database.expect("MATCH (n:Item) RETURN sum(n.hits)", len(times["small"]))
    beside = [math.inf] if None in times["beside"] else times["beside"]
    yield medians(f"{'A managed' if mode == 'managed' else 'An'} update of {nodes:,} nodes beside"
                  " small writes, against alone", beside, times["alone"], "ms", bar).also(
        {"Remark": f"{text(max(beside), 'ms')} at most; the small writes wait for up to"
                   f" {text(max(times['small']), 'ms')}"})


def counter(bench: Bench) -> Figures:
    form = Form("Twelve clients that increment one counter",
                ["MATCH (c:Counter {id: 1}) SET c.n = c.n + 1"], "auto", 12, bench.rounds(100))
    with bench.graphdb(3) as database:
        database.constrain("Counter", "id")
        database.execute("CREATE (:Counter {id: 1, n: 0})")
        [[turns]] = run_forms(bench, [database], [form])
        database.expect("MATCH (c:Counter) RETURN c.n", turns.commits())
    yield amount(form.title, 1000 * turns.commits() / turns.ms()[0], "commits/s").also(
        {"Remark": f"{text(statistics.median(turns.calls('ms')), 'ms')} in the median, and"
                   f" {text(max(turns.calls('ms')), 'ms')} at most"})


def imports(bench: Bench) -> Figures:
    rows, rates = bench.count(200_000), []
    for definition in ("CREATE CONSTRAINT FOR (n:U) REQUIRE n.key IS UNIQUE",
                       "CREATE INDEX FOR (n:U) ON (n.key)"):
        with bench.graphdb(3) as database:
            file = database.folder / "nodes.csv"
            file.write_text("key:ID,n:int\n"
                            + "".join(f"{uuid.uuid4()},{n}\n" for n in range(rows)))
            database.execute(definition)
            rates.append(rows / database.cli("import", "--nodes", f"U={file}").seconds)
            database.expect("MATCH (u:U) RETURN count(u)", rows)
    yield compare(f"`graphdb-cli import` of {rows:,} nodes under a constraint, against an index",
                  rates[0], rates[1], "rows/s")


def concurrent(bench: Bench) -> Figures:
    rows = bench.count(20_000)
    forms = [Form(how, ["UNWIND $keys AS key CALL (key) { MERGE (:Row {key: key}) }"
                        f" IN {how} TRANSACTIONS OF 500 ROWS"], batch=rows, timeout_ms=300_000)
             for how in ("", "4 CONCURRENT")]
    with bench.graphdb(3) as database:
        database.constrain("Row", "key")
        serial, parallel = (1000 * rows / turns.calls("ms")[0]
                            for [turns] in run_forms(bench, [database], forms))
        database.expect("MATCH (r:Row) RETURN count(r)", 2 * rows)
    yield compare("`MERGE` in `CALL { } IN 4 CONCURRENT TRANSACTIONS`, against serial ones",
                  parallel, serial, "rows/s")


CONTENTION = Suite(
    "contention", "Each case has a new cluster of three nodes with nine shards. The update is the"
    " median of five rounds, and the others run once.",
    {"loaders": loaders, "hub": hub,
     "update": partial(update_beside_writes, 50_000, "auto", 1000, Bar(5, 2)),
     "counter": counter, "import": imports, "concurrent": concurrent})
