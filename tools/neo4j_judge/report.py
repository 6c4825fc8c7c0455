"""The text of a finding: both answers, and a block for scenarios/cypher with Neo4j's."""

import collections

from tools.neo4j_judge import graphs
from tools.neo4j_judge.bolt import Answer
from tools.neo4j_judge.cases import Ending
from tools.neo4j_judge.compare import Aspect, Difference, row_texts
from tools.neo4j_judge.judge import Finding
from tools.neo4j_judge.servers import DUMP
from tools.neo4j_judge.terms import Term
from tools.neo4j_judge.values import show

_COUNTERS = {"nodes-created": "nodes created", "nodes-deleted": "nodes deleted",
             "relationships-created": "relationships created",
             "relationships-deleted": "relationships deleted", "properties-set": "properties set",
             "labels-added": "labels added", "labels-removed": "labels removed",
             "indexes-added": "indexes added", "constraints-added": "constraints added"}
_ANSWER_CHARACTERS_MAX = 400


def title(finding: Finding) -> str:
    difference = finding.difference
    return difference.aspect.value + f": {difference.detail}" * bool(difference.detail)


def group_of(finding: Finding) -> str:
    """Findings are equal if their shrunk statements differ only in values and names."""
    shapes = [statement.shape() for statement in finding.case.statements]
    return "".join(c for c in repr((finding.difference.signature, shapes)) if not c.isdigit())


def _summary(statement: Term, answer: Answer, aspect: Aspect) -> str:
    if answer.error:
        return f"{answer.error}: {answer.message.partition(chr(10))[0]}"[:_ANSWER_CHARACTERS_MAX]
    text = {Aspect.COLUMNS: answer.columns, Aspect.COUNTERS: answer.counters,
            Aspect.QUERY_TYPE: answer.query_type,
            Aspect.NOTIFICATION: sorted(answer.notifications)}.get(aspect)
    if text is None:
        text = "; ".join(" | ".join(row) for row in row_texts(statement, answer)) or "no rows"
    return str(text)[:_ANSWER_CHARACTERS_MAX]


def _rows_only_in(answer: Answer, difference: Difference) -> str:
    """Returns the rows that the other server lacks, if the whole answer is too long to show."""
    own, other = (collections.Counter(map(" | ".join, row_texts(difference.statement, each)))
                  for each in (answer, difference.graphdb if answer is difference.neo4j
                               else difference.neo4j))
    if len("; ".join(own.elements())) <= _ANSWER_CHARACTERS_MAX or own <= other:
        return ""
    return ("among others: " + "; ".join((own - other).elements()))[:_ANSWER_CHARACTERS_MAX]


def _setup(finding: Finding) -> list[tuple[str, Answer]]:
    graph = finding.case.graph
    steps = [(f"CREATE {text}", Answer(counters={
        "constraints-added" if text.startswith("CONSTRAINT") else "indexes-added": 1}))
        for name, text in graphs.SCHEMA.items() if name in finding.case.schema]
    if graph and graph.nodes:
        steps.append((graph.statement(), Answer(counters={
            "nodes-created": len(graph.nodes), "relationships-created": len(graph.relationships),
            "labels-added": sum(len(node.labels) for node in graph.nodes),
            "properties-set": sum(len(node.properties) for node in graph.nodes) +
            sum(len(each.properties) for each in graph.relationships)})))
    return steps


def describe(finding: Finding) -> str:
    difference = finding.difference
    lines = [f"  given:   {text}" for text, _ in _setup(finding)]
    for step in finding.case.steps():
        text, parameters = step.render()
        lines.append(f"  run:     {text}" + (f"  with {show(parameters)}" if parameters else ""))
    for name, answer, own, other in (
            ("Neo4j:  ", difference.neo4j, finding.neo4j, finding.graphdb),
            ("GraphDB:", difference.graphdb, finding.graphdb, finding.neo4j)):
        if difference.aspect is Aspect.GRAPH:
            only = [line for line in own.graph if own.graph.count(line) > other.graph.count(line)]
            text = "; ".join(only[:-1] or only)[:_ANSWER_CHARACTERS_MAX]
        elif difference.aspect is Aspect.ROWS and (rows := _rows_only_in(answer, difference)):
            text = rows
        else:
            text = _summary(difference.statement, answer, difference.aspect)
        lines.append(f"  {name} {text}")
    return "\n".join(lines)


def _block(statement: Term, answer: Answer) -> str:
    text, parameters = statement.render()
    lines = [*(f"${name} = {show(value)}" for name, value in parameters.items()), text, "----"]
    if answer.error:
        lines.append(f"(replace this line with GraphDB's message for {answer.error})")
    elif answer.columns:
        cells = [answer.columns, *row_texts(statement, answer)]
        widths = [max(map(len, column)) for column in zip(*cells)]
        lines += ["| " + " | ".join(map(str.ljust, row, widths)) + " |" for row in cells]
    else:
        lines.append("(no rows)")
    lines += [f"+ {answer.counters[name]} {words}" for name, words in _COUNTERS.items()
              if answer.counters.get(name)]
    return "\n".join(lines)


def scenario(finding: Finding) -> str:
    case = finding.case
    blocks = ["reset\n----\nok"] if case.graph else []
    blocks += [_block(Term((text,)), answer) for text, answer in _setup(finding)]
    explicit = case.ending is not Ending.AUTO_COMMIT
    blocks += map(_block, case.statements, finding.neo4j.answers[explicit:])
    if explicit:
        blocks[0] = f"# Found in one transaction that ends with {case.ending.value}.\n{blocks[0]}"
    if finding.difference.aspect is Aspect.GRAPH:
        blocks += [_block(Term((text,)), answer)
                   for text, answer in zip(DUMP, finding.neo4j.dump) if answer.rows]
    return "\n\n".join(blocks)
