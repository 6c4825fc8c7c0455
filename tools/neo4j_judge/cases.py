"""A case is what both servers run: a graph, a schema, and statements in one kind of transaction."""

import dataclasses
import enum
import random
from typing import Iterator

from tools.neo4j_judge import expressions, graphs, reads, writes
from tools.neo4j_judge.grammar import Drawing, Grammar
from tools.neo4j_judge.terms import Term, smaller_terms

CASES_PER_SEED = 1000
FAMILIES = {"reads": range(100), "writes": range(100, 200), "transactions": range(200, 250),
            "expressions": range(250, CASES_PER_SEED)}  # the numbers of a seed's cases
# Neo4j takes far longer to plan a statement than to run it. Each text therefore serves several
# cases, with other parameters or on other graphs.
_EXPRESSION_VARIANTS = 10
_GRAPH_VARIANTS = 5
_CASES_PER_GRAPH = 10
_ADDITIONS_MAX = 40  # The grammar of regular expressions can give sums of hundreds of parameters.


class Ending(enum.Enum):
    AUTO_COMMIT = ""
    COMMIT = "COMMIT"
    ROLLBACK = "ROLLBACK"


@dataclasses.dataclass(frozen=True)
class Case:
    grammar: Grammar
    statements: tuple[Term, ...]
    graph: graphs.Graph | None = None  # None if the statements do not touch the graph
    schema: frozenset[str] = frozenset()  # keys of graphs.SCHEMA
    ending: Ending = Ending.AUTO_COMMIT
    writes: bool = False
    eager: bool = False  # Neo4j is told to finish each step of a plan before it begins the next

    def steps(self) -> list[Term]:
        if self.ending is Ending.AUTO_COMMIT:
            return list(self.statements)
        return [Term(("BEGIN",)), *self.statements, Term((self.ending.value,))]

    def smaller(self) -> Iterator["Case"]:
        """Yields the cases that one simplification makes of this one."""
        if self.schema:
            yield dataclasses.replace(self, schema=frozenset())
        statements = self.statements
        for at in range(len(statements) if len(statements) > 1 else 0):
            yield dataclasses.replace(self, statements=statements[:at] + statements[at + 1:])
        if self.ending is not Ending.AUTO_COMMIT:
            yield dataclasses.replace(self, ending=Ending.AUTO_COMMIT)
        for at, statement in enumerate(statements):
            for smaller in smaller_terms(statement, self.grammar.simplest):
                yield dataclasses.replace(
                    self, statements=(*statements[:at], smaller, *statements[at + 1:]))
        for graph in self.graph.smaller() if self.graph else []:
            yield dataclasses.replace(self, graph=graph)
        for name in sorted(self.schema):
            yield dataclasses.replace(self, schema=self.schema - {name})


def _expression(drawing: Drawing) -> Term:
    while (statement := expressions.statement(drawing)).text.count(" + ") > _ADDITIONS_MAX:
        pass
    return statement


def _expression_case(seed: int, number: int) -> Case:
    form, variant = divmod(number, _EXPRESSION_VARIANTS)
    grammar = expressions.GRAMMAR
    statement = _expression(Drawing(grammar, random.Random(f"{seed}/expression {form}")))
    source = random.Random(f"{seed}/{number}")
    if not statement.render()[1]:
        statement = _expression(Drawing(grammar, source))
    # Neo4j evaluates literals while it plans, by other code than it uses for parameters.
    return Case(grammar, (Drawing(grammar, source).varied(statement, 0 if variant else 0.85),))


def _graph_case(seed: int, number: int) -> Case:
    graph, place = divmod(number, _CASES_PER_GRAPH)
    form = f"{seed}/statement {graph // _GRAPH_VARIANTS}.{place}"
    drawing = Drawing(writes.GRAMMAR, random.Random(form))
    ending = Ending.AUTO_COMMIT
    if number in FAMILIES["reads"]:
        statements = [reads.statement(drawing)]
    elif number in FAMILIES["writes"]:
        statements = [writes.statement(drawing, True)]
    else:
        statements = [writes.statement(drawing, False)]
        statements += [writes.statement(drawing, False) if drawing.chance(0.5) else
                       reads.statement(drawing) for _ in range(drawing.random.choice((1, 1, 2, 3)))]
        ending = Ending.COMMIT if drawing.chance(0.75) else Ending.ROLLBACK
    return Case(writes.GRAMMAR, tuple(statements),
                graphs.random_graph(f"{seed}/graph {graph}"),
                frozenset(graphs.SCHEMA if seed % 2 == 0 else ()), ending,
                writes=number not in FAMILIES["reads"])


def case_of(seed: int, number: int) -> Case:
    """Even seeds have indexes and constraints."""
    return (_expression_case if number in FAMILIES["expressions"] else _graph_case)(seed, number)
