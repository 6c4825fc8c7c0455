// GuardSurvey: which GRAPHDB_MUTANT guards the run of each seed evaluates when no bug is planted.
// Runs are deterministic, so a mutant cannot change a run that never evaluates its guard. The
// search for that mutant can skip the seed.
//
// One thread; forks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/tool/campaign.h"

namespace graphdb::sim {

class GuardSurvey {
 public:
  using Execute = std::function<RunResult(uint64_t seed, const std::string& mutant)>;

  struct Entry {
    bool passed = false;  // if not, a failure of this seed says nothing about a mutant
    double cpu_seconds = 0;
    std::vector<bool> guards;  // by the numbers in guard_numbers_
  };

  explicit GuardSurvey(Execute execute) : execute_(std::move(execute)) {}

  // Runs those of the campaign's seeds that have not been run yet.
  void Extend(CampaignOptions campaign);
  // REQUIRES: Extend has been given the seed.
  const Entry& at(uint64_t seed) const { return entries_.at(seed); }
  bool Evaluates(uint64_t seed, const std::string& mutant) const;

 private:
  RunResult RunAndListGuards(uint64_t seed) const;
  void Record(uint64_t seed, const RunResult& result);

  const Execute execute_;
  std::map<std::string, size_t> guard_numbers_;
  std::map<uint64_t, Entry> entries_;
};

}  // namespace graphdb::sim
