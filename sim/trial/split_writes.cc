#include "sim/trial/split_writes.h"

#include <cmath>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "sim/trial/experiment.h"

namespace graphdb::sim::trial {
namespace {

// By the name of the property, over all elements.
std::map<std::string, double> NetAmounts(const Changes& changes) {
  std::map<std::string, double> amounts;
  for (const auto& [ref, change] : changes) {
    for (const std::string& key : ChangedProperties(change)) {
      amounts[key] +=
          AmountOf(PropertyOf(change.after, key)) - AmountOf(PropertyOf(change.before, key));
    }
  }
  return amounts;
}

}  // namespace

Findings CheckSplitWrites(const ObservedRun& run) {
  Findings findings;
  std::set<std::string> reported;
  const std::vector<const Observed*> commits = CommitsOf(run);
  for (size_t i = 1; i < commits.size(); ++i) {
    const Observed& first = *commits[i - 1];
    const Observed& second = *commits[i];
    const auto is_shared = [&first](const auto& one) { return first.changes.contains(one.first); };
    if (first.sent->paused || second.sent->paused || absl::c_all_of(second.changes, is_shared))
      continue;
    std::map<std::string, double> added = NetAmounts(second.changes);
    for (const auto& [key, taken] : NetAmounts(first.changes)) {
      if (std::abs(taken + added[key]) < 1e-9 * std::abs(taken) &&
          reported.insert(first.kind).second) {
        findings.push_back(
            {false, "split-write",
             "two transactions move an amount of `" + OneLine(key) + "` between elements",
             first.Describe("the first") + second.Describe("the second"),
             "If they belong together, make them one transaction. Otherwise a failure can separate "
             "them."});
      }
    }
  }
  return findings;
}

}  // namespace graphdb::sim::trial
