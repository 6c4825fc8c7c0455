#include "sim/workload/phantom_clauses.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

namespace graphdb::sim {
namespace {

using Graph = PhantomGraph;
using Node = PhantomGraph::Node;
using Link = PhantomGraph::Relationship;
using Args = ClauseArguments;

// The tags of the nodes that have the label and pass the test.
Seen Find(const Graph& graph, char label, absl::FunctionRef<bool(const Node&)> test) {
  Seen tags;
  for (const auto& [tag, node] : graph.nodes) {
    if (node.labels.contains(label) && test(node)) tags.push_back(tag);
  }
  return tags;
}

Seen FindAll(const Graph& graph, const Args& a) {
  return Find(graph, a.label, [](const Node&) { return true; });
}

Seen FindByX(const Graph& graph, const Args& a) {
  return Find(graph, a.label, [&](const Node& n) { return n.x == a.v; });
}

Seen CountOf(const Seen& found) { return {std::ssize(found)}; }

// The two smallest or largest values of x.
Seen Extremes(const Graph& graph, const Args& a, bool largest) {
  Seen values;
  for (const int64_t tag : Find(graph, a.label, [](const Node& n) { return n.x.has_value(); })) {
    values.push_back(*graph.nodes.at(tag).x);
  }
  std::sort(values.begin(), values.end());
  if (largest) std::reverse(values.begin(), values.end());
  values.resize(std::min<size_t>(values.size(), 2));
  return values;
}

// The value that `pick` gives for each relationship, where it gives one.
Seen Pick(const Graph& graph, absl::FunctionRef<std::optional<int64_t>(const Link&)> pick) {
  Seen values;
  for (const Link& link : graph.relationships) {
    if (const std::optional<int64_t> value = pick(link)) values.push_back(*value);
  }
  return values;
}

std::optional<int64_t> If(bool condition, int64_t value) {
  return condition ? std::optional(value) : std::nullopt;
}

Seen Successors(const Graph& graph, const Args& a) {
  return Pick(graph, [&](const Link& r) { return If(r.start == a.p && r.type == a.type, r.end); });
}

Seen WeightsOfType(const Graph& graph, const Args& a) {
  return Pick(graph, [&](const Link& r) { return If(r.type == a.type, r.weight); });
}

// The ends of the paths of two different relationships.
Seen SecondSuccessors(const Graph& graph, const Args& a) {
  Seen ends;
  for (const Link& first : graph.relationships) {
    if (first.start != a.p || first.type != a.type) continue;
    for (const Link& second : graph.relationships) {
      const bool continues = &second != &first && second.start == first.end;
      if (continues && second.type == a.type) ends.push_back(second.end);
    }
  }
  return ends;
}

bool Joins(const Link& link, const Args& a) {
  return link.start == a.p && link.end == a.q && link.type == a.type;
}

constexpr ReadClause kReads[] = {
    {"MATCH (n:<L>) WITH collect(n.tag)", FindAll},
    {"MATCH (n:<L>) WITH count(n) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return CountOf(FindAll(g, a)); }},
    {"MATCH (n:<L> {<x>: <V>}) WITH collect(n.tag)", FindByX},
    {"MATCH (n:<L> {<x>: <V>}) WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return CountOf(FindByX(g, a)); }},
    {"OPTIONAL MATCH (n:<L> {<x>: <V>}) WITH n LIMIT 1 WITH count(n) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return Seen{FindByX(g, a).empty() ? 0 : 1}; }},
    {"UNWIND [<V>, <U>] AS v MATCH (n:<L> {<x>: v}) WITH collect(DISTINCT n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x == a.v || n.x == a.u; });
     }},
    {"MATCH (n:<L>) WHERE n.<x> IN [<V>, <U>] WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x == a.v || n.x == a.u; });
     }},
    {"MATCH (n:<L>) WHERE n.<x> >= <V> AND n.<x> < <U> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x >= a.v && n.x < a.u; });
     }},
    {"MATCH (n:<L>) WHERE n.<x> > <V> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x > a.v; });
     }},
    {"MATCH (n:<L>) WHERE n.<x> <= <V> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x && n.x <= a.v; });
     }},
    {"MATCH (n:<L>) WHERE n.<x> IS NULL WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [](const Node& n) { return !n.x; });
     }},
    {"MATCH (n:<L>) WHERE n.y = <Y> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.y == a.u; });
     }},
    {"MATCH (n:<L>) WHERE n.y >= <Y> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.y >= a.u; });
     }},
    {"MATCH (n:<L>) WHERE n.y STARTS WITH $prefix WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [](const Node& n) { return n.y.has_value(); });
     }},
    {"MATCH (n:<L> {<x>: <V>, y: <Y>}) WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Find(g, a.label, [&](const Node& n) { return n.x == a.v && n.y == a.u; });
     }},
    {"MATCH (n:<A>:<B>) WITH collect(n.tag)",
     [](const Graph& g, const Args&) {
       return Find(g, 'A', [](const Node& n) { return n.labels.contains('B'); });
     }},
    {"MATCH (n:<L>) WHERE n.<x> IS NOT NULL WITH n.<x> AS x ORDER BY x LIMIT 2 "
     "WITH collect(toInteger(x))",
     [](const Graph& g, const Args& a) { return Extremes(g, a, /*largest=*/false); }},
    {"MATCH (n:<L>) WHERE n.<x> >= 0 WITH n ORDER BY n.<x> DESC LIMIT 2 "
     "WITH collect(toInteger(n.<x>))",
     [](const Graph& g, const Args& a) { return Extremes(g, a, /*largest=*/true); }},
    {"MATCH (n:<L>) WHERE n.<x> > <V> WITH sum(n.tag) AS s WITH [s]",
     [](const Graph& g, const Args& a) {
       const Seen tags = Find(g, a.label, [&](const Node& n) { return n.x > a.v; });
       return Seen{std::accumulate(tags.begin(), tags.end(), int64_t{0})};
     }},
    {"MATCH (n {<x>: <V>}) WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       Seen tags;
       for (const auto& [tag, node] : g.nodes) {
         if (node.x == a.v) tags.push_back(tag);
       }
       return tags;
     }},
    {"MATCH (p:<L>) WHERE id(p) = <P> WITH collect(toInteger(p.<x>))",
     [](const Graph& g, const Args& a) {
       const Node& pole = g.nodes.at(a.p);
       return pole.labels.contains(a.label) && pole.x ? Seen{*pole.x} : Seen{};
     }},
    {"MATCH (p)-[:<T>]->(n) WHERE id(p) = <P> WITH collect(n.tag)", Successors},
    {"MATCH (p)<-[r]-() WHERE id(p) = <P> WITH collect(r.weight)",
     [](const Graph& g, const Args& a) {
       return Pick(g, [&](const Link& r) { return If(r.end == a.p, r.weight); });
     }},
    {"MATCH (p)-[:<R>|<S>]-(n:<L>) WHERE id(p) = <P> WITH collect(n.tag)",
     [](const Graph& g, const Args& a) {
       return Pick(g, [&](const Link& r) {
         const int64_t other = r.start == a.p ? r.end : r.start;
         const bool touches = r.start == a.p || r.end == a.p;
         return If(touches && g.nodes.at(other).labels.contains(a.label), other);
       });
     }},
    {"MATCH (p)-[:<T>]->() WHERE id(p) = <P> WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return CountOf(Successors(g, a)); }},
    {"MATCH (p), (q) WHERE id(p) = <P> AND id(q) = <Q> AND NOT (p)-[:<T>]->(q) "
     "WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) {
       return Seen{Pick(g, [&](const Link& r) { return If(Joins(r, a), 0); }).empty() ? 1 : 0};
     }},
    {"MATCH (p)-[:<T>]->()-[:<T>]->(n) WHERE id(p) = <P> WITH collect(n.tag)", SecondSuccessors},
    {"MATCH (p)-[:<T>*2]->(n) WHERE id(p) = <P> WITH collect(n.tag)", SecondSuccessors},
    {"MATCH (n:<L> {<x>: <V>})-[r:<T>]->() WITH collect(r.weight)",
     [](const Graph& g, const Args& a) {
       return Pick(g, [&](const Link& r) {
         const Node& n = g.nodes.at(r.start);
         return If(r.type == a.type && n.labels.contains(a.label) && n.x == a.v, r.weight);
       });
     }},
    {"MATCH ()-[r:<T>]->() WITH count(r) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return CountOf(WeightsOfType(g, a)); }},
    {"MATCH ()-[r:<T>]->() WITH collect(r.weight)", WeightsOfType},
};

// The value that `pick` gives for each successor.
Seen OfSuccessors(const Graph& graph, const Args& a, absl::FunctionRef<int64_t(const Node&)> pick) {
  Seen values = Successors(graph, a);
  for (int64_t& value : values) value = pick(graph.nodes.at(value));
  return values;
}

Seen SumOf(const Seen& values) {
  return {std::accumulate(values.begin(), values.end(), int64_t{0})};
}

// Empty if q is p or cannot be reached.
Seen Distance(const Graph& graph, Args a) {
  std::set<int64_t> reached = {a.p};
  Seen level = {a.p};
  for (int64_t length = 1; !level.empty(); ++length) {
    for (const int64_t from : std::exchange(level, {})) {
      a.p = from;
      for (const int64_t to : Successors(graph, a)) {
        if (!reached.insert(to).second) continue;
        if (to == a.q) return {length};
        level.push_back(to);
      }
    }
  }
  return {};
}

Seen Triangles(const Graph& graph, Args a) {
  a.type = 'R';
  const Seen ends = SecondSuccessors(graph, a);
  a.type = 'S';
  int64_t count = 0;
  for (const int64_t end : Successors(graph, a)) count += std::ranges::count(ends, end);
  return {count};
}

constexpr ReadClause kNeighborhoods[] = {
    {"MATCH (p)-[:<T>]->() WHERE id(p) = <P> WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return CountOf(Successors(g, a)); }},
    {"MATCH (p)-[:<T>]->(:<L>) WHERE id(p) = <P> WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) {
       return SumOf(OfSuccessors(g, a, [&](const Node& n) { return n.labels.contains(a.label); }));
     }},
    {"MATCH (p)-[:<T>]->(n) WHERE id(p) = <P> WITH sum(n.<x>) AS s WITH [toInteger(s)]",
     [](const Graph& g, const Args& a) {
       return SumOf(OfSuccessors(g, a, [](const Node& n) { return n.x.value_or(0); }));
     }},
    {"MATCH (p)-[:<T>]->(n) WHERE id(p) = <P> WITH collect(size(keys(n)) + 10 * size(labels(n)))",
     [](const Graph& g, const Args& a) {
       return OfSuccessors(g, a, [](const Node& n) {
         return 1 + (n.x ? 1 : 0) + (n.y ? 1 : 0) + 10 * std::ssize(n.labels);
       });
     }},
    {"MATCH (p)<-[r:<T>]-() WHERE id(p) = <P> WITH collect(r.weight)",
     [](const Graph& g, const Args& a) {
       return Pick(g,
                   [&](const Link& r) { return If(r.end == a.p && r.type == a.type, r.weight); });
     }},
    {"MATCH (p)-[:<T>]->()-[:<T>]->(n) WHERE id(p) = <P> WITH sum(n.tag + 1) AS s WITH [s]",
     [](const Graph& g, const Args& a) {
       const Seen ends = SecondSuccessors(g, a);
       return Seen{SumOf(ends)[0] + std::ssize(ends)};
     }},
    {"MATCH (p)-[:<T>*2]->(n) WHERE id(p) = <P> WITH collect(n.tag)", SecondSuccessors},
    {"MATCH (p)-[:<R>]->()-[:<R>]->()<-[:<S>]-(p) WHERE id(p) = <P> WITH count(*) AS c WITH [c]",
     [](const Graph& g, const Args& a) { return Triangles(g, a); }},
    {"MATCH (p), (q) WHERE id(p) = <P> AND id(q) = <Q> AND p <> q "
     "MATCH s = shortestPath((p)-[:<T>*]->(q)) WITH collect(length(s))",
     [](const Graph& g, const Args& a) { return Distance(g, a); }},
};

void DetachDelete(Graph* graph, const Seen& tags) {
  for (const int64_t tag : tags) {
    if (tag < kPoles) continue;
    graph->nodes.erase(tag);
    std::erase_if(graph->relationships,
                  [tag](const Link& r) { return r.start == tag || r.end == tag; });
  }
}

void Reweigh(Graph* graph, const Args& a) {
  std::multiset<Link> links;
  for (Link link : graph->relationships) {
    if (link.start == a.p && link.type == a.type) link.weight = a.u;
    links.insert(link);
  }
  graph->relationships = std::move(links);
}

constexpr WriteClause kWrites[] = {
    {"MATCH (p) WHERE id(p) = <P> SET p.<x> = <V>",
     [](Graph* g, const Args& a) { g->nodes.at(a.p).x = a.v; }},
    {"MATCH (p), (q) WHERE id(p) = <P> AND id(q) = <Q> SET p.<x> = <V>, q.y = <Y>",
     [](Graph* g, const Args& a) {
       g->nodes.at(a.p).x = a.v;
       g->nodes.at(a.q).y = a.u;
     }},
    {"MATCH (p) WHERE id(p) = <P> REMOVE p.<x>",
     [](Graph* g, const Args& a) { g->nodes.at(a.p).x.reset(); }},
    {"MATCH (p) WHERE id(p) = <P> SET p:<L>",
     [](Graph* g, const Args& a) { g->nodes.at(a.p).labels.insert(a.label); }},
    {"MATCH (p) WHERE id(p) = <P> REMOVE p:<L>",
     [](Graph* g, const Args& a) { g->nodes.at(a.p).labels.erase(a.label); }},
    {"CREATE (:<L> {tag: <N>, <x>: <V>, y: <Y>})",
     [](Graph* g, const Args& a) { g->nodes[a.number] = {{a.label}, a.v, a.u}; }},
    {"MERGE (n:<L> {<x>: <V>}) ON CREATE SET n.tag = <N>",
     [](Graph* g, const Args& a) {
       if (FindByX(*g, a).empty()) g->nodes[a.number] = {{a.label}, a.v, {}};
     }},
    {"MATCH (n:<L> {<x>: <V>}) SET n.<x> = <U>",
     [](Graph* g, const Args& a) {
       for (const int64_t tag : FindByX(*g, a)) g->nodes.at(tag).x = a.u;
     }},
    {"MATCH (n:<L> {<x>: <V>}) WHERE n.tag >= <Poles> DETACH DELETE n",
     [](Graph* g, const Args& a) { DetachDelete(g, FindByX(*g, a)); }},
    {"MATCH (n:<L>) WHERE n.tag >= <Poles> DETACH DELETE n",
     [](Graph* g, const Args& a) { DetachDelete(g, FindAll(*g, a)); }},
    {"MATCH (p), (q) WHERE id(p) = <P> AND id(q) = <Q> CREATE (p)-[:<T> {weight: <W>}]->(q)",
     [](Graph* g, const Args& a) { g->relationships.insert({a.p, a.q, a.type, a.u}); }},
    {"MATCH (p), (q) WHERE id(p) = <P> AND id(q) = <Q> MERGE (p)-[r:<T>]->(q) "
     "ON CREATE SET r.weight = <W>",
     [](Graph* g, const Args& a) {
       if (!Pick(*g, [&](const Link& r) { return If(Joins(r, a), 0); }).empty()) return;
       g->relationships.insert({a.p, a.q, a.type, a.u});
     }},
    {"MATCH (p) WHERE id(p) = <P> CREATE (p)-[:<T> {weight: <W>}]->(:<L> {tag: <N>, <x>: <V>})",
     [](Graph* g, const Args& a) {
       g->nodes[a.number] = {{a.label}, a.v, {}};
       g->relationships.insert({a.p, a.number, a.type, a.u});
     }},
    {"MATCH (n:<L> {<x>: <V>}) WITH n ORDER BY n.tag DESC LIMIT 1 MATCH (p) WHERE id(p) = <P> "
     "CREATE (n)-[:<T> {weight: <W>}]->(p)",
     [](Graph* g, const Args& a) {
       const Seen tags = FindByX(*g, a);
       if (!tags.empty()) g->relationships.insert({tags.back(), a.p, a.type, a.u});
     }},
    {"MATCH (p)-[r:<T>]->() WHERE id(p) = <P> SET r.weight = <W>", Reweigh},
    {"MATCH (p)<-[r:<T>]-() WHERE id(p) = <P> DELETE r",
     [](Graph* g, const Args& a) {
       std::erase_if(g->relationships,
                     [&](const Link& r) { return r.end == a.p && r.type == a.type; });
     }},
};

// Receipts are counted below zero, so that a message does not show their number as a tag.
constexpr ReadClause kCountReceipts = {
    "MATCH (r:<Receipt>) WITH count(r) AS c WITH [-1 - c]",
    [](const Graph& g, const Args&) { return Seen{-1 - g.receipts}; }};

// Each element becomes one number, whose decimal digits are its fields.
constexpr ReadClause kDump[] = {
    {"MATCH (n) WHERE n:<A> OR n:<B> OR id(n) - <P> IN range(0, <Poles> - 1) "
     "WITH collect(n.tag * 10000 + coalesce(toInteger(n.<x>), 9) * 1000 + "
     "coalesce(toInteger(right(n.y, 1)), 9) * 100 + toInteger(n:<A>) * 10 + toInteger(n:<B>))",
     [](const Graph& g, const Args&) {
       Seen all;
       for (const auto& [tag, n] : g.nodes) {
         all.push_back(tag * 10'000 + n.x.value_or(9) * 1'000 + n.y.value_or(9) * 100 +
                       (n.labels.contains('A') ? 10 : 0) + (n.labels.contains('B') ? 1 : 0));
       }
       return all;
     }},
    {"MATCH (a)-[r:<R>|<S>]->(b) WITH collect((a.tag * 100000000 + b.tag) * 100 + "
     "r.weight * 10 + toInteger(type(r) = '<R>'))",
     [](const Graph& g, const Args&) {
       return Pick(g, [](const Link& r) {
         return std::optional((r.start * 100'000'000 + r.end) * 100 + r.weight * 10 +
                              (r.type == 'R' ? 1 : 0));
       });
     }},
};

}  // namespace

absl::Span<const ReadClause> ReadClauses() { return kReads; }
absl::Span<const ReadClause> NeighborhoodClauses() { return kNeighborhoods; }
absl::Span<const WriteClause> WriteClauses() { return kWrites; }
const ReadClause& CountReceipts() { return kCountReceipts; }
absl::Span<const ReadClause> DumpClauses() { return kDump; }

}  // namespace graphdb::sim
