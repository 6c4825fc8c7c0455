#!/usr/bin/env python3
"""Joins C++ sources into fewer translation units, so that their headers are compiled once.

    join_sources.py [--pad] PRELUDE FOLDER SOURCE...

Each unit is written to FOLDER, and is named after its first source. PRELUDE is the header that the
compiler reads before each unit. Paths are relative to the root of the repository. With --pad, an
empty file is written for each of the other sources.

Joining must not change what a name refers to. A source therefore follows another in a unit only if
it mentions no name that is private to the earlier one, and if neither declares a private name of
the other, itself or in its project headers. They must not both declare a public name, such as
`main`. A source stays alone if one of its directives could affect another source. A source is
refused if only PRELUDE brings another declaration of one of its private names into it.
"""

import functools
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True

import cpp_names  # noqa: E402

# A larger unit saves little more in a cold build, and makes the build after an edit slower.
UNIT_BYTES_MAX = 200_000

_INCLUDE = re.compile(r'^#include (?:<[^>]+>|"([^"]+\.h)")', re.MULTILINE)
# The kernel's headers redefine types of the C library.
_OTHER_DIRECTIVE = re.compile(r"^#(?!include (?!<linux/)|pragma once)\s*[a-z]", re.MULTILINE)


@functools.cache
def _text(path: Path) -> str:
    """Generated headers are not in the source tree, and count as empty."""
    return path.read_text(encoding="utf-8") if path.is_file() else ""


@functools.cache
def _included(path: Path) -> list[str]:
    return [header for header in _INCLUDE.findall(_text(path)) if header]


@functools.cache
def _declared(path: Path) -> set[tuple[str, str]]:
    return {(found.namespace, found.name)
            for found in cpp_names.declarations(cpp_names.tokenize(_text(path)))}


def _without_local_macros(text: str) -> str:
    """Removes the directives of macros that are defined and undefined after the last #include."""
    head, include, tail = text.rpartition("#include")
    for name in re.findall(r"^#undef (\w+)$", tail, re.MULTILINE):
        tail = re.sub(rf"^#define {name}\b(.*?)^#undef {name}$", r"\1", tail,
                      flags=re.MULTILINE | re.DOTALL)
    return head + include + tail


class Source:
    """What decides whether a source file can share a unit with another."""

    def __init__(self, root: Path, path: str) -> None:
        self.path = path
        self.text = _text(root / path)
        tokens = cpp_names.tokenize(self.text)
        self._alone = bool(_OTHER_DIRECTIVE.search(_without_local_macros(self.text)))
        declarations = set(cpp_names.declarations(tokens))
        self._namespaces = {found.namespace + "::" for found in declarations}
        self._private = {found for found in declarations if found.private and found.name}
        self._public = {found for found in declarations - self._private if found.name}
        self._aliases = {(found.namespace, found.alias) for found in self._private if found.alias}
        self._mentioned = cpp_names.mentioned_names(tokens)
        headers: set[str] = set()
        waiting = [path]
        while waiting:
            found = set(_included(root / waiting.pop())) - headers
            headers |= found
            waiting += found
        self._from_headers = set().union(*(_declared(root / header) for header in headers))

    def _has_code_in(self, namespace: str) -> bool:
        return not namespace or any(own.startswith(namespace + "::") for own in self._namespaces)

    def can_precede(self, other: "Source") -> bool:
        """Whether `other` means the same if it sees the private names of this source."""
        return not any(found.name in other._mentioned and other._has_code_in(found.namespace)
                       and (found.namespace, found.alias) not in other._aliases
                       for found in self._private)

    def clashes_with_headers_of(self, other: "Source") -> set[str]:
        """Returns the private names that headers of `other`, but none of its own, declare."""
        private = {(found.namespace, found.name) for found in self._private}
        return {name for _, name in (private & other._from_headers) - self._from_headers}

    def _excludes(self, other: "Source") -> bool:
        shared = {found.name for found in self._private} & {found.name for found in other._public}
        return self._alone or bool(shared or self._public & other._public
                                   or self.clashes_with_headers_of(other))

    def place_in(self, unit: list["Source"]) -> int | None:
        """Returns the last position at which this source can be inserted, if there is one."""
        if any(self._excludes(member) or member._excludes(self) for member in unit):
            return None
        place = next((place for place, member in enumerate(unit) if not member.can_precede(self)),
                     len(unit))
        return place if all(self.can_precede(member) for member in unit[place:]) else None


def form_units(sources: list[Source], bytes_max: int = UNIT_BYTES_MAX) -> list[list[Source]]:
    """Puts each source into the first unit that can take it."""
    units: list[list[Source]] = []
    for source in sources:
        for unit in units:
            size = sum(len(member.text) for member in unit) + len(source.text)
            if size <= bytes_max and (place := source.place_in(unit)) is not None:
                unit.insert(place, source)
                break
        else:
            units.append([source])
    return units


def _includes_of(unit: list[Source]) -> str:
    """Returns the #include lines that precede a unit, so that no header sees a private name."""
    return "".join(f'#line {source.text.count(chr(10), 0, match.start()) + 1} "{source.path}"\n'
                   f"{match.group()}\n"
                   for source in unit for match in _INCLUDE.finditer(source.text))


def unit_text(unit: list[Source]) -> str:
    """Diagnostics, __FILE__ and debug information name the original files and lines."""
    bodies = "".join(f'#line 1 "{source.path}"\n{source.text}\n' for source in unit)
    return (_includes_of(unit) if len(unit) > 1 else "") + bodies


def main(arguments: list[str]) -> int:
    pad = "--pad" in arguments
    arguments = [argument for argument in arguments if argument != "--pad"]
    if len(arguments) < 3:
        print(__doc__, file=sys.stderr)
        return 2
    prelude, folder = Source(Path(), arguments[0]), Path(arguments[1])
    sources = [Source(Path(), path) for path in arguments[2:]]
    clashes = [f"{source.path}: rename {name}, which a header of {prelude.path} declares too"
               for source in sources for name in sorted(source.clashes_with_headers_of(prelude))]
    if clashes:
        print("\n".join(clashes), file=sys.stderr)
        return 1
    folder.mkdir(parents=True, exist_ok=True)
    texts = {source.path: "" for source in sources if pad}
    texts |= {unit[0].path: unit_text(unit) for unit in form_units(sources)}
    for path, text in texts.items():
        (folder / path.replace("/", "-")).write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
