"""Thresholds: each has a name of its own, which sim/scenario/thresholds.h lists."""

import re
from typing import Iterator

from tree import Finding, Tree

_LIST = "sim/scenario/thresholds.h"
_DECLARED = re.compile(r'[a-z ]*constexpr Threshold \w+\{"([^"]+)"')
_LISTED = re.compile(r' *\{"([^"]+)"')


def _names(tree: Tree, path: str, pattern: re.Pattern[str]) -> Iterator[tuple[str, int]]:
    for number, line in enumerate(tree.lines(path), 1):
        match = pattern.match(line)
        if match:
            yield match.group(1), number


def check(tree: Tree) -> Iterator[Finding]:
    if not tree.exists(_LIST):
        return
    unused = dict(_names(tree, _LIST, _LISTED))
    for path in tree.sources("core"):
        for name, line in _names(tree, path, _DECLARED):
            if unused.pop(name, None) is None:
                yield Finding(path, line, "list", f"'{name}' is declared twice or not in {_LIST}")
    for name, line in unused.items():
        yield Finding(_LIST, line, "list", f"no code has the threshold '{name}'")
