"""Random statements that read the graph.

Their expressions cannot fail, because the servers may evaluate conditions in any order. A list
whose order is unspecified has the kind `Bag`, and is returned in a column whose name says so.
"""

import dataclasses

from tools.neo4j_judge import graphs
from tools.neo4j_judge.grammar import Drawing, Scope, table
from tools.neo4j_judge.terms import Term, join, optional, series

BAG_PREFIX = "bag"
SCALARS = ("Int", "Str", "Bool", "Float", "Mixed", "Ints")

TEMPLATES = table(r"""
Int:
  @Node.i ;; @Node.i ;; @Node.j ;; @Node.id ;; @Rel.i ;; @Rel.id ;; @Map.i ;; length(@Path)
  size(@Rels) ;; size(@Nodes) ;; size(@Bag) ;; (@Int + @Int) ;; (@Int - @Int) ;; (@Int % 2)
  coalesce(@Int, @Int) ;; size(@Str) ;; size(@Ints) ;; @Ints[0] ;; size(labels(@Node))
  size(keys(@Node)) ;; startNode(@Rel).id ;; endNode(@Rel).i ;; last(nodes(@Path)).id
  CASE WHEN @Bool THEN @Int ELSE @Int END ;; COUNT { (@Node)@arrow(@labels) } ;; @Node['i']
  COUNT { MATCH (@Node)@arrow(x#) WHERE @Bool<x#:Node> } ;; size([(@Node)@arrow(x#) | x#.i])
  reduce(a# = 0, x# IN @Rels | a# + x#.id)
Str:
  @Node.s ;; @Node.s ;; @Rel.s ;; @Map.s ;; type(@Rel) ;; toUpper(@Str) ;; toLower(@Str)
  (@Str + @Str) ;; toString(@Int) ;; coalesce(@Str, @Str) ;; left(@Str, 1)
Float:
  @Node.f ;; @Rel.f ;; (@Float + @Int) ;; toFloat(@Int) ;; (@Float / 2)
Mixed:
  @Node.m ;; @Node.m ;; @Rel.m ;; @Int ;; @Str ;; @Float ;; coalesce(@Mixed, @Mixed)
Ints:
  @Node.l ;; @Rel.l ;; [x# IN nodes(@Path) | x#.id + 0] ;; [x# IN @Rels | x#.id] ;; tail(@Ints)
  [x# IN @Nodes | x#.id] ;; [x# IN relationships(@Path) | x#.id] ;; (@Ints + @Ints)
  [x# IN [@Int, @Int] WHERE x# IS NOT NULL]
  COLLECT { MATCH (@Node)@arrow(x#) WHERE x#.j >= 0 RETURN x#.j ORDER BY x#.j }
Map:
  properties(@Node) ;; properties(@Rel) ;; @Node {.i, .s} ;; @Node {.*, j: @Int} ;; @Rel {.*}
  {i: @Int, s: @Str} ;; {j: @Int} ;; {m: @Mixed, i: null}
Bag:
  [1, 2] ;; labels(@Node) ;; keys(@Node) ;; keys(@Rel) ;; [(@Node)@arrow(x#) | x#.id]
  [(@Node)-[r#]-(x#) WHERE @Bool<x#:Node,r#:Rel> | @Int<x#:Node,r#:Rel>]
  [p# = (@Node)-[*1..2]->() | length(p#)] ;; COLLECT { MATCH (@Node)@arrow(x#) RETURN x#.s }
  COLLECT { MATCH (x#@labels) RETURN x#.i AS v# UNION MATCH (@Node)-->(y#) RETURN y#.j AS v# }
Bool:
  @Node.b ;; @Node@labels ;; @Node@labels ;; @Rel:@types ;; (@Node = @Node) ;; (@Node <> @Node)
  (@Rel <> @Rel) ;; (@Node IS NULL) ;; (@Rel IS NOT NULL) ;; (@Node.@key IS NULL)
  (@Node.@key IS NOT NULL) ;; (@Node.i @compare @Int) ;; (@Node.i @compare @Int)
  (@Node.m @compare @Mixed) ;; (@Node.s @compare @Str) ;; (@Node.f @compare @Int)
  (@Rel.i @compare @Int) ;; (@Rel.m @compare @Mixed) ;; (@Int @compare @Int)
  (@Int < @Node.i <= @Int) ;; (@Node.i = @Int AND @Node.j @compare @Int) ;; (@Node.i IN @Ints)
  (@Node.m IN [@Mixed, @Mixed]) ;; (@Node.id IN [@Int, @Int, null]) ;; (@Int IN @Bag)
  (@Node.s @search @Str) ;; (@Node.m @search @Str) ;; (@Node.s =~ '(?i)a.*') ;; (@Node IN @Nodes)
  (@Node.m IS :: INTEGER | STRING) ;; (@Bool AND @Bool) ;; (@Bool OR @Bool) ;; (@Bool OR @Bool)
  (@Bool XOR @Bool) ;; (NOT @Bool) ;; (NOT @Bool) ;; exists((@Node)@arrow(@labels))
  EXISTS { (@Node)@arrow(@Node) } ;; EXISTS { MATCH (@Node)@arrow(x#) WHERE @Bool<x#:Node> }
  EXISTS { MATCH (x#@labels) WITH x# WHERE @Bool<x#:Node> RETURN x# }
  @quantifier(x# IN nodes(@Path) WHERE @Bool<x#:Node>) ;; @quantifier(x# IN @Ints WHERE x# > @Int)
  @quantifier(x# IN @Rels WHERE @Bool<x#:Rel>) ;; (elementId(@Node) = elementId(@Node))
  @Node:Absent ;; (@Node.absent IS NULL) ;; EXISTS { (@Node)-[:ABSENT]-() }
Condition:
  @Bool ;; @Bool ;; @Bool ;; @Bool ;; @Bool ;; @Bool ;; @Bool AND @Bool ;; (@Node)@arrow(@labels)
  NOT (@Node)@arrow(@Node)
Total:
  count(*) ;; count(@Node) ;; count(DISTINCT @Node) ;; count(DISTINCT @Mixed) ;; count(@Rel)
  sum(@Int) ;; sum(DISTINCT @Int) ;; min(@Int) ;; max(@Int) ;; (count(*) + 1)
  size(collect(@Str)) ;; percentileDisc(@Int, 0.5)
Extreme:
  min(@Mixed) ;; max(@Mixed) ;; min(@Str) ;; max(@Ints) ;; sum(@Float)
Collection:
  collect(@Int) ;; collect(DISTINCT @Int) ;; collect(@Mixed) ;; collect(@Node) ;; collect(@Map)
labels:
  :A ;; :A ;; :A ;; :A ;; :B ;; :B ;; :B ;; :C ;; :C ;; :A&B ;; :A|C ;; :!B ;; :% ;; :(A|B)&!C
types:
  R ;; R ;; R ;; S ;; S ;; R|S ;; !R
arrow:
  --> ;; <-- ;; -- ;; -[:@types]-> ;; <-[:@types]- ;; -[:@types]-
key:
  i ;; j ;; s ;; m ;; f ;; l
nodeFilter:
  {id: @Id} ;; {id: @Id} ;; {i: @Int} ;; {s: @Str} ;; {m: @Mixed} ;; {i: @Int, j: @Int}
relFilter:
  {i: @Int} ;; {id: @Id}
length:
  *1..2 ;; *0..1 ;; *2 ;; *..3 ;; *0..2 ;; *2..3 ;; *0
repetition:
  {1,2} ;; {0,1} ;; {2} ;; {,2} ;; {1,3}
compare:
  = ;; = ;; <> ;; < ;; <= ;; > ;; >=
search:
  STARTS WITH ;; ENDS WITH ;; CONTAINS
quantifier:
  all ;; any ;; none ;; single
window:
  LIMIT 2 ;; LIMIT 1 ;; LIMIT 0 ;; SKIP 1 ;; SKIP 1 LIMIT 3 ;; LIMIT 5
""")
VALUES = {"Int": graphs.PROPERTIES["i"], "Str": graphs.PROPERTIES["s"], "Bool": [True, False],
          "Float": graphs.PROPERTIES["f"], "Mixed": graphs.PROPERTIES["m"],
          "Ints": graphs.PROPERTIES["l"], "Id": list(range(graphs.NODES)),
          "Map": [{"i": 1}, {}, {"s": "b", "j": 2}, {"i": None, "f": 0.5}]}
_PREFIXES = {"Node": "n", "Rel": "r", "Path": "p", "Bag": BAG_PREFIX}
_AGGREGATES = {"Total": "Int", "Extreme": "Mixed", "Collection": "Bag"}


class Reader:
    """Writes the clauses of one query in order, and keeps track of its variables."""

    def __init__(self, drawing: Drawing, scope: Scope | None = None) -> None:
        self.drawing = drawing
        self.chance = drawing.chance
        self.choice = drawing.random.choice
        self.scope: Scope = dict(scope or {})

    def fill(self, template: str, depth: int = 2) -> Term:
        return self.drawing.fill(template, self.scope, depth)

    def maybe(self, share: float, template: str, depth: int = 2) -> Term | str:
        return optional(self.fill(template, depth)) if self.chance(share) else ""

    def variables(self, *kinds: str) -> list[str]:
        return [name for name, kind in self.scope.items() if kind in kinds]

    def declare(self, kind: str, scope: Scope | None = None) -> str:
        name = self.drawing.name(_PREFIXES.get(kind, "v"))
        (self.scope if scope is None else scope)[name] = kind
        return name

    def _node(self, new: Scope, reuse: float) -> Term:
        known = self.variables("Node") + [name for name in new if new[name] == "Node"]
        if known and self.chance(reuse):
            return join("(", self.choice(known), self.maybe(0.1, "@labels"), ")")
        name = self.declare("Node", new) if self.chance(0.85) or not known else ""
        condition = self.maybe(0.15, " @nodeFilter", 1)
        if name and not condition and self.chance(0.08):
            condition = optional(self.drawing.fill(" WHERE @Bool", {name: "Node"}, 2))
        return join("(", name, self.maybe(0.45, "@labels"), condition, ")")

    def _arrow(self, *inside: Term | str, directed: bool = False) -> Term:
        left, right = self.choice([("-", "->"), ("<-", "-"), ("-", "-")][:2 if directed else 3])
        return join(left, "[", *inside, "]", right)

    def _step(self, new: Scope, quantified: bool) -> Term:
        """Neo4j refuses a clause that has both quantifiers and the older `*`."""
        if self.chance(0.7):
            return self._arrow(self.declare("Rel", new) if self.chance(0.6) else "",
                               self.maybe(0.5, ":@types"), self.maybe(0.08, " @relFilter", 1))
        if not quantified:
            unbounded = self.chance(0.15)
            return self._arrow(self.declare("Rels", new) if self.chance(0.5) else "",
                               self.maybe(0.4, self.choice((":R", ":S", ":R|S"))),
                               "*" if unbounded else self.fill("@length"), directed=unbounded)
        if self.chance(0.45):
            return join(self._arrow(self.declare("Rels", new) if self.chance(0.5) else "",
                                    self.maybe(0.4, ":@types")), self.fill("@repetition"))
        return self._group(new, self.fill("@repetition"))

    def _group(self, new: Scope, repetition: Term | str) -> Term:
        first, step, last = (self.declare(kind, new) for kind in ("Nodes", "Rels", "Nodes"))
        inner = {first: "Node", step: "Rel", last: "Node"}
        condition = optional(self.drawing.fill(" WHERE @Bool", inner, 2))
        return join(f" (({first})", self._arrow(step, self.maybe(0.4, ":@types")), f"({last}",
                    self.maybe(0.2, "@labels"), ")", condition if self.chance(0.5) else "", ")",
                    repetition, " ")

    def _pattern(self, new: Scope, quantified: bool) -> Term:
        parts = [self._node(new, 0.65)]
        for _ in range(self.choice((0, 1, 1, 1, 2))):
            parts.append(optional(self._step(new, quantified), self._node(new, 0.12)))
        return join(f"{self.declare('Path', new)} = " if self.chance(0.15) else "", *parts)

    def _shortest(self) -> Term:
        """Where the server may choose among paths, only their length remains visible."""
        new: Scope = {}
        start, end = self._node(new, 0.5), self._node(new, 0)
        path = self.drawing.name("p")
        selector = self.choice(("shortestPath", "allShortestPaths", "ANY SHORTEST", "SHORTEST 2",
                                "ALL SHORTEST", "SHORTEST 2 GROUPS"))
        if selector.endswith(("Path", "Paths")):
            step = self._arrow(self.maybe(0.4, ":R"), self.choice(("*0..", "*0..2")))
            pattern = join(selector, "(", start, step, end, ")")
        else:
            repetition = self.choice(("+", "*", "{1,3}", "{2,3}"))
            step = (self._group({}, repetition) if self.chance(0.3) else
                    join(self._arrow(self.maybe(0.4, ":@types")), repetition))
            pattern = join(selector, " ", start, step, end)
        self.scope.update(new)
        if selector in ("allShortestPaths", "ALL SHORTEST", "SHORTEST 2 GROUPS"):
            self.scope[path] = "Path"
            return join(f"MATCH {path} = ", pattern)
        kept = "".join(f"{name}, " for name in self.scope)
        return join(f"MATCH {path} = ", pattern, f" WITH {kept}length({path}) AS ",
                    self.declare("Int"))

    def match(self, optional_share: float = 0.25) -> Term:
        if self.chance(0.07):
            return self._shortest()
        new: Scope = {}
        quantified = self.chance(0.5)
        patterns = series(", ", [self._pattern(new, quantified)
                                 for _ in range(1 + self.chance(0.15))])
        self.scope.update(new)
        return join(optional("OPTIONAL ") if self.chance(optional_share) else "", "MATCH ",
                    patterns, self.maybe(0.4, " WHERE @Condition", self.choice((2, 2, 3))))

    def unwind(self) -> Term:
        sources = [("[@Int, @Int]", "Int"), ("@Ints", "Int"), ("[@Mixed, @Mixed]", "Mixed"),
                   ("[@Map, @Map]", "Map")]
        sources += [(name, "Node") for name in self.variables("Nodes")]
        sources += [(name, "Rel") for name in self.variables("Rels")]
        source, kind = self.choice(sources)
        return join(self.fill(f"UNWIND {source} AS ", 1), self.declare(kind))

    def _item(self, kind: str, new: Scope) -> Term:
        return join(self.drawing.term(kind, self.scope, self.choice((0, 1, 1, 2))), " AS ",
                    self.declare(_AGGREGATES.get(kind, kind), new))

    def projection(self, keyword: str, final: bool = False) -> Term:
        new: Scope = {}
        form = self.choice(("plain", "plain", "distinct", "grouped", "grouped", "ordered"))
        # The order of elements follows their ids, and that of a bag is unspecified.
        kinds = [*SCALARS, *("Map",) * (form != "ordered"), *("Bag",) * (form == "plain")]
        items: list[Term] = []
        for name, kind in self.scope.items():
            if (kind in kinds or (kind != "Bag" and form != "ordered")) and self.chance(0.6):
                if keyword == "WITH" or final:
                    items.append(join(name))
                    new[name] = kind
        for _ in range(self.choice((0, 1, 1, 2)) or int(not items and form != "grouped")):
            items.append(self._item(self.choice(kinds), new))
        if form == "grouped":
            items += [self._item(self.choice(list(_AGGREGATES)), new)
                      for _ in range(self.choice((1, 1, 2)))]
        self.scope = new
        if form == "ordered":
            keys = ", ".join(name + self.choice(("", " DESC")) for name in new)
            order = dataclasses.replace(
                optional(f" ORDER BY {keys}", self.maybe(0.5, " @window")), orders_result=final)
            return join(keyword, " ", series(", ", items), order)
        return join(keyword, optional(" DISTINCT") if form == "distinct" else "", " ",
                    series(", ", items),
                    self.maybe(0.3, " WHERE @Condition") if keyword == "WITH" else "")

    def subquery(self) -> Term:
        imported = {name: kind for name, kind in self.scope.items() if self.chance(0.7)}
        inner = Reader(self.drawing, imported)
        body = series(" ", [inner.match(), inner.projection("RETURN")])
        self.scope.update(inner.scope)
        return join(optional("OPTIONAL ") if self.chance(0.2) else "", self.call(imported, body))

    def call(self, imported: Scope, body: Term) -> Term:
        names = ", ".join(imported)
        if self.chance(0.8):
            return join(f"CALL ({names}) {{ ", body, " }")
        return join(f"CALL {{ WITH {names} " if names else "CALL { ", body, " }")

    def reading_clause(self) -> Term:
        if self.chance(0.3):
            return self.projection("WITH")
        if self.chance(0.6):
            return self.match()
        return self.unwind() if self.chance(0.5) else self.subquery()


def statement(drawing: Drawing) -> Term:
    if drawing.chance(0.06):
        branches = []
        for _ in range(2):
            reader = Reader(drawing)
            branches.append(join(reader.match(), reader.fill(" RETURN @Int AS a, @Str AS b", 1)))
        return series(drawing.random.choice((" UNION ", " UNION ALL ")), branches)
    reader = Reader(drawing)
    clauses = [reader.match(0.05)]
    clauses += [reader.reading_clause() for _ in range(reader.choice((0, 0, 1, 1, 2)))]
    return join(series(" ", clauses), " ", reader.projection("RETURN", final=True))
