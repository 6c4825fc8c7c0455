// Deployment: the machines of a run. It has a cluster and, for a migration, a source. Both run at
// the same time on one event queue, each under its own stepper and therefore under every oracle.
// Clients, proxies and the operator are actors of the cluster's world.
//
// Invariants:
//   1. A call that returns false has ended the run, and the first verdict is kept.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/deployment/joined_recorder.h"
#include "sim/deployment/run_result.h"
#include "sim/deployment/stepper.h"

namespace graphdb::sim {

enum class Side : uint8_t { kSource, kCluster };
inline constexpr Side kBothSides[] = {Side::kSource, Side::kCluster};
inline Side OtherSide(Side side) { return side == Side::kSource ? Side::kCluster : Side::kSource; }
inline const char* SideName(Side side) {
  return side == Side::kSource ? "the source" : "the cluster";
}

class Deployment final : public PresentRun {
 public:
  struct Setup {
    RunOptions options;
    ProgramFactory factory;
  };
  // Without faults, nothing may take longer.
  static constexpr Duration kLimit = Duration::Seconds(60);

  enum class Waited : uint8_t { kMet, kTooLong, kEnded };

  Deployment(uint64_t seed, std::optional<Setup> source, Setup cluster, RunTrace trace);

  // Replaces the factory of the programs that start from now on.
  void SetPrograms(Side side, ProgramFactory factory) { programs_[side] = std::move(factory); }
  // The side that takes the application's writes.
  Side primary() const { return primary_; }
  void set_primary(Side side) { primary_ = side; }
  // In a migration: the versions that the side has committed itself, as opposed to copies.
  CollectWatch::Versions& written(Side side) { return written_[side]; }
  // The timestamps of the wrong versions of nodes that were planted on a follower.
  std::vector<Timestamp>& planted_nodes() { return planted_nodes_; }
  // A side that `follows` commits only unique keys.
  void NoteWritten(Side side, const env::KvBatch& batch, bool follows = false);
  // Whether the last event was one of this node.
  bool JustRan(Side side, NodeId node) {
    return active_ == &stepper(side) && loop().last_ran() == NodeActor(node);
  }

  bool has_source() const { return source_.has_value(); }
  // Those that exist.
  absl::Span<const Side> sides() const {
    return absl::MakeSpan(kBothSides).last(has_source() ? 2 : 1);
  }
  Stepper& stepper(Side side) { return side == Side::kSource ? source_.value() : cluster_; }
  RunTrace& trace() { return trace_; }
  World& world(Side side) { return stepper(side).world(); }
  Observer& observer(Side side) { return stepper(side).observer(); }
  // The world of the clients, the proxies and the operator.
  World& outside() { return cluster_.world(); }
  Duration now() { return outside().now(); }
  bool faults_on() const { return faults_on_; }
  void EndFaults();
  // Starts all nodes, and steps until both sides have the newest cluster version.
  bool Form();
  // Steps until the replicas have settled, and checks their logs and engines.
  bool CheckReplicas(Side side);
  // The same for replicas that have settled and have no pending work. It skips the nodes that do
  // not count.
  bool CheckEngines(Side side);
  // Steps until each open snapshot of an engine has been read again or released. A forgotten one
  // would keep compaction from removing anything that it can see.
  bool CheckSnapshotsAreUsed(Side side);
  // Whether a build has an open part, which holds collection back, or a node has yet to renew the
  // filters of its engine. The latter counts only for a few ticks.
  bool HasPendingWork(Side side);
  // Whether the node must equal the others in the end. A lasting fault excuses it.
  bool Counts(Side side, NodeId node);
  // The engine of the first node that counts, or null.
  const env::KvReader* FinalEngine(Side side);
  // Whether lasting faults keep the cluster from continuing. The run then ends without a failure.
  bool EndsUnrecoverable();
  // False for toy programs. It is known once a node has been started.
  bool forms_cluster() const { return forms_cluster_; }

  uint64_t seed() const override { return seed_; }
  EventLoop& loop() override { return active_->world().loop(); }
  std::optional<uint64_t> event_under_way() const override { return active_->event_under_way(); }
  // The verdict, and the counters of both worlds together.
  RunResult SoFar() override;
  // `collect` adds the counters of clients and procedures to each such result.
  void SetCollector(std::function<void(RunResult*)> collect) { collect_ = std::move(collect); }

  bool ended() const { return verdict_.has_value(); }
  // These may also be called during an event.
  bool Fail(const Violation& violation);
  bool Fail(absl::string_view oracle, absl::string_view message);
  // True if there is no violation. The violation's nodes and groups are those of `side`.
  bool Check(Side side, const MaybeViolation& violation);
  // A failure of liveness, with the state of both sides. `expected` is the awaited event, and
  // `observed` is what happened instead.
  bool FailToProgress(absl::string_view message, absl::string_view expected = "the step ends",
                      absl::string_view observed = "a timeout");

  bool Step();
  // Dispatches the events that are due within `time`. The clock stops at the last of them.
  bool StepFor(Duration time);
  // Lets exactly this time pass.
  bool For(Duration time);
  // Polls the condition. Unlike Poll, it leaves the verdict on a timeout to the caller.
  Waited WaitFor(Duration limit, absl::FunctionRef<bool()> condition);
  // Polls until the cluster has reached `goal`. A timeout is a failure of liveness, with `detail`
  // in its message, unless the cluster is unrecoverable.
  bool Await(absl::string_view goal, Duration limit, absl::FunctionRef<bool()> condition,
             const std::function<std::string()>& detail = nullptr);
  // Steps until the condition holds, which is evaluated after every event.
  bool Until(absl::string_view what, absl::FunctionRef<bool()> condition);
  // The same for a condition that is costly.
  bool Poll(absl::string_view what, absl::FunctionRef<bool()> condition);
  // Runs `action` after `delay` as an event of the world itself.
  void After(Duration delay, const char* kind, EventLoop::Callback action);

  // Announces a phase, which a timeline shows as a band.
  void SayPhase(absl::string_view phase) { cluster_.Say(phase); }
  // Lines of the trace, which a recording shows among the faults.
  void SayFault(absl::string_view text);
  void SayStep(absl::string_view text);  // of the operator

 private:
  // Gives the source's nodes and groups their own numbers in the recording.
  class SourceRecorder final : public Recorder {
   public:
    explicit SourceRecorder(std::optional<JoinedRecorder>& joined) : joined_(joined) {}
    void On(const TraceEvent& event) override;

   private:
    std::optional<JoinedRecorder>& joined_;
  };

  ProgramFactory Replaceable(Side side, ProgramFactory factory);
  RunTrace JoinTrace(RunTrace trace);
  RunTrace TraceOfSource();
  bool TakeVerdict(Side side);

  const uint64_t seed_;
  std::map<Side, ProgramFactory> programs_;
  std::map<Side, CollectWatch::Versions> written_;
  std::vector<Timestamp> planted_nodes_;
  Side primary_ = Side::kCluster;
  bool forms_cluster_ = true;
  std::optional<JoinedRecorder> joined_;
  SourceRecorder source_recorder_{joined_};
  RunTrace trace_;
  RunTrace source_trace_;
  Stepper cluster_;
  std::optional<Stepper> source_;
  Stepper* active_ = &cluster_;
  std::optional<RunResult> verdict_;
  std::function<void(RunResult*)> collect_;
  bool faults_on_ = true;
  std::map<Side, Duration> filters_awaited_since_;
};

}  // namespace graphdb::sim
