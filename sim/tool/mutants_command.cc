#include "sim/tool/mutants_command.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <functional>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "sim/mutants/mutant_table.h"
#include "sim/run/run.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/campaign.h"
#include "sim/tool/guard_survey.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/shrink_run.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

constexpr int kAllFound = 0, kSomeMissing = 1, kUsage = 2;
// What is lost at most when a sitting ends.
constexpr uint64_t kSeedsPerStep = 100;
// For those that the swarm need not find.
constexpr uint64_t kSeedsOfOtherKinds = 100;
constexpr uint32_t kSeedTimeoutS = 120;

// `list` has prefixes that are separated by commas.
std::vector<KnownMutant> MutantsThatBegin(absl::string_view list) {
  const std::vector<absl::string_view> prefixes = absl::StrSplit(list, ',');
  std::vector<KnownMutant> chosen = KnownMutants();
  std::erase_if(chosen, [&prefixes](const KnownMutant& one) {
    return std::ranges::none_of(
        prefixes, [&one](absl::string_view prefix) { return absl::StartsWith(one.id, prefix); });
  });
  return chosen;
}

class Hunt {
  using Kind = KnownMutant::Kind;

 public:
  Hunt(const MutantsArguments& arguments, const ProgramFactory& factory, bool statements)
      : arguments_(arguments), factory_(factory), statements_(statements) {}

  int Main() {
    Read();
    std::vector<KnownMutant> chosen = MutantsThatBegin(arguments_.only);
    for (const KnownMutant& mutant : chosen) {
      if (arguments_.forget) table_.of(mutant.id) = MutantResult();
    }
    if (!Write()) return kUsage;
    std::erase_if(chosen, [](const KnownMutant& one) { return one.kind == Kind::kLater; });
    // If the time runs out, every mutant has at least been sought from the earlier bases.
    for (size_t b = 0; b < kSeedBases; ++b) {
      for (const KnownMutant& mutant : chosen) {
        if (!Search(mutant, b)) return kUsage;
      }
    }
    uint64_t seeds = 0;
    for (const KnownMutant& mutant : chosen) {
      if (!ShrinkFirstFailure(mutant)) return kUsage;
      seeds = std::max(seeds, table_.of(mutant.id).seeds());
    }
    const std::vector<std::string> missing = table_.Missing(chosen);
    std::printf("mutants: up to %llu seeds of each base, %zu not found in time\n",
                static_cast<unsigned long long>(seeds), missing.size());
    return missing.empty() ? kAllFound : kSomeMissing;
  }

 private:
  void Read() {
    std::ifstream in(arguments_.table);
    std::stringstream text;
    text << in.rdbuf();
    table_ = MutantTable::Parse(text.str());
  }

  bool Write() const {
    std::ofstream out(arguments_.table);
    out << table_.Markdown(KnownMutants());
    if (out.flush()) return true;
    std::fprintf(stderr, "graphdb-sim: --table '%s': expected a file that can be written\n",
                 arguments_.table.c_str());
    return false;
  }

  bool HasTimeLeft() const { return arguments_.seconds == 0 || CpuSeconds() < arguments_.seconds; }

  // This and ShrinkFirstFailure return false if the table cannot be written.
  bool Search(const KnownMutant& mutant, size_t b) {
    const bool of_swarm = mutant.kind == Kind::kSwarm;
    if ((b > 0 && !of_swarm) || !HasTimeLeft()) return true;
    const uint64_t of_others = mutant.kind == Kind::kLive ? kLivePlansMax : kSeedsOfOtherKinds;
    const uint64_t seeds =
        std::min(arguments_.seeds, of_swarm ? LimitOf(mutant.tier).seeds : of_others);
    MutantResult& result = table_.of(mutant.id);
    BaseResult& base = result.bases[b];
    while (!base.found && base.tried < seeds && HasTimeLeft()) {
      const std::string oracle = Step(mutant, b, seeds, &base);
      if (result.oracle.empty()) result.oracle = oracle;
      if (!Write()) return false;
    }
    std::printf("%s: %sfound from base %zu in %llu seeds, %.0f s\n", mutant.id.c_str(),
                base.found ? "" : "not ", b + 1, static_cast<unsigned long long>(base.tried),
                base.seconds);
    std::fflush(stdout);
    return true;
  }

  // Tries the next seeds of a base. Returns the oracle if one of them failed.
  std::string Step(const KnownMutant& mutant, size_t b, uint64_t seeds_max, BaseResult* base) {
    const bool live = mutant.kind == Kind::kLive;
    GuardSurvey& survey = live ? live_survey_ : swarm_survey_;
    const uint64_t first = FirstSeed(b) + base->tried;
    uint64_t last = FirstSeed(b) + std::min(base->tried + kSeedsPerStep, seeds_max) - 1;
    CampaignOptions campaign;
    campaign.jobs = arguments_.jobs;
    campaign.seed_timeout_s = kSeedTimeoutS;
    for (uint64_t seed = first; seed <= last; ++seed) campaign.seeds.push_back(seed);
    survey.Extend(campaign);
    std::erase_if(campaign.seeds,
                  [&](uint64_t seed) { return !survey.Evaluates(seed, mutant.id); });
    std::string oracle;
    size_t next = 0;
    RunCampaign(
        campaign, [&](uint64_t seed) { return Execute(live, seed, mutant.id); },
        [&](const RunResult& result) {
          const uint64_t seed = campaign.seeds[next++];
          if (result.verdict != RunResult::Verdict::kViolation) return true;
          oracle = result.oracle;
          last = seed;
          return false;
        });
    for (uint64_t seed = first; seed <= last; ++seed) {
      ++base->tried;
      base->seconds += survey.at(seed).cpu_seconds;
      if (survey.at(seed).passed || !failing_seeds_.insert({live, seed}).second) continue;
      std::printf("seed %llu of `run %s` does not pass even without a planted bug\n",
                  static_cast<unsigned long long>(seed), live ? "--live" : "--swarm");
    }
    base->found = !oracle.empty();
    return oracle;
  }

  bool ShrinkFirstFailure(const KnownMutant& mutant) {
    MutantResult& result = table_.of(mutant.id);
    size_t b = 0;
    while (b < kSeedBases && !result.bases[b].found) ++b;
    if (b == kSeedBases || result.shrunk.known || arguments_.shrink_s == 0 || !HasTimeLeft()) {
      return true;
    }
    const uint64_t seed = FirstSeed(b) + result.bases[b].tried - 1;
    const std::optional<Shrunk> shrunk =
        ShrinkRun(OptionsOf(mutant.kind == Kind::kLive, seed, mutant.id),
                  {arguments_.shrink_s, arguments_.jobs}, factory_, /*tell=*/false);
    if (!shrunk) return true;  // it took the time of its first run to fail
    const ShrinkState& first = shrunk->first;
    const ShrinkState& smallest = shrunk->smallest;
    result.shrunk = {.known = true,
                     .faults = {first.planned_count(), smallest.planned_count()},
                     .tape = {first.exception_count(), smallest.exception_count()},
                     .operations = {first.operation_count(), smallest.operation_count()},
                     .seconds = shrunk->seconds};
    return Write();
  }

  RunOptions OptionsOf(bool live, uint64_t seed, const std::string& mutant) const {
    RunOptions options = !statements_ ? DrawStoreOptions(seed)
                         : live       ? DrawLiveOptions(seed)
                                      : DrawSwarmOptions(seed);
    options.mutant = mutant;
    return options;
  }

  RunResult Execute(bool live, uint64_t seed, const std::string& mutant) const {
    SetCostlyChecks(true);
    TripwireArmed armed;
    return ExecuteRun(OptionsOf(live, seed, mutant), factory_, {});
  }

  const MutantsArguments& arguments_;
  const ProgramFactory& factory_;
  const bool statements_;
  MutantTable table_;
  GuardSurvey swarm_survey_{std::bind_front(&Hunt::Execute, this, false)};
  GuardSurvey live_survey_{std::bind_front(&Hunt::Execute, this, true)};
  std::set<std::pair<bool, uint64_t>> failing_seeds_;  // that have been reported; true: live
};

absl::Status ParseOne(const std::string& option, const std::string& value, MutantsArguments* out) {
  if (option == "--forget") {
    out->forget = true;
    return absl::OkStatus();
  }
  if (option == "--seeds") {
    if (absl::SimpleAtoi(value, &out->seeds) && out->seeds > 0 && out->seeds < FirstSeed(1)) {
      return absl::OkStatus();
    }
    return Expected(option, value, absl::StrCat("a number from 1 to ", FirstSeed(1) - 1));
  }
  if (option == "--shrink" || option == "--seconds") {
    uint32_t* const seconds = option == "--shrink" ? &out->shrink_s : &out->seconds;
    if (absl::SimpleAtoi(value, seconds)) return absl::OkStatus();
    return Expected(option, value, "a number of seconds");
  }
  if (option == "--jobs") {
    if (absl::SimpleAtoi(value, &out->jobs) && out->jobs > 0) return absl::OkStatus();
    return Expected(option, value, "a number above 0");
  }
  std::string* text = option == "--only" ? &out->only : option == "--table" ? &out->table : nullptr;
  GRAPHDB_CHECK(text != nullptr) << option;
  if (value.empty()) return Expected(option, value, "a non-empty value");
  if (option == "--only" && MutantsThatBegin(value).empty()) {
    return Expected(option, value, "a prefix of an ID in sim/mutants/mutants.txt");
  }
  *text = value;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<MutantsArguments> ParseMutantsArguments(const GivenOptions& args) {
  MutantsArguments arguments;
  for (const auto& [option, value] : args) {
    GRAPHDB_RETURN_IF_ERROR(ParseOne(option, value, &arguments));
  }
  return arguments;
}

int MutantsMain(const GivenOptions& args, const ProgramFactory& factory, bool statements) {
  absl::StatusOr<MutantsArguments> arguments = ParseMutantsArguments(args);
  if (!arguments.ok()) {
    std::fprintf(stderr, "graphdb-sim: %s\n", std::string(arguments.status().message()).c_str());
    return kUsage;
  }
  if (arguments->jobs == 0) arguments->jobs = Cores();
  return Hunt(*arguments, factory, statements).Main();
}

}  // namespace graphdb::sim
