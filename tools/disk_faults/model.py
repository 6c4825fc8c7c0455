"""The graph of the trials: the statements that build it, and what they mean, computed here."""

import dataclasses
from typing import Any, Iterator

ITEMS = 1600
_ITEMS_PER_STATEMENT = 200
_LINK_STEP = 7


@dataclasses.dataclass(frozen=True)
class Model:
    """The graph after `changes` rounds of changes. Each node has a text of `padding` bytes."""

    padding: int
    changes: int = 0

    def after(self, changes: int) -> "Model":
        return dataclasses.replace(self, changes=changes)

    def creation(self) -> Iterator[str]:
        yield "CREATE INDEX by_number FOR (n:Item) ON (n.i)"
        for first in range(0, ITEMS, _ITEMS_PER_STATEMENT):
            yield (f"UNWIND range({first}, {first + _ITEMS_PER_STATEMENT - 1}) AS i "
                   f"CREATE (:Item {{i: i, round: 0, text: {self._text()}}})")
        yield ("MATCH (n:Item) WITH n ORDER BY n.i WITH collect(n) AS items "
               f"UNWIND range(0, {ITEMS - 1}) AS i "
               f"WITH i, items[i] AS a, items[(i + {_LINK_STEP}) % {ITEMS}] AS b "
               "CREATE (a)-[:LINK {i: i}]->(b)")

    def last_change(self) -> Iterator[str]:
        """The statements that lead from the round before to this one."""
        yield f"MATCH (n:Item) WHERE n.i % 200 = {self.changes} SET n.round = {self.changes}"
        yield f"MATCH (n:Item) WHERE n.i % 200 = {100 + self.changes} DETACH DELETE n"

    def answers(self) -> dict[str, list[list[Any]]]:
        """Maps queries to their rows: a scan, both directions, the index, and the counts."""
        rounds = range(1, self.changes + 1)
        items = {i: i % 200 if i % 200 in rounds else 0
                 for i in range(ITEMS) if i % 200 - 100 not in rounds}
        links = [[i, "LINK", {"i": i}, (i + _LINK_STEP) % ITEMS] for i in items
                 if (i + _LINK_STEP) % ITEMS in items]
        link = "RETURN a.i AS i, type(r), properties(r), b.i ORDER BY i"
        return {
            f"MATCH (n) RETURN n.i AS i, labels(n), n.round, n.text = {self._text()}, "
            "size(keys(n)) ORDER BY i": [[i, ["Item"], items[i], True, 3] for i in items],
            f"MATCH (a) WITH a MATCH (a)-[r]->(b) {link}": links,
            f"MATCH (b) WITH b MATCH (b)<-[r]-(a) {link}": links,
            f"UNWIND range(0, {ITEMS}) AS i MATCH (n:Item {{i: i}}) RETURN n.i ORDER BY i":
                [[i] for i in items],
            "SHOW INDEXES YIELD name WHERE name = 'by_number' RETURN name": [["by_number"]],
            "MATCH (n) RETURN count(n)": [[len(items)]],
            "MATCH ()-[r]->() RETURN count(r)": [[len(links)]],
        }

    def _text(self) -> str:
        return f"'{'x' * self.padding}'"
