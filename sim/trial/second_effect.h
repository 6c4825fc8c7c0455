// Decides which changes of a retry repeat the effect of an attempt that had already committed.
// Overwriting a value with a parameter, the time or a random value is harmless, and so is replacing
// the elements that the first attempt created.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

// Counts of elements by effect, such as "creates (:Order)" or "changes (:Account).cents".
using Tally = std::map<std::string, int64_t>;
void AddEffects(const Changes& changes, Tally* tally);

enum class Evidence : uint8_t { kNone, kWeak, kStrong };

// By effect. `first` and `retry` belong to one run, in this order, and have changed the graph.
std::map<std::string, Evidence> SecondEffects(const Observed& first, const Observed& retry,
                                              StoredHistory& history);

}  // namespace graphdb::sim::trial
