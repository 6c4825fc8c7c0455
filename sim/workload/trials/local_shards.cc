#include "sim/workload/trials/local_shards.h"

#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/shard/shard_state_machine.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/transaction_listener.h"
#include "core/txn/leader/read_listener.h"
#include "sim/oracles/index_check.h"

namespace graphdb::sim {
namespace {

namespace shard_effect = txn::shard_effect;
namespace shard_event = txn::shard_event;

// It is constant, so entries are applied in the order of their proposals.
constexpr Duration kLogDelay = Duration::Microseconds(100);
constexpr Duration kMessageDelayMax = Duration::Microseconds(200);
constexpr Duration kResendPause = Duration::Milliseconds(10);
constexpr size_t kActionsMax = 500'000;

txn::ShardLeaderOptions DrawLeaderOptions(Random& rng) {
  constexpr uint32_t kRetainedPeriods = 8;
  txn::ShardLeaderOptions options;
  options.janitor_period = Duration::Seconds(5);
  options.txn_life_periods = kRetainedPeriods;
  options.version_retention_periods = kRetainedPeriods;
  options.collect_entries_max = OneOf(rng, {5u, 2'000u});
  options.read_entries_max = OneOf(rng, {2u, 5u, 10'000u});
  options.read_bytes_max = OneOf<size_t>(rng, {200, 1u << 20, 1u << 20});
  options.inline_read_steps = OneOf(rng, {4u, 256u});
  options.vector_cache_bytes = OneOf<size_t>(rng, {0, 1u << 20, 1u << 20, 1u << 20});
  options.posting_cache_bytes = options.vector_cache_bytes;
  return options;
}

}  // namespace

txn::TransactionLimits DrawPageLimits(Random& rng) {
  txn::TransactionLimits limits;
  limits.page_nodes_max = OneOf(rng, {2u, 5u, 1'000u});
  limits.keys_per_read = OneOf<size_t>(rng, {2, 2'000});
  limits.ranges_per_read = OneOf<size_t>(rng, {1, 500});
  limits.piece_keys = OneOf<size_t>(rng, {8, 2'000, 2'000});
  limits.one_shard_keys = 4 * limits.piece_keys;
  return limits;
}

LocalShards::LocalShards(Random& rng, const txn::TransactionLimits& limits)
    : rng_(rng),
      map_(shard::ShardMap::Equal(OneOf(rng, {1u, 1u, 2u, 3u}))),
      pages_{.range_entries = OneOf(rng, {1u, 32u})},
      manager_(*this, Random(rng.Next()), limits) {
  txn::ShardLeaderOptions options = DrawLeaderOptions(rng);
  options.take_snapshot = [this] { return engine_.Snapshot(); };
  for (const shard::ShardEntry& entry : map_.shards()) {
    options.shard = entry.shard;
    options.founding_slots = entry.slots;
    Replica& replica = replicas_.emplace_back();
    replica.leader = std::make_unique<txn::ShardLeader>(options, engine_, replica.cache);
  }
}

void LocalShards::Run(Task<void> task, TrialReport& report) {
  // The oracles of the cluster must not hear of these transactions.
  auto* const hears_transactions = std::exchange(txn::transaction_listener, nullptr);
  auto* const hears_reads = std::exchange(txn::read_listener, nullptr);
  bool ended = false;
  Spawn(FoundAndRun(std::move(task)), [&ended] { ended = true; });
  for (size_t i = 0; i < kActionsMax && !ended && !actions_.empty(); ++i) RunNextAction();
  report.Expect(ended, "it does not end");

  closed_ = true;
  for (const shard::ShardEntry& entry : map_.shards()) {
    Step(entry.shard, shard_event::LostLeadership{});
  }
  for (size_t i = 0; i < kActionsMax && !actions_.empty(); ++i) RunNextAction();
  txn::transaction_listener = hears_transactions;
  txn::read_listener = hears_reads;
  if (!report.ok()) return;
  report.BeginCase("after a trial of transactions");
  const MaybeViolation stored = CheckIndexes(engine_, static_cast<uint32_t>(replicas_.size()));
  if (stored.has_value()) report.Expect(false, stored->message);
}

Task<void> LocalShards::FoundAndRun(Task<void> task) {
  for (const shard::ShardEntry& entry : map_.shards()) {
    co_await ElectAgain(entry.shard);
    while (!closed_ && state(entry.shard).cluster_version != ClusterVersion()) {
      co_await Sleep(kLogDelay);
    }
  }
  co_await task;
}

Task<void> LocalShards::ElectAgain(ShardId shard) {
  Step(shard, shard_event::LostLeadership{});
  co_await Sleep(kLogDelay);
  Replica& replica = replicas_[shard.value()];
  replica.term = replica.term.Next();
  Apply(shard, replica.term, "");
  Step(shard, shard_event::BecameLeader{replica.term});
}

Task<absl::StatusOr<v1::ShardResponse>> LocalShards::Send(ShardId shard, v1::ShardRequest request) {
  request.set_shard(shard.value());
  request.set_epoch(map_.Entry(shard).epoch.value());
  while (!closed_) {
    Completion<v1::ShardResponse> reply;
    replies_.emplace(++requests_, reply);
    StepSoon(shard, shard_event::Request{requests_, request});
    v1::ShardResponse response = co_await reply;
    const bool again = response.status() == v1::SHARD_NOT_LEADER ||
                       response.status() == v1::SHARD_BUSY ||
                       response.status() == v1::SHARD_RESOLVING;
    if (!again) co_return response;
    co_await Sleep(kResendPause);
  }
  co_return absl::UnavailableError("the trial has ended");
}

Task<absl::StatusOr<txn::IdBlock>> LocalShards::AllocateIds(uint32_t count) {
  co_return txn::IdBlock{std::exchange(allocated_, allocated_ + count) + 1, count};
}

Task<void> LocalShards::Sleep(Duration duration) {
  Completion<void> woken;
  After(duration, [woken]() mutable { woken.Resolve(); });
  co_await woken;
}

std::unique_ptr<txn::DistributedTransaction> LocalShards::ReaderAt(Timestamp ts) {
  v1::TxnId identity;
  identity.set_start_ts(ts.value());
  return std::make_unique<txn::DistributedTransaction>(manager_, identity, /*read_only=*/true);
}

const shard::ShardStateView& LocalShards::state(ShardId shard) const {
  return replicas_[shard.value()].leader->state();
}

Task<void> LocalShards::Control(ShardId shard, v1::ShardControl control) {
  v1::ShardRequest request;
  *request.mutable_control() = std::move(control);
  const absl::StatusOr<v1::ShardResponse> response = co_await Send(shard, std::move(request));
  GRAPHDB_CHECK(!response.ok() || response->status() == v1::SHARD_OK) << response->status();
}

Task<void> LocalShards::Publish(v1::Schema schema) {
  schema.set_revision(schema_->revision() + 1);
  v1::ShardControl control;
  *control.mutable_schema() = schema;
  schema_ = std::make_shared<const v1::Schema>(std::move(schema));
  for (const shard::ShardEntry& entry : map_.shards()) co_await Control(entry.shard, control);
}

Task<void> LocalShards::Build(ShardId shard, v1::BuildStep step) {
  step.set_timestamp(++issued_);
  v1::ShardControl control;
  *control.mutable_build_step() = std::move(step);
  co_await Control(shard, std::move(control));
}

Task<void> LocalShards::FinishBuilds() {
  v1::BuildStep step;
  step.set_entries_max(1'000);
  for (const shard::ShardEntry& entry : map_.shards()) {
    while (!closed_ && state(entry.shard).needs_build_step) co_await Build(entry.shard, step);
  }
}

bool LocalShards::IsBuilt() const {
  return absl::c_none_of(replicas_,
                         [](const Replica& one) { return one.leader->state().needs_build_step; });
}

void LocalShards::After(Duration delay, std::function<void()> action) {
  actions_.emplace(now_ + delay, std::move(action));
}

void LocalShards::RunNextAction() {
  const auto next = actions_.extract(actions_.begin());
  now_ = next.key();
  next.mapped()();
}

// NOLINTBEGIN(misc-no-recursion): every cycle passes through the queue of actions.

void LocalShards::Step(ShardId shard, txn::ShardEvent event) {
  std::vector<txn::ShardEffect> effects;
  replicas_[shard.value()].leader->Step(std::move(event), &effects);
  for (txn::ShardEffect& effect : effects) Carry(shard, std::move(effect));
}

void LocalShards::StepSoon(ShardId shard, txn::ShardEvent event) {
  After(rng_.UniformDuration(kMessageDelayMax),
        [this, shard, event = std::move(event)]() mutable { Step(shard, std::move(event)); });
}

void LocalShards::Answer(uint64_t id, v1::ShardResponse response) {
  auto waiting = replies_.extract(id);
  GRAPHDB_CHECK(!waiting.empty()) << "a request is answered twice";
  After(Duration(), [reply = waiting.mapped(), response = std::move(response)]() mutable {
    reply.Resolve(std::move(response));
  });
}

void LocalShards::Carry(ShardId shard, txn::ShardEffect effect) {
  const Replica& replica = replicas_[shard.value()];
  if (auto* reply = std::get_if<shard_effect::Reply>(&effect)) {
    Answer(reply->id, std::move(reply->response));
  } else if (auto* work = std::get_if<shard_effect::ReplyFromWorker>(&effect)) {
    Answer(work->id, work->compute());
    work->finish();
  } else if (auto* prefetch = std::get_if<shard_effect::Prefetch>(&effect)) {
    prefetch->read();
    StepSoon(shard, shard_event::Prefetched{prefetch->id});
  } else if (auto* propose = std::get_if<shard_effect::Propose>(&effect)) {
    After(kLogDelay, [this, shard, term = replica.term, command = std::move(propose->bytes)] {
      Apply(shard, term, command);
    });
  } else if (const auto* round = std::get_if<shard_effect::ReadIndex>(&effect)) {
    StepSoon(shard, shard_event::ReadIndexDone{round->id, true, replica.applied});
  } else if (const auto* ask = std::get_if<shard_effect::AskOracle>(&effect)) {
    const Timestamp first(std::exchange(issued_, issued_ + ask->count) + 1);
    StepSoon(shard, shard_event::OracleReply{ask->id, true, first});
  } else if (auto* send = std::get_if<shard_effect::SendToSlot>(&effect)) {
    Spawn(Send(map_.ShardOf(send->slot), std::move(send->request)),
          [this, shard, id = send->id](const absl::StatusOr<v1::ShardResponse>& response) {
            StepSoon(shard, shard_event::PeerReply{id, response.ok(),
                                                   response.value_or(v1::ShardResponse())});
          });
  } else if (const auto* timer = std::get_if<shard_effect::SetTimer>(&effect)) {
    After(timer->after, [this, shard, id = timer->id] { Step(shard, shard_event::Timer{id}); });
  }
}

// An empty command stands for the first entry of a term.
void LocalShards::Apply(ShardId shard, Term term, const std::string& command) {
  Replica& replica = replicas_[shard.value()];
  replica.applied = replica.applied.Next();
  shard_event::Applied applied{replica.applied, {}};
  if (!command.empty()) {
    env::KvBatch batch;
    absl::StatusOr<shard::ApplyResult> result =
        shard::ShardStateMachine(shard, pages_)
            .Apply(term, replica.applied, command, engine_, &batch);
    GRAPHDB_CHECK_OK(result.status());
    applied.result = *std::move(result);
    replica.cache.OnBatch(batch);
    replica.leader->OnBatch(batch);
    GRAPHDB_CHECK_OK(engine_.Write(shard, replica.applied, std::move(batch)));
  }
  Step(shard, std::move(applied));
  Step(shard, shard_event::ClusterVersion{ClusterVersion()});
}

// NOLINTEND(misc-no-recursion)

}  // namespace graphdb::sim
