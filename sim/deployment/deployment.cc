#include "sim/deployment/deployment.h"

#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/shard/index/build.h"
#include "core/storage/element_keys.h"
#include "sim/model/committed_state.h"
#include "sim/oracles/collect_watch.h"
#include "sim/oracles/engine_equality.h"
#include "sim/oracles/former_keys.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/intents.h"
#include "sim/oracles/quiet_engine.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

constexpr Duration kPoll = Duration::Milliseconds(20);
// The transfer of a shard waits for a silent receiver for a minute, on a clock that may be slow.
constexpr Duration kSnapshotIdleMax = Duration::Seconds(90);

ActorId AsSource(ActorId actor) {
  return IsNodeActor(actor) ? SourceActor(NodeOf(actor).value()) : actor;
}

}  // namespace

void Deployment::SourceRecorder::On(const TraceEvent& event) {
  TraceEvent renamed = event;
  renamed.actor = AsSource(event.actor);
  renamed.peer = AsSource(event.peer);
  renamed.group = SourceGroup(event.group);
  std::string text;
  if (event.kind == TraceEvent::Kind::kFault) {
    text = absl::StrCat(event.text, " (source)");
    renamed.text = text;
  }
  joined_->SwitchTo(1);
  joined_->On(renamed);
  joined_->SwitchTo(0);
}

Deployment::Deployment(uint64_t seed, std::optional<Setup> source, Setup cluster, RunTrace trace)
    : seed_(seed),
      trace_(source ? JoinTrace(std::move(trace)) : std::move(trace)),
      source_trace_(TraceOfSource()),
      cluster_(cluster.options, Replaceable(Side::kCluster, std::move(cluster.factory)), trace_) {
  if (source) {
    source_.emplace(source->options, Replaceable(Side::kSource, std::move(source->factory)),
                    source_trace_, &outside().loop());
    source_->world().trace().NameNodesAsSource();
    // Each database reports the faults of the other and of the network between them.
    for (const Side side : kBothSides) world(side).incidents().NoteDisturbance();
  }
  cluster_.Activate(this);
}

ProgramFactory Deployment::Replaceable(Side side, ProgramFactory factory) {
  SetPrograms(side, std::move(factory));
  return [this, side](const ProgramOptions& options, env::Env& env) {
    std::unique_ptr<Program> program = programs_[side](options, env);
    if (!source_ && !program->FormsCluster()) forms_cluster_ = false;
    return program;
  };
}

void Deployment::NoteWritten(Side side, const env::KvBatch& batch, bool follows) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut) continue;
    if ((!follows && IsVersionKey(op.key)) ||
        storage::TagOfKey(op.key) == storage::Tag::kUniqueKey) {
      written_[side].emplace(op.key, op.value);
    }
  }
}

RunTrace Deployment::JoinTrace(RunTrace trace) {
  if (trace.recorder != nullptr) trace.recorder = &joined_.emplace(*trace.recorder);
  return trace;
}

RunTrace Deployment::TraceOfSource() {
  RunTrace trace;
  trace.detail = trace_.detail;
  if (joined_.has_value()) trace.recorder = &source_recorder_;
  if (trace_.sink) trace.sink = [this](absl::string_view line) { trace_.sink(line); };
  if (trace_.after_event) trace.after_event = [this](EventLoop& ran) { trace_.after_event(ran); };
  if (trace_.stop) trace.stop = [this](Duration time) { return trace_.stop(time); };
  return trace;
}

void Deployment::EndFaults() {
  if (!std::exchange(faults_on_, false)) return;
  for (const Side side : sides()) {
    if (world(side).faults_on()) world(side).EndFaults();
  }
}

bool Deployment::Form() {
  for (const Side side : sides()) world(side).StartAll();
  const auto formed = [this](Side side) {
    return observer(side).versions().Switched() &&
           observer(side).Settled([](NodeId) { return true; });
  };
  return Poll("both sides to form", [&] { return absl::c_all_of(sides(), formed); });
}

bool Deployment::CheckReplicas(Side side) {
  Observer& watch = observer(side);
  const auto all = [](NodeId) { return true; };
  const auto settled = [&] {
    return !watch.AnyUnresolved(all) && watch.Settled(all) && !HasPendingWork(side);
  };
  return Poll(absl::StrCat("the replicas of ", SideName(side), " to settle"), settled) &&
         CheckEngines(side);
}

bool Deployment::Counts(Side side, NodeId node) {
  return !world(side).Faulty(node) && !observer(side).recovery().OutOfReach(node);
}

const env::KvReader* Deployment::FinalEngine(Side side) {
  for (uint32_t n = 0; n < world(side).options().nodes; ++n) {
    if (Counts(side, NodeId(n))) return world(side).engine(NodeId(n));
  }
  return nullptr;
}

bool Deployment::HasPendingWork(Side side) {
  const env::KvReader* const engine = forms_cluster_ ? FinalEngine(side) : nullptr;
  for (uint32_t n = 0; engine != nullptr && n < world(side).options().shards; ++n) {
    const v1::ShardStateRecord state = StoredState(*engine, ShardId(static_cast<uint16_t>(n)));
    if (shard::NextPart(state.indexes()).has_value()) return true;
  }
  for (uint32_t n = 0; engine != nullptr && n < world(side).options().nodes; ++n) {
    if (!Counts(side, NodeId(n)) || !CheckKeyFilters(world(side), NodeId(n))) continue;
    const Duration since = filters_awaited_since_.emplace(side, loop().now()).first->second;
    return loop().now() - since < Duration::Seconds(5);
  }
  filters_awaited_since_.erase(side);
  return false;
}

bool Deployment::CheckSnapshotsAreUsed(Side side) {
  const Duration since = now();
  const World& nodes = world(side);
  for (uint32_t n = 0; forms_cluster_ && n < nodes.options().nodes; ++n) {
    const NodeId node(n);
    const auto has_no_idle_one = [&] {
      if (!Counts(side, node) || nodes.engine(node) == nullptr) return true;
      const std::optional<Duration> last_use = QuietEngine(nodes, node).IdlestSnapshot();
      return !last_use.has_value() || *last_use > since;
    };
    if (has_no_idle_one() || WaitFor(kSnapshotIdleMax, has_no_idle_one) != Waited::kTooLong)
      continue;
    return Check(side,
                 Mismatch("leaks", NodeName(node) + ": a snapshot of the engine",
                          "that it is read or released",
                          "neither within " + DurationText(kSnapshotIdleMax), {.nodes = {node}}));
  }
  return !ended();
}

bool Deployment::CheckEngines(Side side) {
  World& nodes = world(side);
  const RunOptions& options = nodes.options();
  if (!Check(side, observer(side).CompareLogs())) return false;
  std::optional<NodeId> first;
  for (uint32_t n = 0; n < options.nodes; ++n) {
    if (!Counts(side, NodeId(n))) continue;
    if (first && !Check(side, CompareEngines(nodes, *first, NodeId(n)))) return false;
    if (forms_cluster_ && !Check(side, CheckKeyFilters(nodes, NodeId(n)))) return false;
    first = first.value_or(NodeId(n));
  }
  if (!first) return true;
  const env::KvReader& engine = *nodes.engine(*first);
  nodes.loop().FoldIntoTrace("final.state", DigestOf(engine));
  if (!Check(side, CheckIntents(engine, options.shards))) return false;
  if (!forms_cluster_) return true;
  const uint64_t versions = options.versions_max == 0 ? 0 : CountVersions(engine);
  return Check(side, CheckCollectDue(engine, options.shards)) &&
         Check(side, stepper(side).derived().CheckAll()) &&
         Check(side, CheckIndexes(engine, options.shards)) &&
         (versions <= options.versions_max ||
          Fail(Violation{"collection",
                         absl::StrCat("an engine holds ", versions, " versions, versions-max is ",
                                      options.versions_max),
                         WithValues(AtMost(options.versions_max), versions)}));
}

bool Deployment::EndsUnrecoverable() {
  if (source_) return false;
  const std::optional<Excuse> excuse = cluster_.observer().recovery().OfGroups();
  if (!excuse) return false;
  cluster_.result().excused.emplace(WhyNotName(excuse->why), 1);
  cluster_.result().unrecoverable = excuse->text;
  Check(Side::kCluster, cluster_.observer().CompareLogs());
  return true;
}

bool Deployment::Await(absl::string_view goal, Duration limit, absl::FunctionRef<bool()> condition,
                       const std::function<std::string()>& detail) {
  const Waited waited = WaitFor(limit, condition);
  if (waited != Waited::kTooLong) return waited == Waited::kMet;
  return !EndsUnrecoverable() &&
         FailToProgress(absl::StrCat("the cluster has not ", goal, " within ", DurationText(limit),
                                     detail ? detail() : ""),
                        absl::StrCat("the cluster has ", goal),
                        "a timeout after " + DurationText(limit));
}

RunResult Deployment::SoFar() {
  cluster_.Collect();
  RunResult result = cluster_.result();
  result.seed = seed_;
  result.leader_changes = cluster_.observer().leaders_seen();
  if (source_) {
    source_->Collect();
    const RunResult& other = source_->result();
    for (const auto& [kind, count] : other.faults) result.faults[kind] += count;
    result.self_halts += other.self_halts;
    absl::c_copy(other.constellations, std::back_inserter(result.constellations));
    result.commits_observed += other.commits_observed;
    result.leader_changes += source_->observer().leaders_seen();
  }
  if (collect_) collect_(&result);
  if (!verdict_.has_value()) return result;
  result.verdict = verdict_->verdict;
  result.oracle = verdict_->oracle;
  result.message = verdict_->message;
  result.clue = verdict_->clue;
  return result;
}

bool Deployment::TakeVerdict(Side side) {
  if (ended()) return false;
  verdict_ = stepper(side).result();
  if (side == Side::kCluster) return false;
  verdict_->message = "on the source: " + verdict_->message;
  verdict_->clue.nodes.clear();
  verdict_->clue.halted_at.reset();
  for (ShardId& group : verdict_->clue.groups) group = SourceGroup(group);
  return false;
}

bool Deployment::Check(Side side, const MaybeViolation& violation) {
  if (ended() || !violation) return !ended();
  stepper(side).Fail(*violation);
  return TakeVerdict(side);
}

bool Deployment::Fail(const Violation& violation) { return Check(Side::kCluster, violation); }

bool Deployment::Fail(absl::string_view oracle, absl::string_view message) {
  return Fail(Violation{std::string(oracle), std::string(message)});
}

bool Deployment::FailToProgress(absl::string_view message, absl::string_view expected,
                                absl::string_view observed) {
  const std::string source =
      source_ ? absl::StrCat("\n    on the source:", source_->observer().Describe(),
                             "\n    on the cluster:")
              : "";
  return Fail(Violation{"liveness", absl::StrCat(message, source, cluster_.observer().Describe()),
                        WithValues(expected, observed)});
}

bool Deployment::Step() {
  if (ended()) return false;
  const bool of_source = source_ && outside().loop().NextLoop() == &source_->world().loop();
  const Side side = of_source ? Side::kSource : Side::kCluster;
  Stepper* const next = &stepper(side);
  if (std::exchange(active_, next) != next) next->Activate(this);
  return next->Step() ? !ended() : TakeVerdict(side);
}

void Deployment::After(Duration delay, const char* kind, EventLoop::Callback action) {
  EventLoop& events = outside().loop();
  events.After(delay, events.LifeOf(kWorldActor), kind, std::move(action));
}

bool Deployment::StepFor(Duration time) {
  const Duration end = now() + time;
  Duration due;
  while (outside().loop().NextDue(&due) && due <= end) {
    if (!Step()) return false;
  }
  return !ended();
}

Deployment::Waited Deployment::WaitFor(Duration limit, absl::FunctionRef<bool()> condition) {
  constexpr Duration kPeriod = Duration::Milliseconds(50);
  const Duration end = now() + limit;
  for (Duration next_poll = now(); !ended(); Step()) {
    Duration due;
    if (now() >= next_poll || !outside().loop().NextDue(&due)) {
      if (condition()) return Waited::kMet;
      next_poll = now() + kPeriod;
    }
    if (now() > end) return Waited::kTooLong;
  }
  return Waited::kEnded;
}

bool Deployment::For(Duration time) {
  const Duration end = now() + time;
  After(time, "stage.wait", [] {});
  while (now() < end) {
    if (!Step()) return false;
  }
  return !ended();
}

bool Deployment::Until(absl::string_view what, absl::FunctionRef<bool()> condition) {
  const Duration end = now() + kLimit;
  while (!ended() && !condition()) {
    if (now() > end) {
      return FailToProgress(
          absl::StrCat("timed out after ", DurationText(kLimit), " waiting for ", what));
    }
    Step();
  }
  return !ended();
}

bool Deployment::Poll(absl::string_view what, absl::FunctionRef<bool()> condition) {
  Duration next;
  return Until(what, [&] {
    if (now() < next) return false;
    next = now() + kPoll;
    return condition();
  });
}

void Deployment::SayStep(absl::string_view text) {
  if (outside().trace().enabled()) SayFault(absl::StrCat("operator: ", text));
}

void Deployment::SayFault(absl::string_view text) {
  if (!outside().trace().enabled()) return;
  outside().trace().Line(env::LogLevel::kInfo, kWorldActor, "plan", text);
  outside().Record(TraceEvent::Kind::kFault, kWorldActor, 0, text);
}

}  // namespace graphdb::sim
