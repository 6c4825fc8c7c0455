// FeatureReport: how a search has divided its CPU time, and which pairs of features have met.
//
// One thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace graphdb::sim {

class FeatureReport {
 public:
  // `pairs_met` outlives the report.
  explicit FeatureReport(const std::set<std::string>& pairs_met) : pairs_met_(pairs_met) {}

  void AddRun(uint64_t profile, double cpu_seconds);
  std::vector<std::string> PairsNeverMet() const;
  std::string Text() const;

 private:
  struct Spent {
    uint64_t runs = 0;
    double cpu_seconds = 0;
  };

  const std::set<std::string>& pairs_met_;
  std::map<std::string, Spent> spent_;  // by leading feature
};

}  // namespace graphdb::sim
