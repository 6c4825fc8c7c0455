// The part of ShardHost that proposes the steps that build a shard's indexes and counts.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/threshold.h"
#include "core/cluster/replica/entry_load.h"
#include "core/cluster/replica/shard_host.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/follow.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kBuildRoomPause = Duration::Seconds(2);
constexpr Duration kCollectorPoll = Duration::Milliseconds(10);
// An index with no more versions than this is built by one batch, which needs no flush.
constexpr Threshold kFirstStepVersions{"build-first-versions", 500};

// Null unless the shard builds an index and can do so in parts.
const v1::ShardIndex* IndexInParts(const shard::ShardStateView& state) {
  if (!shard::FeaturesOf(state).sorted_builds || !state.indexes.has_value()) {
    return nullptr;
  }
  return shard::FindUnbuilt(*state.indexes);
}

// By the counts, which may be estimates.
bool HasManyElements(const env::KvReader& engine, ShardId shard, const v1::ShardIndex& index) {
  shard::CountMap counts;
  if (!shard::AddEstimates(engine, shard, &counts).ok()) return false;
  const auto kind = index.relationships() ? shard::Counted::kRelationships : shard::Counted::kNodes;
  return std::cmp_greater(counts[{kind, index.label()}], kFirstStepVersions());
}

}  // namespace

void ShardHost::Build() {
  if (building_ || !leader_.leading() || !leader_.state().needs_build_step) return;
  building_ = true;
  Spawn(RunBuildSteps(), [this] { building_ = false; });
}

// One step is in the log at a time. Nothing is collected while a part is open, so the collector
// then gets as much time as the part has taken, if it can use it.
Task<void> ShardHost::RunBuildSteps() {
  for (bool applied = true; applied && leader_.leading() && leader_.state().needs_build_step;) {
    const Instant asked = env_.clock.Monotonic();
    std::optional<v1::BuildStep> step = co_await NextBuildStep();
    if (!step.has_value()) break;
    const bool ends_part = step->has_ingest_part() && step->ingest_part().generation() == 0;
    v1::ShardControl control;
    *control.mutable_build_step() = *std::move(step);
    const Instant admitted = co_await budget_.Admit();
    applied = co_await Control(std::move(control));
    budget_.Charge(admitted);
    if (!ends_part) continue;
    const Instant turn_end = env_.clock.Monotonic() + (env_.clock.Monotonic() - asked);
    while (leader_.collector() != txn::CollectorState::kIdle && env_.clock.Monotonic() < turn_end) {
      co_await router_.Sleep(kCollectorPoll);
    }
  }
}

Task<std::optional<v1::BuildStep>> ShardHost::NextBuildStep() {
  v1::BuildStep step;
  step.set_entries_max(budget_.StepItems(options_.tuning.build_step_entries));
  if (!leader_.state().journal_begun) {
    const absl::StatusOr<Timestamp> now = co_await router_.GetTimestamp();
    if (!now.ok()) co_return std::nullopt;
    step.set_timestamp(now->value());
  }
  const shard::ShardStateView& state = leader_.state();
  const std::optional<v1::IndexPart> next =
      state.indexes.has_value() ? shard::NextPart(*state.indexes) : std::nullopt;
  if (!next.has_value()) {
    const v1::ShardIndex* const index = IndexInParts(state);
    if (index == nullptr) co_return step;
    // The entries of a first batch would keep the load out of the lowest level of the engine.
    step.set_open_part(!index->cursor().empty() ||
                       (shard::FeaturesOf(state).whole_builds &&
                        HasManyElements(env_.kv, group_.group(), *index)));
    if (step.open_part()) co_return step;
    step.set_entries_max(std::min(step.entries_max(), static_cast<uint32_t>(kFirstStepVersions())));
    co_return step;
  }
  // The leader proposes a part only when its own load is ready, because it serves the reads.
  absl::StatusOr<v1::IndexPart> part = co_await parts_.Await(group_.group());
  if (absl::IsCancelled(part.status())) co_return std::nullopt;
  if (absl::IsResourceExhausted(part.status())) {
    env_.log.Log(env::LogLevel::kWarning, "cluster",
                 absl::StrCat(GroupText(group_.group()), ": the build of an index waits for free ",
                              "space in storage.data_dir: ", part.status().message()));
    co_await router_.Sleep(kBuildRoomPause);
    co_return std::nullopt;
  }
  // After any other error the step is a batch, or a run of keys is prepared in the shard's pause.
  // Either makes progress or reports the damage.
  if (!part.ok() && next->generation() == 0) co_return step;
  if (!part.ok()) part = *next;
  // This leaves little for the flush in the shard's pause, which also reports any failure.
  EntryLoad load(env_, group_.group());
  (co_await load.Flush()).IgnoreError();
  *step.mutable_ingest_part() = *std::move(part);
  co_return step;
}

// The state has only the beginning of an open part.
void ShardHost::AddBuildProgress(v1::ShardControlReply* reply) const {
  const std::string position = parts_.PositionOf(group_.group());
  if (reply->unbuilt().empty() || position.empty()) return;
  shard::ReportOpenPart(env_.kv, group_.group(), position, reply).IgnoreError();
}

}  // namespace graphdb::cluster
