"""Statements as trees of text, which know the ways in which they can be made smaller."""

import dataclasses
import functools
from typing import Any, Callable, Iterable, Iterator

from tools.neo4j_judge.values import show

ANY = "Any"


@dataclasses.dataclass(frozen=True, eq=False)
class Term:
    parts: tuple["Term | str", ...]
    # The type of an expression, or the role of another term. Terms of one kind can replace each
    # other. A term without a kind is never replaced.
    kind: str = ""
    separator: str = ""  # if not empty, any part can be dropped, as long as one remains
    optional: bool = False
    parameter: tuple[Any, ...] = ()  # holds the value if the term is a parameter
    orders_result: bool = False
    inexact: bool = False  # its result depends on how the server rounds

    @functools.cached_property
    def children(self) -> list["Term"]:
        return [part for part in self.parts if isinstance(part, Term)]

    @functools.cached_property
    def size(self) -> int:
        if self.parameter:
            return 1 + literal(self.kind, self.parameter[0]).size
        return sum(len(part) if isinstance(part, str) else part.size + 2 for part in self.parts)

    @functools.cached_property
    def text(self) -> str:
        """Has values in place of parameters."""
        return show(self.parameter[0]) if self.parameter else self.separator.join(
            part if isinstance(part, str) else part.text for part in self.parts)

    def walk(self) -> Iterator["Term"]:
        yield self
        for child in self.children:
            yield from child.walk()

    def mapped(self, change: Callable[["Term"], "Term"]) -> "Term":
        """Returns the term with `change` applied to each of its leaves."""
        if not self.children:
            return change(self)
        return dataclasses.replace(self, parts=tuple(
            part if isinstance(part, str) else part.mapped(change) for part in self.parts))

    def render(self) -> tuple[str, dict[str, Any]]:
        """Returns the text and its parameters."""
        parameters: dict[str, Any] = {}

        def text(term: "Term | str") -> str:
            if isinstance(term, str):
                return term
            if term.parameter:
                name = f"p{len(parameters)}"
                parameters[name] = term.parameter[0]
                return f"${name}"
            return term.separator.join(map(text, term.parts))
        return text(self), parameters

    def shape(self) -> str:
        """Returns the text with the kind in place of each literal, parameter and variable."""
        if self.kind and not self.children:
            return self.kind
        return self.separator.join(
            part if isinstance(part, str) else part.shape() for part in self.parts)


def join(*parts: Term | str, kind: str = "") -> Term:
    return Term(tuple(part for part in parts if part), kind)


def optional(*parts: Term | str) -> Term:
    return Term(parts, optional=True)


def series(separator: str, parts: Iterable[Term | str], kind: str = "") -> Term:
    return Term(tuple(join(part) if isinstance(part, str) else part for part in parts), kind,
                separator)


def literal(kind: str, value: Any) -> Term:
    return Term((show(value),), kind)


def smaller_terms(term: Term, simplest: Callable[[str], Iterable[Term]]) -> Iterator[Term]:
    """Yields the terms that one simplification makes of this one, the coarse ones first."""
    if term.kind:
        inner = [each for each in term.walk() if each is not term and each.kind]
        if term.kind == ANY:
            replacements = [join(each, kind=ANY) for each in inner if each.kind[0].isupper()]
        else:
            replacements = [each for each in inner if each.kind == term.kind]
        replacements += simplest(term.kind)
        if term.parameter and not isinstance(term.parameter[0], bytes):
            replacements.append(literal(term.kind, term.parameter[0]))
        yield from sorted((each for each in replacements if each.size < term.size),
                          key=lambda each: each.size)
    places = [(at, part) for at, part in enumerate(term.parts) if isinstance(part, Term)]
    for at, part in reversed(places):
        if part.optional or (term.separator and len(term.parts) > 1):
            yield dataclasses.replace(term, parts=term.parts[:at] + term.parts[at + 1:])
    for at, part in places:
        for smaller in smaller_terms(part, simplest):
            yield dataclasses.replace(term, parts=(*term.parts[:at], smaller, *term.parts[at + 1:]))
