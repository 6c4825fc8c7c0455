#include "sim/tool/mutants_command.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "sim/mutants/mutant_table.h"
#include "sim/run/run.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/campaign.h"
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

std::vector<KnownMutant> MutantsThatBegin(absl::string_view prefix) {
  std::vector<KnownMutant> chosen = KnownMutants();
  std::erase_if(chosen,
                [prefix](const KnownMutant& one) { return !absl::StartsWith(one.id, prefix); });
  return chosen;
}

class Hunt {
 public:
  Hunt(const MutantsArguments& arguments, const ProgramFactory& factory, bool statements)
      : arguments_(arguments), factory_(factory), statements_(statements) {}

  int Main() {
    Read();
    const std::vector<KnownMutant> chosen = MutantsThatBegin(arguments_.only);
    for (const KnownMutant& mutant : chosen) {
      if (arguments_.forget) table_.of(mutant.id) = MutantResult();
    }
    if (!Write()) return kUsage;
    uint64_t seeds = 0;
    for (const KnownMutant& mutant : chosen) {
      if (mutant.kind == KnownMutant::Kind::kLater) continue;
      if (!HuntOne(mutant)) return kUsage;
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

  bool HuntOne(const KnownMutant& mutant) {
    MutantResult& result = table_.of(mutant.id);
    const bool of_swarm = mutant.kind == KnownMutant::Kind::kSwarm;
    const size_t bases = of_swarm ? kSeedBases : 1;
    const uint64_t of_others =
        mutant.kind == KnownMutant::Kind::kLive ? kLivePlansMax : kSeedsOfOtherKinds;
    const uint64_t seeds =
        std::min(arguments_.seeds, of_swarm ? LimitOf(mutant.tier).seeds : of_others);
    for (size_t b = 0; b < bases; ++b) {
      BaseResult& base = result.bases[b];
      while (!base.found && base.tried < seeds) {
        const std::string oracle = Step(mutant, b, seeds, &base);
        if (result.oracle.empty()) result.oracle = oracle;
        if (!Write()) return false;
      }
      if (base.found && !result.shrunk.known && arguments_.shrink_s > 0) {
        Shrink(mutant, FirstSeed(b) + base.tried - 1, &result.shrunk);
        if (!Write()) return false;
      }
    }
    const bool found =
        mutant.kind == KnownMutant::Kind::kLive ? result.bases[0].found : result.found_everywhere();
    std::printf("%s: %s%llu seeds, %.0f s\n", mutant.id.c_str(),
                found ? "" : "not found from every seed base, ",
                static_cast<unsigned long long>(result.seeds()), result.seconds());
    std::fflush(stdout);
    return true;
  }

  // Some more seeds of a base. Returns the oracle where one failed.
  std::string Step(const KnownMutant& mutant, size_t b, uint64_t seeds_max, BaseResult* base) {
    CampaignOptions campaign;
    campaign.jobs = arguments_.jobs;
    campaign.seed_timeout_s = kSeedTimeoutS;
    const uint64_t end = std::min(base->tried + kSeedsPerStep, seeds_max);
    for (uint64_t i = base->tried; i < end; ++i) campaign.seeds.push_back(FirstSeed(b) + i);
    const double started = WallSeconds();
    std::string oracle;
    RunCampaign(
        campaign,
        [&](uint64_t seed) {
          SetCostlyChecks(true);
          TripwireArmed armed;
          return ExecuteRun(OptionsOf(mutant, seed), factory_, {});
        },
        [&](const RunResult& result) {
          ++base->tried;
          if (result.verdict != RunResult::Verdict::kViolation) return true;
          oracle = result.oracle;
          return false;
        });
    base->found = !oracle.empty();
    base->seconds += WallSeconds() - started;
    return oracle;
  }

  void Shrink(const KnownMutant& mutant, uint64_t seed, ShrinkResult* out) {
    const ShrinkLimits limits{arguments_.shrink_s, arguments_.jobs};
    const std::optional<Shrunk> shrunk =
        ShrinkRun(OptionsOf(mutant, seed), limits, factory_, /*tell=*/false);
    if (!shrunk) return;  // it took the time of its first run to fail
    out->known = true;
    const ShrinkState& first = shrunk->first;
    const ShrinkState& smallest = shrunk->smallest;
    out->faults = {first.planned_count(), smallest.planned_count()};
    out->tape = {first.exception_count(), smallest.exception_count()};
    out->operations = {first.operation_count(), smallest.operation_count()};
    out->seconds = shrunk->seconds;
  }

  RunOptions OptionsOf(const KnownMutant& mutant, uint64_t seed) const {
    const bool live = mutant.kind == KnownMutant::Kind::kLive;
    RunOptions options = !statements_ ? DrawStoreOptions(seed)
                         : live       ? DrawLiveOptions(seed)
                                      : DrawSwarmOptions(seed);
    options.mutant = mutant.id;
    return options;
  }

  const MutantsArguments& arguments_;
  const ProgramFactory& factory_;
  const bool statements_;
  MutantTable table_;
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
  if (option == "--shrink") {
    if (absl::SimpleAtoi(value, &out->shrink_s)) return absl::OkStatus();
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
    return Expected(option, value, "a prefix of an ID in docs/mutants.md");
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
