"""Operations on data through which many elements have passed, against the same on fresh data."""

from dataclasses import dataclass

from bench.context import Bench, Figures, Suite
from bench.figures import Bar, compare, summary, text
from bench.session import BEGIN, COMMIT, Session

LIVE = 20  # elements in each queue
BATCH = 1000


@dataclass
class Population:
    """`age` lets the elements $from to $to pass. `$n` is a number that grows with each round."""
    setup: list[str]
    age: list[str]
    cases: dict[str, list[str]]
    share: float = 1  # of the usual number of elements, if each needs a transaction


def job(number: str) -> str:
    return f"(:Job {{seq: {number}, state: 'ready', due: {number}}})"


EACH = "UNWIND range($from, $to) AS i"
FIRST = f"UNWIND range(1, {LIVE}) AS i"
ENQUEUE = f"CREATE {job('$n')}"
DEQUEUE = "MATCH (j:Job) WITH j ORDER BY j.seq LIMIT 1 DELETE j"
REPLACE = "MATCH (o:Owner {id: 1})-[r:HOLDS]->(t) DELETE r CREATE (o)-[:HOLDS]->(t)"
POPULATIONS = [
    Population(
        [*(f"CREATE INDEX FOR (j:Job) ON (j.{key})" for key in ("seq", "state", "due")),
         f"{FIRST} CREATE {job('i')}"],
        [f"{EACH} CREATE (:Job:Gone {{seq: -i, state: 'ready', due: -i}})",
         "MATCH (j:Job) WHERE j.seq >= -$to AND j.seq <= -$from DELETE j"],
        {"queue-by-order": [ENQUEUE, DEQUEUE],
         "queue-in-transaction": [BEGIN, ENQUEUE, DEQUEUE, COMMIT],
         "queue-with-report": [ENQUEUE, DEQUEUE, "MATCH (j:Job) RETURN j.state, count(*)"],
         "queue-by-state": [ENQUEUE, "MATCH (j:Job {state: 'ready'}) WITH j LIMIT 1 DELETE j"],
         "queue-by-label": [ENQUEUE, "MATCH (j:Job) WITH j LIMIT 1 DELETE j"],
         "expiry": [f"CREATE {job('0')}", "MATCH (j:Job) WHERE j.due <= 0 DELETE j"],
         "deleted-label": ["MATCH (g:Gone) SET g.seen = true"],
         "all-nodes": ["MATCH (n) WHERE n.absent = $n SET n.seen = true"],
         "outbox": [f"{FIRST} CREATE {job('$n')}",
                    f"MATCH (j:Job) WITH j ORDER BY j.seq LIMIT {LIVE} DELETE j"]}),
    Population(
        ["CREATE CONSTRAINT FOR (q:Queue) REQUIRE q.id IS UNIQUE",
         "CREATE INDEX FOR ()-[r:HAS]-() ON (r.seq)",
         f"CREATE (q:Queue {{id: 1}}), (:Queue {{id: 2}}) WITH q {FIRST}"
         " CREATE (q)-[:HAS {seq: i}]->(:Item)"],
        [f"MATCH (q:Queue {{id: 1}}), (t:Queue {{id: 2}}) {EACH}"
         " CREATE (q)-[:HAS {seq: -i}]->(t)",
         "MATCH ()-[r:HAS]->() WHERE r.seq >= -$to AND r.seq <= -$from DELETE r"],
        {"queue-by-fan": ["MATCH (q:Queue {id: 1}) CREATE (q)-[:HAS {seq: $n}]->(:Item)",
                          "MATCH (:Queue {id: 1})-[:HAS]->(i) WITH i LIMIT 1 DETACH DELETE i"],
         "relationship-index": [
             "MATCH ()-[r:HAS]->() WHERE r.seq < $n WITH r LIMIT 1 SET r.seq = $n"]}),
    Population(
        ["CREATE TEXT INDEX FOR (d:Doc) ON (d.text)",
         "CREATE FULLTEXT INDEX words FOR (d:Doc) ON EACH [d.text]",
         "CREATE INDEX FOR (d:Doc) ON (d.batch)",
         f"{FIRST} CREATE (:Doc {{text: 'urgent word' + toString(i)}})"],
        [f"{EACH} CREATE (:Doc {{text: 'urgent word' + toString(i), batch: $from}})",
         "MATCH (d:Doc {batch: $from}) DELETE d"],
        {"text": ["MATCH (d:Doc) WHERE d.text CONTAINS 'urgent' RETURN count(d)"],
         **{name: [f"CALL db.index.fulltext.queryNodes('words', '{query}') YIELD node"
                   " RETURN count(node)"]
            for name, query in (("full-text", "urgent"), ("full-text-prefix", "word*"))}}),
    Population(
        ["CREATE CONSTRAINT FOR (o:Owner) REQUIRE o.id IS UNIQUE",
         "CREATE CONSTRAINT FOR (s:Session) REQUIRE s.key IS UNIQUE",
         "CREATE INDEX FOR (o:Owner) ON (o.score)",
         "CREATE (:Owner {id: 1, score: 0})-[:HOLDS]->(:Thing),"
         " (:Owner {id: 2})-[:NEXT]->(:Link)-[:NEXT]->(:Link), (:Session {key: 1})"],
        [f"{EACH} CALL {{ MATCH (o:Owner {{id: 1}})-[r:HOLDS]->(t), (s:Session {{key: 1}}),"
         " (h:Owner {id: 2})-[:NEXT]->(a)-[:NEXT]->(b) SET o.score = o.score + 1"
         " DELETE r DETACH DELETE a, s CREATE (o)-[:HOLDS]->(t), (:Session {key: 1}),"
         " (h)-[:NEXT]->(b)-[:NEXT]->(:Link) } IN TRANSACTIONS OF 1 ROW"],
        {"hot-key": ["MATCH (o:Owner {id: 1}) SET o.score = o.score + 1"],
         "updated-value": ["MATCH (o:Owner) WHERE o.score >= 0 SET o.score = o.score + 1"],
         "replaced-relationship": [REPLACE],
         "queue-by-chain": ["MATCH (h:Owner {id: 2})-[:NEXT]->(a)-[:NEXT]->(b) DETACH DELETE a"
                            " CREATE (h)-[:NEXT]->(b)-[:NEXT]->(:Link)"],
         "recycled-key": ["MATCH (s:Session {key: 1}) DELETE s", "MERGE (:Session {key: 1})"]},
        share=0.1),
]


def aged(bench: Bench, cases: dict[str, list[str]]) -> Figures:
    def measure() -> list[tuple[float, float]]:
        # On a busy machine, a compaction gets little more than this share of a processor.
        bench.settle(database.pids, compact=True, period=3, busy_max=0.03)
        return [session.measure(statements) for statements in cases.values()]

    populations = [one for one in POPULATIONS if cases.keys() & one.cases.keys()]
    with bench.graphdb() as database:
        session = Session(database, LIVE)
        session.run([*(each for one in populations for each in one.setup),
                     "CALL db.awaitIndexes()"])
        fresh = [ms for _, ms in measure()]
        for population in populations:
            count = bench.count(round(100_000 * population.share))
            for begin in range(1, count + 1, BATCH):
                session.run(population.age, **{"from": begin, "to": min(begin + BATCH - 1, count)})
        phases = {"aged": measure()}
        database.restart()
        session = Session(database, session.number)
        phases["after a restart"] = measure()
    for phase, results in phases.items():
        figures = [compare(f"{name}, {phase}", ms, base, "ms", Bar(3, 1.2)).also(
            {"First run": text(first, "ms")}).detail()
            for name, base, (first, ms) in zip(cases, fresh, results)]
        yield from figures
        yield from summary(f"All cases, {phase}", [figure.value for figure in figures])


AGED = Suite(
    "aged", "A ratio compares the CPU time of an operation on one node after up to 100,000 elements"
    " have passed, while their versions are retained, with that on fresh data. A time is the median"
    " of five samples of 12 runs.",
    {name: statements for one in POPULATIONS for name, statements in one.cases.items()}, aged)
