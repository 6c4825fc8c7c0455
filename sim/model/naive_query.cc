#include "sim/model/naive_query.h"

#include <algorithm>
#include <set>

#include "core/base/check.h"

namespace graphdb::sim {
namespace naive {
namespace {

bool IsScalar(const NaiveValue& value) {
  return value.As<bool>() != nullptr || value.is_number() || value.As<std::string>() != nullptr ||
         value.As<NaiveConstant>() != nullptr;
}

bool Storable(const NaiveValue& value) {
  const NaiveList* list = value.As<NaiveList>();
  return list == nullptr ? IsScalar(value) : std::all_of(list->begin(), list->end(), IsScalar);
}

// Integers beside floats become floats.
NaiveValue AsStored(const NaiveValue& value) {
  const NaiveList* list = value.As<NaiveList>();
  const auto is_float = [](const NaiveValue& item) { return item.As<double>() != nullptr; };
  if (list == nullptr || !std::ranges::all_of(*list, &NaiveValue::is_number) ||
      std::ranges::none_of(*list, is_float)) {
    return value;
  }
  NaiveList floats;
  for (const NaiveValue& item : *list) floats.push_back(NaiveValue::Float(item.number()));
  return NaiveValue::List(std::move(floats));
}

// The end of the assignments to properties of one element that begin at `first`. A first item that
// numbers a relationship is a clause of its own.
size_t EndOfRun(const std::vector<NaiveSet>& sets, size_t first) {
  const auto belongs = [&](const NaiveSet& set) {
    return set.kind == NaiveSet::Kind::kProperty && set.target == sets[first].target;
  };
  if (!belongs(sets[first]) || (first == 0 && sets[0].name == "e")) return first + 1;
  size_t end = first;
  while (end < sets.size() && belongs(sets[end])) ++end;
  return end;
}

}  // namespace

void Change::SetProperty(const std::string& name, const NaiveValue& value, NaiveMap* properties) {
  if (value.is_null()) {
    answer_.counters.properties_set += properties->erase(name);
    return;
  }
  if (!Storable(value)) answer_.fate = NaiveAnswer::Fate::kUnstorable;
  (*properties)[name] = AsStored(value);
  ++answer_.counters.properties_set;
}

NaiveMap Change::Properties(const NaivePlace& place, const NaiveRow& row) {
  NaiveMap properties;
  for (const auto& [name, value] : place.properties) {
    SetProperty(name, Evaluate(value, row, context_), &properties);
  }
  return properties;
}

void Change::Create(const std::vector<NaivePattern>& patterns, NaiveRow* row) {
  for (const NaivePattern& pattern : patterns) {
    std::vector<int64_t> nodes;
    for (const NaivePlace& place : pattern.places) {
      if (const NaiveValue* bound = Find(*row, place.name)) {
        nodes.push_back(bound->As<NaiveNode>()->k);
        continue;
      }
      NaiveMap properties = Properties(place, *row);
      const NaiveValue name = place.k ? Evaluate(*place.k, *row, context_) : properties.at("k");
      const int64_t k = *name.As<int64_t>();
      graph_.AddNode(k, {place.labels.begin(), place.labels.end()}, std::move(properties));
      ++answer_.counters.nodes_created;
      answer_.counters.labels_added += graph_.node(k).labels.size();
      if (!place.name.empty()) row->emplace_back(place.name, NaiveValue::Node(k));
      nodes.push_back(k);
    }
    NaiveList trail = {NaiveValue::Node(nodes[0])};
    for (size_t i = 0; i < pattern.hops.size(); ++i) {
      const Hop& hop = pattern.hops[i];
      NaiveMap properties;
      for (const auto& [name, value] : hop.properties) SetProperty(name, value, &properties);
      const bool numbered = properties.count("e") > 0;
      const int64_t e = numbered ? *properties.at("e").As<int64_t>() : hop.e;
      const bool in = hop.direction == Hop::Direction::kIn;
      graph_.AddEdge(e, nodes[in ? i + 1 : i], nodes[in ? i : i + 1], hop.types[0],
                     std::move(properties));
      ++answer_.counters.edges_created;
      if (!hop.name.empty()) row->emplace_back(hop.name, NaiveValue::Edge(e));
      trail.push_back(NaiveValue::Edge(e));
      trail.push_back(NaiveValue::Node(nodes[i + 1]));
    }
    if (!pattern.path.empty()) row->emplace_back(pattern.path, NaiveValue::List(std::move(trail)));
  }
}

void Change::SetOne(const NaiveSet& set, bool remove, const NaiveRow& row,
                    const NaiveValue& value) {
  const NaiveValue* target = Find(row, set.target);
  const NaiveNode* node = target->As<NaiveNode>();
  const NaiveEdge* edge = target->As<NaiveEdge>();
  if (set.kind == NaiveSet::Kind::kLabel) {
    std::set<std::string>& labels = graph_.node(node->k).labels;
    for (const std::string& label : set.labels) {
      answer_.counters.labels_removed += remove ? labels.erase(label) : 0;
      answer_.counters.labels_added += !remove && labels.insert(label).second ? 1 : 0;
    }
    return;
  }
  NaiveMap& properties =
      node != nullptr ? graph_.node(node->k).properties : graph_.edge(edge->e).properties;
  const NaiveMap& map = *value.As<NaiveMap>();
  const bool counts_absent = set.kind != NaiveSet::Kind::kProperty || map.size() > 1;
  if (set.kind == NaiveSet::Kind::kReplace) {
    answer_.counters.properties_set +=
        std::erase_if(properties, [&](const auto& has) { return map.count(has.first) == 0; });
  }
  for (const auto& [name, item] : map) {
    if (counts_absent && item.is_null() && !properties.contains(name)) {
      ++answer_.counters.properties_set;
    }
    SetProperty(name, item, &properties);
  }
}

void Change::Set(const std::vector<NaiveSet>& sets, bool remove, const NaiveRow& row) {
  for (size_t first = 0, end = 0; first < sets.size(); first = end) {
    const NaiveSet& set = sets[first];
    end = remove ? first + 1 : EndOfRun(sets, first);
    if (Find(row, set.target)->is_null()) continue;
    NaiveValue value;
    if (set.kind == NaiveSet::Kind::kProperty) {
      NaiveMap assigned;
      for (size_t i = first; i < end; ++i) {
        assigned[sets[i].name] = remove ? NaiveValue() : Evaluate(sets[i].value, row, context_);
      }
      value = NaiveValue::Map(std::move(assigned));
    } else if (set.kind != NaiveSet::Kind::kLabel) {
      value = Evaluate(set.value, row, context_);
    }
    SetOne(set, remove, row, value);
  }
}

void Change::Delete(const NaiveClause& clause, const std::vector<NaiveRow>& rows) {
  std::set<int64_t> nodes, edges;
  const auto add = [&](const NaiveValue& value) {
    if (const NaiveNode* node = value.As<NaiveNode>()) nodes.insert(node->k);
    if (const NaiveEdge* edge = value.As<NaiveEdge>()) edges.insert(edge->e);
  };
  for (const NaiveRow& row : rows) {
    for (const std::string& target : clause.targets) {
      const NaiveValue& value = *Find(row, target);
      add(value);
      if (const NaiveList* path = value.As<NaiveList>()) {
        for (const NaiveValue& part : *path) add(part);
      }
    }
  }
  if (clause.kind == NaiveClause::Kind::kDetachDelete) {
    for (const auto& [e, edge] : graph_.edges()) {
      if (nodes.count(edge.from) + nodes.count(edge.to) > 0) edges.insert(e);
    }
  }
  for (const int64_t e : edges) graph_.DeleteEdge(e);
  for (const int64_t k : nodes) graph_.DeleteNode(k);
  answer_.counters.edges_deleted += edges.size();
  answer_.counters.nodes_deleted += nodes.size();
}

}  // namespace naive

namespace {

using Kind = NaiveClause::Kind;

void MakeDistinct(std::vector<NaiveRow>* rows, NaiveContext& context) {
  const auto same = [&](const auto& a, const auto& b) { return context.Joins(a.second, b.second); };
  std::vector<NaiveRow> distinct;
  for (NaiveRow& row : *rows) {
    const bool again = std::any_of(distinct.begin(), distinct.end(), [&](const NaiveRow& other) {
      return std::equal(row.begin(), row.end(), other.begin(), other.end(), same);
    });
    if (!again) distinct.push_back(std::move(row));
  }
  *rows = std::move(distinct);
}

bool Returns(const NaiveQuery& query) { return query.parts[0].back().kind == Kind::kReturn; }

// Runs a statement and the queries that are nested in it.
class Runner {
 public:
  Runner(NaiveGraph* graph, NaiveAnswer* answer) : change_(graph, &context_, answer) {
    context_.graph = graph;
  }

  // The rows after the last clause, if each part of the query begins with the row `start`.
  std::vector<NaiveRow> Rows(const NaiveQuery& query, const NaiveRow& start) {
    std::vector<NaiveRow> all;
    for (const std::vector<NaiveClause>& part : query.parts) {
      std::vector<NaiveRow> rows = {start};
      for (const NaiveClause& clause : part) rows = Through(clause, std::move(rows));
      for (NaiveRow& row : rows) all.push_back(std::move(row));
    }
    if (query.parts.size() > 1 && !query.union_all) MakeDistinct(&all, context_);
    return all;
  }

  bool failed() const { return context_.failed; }

 private:
  std::vector<NaiveRow> Through(const NaiveClause& clause, std::vector<NaiveRow> rows) {
    switch (clause.kind) {
      case Kind::kMatch:
      case Kind::kOptionalMatch:
        return Each(rows, [&](const NaiveRow& row) { return naive::Match(clause, row, context_); });
      case Kind::kUnwind:
        return Each(rows, [&](const NaiveRow& row) { return Unwound(clause, row); });
      case Kind::kWith:
      case Kind::kReturn:
        return naive::Project(clause, rows, context_);
      case Kind::kMerge:
        return Each(rows, [&](const NaiveRow& row) { return Merged(clause, row); });
      case Kind::kCall:
      case Kind::kOptionalCall:
        return Each(rows, [&](const NaiveRow& row) { return Called(clause, row); });
      case Kind::kForeach:
        for (const NaiveRow& row : rows) {
          for (const NaiveRow& item : Unwound(clause, row)) Rows(clause.body, item);
        }
        break;
      case Kind::kCreate:
        for (NaiveRow& row : rows) change_.Create(clause.patterns, &row);
        break;
      case Kind::kSet:
      case Kind::kRemove:
        for (const NaiveRow& row : rows) {
          change_.Set(clause.sets, clause.kind == Kind::kRemove, row);
        }
        break;
      case Kind::kDelete:
      case Kind::kDetachDelete:
        change_.Delete(clause, rows);
        break;
    }
    return rows;
  }

  template <typename F>
  static std::vector<NaiveRow> Each(const std::vector<NaiveRow>& rows, F to_rows) {
    std::vector<NaiveRow> all;
    for (const NaiveRow& row : rows) {
      for (NaiveRow& made : to_rows(row)) all.push_back(std::move(made));
    }
    return all;
  }

  std::vector<NaiveRow> Called(const NaiveClause& clause, const NaiveRow& row) {
    NaiveRow imported;
    for (const std::string& name : clause.imports) imported.emplace_back(name, *Find(row, name));
    std::vector<NaiveRow> rows = Rows(clause.body, imported);
    if (!Returns(clause.body)) return {row};
    if (rows.empty() && clause.kind == Kind::kOptionalCall) {
      NaiveRow& nulls = rows.emplace_back();
      for (const NaiveItem& item : clause.body.parts[0].back().items) {
        nulls.emplace_back(item.name, NaiveValue());
      }
    }
    for (NaiveRow& columns : rows) columns.insert(columns.begin(), row.begin(), row.end());
    return rows;
  }

  std::vector<NaiveRow> Unwound(const NaiveClause& clause, const NaiveRow& row) {
    const NaiveValue value = Evaluate(clause.list, row, context_);
    if (value.is_null()) return {};
    const NaiveList* list = value.As<NaiveList>();
    std::vector<NaiveRow> rows;
    for (const NaiveValue& item : list == nullptr ? NaiveList{value} : *list) {
      rows.push_back(row);
      rows.back().emplace_back(clause.name, item);
    }
    return rows;
  }

  std::vector<NaiveRow> Merged(const NaiveClause& clause, const NaiveRow& row) {
    std::vector<NaiveRow> found = naive::Match(clause, row, context_);
    for (const NaiveRow& match : found) change_.Set(clause.on_match, false, match);
    if (!found.empty()) return found;
    NaiveRow made = row;
    change_.Create(clause.patterns, &made);
    change_.Set(clause.sets, false, made);
    return {made};
  }

  NaiveContext context_;
  naive::Change change_;
};

}  // namespace

NaiveAnswer Run(const NaiveQuery& query, NaiveGraph* graph) {
  NaiveAnswer answer;
  if (query.paths) {
    answer.rows = RowsOf(*query.paths, *graph);
    return answer;
  }
  Runner runner(graph, &answer);
  std::vector<NaiveRow> rows = runner.Rows(query, {});
  if (runner.failed()) answer.fate = NaiveAnswer::Fate::kMaybe;
  if (!Returns(query)) rows.clear();
  for (const NaiveRow& row : rows) {
    std::vector<NaiveValue>& values = answer.rows.emplace_back();
    for (const auto& [name, value] : row) values.push_back(Shown(value, *graph));
  }
  for (const auto& [e, edge] : graph->edges()) {
    if (graph->HasNode(edge.from) && graph->HasNode(edge.to)) continue;
    answer.fate = NaiveAnswer::Fate::kConstraint;
  }
  return answer;
}

NaiveValue Shown(const NaiveValue& value, const NaiveGraph& graph) {
  if (const NaiveList* list = value.As<NaiveList>()) {
    NaiveList shown;
    for (const NaiveValue& item : *list) shown.push_back(Shown(item, graph));
    return NaiveValue::List(std::move(shown));
  }
  if (const NaiveNode* node = value.As<NaiveNode>()) {
    NaiveMap shown = graph.node(node->k).properties;
    NaiveList labels;
    for (const std::string& label : graph.node(node->k).labels) {
      labels.push_back(NaiveValue::Text(label));
    }
    shown[kShownLabels] = NaiveValue::List(std::move(labels));
    return NaiveValue::Map(std::move(shown));
  }
  const NaiveEdge* edge = value.As<NaiveEdge>();
  if (edge == nullptr) return value;
  NaiveMap shown = graph.edge(edge->e).properties;
  shown[kShownType] = NaiveValue::Text(graph.edge(edge->e).type);
  return NaiveValue::Map(std::move(shown));
}

}  // namespace graphdb::sim
