"""Runs a case on Neo4j and on GraphDB."""

import dataclasses
import functools
from typing import Any, Callable

from prod.testing.launcher.nodes import Failure
from tools.neo4j_judge import graphs
from tools.neo4j_judge.bolt import Answer, Connection, TooLarge
from tools.neo4j_judge.cases import Case

DUMP = ("MATCH (n) RETURN n", "MATCH ()-[r]->() RETURN r")
_EAGER = "CYPHER updateStrategy=eager "


@dataclasses.dataclass
class Outcome:
    """What one server did with a case."""
    answers: list[Answer] = dataclasses.field(default_factory=list)  # one for each step that ran
    dump: list[Answer] = dataclasses.field(default_factory=list)  # of DUMP, if the case writes

    @functools.cached_property
    def graph(self) -> list[str]:
        elements = [[row[0] for row in answer.rows] for answer in self.dump]
        return graphs.contents(*elements) if elements else []


# Runs at most so many steps of a case, up to the first that fails. May raise TooLarge.
Runner = Callable[[Case, int], Outcome]


def run_on_both(neo4j: Runner, graphdb: Runner, case: Case) -> list[Outcome]:
    """Ends the case at the first step that fails on either server."""
    second = graphdb(dataclasses.replace(case, eager=False), len(case.steps()))
    first = neo4j(case, len(second.answers))
    if len(first.answers) < len(second.answers):
        second = graphdb(dataclasses.replace(case, eager=False), len(first.answers))
    return [first, second]


class Server:
    """Keeps the graph and schema of the last case, and reloads them only when needed."""

    def __init__(self, address: str) -> None:
        self._connection = Connection(address)
        self._graph: graphs.Graph | None = None  # None if the contents are unknown
        self._schema: frozenset[str] = frozenset()

    def prepare(self) -> None:
        """Only one object for each server may do this, and run cases that have a graph."""
        for name in graphs.SCHEMA:
            self._require(_drop(name))
        # A server does not warn of a name that it has once stored or found, so a case would
        # otherwise depend on those before it.
        node = graphs.Node(list(graphs.LABELS), {key: 0 for key in ("id", *graphs.PROPERTIES)})
        self._load(graphs.Graph((node,), tuple(
            graphs.Relationship(node, name, node, {}) for name in graphs.TYPES)), frozenset())
        for pattern in (*(f"(:{label})" for label in node.labels),
                        *(f"()-[:{name}]->()" for name in graphs.TYPES),
                        *(f"({{{key}: 0}})" for key in node.properties)):
            self._require(f"MATCH {pattern} RETURN 1")

    def run(self, case: Case, steps_max: int) -> Outcome:
        """This is a Runner."""
        if case.graph is not None:
            self._load(case.graph, case.schema)
        if case.writes:
            self._graph = None
        outcome, steps = Outcome(), case.steps()
        for step in steps[:steps_max]:
            text, parameters = step.render()
            prefix = _EAGER * (case.eager and step in case.statements)
            outcome.answers.append(self._ask(prefix + text, parameters))
            if outcome.answers[-1].error:
                break
        if len(outcome.answers) < len(steps):
            self._connection.reset()
        if case.writes:
            outcome.dump = list(map(self._require, DUMP))
        return outcome

    def _load(self, graph: graphs.Graph, schema: frozenset[str]) -> None:
        if graph == self._graph and schema == self._schema:
            return
        self._require("MATCH (n) DETACH DELETE n")
        for name in self._schema - schema:
            self._require(_drop(name))
        for name in sorted(schema - self._schema):
            self._require(f"CREATE {graphs.SCHEMA[name]}")
        if schema - self._schema:
            self._require("CALL db.awaitIndexes()")
        self._require(graphs.LOAD, graph.parameters())
        self._graph, self._schema = graph, schema

    def _ask(self, text: str, parameters: dict[str, Any]) -> Answer:
        self._connection.send(text, parameters)
        try:
            return self._connection.receive()
        except TooLarge:
            self._connection.reset()
            raise

    def _require(self, text: str, parameters: dict[str, Any] | None = None) -> Answer:
        answer = self._ask(text, parameters or {})
        if answer.error:
            raise Failure(f"{text}: {answer.error}: {answer.message}")
        return answer


def _drop(name: str) -> str:
    kind = "CONSTRAINT" if graphs.SCHEMA[name].startswith("CONSTRAINT") else "INDEX"
    return f"DROP {kind} {name} IF EXISTS"
