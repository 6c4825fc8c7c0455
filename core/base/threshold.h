// Threshold: a size that selects a code path, and that the simulator can lower so that a small
// graph reaches the paths on both sides of it.
//
//   constexpr Threshold kChunkRows{"vector-chunk-rows", 512};
//   if (chunk.size() >= kChunkRows()) BeginChunk();
//
// No result may depend on a threshold; a size above which a request fails is a limit. The value is
// at least 1, and is the same on all nodes of a cluster for a whole run, so replicated state may
// depend on it. sim/scenario/thresholds.h lists the names.
//
// Thread-safe, because only the simulator, which has one thread, sets an override.
#pragma once

#include <cstddef>

namespace graphdb {

class ThresholdOverride {
 public:
  virtual ~ThresholdOverride() = default;
  virtual size_t ValueOf(const char* name, size_t standard) = 0;
};

// A variable instead of a function that the linker chooses, so that inner loops make no call.
inline ThresholdOverride* threshold_override = nullptr;  // LINT-OK(mutable-global): simulator only

struct Threshold {
  size_t operator()() const {
    if (threshold_override == nullptr) [[likely]] {
      return standard;
    }
    return threshold_override->ValueOf(name, standard);
  }

  const char* name;
  size_t standard;
};

}  // namespace graphdb
