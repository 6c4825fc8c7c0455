"""Finds the differences between what two servers did with a case."""

import dataclasses
import enum
import math
from typing import Any, Iterator

from tools.neo4j_judge.bolt import Answer
from tools.neo4j_judge.cases import Case
from tools.neo4j_judge.reads import BAG_PREFIX
from tools.neo4j_judge.servers import Outcome
from tools.neo4j_judge.terms import Term
from tools.neo4j_judge.values import show

_TOLERANCE = 1e-12


class Aspect(enum.Enum):
    """In the order of their harm."""
    GRAPH = "different graph afterwards"
    ROWS = "different rows"
    REFUSED = "only GraphDB fails"
    ERROR = "different error code"
    ACCEPTED = "only Neo4j fails"
    COLUMNS = "different columns"
    COUNTERS = "different counters"
    QUERY_TYPE = "different query type"
    NOTIFICATION = "different notification"


@dataclasses.dataclass(frozen=True)
class Difference:
    aspect: Aspect
    statement: Term  # for the graph, the last step
    neo4j: Answer
    graphdb: Answer
    detail: str = ""  # the error codes, the counter or the notification that differs
    steps: tuple[Term, ...] = ()  # of its case, up to `statement`

    @property
    def follows_write(self) -> bool:
        """A transaction begins with BEGIN and a write."""
        return len(self.steps) > 2

    @property
    def signature(self) -> tuple[Aspect, str]:
        """Shrinking preserves it."""
        return self.aspect, self.detail


def row_texts(statement: Term, answer: Answer) -> list[list[str]]:
    """Returns the cells, with everything sorted whose order is unspecified."""
    def cell(column: str, value: Any) -> str:
        if column.startswith(BAG_PREFIX) and isinstance(value, list):
            value = sorted(value, key=show)
        return show(value)
    rows = [list(map(cell, answer.columns, row)) for row in answer.rows]
    return rows if any(term.orders_result for term in statement.walk()) else sorted(rows)


def _same_rows(statement: Term, first: Answer, second: Answer) -> bool:
    if row_texts(statement, first) == row_texts(statement, second):
        return True

    def close(a: Any, b: Any) -> bool:
        return show(a) == show(b) or (isinstance(a, float) and isinstance(b, float) and
                                      math.isclose(a, b, rel_tol=_TOLERANCE, abs_tol=1e-15))
    return (any(term.inexact for term in statement.walk()) and len(first.rows) == len(second.rows)
            and all(all(map(close, a, b)) for a, b in zip(first.rows, second.rows)))


def _short(code: str) -> str:
    return code.rpartition(".")[2]


def _of_answers(statement: Term, neo4j: Answer, graphdb: Answer) -> Iterator[tuple[Aspect, str]]:
    if neo4j.error != graphdb.error:
        if neo4j.error and graphdb.error:
            yield Aspect.ERROR, f"{_short(neo4j.error)}, {_short(graphdb.error)}"
        else:
            yield (Aspect.ACCEPTED if neo4j.error else Aspect.REFUSED,
                   _short(neo4j.error or graphdb.error))
        return
    if neo4j.columns != graphdb.columns:
        yield Aspect.COLUMNS, ""
    elif not _same_rows(statement, neo4j, graphdb):
        yield Aspect.ROWS, ""
    for name in sorted(neo4j.counters | graphdb.counters):
        if neo4j.counters.get(name) != graphdb.counters.get(name):
            yield Aspect.COUNTERS, name
    if neo4j.query_type != graphdb.query_type:
        yield Aspect.QUERY_TYPE, f"{neo4j.query_type}, {graphdb.query_type}"
    for code in sorted(neo4j.notifications ^ graphdb.notifications):
        sender = "Neo4j" if code in neo4j.notifications else "GraphDB"
        yield Aspect.NOTIFICATION, f"{_short(code)} only from {sender}"


def differences(case: Case, neo4j: Outcome, graphdb: Outcome) -> list[Difference]:
    """Returns them in the order of their harm."""
    steps = list(zip(case.steps(), neo4j.answers, graphdb.answers))
    found = [Difference(aspect, *step, detail, tuple(case.steps()[:at + 1]))
             for at, step in enumerate(steps) for aspect, detail in _of_answers(*step)]
    # If only one server has failed, the graphs differ as a consequence.
    if neo4j.graph != graphdb.graph and bool(steps[-1][1].error) == bool(steps[-1][2].error):
        found.append(Difference(Aspect.GRAPH, *steps[-1]))
    return sorted(found, key=lambda each: list(Aspect).index(each.aspect))
