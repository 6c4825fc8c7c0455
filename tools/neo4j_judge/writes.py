"""Random statements that change the graph.

Most of them work on one row, or on rows in a fixed order, so that their result is specified even
if one row reads what another has written.
"""

import dataclasses
import re

from tools.neo4j_judge import reads
from tools.neo4j_judge.grammar import Drawing, Grammar, table
from tools.neo4j_judge.terms import Term, join, optional, series

_TEMPLATES = table(r"""
source:
  MATCH (a {id: @Id}) ;; MATCH (a {id: @Id}) ;; MATCH (a@labels) WITH a ORDER BY a.id @direction
pair:
  MATCH (a {id: @Id}), (b {id: @Id}) ;; MATCH (a {id: @Id}) OPTIONAL MATCH (b@labels {id: @Id})
  MATCH (a@labels), (b {id: @Id}) WITH a, b ORDER BY a.id @direction
triple:
  MATCH (a)-[r {id: @Id}]->(b)
  MATCH (a)-[r:@types]->(b) WITH a, r, b ORDER BY r.id @direction
  MATCH (a {id: @Id}) OPTIONAL MATCH (a)-[r:@types]-(b) WITH a, r, b ORDER BY r.id @direction
direction:
  ASC ;; DESC
setItem:
  @Node.i = @Int ;; @Node.i = @Int ;; @Node.j = @Int ;; @Node.i = @Node.j ;; @Node.j = @Node.i
  @Node.i = @Node.i + 1 ;; @Node.s = @Str ;; @Node.b = @Bool ;; @Node.m = @Mixed ;; @Node.l = @Ints
  @Node.f = @Float ;; @Node.@key = null ;; @Node.id = @Id ;; @Node['j'] = @Int ;; @Node = @Map
  @Node += @Map ;; @Node += @Map ;; @Node = @Node ;; @Node += @Rel ;; @Node@newLabels
  @Node@newLabels ;; @Node.m = [@Int, @Float] ;; @Rel.i = @Int ;; @Rel.i = @Rel.i + 1
  @Rel.m = @Mixed ;; @Rel.s = @Str ;; @Rel = @Map ;; @Rel += @Map ;; @Rel.@key = null
removeItem:
  @Node.@key ;; @Node.@key ;; @Node@newLabels ;; @Node@newLabels ;; @Rel.@key ;; @Node['i']
deletion:
  DETACH DELETE @Node ;; DETACH DELETE @Node ;; DETACH DELETE @Node, @Node ;; DELETE @Node
  DELETE @Rel ;; DELETE @Rel ;; DELETE @Rel, @Node ;; DETACH DELETE @Path ;; DELETE @Path
  NODETACH DELETE @Node ;; FOREACH (x# IN @Rels | DELETE x#)
newLabels:
  :A ;; :A ;; :B ;; :B ;; :C ;; :A:B ;; :C:A ;; :$('B') ;; :$(['A', 'C'])
patternLabels:
  :A ;; :A ;; :A ;; :B ;; :B ;; :B ;; :C ;; :C ;; :A&B ;; :C&A
newType:
  R ;; S
newProperties:
  {i: @Int} ;; {id: @Id} ;; {id: @Id + 4, s: @Str} ;; {i: @Int, j: @Int} ;; {m: @Mixed} ;; {s: @Str}
  {l: @Ints, b: @Bool}
mergeKey:
  {id: @Id} ;; {id: @Id + 4} ;; {i: coalesce(@Int, 0)} ;; {i: coalesce(@Int, 0), j: 1} ;; {i: @Int}
  {s: coalesce(@Str, 'a')} ;; {m: coalesce(@Mixed, 1)}
batches:
  IN TRANSACTIONS ;; IN TRANSACTIONS OF 1 ROW ;; IN TRANSACTIONS OF 2 ROWS
  IN TRANSACTIONS OF 1 ROW ON ERROR CONTINUE ;; IN TRANSACTIONS OF 2 ROWS ON ERROR BREAK
""")
GRAMMAR = Grammar({**reads.TEMPLATES, **_TEMPLATES}, reads.VALUES, null_share=0.02)
# It finds a pattern in a template, and also in a statement, where the arrow is spelled out.
PATTERN = re.compile(r"MATCH |@arrow|\)<?-[-\[]")
# In MERGE, Neo4j refuses subquery expressions, and its patterns see the writes of earlier rows.
_MERGE_GRAMMAR = dataclasses.replace(GRAMMAR, templates={
    kind: [each for each in templates if not PATTERN.search(each)]
    for kind, templates in GRAMMAR.templates.items()})
_SOURCES = {"source": {"a": "Node"}, "pair": {"a": "Node", "b": "Node"},
            "triple": {"a": "Node", "r": "Rel", "b": "Node"}}
_NESTING_MAX = 2


class Writer(reads.Reader):
    deletes = False

    def _forget_elements(self) -> None:
        """After a deletion, any variable may hold a deleted element."""
        self.deletes = True
        for name in self.variables("Node", "Rel", "Path", "Nodes", "Rels"):
            del self.scope[name]

    def source(self) -> list[Term]:
        clauses = []
        if self.chance(0.25):
            clauses.append(self.unwind())
        form = self.drawing.random.random()
        if form < 0.65:
            kind = self.choice(list(_SOURCES))
            clause = self.drawing.term(kind, {})
            # Its WITH would end the scope of the variable of UNWIND.
            clauses.insert(0, clause)
            self.scope.update(_SOURCES[kind])
        elif form < 0.8:
            clauses.append(self.match(0.1))
        return clauses

    def _items(self, keyword: str, kind: str, *counts: int) -> Term:
        return join(keyword, " ", series(", ", [
            self.drawing.term(kind, self.scope, self.choice((1, 1, 2)))
            for _ in range(self.choice(counts))]))

    def _new_pattern(self, properties: str, undirected_share: float) -> Term:
        new: dict[str, str] = {}

        def node(reuse: float) -> Term:
            if self.variables("Node") and self.chance(reuse):
                return self.fill("(@Node)")
            return join("(", self.declare("Node", new), self.maybe(0.8, "@patternLabels"),
                        self.maybe(0.85, properties, self.choice((1, 1, 2))), ")")
        steps = self.choice((0, 0, 0, 1, 1, 1, 2))
        parts = [node(0.7 if steps else 0)]
        for _ in range(steps):
            left, right = self.choice((("-", "->"), ("<-", "-")))
            if self.chance(undirected_share):
                left = right = "-"
            parts.append(optional(left, "[", self.declare("Rel", new), self.fill(":@newType"),
                                  self.maybe(0.4, properties, 1), "]", right, node(0.5)))
        path = f"{self.declare('Path', new)} = " if self.chance(0.08) else ""
        self.scope.update(new)
        return join(path, *parts)

    def _create(self) -> Term:
        return join("CREATE ", self._new_pattern(" @newProperties", 0))

    def _merge(self) -> Term:
        self.drawing.grammar = _MERGE_GRAMMAR
        pattern = self._new_pattern(" @mergeKey", 0.2)
        actions = [optional(self._items(f" ON {event} SET", "setItem", 1, 1, 2))
                   for event in ("CREATE", "MATCH") if self.chance(0.45)]
        self.drawing.grammar = GRAMMAR
        return join("MERGE ", pattern, *actions)

    def _foreach(self, nesting: int) -> Term:
        source, kind = self.choice([
            ("[@Int, @Int]", "Int"), ("@Ints", "Int"), ("[@Map, @Map]", "Map"),
            ("CASE WHEN @Bool THEN [1] ELSE [] END", "Int"),
            *[("[@Node, @Node]", "Node")] * bool(self.variables("Node"))])
        inner = Writer(self.drawing, self.scope)
        head = join("FOREACH (", inner.declare(kind), self.fill(f" IN {source} | ", 1))
        body = series(" ", inner.updates(nesting + 1, calls=False))
        if inner.deletes:
            self._forget_elements()
        return join(head, body, ")", kind="update")

    def writing_subquery(self, nesting: int) -> Term:
        imported = {name: kind for name, kind in self.scope.items() if self.chance(0.8)}
        inner = Writer(self.drawing, imported)
        clauses = [inner.match()] if self.chance(0.25) else []
        clauses += inner.updates(nesting + 1)
        if inner.deletes:
            self._forget_elements()
        if self.chance(0.4):
            clauses.append(inner.projection("RETURN"))
            self.scope.update(inner.scope)
        return self.call(imported, series(" ", clauses))

    def updates(self, nesting: int = 0, calls: bool = True) -> list[Term]:
        clauses = []
        count = self.choice((1, 1, 2) if nesting else (1, 1, 2, 2, 3))
        for number in range(1, count + 1):
            forms = ["create", "merge", "merge"]
            if self.variables("Node"):
                forms += ["set"] * 4 + ["remove"] + ["delete"] * 2 * (number == count)
            if nesting < _NESTING_MAX:
                forms += ["foreach"] + ["call"] * calls
            form = self.choice(forms)
            if form == "call":
                separator = "WITH * " if self.scope else "WITH 1 AS one "
                clause = join(separator, self.writing_subquery(nesting))
            elif form == "foreach":
                clause = self._foreach(nesting)
            elif form == "delete":
                clause = self.drawing.term("deletion", self.scope)
                self._forget_elements()
            elif form == "set":
                clause = self._items("SET", "setItem", 1, 2, 2, 3)
            elif form == "remove":
                clause = self._items("REMOVE", "removeItem", 1, 1, 2)
            else:
                clause = self._create() if form == "create" else self._merge()
            clauses.append(join(clause, kind="update"))
        return clauses


def statement(drawing: Drawing, auto_commit: bool) -> Term:
    writer = Writer(drawing)
    clauses = writer.source()
    if drawing.chance(0.06 if auto_commit else 0.003):
        clauses.append(join(writer.writing_subquery(1), writer.fill(" @batches")))
    else:
        clauses += writer.updates()
    if writer.scope and drawing.chance(0.2):
        clauses.append(join("WITH * ", writer.reading_clause()))
        if drawing.chance(0.4):
            clauses += writer.updates(_NESTING_MAX)
    elif drawing.chance(0.4):
        return series(" ", clauses)
    return join(series(" ", clauses), optional(" ", writer.projection("RETURN", final=True)))
