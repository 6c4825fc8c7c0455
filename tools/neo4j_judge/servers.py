"""Runs a case on Neo4j and on GraphDB."""

import dataclasses
import functools
from typing import Any

from prod.testing.launcher.nodes import Failure
from tools.neo4j_judge import graphs
from tools.neo4j_judge.bolt import Answer, Connection, TooManyRows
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


class Servers:
    """Keeps the same graph and schema on both servers, and reloads them only when needed."""

    def __init__(self, neo4j: str, graphdb: str) -> None:
        self._connections = [Connection(neo4j), Connection(graphdb)]
        self._graph: graphs.Graph | None = None  # None if the contents are unknown
        self._schema: frozenset[str] = frozenset()

    def prepare(self) -> None:
        """Only one object may do this, and run cases that have a graph."""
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

    def run(self, case: Case) -> list[Outcome]:
        """Ends the case at the first step that fails on either server. May raise TooManyRows."""
        if case.graph is not None:
            self._load(case.graph, case.schema)
        if case.writes:
            self._graph = None
        outcomes = [Outcome() for _ in self._connections]
        for step in case.steps():
            answers = self._ask(*step.render(), _EAGER * (case.eager and step in case.statements))
            for outcome, answer in zip(outcomes, answers):
                outcome.answers.append(answer)
            if any(answer.error for answer in answers):
                self._reset()
                break
        if case.writes:
            for outcome, *answers in zip(outcomes, *map(self._require, DUMP)):
                outcome.dump = answers
        return outcomes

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

    def _ask(self, text: str, parameters: dict[str, Any], neo4j_prefix: str = "") -> list[Answer]:
        for connection, prefix in zip(self._connections, (neo4j_prefix, "")):
            connection.send(prefix + text, parameters)
        try:
            return [connection.receive() for connection in self._connections]
        except TooManyRows:
            self._reset()
            raise

    def _require(self, text: str, parameters: dict[str, Any] | None = None) -> list[Answer]:
        answers = self._ask(text, parameters or {})
        for answer in answers:
            if answer.error:
                raise Failure(f"{text}: {answer.error}: {answer.message}")
        return answers

    def _reset(self) -> None:
        for connection in self._connections:
            connection.reset()


def _drop(name: str) -> str:
    kind = "CONSTRAINT" if graphs.SCHEMA[name].startswith("CONSTRAINT") else "INDEX"
    return f"DROP {kind} {name} IF EXISTS"
