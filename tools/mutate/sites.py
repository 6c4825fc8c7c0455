"""Finds the places in C++ source where a small mechanical change can be made.

A change is planted behind a guard, so that one build contains a whole sample and an environment
variable selects the change. The search relies on the layout that clang-format gives the code.
"""

import re
from dataclasses import dataclass
from typing import Iterator

# Comments, raw strings, strings, characters (but not digit separators) and directives.
_NOT_CODE = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:[^"\\\n]|\\.)*"'
                       r"|(?<!\w)'(?:[^'\\\n]|\\.)+'|^#(?:\\\n|[^\n])*", re.S | re.M)
# A guard has no effect on what the compiler evaluates.
_CONSTEXPR_FUNCTION = re.compile(r"^constexpr [^;{}]*\) \{\n.*?^\}", re.S | re.M)
_INSTRUMENTATION = re.compile(r"GRAPHDB_(?:BUGGIFY|COVER|CHECK)|[.>]reserve\(|\bLog\(")
_PLACE = r"\*?[a-zA-Z_](?:\w|::|\.|->|\[[^\]\n]*\])*"
_STATEMENT = re.compile(
    rf"(?<=[;{{}}])\s*?\n +((?:(?:\+\+|--)\w|{_PLACE}(?:\(| [-+|&]?=\s))[^;]*;)(?= *\n)")
_NOT_DROPPED = re.compile(r"GRAPHDB_\w*ASSIGN|static_assert|std::tie|.*= (?:default|delete);")
_BOUNDARY = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}

# The selected change creates the file GRAPHDB_REACHED when it is first executed.
_PRELUDE = """\
#pragma GCC diagnostic ignored "-Wreturn-type"
#ifndef SAMPLED
#include <cstdio>
#include <cstdlib>
inline const int kSampled = std::atoi(std::getenv("GRAPHDB_SAMPLE"));
inline bool SampleReached() {
  static const bool noted = std::fclose(std::fopen(std::getenv("GRAPHDB_REACHED"), "w")) == 0;
  return noted;
}
constexpr bool IsSampled(int number) {
  return !__builtin_is_constant_evaluated() && kSampled == number && SampleReached();
}
#define SAMPLED(number) ::IsSampled(number)
#endif
#line 1
"""


@dataclass(frozen=True)
class Site:
    path: str
    line: int
    kind: str  # drop, negate or boundary
    begin: int
    end: int
    old: str
    new: str

    def guarded(self, number: int) -> str:
        """The replacement of the text from begin to end. It has as many lines."""
        if self.kind == "drop":
            return f"if (!SAMPLED({number})) {{ {self.old} }}"
        return f"SAMPLED({number}) ? bool({self.new}) : bool({self.old})"

    def describe(self) -> str:
        change = self.new if self.kind == "boundary" else " ".join(self.old.split())
        return f"{self.path}:{self.line}: {self.kind}: {change}"


def _closing(code: str, opening: int) -> int:
    depth = 0
    for at in range(opening, len(code)):
        depth += (code[at] == "(") - (code[at] == ")")
        if depth == 0:
            return at
    raise ValueError("a parenthesis is not closed")


def _changes(text: str) -> Iterator[tuple[str, int, int, str]]:
    code = text
    for hidden in (_NOT_CODE, _CONSTEXPR_FUNCTION):
        code = hidden.sub(lambda found: re.sub(r"[^\n]", " ", found[0]), code)
    for statement in _STATEMENT.finditer(code):
        words = statement[1]
        balanced = words.count("(") == words.count(")") and words.count("{") == words.count("}")
        if balanced and not _NOT_DROPPED.match(words) and not _INSTRUMENTATION.search(words):
            yield "drop", statement.start(1), statement.end(1), ""
    for keyword in re.finditer(r"\b(?:if|while) \(", code):
        begin, end = keyword.end(), _closing(code, keyword.end() - 1)
        condition = text[begin:end]
        # A declaration or a comment cannot be repeated, and co_await is kept out of `?:`.
        if re.search(r"\s=\s|;|co_await|//", condition):
            continue
        if _INSTRUMENTATION.search(code[begin:code.find("\n", end)]):
            continue
        yield "negate", begin, end, f"!({condition})"
        for sign in re.finditer(r"(?<=\s)[<>]=?(?=\s)", code[begin:end]):
            moved = condition[:sign.start()] + _BOUNDARY[sign[0]] + condition[sign.end():]
            yield "boundary", begin, end, moved


def find_sites(path: str, text: str) -> list[Site]:
    return [Site(path, text.count("\n", 0, begin) + 1, kind, begin, end, text[begin:end],
                 re.sub(r"\n *", " ", new)) for kind, begin, end, new in _changes(text)]


def overlap(one: Site, other: Site) -> bool:
    return one.path == other.path and one.begin < other.end and other.begin < one.end


def plant(text: str, sites: dict[int, Site]) -> str:
    """Returns the text with the guarded changes, which must not overlap."""
    for number, site in sorted(sites.items(), key=lambda entry: -entry[1].begin):
        text = text[:site.begin] + site.guarded(number) + text[site.end:]
    return _PRELUDE + text
