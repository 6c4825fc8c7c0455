#include "core/shard/hold_table.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/change_log.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

constexpr uint64_t kNeverMs = uint64_t{1} << 52;

std::string HoldKey(ShardId shard, absl::string_view id) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, absl::StrCat("hold/", id));
}

// The minimum, where 0 stands for "none".
uint64_t Lowest(uint64_t so_far, uint64_t value) {
  return so_far == 0 || (value != 0 && value < so_far) ? value : so_far;
}

uint64_t BytesLimit(const v1::ShardHold& hold) {
  return hold.bytes_at_start() + std::max<uint64_t>(hold.budget_bytes(), 1);
}

}  // namespace

absl::StatusOr<HoldTable> HoldTable::Load(ShardId shard, const env::KvReader& reader) {
  HoldTable table(shard);
  const storage::KeyRange range = storage::PrefixRange(HoldKey(shard, ""));
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("hold", it->value(), &table.holds_.emplace_back()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return table;
}

uint64_t HoldTable::FeedBytesLimit() const {
  uint64_t limit = 0;
  for (const v1::ShardHold& hold : holds_) {
    if (KeepsFeed(hold)) limit = std::max(limit, BytesLimit(hold));
  }
  return limit;
}

bool HoldTable::KeepsVersionsForBackup() const {
  return std::any_of(holds_.begin(), holds_.end(), [](const v1::ShardHold& hold) {
    return hold.kind() == v1::HOLD_BACKUP && hold.keeps_versions_from() != 0 && !hold.over_budget();
  });
}

v1::ShardHold* HoldTable::Find(const std::string& id) {
  const auto found = std::find_if(holds_.begin(), holds_.end(),
                                  [&id](const v1::ShardHold& hold) { return hold.id() == id; });
  return found == holds_.end() ? nullptr : &*found;
}

template <typename Predicate>
bool HoldTable::RemoveIf(Predicate predicate, v1::ChangeLogState* log) {
  return std::erase_if(holds_, [&](const v1::ShardHold& hold) {
           if (!predicate(hold)) return false;
           changed_.push_back(hold.id());
           log->set_ended_through(std::max(log->ended_through(), hold.taken_at()));
           return true;
         }) > 0;
}

bool HoldTable::Take(const v1::TakeHold& take, const v1::ChangeLogState& log) {
  if (const v1::ShardHold* known = Find(take.hold().id())) return !known->over_budget();
  const bool late = take.hold().taken_at() <= log.ended_through();
  if (late && !GRAPHDB_MUTANT("rule-C3.ended-stays-ended")) return false;
  if (holds_.size() >= kHoldsMax) return false;
  Add(take, log);
  return true;
}

v1::ShardHold& HoldTable::Add(const v1::TakeHold& take, const v1::ChangeLogState& log) {
  v1::ShardHold& hold = holds_.emplace_back(take.hold());
  hold.set_first_change(log.next());
  hold.set_bytes_at_start(log.bytes());
  hold.set_expires_ms(log.clock_ms() + take.duration_ms());
  hold.set_over_budget(false);
  changed_.push_back(hold.id());
  return hold;
}

bool HoldTable::Renew(const v1::RenewHold& renew, const v1::ChangeLogState& log) {
  v1::ShardHold* const hold = Find(renew.id());
  if (hold == nullptr || hold->over_budget()) return false;
  if (IsFinished(*hold) && !GRAPHDB_MUTANT("rule-C3.finished-is-final")) return true;
  hold->set_expires_ms(log.clock_ms() + renew.duration_ms());
  if (hold->timestamp() == 0) {
    hold->set_timestamp(renew.timestamp());
    hold->set_id_bound(renew.id_bound());
    if (renew.has_indexes()) *hold->mutable_indexes() = renew.indexes();
  }
  if (renew.finish()) hold->clear_keeps_versions_from();
  changed_.push_back(hold->id());
  return true;
}

bool HoldTable::Release(const v1::ReleaseHold& release, v1::ChangeLogState* log) {
  log->set_ended_through(std::max(log->ended_through(), release.taken_at()));
  return RemoveIf([&](const v1::ShardHold& hold) { return hold.id() == release.id(); }, log);
}

void HoldTable::ReleaseAll(v1::ChangeLogState* log) {
  RemoveIf([](const v1::ShardHold&) { return true; }, log);
}

absl::StatusOr<bool> HoldTable::Advance(const v1::AdvanceHold& advance, const env::KvReader& reader,
                                        v1::ChangeLogState* log) {
  log->set_resolved(std::max(log->resolved(), advance.resolved()));
  v1::ShardHold* const hold = Find(advance.id());
  if (hold == nullptr || hold->over_budget()) return false;
  hold->set_expires_ms(kNeverMs);
  changed_.push_back(hold->id());
  if (advance.changes_above() <= hold->changes_above() || !hold->keeps_changes()) return true;
  const uint64_t end = EndsAtSwitch(*hold) ? hold->end_change() : log->next();
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t first,
                           FirstChangeAbove(shard_, reader, hold->first_change(), end,
                                            Timestamp(advance.changes_above())));
  hold->set_changes_above(advance.changes_above());
  hold->set_first_change(first);
  hold->set_bytes_at_start(log->bytes());
  if (first == log->next()) return true;
  GRAPHDB_ASSIGN_OR_RETURN(const v1::ChangeRecord record, ReadChange(shard_, reader, first));
  hold->set_bytes_at_start(record.bytes_before());
  return true;
}

void HoldTable::TakeForStream(v1::ShardHold hold, const std::string& inherit,
                              const v1::ChangeLogState& log) {
  hold.set_kind(v1::HOLD_MIGRATION);
  hold.set_keeps_changes(true);
  hold.set_first_change(log.next());
  hold.set_bytes_at_start(log.bytes());
  hold.set_expires_ms(kNeverMs);
  if (!inherit.empty()) {
    const v1::ShardHold* const base = Find(inherit);
    if (base == nullptr || base->over_budget() || !base->keeps_changes()) return;
    hold.set_first_change(base->first_change());
    hold.set_bytes_at_start(base->bytes_at_start());
  }
  changed_.push_back(hold.id());
  holds_.push_back(std::move(hold));
}

void HoldTable::AdvanceStream(const v1::CloseStream& applied, const v1::ChangeLogState& log) {
  for (v1::ShardHold& hold : holds_) {
    if (hold.kind() != v1::HOLD_MIGRATION) continue;
    const uint64_t first = std::min(applied.first_needed(), log.next());
    const uint64_t bytes = std::min(applied.bytes_applied(), log.bytes());
    const bool frees_versions = applied.copied() && hold.keeps_versions_from() != 0;
    if (first <= hold.first_change() && bytes <= hold.bytes_at_start() && !frees_versions) continue;
    hold.set_first_change(std::max(hold.first_change(), first));
    hold.set_bytes_at_start(std::max(hold.bytes_at_start(), bytes));
    if (frees_versions) hold.clear_keeps_versions_from();
    changed_.push_back(hold.id());
  }
}

void HoldTable::ReleaseStream(v1::ChangeLogState* log) {
  RemoveIf([](const v1::ShardHold& hold) { return hold.kind() == v1::HOLD_MIGRATION; }, log);
}

void HoldTable::TakeForBackup(const v1::TakeHold& take, const v1::Moment& from,
                              const v1::ChangeLogState& log) {
  if (holds_.size() >= kHoldsMax || Find(take.hold().id()) != nullptr) return;
  *Add(take, log).mutable_primary_from() = from;
}

void HoldTable::EndBackupAt(const v1::Moment& last, const v1::ChangeLogState& log) {
  for (v1::ShardHold& hold : holds_) {
    if (hold.kind() != v1::HOLD_BACKUP || !hold.keeps_changes() || EndsAtSwitch(hold)) continue;
    *hold.mutable_primary_to() = last;
    hold.set_end_change(log.next());
    changed_.push_back(hold.id());
  }
}

void HoldTable::ReleaseVersions(v1::ChangeLogState* log) {
  RemoveIf([](const v1::ShardHold& hold) { return !EndsAtSwitch(hold); }, log);
  for (v1::ShardHold& hold : holds_) {
    hold.clear_keeps_versions_from();
    changed_.push_back(hold.id());
  }
}

void HoldTable::StopKeepingChanges(absl::FunctionRef<bool(const v1::ShardHold&)> affected) {
  for (v1::ShardHold& hold : holds_) {
    if (!hold.keeps_changes() || !affected(hold)) continue;
    hold.clear_keeps_changes();
    changed_.push_back(hold.id());
  }
}

void HoldTable::Store(v1::ChangeLogState* log, env::KvBatch* batch) {
  RemoveIf([log](const v1::ShardHold& hold) { return hold.expires_ms() <= log->clock_ms(); }, log);
  for (v1::ShardHold& hold : holds_) {
    if (hold.over_budget() || log->bytes() <= BytesLimit(hold)) continue;
    // The record stays until it expires, so that an operator can see what happened.
    hold.set_over_budget(true);
    changed_.push_back(hold.id());
  }
  for (const std::string& id : changed_) {
    if (const v1::ShardHold* hold = Find(id)) {
      batch->Put(HoldKey(shard_, id), EncodeRecord(*hold));
    } else {
      batch->Delete(HoldKey(shard_, id));
    }
  }
  changed_.clear();
  Summarize(log, batch);
}

void HoldTable::Summarize(v1::ChangeLogState* log, env::KvBatch* batch) const {
  log->clear_logging();
  log->clear_bytes_limit();
  log->clear_versions_from();
  log->clear_next_expiry_ms();
  uint64_t first_needed = log->next();
  for (const v1::ShardHold& hold : holds_) {
    log->set_next_expiry_ms(Lowest(log->next_expiry_ms(), hold.expires_ms()));
    if (hold.over_budget()) continue;
    log->set_bytes_limit(Lowest(log->bytes_limit(), BytesLimit(hold)));
    log->set_versions_from(Lowest(log->versions_from(), hold.keeps_versions_from()));
    if (!hold.keeps_changes()) continue;
    if (!EndsAtSwitch(hold)) log->set_logging(true);
    if (!GRAPHDB_MUTANT("rule-C3.keeps-changes")) {
      first_needed = std::min(first_needed, hold.first_change());
    }
  }
  if (!GRAPHDB_MUTANT("rule-C3.frees-changes")) TrimChanges(shard_, first_needed, log, batch);
}

}  // namespace graphdb::shard
