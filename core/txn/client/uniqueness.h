// Uniqueness constraints (rule X5). A transaction that gives a node a constrained value creates the
// value's unique key. Where the keys of a constraint are not complete, it also searches for the
// value. The search is validated like any other read, so two transactions cannot both take a value.
//
// Relationships have no unique keys, so their values are always searched. They are passed here as
// AsElement gives them.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/graph/schema_proto.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/property_constraints.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

inline bool IsEnforced(const v1::SchemaIndex& index) {
  return graph::IsConstraint(index.definition()) && index.phase() != v1::INDEX_BUILDING;
}
inline bool EnforcesUniqueness(const v1::SchemaIndex& index, bool relationships) {
  return IsEnforced(index) && index.definition().unique() &&
         index.definition().relationships() == relationships;
}

// The set on this label and these properties that is not retired; null if there is none.
const v1::KeySet* FindKeySet(const v1::Schema& schema, const std::string& label,
                             const std::vector<std::string>& properties);
inline const v1::KeySet* FindKeySet(const v1::Schema& schema, const v1::IndexDefinition& index) {
  if (index.relationships() || !index.unique()) return nullptr;
  return FindKeySet(schema, index.label(), shard::NamesOf(index.properties()));
}
// Null if no enforced constraint has the label and the properties of `set`.
const v1::SchemaIndex* FindConstraint(const v1::Schema& schema, const v1::KeySet& set);

// As of graph::ExactKeyOf; unset if the constraint does not apply to the node.
template <typename Constraint>  // v1::IndexDefinition or v1::KeySet
std::optional<std::string> ConstrainedValue(const Constraint& constraint, const graph::Node& node) {
  if (!constraint.label().empty() && !node.HasLabel(constraint.label())) return std::nullopt;
  return graph::ExactKeyOf(node.properties, shard::NamesOf(constraint.properties()));
}
bool HasUniqueValue(const v1::Schema& schema, bool relationship,
                    const std::optional<graph::Node>& element);
// kFailedPrecondition if the element violates an existence, type or key constraint by itself.
absl::Status CheckProperties(const v1::Schema& schema, bool relationship,
                             const graph::Node& element);

// An element that a transaction writes. An image is unset where it does not exist, and may lack the
// properties that no constraint mentions.
struct ElementChange {
  ElementId id;
  std::optional<graph::Node> before;
  std::optional<graph::Node> after;
};

// The value that the node gives up and the one that it takes. Both are unset if it keeps its value.
template <typename Constraint>
std::pair<std::optional<std::string>, std::optional<std::string>> ChangedValues(
    const Constraint& constraint, const ElementChange& change) {
  std::optional<std::string> before;
  std::optional<std::string> after;
  if (change.before.has_value()) before = ConstrainedValue(constraint, *change.before);
  if (change.after.has_value()) after = ConstrainedValue(constraint, *change.after);
  if (before == after) return {};
  return {std::move(before), std::move(after)};
}

// The kFailedPrecondition for an element that has the constrained value of `holder`.
absl::Status DuplicateError(const v1::IndexDefinition& constraint, ElementId holder,
                            const graph::Node& element);

// The kFailedPrecondition for a node `other` that has the same value as `node`.
absl::Status ViolationOf(const v1::Schema& schema, const v1::KeySet& set, ElementId other,
                         const graph::Node& node);
// Searches for the values that the nodes take. The arguments outlive the task.
Task<absl::Status> CheckBySearch(GraphTransaction& transaction,
                                 const v1::IndexDefinition& constraint,
                                 const std::vector<ElementChange>& changes);

// Searches for the values that `nodes` have of the constraint's properties. If two nodes share one,
// it describes them, as in "nodes 1 and 2 both have label `A` and `x` = 3".
AsyncOr<std::optional<Breach>> FindDuplicate(GraphTransaction& transaction,
                                             v1::IndexDefinition constraint,
                                             std::vector<graph::Node> nodes);

}  // namespace graphdb::txn
