#include "sim/tool/guard_survey.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/lookup_map.h"
#include "core/base/mutant.h"

namespace graphdb::sim {
namespace {

// Guards are reported only while a mutant is active. No guard has this id.
constexpr char kInertMutant[] = "survey";

struct HeardGuards {
  LookupMap<const char*, bool> addresses;
  std::string ids;  // each preceded by a space
};

HeardGuards& Heard() {
  static HeardGuards heard;  // LINT-OK(mutable-global): of one run in a worker process
  return heard;
}

void HearGuard(const char* id) {
  if (Heard().addresses.Find(id) != nullptr) return;
  Heard().addresses.Insert(id, true);
  absl::StrAppend(&Heard().ids, " ", id);
}

}  // namespace

void GuardSurvey::Extend(CampaignOptions campaign) {
  std::erase_if(campaign.seeds, [this](uint64_t seed) { return entries_.contains(seed); });
  size_t next = 0;
  RunCampaign(
      campaign, [this](uint64_t seed) { return RunAndListGuards(seed); },
      [&](const RunResult& result) {
        Record(campaign.seeds[next++], result);
        return true;
      });
}

bool GuardSurvey::Evaluates(uint64_t seed, const std::string& mutant) const {
  const auto number = guard_numbers_.find(mutant);
  const std::vector<bool>& guards = at(seed).guards;
  return number != guard_numbers_.end() && number->second < guards.size() && guards[number->second];
}

RunResult GuardSurvey::RunAndListGuards(uint64_t seed) const {
  Heard() = {};
  mutant_listener = &HearGuard;
  const double before = CpuSeconds();
  RunResult result = execute_(seed, kInertMutant);
  result.attachment = absl::StrCat(CpuSeconds() - before, Heard().ids);
  return result;
}

void GuardSurvey::Record(uint64_t seed, const RunResult& result) {
  Entry& entry = entries_[seed];
  entry.passed = result.verdict == RunResult::Verdict::kOk;
  if (!entry.passed) return;
  const std::vector<std::string> words = absl::StrSplit(result.attachment, ' ');
  const bool has_time = absl::SimpleAtod(words.front(), &entry.cpu_seconds);
  GRAPHDB_CHECK(has_time) << result.attachment;
  for (size_t i = 1; i < words.size(); ++i) {
    const size_t number = guard_numbers_.emplace(words[i], guard_numbers_.size()).first->second;
    entry.guards.resize(guard_numbers_.size());
    entry.guards[number] = true;
  }
}

}  // namespace graphdb::sim
