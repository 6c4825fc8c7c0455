"""Finds the names that a C++ file declares at namespace scope, and the names that it mentions.

This is a scanner for code in the style of this project, not a parser. It does not expand macros.
"""

import re
from typing import Iterator, NamedTuple

_TOKEN = re.compile(r'''
    //[^\n]* | /\*.*?\*/ | ^[ \t]*\#(?:\\\n|[^\n])*
  | (?:u8)?R"(\w*)\(.*?\)\1" | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \d[\w.']*
  | (\w+ | :: | -> | [^\s\w])''', re.VERBOSE | re.DOTALL | re.MULTILINE)
_ATTRIBUTE = re.compile(r"\[\[\w+(?:::\w+)?\]\]|\balignas\(\w+\)")
_TYPE_KEYWORDS = {"class", "struct", "union", "enum"}
# Outside an unnamed namespace, a declaration that begins like this still belongs to its file.
_PRIVATE_KEYWORDS = _TYPE_KEYWORDS | {
    "static", "const", "constexpr", "inline", "using", "namespace"}
_CLOSING = {"(": ")", "{": "}", "[": "]", "<": ">"}


class Declaration(NamedTuple):
    name: str  # Empty if it introduces no name, as the definition of a method does not.
    namespace: str  # The enclosing named namespaces, such as "graphdb::raft".
    private: bool  # Whether other translation units cannot refer to it.
    alias: str  # The scope and text of a using-declaration or alias, which may be repeated.


def tokenize(text: str) -> list[str]:
    """Returns the words and punctuation, without comments, literals and directives."""
    return [token for _, token in _TOKEN.findall(_ATTRIBUTE.sub("", text)) if token]


def mentioned_names(tokens: list[str]) -> set[str]:
    """Returns the words that the compiler looks up in the enclosing scopes."""
    return {token for before, token in zip([""] + tokens, tokens)
            if before not in (".", "->", "::") and token.isidentifier()}


def _after_brackets(tokens: list[str], start: int) -> int:
    """Returns the position after the bracket that closes the one at `start`."""
    opening, closing = tokens[start], _CLOSING[tokens[start]]
    depth = 0
    for position in range(start, len(tokens)):
        depth += (tokens[position] == opening) - (tokens[position] == closing)
        if depth == 0:
            return position + 1
    return len(tokens)


def _further_variables(head: list[str]) -> list[str]:
    """Returns `b` and `c` of `int a = 0, b = 1, c`."""
    names = []
    position = 0
    while position < len(head):
        if head[position] in ("(", "["):
            position = _after_brackets(head, position)
            continue
        if head[position] == ",":
            words = [word for word in head[position + 1:] if word not in "*&"] + [","]
            if words[0].isidentifier() and words[1] in ("=", ",", "[", "("):
                names.append(words[0])
        position += 1
    return names


def _names_in(head: list[str], body: list[str]) -> list[str]:
    """Returns what a declaration introduces. `head` is its text before the `{` or `;`."""
    if head[:2] == ["using", "namespace"]:
        return ["namespace"] if "literals" not in head[-1] else []
    if head[0] in ("using", "namespace"):
        return [head[1] if "=" in head else head[-1]]
    if head[0] in _TYPE_KEYWORDS:
        words = [word for word in head if word not in _TYPE_KEYWORDS]
        names = words[:1] if words[1:2] != ["::"] else []
        if head[0] == "enum" and head[1:2] != ["class"]:
            names += [word for before, word in zip(body, body[1:]) if before in "{,"]
        return [name for name in names if name.isidentifier()]
    if head[0].isupper() and head[1:2] == ["("]:  # A macro, such as TEST.
        return head[2:3] if head[0].startswith("MATCHER") else []
    position = 0
    while position < len(head) and head[position] not in ("(", "=", "[", ","):
        if head[position] == "operator":
            return ["operator"] if head[position - 1] != "::" else []
        position = _after_brackets(head, position) if head[position] == "<" else position + 1
    qualified = position >= 2 and head[position - 2] in ("::", "~")
    if position == 0 or qualified or head[0] == "static_assert":
        return []
    if not head[position - 1].isidentifier():
        return []
    return [head[position - 1]] + _further_variables(head[position:])


def declarations(tokens: list[str]) -> Iterator[Declaration]:
    """Yields the declarations at namespace scope. A using-directive has the name "namespace"."""
    namespaces: list[str] = []
    start = position = 0
    while position < len(tokens):
        token = tokens[position]
        if token == "template" and position == start and tokens[start + 1:start + 2] == ["<"]:
            start = position = _after_brackets(tokens, position + 1)
        elif token == "(":
            position = _after_brackets(tokens, position)
        elif token == "{" and tokens[start] in ("namespace", "extern"):
            namespaces.append("".join(tokens[start + 1:position]))
            start = position = position + 1
        elif token == "}":
            del namespaces[-1:]
            start = position = position + 1
        elif token in "{;":
            end = _after_brackets(tokens, position) if token == "{" else position + 1
            head = tokens[start:position]
            if head and head[0] not in ",:)":  # Otherwise a constructor's initializers continue.
                forward = head[0] in _TYPE_KEYWORDS and token == ";"
                private = "" in namespaces or (head[0] in _PRIVATE_KEYWORDS and not forward)
                # In another scope, the same alias would shadow the first instead of repeating it.
                alias = " ".join(namespaces + head) if head[0] in ("using", "namespace") else ""
                for name in _names_in(head, tokens[position:end]) or [""]:
                    yield Declaration(name, "::".join(filter(None, namespaces)), private, alias)
            start = position = end
        else:
            position += 1
