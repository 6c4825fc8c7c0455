#include "sim/migrate/comparison_step.h"

#include <limits>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/migrate/transfer/comparison.h"
#include "core/storage/elements.h"
#include "core/storage/keys.h"
#include "sim/run/key_elements.h"

namespace graphdb::sim {
namespace {

// How the two sides differ, by the element's key.
using Differences = std::map<std::string, std::string>;

const char* KindOfDifference(bool in_source, bool in_target) {
  if (in_source && in_target) return "changed";
  return in_source ? "only in the source" : "only in the target";
}

std::string KeyOf(const graph::Node& node) { return storage::NodeKey(node.id); }
std::string KeyOf(const graph::Relationship& relationship) { return storage::OutKey(relationship); }

// After a rollback both sides may give one id to different relationships. Those are two elements.
template <typename Elements>
void AddDifferences(const Elements& source, const Elements& target, Differences* out) {
  for (const auto& [id, version] : target) {
    (*out)[KeyOf(version.element)] = KindOfDifference(false, true);
  }
  for (const auto& [id, version] : source) {
    const std::string key = KeyOf(version.element);
    const bool in_target = out->erase(key) == 1;
    if (in_target && target.at(id).element == version.element) continue;
    (*out)[key] = KindOfDifference(true, in_target);
  }
}

// Empty if the comparison has reported exactly `expected`.
std::string Mismatch(const migrate::Comparison& comparison, Differences expected, Clue* clue) {
  const size_t count = expected.size();
  for (const migrate::Difference& found : comparison.listed) {
    const std::string& key = found.source ? found.source->key() : found.target->key();
    const char* const kind = KindOfDifference(found.source.has_value(), found.target.has_value());
    const auto entry = expected.extract(key);
    if (entry && entry.mapped() == kind) continue;
    clue->elements = ElementsOfKey(key);
    return absl::StrCat("reports ", storage::DescribeKey(key), " as ", kind,
                        ", but in the ledgers it is ", entry ? entry.mapped() : "equal");
  }
  if (comparison.differences() != count || comparison.listed.size() != count) {
    return absl::StrCat("counts ", comparison.differences(), " differences and lists ",
                        comparison.listed.size(), ", but the ledgers have ", count);
  }
  return "";
}

}  // namespace

std::optional<uint64_t> CheckComparison(Database& source, Database& target,
                                        const std::vector<PlannedFault>& faults) {
  const std::optional<LedgerGraph> old_graph = source.GraphAt(kMaxTimestamp);
  const std::optional<LedgerGraph> new_graph = target.GraphAt(kMaxTimestamp);
  if (!old_graph || !new_graph) return std::nullopt;
  Differences expected;
  AddDifferences(old_graph->nodes, new_graph->nodes, &expected);
  AddDifferences(old_graph->relationships, new_graph->relationships, &expected);
  source.stage().Begin("comparison", faults);
  target.stage().Begin("comparison", faults);
  migrate::ComparisonOptions options;
  options.listed_max = std::numeric_limits<size_t>::max();
  const absl::StatusOr<migrate::Comparison> comparison =
      migrate::CompareGraphs(source.admin_call(), target.admin_call(), options);
  Clue clue;
  const std::string problem = comparison.ok()
                                  ? Mismatch(*comparison, expected, &clue)
                                  : absl::StrCat("failed: ", comparison.status().ToString());
  if (!problem.empty()) {
    target.stage().Check(Violation{"comparison", "the comparison " + problem, clue});
  }
  if (target.stage().ended()) return std::nullopt;
  return expected.size();
}

}  // namespace graphdb::sim
