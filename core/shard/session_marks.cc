#include "core/shard/session_marks.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

// Marks are examined in a cycle, so they need no table of ages. At this ratio of examined to
// written marks, at most about a quarter of the stored ones await their removal.
constexpr size_t kMarksExaminedPerMark = 4;
constexpr size_t kMarksExaminedMin = 64;

// The floor of the time of issue stays at or below this, unless too many marks are above it. A
// client whose clock is slow by less than half of the retention thus stays above the floor.
uint64_t RecentAfter(const v1::MarkLimits& limits) {
  return limits.now_unix_s() - std::min(limits.now_unix_s(), (limits.retention_s() + 1) / 2);
}

bool IsHeld(const v1::DroppedRecord& mark) { return mark.held() || mark.issued_unix_s() == 0; }

}  // namespace

void MergeMark(const v1::DroppedRecord& other, v1::DroppedRecord* mark) {
  if (other.sequence() == 0) return;
  mark->set_held(IsHeld(other) || (mark->sequence() != 0 && IsHeld(*mark)));
  mark->set_sequence(std::max(mark->sequence(), other.sequence()));
  mark->set_issued_unix_s(std::max(mark->issued_unix_s(), other.issued_unix_s()));
}

v1::ForgottenSessions ForgottenBy(const v1::ShardStateRecord& state) {
  v1::ForgottenSessions forgotten = state.collection().forgotten();
  if (state.collection().session_floor() != 0) forgotten.set_unrecorded(true);
  return forgotten;
}

bool AttemptShowsAge(uint32_t attempt, Duration age) {
  constexpr int64_t kMillisecondsPerAttempt = 5;
  return attempt >= std::min<int64_t>(age.milliseconds() / kMillisecondsPerAttempt, INT32_MAX);
}

bool SessionMarks::RecordsRemovals() const { return FeaturesOf(*state_).forgotten_sessions; }

bool SessionMarks::MayHaveForgotten(const v1::Fence& retry) const {
  const v1::ForgottenSessions& forgotten = state_->collection().forgotten();
  return forgotten.sequence() != 0 && retry.sequence() <= forgotten.sequence() &&
         retry.issued_unix_s() <= forgotten.issued_unix_s();
}

void SessionMarks::SetLimits(const v1::MarkLimits& limits) {
  if (!RecordsRemovals()) return;
  v1::MarkLimits* const stored = state_->mutable_collection()->mutable_mark_limits();
  const uint64_t expired_below = std::max(stored->expired_below(), limits.expired_below());
  *stored = limits;
  stored->set_expired_below(expired_below);
}

absl::StatusOr<v1::DroppedRecord> SessionMarks::Stored(uint64_t session) const {
  GRAPHDB_ASSIGN_OR_RETURN(const auto mark, GetRecord<v1::DroppedRecord>(
                                                reader_, "dropped", DroppedKey(shard_, session)));
  return mark.value_or(v1::DroppedRecord());
}

void SessionMarks::Store(uint64_t session, v1::DroppedRecord mark) {
  if (!RecordsRemovals()) {
    mark.clear_issued_unix_s();
    mark.clear_held();
  }
  batch_->Put(DroppedKey(shard_, session), EncodeRecord(mark));
}

absl::Status SessionMarks::Update(const MarksBySession& dropped) {
  const bool expire = FeaturesOf(*state_).garbage_queue;
  for (const auto& [session, added] : dropped) {
    GRAPHDB_ASSIGN_OR_RETURN(v1::DroppedRecord mark, Stored(session));
    MergeMark(added, &mark);
    mark.set_age(expire ? state_->dedupe_floor() : 0);
    Store(session, std::move(mark));
  }
  if (!expire || state_->dedupe_floor() == 0) return absl::OkStatus();
  return Examine(dropped);
}

absl::Status SessionMarks::Import(const MarksBySession& marks) {
  for (const auto& [session, added] : marks) {
    GRAPHDB_ASSIGN_OR_RETURN(v1::DroppedRecord mark, Stored(session));
    if (!RecordsRemovals() && mark.sequence() >= added.sequence()) continue;
    MergeMark(added, &mark);
    mark.clear_age();
    Store(session, std::move(mark));
  }
  return absl::OkStatus();
}

void SessionMarks::Import(const v1::ForgottenSessions& forgotten) {
  if (!RecordsRemovals()) return;
  v1::ForgottenSessions* const own = state_->mutable_collection()->mutable_forgotten();
  own->set_sequence(std::max(own->sequence(), forgotten.sequence()));
  own->set_issued_unix_s(std::max(own->issued_unix_s(), forgotten.issued_unix_s()));
  own->set_unrecorded(own->unrecorded() || forgotten.unrecorded());
}

absl::Status SessionMarks::Examine(const MarksBySession& renewed) {
  v1::CollectionState* const collection = state_->mutable_collection();
  if (collection->next_session() == 0) {
    collection->clear_expired_kept();
    collection->clear_held_kept();
  }
  const uint64_t expired_below =
      RecordsRemovals() ? collection->mark_limits().expired_below() : collection->session_floor();
  const std::string begin = DroppedKey(shard_, collection->next_session());
  const std::unique_ptr<env::KvIterator> it =
      reader_.Iterate(begin, DroppedKey(shard_, UINT64_MAX) + '\0');
  collection->clear_next_session();
  size_t left = kMarksExaminedMin + kMarksExaminedPerMark * renewed.size();
  for (; it->Valid(); it->Next(), --left) {
    if (it->key().size() != begin.size()) return absl::DataLossError("dropped: malformed key");
    const uint64_t session = LoadBig64(it->key().data() + begin.size() - sizeof(uint64_t));
    if (left == 0) {
      collection->set_next_session(session);
      break;
    }
    if (renewed.contains(session) && !GRAPHDB_MUTANT("rule-T7.mark-renewed")) continue;
    GRAPHDB_ASSIGN_OR_RETURN(auto mark, DecodeRecord<v1::DroppedRecord>("dropped", it->value()));
    if (mark.age() == 0) {
      // It dates from an earlier cluster version, or a migration has copied it.
      mark.set_age(state_->dedupe_floor());
      Store(session, std::move(mark));
    } else if (mark.age() < expired_below && !(RecordsRemovals() && Keeps(mark))) {
      if (RecordsRemovals()) Forget(mark);
      batch_->Delete(std::string(it->key()));
    }
  }
  return it->status();
}

// A cycle that keeps too many marks moves the bound that has let them stay. Both bounds move
// geometrically, so the number of marks soon falls to its limit.
bool SessionMarks::Keeps(const v1::DroppedRecord& mark) {
  v1::CollectionState* const collection = state_->mutable_collection();
  const v1::MarkLimits& limits = collection->mark_limits();
  const bool held = (IsHeld(mark) && !GRAPHDB_MUTANT("rule-T7.holds-retried")) ||
                    mark.issued_unix_s() > RecentAfter(limits);
  if (held && mark.age() >= collection->held_from()) {
    collection->set_held_kept(collection->held_kept() + 1);
    if (collection->held_kept() <= limits.held_max()) return true;
    const uint64_t from = collection->held_from();
    GRAPHDB_CHECK(from < limits.expired_below()) << from;
    collection->set_held_from(from + (limits.expired_below() - from + 1) / 2);
    collection->clear_held_kept();
    return true;
  }
  const uint64_t floor = collection->forgotten().sequence();
  if (mark.sequence() <= floor) return false;
  collection->set_expired_kept(collection->expired_kept() + 1);
  if (collection->expired_kept() <= limits.expired_max()) return true;
  collection->mutable_forgotten()->set_sequence(std::min(floor, UINT64_MAX / 2) * 2 + 1);
  collection->clear_expired_kept();
  return mark.sequence() > collection->forgotten().sequence();
}

void SessionMarks::Forget(const v1::DroppedRecord& mark) {
  GRAPHDB_COVER("shard.session_forgotten");
  v1::CollectionState* const collection = state_->mutable_collection();
  v1::ForgottenSessions* const forgotten = collection->mutable_forgotten();
  GRAPHDB_CHECK(mark.sequence() <= forgotten->sequence()) << mark.sequence();
  // If a time of issue is unknown, only the leader's clock can bound it.
  const uint64_t issued =
      std::max(mark.issued_unix_s(), IsHeld(mark) ? RecentAfter(collection->mark_limits()) : 0);
  if (GRAPHDB_MUTANT("rule-T7.floor-of-issue")) return;
  forgotten->set_issued_unix_s(std::max(forgotten->issued_unix_s(), issued));
}

}  // namespace graphdb::shard
