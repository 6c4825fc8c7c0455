"""Decides whether a case shows a difference that matters, and shrinks it."""

import collections
import dataclasses
import functools
import random
import re
from typing import Callable

from tools.neo4j_judge import graphs, known, variants
from tools.neo4j_judge.bolt import TooLarge
from tools.neo4j_judge.cases import Case, Ending
from tools.neo4j_judge.compare import Aspect, Difference, differences
from tools.neo4j_judge.servers import Outcome
from tools.neo4j_judge.terms import Term, join

_LISTED = "listed in the manual: "
_UNSPECIFIED_ORDER = "unspecified: order of rows"
_UNSPECIFIED_ERROR = "unspecified: which of two errors comes first"
_STATIC = (Aspect.NOTIFICATION, Aspect.COLUMNS, Aspect.QUERY_TYPE)  # they do not depend on values
_LAZY = re.compile(r"CASE |coalesce\(")  # these must skip an operand that they do not need
_SHUFFLES = 8
_SHRINK_RUNS_MAX = 250
_SYMPTOM_CHARACTERS = 40
# Shrinking costs as much as hundreds of cases, so only the first findings of a symptom get it.
_SHRUNK_VALUES_MAX, _SHRUNK_OTHERS_MAX = 50, 3


@dataclasses.dataclass(frozen=True)
class Finding:
    case: Case
    difference: Difference
    neo4j: Outcome
    graphdb: Outcome

    @property
    def symptom(self) -> tuple[str, ...]:
        """Findings with the same symptom probably have the same cause, unless values differ."""
        difference = self.difference
        return (difference.aspect.name, difference.detail,
                *(re.sub(r"[\d\W]+", " ", answer.message)[:_SYMPTOM_CHARACTERS]
                  for answer in (difference.neo4j, difference.graphdb)))


def _may_be_skipped(part: Term, statement: Term) -> bool:
    """Tells whether the part occurs in a lazy expression, after its first operand."""
    return any(each.text == part.text for outer in statement.walk()
               if any(isinstance(word, str) and _LAZY.search(word) for word in outer.parts)
               for operand in outer.children[1:] for each in operand.walk())


class Judge:
    def __init__(self, run: Callable[[Case], list[Outcome]]) -> None:
        """`run` returns the outcomes of Neo4j and of GraphDB."""
        self._run = run
        self._symptoms: collections.Counter[tuple[str, ...]] = collections.Counter()
        self._shrunk_texts: set[tuple[str, ...]] = set()
        self.counts: collections.Counter[str] = collections.Counter()

    def examine(self, case: Case) -> Finding | None:
        """Returns the most harmful difference that is neither deliberate nor unspecified."""
        try:
            neo4j, graphdb = self._run(case)
        except TooLarge:
            self.counts["cases with too many rows, or that Neo4j does not finish"] += 1
            return None
        ran = len(neo4j.answers) - (len(case.steps()) > len(case.statements))
        self.counts["statements"] += min(ran, len(case.statements))
        self.counts["statements with rows"] += sum(bool(each.rows) for each in neo4j.answers)
        self.counts["statements with changes"] += sum(bool(each.counters) for each in neo4j.answers)
        self.counts["statements that fail on Neo4j"] += bool(neo4j.answers[-1].error)
        for difference in differences(case, neo4j, graphdb):
            finding = Finding(case, difference, neo4j, graphdb)
            if rule := known.rule_for(difference):
                self.counts[_LISTED + rule.entry] += 1
            elif excuse := self._excuse(finding):
                self.counts[excuse] += 1
                return None
            else:
                return finding
        return None

    def shrink_if_new(self, finding: Finding) -> Finding | None:
        texts = tuple(each.render()[0] for each in finding.case.statements)
        if finding.case.graph is not None and texts in self._shrunk_texts:
            return None
        self._shrunk_texts.add(texts)
        self._symptoms[finding.symptom] += 1
        values = finding.difference.aspect in (Aspect.GRAPH, Aspect.ROWS)
        limit = _SHRUNK_VALUES_MAX if values else _SHRUNK_OTHERS_MAX
        if self._symptoms[finding.symptom] > limit:
            return None
        shrunk = self.shrink(finding)
        # Looking for an excuse takes dozens of runs, so the steps of shrinking do without it.
        return finding if shrunk.case.graph is not None and self._excuse(shrunk) else shrunk

    def shrink(self, finding: Finding) -> Finding:
        """Applies simplifications that keep the difference, until none is left."""
        tried: set[str] = set()
        skipped = 0  # Those before the last success have failed, and are tried again last.
        while True:
            candidates = list(enumerate(finding.case.smaller()))
            for at, case in candidates[skipped:] + candidates[:skipped]:
                key = repr(([step.render() for step in case.steps()], sorted(case.schema),
                            case.graph and case.graph.statement()))
                if key in tried:
                    continue
                if len(tried) == _SHRINK_RUNS_MAX:
                    return finding
                tried.add(key)
                if smaller := self._reproduce(case, finding.difference):
                    finding, skipped = smaller, at
                    break
            else:
                return finding

    def _reproduce(self, case: Case, original: Difference) -> Finding | None:
        try:
            neo4j, graphdb = self._run(case)
        except TooLarge:
            return None
        for difference in differences(case, neo4j, graphdb):
            if difference.signature == original.signature and not known.rule_for(difference):
                return Finding(case, difference, neo4j, graphdb)
        return None

    def _excuse(self, finding: Finding) -> str:
        """Runs further cases to see whether the difference is no fault, and returns why."""
        if finding.difference.aspect in _STATIC:
            return ""
        if finding.case.graph is None:
            return (self._excuse_of_defect(finding) or self._excuse_of_part(finding) or
                    self._excuse_of_other_value(finding))
        try:
            return (self._excuse_of_deletion(finding) or self._excuse_of_defect(finding) or
                    self._excuse_of_index(finding) or self._excuse_of_order(finding) or
                    self._excuse_of_plan(finding) or self._excuse_of_ties(finding) or
                    self._excuse_of_new_elements(finding) or
                    self._excuse_without_later_statements(finding))
        except TooLarge:
            return _UNSPECIFIED_ORDER

    def _excuse_without_later_statements(self, finding: Finding) -> str:
        """They cannot cause the difference, but may fail in the variants that would explain it."""
        case = finding.case
        needed = len(finding.difference.steps) - 1  # The first step is BEGIN.
        if not 0 < needed < len(case.statements) or finding.difference.aspect is Aspect.GRAPH:
            return ""
        shorter = self._reproduce(dataclasses.replace(case, statements=case.statements[:needed]),
                                  finding.difference)
        return self._excuse(shorter) if shorter else ""

    def _excuse_of_deletion(self, finding: Finding) -> str:
        """Looks for a statement that meets the relationships of a node that is already deleted."""
        if not any("DELETE " in each.text for each in finding.difference.steps[:-1]):
            return ""
        case = dataclasses.replace(finding.case, statements=tuple(
            map(variants.with_detached_nodes, finding.case.statements)))
        left = [each for each in differences(case, *self._run(case)) if not known.rule_for(each)]
        return "" if left else _LISTED + known.DELETED_ELEMENTS

    def _neo4j_agrees_in(self, variant: Case, finding: Finding) -> bool:
        """Tells whether Neo4j gives GraphDB's very answer in an equivalent case."""
        neo4j, _ = self._run(variant)
        return all(each.aspect in _STATIC or known.rule_for(each)
                   for each in differences(finding.case, neo4j, finding.graphdb))

    def _excuse_of_defect(self, finding: Finding) -> str:
        """Looks for Neo4j giving GraphDB's very answer once a rewrite avoids a known defect."""
        case = finding.case
        for entry, rewrite in known.REWRITES.items():
            variant = dataclasses.replace(case, statements=tuple(map(rewrite, case.statements)))
            changed = any(repr(before.render()) != repr(after.render())
                          for before, after in zip(case.statements, variant.statements))
            if changed and self._neo4j_agrees_in(variant, finding):
                return _LISTED + entry
        return ""

    def _excuse_of_index(self, finding: Finding) -> str:
        """After a search in an index, Neo4j may return the sought value for the stored one."""
        constraints = frozenset(name for name in finding.case.schema
                                if graphs.SCHEMA[name].startswith("CONSTRAINT"))
        agrees = constraints != finding.case.schema and self._neo4j_agrees_in(
            dataclasses.replace(finding.case, schema=constraints), finding)
        return _LISTED + known.INDEXED_VALUES if agrees else ""

    def _excuse_of_order(self, finding: Finding) -> str:
        """Looks for a server that disagrees with itself if the work is done in another order."""
        case, source = finding.case, random.Random(0)
        assert case.graph is not None

        def changes(before: Outcome, after: Outcome) -> bool:
            return any(each.aspect not in _STATIC for each in differences(case, before, after))

        def agree(neo4j: Outcome, graphdb: Outcome) -> bool:
            return all(each.answers[-1].error == finding.neo4j.answers[-1].error
                       for each in (neo4j, graphdb)) and all(
                each.aspect in _STATIC or known.rule_for(each)
                for each in differences(case, neo4j, graphdb))

        def variant(change: Callable[[Term], Term]) -> list[Outcome]:
            return self._run(
                dataclasses.replace(case, statements=tuple(map(change, case.statements))))
        # GraphDB takes the items of SET row by row. Neo4j may take each item for all rows.
        interleaves = any(map(variants.has_several_set_items, case.statements))
        for _ in range(_SHUFFLES if case.graph.nodes else 0):
            neo4j, graphdb = self._run(dataclasses.replace(case, graph=case.graph.shuffled(source)))
            if changes(finding.neo4j, neo4j):
                return _UNSPECIFIED_ORDER
            if interleaves and changes(finding.graphdb, graphdb):
                return _LISTED + known.OVERLAPPING_ROWS
        if interleaves:
            if changes(finding.graphdb, variant(variants.with_reversed_rows)[1]):
                return _LISTED + known.OVERLAPPING_ROWS
            # The second test keeps this from excusing a wrong order of the items within a row.
            if (agree(finding.neo4j, variant(variants.with_one_clause_per_item)[1]) and
                    (agree(*variant(variants.with_one_row_per_set)) or
                     agree(*variant(variants.with_least_row_per_set)))):
                return _LISTED + known.OVERLAPPING_ROWS
        if case.writes:
            neo4j, graphdb = self._run(dataclasses.replace(case, eager=True))
            if not changes(neo4j, graphdb):
                return _LISTED + known.OVERLAPPING_ROWS
            if agree(finding.neo4j, variant(variants.with_set_row_by_row)[1]):
                return _LISTED + known.OVERLAPPING_ROWS
            for attempt in range(_SHUFFLES):
                neo4j, graphdb = variant(
                    functools.partial(variants.with_shuffled_rows, attempt=attempt))
                if neo4j.answers[-1].error.endswith("SyntaxError"):
                    break
                if changes(finding.neo4j, neo4j):
                    return _UNSPECIFIED_ORDER
                if interleaves and changes(finding.graphdb, graphdb):
                    return _LISTED + known.OVERLAPPING_ROWS
        return ""

    def _excuse_of_plan(self, finding: Finding) -> str:
        """Looks for Neo4j giving GraphDB's very answer once the order of the work is stated."""
        case = finding.case
        for attempt in range(_SHUFFLES if case.writes else 0):
            neo4j, _ = self._run(dataclasses.replace(case, eager=True, statements=tuple(
                variants.with_stated_order(each, attempt) for each in case.statements)))
            if neo4j.answers[-1].error != finding.graphdb.answers[-1].error:
                break
            if all(each.aspect in _STATIC or known.rule_for(each)
                   for each in differences(case, neo4j, finding.graphdb)):
                return _LISTED + known.OVERLAPPING_ROWS
        return ""

    def _excuse_of_ties(self, finding: Finding) -> str:
        """Looks for Neo4j disagreeing with itself if equal rows of a sort are shuffled."""
        case = finding.case
        for attempt in range(_SHUFFLES if case.writes else 0):
            shuffled = tuple(variants.with_shuffled_ties(each, attempt) for each in case.statements)
            if [each.text for each in shuffled] == [each.text for each in case.statements]:
                break
            neo4j, _ = self._run(dataclasses.replace(case, statements=shuffled))
            if any(each.aspect is finding.difference.aspect
                   for each in differences(case, finding.neo4j, neo4j)):
                return _UNSPECIFIED_ORDER
        return ""

    def _excuse_of_new_elements(self, finding: Finding) -> str:
        """Looks for Neo4j giving GraphDB's very answers if it commits after each statement.

        Shuffling the graph does not move the uncommitted elements within its scans.
        """
        case = dataclasses.replace(finding.case, ending=Ending.AUTO_COMMIT)
        if finding.case.ending is Ending.AUTO_COMMIT or len(case.statements) == 1 or any(
                answer.error for answer in finding.neo4j.answers + finding.graphdb.answers):
            return ""
        if finding.case.ending is Ending.ROLLBACK and finding.neo4j.graph != finding.graphdb.graph:
            return ""
        neo4j, _ = self._run(case)
        graphdb = Outcome(finding.graphdb.answers[1:-1], finding.graphdb.dump
                          if finding.case.ending is Ending.COMMIT else neo4j.dump)
        agree = all(each.aspect in _STATIC for each in differences(case, neo4j, graphdb))
        return _UNSPECIFIED_ORDER if agree else ""

    def _excuse_of_part(self, finding: Finding) -> str:
        """Evaluates the parts of an expression by themselves."""
        difference = finding.difference
        parts = {term.text: term for term in difference.statement.walk()
                 if term.kind[:1].isupper() and term.children}
        source = [each for each in difference.statement.children[:1] if each.optional]  # UNWIND
        for term in parts.values():
            for head in (join(), join(*source)):
                part = dataclasses.replace(
                    finding.case, statements=(join(head, "RETURN ", term, " AS v"),))
                neo4j, graphdb = self._run(part)
                answer = neo4j.answers[0]
                if "not defined" not in answer.message:
                    break
            else:
                continue
            for inner in differences(part, neo4j, graphdb):
                if inner.aspect not in _STATIC and (rule := known.rule_for(inner)):
                    return _LISTED + rule.entry
            if not answer.error or answer.error != graphdb.answers[0].error:
                continue
            if difference.aspect is Aspect.ERROR and answer.error == difference.graphdb.error:
                return _UNSPECIFIED_ERROR
            # After a null argument, GraphDB may skip the faulty one and meet a second mistake.
            if (difference.aspect is Aspect.ERROR and answer.message == difference.neo4j.message and
                    "(null, " in difference.statement.text and self._both_fail_like_graphdb(
                        variants.with_null_for(term, difference.statement), finding)):
                return _LISTED + known.UNUSED_ARGUMENTS
            if difference.aspect is Aspect.ACCEPTED or (
                    difference.aspect is Aspect.REFUSED and
                    not _may_be_skipped(term, difference.statement)):
                return _LISTED + known.UNUSED_ARGUMENTS
        return ""

    def _excuse_of_other_value(self, finding: Finding) -> str:
        """Looks for a second mistake in a call, without which the servers agree on the first.

        If their codes for the first differ in a listed way, they must agree on the second.
        """
        case, difference = finding.case, finding.difference
        if difference.aspect is not Aspect.ERROR:
            return ""
        first_is_listed = second_agrees = False
        for leaf in difference.statement.walk():
            for simplest in case.grammar.simplest(leaf.kind) if not leaf.children else ():
                statement = difference.statement.mapped(
                    lambda each: simplest if each is leaf else each)
                variant = dataclasses.replace(case, statements=(statement,))
                outcomes = self._run(variant)
                neo4j, graphdb = (each.answers[0].error for each in outcomes)
                if neo4j == graphdb == difference.graphdb.error:
                    return _UNSPECIFIED_ERROR
                second_agrees |= neo4j == graphdb == difference.neo4j.error
                first_is_listed |= graphdb == difference.graphdb.error and any(
                    each.aspect is Aspect.ERROR and known.rule_for(each)
                    for each in differences(variant, *outcomes))
        return _UNSPECIFIED_ERROR if first_is_listed and second_agrees else ""

    def _both_fail_like_graphdb(self, statement: Term, finding: Finding) -> bool:
        outcomes = self._run(dataclasses.replace(finding.case, statements=(statement,)))
        return all(each.answers[0].error == finding.difference.graphdb.error for each in outcomes)
