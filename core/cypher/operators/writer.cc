#include "core/cypher/operators/writer.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// A smaller value is covered by the estimate for its element's record.
constexpr size_t kChargedValueBytesMin = 1024;

// Whether `next` assigns another property of the same element in the same clause.
bool ContinuesRun(const SetItem& first, const SetItem& next) {
  return first.kind == SetItem::Kind::kProperty && next.kind == first.kind && !next.begins_clause &&
         SameExpr(*first.target, *next.target);
}

}  // namespace

absl::Status CheckMergedProperties(const DatumMap& properties, uint32_t offset) {
  for (const auto& [key, item] : properties) {
    if (!item.is_null()) continue;
    return RuntimeError("SemanticError", "MergeReadOwnWrites",
                        absl::StrCat("MERGE can't use null for property '", key, "'"), offset);
  }
  return absl::OkStatus();
}

size_t LengthOfRun(std::span<const SetItem> items, bool remove) {
  size_t length = 1;
  while (!remove && length < items.size() && ContinuesRun(items[0], items[length])) ++length;
  return length;
}

void AppendExprs(std::span<const SetItem> items, std::vector<const Expr*>& to) {
  for (const SetItem& item : items) {
    to.push_back(item.target.get());
    if (item.key != nullptr) to.push_back(item.key.get());
    if (item.value != nullptr) to.push_back(item.value.get());
  }
}

void AppendExprs(const PathPattern& path, std::vector<const Expr*>& to) {
  for (const NodePattern& node : path.nodes) {
    if (node.dynamic_labels != nullptr) to.push_back(node.dynamic_labels.get());
    if (node.properties != nullptr) to.push_back(node.properties.get());
  }
  for (const RelationshipPattern& relationship : path.relationships) {
    if (relationship.dynamic_type != nullptr) to.push_back(relationship.dynamic_type.get());
    if (relationship.properties != nullptr) to.push_back(relationship.properties.get());
  }
}

// A list of integers and floats is stored as floats.
absl::StatusOr<graph::Value> Writer::Storable(const std::string& key, const Datum& value) {
  graph::Value stored;
  if (!ToGraphValue(value, &stored) || !graph::IsStorable(stored)) {
    return RuntimeError("TypeError", "InvalidPropertyType",
                        absl::StrCat("property '", key, "' can't hold this ",
                                     absl::AsciiStrToLower(KindName(value.kind()))));
  }
  if (!value.is_list() || value.is_packed_list()) return stored;
  const DatumList& items = value.list();
  const auto is_like_first = [&items](const Datum& item) { return item.kind() == items[0].kind(); };
  if (std::ranges::all_of(items, is_like_first)) return stored;
  if (!std::ranges::all_of(items, &Datum::is_number)) {
    Warn(context_.eval(), RefusedByNeo4j("to store a list of mixed types"));
    return stored;
  }
  graph::ValueList floats;
  floats.reserve(items.size());
  for (const Datum& item : items) floats.push_back(graph::Value::Float(item.number()));
  return graph::Value::List(std::move(floats));
}

Task<absl::Status> Writer::Prefetch(std::vector<Batch>& batches,
                                    const std::vector<const Expr*>& exprs) {
  while (true) {
    for (Batch& batch : batches) {
      const auto want_all = [&] {
        for (size_t i = 0; i < batch.rows() && !context_.eval().postponed; ++i) {
          for (const Expr* expr : exprs) {
            // Errors come up again where the value is used, if it is.
            const auto ignored = Evaluate(*expr, batch.row(i), context_.eval());
            if (ignored.ok() && ignored->is_node()) context_.WantAll(*ignored);
            context_.DropBuilt();
          }
        }
        return !context_.eval().postponed;
      };
      while (!context_.Postponable(want_all)) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
    }
    const bool done = context_.eval().wanted->empty();
    if (done) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
  }
}

txn::AsyncOr<Datum> Writer::Value(const Expr& expr, Datum* row) {
  while (true) {
    absl::StatusOr<Datum> value =
        context_.Postponable([&] { return Evaluate(expr, row, context_.eval()); });
    if (value.ok() || !IsNeedsFetch(value.status())) co_return value;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
  }
}

txn::AsyncOr<graph::PropertyMap> Writer::Properties(const Expr* expr, Datum* row, bool merges) {
  graph::PropertyMap properties;
  if (expr == nullptr) co_return properties;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await Value(*expr, row));
  if (!value.is_map()) {
    co_return RuntimeError("TypeError", "InvalidArgumentType",
                           absl::StrCat("properties are a map, not ", WithArticle(value.kind())),
                           expr->begin);
  }
  if (merges) GRAPHDB_CO_RETURN_IF_ERROR(CheckMergedProperties(value.map(), expr->begin));
  for (const auto& [key, item] : value.map()) {
    if (item.is_null()) continue;
    if (merges && item.is_float() && std::isnan(item.float_value())) {
      Warn(context_.eval(), RefusedByNeo4j("NaN in MERGE, where it matches no element"));
    }
    absl::StatusOr<graph::Value> stored = Storable(key, item);
    if (!stored.ok()) co_return WithOffset(stored.status(), expr->begin);
    properties.emplace(key, *std::move(stored));
    ++context_.counters.properties_set;
  }
  co_return properties;
}

txn::AsyncOr<std::vector<std::string>> Writer::Names(const Expr& expr, Datum* row) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await Value(expr, row));
  absl::StatusOr<std::vector<std::string>> names = DynamicNames(value);
  if (!names.ok()) co_return WithOffset(names.status(), expr.begin);
  co_return names;
}

txn::AsyncOr<std::string> Writer::OneName(const Expr& expr, Datum* row) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::string> names, co_await Names(expr, row));
  if (names.size() == 1) co_return std::move(names[0]);
  co_return RuntimeError("ArgumentError", "InvalidArgumentValue",
                         absl::StrCat("expected one name, but there are ", names.size()),
                         expr.begin);
}

Task<absl::Status> Writer::CreateNode(const NodePattern& pattern, Datum* row, bool merges) {
  if (row[pattern.slot].is_node()) co_return absl::OkStatus();
  if (pattern.bound) {
    co_return WithNeo4jCode(
        RuntimeError("SemanticError", "MissingNode",
                     "a relationship can't be created: this node is null", pattern.begin),
        kNeo4jArgumentError);
  }
  graph::Node node;
  if (pattern.dynamic_labels != nullptr) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(node.labels, co_await Names(*pattern.dynamic_labels, row));
  }
  node.labels.insert(node.labels.end(), pattern.labels.begin(), pattern.labels.end());
  std::sort(node.labels.begin(), node.labels.end());
  node.labels.erase(std::unique(node.labels.begin(), node.labels.end()), node.labels.end());
  GRAPHDB_CO_ASSIGN_OR_RETURN(node.properties,
                              co_await Properties(pattern.properties.get(), row, merges));
  GRAPHDB_CO_ASSIGN_OR_RETURN(node.id, co_await context_.transaction().CreateNode(node));
  ++context_.counters.nodes_created;
  context_.counters.labels_added += node.labels.size();
  row[pattern.slot] = Datum::Node(context_.Adopt(std::move(node)));
  co_return absl::OkStatus();
}

Task<absl::Status> Writer::CreateRelationship(const PathPattern& path, size_t i, Datum* row,
                                              bool merges) {
  const RelationshipPattern& pattern = path.relationships[i];
  NodeRef start = row[path.nodes[i].slot].node();
  NodeRef end = row[path.nodes[i + 1].slot].node();
  if (pattern.direction == PatternDirection::kLeft) std::swap(start, end);
  if (start->deleted || end->deleted) co_return WithOffset(DeletedError("node"), pattern.begin);
  if (start->is_virtual || end->is_virtual) {
    co_return RuntimeError("SemanticError", "MissingNode",
                           "a relationship cannot be stored at a virtual node; create the node, or "
                           "use apoc.create.vRelationship",
                           pattern.begin);
  }
  graph::Relationship relationship;
  if (pattern.dynamic_type != nullptr) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(relationship.type, co_await OneName(*pattern.dynamic_type, row));
  } else {
    relationship.type = pattern.types[0];
  }
  relationship.start = start->node.id;
  relationship.end = end->node.id;
  GRAPHDB_CO_ASSIGN_OR_RETURN(relationship.properties,
                              co_await Properties(pattern.properties.get(), row, merges));
  GRAPHDB_CO_ASSIGN_OR_RETURN(relationship.id,
                              co_await context_.transaction().CreateRelationship(relationship));
  ++context_.counters.relationships_created;
  row[pattern.slot] = Datum::Relationship(context_.Adopt(std::move(relationship)));
  co_return absl::OkStatus();
}

Task<absl::Status> Writer::CreatePath(const PathPattern& path, Datum* row, bool merges) {
  // Nodes named twice in a path are created at their first place.
  for (const NodePattern& node : path.nodes) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CreateNode(node, row, merges));
  }
  for (size_t i = 0; i < path.relationships.size(); ++i) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CreateRelationship(path, i, row, merges));
  }
  if (path.slot == kNoSlot) co_return absl::OkStatus();
  PathData value;
  for (const NodePattern& node : path.nodes) value.nodes.push_back(row[node.slot].node());
  for (const RelationshipPattern& relationship : path.relationships) {
    value.relationships.push_back(row[relationship.slot].relationship());
  }
  row[path.slot] = Datum::Path(std::move(value));
  co_return absl::OkStatus();
}

// As in Neo4j, each key counts as set, even if it is null and the element lacks it.
absl::Status Writer::SetProperties(graph::PropertyMap& properties, const DatumMap& values,
                                   bool replace) {
  context_.counters.properties_set += values.size();
  for (auto it = properties.begin(); replace && it != properties.end();) {
    const bool stays = values.contains(it->first);
    if (!stays) ++context_.counters.properties_set;
    it = stays ? std::next(it) : properties.erase(it);
  }
  for (const auto& [key, value] : values) {
    if (value.is_null()) {
      properties.erase(key);
      continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(graph::Value stored, Storable(key, value));
    properties.insert_or_assign(key, std::move(stored));
  }
  return absl::OkStatus();
}

void Writer::SetLabels(const NodeRef& node, const std::vector<std::string>& labels, bool remove) {
  std::vector<std::string>& all = node->node.labels;
  for (const std::string& label : labels) {
    const auto it = std::lower_bound(all.begin(), all.end(), label);
    const bool has = it != all.end() && *it == label;
    if (remove && has) {
      all.erase(it);
      ++context_.counters.labels_removed;
    } else if (!remove && !has) {
      all.insert(it, label);
      ++context_.counters.labels_added;
    }
  }
}

// An element stands for a copy of its properties.
txn::AsyncOr<Datum> Writer::RightSide(const SetItem& item, Datum* row) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(Datum value, co_await Value(*item.value, row));
  if (item.kind == SetItem::Kind::kProperty || !(value.is_node() || value.is_relationship())) {
    co_return value;
  }
  context_.WantAll(value);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
  co_return FromGraphValue(graph::Value::Map(value.is_node()
                                                 ? value.node()->node.properties
                                                 : value.relationship()->relationship.properties));
}

absl::StatusOr<graph::PropertyMap*> Writer::Touch(const Datum& target, const SetItem& item) {
  if (target.is_node()) {
    if (target.node()->deleted) return DeletedError("node");
    if (!target.is_virtual()) dirty_nodes_[target.node()->node.id] = target.node();
    return &target.node()->node.properties;
  }
  if (!target.is_relationship() || item.kind == SetItem::Kind::kLabels) {
    return RuntimeError("TypeError", "InvalidArgumentType",
                        absl::StrCat("SET and REMOVE can't change ", WithArticle(target.kind())));
  }
  const RelationshipRef& record = target.relationship();
  if (record->deleted) return DeletedError("relationship");
  if (!target.is_virtual()) dirty_relationships_[record->relationship.id] = record;
  return &record->relationship.properties;
}

// For single properties, `value` is the map of all assignments of the run that `item` begins.
absl::Status Writer::Assign(const Datum& target, const SetItem& item, bool remove,
                            const Datum& value) {
  GRAPHDB_ASSIGN_OR_RETURN(graph::PropertyMap* const properties, Touch(target, item));
  if (item.kind == SetItem::Kind::kLabels) {
    SetLabels(target.node(), item.labels, remove);
    if (item.value == nullptr) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> labels, DynamicNames(value));
    SetLabels(target.node(), labels, remove);
    return absl::OkStatus();
  }
  if (value.is_null()) {
    Warn(context_.eval(), RefusedByNeo4j("null as the map of a SET; it has changed nothing"));
    return absl::OkStatus();
  }
  if (!value.is_map()) {
    return RuntimeError("TypeError", "InvalidArgumentType",
                        absl::StrCat("SET takes a map, a node or a relationship here, not ",
                                     WithArticle(value.kind())));
  }
  const DatumMap& values = value.map();
  // Removing one property counts only if the element has it.
  if (item.kind == SetItem::Kind::kProperty && values.size() == 1 &&
      values.begin()->second.is_null() && !properties->contains(values.begin()->first)) {
    return absl::OkStatus();
  }
  return SetProperties(*properties, values, item.kind == SetItem::Kind::kReplace);
}

Task<absl::Status> Writer::SetRun(std::span<const SetItem> items, bool remove, Datum* row) {
  const SetItem& first = items.front();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum target, co_await Value(*first.target, row));
  if (target.is_null()) co_return absl::OkStatus();
  Datum value;
  DatumMap assigned;
  for (const SetItem& item : items) {
    std::string key = item.property;
    if (item.key != nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(key, co_await OneName(*item.key, row));
    }
    if (item.value != nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(value, co_await RightSide(item, row));
    }
    const size_t bytes = value.MemoryBytes();
    if (bytes >= kChargedValueBytesMin) GRAPHDB_CO_RETURN_IF_ERROR(unflushed_.Add(bytes));
    if (item.kind == SetItem::Kind::kProperty) assigned[std::move(key)] = std::exchange(value, {});
  }
  if (first.kind == SetItem::Kind::kProperty) value = Datum::Map(std::move(assigned));
  context_.WantAll(target);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
  const Counters before = context_.counters;
  const absl::Status status = Assign(target, first, remove, value);
  if (target.is_virtual()) context_.counters = before;
  co_return WithOffset(status, first.begin);
}

Task<absl::Status> Writer::Set(std::span<const SetItem> items, bool remove, Datum* row) {
  for (std::span<const SetItem> rest = items; !rest.empty();) {
    const size_t length = LengthOfRun(rest, remove);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await SetRun(rest.first(length), remove, row));
    rest = rest.subspan(length);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Writer::Flush() {
  unflushed_.Clear();
  for (const auto& [id, node] : dirty_nodes_) {
    if (node->deleted) continue;
    context_.Recount(Datum::Node(node));
    GRAPHDB_CO_RETURN_IF_ERROR((co_await context_.transaction().UpdateNode(node->node)).status());
  }
  for (const auto& [id, record] : dirty_relationships_) {
    if (record->deleted) continue;
    context_.Recount(Datum::Relationship(record));
    GRAPHDB_CO_RETURN_IF_ERROR(
        (co_await context_.transaction().UpdateRelationship(record->relationship)).status());
  }
  dirty_nodes_.clear();
  dirty_relationships_.clear();
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
