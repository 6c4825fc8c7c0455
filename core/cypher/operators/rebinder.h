// Rebinder: carries values from a statement into another transaction, where their nodes and
// relationships are read again.
//
// One thread at a time.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class Rebinder {
 public:
  // What becomes of an element that the transaction does not have.
  enum class Missing : uint8_t { kMarkDeleted, kKeep };

  explicit Rebinder(ExecutionContext& context, Missing missing = Missing::kMarkDeleted)
      : context_(context), keeps_missing_(missing == Missing::kKeep) {}

  // A relationship is right only after Read, so call this before and after it.
  // NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
  Datum Rebind(const Datum& value) {
    if (!value.HoldsElements() || value.is_virtual()) return value;
    if (value.is_node()) return Datum::Node(Of(value.node()));
    if (value.is_relationship()) return Datum::Relationship(Of(value.relationship()));
    if (value.is_path()) {
      PathData path = value.path();
      for (NodeRef& node : path.nodes) node = Of(node);
      for (RelationshipRef& relationship : path.relationships) relationship = Of(relationship);
      return Datum::Path(std::move(path));
    }
    if (value.is_list()) {
      DatumList items = value.list();
      for (Datum& item : items) item = Rebind(item);
      return Datum::List(std::move(items));
    }
    DatumMap entries = value.map();
    for (auto& [key, item] : entries) item = Rebind(item);
    return Datum::Map(std::move(entries));
  }

  Task<absl::Status> Read() {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    std::vector<RelationshipId> ids;
    ids.reserve(relationships_.size());
    for (const auto& [id, record] : relationships_) ids.push_back(id);
    if (ids.empty()) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::optional<graph::Relationship>> found,
                                co_await context_.transaction().GetRelationships(ids));
    for (size_t i = 0; i < ids.size(); ++i) {
      RelationshipRef& record = relationships_[ids[i]];
      if (keeps_missing_ && !found[i].has_value()) continue;
      record = context_.Adopt(found[i].value_or(record->relationship));
      record->deleted = !found[i].has_value();
    }
    co_return absl::OkStatus();
  }

  bool found_elements() const { return found_node_ || !relationships_.empty(); }

 private:
  NodeRef Of(const NodeRef& node) {
    found_node_ = true;
    NodeRef record = context_.NodeById(node->node.id);
    context_.WantAll(Datum::Node(record));
    return keeps_missing_ && record->deleted ? node : record;
  }
  RelationshipRef Of(const RelationshipRef& record) {
    return relationships_.emplace(record->relationship.id, record).first->second;
  }

  ExecutionContext& context_;
  const bool keeps_missing_;
  std::map<RelationshipId, RelationshipRef> relationships_;
  bool found_node_ = false;
};

}  // namespace graphdb::cypher
