"""What the campaign requires of a database, according to the model and the clients' logs."""

import array
import itertools
import random

import clients
from database import Database
from graph import Graph
from prod.testing.launcher.nodes import Failure, expect_equal
from trial import Trial

_SAMPLED_PEOPLE = 200
_MODEL_ROWS = 20_000  # that are computed at a time


def check_writes(trial: Trial, database: Database) -> int:
    """Every acknowledged write has taken effect once. Returns the number of visits."""
    stored = [serial for (serial,) in database.rows("MATCH (v:Visit) RETURN v.serial")]
    logs = trial.folder("clients").glob("*.requests")
    found = clients.violations(itertools.chain.from_iterable(map(clients.read_log, logs)), stored)
    if found:
        raise Failure(f"{database.name}: {'; '.join(found)}")
    return len(stored)


def check_sample(trial: Trial, database: Database) -> None:
    graph = trial.graph
    people = sorted(random.Random(graph.seed).sample(range(graph.nodes),
                                                     min(_SAMPLED_PEOPLE, graph.nodes)))
    match = f"UNWIND {people} AS id MATCH (p:Person {{id: id}})"
    expect_equal(f"{database.name}: sampled people",
                 sorted(database.rows(f"{match} RETURN p.id, p.code, p.age, p.city")),
                 [list(graph.person(person)) for person in people])
    expect_equal(f"{database.name}: their relationships",
                 sorted(database.rows(f"{match}-[k:KNOWS]->(q) RETURN p.id, q.id, k.since")),
                 [[person, *known] for person in people for known in graph.known_by(person)])


def check_graph(trial: Trial, database: Database, original: Database | None = None) -> None:
    """The replicas are equal, and agree with the model and with the original."""
    with trial.timed():
        digest = trial.result["digest"] = database.digest()
        if original is not None:
            expect_equal(f"the digest of {database.name}", digest, original.digest())
    if original is not None:
        expect_equal(f"the indexes and constraints of {database.name}", database.definitions(),
                     original.definitions())
    expect_equal(f"{database.name}: nodes and relationships", (digest["nodes"], digest["edges"]),
                 (trial.graph.nodes + check_writes(trial, database), trial.graph.nodes))
    check_sample(trial, database)


def expected_reports(graph: Graph) -> dict[str, tuple[str, list[list[int]]]]:
    """Returns a query and its rows for each name."""
    parts = [range(first, min(first + _MODEL_ROWS, graph.nodes))
             for first in range(0, graph.nodes, _MODEL_ROWS)]
    ages = bytes(person[2] for part in parts for person in graph.people(part))
    to_young, from_old = (array.array("I", [0]) * graph.nodes for _ in range(2))
    for part in parts:
        for start, end, _ in graph.relationships(part):
            to_young[start] += ages[end] < 30
            from_old[end] += ages[start] > 60
    return {
        "scan": ("MATCH (p:Person) WHERE p.age > 60 RETURN sum(p.age)",
                 [[sum(age for age in ages if age > 60)]]),
        "grouping": ("MATCH (p:Person) WITH p.code AS code, count(*) AS n RETURN n, count(*)",
                     [[1, graph.nodes]]),
        "join": ("MATCH (a:Person)-[:KNOWS]->()-[:KNOWS]->(c:Person) "
                 "WHERE a.age > 60 AND c.age < 30 RETURN count(*)",
                 [[sum(a * b for a, b in zip(from_old, to_young))]])}
