// Decides which changes of a retry repeat the effect of an attempt that had already committed.
// Overwriting a value with a parameter, the time or a random value is harmless, and so are
// replacing the elements that the first attempt created, and raising the version of an optimistic
// lock.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

// Counts of elements by effect, such as "creates (:Order)" or "changes (:Account).cents".
using Tally = std::map<std::string, int64_t>;
void AddEffects(const Changes& changes, Tally* tally);

enum class Evidence : uint8_t { kNone, kWeak, kStrong };

using Effects = std::map<std::string, Evidence>;

// `first` has changed the graph. `retry` follows it in the same run, or has the same arguments.
Effects SecondEffects(const Observed& first, const Observed& retry,
                      const std::vector<std::string>& ignored_properties, StoredHistory& history);
std::string EffectsText(const Effects& effects);
// The names of the properties that the effects change.
std::set<std::string> PropertiesOf(const Effects& effects);

// Whether the transaction raises the property as the version of an optimistic lock: it would leave
// the element alone if that had another version. `model` is the graph before the transaction.
bool IsLockVersion(ModelGraph& model, const ClientTransaction& sent, ElementRef ref,
                   const ElementChange& change, const std::string& key);

}  // namespace graphdb::sim::trial
