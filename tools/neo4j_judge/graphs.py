"""The small random graphs on which statements run, and a form of a graph that ignores ids."""

import dataclasses
import functools
import hashlib
import random
from typing import Any

from prod.testing.launcher.packstream import Structure
from tools.neo4j_judge import values

LABELS = ("A", "B", "C")
TYPES = ("R", "S")
NODES, RELATIONSHIPS = 6, 8
# Each key has one type, except `m`. Every element also has a unique `id`.
PROPERTIES: dict[str, list[Any]] = {
    "i": [1, 0, 2, 3, -1],
    "j": [1, 0, 2],
    "s": ["a", "", "ab", "b", "Ab", "é"],
    "f": [0.5, 1.0, 2.0, -1.5],
    "b": [True, False],
    "l": [[1], [], [1, 2], [3, 1, 1]],
    "m": [1, 2, 1.5, 2.0, "a", "1", True, [1], [1.0, 2.5], ["a"], Structure(values.DATE, [19782]),
          Structure(values.DURATION, [0, 1, 0, 0]), Structure(values.POINT_2D, [7203, 1.0, 2.0])],
}
SCHEMA = {
    "a_id": "CONSTRAINT a_id FOR (n:A) REQUIRE n.id IS UNIQUE",
    "r_id": "CONSTRAINT r_id FOR ()-[r:R]-() REQUIRE r.id IS UNIQUE",
    "a_i": "INDEX a_i FOR (n:A) ON (n.i)",
    "a_m": "INDEX a_m FOR (n:A) ON (n.m)",
    "a_s": "TEXT INDEX a_s FOR (n:A) ON (n.s)",
    "b_s": "INDEX b_s FOR (n:B) ON (n.s)",
    "b_ij": "INDEX b_ij FOR (n:B) ON (n.i, n.j)",
    "c_f": "INDEX c_f FOR (n:C) ON (n.f)",
    "r_i": "INDEX r_i FOR ()-[r:R]-() ON (r.i)",
    "s_m": "INDEX s_m FOR ()-[r:S]-() ON (r.m)",
}
# One text for all graphs, so that Neo4j plans it once.
LOAD = """UNWIND $nodes AS row CREATE (n:$(row.labels)) SET n = row.properties
WITH collect(n) AS nodes UNWIND $relationships AS row
WITH row, nodes[row.start] AS a, nodes[row.end] AS b
CREATE (a)-[r:$(row.type)]->(b) SET r = row.properties"""
_REFINEMENTS = 3


@dataclasses.dataclass(frozen=True, eq=False)
class Node:
    labels: list[str]
    properties: dict[str, Any]


@dataclasses.dataclass(frozen=True, eq=False)
class Relationship:
    start: Node
    type: str
    end: Node
    properties: dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Graph:
    nodes: tuple[Node, ...] = ()
    relationships: tuple[Relationship, ...] = ()

    def parameters(self) -> dict[str, Any]:
        """Returns those of LOAD."""
        return {"nodes": [vars(node) for node in self.nodes],
                "relationships": [{**vars(each), "start": self.nodes.index(each.start),
                                   "end": self.nodes.index(each.end)}
                                  for each in self.relationships]}

    def statement(self) -> str:
        names = {node: f"n{at}" for at, node in enumerate(self.nodes)}
        return "CREATE " + ", ".join(
            [f"({names[node]}{' ' * (not node.labels and bool(node.properties))}"
             f"{values.element(node.labels, node.properties)})" for node in self.nodes] +
            [f"({names[each.start]})-[{values.element([each.type], each.properties)}]->"
             f"({names[each.end]})" for each in self.relationships])

    def shuffled(self, source: random.Random) -> "Graph":
        return Graph(tuple(source.sample(self.nodes, len(self.nodes))),
                     tuple(source.sample(self.relationships, len(self.relationships))))

    def replacing(self, old: Node, new: Node) -> "Graph":
        def swap(node: Node) -> Node:
            return new if node is old else node
        return Graph(tuple(map(swap, self.nodes)), tuple(
            dataclasses.replace(each, start=swap(each.start), end=swap(each.end))
            for each in self.relationships))

    def keeping(self, keys: set[str]) -> "Graph":
        """Returns the graph without the other properties."""
        def kept(properties: dict[str, Any]) -> dict[str, Any]:
            return {key: value for key, value in properties.items() if key in keys}
        graph = Graph(self.nodes, tuple(dataclasses.replace(each, properties=kept(each.properties))
                                        for each in self.relationships))
        for node in self.nodes:
            graph = graph.replacing(node, Node(node.labels, kept(node.properties)))
        return graph

    def smaller(self) -> list["Graph"]:
        elements: list[Node | Relationship] = [*self.nodes, *self.relationships]
        keys = {key for each in elements for key in each.properties}
        graphs = [Graph(), Graph(self.nodes)]
        graphs += [Graph(tuple(each for each in self.nodes if each is not node),
                         tuple(each for each in self.relationships
                               if node not in (each.start, each.end))) for node in self.nodes]
        graphs += [Graph(self.nodes, tuple(each for each in self.relationships if each is not one))
                   for one in self.relationships]
        graphs += [self.keeping(keys - {key}) for key in sorted(keys)]
        graphs += [self.replacing(node, Node([each for each in node.labels if each != label],
                                             node.properties))
                   for node in self.nodes for label in node.labels]
        return [graph for graph in graphs if graph != self]


@functools.lru_cache(maxsize=1)
def random_graph(seed: str) -> Graph:
    """The cache makes consecutive cases share one graph, which is then loaded once."""
    source = random.Random(seed)

    def properties(number: int, share: float) -> dict[str, Any]:
        return {"id": number, **{key: source.choice(choices) for key, choices in PROPERTIES.items()
                                 if source.random() < share}}
    nodes = tuple(Node([label for label in LABELS if source.random() < 0.55],
                       properties(number, 0.7)) for number in range(NODES))
    return Graph(nodes, tuple(
        Relationship(source.choice(nodes), source.choice(TYPES), source.choice(nodes),
                     properties(number, 0.45)) for number in range(RELATIONSHIPS)))


def contents(nodes: list[Structure], relationships: list[Structure]) -> list[str]:
    """Returns a sorted line for each element. Isomorphic graphs have the same lines.

    The last line is a digest of the neighborhoods, which tells apart graphs that connect equal
    nodes differently.
    """
    texts = {node.fields[0]: values.show(node) for node in nodes}
    edges = [(each.fields[1], values.show(each), each.fields[2]) for each in relationships]
    colors = texts
    for _ in range(_REFINEMENTS):
        around: dict[int, list[str]] = {node: [] for node in colors}
        for start, text, end in edges:
            around[start].append(f"{text}>{colors[end]}")
            around[end].append(f"{text}<{colors[start]}")
        colors = {node: _digest([colors[node], *sorted(around[node])]) for node in colors}
    lines = [*texts.values(), *(f"{texts[a]}-{text}->{texts[b]}" for a, text, b in edges)]
    return [*sorted(lines), f"structure {_digest(sorted(colors.values()))}"]


def _digest(texts: list[str]) -> str:
    return hashlib.sha256("\n".join(texts).encode()).hexdigest()[:12]
