#include "core/txn/leader/collector.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build.h"
#include "core/shard/index/follow.h"

namespace graphdb::txn {
namespace {

// `collect_entries_max` is the allowance for one period. An ordinary step uses this part of it.
constexpr uint64_t kCollectStepsPerPeriod = 8;
// A step that has to keep up with large transactions uses at most this many times as much.
constexpr uint64_t kCollectStepPeriodsMax = 16;
// The collector may be this many times as fast as the writers.
constexpr uint64_t kCollectLead = 2;

// All shards of a node share one event loop, so they divide the allowance by their slots.
int64_t ShareOf(int64_t allowance, const storage::SlotSet& slots) {
  int64_t owned = 0;
  for (const storage::SlotRange& range : slots.ranges()) {
    owned += range.last.value() - range.first.value() + 1;
  }
  return std::max<int64_t>(1, allowance * owned / int64_t{kSlotCount});
}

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
  const auto sets = shard::KeySetsBeingBuilt(replica_.engine(), replica_.options().shard);
  building_keys_ = sets.ok() && !sets->empty();
}

bool Collector::IsIdle() const {
  return replica_.state().collect_due == Timestamp() && !replica_.state().walking;
}

void Collector::OnPeriod(bool busy) {
  NoteSchema();
  // An allowance is saved up only while there is a backlog, and a debt lasts for one period.
  if (!IsDue() || !busy || allowance_ < 0) allowance_ = 0;
  busy_ = busy;
  allowance_ += ShareOf(replica_.options().collect_entries_max, replica_.state().slots);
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
    allowance_ -= static_cast<int64_t>(result.collect_cost);
  } else if (result.queued > 0) {
    busy_ = true;
    allowance_ += static_cast<int64_t>(kCollectLead * result.queued);
    if (IsWorking()) queued_during_step_ += result.queued;
  }
  Propose();
}

void Collector::Propose() {
  if (!IsDue() || IsWorking() || WaitsForPart()) return;
  uint64_t entries = replica_.options().collect_entries_max;
  if (HasQueue()) {
    if (busy_ && allowance_ <= 0) return;
    entries = std::clamp(kCollectLead * std::exchange(queued_during_step_, 0),
                         std::max<uint64_t>(entries / kCollectStepsPerPeriod, 1),
                         std::min<uint64_t>(entries * kCollectStepPeriodsMax, UINT32_MAX));
  }
  v1::ShardCommand command;
  command.mutable_collect()->set_after_key(replica_.state().collect_after);
  command.mutable_collect()->set_entries_max(static_cast<uint32_t>(entries));
  proposal_ = proposals_.Propose(std::move(command), {});
}

}  // namespace graphdb::txn
