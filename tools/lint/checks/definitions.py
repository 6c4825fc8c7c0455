"""A package of the query engine defines what its headers declare.

Its packages share Bazel targets. A function that is declared in one and defined in a later one
would therefore link, and would bypass the order that the layer lint enforces for includes.
Names are compared without their parameters.
"""

import re
from collections import defaultdict
from typing import Iterator

from tree import Finding, Tree

# The sources outside these folders implement the entry points of `api`.
_PACKAGES = r"core/cypher/(?!testing/)\w+/"
# Formatted code has only declarations of namespace scope in the first column. For a method, the
# name is that of its class.
_FUNCTION = re.compile(r"(?!static |using )(?:\w[^(=]*? )?(\w+)(?:::~?\w+)*\(")
_CLASS = re.compile(r"(?:class|struct) (\w+)[^;]*\{")


def _package(path: str) -> str:
    return "/".join(path.split("/")[:3])


def _public_names(tree: Tree, path: str) -> Iterator[tuple[int, str]]:
    private = False
    for number, line in enumerate(tree.lines(path), 1):
        if line in ("namespace {", "}  // namespace"):
            private = line == "namespace {"
        match = _CLASS.match(line) or _FUNCTION.match(line)
        if match and not private:
            yield number, match.group(1)


def check(tree: Tree) -> Iterator[Finding]:
    headers: dict[str, list[str]] = defaultdict(list)
    for path in tree.select(_PACKAGES + r".*\.h"):
        for _, name in _public_names(tree, path):
            headers[name].append(path)
    for path in tree.select(_PACKAGES + r".*\.cc"):
        for number, name in _public_names(tree, path):
            if name in headers and _package(path) not in map(_package, headers[name]):
                yield Finding(path, number, "definition",
                              f"{name} is declared in {headers[name][0]}, in another package")
