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

// `holder` had the value first, as far as that is known.
Breach DescribeDuplicate(const v1::IndexDefinition& constraint, ElementId holder, ElementId other,
                         const graph::PropertyMap& properties) {
  const bool edges = constraint.relationships();
  std::string label;
  if (!constraint.label().empty()) {
    label = absl::StrCat(edges ? "type `" : "label `", constraint.label(), "` and ");
  }
  std::string values;
  for (const std::string& name : constraint.properties()) {
    absl::StrAppend(&values, values.empty() ? "`" : ", `", name,
                    "` = ", Shortened(properties.at(name).ToString()));
  }
  return {
      absl::StrCat(edges ? "Relationship(" : "Node(", holder.value(), ") already exists with ",
                   label, constraint.properties_size() > 1 ? "properties " : "property ", values),
      absl::StrCat(edges ? "relationships " : "nodes ", std::min(holder, other).value(), " and ",
                   std::max(holder, other).value(), " both have ", label, values)};
}

// The summary comes first, because libraries take the label and the property from the first two
// quoted names.
absl::Status Violated(const v1::IndexDefinition& constraint, const Breach& breach) {
  return absl::FailedPreconditionError(
      absl::StrCat(breach.summary, "; ", graph::KindTitle(graph::FromProto(constraint)), " `",
                   constraint.name(), "` would be violated: ", breach.detail));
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
    const std::optional<Breach> breach = FindBreach(index.definition(), element);
    if (breach.has_value()) return Violated(index.definition(), *breach);
  }
  return absl::OkStatus();
}

absl::Status DuplicateError(const v1::IndexDefinition& constraint, ElementId holder,
                            const graph::Node& element) {
  return Violated(constraint,
                  DescribeDuplicate(constraint, holder, element.id, element.properties));
}

absl::Status ViolationOf(const v1::Schema& schema, const v1::KeySet& set, ElementId other,
                         const graph::Node& node) {
  const v1::SchemaIndex* const index = FindConstraint(schema, set);
  if (index == nullptr) return absl::InternalError("a set of unique keys has no constraint");
  return DuplicateError(index->definition(), other, node);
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
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<Breach> duplicate,
                              co_await FindDuplicate(transaction, constraint, std::move(nodes)));
  co_return duplicate.has_value() ? Violated(constraint, *duplicate) : absl::OkStatus();
}

AsyncOr<std::optional<Breach>> FindDuplicate(GraphTransaction& transaction,
                                             v1::IndexDefinition constraint,
                                             std::vector<graph::Node> nodes) {
  ElementSearch search;
  search.relationships = constraint.relationships();
  search.label = constraint.label();
  search.properties = shard::NamesOf(constraint.properties());
  struct Owners {
    ElementId given;  // one of `nodes`
    std::optional<ElementId> found;
  };
  std::map<std::string, Owners> owners;  // by exact key
  std::vector<graph::ExactValue> wanted;
  for (const graph::Node& node : nodes) {
    std::optional<std::string> key = graph::ExactKeyOf(node.properties, search.properties);
    if (!key.has_value()) continue;
    owners.emplace(*std::move(key), Owners{node.id, std::nullopt});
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
      const std::optional<ElementId> earlier = std::exchange(owner->second.found, node.id);
      if (!earlier.has_value()) continue;
      ElementId holder = *earlier;
      ElementId other = node.id;
      if (holder == owner->second.given) std::swap(holder, other);
      co_return DescribeDuplicate(constraint, holder, other, node.properties);
    }
    cursor = std::move(page->next);
  }
  co_return std::nullopt;
}

}  // namespace graphdb::txn
