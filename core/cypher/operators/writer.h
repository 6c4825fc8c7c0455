// What the writing operators share: properties from expressions, creation of
// patterns, and changes that are sent to the transaction once per element.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/execution.h"
#include "core/env/task.h"

namespace graphdb::cypher {

class Writer {
 public:
  explicit Writer(ExecutionContext& context) : context_(context), unflushed_(context) {}

  // Fetches, in few calls, what evaluating `exprs` on these rows will ask for.
  Task<absl::Status> Prefetch(std::vector<Batch>& batches, const std::vector<const Expr*>& exprs);
  // The value of `expr`, fetching where needed.
  txn::AsyncOr<Datum> Value(const Expr& expr, Datum* row);

  // Creates what is not bound and fills the slots of `row`. For a MERGE, null is refused as the
  // value of a property.
  Task<absl::Status> CreatePath(const PathPattern& path, Datum* row, bool merges = false);

  // An item sees what those before it have changed, except within a run of assignments to single
  // properties of one element, whose right sides are all evaluated first.
  Task<absl::Status> Set(std::span<const SetItem> items, bool remove, Datum* row);
  // Sends the elements that Set changed.
  Task<absl::Status> Flush();
  const std::map<ElementId, NodeRef>& changed_nodes() const { return dirty_nodes_; }

 private:
  Task<absl::Status> CreateNode(const NodePattern& pattern, Datum* row, bool merges);
  Task<absl::Status> CreateRelationship(const PathPattern& path, size_t i, Datum* row, bool merges);
  txn::AsyncOr<graph::PropertyMap> Properties(const Expr* expr, Datum* row, bool merges);
  Task<absl::Status> SetRun(std::span<const SetItem> items, bool remove, Datum* row);
  // The properties of an element that is about to change.
  absl::StatusOr<graph::PropertyMap*> Touch(const Datum& target, const SetItem& item);
  absl::StatusOr<graph::Value> Storable(const std::string& key, const Datum& value);
  // Of dynamic labels, types and keys.
  txn::AsyncOr<std::vector<std::string>> Names(const Expr& expr, Datum* row);
  txn::AsyncOr<std::string> OneName(const Expr& expr, Datum* row);
  txn::AsyncOr<Datum> RightSide(const SetItem& item, Datum* row);
  absl::Status SetProperties(graph::PropertyMap& properties, const DatumMap& values, bool replace);
  absl::Status Assign(const Datum& target, const SetItem& item, bool remove, const Datum& value);
  void SetLabels(const NodeRef& node, const std::vector<std::string>& labels, bool remove);

  ExecutionContext& context_;
  MemoryCharge unflushed_;  // the large values of Set, until the transaction counts them
  std::map<ElementId, NodeRef> dirty_nodes_;
  std::map<RelationshipId, RelationshipRef> dirty_relationships_;
};

// Null equals nothing, so a MERGE that asks for it would create a new element every time.
absl::Status CheckMergedProperties(const DatumMap& properties, uint32_t offset);

// The number of items at the front whose right sides Writer::Set evaluates before it assigns any.
size_t LengthOfRun(std::span<const SetItem> items, bool remove);

// All expressions that `items` and `paths` evaluate.
void AppendExprs(std::span<const SetItem> items, std::vector<const Expr*>& to);
void AppendExprs(const PathPattern& path, std::vector<const Expr*>& to);

}  // namespace graphdb::cypher
