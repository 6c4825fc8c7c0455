#include "sim/tool/feature_report.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/explore/feature_pairs.h"
#include "sim/swarm/features.h"

namespace graphdb::sim {

void FeatureReport::AddRun(uint64_t profile, double cpu_seconds) {
  Spent& spent = spent_[std::string(FeaturesOfSeed(profile).front()->name)];
  ++spent.runs;
  spent.cpu_seconds += cpu_seconds;
}

std::vector<std::string> FeatureReport::PairsNeverMet() const {
  std::vector<std::string> never = CompatiblePairs();
  std::erase_if(never, [this](const std::string& pair) { return pairs_met_.contains(pair); });
  return never;
}

std::string FeatureReport::Text() const {
  constexpr size_t kPairsShown = 20;
  std::string text = "features (runs led x mean CPU ms):";
  for (const auto& [name, spent] : spent_) {
    absl::StrAppendFormat(&text, " %s=%dx%.0f", name, spent.runs,
                          1000 * spent.cpu_seconds / static_cast<double>(spent.runs));
  }
  const std::vector<std::string> never = PairsNeverMet();
  absl::StrAppend(&text, "\nfeature pairs never met: ", never.size(), " of ",
                  CompatiblePairs().size());
  for (size_t i = 0; i < never.size() && i < kPairsShown; ++i) {
    absl::StrAppend(&text, i == 0 ? ": " : " ", never[i]);
  }
  absl::StrAppend(&text, never.size() > kPairsShown ? " ... (--json lists all)\n" : "\n");
  return text;
}

}  // namespace graphdb::sim
