// Superseded: a superset of the elements of a shard that have a replaced or deleted version. Any
// other element has one version, so its index entries are live without a look at it (rule X9).
//
// It follows the queue of garbage, whose first invariant it depends on.
//
// Immutable; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/shard/index/element_scan.h"

namespace graphdb::shard {

class Superseded {
 public:
  using Ref = std::shared_ptr<const Superseded>;

  // Extends `known` toward the timestamp of a search, by a bounded amount of work. `known` may be
  // null, and must come from searches that have waited for the same writers as this one. The result
  // is null if the shard has garbage outside its queue.
  static absl::StatusOr<Ref> Extend(const SearchContext& context, bool relationships, Ref known);

  // Whether it has every element that was replaced at or below the timestamp of that search.
  bool complete() const { return complete_; }
  bool MayHave(uint64_t id) const;

 private:
  std::string lineage_;  // as in ImagePage
  Timestamp through_;    // no record of the queue at or below it has yet to be read
  bool complete_ = false;
  Timestamp begun_;         // the timestamp of the first search
  std::vector<bool> bits_;  // by the hash of an id; empty if none is set
};

}  // namespace graphdb::shard
