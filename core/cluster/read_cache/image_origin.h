// ImageOrigin: names the data from which the read cache is loaded. An image may be used only while
// the name is what it was when its load began.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::read_cache {

class ImageOrigin {
 public:
  // `context` outlives it.
  explicit ImageOrigin(const control::Context& context) : context_(context) {}

  // It changes at once when damage is found in the cache's files (rule R5).
  std::string Name() const;
  // The part of the name that survives a restart.
  std::string StoreAndHistory() const;
  bool has_damaged_nodes() const { return !damaged_nodes_.empty(); }
  // False from a start until WatchDamage finds the meta group's log applied. Until then,
  // StoreAndHistory may be older than it was before the start.
  bool is_known() const { return retired_stores_.has_value(); }

  // Changes the name and returns true if the set of damaged nodes has changed, or a store has been
  // retired. The image may have been loaded from a replica before its damage was known.
  bool WatchDamage();

 private:
  int RetiredStores() const;
  bool HasAppliedMetaLog() const;

  const control::Context& context_;
  std::vector<uint32_t> damaged_nodes_;
  std::optional<int> retired_stores_;
  uint64_t damage_changes_ = 0;
};

}  // namespace graphdb::cluster::read_cache
