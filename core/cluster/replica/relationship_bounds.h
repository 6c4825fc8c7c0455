// RelationshipBounds: knows without a lookup that a new relationship's id is unused.
//
// Every commit checks that the relationships which it creates do not exist. Their ids hold a slot
// and a rising counter (core/storage/slots.h), so it is enough to know for each slot a counter from
// which on the engine has no relationship. That takes one short scan of the slot. A slot that has
// many relationships when it is first used gets no bound.
//
// Invariant: IsAbsent is true only if the engine has no version of that relationship, provided that
// NotePut is told of every key that is written.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"

namespace graphdb::cluster {

class RelationshipBounds {
 public:
  static constexpr size_t kScannedMax = 128;

  // Whether [lower, upper) lies within the versions of one relationship that is known to have none.
  bool IsAbsent(const env::KvReader& engine, absl::string_view lower, absl::string_view upper);
  void NotePut(absl::string_view key);
  void Clear() { absent_from_.Clear(); }

 private:
  LookupMap<uint16_t, uint64_t> absent_from_;  // the counter, by slot
};

}  // namespace graphdb::cluster
