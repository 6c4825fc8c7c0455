#include "core/txn/client/uniqueness.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/schema_rules.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/property_constraints.h"

namespace graphdb::txn {
namespace {

std::string Shortened(std::string text) {
  constexpr size_t kBytesMax = 200;
  if (text.size() <= kBytesMax) return text;
  text.resize(kBytesMax);
  while (!graph::IsValidUtf8(text)) text.pop_back();
  return text + "...";
}

std::string Describe(const v1::IndexDefinition& constraint, ElementId other,
                     const graph::Node& node) {
  std::string text = absl::StrCat(constraint.relationships() ? "relationships " : "nodes ",
                                  std::min(other, node.id).value(), " and ",
                                  std::max(other, node.id).value(), " both have ");
  if (!constraint.label().empty()) {
    absl::StrAppend(&text, constraint.relationships() ? "type `" : "label `", constraint.label(),
                    "` and ");
  }
  absl::string_view separator;
  for (const std::string& name : constraint.properties()) {
    absl::StrAppend(&text, std::exchange(separator, ", "), "`", name,
                    "` = ", Shortened(node.properties.at(name).ToString()));
  }
  return text;
}

absl::Status Violated(const v1::IndexDefinition& constraint, const std::string& how) {
  return absl::FailedPreconditionError(absl::StrCat(graph::KindTitle(graph::FromProto(constraint)),
                                                    " `", constraint.name(),
                                                    "` would be violated: ", how));
}

}  // namespace

const v1::KeySet* FindKeySet(const v1::Schema& schema, const std::string& label,
                             const std::vector<std::string>& properties) {
  for (const v1::KeySet& set : schema.key_sets()) {
    if (!set.retired() && set.label() == label && absl::c_equal(set.properties(), properties)) {
      return &set;
    }
  }
  return nullptr;
}

const v1::SchemaIndex* FindConstraint(const v1::Schema& schema, const v1::KeySet& set) {
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (EnforcesUniqueness(index, /*relationships=*/false) &&
        index.definition().label() == set.label() &&
        absl::c_equal(index.definition().properties(), set.properties())) {
      return &index;
    }
  }
  return nullptr;
}

bool HasUniqueValue(const v1::Schema& schema, bool relationship,
                    const std::optional<graph::Node>& element) {
  return element.has_value() && absl::c_any_of(schema.indexes(), [&](const v1::SchemaIndex& index) {
           return EnforcesUniqueness(index, relationship) &&
                  ConstrainedValue(index.definition(), *element).has_value();
         });
}

absl::Status CheckProperties(const v1::Schema& schema, bool relationship,
                             const graph::Node& element) {
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (!IsEnforced(index) || index.definition().relationships() != relationship) continue;
    const std::optional<std::string> breach = FindBreach(index.definition(), element);
    if (breach.has_value()) return Violated(index.definition(), *breach);
  }
  return absl::OkStatus();
}

absl::Status ViolationOf(const v1::Schema& schema, const v1::KeySet& set, ElementId other,
                         const graph::Node& node) {
  const v1::SchemaIndex* const index = FindConstraint(schema, set);
  if (index == nullptr) return absl::InternalError("a set of unique keys has no constraint");
  return Violated(index->definition(), Describe(index->definition(), other, node));
}

// A node that keeps its value needs no search: whoever else takes that value finds the node.
Task<absl::Status> CheckBySearch(GraphTransaction& transaction,
                                 const v1::IndexDefinition& constraint,
                                 const std::vector<ElementChange>& changes) {
  std::vector<graph::Node> nodes;
  for (const ElementChange& change : changes) {
    if (change.after.has_value() && ChangedValues(constraint, change).second.has_value()) {
      nodes.push_back(*change.after);
    }
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<std::string> duplicate,
                              co_await FindDuplicate(transaction, constraint, std::move(nodes)));
  co_return duplicate.has_value() ? Violated(constraint, *duplicate) : absl::OkStatus();
}

AsyncOr<std::optional<std::string>> FindDuplicate(GraphTransaction& transaction,
                                                  v1::IndexDefinition constraint,
                                                  std::vector<graph::Node> nodes) {
  ElementSearch search;
  search.relationships = constraint.relationships();
  search.label = constraint.label();
  search.properties = shard::NamesOf(constraint.properties());
  std::map<std::string, std::optional<ElementId>> owners;  // by exact key
  std::vector<graph::ExactValue> wanted;
  for (const graph::Node& node : nodes) {
    std::optional<std::string> key = graph::ExactKeyOf(node.properties, search.properties);
    if (!key.has_value()) continue;
    owners.emplace(*std::move(key), std::nullopt);
    graph::ValueList values;
    for (const std::string& name : search.properties) values.push_back(node.properties.at(name));
    wanted.push_back(graph::ExactValueOf(values));
  }
  SetValues(std::move(wanted), &search);
  std::optional<std::string> cursor;
  for (bool open = !owners.empty(); open; open = cursor.has_value()) {
    absl::StatusOr<ElementPage> page = co_await transaction.FindElements(search, std::move(cursor));
    if (!page.ok()) co_return page.status();
    for (const graph::Node& node : TakeElements(&*page)) {
      const auto owner =
          owners.find(graph::ExactKeyOf(node.properties, search.properties).value_or(""));
      if (owner == owners.end()) continue;
      if (owner->second.has_value()) co_return Describe(constraint, *owner->second, node);
      owner->second = node.id;
    }
    cursor = std::move(page->next);
  }
  co_return std::nullopt;
}

}  // namespace graphdb::txn
