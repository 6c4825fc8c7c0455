// Facts: everything that a journal has recorded, in words and without regard to a verdict.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explain/cause/journal.h"

namespace graphdb::sim::cause {

struct Fact {
  enum class Kind : uint8_t { kData, kState, kReplica, kObject, kRequest, kLine, kProbe };
  struct Part {
    std::string text;
    // The part also concerns the timestamps in this range, as when a read floor passes them.
    uint64_t above = 0;
    uint64_t through = 0;
  };
  Kind kind = Kind::kData;
  Duration at;
  ActorId actor;
  std::vector<Part> parts;  // The first says what happened, and the others what that changed.
  Timestamp newest = {};    // of the versions that it stored
};

// The facts of one kind and origin are in the order of the run.
std::vector<Fact> ListFacts(const Journal& journal, const Recording& recording);

}  // namespace graphdb::sim::cause
