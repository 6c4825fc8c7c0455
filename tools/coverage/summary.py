#!/usr/bin/env python3
"""Summarizes an LCOV file by package of core, and lists the lines that no run has reached.

    summary.py LCOV_FILE LISTING_FILE

It runs in the root of the tree. A branch on a line with a check or a mutant is not counted,
because a correct run takes only one side of it.
"""

import re
import sys
from dataclasses import dataclass, field
from pathlib import Path

_LINE = re.compile(r'#line (\d+) "(.*)"')
_TESTING = re.compile(r"/(?:harness|testing)/")
_ONE_SIDED = re.compile(r"GRAPHDB_(?:\w*CHECK|MUTANT)")


@dataclass
class Source:
    path: str
    text: list[str]
    lines: dict[int, bool] = field(default_factory=dict)  # whether each was reached
    branches: dict[tuple[int, str], bool] = field(default_factory=dict)

    def unreached(self) -> list[int]:
        return sorted(number for number, reached in self.lines.items() if not reached)


def origins(compiled: str, root: Path) -> list[tuple[str, int]]:
    """The source and line of each line of a compiled file.

    The build joins sources into generated files, and llvm-cov ignores their #line directives.
    """
    path, number = compiled.removeprefix("/proc/self/cwd/").removeprefix("./"), 1
    if "core/" not in path or not (root / path).is_file():
        return []
    places = []
    for line in (root / path).read_text().splitlines():
        places.append((path, number))
        directive = _LINE.match(line)
        path, number = (directive[2], int(directive[1])) if directive else (path, number + 1)
    return places


def parse(lcov: str, root: Path) -> list[Source]:
    """A file may have several records, for example one for each path that names it."""
    sources: dict[str, Source] = {}
    places: list[tuple[str, int]] = []
    for record in lcov.splitlines():
        kind, _, rest = record.partition(":")
        fields = rest.split(",")
        if kind == "SF":
            places = origins(rest, root)
        if kind not in ("DA", "BRDA") or not places:
            continue
        path, number = places[int(fields[0]) - 1]
        if not path.startswith("core/") or _TESTING.search(path):
            continue
        if path not in sources:
            sources[path] = Source(path, (root / path).read_text().splitlines())
        source = sources[path]
        if kind == "DA":
            source.lines[number] = source.lines.get(number, False) or fields[1] != "0"
        elif not _ONE_SIDED.search(source.text[number - 1]):
            key = (number, f"{fields[1]}.{fields[2]}")
            source.branches[key] = source.branches.get(key, False) or fields[3] not in ("0", "-")
    return list(sources.values())


def _row(name: str, sources: list[Source]) -> str:
    row = f"{name:28}"
    for reached in ([hit for source in sources for hit in source.lines.values()],
                    [hit for source in sources for hit in source.branches.values()]):
        row += f" {len(reached):8} {100 * sum(reached) / max(len(reached), 1):7.1f} %"
    return row


def table(sources: list[Source]) -> str:
    packages: dict[str, list[Source]] = {}
    for source in sources:
        packages.setdefault(str(Path(source.path).parent), []).append(source)
    rows = [_row(name, packages[name]) for name in sorted(packages)]
    head = f"{'package':28} {'lines':>8} {'reached':>9} {'branches':>8} {'taken':>9}"
    return "\n".join([head, *rows, _row("all", sources)])


def listing(sources: list[Source]) -> str:
    """The files with the most unreached lines come first."""
    parts = []
    for source in sorted(sources, key=lambda one: (-len(one.unreached()), one.path)):
        if numbers := source.unreached():
            parts.append(f"{source.path}: {len(numbers)} of {len(source.lines)} lines unreached")
            parts.extend(f"  {number:4} {source.text[number - 1]}" for number in numbers)
    return "\n".join(parts) + "\n"


def main() -> int:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sources = parse(Path(sys.argv[1]).read_text(), Path.cwd())
    if not sources:
        sys.exit(f"{sys.argv[1]} has no counters for a file of core")
    print(table(sources))
    Path(sys.argv[2]).write_text(listing(sources))
    return 0


if __name__ == "__main__":
    sys.exit(main())
