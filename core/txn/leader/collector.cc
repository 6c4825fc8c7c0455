#include "core/txn/leader/collector.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build.h"
#include "core/shard/stored_key_sets.h"

namespace graphdb::txn {
namespace {

// An ordinary step handles this part of `collect_entries_max`.
constexpr uint64_t kCollectStepDivisor = 8;
// A step that has to keep up with large transactions handles at most this multiple of it.
constexpr uint64_t kCollectStepFactorMax = 16;
// The collector may be this many times as fast as the writers.
constexpr uint64_t kCollectLead = 2;

}  // namespace

bool Collector::HasQueue() const { return shard::FeaturesOf(replica_.state()).garbage_queue; }

bool Collector::IsDue() const {
  const shard::ShardStateView& state = replica_.state();
  if (HasQueue() && state.import.copying() && !GRAPHDB_MUTANT("rule-M1.import-collects-nothing")) {
    return false;
  }
  return (state.walking && !building_keys_) ||
         (state.collect_due != Timestamp() && state.collect_due <= state.read_floor);
}

bool Collector::WaitsForPart() const {
  const shard::ShardStateView& state = replica_.state();
  return state.indexes.has_value() && shard::FindOpenPart(*state.indexes) != nullptr &&
         !GRAPHDB_MUTANT("rule-X1.part-keeps-versions");
}

// If the schema cannot be read, the walk does not wait.
void Collector::NoteSchema() {
  const uint64_t revision = replica_.state().schema_revision;
  if (!replica_.state().walking || std::exchange(schema_revision_, revision) == revision) return;
  const auto sets = shard::StoredKeySets::Load(replica_.engine(), replica_.options().shard);
  building_keys_ = sets.ok() && sets->AnyIsBeingBuilt();
}

bool Collector::IsIdle() const {
  return replica_.state().collect_due == Timestamp() && !replica_.state().walking;
}

CollectorState Collector::state() const {
  if (waits_for_turn_) return CollectorState::kWaiting;
  return proposals_.Contains(proposal_) ? CollectorState::kWorking : CollectorState::kIdle;
}

void Collector::OnPeriod() {
  NoteSchema();
  allowance_ = std::min(allowance_, std::exchange(earned_in_period_, 0));
  Propose();
}

void Collector::OnApplied(const shard::ApplyResult& result) {
  if (!HasQueue()) {
    // A pass over the shard hurries where a quarter is garbage.
    if (result.collected * 4 >= replica_.options().collect_entries_max) Propose();
    return;
  }
  NoteSchema();
  if (result.kind == v1::ShardCommand::kCollect) {
    allowance_ -= std::min<uint64_t>(allowance_, result.collect_cost);
  } else if (result.queued > 0) {
    allowance_ += kCollectLead * result.queued;
    earned_in_period_ += kCollectLead * result.queued;
    if (proposals_.Contains(proposal_)) queued_during_step_ += result.queued;
  }
  Propose();
}

void Collector::Propose(bool has_turn) {
  waits_for_turn_ = false;
  if (!IsDue() || proposals_.Contains(proposal_) || WaitsForPart()) return;
  uint64_t entries = replica_.options().collect_entries_max;
  if (HasQueue()) {
    const auto& is_limited = replica_.options().limits_background;
    const bool is_paid = allowance_ >= std::max<uint64_t>(entries / kCollectStepDivisor, 1);
    waits_for_turn_ = !has_turn && !is_paid && is_limited != nullptr && is_limited();
    if (waits_for_turn_) return;
    entries = std::clamp(kCollectLead * std::exchange(queued_during_step_, 0),
                         std::max<uint64_t>(entries / kCollectStepDivisor, 1),
                         std::min<uint64_t>(entries * kCollectStepFactorMax, UINT32_MAX));
  }
  v1::ShardCommand command;
  command.mutable_collect()->set_after_key(replica_.state().collect_after);
  command.mutable_collect()->set_entries_max(static_cast<uint32_t>(entries));
  proposal_ = proposals_.Propose(std::move(command), {});
}

}  // namespace graphdb::txn
