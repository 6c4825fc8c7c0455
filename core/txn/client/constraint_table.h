// ConstraintTable: the enforced constraints and the sets of unique keys of one revision of the
// schema, divided into parts by label, so that a write looks only at those of its own labels (rule
// X14). A schema that is not large is a single part.
//
// Immutable; thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

class ConstraintTable {
 public:
  // Each has only `indexes` and `key_sets`, unless it is the whole schema.
  using Parts = std::vector<const v1::Schema*>;

  explicit ConstraintTable(std::shared_ptr<const v1::Schema> schema);

  const v1::Schema& schema() const { return *schema_; }
  bool HasConstraints(bool relationships) const { return enforces_[relationships ? 1 : 0]; }

  // The parts that concern an element with these labels, or with this type. `labels` has no
  // duplicates.
  Parts PartsFor(const std::vector<std::string>& labels) const;
  // The part with everything whose label is exactly this one.
  const v1::Schema& PartOf(const std::string& label) const;
  // Whether a constraint or a set of unique keys mentions this property.
  bool Mentions(absl::string_view property) const { return properties_.contains(property); }
  // Null if there is none.
  const v1::KeySet* SetOf(uint64_t generation) const;

 private:
  const std::shared_ptr<const v1::Schema> schema_;
  std::map<std::string, v1::Schema> by_label_;  // of a large schema
  std::map<uint64_t, const v1::KeySet*> by_generation_;
  std::set<std::string, std::less<>> properties_;
  std::array<bool, 2> enforces_{};  // on nodes, and on relationships
};

}  // namespace graphdb::txn
