"""What applications notice through Neo4j's driver: latency, overload, and tests in simulation."""

import time
from functools import partial

from bench.context import ROOT, Bench, Figures, Suite
from bench.figures import Bar, compare, medians, take_turns
from bench.processes import Word, peak_mib, run
from bench.suites.graph import GRPC_PACKAGES, load_persons


def latency(bench: Bench) -> Figures:
    data, counted = bench.persons(), bench.rounds(4)
    with bench.graphdb() as database:
        load_persons(bench, database, data)
        results = bench.client("protocols", database, needs=GRPC_PACKAGES, calls=bench.rounds(1000),
                               grpc=database.addresses[0], samples=data / "samples.json",
                               rounds=3 + counted)
    for title, (bolt, grpc) in results.items():
        yield medians(f"{title} over Bolt, against gRPC", sum(bolt[-counted:], []),
                      sum(grpc[-counted:], []), "ms", Bar(1.2, 0.6))


def slow_reader(bench: Bench) -> Figures:
    peaks = []
    with bench.graphdb() as database:
        for thousands in (100, 1000):
            bench.client("slowReader", database, thousands=bench.count(thousands))
            peaks.append(peak_mib(*database.pids))
    yield compare("Peak memory of the node while a slow reader fetches 1,000,000 rows of 200 bytes,"
                  " against 100,000", peaks[1], peaks[0], "MiB", Bar(1.2))


def first_answer(bench: Bench) -> Figures:
    """Each node is killed in turn, and the drivers connect to the next one."""
    with bench.graphdb(3) as database:
        database.execute("CREATE (:Person)")
        for place, victim in enumerate(database.nodes):
            measure = partial(bench.client, "firstAnswer", address=database.bolt[(place + 1) % 3],
                              drivers=bench.rounds(101))
            all_up = measure()
            victim.kill()
            time.sleep(bench.seconds(5))
            yield medians(f"First answer of a new `neo4j://` driver without {victim.name}, against"
                          " all nodes up", measure(), all_up, "ms", Bar(2))
            victim.start()
            database.wait_ready()


BOLT = Suite(
    "bolt", "The protocols take turns for 1,000 start nodes, and a time is the median of four"
    " rounds after a warm-up. The first answer is the median of 101 drivers on three nodes.",
    {"latency": latency, "slow-reader": slow_reader, "first-answer": first_answer})


def overload(bench: Bench, cases: dict[str, tuple[str, str, str]]) -> Figures:
    with bench.graphdb() as database:
        for title, mode, statement in cases.values():
            rates = {}
            for clients in (4, 8) if bench.smoke else (4, 60, 400):
                bench.settle(database.pids, period=0.3)
                rates[clients] = bench.client(
                    "overload", database, statement=statement, mode=mode, clients=clients,
                    seconds=2 if bench.smoke else 7, driver={"maxConnectionPoolSize": clients})
            for clients in list(rates)[1:]:
                yield compare(f"{title}, {clients} clients", rates[clients], max(rates.values()),
                              "/s", Bar(0.7, at_least=True))


_ROWS = "UNWIND range(1, 300000) AS i WITH i WHERE i % 7 = 3 RETURN sum(i * i % 11)"
OVERLOAD = Suite(
    "overload", "4, 60 and 400 clients repeat a statement of about 0.1 s on one node for 7 s, with"
    " a timeout of 2 s. A row compares the answers per second with the best of the three rates.",
    {"rows": ("Aggregation of 300,000 rows", "auto", _ROWS),
     "explicit": ("The same in an explicit transaction", "explicit", _ROWS),
     "texts": ("The same, each time with another text", "auto", _ROWS + " // #"),
     "expression": ("One `reduce` over 500,000 items", "auto",
                    "RETURN reduce(s = 0, i IN range(1, 500000) | s + i * i % 11)")}, overload)

_TESTS = """
for (let test = 0; test < %d; ++test) {
  await run('MATCH (n) DETACH DELETE n');
  await run('UNWIND range(1, 20) AS id CREATE (:Product {id: id, stock: 9})');
  await Promise.all([...Array(%d).keys()].map(async (id) => {
    const own = driver.session();
    await own.executeWrite(async (tx) => {
      await tx.run('CREATE (:Order {id: $id})', {id});
      await tx.run('CREATE (:Payment {id: $id})', {id});
    });
    await own.close();
  }));
  await write('MATCH (p:Product {id: 1}) SET p.stock = p.stock - 1');
  assert.equal(await run('MATCH (p:Product) RETURN sum(p.stock)'), 179);
}"""


def simulated(bench: Bench, cases: dict[str, tuple[str, int, int]]) -> Figures:
    drivers = str(bench.packages("neo4j-driver"))
    for title, tests, clients in cases.values():
        command: list[Word] = ["node", ROOT / "tools/applications/evaluate.mjs",
                               _TESTS % (bench.count(tests), clients)]

        def seconds(simulate: bool) -> float:
            if simulate:
                return run(bench.program("graphdb-sim"), "test", "--faults=none", "--", *command,
                           GRAPHDB_DRIVERS=drivers).seconds
            with bench.graphdb() as database:
                database.execute("CREATE ()")
                bench.settle(database.pids)
                return run(*command, GRAPHDB_DRIVERS=drivers, NEO4J_USERNAME="neo4j",
                           NEO4J_PASSWORD="none", NEO4J_URI=f"bolt://{database.bolt[0]}").seconds

        ours, real = take_turns([True, False], bench.rounds(3), seconds)
        yield medians(title, ours, real, "s", Bar(2))


SIMULATED = Suite(
    "simulated-tests", "The simulator's time includes its start and its checks; the time of the"
    " real node does not include its start. A time is the median of three alternating rounds.",
    {"one": ("One test", 1, 1), "many": ("200 tests", 200, 1),
     "concurrent": ("100 tests with four clients", 100, 4)}, simulated)
