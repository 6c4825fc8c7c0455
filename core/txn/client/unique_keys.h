// UniqueKeys: a transaction's use of the keys that name the holder of each constrained value (rule
// X7), and the schema that says which sets of them exist.
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/txn/client/constraint_table.h"
#include "core/txn/client/transaction_view.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::txn {

class UniqueKeys {
 public:
  explicit UniqueKeys(TransactionView& view) : view_(view) {}

  // Takes the newest schema that the node knows, which is at least as new as the snapshot.
  Task<absl::Status> LoadSchema();
  void ForgetSchema() { constraints_ = nullptr; }
  bool has_schema() const { return constraints_ != nullptr; }
  const v1::Schema& schema() const { return constraints_->schema(); }
  const ConstraintTable& constraints() const { return *constraints_; }
  // Whether a missing key of the set proves that no node has the value.
  bool ReliesOn(const v1::KeySet& set) const;

  // What the snapshot has. It notes no read.
  AsyncOr<std::vector<std::optional<std::string>>> Read(std::vector<std::string> keys,
                                                        bool use_cache = true);
  void Put(std::string key, std::optional<std::string> value, bool create);
  // Writes the keys that the changes release and claim. kFailedPrecondition if two of them claim
  // the same one.
  Task<absl::Status> Maintain(const v1::KeySet& set, bool relies,
                              const std::vector<ElementChange>& changes);
  // Blank keys do not count.
  bool has_written() const { return !written_.empty(); }

  // Names the constraint, as in " of :Label (`key`)". Empty if `key` is not a unique key.
  std::string DescribeKey(const std::string& key) const;
  // After VERDICT_KEY_TAKEN: the violation, or a conflict if there is none.
  Task<absl::Status> ExplainTakenKey();

 private:
  void Release(std::string key, ElementId node, std::optional<std::string> stored);
  absl::Status Claim(const v1::KeySet& set, std::string key, const graph::Node& node, bool relies);
  Task<absl::Status> DescribeHolder(std::string key, ElementId claimant, ElementId holder);

  TransactionView& view_;
  std::shared_ptr<const ConstraintTable> constraints_;
  std::vector<std::string> written_;
  LookupMap<std::string, ElementId> claims_;  // those of them that must be free, and their nodes
};

// kAborted.
absl::Status SchemaHasChanged();
// Unset if `record` is null.
absl::StatusOr<std::optional<graph::Node>> ElementOf(absl::string_view key,
                                                     const std::string* record);

}  // namespace graphdb::txn
