"""The workloads of the suite `neo4j`, in groups. A group loads the data that it lacks without
measuring that, so it can run alone."""

import dataclasses
import enum
import itertools
from typing import Callable, Iterator, NamedTuple

from bench import agreement
from bench.contest import CSV_FILE, Contest, Result, Work
from bench.processes import WAIT_SECONDS_MAX, Failure
from bench.suites import neo4j_idioms

_BATCHES = (1000, 10_000)
_CLIENTS = {1: "1 client", 16: "16 clients"}
_PERSON_PARTS, _KNOWS_PARTS = 6, 5
_CSV_PERSONS, _CSV_KNOWS = 5, 0  # the parts that LOAD CSV loads
_DOCUMENTS = _VECTORS = 50_000
_EMPTY_INDEXES = 30
_EXACT_SEARCHES = 3
_RECALL_MIN = 0.25  # Unrelated answers have almost nothing in common.

_AWAIT = f"CALL db.awaitIndexes({WAIT_SECONDS_MAX})"
_UNWIND = "UNWIND $rows AS row "
_CREATE_PERSON = _UNWIND + "CREATE (p:Person) SET p = row"
_MERGE_PERSON = _UNWIND + "MERGE (p:Person {id: row.id}) SET p += row"
_ENDS = _UNWIND + "MATCH (a:Person {id: row.src}) MATCH (b:Person {id: row.dst}) "
_CREATE_KNOWS = _ENDS + "CREATE (a)-[:KNOWS {since: row.since}]->(b)"
_MERGE_KNOWS = _ENDS + "MERGE (a)-[k:KNOWS]->(b) SET k.since = row.since"
_LOAD_CSV = f"LOAD CSV WITH HEADERS FROM 'file:///{CSV_FILE}' AS row CALL (row) "
_IN_BATCHES = " IN TRANSACTIONS OF 1000 ROWS"
_CSV_PERSON = (_LOAD_CSV + "{ MERGE (p:Person {id: toInteger(row.id)}) SET p.name = row.name,"
               " p.email = row.email, p.age = toInteger(row.age), p.city = row.city,"
               " p.joined = toInteger(row.joined) }" + _IN_BATCHES)
_CSV_KNOW = (_LOAD_CSV + "{ MATCH (a:Person {id: toInteger(row.src)})"
             " MATCH (b:Person {id: toInteger(row.dst)})"
             " MERGE (a)-[k:KNOWS]->(b) SET k.since = toInteger(row.since) }" + _IN_BATCHES)

_PERSON = "MATCH (p:Person {id: $id})"
_VISIT = _PERSON + " SET p.visited = $n"
_TWO_HOPS = _PERSON + "-[:KNOWS]-()-[:KNOWS]-(f) RETURN count(DISTINCT f)"
_RECOMMENDATION = (_PERSON + "-[:KNOWS]->()-[:KNOWS]->(f) WHERE f <> p AND NOT (p)-[:KNOWS]->(f)"
                   " RETURN f.id AS id, f.name AS name, count(*) AS common"
                   " ORDER BY common DESC, id LIMIT 10")
_SHORTEST_PATH = (_PERSON + " MATCH (q:Person {id: $other}) WHERE q <> p"
                  " MATCH path = shortestPath((p)-[:KNOWS*..6]-(q)) RETURN length(path)")
_READS = {
    "Lookup": _PERSON + " RETURN p.name, p.email, p.age, p.city",
    "One hop": _PERSON + "-[:KNOWS]-(f) RETURN f.id AS id, f.name ORDER BY id LIMIT 50",
    "Two hops": _TWO_HOPS,
    "Recommendation": _RECOMMENDATION,
    "`shortestPath`": _SHORTEST_PATH,
    "`*1..3`": _PERSON + "-[:KNOWS*1..3]-(f) RETURN count(DISTINCT f)"}
_AGGREGATION = Work(["MATCH (p:Person)-[:KNOWS]->(f:Person) RETURN f.city AS city, count(*) AS n,"
                     " sum(p.age) ORDER BY n DESC, city LIMIT 10"], mode="read")


class Kind(enum.Enum):
    """Which of the suite's summaries count a workload."""
    BULK_WRITE = enum.auto()
    OTHER = enum.auto()
    QUESTION = enum.auto()
    LARGE_QUESTION = enum.auto()
    CLUSTER_LOAD = enum.auto()
    UNCOUNTED = enum.auto()


class Workload(NamedTuple):
    title: str
    result: Result
    kind: Kind = Kind.OTHER
    recall: float | None = None  # of the second server's approximate search


Workloads = Iterator[Workload]


class Data:
    """What the servers hold. The graph is loaded in parts, each by another workload."""

    def __init__(self, contest: Contest, label: str = "Person", kind: str = "KNOWS") -> None:
        """The label and the relationship type replace those of the statements that load."""
        self.contest = contest
        self._label, self._type = label, kind
        self._done: set[tuple[str, int]] = set()

    def named(self, text: str) -> str:
        return text.replace("Person", self._label).replace("KNOWS", self._type)

    def is_new(self, what: str, part: int = 0) -> bool:
        """Returns True only the first time."""
        known = (what, part) in self._done
        self._done.add((what, part))
        return not known

    def rows(self, source: str, part: int) -> range:
        """The first part of the persons has 10 % of them, and each of the others 18 %."""
        persons = self.contest.persons
        if source == "knows":
            return range(part * persons, (part + 1) * persons)
        return range(max(18 * part - 8, 0) * persons // 100, (18 * part + 10) * persons // 100)

    def load(self, work: Work, part: int, rounds: int) -> Result:
        is_new = self.is_new(work.source, part)
        assert is_new, "the groups are not in their order"
        work = dataclasses.replace(work, statements=list(map(self.named, work.statements)))
        return self.contest.bulk(work, self.rows(work.source, part), rounds)

    def need_persons(self, parts: int = _PERSON_PARTS) -> None:
        if self.is_new("schema"):
            self.contest.execute(*map(self.named, (
                "CREATE CONSTRAINT Person_id FOR (p:Person) REQUIRE p.id IS UNIQUE",
                "CREATE INDEX Person_name FOR (p:Person) ON (p.name)")))
            self.contest.check_indexes(self._label)
        self._fill("person", _CREATE_PERSON, parts)

    def need_graph(self, parts: int = _KNOWS_PARTS) -> None:
        self.need_persons()
        self._fill("knows", _CREATE_KNOWS, parts)

    def need_warm_graph(self) -> None:
        """The aggregation fills the caches, as it does when all groups run."""
        self.need_graph()
        if self.is_new("aggregation"):
            self.contest.run(_AGGREGATION)

    def check(self) -> None:
        """Compares the graphs that the groups have left."""
        if ("schema", 0) in self._done:
            self.contest.execute(*map(self.named, (
                "MATCH (p:Person) RETURN p ORDER BY p.id",
                "MATCH (a:Person)-[k:KNOWS]->(b) RETURN a.id AS id, count(*), sum(b.id),"
                " sum(k.since) ORDER BY id")))

    def _fill(self, source: str, text: str, parts: int) -> None:
        for part in range(parts):
            if self.is_new(source, part):
                self.contest.run(Work([self.named(text)], source, batch=1000),
                                 self.rows(source, part))


def _loads(data: Data, source: str, noun: str, statements: dict[str, str],
           rounds: int) -> Workloads:
    for part, (verb, batch) in enumerate(itertools.product(statements, _BATCHES), 1):
        yield Workload(f"`{verb}` {len(data.rows(source, part)):,} {noun}, batches of {batch:,}",
                       data.load(Work([statements[verb]], source, batch=batch), part, rounds),
                       Kind.BULK_WRITE)


def nodes(data: Data) -> Workloads:
    data.need_persons(1)
    yield from _loads(data, "person", "nodes",
                      {"CREATE": _CREATE_PERSON, "MERGE": _MERGE_PERSON}, 6)
    rows = range(data.rows("person", 1).start, data.rows("person", 2).stop)
    yield Workload(f"`MERGE` {len(rows):,} existing nodes",
                   data.contest.bulk(Work([_MERGE_PERSON], "person", batch=1000), rows, 8),
                   Kind.BULK_WRITE)


def csv(data: Data) -> Workloads:
    data.need_persons(_CSV_PERSONS)
    for noun, text, source, part in (("nodes", _CSV_PERSON, "person", _CSV_PERSONS),
                                     ("relationships", _CSV_KNOW, "knows", _CSV_KNOWS)):
        yield Workload(f"`LOAD CSV` of {len(data.rows(source, part)):,} {noun}",
                       data.load(Work([text], source, "auto", from_csv=True), part, 4),
                       Kind.BULK_WRITE)


def relationships(data: Data) -> Workloads:
    data.need_graph(1)
    yield from _loads(data, "knows", "relationships",
                      {"CREATE": _CREATE_KNOWS, "MERGE": _MERGE_KNOWS}, 10)
    rows = data.rows("knows", 1)[:data.contest.persons // 2]
    yield Workload(f"`MERGE` {len(rows):,} existing relationships",
                   data.contest.bulk(Work([_MERGE_KNOWS], "knows", batch=1000), rows, 10),
                   Kind.BULK_WRITE)


def scans(data: Data) -> Workloads:
    contest = data.contest
    data.need_graph()
    data.is_new("aggregation")
    yield Workload("Aggregation, first", contest.each(_AGGREGATION, 1))
    yield Workload("Aggregation, repeated", contest.each(_AGGREGATION, 4))
    yield Workload("Aggregation after a bulk `SET`", contest.each(
        _AGGREGATION, 2, before=["MATCH (p:Person) SET p.age = p.age + 1"]))
    yield Workload(f"Stream {contest.persons:,} nodes",
                   contest.each(Work(["MATCH (p:Person) RETURN p"], mode="read"), 4))


def reads(data: Data) -> Workloads:
    data.need_warm_graph()
    for (title, text), clients in itertools.product(_READS.items(), _CLIENTS):
        yield Workload(f"{title}, {_CLIENTS[clients]}",
                       data.contest.repeated(Work([text], "visit", "read", clients=clients)))
    yield Workload("New statement text", data.contest.repeated(Work(
        [_PERSON + "-[:KNOWS]-(f#) WHERE f#.age > 30 RETURN f#.city AS city, count(*) AS n"
         " ORDER BY n DESC, city LIMIT 5"], "visit", "read")))


def beside_writes(data: Data) -> Workloads:
    """The servers get different numbers of these writes, so the group undoes them."""
    writer = _PERSON + " MATCH (q:Person {id: $other}) SET p.seen = $n CREATE (p)-[:VIEWED]->(q)"
    data.need_warm_graph()
    for (title, text), clients in itertools.product(_READS.items(), _CLIENTS):
        yield Workload(f"{title} beside 100 writes/s, {_CLIENTS[clients]}", data.contest.repeated(
            Work([text], "visit", "read", clients=clients, writer=writer)))
    data.contest.execute("MATCH (p:Person)-[v:VIEWED]->() REMOVE p.seen DELETE v",
                         agree=agreement.anything)


def transactions(data: Data) -> Workloads:
    data.need_warm_graph()
    for title, statements in (
            ("Two hops after a write in the transaction", [_VISIT, _TWO_HOPS]),
            ("Recommendation in `executeWrite`", [_RECOMMENDATION]),
            ("Recommendation followed by a write", [_RECOMMENDATION, _VISIT]),
            ("`shortestPath` in `executeWrite`", [_SHORTEST_PATH]),
            ("`shortestPath` after a write in the transaction", [_VISIT, _SHORTEST_PATH])):
        yield Workload(title, data.contest.repeated(Work(statements, "visit")))


def writes(data: Data) -> Workloads:
    purchase = [_PERSON + " RETURN p.name, p.city",
                "CREATE (:Purchase {id: $n, state: 'open'})",
                _PERSON + " MATCH (o:Purchase {id: $n}) CREATE (p)-[:MADE]->(o)",
                _PERSON + " SET p.purchases = coalesce(p.purchases, 0) + 1",
                "MATCH (o:Purchase {id: $n}) SET o.state = 'paid' RETURN o.state"]
    data.need_persons()
    data.contest.execute("CREATE CONSTRAINT Purchase_id FOR (o:Purchase) REQUIRE o.id IS UNIQUE")
    data.contest.check_indexes("Purchase")
    for title, statements in (("Single write", [_VISIT]), ("Five statements", purchase)):
        for clients, suffix in _CLIENTS.items():
            yield Workload(f"{title}, {suffix}",
                           data.contest.repeated(Work(statements, "visit", clients=clients)))


def updates(data: Data) -> Workloads:
    data.need_persons()
    title = f"`SET` on {data.contest.persons * 9 // 10:,} nodes"
    match, change = "MATCH (p:Person) WHERE p.id % 10 > 0 ", "SET p.score = p.age + $n"
    yield Workload(title, data.contest.each(Work([match + change]), 2), Kind.BULK_WRITE)
    yield Workload(f"{title}, `IN TRANSACTIONS`", data.contest.each(
        Work([f"{match}CALL (p) {{ {change} }}{_IN_BATCHES}"], mode="auto"), 2), Kind.BULK_WRITE)


def _build(contest: Contest, label: str, definitions: dict[str, str], rounds: int) -> Result:
    """`definitions` has the rest of each statement by its beginning, such as "INDEX name"."""
    drops = [f"DROP {' '.join(head.split()[-2:])} IF EXISTS" for head in definitions]
    creates = [f"CREATE {head} {rest}" for head, rest in definitions.items()]
    result = contest.each(Work([*creates, _AWAIT], mode="auto"), rounds, before=drops)
    contest.check_indexes(label)
    return result


def schema(data: Data) -> Workloads:
    contest = data.contest
    data.need_persons()
    for title, head, rest in (
            ("Build an index", "INDEX Person_joined", "ON (p.joined)"),
            ("Build a constraint", "CONSTRAINT Person_email", "REQUIRE p.email IS UNIQUE")):
        yield Workload(title, _build(contest, "Person", {head: f"FOR (p:Person) {rest}"}, 2),
                       Kind.BULK_WRITE)
        contest.execute(f"DROP {head}")
    empty = {f"INDEX Unused_{i}": f"FOR (u:Unused) ON (u.key{i})" for i in range(_EMPTY_INDEXES)}
    yield Workload(f"{_EMPTY_INDEXES} empty indexes", _build(contest, "Unused", empty, 4))
    contest.execute(*(f"DROP {head}" for head in empty))


def delete(data: Data) -> Workloads:
    """Each of three calls deletes 3 % of the persons."""
    data.need_graph()
    text = ("MATCH (p:Person) WHERE p.id % 100 IN range(3 * $n, 3 * $n + 2)"
            " CALL (p) { DETACH DELETE p }" + _IN_BATCHES)
    yield Workload(f"`DETACH DELETE` {data.contest.persons * 9 // 100:,} nodes, `IN TRANSACTIONS`",
                   data.contest.bulk(Work([text], mode="auto"), range(3), 3), Kind.BULK_WRITE)


def _add_documents(label: str) -> Work:
    return Work([f"{_UNWIND}CREATE (:{label} {{id: row.id, text: row.text}})"], "document",
                batch=1000)


def _index_documents(contest: Contest, label: str, rounds: int) -> Result:
    return _build(contest, label,
                  {f"FULLTEXT INDEX {label}_text": f"FOR (d:{label}) ON EACH [d.text]"}, rounds)


def _search_documents(contest: Contest, label: str, source: str) -> Result:
    return contest.repeated(Work(
        [f"CALL db.index.fulltext.queryNodes('{label}_text', $query, {{limit: 10}})"
         " YIELD node, score RETURN node.id, score"], source, "read", agree=agreement.same_ranking))


def full_text(data: Data) -> Workloads:
    contest, add = data.contest, _add_documents("Document")
    rows = range(contest.size(_DOCUMENTS, 500))
    first, more = rows[:len(rows) * 4 // 5], rows[len(rows) * 4 // 5:]
    yield Workload(f"Text: load {len(first):,} documents", contest.bulk(add, first, 8))
    yield Workload("Text: index them", _index_documents(contest, "Document", 2))
    yield Workload(f"Text: add {len(more):,} documents", contest.bulk(add, more, 4))
    yield Workload("Text: two keywords", _search_documents(contest, "Document", "keywords"))
    yield Workload("Text: eight words", _search_documents(contest, "Document", "question"),
                   Kind.QUESTION)


def large_text(data: Data) -> Workloads:
    contest = data.contest
    rows = range(10 * contest.size(_DOCUMENTS, 500))
    yield Workload(f"Large text: load {len(rows):,} documents",
                   contest.bulk(_add_documents("Page"), rows, 20), Kind.UNCOUNTED)
    yield Workload("Large text: index them", _index_documents(contest, "Page", 1), Kind.UNCOUNTED)
    yield Workload("Large text: eight words", _search_documents(contest, "Page", "question"),
                   Kind.LARGE_QUESTION)


def _add_vectors(label: str) -> Work:
    return Work([f"{_UNWIND}CREATE (:{label} {{id: row.id, embedding: row.embedding}})"],
                "embedding", batch=500)


def _nearest(label: str, clients: int = 1) -> Work:
    return Work([f"CALL db.index.vector.queryNodes('{label}_embedding', 10, $query)"
                 " YIELD node, score RETURN node.id, score"], "nearby", "read", clients=clients,
                agree=agreement.same_length)


def _index_vectors(contest: Contest, label: str) -> Result:
    """GraphDB reads the vectors at the first search, so that is a part of the build."""
    create = (f"CREATE VECTOR INDEX {label}_embedding FOR (c:{label}) ON c.embedding OPTIONS"
              " {indexConfig: {`vector.dimensions`: 384, `vector.similarity_function`: 'cosine'}}")
    search = _nearest(label)
    result = contest.each(dataclasses.replace(
        search, statements=[create, _AWAIT, *search.statements], mode="auto"), 1)
    contest.check_indexes(label)
    return result


def _search_vectors(contest: Contest, title: str, search: Work, kind: Kind) -> Workload:
    result = contest.repeated(search)
    if len(contest.servers) == 1:
        return Workload(title, result, kind)
    recall = agreement.recall(result.answers(0), result.answers(1))
    if recall < _RECALL_MIN:
        raise Failure(f"{title}: the answers have only {recall:.0%} of their ids in common")
    return Workload(title, result, kind, recall)


def _check_exact(contest: Contest, label: str) -> None:
    """The first server's index must find what the others find by scoring every vector."""
    scan = Work([f"MATCH (c:{label}) RETURN c.id, vector.similarity.cosine(c.embedding, $query)"
                 " AS score ORDER BY score DESC LIMIT 10"], "nearby", "read",
                agree=agreement.same_ranking)
    if len(contest.servers) > 1:
        rows, pair = contest.fresh_rows(_EXACT_SEARCHES), contest.servers[:2]
        dataclasses.replace(contest, servers=pair).compare(scan, [
            contest.client.run(server, work, rows, 0)
            for server, work in zip(pair, (_nearest(label), scan))])


def vectors(data: Data) -> Workloads:
    contest, add = data.contest, _add_vectors("Chunk")
    data.is_new("vectors")
    rows = range(contest.size(_VECTORS, 100))
    first, more = rows[:len(rows) * 9 // 10], rows[len(rows) * 9 // 10:]
    yield Workload(f"Vectors: load {len(first):,}", contest.bulk(add, first, 10))
    yield Workload("Vectors: index them and search once", _index_vectors(contest, "Chunk"))
    yield Workload(f"Vectors: add {len(more):,}", contest.bulk(add, more, 4))
    for clients, suffix in _CLIENTS.items():
        yield _search_vectors(contest, f"Vectors: search, {suffix}", _nearest("Chunk", clients),
                              Kind.OTHER)
    _check_exact(contest, "Chunk")


def large_vectors(data: Data) -> Workloads:
    contest = data.contest
    rows = range(10 * contest.size(_VECTORS, 100))
    yield Workload(f"Large vectors: load {len(rows):,}",
                   contest.bulk(_add_vectors("Passage"), rows, 50), Kind.UNCOUNTED)
    yield Workload("Large vectors: index them and search once", _index_vectors(contest, "Passage"),
                   Kind.UNCOUNTED)
    yield _search_vectors(contest, f"Large vectors: search among {len(rows):,}",
                          _nearest("Passage"), Kind.UNCOUNTED)
    _check_exact(contest, "Passage")


def cluster(data: Data) -> Workloads:
    """The suite gives this group three nodes of GraphDB."""
    for workload, kind in zip(csv(data), (Kind.UNCOUNTED, Kind.CLUSTER_LOAD), strict=True):
        yield Workload(f"Three nodes: {workload.title}", workload.result, kind)


def idioms(data: Data) -> Workloads:
    contest = data.contest
    data.need_graph()
    contest.execute(*neo4j_idioms.SCHEMA, _AWAIT)
    contest.check_indexes("City")
    for title, (source, text) in neo4j_idioms.FOR_ROWS.items():
        rows = range(contest.persons // 5)
        result = contest.bulk(Work([_UNWIND + text], source, batch=1000), rows, 4)
        yield Workload(f"Idiom: {title}, {len(rows):,} rows", result, Kind.UNCOUNTED)
    for title, text in neo4j_idioms.FOR_THE_GRAPH.items():
        yield Workload(f"Idiom: {title}", contest.each(Work([text], mode="auto"), 1),
                       Kind.UNCOUNTED)


def restart(data: Data) -> Workloads:
    contest = data.contest
    if data.is_new("vectors"):
        contest.run(_add_vectors("Chunk"), range(contest.size(_VECTORS, 100)))
        _index_vectors(contest, "Chunk")
    yield Workload("Restart", contest.restart(), Kind.UNCOUNTED)
    yield Workload("First vector search after it", contest.each(_nearest("Chunk"), 1),
                   Kind.UNCOUNTED)


Group = Callable[[Data], Workloads]

# In the order in which they must run. A restart is last, because it discards Neo4j's compiled code.
GROUPS: dict[str, Group] = {group.__name__.replace("_", "-"): group for group in (
    nodes, csv, relationships, scans, reads, beside_writes, transactions, writes, updates, schema,
    delete, full_text, vectors, cluster, idioms, large_text, large_vectors, restart)}
