"""Every kind of index and constraint on nodes and on relationships, and a model of their answers.

They need cluster version 8. Stored data depends on the statements and on `_item`.
"""

import json
import math
from typing import Any

from prod.testing.compat import features
from prod.testing.launcher.nodes import Cluster, expect_equal

# A node Item and its relationship LINK have the same properties.
_PATTERNS = {"item": "(e:Item)", "link": "()-[e:LINK]->()"}
_PROCEDURES = {"item": ("queryNodes", "node"), "link": ("queryRelationships", "relationship")}
_FIRST_NUMBERS = range(1, 21)
_CHANGED, _CHANGED_TO, _DELETED, _ADDED, _UNUSED = 3, 23, 4, 21, 99
_NUMBERS = sorted({*_FIRST_NUMBERS, _CHANGED_TO, _ADDED} - {_CHANGED, _DELETED})
_WORDS = ["fähre", "мост", "harbor"]
_VECTOR = [4.25, 1.0, -2.0]
_NEAREST = 5
_BM25_K1, _BM25_B = 1.2, 0.75


def _item(number: int) -> dict[str, Any]:
    return {"number": number, "shelf": number % 2, "code": f"ü{number}", "size": number * 1.5,
            "title": f"{_WORDS[number % 3]} " * (1 + number % 4) + f"n{number}",
            "notes": ["plain", f"note{number % 5}"],
            "direction": [number, 2.0, number % 3 - 1], "position": [number / 2, 1.0, number % 2]}


def _literal(of: int, **changes: Any) -> str:
    entries = [f"{key}: {json.dumps(value)}" for key, value in {**_item(of), **changes}.items()]
    return f"{{{', '.join(entries)}, place: point({{x: {of}, y: {of % 2}}})}}"


def _create(*numbers: int) -> str:
    return (f"MATCH (d:Depot) UNWIND [{', '.join(map(_literal, numbers))}] AS item"
            " CREATE (n:Item)-[r:LINK]->(d) SET n = item, r = item")


def _for_both(*templates: str) -> list[str]:
    return [template % {"name": name, "pattern": pattern.replace("->", "-")}
            for name, pattern in _PATTERNS.items() for template in templates]


FIRST_STATEMENTS = ["CREATE (:Depot)", _create(*_FIRST_NUMBERS)] + _for_both(
    "CREATE INDEX %(name)s_range FOR %(pattern)s ON (e.size)",
    "CREATE TEXT INDEX %(name)s_text FOR %(pattern)s ON (e.title)",
    "CREATE POINT INDEX %(name)s_point FOR %(pattern)s ON (e.place)",
    "CREATE FULLTEXT INDEX %(name)s_words FOR %(pattern)s ON EACH [e.title, e.notes]",
    "CREATE VECTOR INDEX %(name)s_cosine FOR %(pattern)s ON e.direction",
    "CREATE CONSTRAINT %(name)s_unique FOR %(pattern)s REQUIRE e.code IS UNIQUE",
    "CREATE CONSTRAINT %(name)s_key FOR %(pattern)s REQUIRE (e.shelf, e.number) IS KEY",
    "CREATE CONSTRAINT %(name)s_exists FOR %(pattern)s REQUIRE e.title IS NOT NULL")
LATER_STATEMENTS = _for_both(
    "CREATE VECTOR INDEX %(name)s_euclidean FOR %(pattern)s ON e.position OPTIONS {indexConfig:"
    " {`vector.dimensions`: 3, `vector.similarity_function`: 'euclidean'}}",
    "CREATE CONSTRAINT %(name)s_type FOR %(pattern)s"
    " REQUIRE e.notes IS :: STRING | LIST<STRING NOT NULL>") + [
    f"MATCH (n:Item {{number: {_CHANGED}}})-[r]->() WITH n, r, {_literal(_CHANGED_TO)} AS item"
    " SET n = item, r = item",
    f"MATCH (n:Item {{number: {_DELETED}}}) DETACH DELETE n",
    _create(_ADDED),
]

# A condition, how a plan names its index, and the items that match.
_SEEKS = [
    ("3 <= e.size < 9", "(size", [n for n in _NUMBERS if 3 <= _item(n)["size"] < 9]),
    ("e.title CONTAINS 'ähr'", "(title CONTAINS",
     [n for n in _NUMBERS if "ähr" in _item(n)["title"]]),
    ("point.distance(e.place, point({x: 4, y: 0})) < 2.5", "(place WITHIN",
     [n for n in _NUMBERS if math.dist((n, n % 2), (4, 0)) < 2.5]),
    (f"e.code IN {[_item(n)['code'] for n in (1, _CHANGED, _CHANGED_TO, _DELETED, _ADDED)]}",
     "(code", [1, _ADDED, _CHANGED_TO]),
    ("e.shelf = 1 AND e.number = 7", "(shelf =, number =", [7]),
]
# A constraint, and the properties with which a new item violates only that one.
_VIOLATIONS: list[tuple[str, dict[str, Any]]] = [
    ("unique", {"code": _item(_CHANGED_TO)["code"]}),
    ("key", {"shelf": 1, "number": 1}),
    ("key", {"shelf": None}),
    ("exists", {"title": None}),
    ("type", {"notes": [1]}),
]


def _bm25(word: str, fields: dict[int, list[str]]) -> dict[int, float]:
    counts = {number: words.count(word) for number, words in fields.items() if word in words}
    rarity = math.log(1 + (len(fields) - len(counts) + 0.5) / (len(counts) + 0.5))
    mean_length = sum(map(len, fields.values())) / len(fields)
    return {number: rarity * count / (
        count + _BM25_K1 * (1 - _BM25_B + _BM25_B * len(fields[number]) / mean_length))
        for number, count in counts.items()}


def _cosine(vector: list[float]) -> float:
    product = sum(a * b for a, b in zip(vector, _VECTOR))
    return (1 + product / math.hypot(*vector) / math.hypot(*_VECTOR)) / 2


def _nearest(scores: dict[int, float]) -> dict[int, float]:
    return dict(sorted(scores.items(), key=lambda entry: -entry[1])[:_NEAREST])


def _rankings(name: str) -> dict[str, dict[int, float]]:
    """Returns searches, each with the scores that docs/developing/search.md specifies."""
    procedure, column = _PROCEDURES[name]
    items = [(number, _item(number)) for number in _NUMBERS]
    calls = {
        f"fulltext.{procedure}('{name}_words', 'FÄHRE')":
            _bm25("fähre", {n: item["title"].split() for n, item in items}),
        f"fulltext.{procedure}('{name}_words', 'notes:note3')":
            _bm25("note3", {n: item["notes"] for n, item in items}),
        f"vector.{procedure}('{name}_cosine', {_NEAREST}, {_VECTOR})":
            _nearest({n: _cosine(item["direction"]) for n, item in items}),
        f"vector.{procedure}('{name}_euclidean', {_NEAREST}, {_VECTOR})":
            _nearest({n: 1 / (1 + math.dist(item["position"], _VECTOR) ** 2) for n, item in items}),
    }
    return {f"CALL db.index.{call} YIELD {column} AS e, score RETURN e.number, score": scores
            for call, scores in calls.items()}


def _check_searches(cluster: Cluster) -> None:
    seeks = {f"MATCH {pattern} WHERE {condition} RETURN e.number": (index, numbers)
             for pattern in _PATTERNS.values() for condition, index, numbers in _SEEKS}
    rankings = {**_rankings("item"), **_rankings("link")}
    rows = features.query_all(cluster, [*seeks, *(f"EXPLAIN {seek}" for seek in seeks), *rankings])
    for query, (index, numbers) in seeks.items():
        plan = rows[f"EXPLAIN {query}"]
        expect_equal(f"the index {index} is used in {plan}",
                     any("IndexSeek" in line and index in line for line, in plan), True)
        expect_equal(query, sorted(number for number, in rows[query]), numbers)
    for query, scores in rankings.items():
        expect_equal(query, sorted(number for number, _ in rows[query]), sorted(scores))
        for number, score in rows[query]:
            expect_equal(f"{query}: {number} scores {score}, which is about {scores[number]}",
                         math.isclose(score, scores[number], rel_tol=1e-6), True)


def check(cluster: Cluster) -> None:
    """Requires the effects of all statements above, and leaves the graph as it was."""
    features.wait_for_unique_keys(cluster)
    for name, pattern in _PATTERNS.items():
        for constraint, changes in _VIOLATIONS:
            features.expect_refused(
                cluster.attempt("exec", f"CREATE {pattern} SET e = {_literal(_UNUSED, **changes)}"),
                f"`{name}_{constraint}` would be violated")
    # The values of the changed and of the deleted item are free again.
    features.execute(cluster, [
        _create(_CHANGED, _DELETED),
        f"MATCH (n:Item) WHERE n.number IN {[_CHANGED, _DELETED]} DETACH DELETE n"])
    _check_searches(cluster)
