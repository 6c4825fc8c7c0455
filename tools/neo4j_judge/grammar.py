"""Draws random terms from tables of templates and values.

In a template, `@Kind` stands for a term of that kind, and `@Kind<x#:Int>` for one that may use the
variable `x#`. Each use of a template replaces `#` with a new number. Kinds that begin with a
capital are expressions; the others are pieces of syntax.
"""

import dataclasses
import functools
import random
import re
from typing import Any, Iterable

from tools.neo4j_judge.terms import Term, literal

Scope = dict[str, str]  # the kind of each variable

_HOLE = re.compile(r"@([A-Za-z]+)(?:<([\w#]+:\w+(?:,[\w#]+:\w+)*)>)?")
_INEXACT = ("Inexact", "statistic")
_LEAF_SHARE = 0.3
_VARIABLE_SHARE = 0.6


def table(text: str) -> dict[str, list[str]]:
    """Reads a line `Kind:` and then its templates, which are indented and separated by `;;`."""
    templates: dict[str, list[str]] = {}
    for line in filter(None, text.splitlines()):
        if line.startswith(" "):
            templates[next(reversed(templates))] += [each.strip() for each in line.split(";;")]
        else:
            templates[line.removesuffix(":")] = []
    return templates


@functools.cache
def _needs(template: str) -> frozenset[str]:
    return frozenset(hole.group(1) for hole in _HOLE.finditer(template))


@dataclasses.dataclass(frozen=True, eq=False)
class Grammar:
    templates: dict[str, list[str]]
    values: dict[str, list[Any]]  # literals and parameters; the first of each kind is the simplest
    parameter_share: float = 0.3  # of values
    # The share of values that are null, and of arguments that have an arbitrary type.
    null_share: float = 0
    mistyped_share: float = 0

    @functools.lru_cache(maxsize=10_000)
    def choices(self, kind: str, in_scope: frozenset[str]) -> tuple[list[str], list[str]]:
        """Returns the templates that the scope allows, and those of them that end a recursion."""
        known = {*self.templates, *self.values, *in_scope}
        templates = [each for each in self.templates.get(kind, []) if _needs(each) <= known]
        return templates, [each for each in templates if not _needs(each) & {kind, *self.values}]

    def simplest(self, kind: str) -> Iterable[Term]:
        if kind in self.values:
            simplest = self.values[kind][0]
            return [] if isinstance(simplest, bytes) else [literal(kind, simplest)]
        plain = [each for each in self.templates.get(kind, []) if not _needs(each)]
        return [Term((each,), kind, inexact=kind in _INEXACT) for each in plain[:1]]


class Drawing:
    """The random choices of one case."""

    def __init__(self, grammar: Grammar, source: random.Random) -> None:
        self.grammar = grammar
        self.random = source
        self._names = 0

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def name(self, prefix: str) -> str:
        self._names += 1
        return f"{prefix}{self._names}"

    def term(self, kind: str, scope: Scope, depth: int = 1) -> Term:
        """A kind without templates or values must have a variable in the scope."""
        variables = [name for name, each in scope.items() if each == kind]
        values = self.grammar.values.get(kind, [])
        templates, flat = self.grammar.choices(kind, frozenset(scope.values()))
        if not values and not templates:
            return Term((self.random.choice(variables),), kind)
        if depth <= 0 or not templates:
            if variables and self.chance(_VARIABLE_SHARE):
                return Term((self.random.choice(variables),), kind)
            if values and not (flat and self.chance(_VARIABLE_SHARE if scope else 0.1)):
                return self.value(kind, self.grammar.parameter_share)
            templates = flat or templates
        return self.fill(self.random.choice(templates), scope, depth, kind)

    def value(self, kind: str, parameter_share: float) -> Term:
        value = self.random.choice(self.grammar.values[kind])
        if self.chance(self.grammar.null_share):
            value = None
        if isinstance(value, bytes) or self.chance(parameter_share):
            return Term((), kind, parameter=(value,))
        return literal(kind, value)

    def varied(self, term: Term, literal_share: float) -> Term:
        """Returns the term with new values for its parameters, some of them as literals."""
        return term.mapped(
            lambda each: self.value(each.kind, 1 - literal_share) if each.parameter else each)

    def fill(self, template: str, scope: Scope, depth: int = 1, kind: str = "") -> Term:
        if "#" in template:
            template = template.replace("#", self.name(""))
        # An alias for another kind does not use up depth.
        step = 0 if _HOLE.fullmatch(template) else 1
        pieces = _HOLE.split(template)
        parts: list[Term | str] = [pieces[0]]
        for inner, bound, text in zip(pieces[1::3], pieces[2::3], pieces[3::3]):
            more = dict(each.split(":") for each in bound.split(",")) if bound else {}
            parts += [self._argument(inner, {**scope, **more}, depth - step, bool(step)), text]
        return Term(tuple(part for part in parts if part), kind, inexact=kind in _INEXACT)

    def _argument(self, kind: str, scope: Scope, depth: int, may_vary: bool) -> Term:
        typed = kind in self.grammar.values and kind in self.grammar.templates
        if may_vary and typed and self.chance(self.grammar.mistyped_share):
            # The list hides the type until the statement runs.
            return self.fill(self.random.choice(["@Value", "[@Value, 0, ''][0]"]), scope, 0, kind)
        return self.term(kind, scope, 0 if may_vary and self.chance(_LEAF_SHARE) else depth)
