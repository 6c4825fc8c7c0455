#include "core/cluster/loops/gateways.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/loops/call_relay.h"
#include "core/cluster/statement/forwarded_writes.h"
#include "core/cluster/statement/registry.h"

namespace graphdb::cluster {
namespace {

using loops::GatewayLoop;

template <typename Value>
Task<std::vector<Value>> AwaitAll(std::vector<Completion<Value>> answers) {
  std::vector<Value> values;
  values.reserve(answers.size());
  for (Completion<Value>& answer : answers) values.push_back(co_await answer);
  co_return values;
}

}  // namespace

Gateways::Gateways(const NodeOptions& options, env::Env& env, Router& router)
    : options_(options), env_(env), router_(router) {}

void Gateways::Attach(const control::Context& cluster, Hooks hooks) {
  cluster_ = &cluster;
  admission_ = std::move(hooks.admission);
  own_.Attach(services_.cluster.emplace(cluster, own_.transactions(), hooks.make_schema_commands));
  own_.transactions().SetMakeWay(hooks.make_way);
  calls_ = {std::move(hooks.explain_redirect), std::move(hooks.make_way), [this] { Refresh(); }};
  for (env::LoopId id(1); id.value() < loop_.count(); id = id.Next()) {
    auto state = std::make_unique<GatewayLoop>(options_, statement::HostLoop::Of(env_, id), router_,
                                               services_, calls_);
    const env::LoopRef<GatewayLoop> ref(*state, id, env::kNodeLoop, *env_.loops);
    others_.push_back({std::move(state), ref});
  }
}

template <typename Function>
auto Gateways::AskAll(const char* kind, Function function) {
  using Value = std::invoke_result_t<Function&, Gateway&>;
  std::vector<Completion<Value>> answers = {env::LoopRef(own_).Call(kind, function)};
  for (const OtherLoop& other : others_) {
    answers.push_back(
        other.ref.Call(kind, [function](GatewayLoop& loop) { return function(loop.gateway()); }));
  }
  return AwaitAll(std::move(answers));
}

void Gateways::Publish(bool with_facts) {
  const v1::MetaStateView& meta = cluster_->host.Meta();
  const Admission admission = admission_();
  const uint64_t schema_revision = meta.schema().revision();
  if (with_facts) {
    view_.facts = std::make_shared<const statement::NodeFacts>(services_.Facts());
    facts_revision_ = schema_revision;
  }
  const bool has_facts = view_.facts != nullptr && facts_revision_ == schema_revision;
  const loops::NodeView::State state{.is_open = admission.admits_all && has_facts,
                                     .knows_users = admission.knows_users,
                                     .users_revision = meta.users().revision(),
                                     .schema_revision = schema_revision,
                                     .map_epoch = router_.map().epoch(),
                                     .cluster_version = router_.ClusterVersion(),
                                     .holds_version = router_.HoldsVersion(),
                                     .is_only_node = router_.IsOnlyNode(),
                                     .import_yields = meta.copy().yields()};
  if (!with_facts && state == view_.state) return;
  if (state.users_revision != view_.state.users_revision) {
    view_.users = std::make_shared<const v1::Users>(meta.users());
  }
  if (state.map_epoch != view_.state.map_epoch) {
    view_.map = std::make_shared<const shard::ShardMap>(router_.map());
  }
  GRAPHDB_CHECK_SIM(*view_.map == router_.map());
  view_.state = state;
  for (const OtherLoop& other : others_) {
    other.ref.Tell("loop.view",
                   [view = view_](GatewayLoop& loop) mutable { loop.Learn(std::move(view)); });
  }
}

void Gateways::Refresh() {
  if (!others_.empty() && !GRAPHDB_MUTANT("rule-W5.tells-at-once")) Publish(/*with_facts=*/false);
}

void Gateways::Tick() {
  own_.Tick();
  cluster_->background.NoteRequests(own_.TakeRequests());
  if (others_.empty()) return;
  Publish(/*with_facts=*/admission_().admits_all);
  for (OtherLoop& other : others_) {
    if (std::exchange(other.is_ticking, true)) continue;
    env::WhenResolved(other.ref.Call("loop.tick", [](GatewayLoop& loop) { return loop.Tick(); }),
                      [this, &other](GatewayLoop::Report report) {
                        other.is_ticking = false;
                        SetReaders(other, std::move(report.readers));
                        cluster_->background.NoteRequests(report.requests);
                      });
  }
}

void Gateways::SetReaders(OtherLoop& loop, loops::Readers readers) {
  const auto stop_of = [this](bool stopped) { return stopped ? &reader_stopped_ : &reader_waits_; };
  for (const auto& [ts, stopped] : loop.readers) router_.EndReads(ts, stop_of(stopped));
  loop.readers = std::move(readers);
  for (const auto& [ts, stopped] : loop.readers) router_.BeginReads(ts, stop_of(stopped));
}

void Gateways::Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) {
  const env::LoopId owner = LoopOfTransaction(request.transaction());
  if (owner == env::kNodeLoop || owner.value() >= loop_.count()) {
    return own_.Run(std::move(request), std::move(reply), std::move(backlog), std::move(user));
  }
  GRAPHDB_COVER("loops.step_relayed");
  // The id may be one of an earlier process, so the loop may have no facts yet.
  Publish(view_.facts == nullptr || facts_revision_ != cluster_->host.Meta().schema().revision());
  auto run = [ref = others_[owner.value() - 1].ref, request = std::move(request),
              user = std::move(user)](Reply back, Backlog unread) mutable {
    ref.OnItsLoop().gateway().Run(std::move(request), std::move(back), std::move(unread),
                                  std::move(user));
  };
  loops::RelayCall(loop_, owner, std::move(reply), std::move(backlog), std::move(run));
}

Task<v1::StatementList> Gateways::Serve(v1::StatementsRequest request) {
  const auto serve = [request](Gateway& gateway) { return gateway.Serve(request); };
  const std::vector<v1::StatementList> lists = co_await AskAll("loop.statements", serve);
  v1::StatementList all;
  for (const v1::StatementList& list : lists) {
    if (all.outcome().empty() || list.outcome() != statement::kTransactionNotFound) {
      all.MergeFrom(list);
    }
  }
  co_return all;
}

// The writes of one graph node go to one loop, where they take turns without asking the shard.
Task<v1::ForwardedAnswer> Gateways::Serve(v1::ForwardedWrite write, bool is_ready) {
  if (auto answer = statement::AnswerWithoutRunning(write, options_, is_ready, &tickets_)) {
    co_return *std::move(answer);
  }
  if (!view_.state.is_open) co_return co_await statement::RunForwardedWrite(own_, std::move(write));
  const OtherLoop& other = others_[write.slot() % others_.size()];
  auto run = [write = std::move(write)](GatewayLoop& loop) mutable {
    return statement::RunForwardedWrite(loop.gateway(), std::move(write));
  };
  co_return co_await other.ref.Call("loop.forwarded_write", std::move(run));
}

// The question follows the view that has closed the loops, so an idle loop stays idle.
bool Gateways::AreIdle() {
  if (others_idleness_ == Idleness::kUnknown) {
    Publish(/*with_facts=*/false);
    GRAPHDB_CHECK(!view_.state.is_open);
    others_idleness_ = Idleness::kAsking;
    Spawn(AskAll("loop.running", [](Gateway& gateway) { return gateway.running(); }),
          [this](const std::vector<size_t>& running) {
            const bool idle = std::all_of(running.begin() + 1, running.end(), std::logical_not());
            others_idleness_ = idle ? Idleness::kIdle : Idleness::kUnknown;
          });
  }
  return own_.running() == 0 &&
         (others_idleness_ == Idleness::kIdle || GRAPHDB_MUTANT("rule-W5.drains-all-loops"));
}

// The loops share the budget, so each has the memory of all.
WorkStats Gateways::Sum(const std::vector<WorkStats>& parts) const {
  WorkStats sum = parts.front();
  for (size_t i = 1; i < parts.size(); ++i) {
    for (const auto count :
         {&WorkStats::running, &WorkStats::running_for_peers, &WorkStats::waiting_for_memory,
          &WorkStats::waiting_to_run_again, &WorkStats::deferred, &WorkStats::memory_refusals_total,
          &WorkStats::stopped_total, &WorkStats::slow_total, &WorkStats::forwarded_total,
          &WorkStats::conflicts_total, &WorkStats::reservations_total, &WorkStats::waiting_for_turn,
          &WorkStats::waited_for_turn_ns_total, &WorkStats::spilled_total}) {
      sum.*count += parts[i].*count;
    }
    sum.memory_bytes_peak = std::max(sum.memory_bytes_peak, parts[i].memory_bytes_peak);
  }
  services_.cluster->images.AddStats(&sum);
  sum.background_percent = cluster_->background.percent();
  sum.background_waited_ns_total =
      static_cast<uint64_t>(cluster_->background.waited().nanoseconds());
  return sum;
}

Task<WorkStats> Gateways::CollectWork() {
  co_return Sum(co_await AskAll("loop.work", [](Gateway& gateway) { return gateway.work(); }));
}

WorkStats Gateways::PeekAtWork() {
  std::vector<WorkStats> parts;
  VisitAll([&parts](Gateway& gateway) { parts.push_back(gateway.work()); });
  return Sum(parts);
}

bool Gateways::CheckView() const {
  const v1::MetaStateView& meta = cluster_->host.Meta();
  if (!view_.state.is_open) return false;
  GRAPHDB_CHECK(view_.state.knows_users);
  GRAPHDB_CHECK_EQ(view_.users->revision(), meta.users().revision());
  GRAPHDB_CHECK_EQ(view_.state.schema_revision, meta.schema().revision());
  GRAPHDB_CHECK_EQ(facts_revision_, meta.schema().revision());
  GRAPHDB_CHECK_GE(view_.state.cluster_version, meta.cluster_version());
  GRAPHDB_CHECK_EQ(view_.state.import_yields, meta.copy().yields());
  GRAPHDB_CHECK(*view_.map == router_.map() && !view_.map->empty());
  GRAPHDB_CHECK(view_.facts != nullptr);
  return true;
}

void Gateways::VisitAll(absl::FunctionRef<void(Gateway&)> visit) {
  visit(own_);
  for (const OtherLoop& other : others_) visit(other.state->gateway());
}

void Gateways::SetImageListener(ImageListener listener) {
  services_.cluster->images.SetListener(std::move(listener));
}

}  // namespace graphdb::cluster
