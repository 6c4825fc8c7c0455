// UnusedIds: knows without a lookup that the id of a new node or relationship has no version.
//
// Every commit checks that the elements which it creates do not exist. The allocator counts ids up,
// and the keys of a slot sort by id, so it is enough to know for each slot one gap between stored
// ids: the one that the allocator is filling. Finding it takes one short scan of the slot.
//
// Invariant: IsAbsent is true only if the engine has no version of that element, provided that
// NotePut is told of every key that is written.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"

namespace graphdb::cluster {

class UnusedIds {
 public:
  // Whether [lower, upper) lies within the versions of one node, or of the record of one
  // relationship, that is known to have none.
  bool IsAbsent(const env::KvReader& engine, absl::string_view lower, absl::string_view upper);
  // Whether IsAbsent would deny this engine key without a scan.
  bool Denies(absl::string_view key) const;
  void NotePut(absl::string_view key, absl::string_view value);
  void Clear() { gaps_.Clear(); }

 private:
  struct Gap {
    uint64_t begin = 0;
    uint64_t end = 0;

    bool Contains(uint64_t id) const { return begin <= id && id < end; }
  };

  // The gap above `key` and the stored ids that follow it closely. Unset after an error, or if
  // there are too many of those. `*found` says whether `key` has a version.
  static std::optional<Gap> FindGap(const env::KvReader& engine, absl::string_view key,
                                    bool* found);
  uint64_t& LastWritten(absl::string_view key);

  LookupMap<uint32_t, Gap> gaps_;  // by tag and slot
  // Only an id shortly above the last one that was written is worth a scan.
  uint64_t last_node_ = 0;
  uint64_t last_relationship_ = 0;
};

}  // namespace graphdb::cluster
