#include "sim/tool/bisect_command.h"

#include <signal.h>  // LINT-OK(include): a future ends with its parent
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>  // LINT-OK(include): forks the world

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "sim/explain/recording.h"
#include "sim/explain/story.h"
#include "sim/run/run.h"
#include "sim/tool/hang_watch.h"
#include "sim/tool/memory_limit.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/report.h"
#include "sim/tool/run_apart.h"
#include "sim/tool/run_spec.h"

namespace graphdb::sim {
namespace {

constexpr int kFound = 0, kNoFailure = 1, kUsage = 2, kNoMoment = 3;
constexpr uint32_t kPasses = 2;
constexpr size_t kMarksShown = 30;

struct BisectArguments {
  RunSpec spec;
  uint32_t moments = 12;
  uint32_t futures = 16;
};

absl::StatusOr<BisectArguments> Parse(const GivenOptions& args, bool statements) {
  BisectArguments bisect;
  GRAPHDB_ASSIGN_OR_RETURN(
      const GivenOptions rest,
      TakeOptions(args, {"--moments", "--futures"},
                  [&](const std::string& option, const std::string& value) {
                    uint32_t* const number =
                        option == "--moments" ? &bisect.moments : &bisect.futures;
                    return absl::SimpleAtoi(value, number) && *number >= 2 && *number <= 1000
                               ? absl::OkStatus()
                               : Expected(option, value, "a number from 2 to 1000");
                  }));
  GRAPHDB_ASSIGN_OR_RETURN(bisect.spec, LoadWholeRun("bisect", rest, statements));
  if (bisect.spec.OptionsFor(bisect.spec.arguments.seed).migration) {
    return absl::InvalidArgumentError("bisect does not support migration runs; use shrink");
  }
  return bisect;
}

// The futures of one run, as processes: forked at its moments, and counted as they end.
class Futures {
 public:
  // `oracle`: by which the run itself fails.
  Futures(const BisectArguments& arguments, std::vector<Moment> moments, std::string oracle)
      : arguments_(arguments), moments_(std::move(moments)), oracle_(std::move(oracle)) {}

  void AfterEvent(EventLoop& loop) {
    while (!in_future_ && next_ < moments_.size() &&
           loop.events_dispatched() >= std::max<uint64_t>(moments_[next_].event, 1)) {
      Fork(loop, next_++);
    }
  }

  // When the run is over; a future ends here. For each moment, how many failed.
  Notes Conclude(const RunResult& result) {
    if (in_future_) _exit(result.oracle == oracle_ ? kFailedAlike : 0);
    // At the end of the run nothing can be otherwise any more.
    for (; next_ < moments_.size(); ++next_) moments_[next_].failed = arguments_.futures;
    while (!children_.empty()) Reap();
    Notes counts;
    for (const Moment& moment : moments_) counts.push_back(absl::StrCat(moment.failed));
    return counts;
  }

 private:
  static constexpr int kFailedAlike = 10;

  void Fork(EventLoop& loop, size_t moment) {
    std::fflush(nullptr);
    for (uint32_t future = 1; future <= arguments_.futures; ++future) {
      if (children_.size() >= arguments_.spec.arguments.jobs) Reap();
      const pid_t pid = fork();  // LINT-OK(thread): a world of its own
      GRAPHDB_CHECK(pid >= 0) << "fork: errno " << errno;
      if (pid == 0) return BecomeFuture(loop, future);
      children_[pid] = moment;
    }
  }

  // Its exit status is all that it says: the worker's parent hears of the run itself alone.
  void BecomeFuture(EventLoop& loop, uint32_t future) {
    in_future_ = true;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(STDERR_FILENO);
    SetCheckContext(nullptr);
    WatchForHangs();
    LimitMemory(kRunMemoryMbMax, [] { _exit(0); });
    loop.TurnAside(future * 0x9e3779b97f4a7c15u);
  }

  void Reap() {
    int status = 0;
    const auto child = children_.find(wait(&status));
    if (child == children_.end()) return;
    const bool alike =
        WIFSIGNALED(status) ? oracle_ == "check" : WEXITSTATUS(status) == kFailedAlike;
    if (alike) ++moments_[child->second].failed;
    children_.erase(child);
  }

  const BisectArguments& arguments_;
  std::vector<Moment> moments_;
  const std::string oracle_;
  size_t next_ = 0;  // of the moments
  bool in_future_ = false;
  std::map<pid_t, size_t> children_;  // and their moments
};

// Marks and operations between two times.
Notes WhatHappened(const Recording& recording, Duration begin, Duration end) {
  Notes lines = {absl::StrCat("from ", FormatTime(begin), " to ", FormatTime(end), ":")};
  for (const RecordedMark& mark : recording.marks()) {
    if (mark.at < begin || mark.at > end) continue;
    lines.push_back(absl::StrFormat("%12s %s", FormatTime(mark.at), DescribeMark(mark)));
  }
  for (const RecordedOp& op : recording.ops()) {
    if (op.invoked > end || (op.done && op.completed < begin)) continue;
    lines.push_back(
        absl::StrFormat("%12s %s %.120s", FormatTime(op.invoked), ActorName(op.client), op.text));
  }
  lines.resize(std::min(lines.size(), 1 + kMarksShown));
  return lines;
}

class Bisection {
 public:
  Bisection(const BisectArguments& arguments, const ProgramFactory& factory)
      : arguments_(arguments),
        factory_(factory),
        options_(arguments.spec.OptionsFor(arguments.spec.arguments.seed)) {}

  int Main() {
    base_ = RunApart(options_, factory_, {}, nullptr).result;
    std::printf("%s", VerdictLine(base_).c_str());
    if (base_.verdict != RunResult::Verdict::kViolation) {
      std::printf("the run does not fail, so there is nothing to bisect\n");
      return kNoFailure;
    }
    if (base_.events < 2) {
      std::printf("cannot bisect: the run died at its start or before it reported its events\n");
      return kNoMoment;
    }
    uint64_t from = 0;
    uint64_t to = base_.events;
    uint32_t passes = 0;
    while (passes < kPasses && to - from > 1 && Narrow(&from, &to)) ++passes;
    if (passes == 0) {
      std::printf(
          "no moment stands out: the failure does not depend on timing; use shrink instead\n");
      return kNoMoment;
    }
    Tell(from, to);
    return kFound;
  }

 private:
  // False where the share of failures rises nowhere between the two events.
  bool Narrow(uint64_t* from, uint64_t* to) const {
    const std::vector<Moment> moments = TryMoments(Spread(*from, *to));
    for (const Moment& moment : moments) {
      absl::PrintF("event %7d: %2d of %d futures fail\n", moment.event, moment.failed,
                   arguments_.futures);
    }
    const std::optional<size_t> split = LikelySplit(moments);
    if (!split) return false;
    *from = moments[*split - 1].event;
    *to = moments[*split].event;
    absl::PrintF("the failure became likely between events %d and %d\n\n", *from, *to);
    std::fflush(stdout);
    return true;
  }

  std::vector<Moment> Spread(uint64_t from, uint64_t to) const {
    std::vector<Moment> moments;
    for (uint32_t i = 0; i < arguments_.moments; ++i) {
      const uint64_t event = from + (to - from) * i / (arguments_.moments - 1);
      if (moments.empty() || event > moments.back().event) moments.push_back({event});
    }
    return moments;
  }

  // One run passes all moments; at each it forks the futures.
  std::vector<Moment> TryMoments(std::vector<Moment> moments) const {
    Futures futures(arguments_, moments, base_.oracle);
    RunTrace trace;
    trace.after_event = [&futures](EventLoop& loop) { futures.AfterEvent(loop); };
    const Notes counts =
        RunApart(options_, factory_, std::move(trace), [&](const RunResult& result) {
          return futures.Conclude(result);
        }).notes;
    GRAPHDB_CHECK_EQ(counts.size(), moments.size())
        << "the run ended differently when it was repeated";
    for (size_t i = 0; i < moments.size(); ++i) {
      GRAPHDB_CHECK(absl::SimpleAtoi(counts[i], &moments[i].failed));
    }
    return moments;
  }

  // What the run did between the two moments.
  void Tell(uint64_t from, uint64_t to) const {
    Recording recording;
    Duration begin;
    Duration end;
    RunTrace trace;
    trace.recorder = &recording;
    trace.after_event = [&](EventLoop& loop) {
      if (loop.events_dispatched() <= from) begin = loop.now();
      if (loop.events_dispatched() <= to) end = loop.now();
    };
    const Apart apart =
        RunApart(options_, factory_, std::move(trace), [&](const RunResult& result) {
          return WhatHappened(recording, begin, to == result.events ? result.virtual_time : end);
        });
    for (const std::string& line : apart.notes) std::printf("%s\n", line.c_str());
  }

  const BisectArguments& arguments_;
  const ProgramFactory& factory_;
  const RunOptions options_;
  RunResult base_;
};

}  // namespace

std::optional<size_t> LikelySplit(const std::vector<Moment>& moments) {
  int64_t all = 0;
  for (const Moment& moment : moments) all += moment.failed;
  std::optional<size_t> best;
  int64_t best_gain = 0;
  int64_t before = 0;
  const auto count = static_cast<int64_t>(moments.size());
  for (size_t i = 1; i < moments.size(); ++i) {
    before += moments[i - 1].failed;
    const auto n = static_cast<int64_t>(i);
    // (mean after - mean before)^2 n (count - n), in whole numbers: times count^2.
    const int64_t rise = (all - before) * n - before * (count - n);
    if (rise <= 0) continue;
    const int64_t gain = rise * rise * 1'000 / (n * (count - n));
    // Of equal ones the later: nearer to the failure there is less to look at.
    if (gain < best_gain) continue;
    best = i;
    best_gain = gain;
  }
  return best;
}

int BisectMain(const GivenOptions& args, const ProgramFactory& factory, bool statements) {
  const absl::StatusOr<BisectArguments> arguments = Parse(args, statements);
  if (!arguments.ok()) {
    std::fprintf(stderr, "graphdb-sim: %s\n", std::string(arguments.status().message()).c_str());
    return kUsage;
  }
  return Bisection(*arguments, factory).Main();
}

}  // namespace graphdb::sim
