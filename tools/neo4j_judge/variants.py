"""Rewrites of a statement, with which the judge tests the cause of a difference."""

import dataclasses
import re
from typing import Callable

from tools.neo4j_judge.terms import Term, join, literal, series
from tools.neo4j_judge.writes import PATTERN

_LEAST_INEXACT_INTEGER = 2**53 + 1
_PATH_OF_ONE_NODE = re.compile(
    r"\b(p\d+) = (\((\w+)(?:[^()]|\((?:[^()]|\([^()]*\))*\))*\))(?![-<]| ?\()")
_ROUNDED_TOWARD_ZERO = (
    "CASE WHEN span.seconds < 0 AND span.nanosecondsOfSecond > 0"
    " THEN span + duration({nanoseconds: 1000000000 - span.nanosecondsOfSecond}) ELSE span END")


def with_reversed_rows(statement: Term) -> Term:
    def flip(term: Term) -> Term:
        if term.kind != "direction":
            return term
        return Term(("DESC" if term.text == "ASC" else "ASC",), term.kind)
    return statement.mapped(flip)


def with_shuffled_ties(statement: Term, attempt: int) -> Term:
    """A sort by `id` leaves an order open if earlier writes have repeated or omitted an id."""
    def shuffle(term: Term) -> Term:
        if term.kind != "direction":
            return term
        return join(term.text + ", rand() + ", Term((), parameter=(attempt,)))
    return statement.mapped(shuffle)


def has_several_set_items(statement: Term) -> bool:
    return any(sum(child.kind == "setItem" for child in term.children) > 1
               for term in statement.walk())


def _with_set_clauses(statement: Term, change: Callable[[Term], Term]) -> Term:
    """`change` gets the items of each SET clause that has several, and returns the clause."""
    if statement.parts[:1] == ("SET",) and len(statement.children[0].parts) > 1:
        return change(statement.children[0])
    return dataclasses.replace(statement, parts=tuple(
        part if isinstance(part, str) else _with_set_clauses(part, change)
        for part in statement.parts))


def with_one_clause_per_item(statement: Term) -> Term:
    return _with_set_clauses(statement, lambda items: join("SET ", series(" SET ", items.parts)))


def with_one_row_per_set(statement: Term) -> Term:
    return _with_set_clauses(statement, lambda items: join("WITH * LIMIT 1 SET ", items))


def with_least_row_per_set(statement: Term) -> Term:
    """Like with_one_row_per_set, for servers that produce the rows in different orders."""
    def least(items: Term) -> Term:
        keys = [f"{name}.id" for name in sorted(set(re.findall(r"\b[nr]\d+\b", items.text)))]
        return join(f"WITH * ORDER BY {', '.join(keys)} LIMIT 1 SET ", items)
    return _with_set_clauses(statement, least)


def with_set_row_by_row(statement: Term) -> Term:
    """Lets the patterns in each SET see what it has written for earlier rows."""
    if statement.parts[:1] == ("SET",) and PATTERN.search(statement.text):
        return join("WITH * CALL (*) { ", statement, " }")
    return dataclasses.replace(statement, parts=tuple(
        part if isinstance(part, str) else with_set_row_by_row(part) for part in statement.parts))


def with_detached_nodes(statement: Term) -> Term:
    return dataclasses.replace(statement, parts=tuple(
        re.sub(r"((NO)?DETACH )?DELETE\b", "DETACH DELETE", part) if isinstance(part, str)
        else with_detached_nodes(part) for part in statement.parts))


def with_shuffled_rows(statement: Term, attempt: int) -> Term:
    """Shuffles the rows of the first write, unless the statement has fixed their order."""
    for at, part in enumerate(statement.parts):
        if isinstance(part, str) or not any(each.kind == "update" for each in part.walk()):
            continue
        before = "".join(each.text for each in statement.children[:at])
        if not statement.separator:
            part = with_shuffled_rows(part, attempt)
        elif "MATCH " in before and "ORDER BY" not in before:
            part = join("WITH * ORDER BY rand() + ", Term((), parameter=(attempt,)), " ", part)
        return dataclasses.replace(
            statement, parts=(*statement.parts[:at], part, *statement.parts[at + 1:]))
    return statement


def with_stated_order(statement: Term, attempt: int) -> Term:
    """Spells out that SET finishes a row before the next, which leaves Neo4j's plan no choice.

    FOREACH becomes a subquery, because it cannot contain one, after a sort that lets the earlier
    clauses finish. If it begins with a MERGE, whose matches have no defined order, each attempt
    shuffles them.
    """
    if statement.parts[:1] == ("SET",):
        return join("WITH * CALL (*) { ", statement, " }")
    statement = dataclasses.replace(statement, parts=tuple(
        part if isinstance(part, str) else with_stated_order(part, attempt)
        for part in statement.parts))
    if not statement.children or statement.children[0].parts[:1] != ("FOREACH (",):
        return statement
    head, body = statement.children
    variable, items = head.text.removeprefix("FOREACH (").removesuffix(" | ").split(" IN ", 1)
    if body.separator and len(body.parts) > 1 and body.text.startswith("MERGE "):
        shuffle = join("WITH * ORDER BY rand() + ", Term((), parameter=(attempt,)))
        body = series(" ", [body.parts[0], shuffle, *body.parts[1:]])
    return join("WITH * ORDER BY 0 * rand() CALL (*)"
                f" {{ UNWIND {items} AS {variable} CALL (*) {{ ", body, " } }")


def _with_opaque(term: Term, beginnings: tuple[str, ...]) -> Term:
    """Puts each part that begins so into a list comprehension, where Neo4j does not simplify it."""
    inner = dataclasses.replace(term, parts=tuple(
        part if isinstance(part, str) else _with_opaque(part, beginnings) for part in term.parts))
    first = term.parts[0] if term.parts else ""
    if isinstance(first, str) and first.startswith(beginnings):
        return join("[once IN [1] | ", inner, "][0]")
    return inner


def with_opaque_counts(statement: Term) -> Term:
    return _with_opaque(statement, ("COUNT { ", "size([("))


def with_opaque_collections(statement: Term) -> Term:
    """Neo4j turns an index into the result of COLLECT into a LIMIT, even a negative one."""
    return _with_opaque(statement, ("COLLECT { ",)) if "}[-" in statement.text else statement


def with_own_node_in_optional_paths(statement: Term) -> Term:
    """Neo4j builds a path of one bound node even if its OPTIONAL MATCH has found nothing."""
    before, clause, after = statement.text.partition("OPTIONAL MATCH ")
    changed = _PATH_OF_ONE_NODE.sub(r"\2, \1 = (\1_ WHERE \1_ = \3)", after)
    return statement if changed == after else join(before, clause, changed)


def with_large_integer_as_parameter(statement: Term) -> Term:
    """Neo4j compares two literals as floats, but compares a parameter exactly."""
    return statement.mapped(
        lambda term: Term((), term.kind, parameter=(_LEAST_INEXACT_INTEGER,))
        if term.text == str(_LEAST_INEXACT_INTEGER) else term)


def with_whole_seconds_for_dates(term: Term) -> Term:
    """Drops the fraction of a negative duration that moves a date, which Neo4j rounds down."""
    def rewrite(part: Term) -> Term:
        inner = with_whole_seconds_for_dates(part)
        if (term.kind, part.kind) != ("Date", "Duration"):
            return inner
        return join("[span IN [", inner, f"] | {_ROUNDED_TOWARD_ZERO}][0]")
    return dataclasses.replace(term, parts=tuple(
        part if isinstance(part, str) else rewrite(part) for part in term.parts))


def with_plain_offsets(statement: Term) -> Term:
    """Neo4j keeps the prefix of a zone such as GMT+02:00 as its name."""
    def strip(term: Term) -> Term:
        found = re.fullmatch(r"'(?:GMT|UTC)([-+][\d:]+)'", term.text)
        return literal(term.kind, found[1]) if found and term.kind == "Zone" else term
    return statement.mapped(strip)


def with_positive_bytes_in_comparisons(term: Term) -> Term:
    """Neo4j compares signed bytes. The generator has none between 0x7f and 0xff."""
    def lower(leaf: Term) -> Term:
        if not leaf.parameter or leaf.kind != "Bytes":
            return leaf
        return dataclasses.replace(leaf, parameter=(leaf.parameter[0].replace(b"\xff", b"\x7f"),))
    if sum(child.kind == "Bytes" for child in term.children) == 2:
        return term.mapped(lower)
    return dataclasses.replace(term, parts=tuple(
        part if isinstance(part, str) else with_positive_bytes_in_comparisons(part)
        for part in term.parts))


def with_explicit_start_of_text(statement: Term) -> Term:
    """In multiline mode, Java's `^` does not match at the start of an empty text."""
    return statement.mapped(lambda term: literal(term.kind, r"(?:\A|^)")
                            if (term.kind, term.text) == ("Anchor", "'^'") else term)


def with_null_for(part: Term, term: Term) -> Term:
    if term is part:
        return literal(term.kind, None)
    return dataclasses.replace(term, parts=tuple(
        each if isinstance(each, str) else with_null_for(part, each) for each in term.parts))
