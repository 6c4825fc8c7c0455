#include "sim/tool/shrink_command.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sim/tool/arguments.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/run_spec.h"
#include "sim/tool/shrink_run.h"
#include "sim/tool/stop_signal.h"

namespace graphdb::sim {
namespace {

constexpr int kShrunk = 0, kNoFailure = 1, kUsage = 2;

struct ShrinkArguments {
  RunSpec spec;
  ShrinkLimits limits;
  std::string out;   // empty: standard output
  std::string name;  // empty: from mutant, oracle and seed
};

absl::StatusOr<ShrinkArguments> Parse(const GivenOptions& args, bool statements) {
  ShrinkArguments shrink;
  GRAPHDB_ASSIGN_OR_RETURN(const GivenOptions rest,
                           TakeOptions(args, {"--seconds", "--out", "--name"},
                                       [&](const std::string& option, const std::string& value) {
                                         if (option == "--seconds") {
                                           return absl::SimpleAtoi(value, &shrink.limits.seconds)
                                                      ? absl::OkStatus()
                                                      : Expected(option, value,
                                                                 "a number of seconds");
                                         }
                                         if (value.empty())
                                           return Expected(option, value, "a name");
                                         (option == "--out" ? shrink.out : shrink.name) = value;
                                         return absl::OkStatus();
                                       }));
  GRAPHDB_ASSIGN_OR_RETURN(shrink.spec, LoadWholeRun("shrink", rest, statements));
  shrink.limits.jobs = shrink.spec.arguments.jobs;
  return shrink;
}

// "faults 38 to 1 (97% removed)"
std::string FromTo(absl::string_view what, uint64_t before, uint64_t after) {
  const uint64_t gone = before - std::min(before, after);
  return absl::StrCat(
      what, " ", before, " to ", after, " (",
      before == 0 ? "none at the start" : absl::StrCat(gone * 100 / before, "% removed"), ")");
}

void Conclude(const Shrunk& shrunk) {
  const ShrinkState& a = shrunk.first;
  const ShrinkState& b = shrunk.smallest;
  std::fprintf(stderr, "shrunk in %.0f s and %llu runs: %s, %s, %s, duration %s to %s\n",
               shrunk.seconds, static_cast<unsigned long long>(shrunk.runs),
               FromTo("faults", a.planned_count(), b.planned_count()).c_str(),
               FromTo("recorded choices", a.exception_count(), b.exception_count()).c_str(),
               FromTo("operations", a.operation_count(), b.operation_count()).c_str(),
               DurationText(a.options.duration).c_str(), DurationText(b.options.duration).c_str());
}

}  // namespace

int ShrinkMain(const GivenOptions& args, const ProgramFactory& factory, bool statements) {
  const absl::StatusOr<ShrinkArguments> arguments = Parse(args, statements);
  if (!arguments.ok()) {
    std::fprintf(stderr, "graphdb-sim: %s\n", std::string(arguments.status().message()).c_str());
    return kUsage;
  }
  WatchForStop();  // then the smallest so far is written
  const uint64_t seed = arguments->spec.arguments.seed;
  const std::optional<Shrunk> shrunk =
      ShrinkRun(arguments->spec.OptionsFor(seed), arguments->limits, factory, /*tell=*/true);
  if (!shrunk) {
    std::printf("the run does not fail within %u s of wall time\n", kShrinkRunSecondsMax);
    return kNoFailure;
  }
  const std::string text =
      ShrunkFile(*shrunk, arguments->spec.FoundAt(seed), arguments->name, arguments->out);
  if (arguments->out.empty()) {
    std::printf("%s", text.c_str());
  } else {
    std::ofstream out(arguments->out);
    out << text;
    if (!out.flush()) {
      std::fprintf(stderr, "graphdb-sim: --out '%s': expected a file that can be written\n",
                   arguments->out.c_str());
      return kUsage;
    }
  }
  Conclude(*shrunk);
  return kShrunk;
}

}  // namespace graphdb::sim
