#include "core/txn/leader/shard_leader.h"

#include <optional>
#include <utility>
#include <variant>

#include "core/base/check.h"
#include "core/txn/leader/leader_audit.h"
#include "core/txn/leader/leadership.h"
#include "core/txn/leader/local_replica.h"

namespace graphdb::txn {

// Begins and ends leaderships, and handles the events that arrive between them.
class ShardLeader::Impl {
 public:
  Impl(ShardLeaderOptions options, const env::KvEngine& engine, storage::AdjacencyCache& cache)
      : replica(std::move(options), engine, cache) {
    if (CostlyChecksEnabled()) audit.emplace(replica.options());
  }

  void On(shard_event::BecameLeader& event) {
    replica.searches()->Clear();
    if (leadership.has_value()) leadership->End();
    leadership.emplace(replica, event.term).Begin();
  }
  void On(shard_event::LostLeadership&) {
    replica.searches()->Clear();
    if (!leadership.has_value()) return;
    leadership->End();
    last_newest_read = leadership->newest_read();
    leadership.reset();
  }
  void On(shard_event::Request& event) {
    if (leadership.has_value()) return leadership->On(event);
    replica.outbox().Reply(event.id, v1::SHARD_NOT_LEADER);
  }
  void On(shard_event::Applied& event) {
    replica.NoteApplied(event.index);
    collected += event.result.collected;
    if (leadership.has_value()) leadership->On(event);
  }
  void On(shard_event::OracleReply& event) {
    if (event.ok) replica.NoteIssued(event.first);
    if (leadership.has_value()) leadership->On(event);
  }
  template <typename Event>
  void On(Event& event) {
    if (leadership.has_value()) leadership->On(event);
  }

  LocalReplica replica;
  std::optional<Leadership> leadership;
  std::optional<LeaderAudit> audit;
  // The simulator's oracles may look only after the leadership has ended.
  Timestamp last_newest_read;
  uint64_t collected = 0;  // versions
};

ShardLeader::ShardLeader(ShardLeaderOptions options, const env::KvEngine& engine,
                         storage::AdjacencyCache& cache)
    : impl_(std::make_unique<Impl>(std::move(options), engine, cache)) {}
ShardLeader::~ShardLeader() = default;

void ShardLeader::Step(ShardEvent event, std::vector<ShardEffect>* effects) {
  const size_t earlier = effects->size();
  if (impl_->audit.has_value()) impl_->audit->BeforeStep(event);
  impl_->replica.outbox().CollectIn(effects);
  std::visit([this](auto& e) { impl_->On(e); }, event);
  impl_->replica.outbox().CollectIn(nullptr);
  if (!impl_->audit.has_value()) return;
  impl_->audit->AfterStep(absl::MakeSpan(*effects).subspan(earlier),
                          leading() ? impl_->leadership->queued() : 0);
}

void ShardLeader::OnBatch(const env::KvBatch& batch) { impl_->replica.searches()->OnBatch(batch); }

bool ShardLeader::leading() const { return impl_->leadership.has_value(); }

const shard::ShardStateView& ShardLeader::state() const { return impl_->replica.state(); }

Timestamp ShardLeader::read_floor() const {
  return leading() ? impl_->leadership->floor().value() : Timestamp();
}

Timestamp ShardLeader::newest_read() const {
  return leading() ? impl_->leadership->newest_read() : impl_->last_newest_read;
}

LeaderMemory ShardLeader::memory() const {
  LeaderMemory memory;
  if (!leading()) return memory;
  impl_->leadership->reservations().Describe(&memory);
  memory.queued = impl_->leadership->queued();
  memory.vectors = impl_->replica.searches()->vectors.Parts();
  memory.lists = &impl_->replica.searches()->lists;
  return memory;
}

v1::CollectionStats ShardLeader::collection() const {
  v1::CollectionStats stats;
  stats.set_collected(impl_->collected);
  if (leading()) impl_->leadership->retention().Describe(&stats);
  return stats;
}

CollectorState ShardLeader::collector() const {
  return leading() ? impl_->leadership->retention().collector().state() : CollectorState::kIdle;
}

std::optional<Timestamp> ShardLeader::commit_floor() const {
  if (!leading() || !impl_->leadership->floor().ready()) return std::nullopt;
  return read_floor();
}

}  // namespace graphdb::txn
