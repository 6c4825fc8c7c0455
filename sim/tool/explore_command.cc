#include "sim/tool/explore_command.h"

#include <cstdio>
#include <fstream>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "nlohmann/json.hpp"
#include "sim/explore/feature_pairs.h"
#include "sim/explore/journal.h"
#include "sim/explore/probes.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/arguments.h"
#include "sim/tool/campaign.h"
#include "sim/tool/conditions.h"
#include "sim/tool/explore_arguments.h"
#include "sim/tool/feature_report.h"
#include "sim/tool/out_folder.h"
#include "sim/tool/replay_line.h"
#include "sim/tool/report.h"
#include "sim/tool/shrink_run.h"
#include "sim/tool/stop_signal.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

using Verdict = RunResult::Verdict;
using Json = nlohmann::json;

constexpr int kClean = 0, kFailed = 1, kUsage = 2, kUndecided = 3;
constexpr double kProgressEvery = 5;  // seconds

// What a journal is of. Where no commit tells the sources, the program's own bytes do: the
// results of one with another bug in it must not count for this one.
std::string BuildName(const std::string& commit) {
  if (commit != kUnknownCommit && !absl::EndsWith(commit, kDirtySuffix)) return commit;
  std::ifstream program("/proc/self/exe", std::ios::binary);
  std::string piece(size_t{1} << 16, '\0');
  uint32_t crc = 0;
  while (program.read(piece.data(), std::ssize(piece)) || program.gcount() > 0) {
    crc = Crc32c({piece.data(), static_cast<size_t>(program.gcount())}, crc);
  }
  return absl::StrCat(commit, ".", absl::Hex(crc, absl::kZeroPad8));
}

class Explorer {
 public:
  Explorer(const ExploreArguments& arguments, const ProgramFactory& factory, bool statements)
      : arguments_(arguments),
        factory_(factory),
        statements_(statements),
        exploration_(arguments.options),
        changed_(arguments.changed),
        started_(WallSeconds()) {}

  int Main() {
    std::string build = BuildName(arguments_.commit);
    // Only in a folder that the user named may a run of more seconds extend one of fewer.
    if (!arguments_.out_given) absl::StrAppend(&build, " seconds=", arguments_.seconds);
    const std::string head = JournalHead(arguments_.options, build, arguments_.mutant);
    if (!arguments_.out_given) OutFolder::ForgetUnlessStopped(arguments_.out, head);
    const absl::Status opened = out_.Open(arguments_.out, head);
    if (!opened.ok()) {
      std::fprintf(stderr, "graphdb-sim: %s\n", std::string(opened.message()).c_str());
      return kUsage;
    }
    if (!WriteJson()) return kUsage;
    if (changed_.has_value()) TellAims();
    WatchForStop();
    // What the journal holds is told even where no time is left.
    while (!Over() || (!StopAsked() && trials_ < out_.done().size())) {
      const Exploration::Round round = exploration_.Next();
      if (round.empty()) break;
      RunRound(round);
    }
    out_.NoteSeconds(Seconds());
    if (!arguments_.out.empty() && arguments_.shrink_s > 0) ShrinkFirstOfEachKind();
    return Conclude();
  }

 private:
  double Seconds() const { return out_.seconds_before() + WallSeconds() - started_; }
  bool Over() const {
    return StopAsked() || (arguments_.seconds != 0 && Seconds() >= arguments_.seconds);
  }

  RunOptions OptionsOf(uint64_t seed) const {
    RunOptions options = statements_ ? DrawSwarmOptions(seed) : DrawStoreOptions(seed);
    options.seed = seed;
    options.mutant = arguments_.mutant;
    return options;
  }

  // For the files made of it.
  std::string FoundAt(uint64_t seed) const {
    return absl::StrCat("seed ", seed, " at ", arguments_.commit);
  }

  RunResult Execute(uint64_t seed) const {
    SetCostlyChecks(true);
    TripwireArmed armed;
    return ExecuteRun(OptionsOf(seed), factory_, {});
  }

  // What the journal has of it is its beginning: results are written in order.
  void RunRound(const Exploration::Round& round) {
    CampaignOptions campaign;
    campaign.jobs = arguments_.jobs;
    campaign.seed_timeout_s = arguments_.seed_timeout_s;
    for (size_t i = 0; i < round.size(); ++i) {
      const auto done = out_.done().find(round[i]);
      if (done == out_.done().end()) {
        campaign.seeds.push_back(i);
        continue;
      }
      exploration_.Take(done->second.fresh);
      Count(done->second);
    }
    if (Over() && trials_ >= out_.done().size()) return;
    size_t next = 0;
    RunCampaign(
        campaign,
        [&](uint64_t i) {
          const double before = CpuSeconds();
          RunResult result = Execute(round[i]);
          result.attachment = absl::StrCat(CpuSeconds() - before, " ", SeenConditions());
          return result;
        },
        [&](const RunResult& result) {
          Report(round[campaign.seeds[next++]], result);
          return !Over();
        });
  }

  void Report(uint64_t seed, const RunResult& result) {
    JournalLine line;
    line.seed = seed;
    line.verdict = result.verdict;
    line.trace_hash = result.trace_hash;
    line.events = result.events;
    line.oracle = result.oracle;
    line.message = result.message;
    for (const auto& [probe, count] : result.cover) out_.Reach(probe);
    std::vector<std::string> pairs;
    const std::pair<std::string, std::string> cpu_and_seen = absl::StrSplit(result.attachment, ' ');
    if (changed_.has_value()) changed_->NoteRun(cpu_and_seen.second);
    if (double cpu = 0; statements_ && absl::SimpleAtod(cpu_and_seen.first, &cpu)) {
      features_.AddRun(seed, cpu);
      pairs = PairsMet(seed, result);
    }
    for (const std::string& pair : pairs) out_.Meet(pair);
    line.fresh = exploration_.Take(FeaturesOf(result, pairs));
    totals_.Add(result);
    out_.Append(line);
    Count(line);
    Progress();
  }

  void Count(const JournalLine& line) {
    ++trials_;
    events_ += line.events;
    if (line.verdict == Verdict::kOk) return;
    (line.verdict == Verdict::kViolation ? failed_ : undecided_) += 1;
    Scenario scenario;
    scenario.options = OptionsOf(line.seed);
    scenario.found = FoundAt(line.seed);
    scenario.oracle = line.oracle;
    scenario.mutant = arguments_.mutant;
    const std::string replay = TrialReplayLine(line.seed, arguments_.mutant, arguments_.commit);
    const std::string file = out_.WriteFailure(line, scenario, replay);
    failures_.push_back({{"seed", line.seed},
                         {"profile", line.seed},
                         {"verdict", line.verdict == Verdict::kViolation ? "failed" : "undecided"},
                         {"oracle", line.oracle},
                         {"message", line.message},
                         {"event", line.events},
                         {"trace", TraceHash::HexOf(line.trace_hash)},
                         {"replay", replay},
                         {"scenario", file},
                         {"shrunk", ""}});
    failed_lines_.push_back(line);
    RunResult shown;
    shown.verdict = line.verdict;
    shown.oracle = line.oracle;
    shown.message = line.message;
    std::printf("seed %llu: %sreplay: %s\n", static_cast<unsigned long long>(line.seed),
                VerdictLine(shown).c_str(), replay.c_str());
    std::fflush(stdout);
    WriteJson();
  }

  void ShrinkFirstOfEachKind() {
    std::set<std::string> kinds;
    for (size_t i = 0; i < failed_lines_.size() && !StopAsked(); ++i) {
      const JournalLine& line = failed_lines_[i];
      if (line.verdict != Verdict::kViolation) continue;
      if (!kinds.insert(SignatureOf(line.oracle, line.message)).second) continue;
      const std::string file = out_.ShrunkName(line);
      if (!std::ifstream(file).good() && !Shrink(line, file)) continue;
      failures_[i]["shrunk"] = file;
      std::printf("seed %llu: shrunk: %s\n", static_cast<unsigned long long>(line.seed),
                  file.c_str());
    }
  }

  bool Shrink(const JournalLine& line, const std::string& file) {
    const std::optional<Shrunk> shrunk = ShrinkRun(
        OptionsOf(line.seed), {arguments_.shrink_s, arguments_.jobs}, factory_, /*tell=*/false);
    if (!shrunk || StopAsked()) return false;  // who goes on gives it all its time
    std::ofstream(file) << ShrunkFile(*shrunk, FoundAt(line.seed), "", file);
    return true;
  }

  void Progress() {
    const double now = WallSeconds();
    if (now - progress_at_ < kProgressEvery) return;
    progress_at_ = now;
    out_.NoteSeconds(Seconds());
    const double rate = static_cast<double>(totals_.runs()) / (now - started_);
    std::string left = "no time limit";
    if (arguments_.seconds != 0) {
      left = absl::StrFormat("%.0f s left", arguments_.seconds - Seconds());
    } else if (arguments_.options.last_seed != ~uint64_t{0}) {
      const uint64_t all = arguments_.options.last_seed - arguments_.options.first_seed + 1;
      left = absl::StrFormat("%d trials and about %.0f s left", all - trials_,
                             static_cast<double>(all - trials_) / rate);
    }
    std::fprintf(stderr, "explore: %llu trials, %.1f/s, %llu failed, corpus %zu, %s\n",
                 static_cast<unsigned long long>(trials_), rate,
                 static_cast<unsigned long long>(failed_), exploration_.novel_runs(), left.c_str());
  }

  // False, with a complaint, where it can't be written.
  bool WriteJson() {
    if (arguments_.json.empty()) return true;
    const Json report = {{"failures", failures_},
                         {"totals",
                          {{"seeds", trials_},
                           {"uniform", trials_},
                           {"failed", failed_},
                           {"undecided", undecided_},
                           {"events", events_},
                           {"wall_seconds", Seconds()},
                           {"cpu_seconds", CpuSeconds()},
                           {"corpus", exploration_.novel_runs()},
                           {"features", exploration_.features_seen()}}},
                         {"probes_never_hit", NeverHit(KnownProbes(), out_.probes())},
                         {"pairs_met", out_.pairs()},
                         {"pairs_never_met", features_.PairsNeverMet()},
                         {"changes_unreached", ChangesUnreached()},
                         {"stopped", !complete_}};
    std::ofstream file(arguments_.json);
    file << report.dump(2, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace) << "\n";
    if (file.flush()) return true;
    std::fprintf(stderr, "graphdb-sim: --json '%s': expected a file that can be written\n",
                 arguments_.json.c_str());
    return false;
  }

  void TellProbes() {
    const std::vector<std::string> never = NeverHit(KnownProbes(), out_.probes());
    std::printf("probes never hit: %zu of %zu%s%s\n", never.size(),
                never.size() + out_.probes().size(), never.empty() ? "" : ": ",
                absl::StrJoin(never, " ").c_str());
    const std::vector<std::string> after_all = HitAfterAll(KnownProbes(), out_.probes());
    if (after_all.empty()) return;
    std::printf("probes hit that sim/explore/probes.txt lists as unreachable: %s\n",
                absl::StrJoin(after_all, " ").c_str());
  }

  void TellAims() const {
    const FeatureWeights& aims = arguments_.options.aims_at;
    const auto name = [](std::string* out, const auto& aim) { *out += aim.first; };
    std::printf("changed functions in core: %zu; features: %s\n", changed_->scopes(),
                aims.empty() ? "all" : absl::StrJoin(aims, " ", name).c_str());
    std::fflush(stdout);
  }

  std::vector<std::string> ChangesUnreached() const {
    if (!changed_.has_value()) return {};
    return changed_->Unreached(ReachTable::BuiltIn());
  }

  void TellChanges() const {
    const std::vector<std::string> unreached = ChangesUnreached();
    std::printf("changed code that no run reached: %zu\n", unreached.size());
    for (const std::string& line : unreached) std::printf("  %s\n", line.c_str());
    const std::vector<std::string> unobserved = changed_->UnobservedFiles();
    if (unobserved.empty()) return;
    std::printf("changed files that this build does not observe%s: %s\n",
                ConditionRecords().empty() ? " (tools/dev sim builds one that does)" : "",
                absl::StrJoin(unobserved, " ").c_str());
  }

  int Conclude() {
    complete_ = !StopAsked();
    const bool written = WriteJson();
    if (complete_ && written) out_.NoteFinished();
    std::printf(
        "%s",
        totals_.Summary(WallSeconds() - started_, CpuSeconds(), PeakMemoryKb(), arguments_.jobs)
            .c_str());
    if (changed_.has_value()) {
      TellChanges();  // Most features and probes are left out on purpose.
    } else {
      if (statements_) std::printf("%s", features_.Text().c_str());
      TellProbes();
    }
    if (StopAsked()) {
      std::printf("stopped after %llu trials%s\n", static_cast<unsigned long long>(trials_),
                  arguments_.out.empty() ? "" : "; run the same command to resume");
    }
    if (failed_ > 0) return kFailed;
    if (!written) return kUsage;
    return undecided_ > 0 ? kUndecided : kClean;
  }

  const ExploreArguments& arguments_;
  const ProgramFactory& factory_;
  const bool statements_;
  Exploration exploration_;
  std::optional<ChangedCode> changed_;
  OutFolder out_;
  FeatureReport features_{out_.pairs()};
  Totals totals_;  // of the trials of this process
  Json failures_ = Json::array();
  std::vector<JournalLine> failed_lines_;  // of failures_, in its order
  const double started_;
  bool complete_ = false;
  double progress_at_ = 0;
  uint64_t trials_ = 0;
  uint64_t failed_ = 0;
  uint64_t undecided_ = 0;
  uint64_t events_ = 0;
};

}  // namespace

std::string TrialReplayLine(uint64_t seed, const std::string& mutant, const std::string& commit) {
  return absl::StrCat(ReplayProgram(), " run --swarm --seed ", seed,
                      mutant.empty() ? "" : absl::StrCat(" --mutate=", mutant),
                      ReplayCommitOption(commit));
}

int ExploreMain(const GivenOptions& args, const ProgramFactory& factory, bool statements) {
  absl::StatusOr<ExploreArguments> arguments = ParseExploreArguments(args);
  if (!arguments.ok()) {
    std::fprintf(stderr, "graphdb-sim: %s\n", std::string(arguments.status().message()).c_str());
    return kUsage;
  }
  arguments->commit = CommitOr(arguments->commit);
  if (arguments->jobs == 0) arguments->jobs = Cores();
  if (!statements) arguments->options.seeks_pairs_after.reset();
  return Explorer(*arguments, factory, statements).Main();
}

}  // namespace graphdb::sim
