// HoldTable: the holds of one shard, as one log entry changes them.
//
//   GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard, reader));
//   const bool taken = holds.Take(take, log);
//   holds.Store(&log, &batch);
//
// Each shard stores its own holds, so it enforces their budget without asking another group, and a
// hold that has reached only some shards expires by itself. The budget is divided evenly among the
// shards, so a skewed workload uses it up sooner.
//
// Invariants:
//   1. While a hold keeps changes, the change log has every write that was applied after the hold
//      was taken, or those before `end_change` if the hold ends at a switch.
//   2. A hold that has ended never comes back, even if a delayed request takes it again. Its
//      reader fails instead of continuing after a gap.
//   3. Time is the shard's hold clock, which only log entries advance, so all replicas agree.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// Named limit "holds.count_max".
inline constexpr size_t kHoldsMax = 1024;

// Whether the hold belongs to a file that was written completely.
inline bool IsFinished(const v1::ShardHold& hold) {
  return hold.timestamp() != 0 && hold.keeps_versions_from() == 0;
}

// Whether the hold has every change for the feed since it was taken or advanced.
inline bool KeepsFeed(const v1::ShardHold& hold) {
  return hold.kind() == v1::HOLD_FEED && hold.keeps_changes() && !hold.over_budget();
}

// Whether the hold has a backup's last changes from before the shard became a follower (rule B11).
inline bool EndsAtSwitch(const v1::ShardHold& hold) { return hold.has_primary_to(); }

class HoldTable {
 public:
  static absl::StatusOr<HoldTable> Load(ShardId shard, const env::KvReader& reader);

  const std::vector<v1::ShardHold>& holds() const { return holds_; }
  // The size of the log beyond which no hold keeps the feed; 0 if none keeps it now.
  uint64_t FeedBytesLimit() const;
  bool KeepsVersionsForBackup() const;

  // Each returns false if the request is refused.
  bool Take(const v1::TakeHold& take, const v1::ChangeLogState& log);
  bool Renew(const v1::RenewHold& renew, const v1::ChangeLogState& log);
  bool Release(const v1::ReleaseHold& release, v1::ChangeLogState* log);
  void ReleaseAll(v1::ChangeLogState* log);
  // `reader` has the change log.
  absl::StatusOr<bool> Advance(const v1::AdvanceHold& advance, const env::KvReader& reader,
                               v1::ChangeLogState* log);

  // For a live migration, whose entries are ordered by their epoch. Its hold does not expire.
  // With `inherit`, the hold begins where that one does, and is not taken if that one has ended.
  void TakeForStream(v1::ShardHold hold, const std::string& inherit, const v1::ChangeLogState& log);
  void AdvanceStream(const v1::CloseStream& applied, const v1::ChangeLogState& log);
  void ReleaseStream(v1::ChangeLogState* log);
  // The shard becomes the primary, and every later commit is above `from`.
  void TakeForBackup(const v1::TakeHold& take, const v1::Moment& from,
                     const v1::ChangeLogState& log);
  // The shard stops being the primary, and no commit is above `last`.
  void EndBackupAt(const v1::Moment& last, const v1::ChangeLogState& log);
  // The versions are about to be removed. Only the changes that end at a switch stay.
  void ReleaseVersions(v1::ChangeLogState* log);
  // The change log is about to differ from the versions, for the holds that `affected` selects.
  void StopKeepingChanges(absl::FunctionRef<bool(const v1::ShardHold&)> affected);

  // Ends the holds whose time or budget is used up, writes the table, updates the summary in
  // `log`, and removes the change records that no hold needs.
  void Store(v1::ChangeLogState* log, env::KvBatch* batch);

 private:
  explicit HoldTable(ShardId shard) : shard_(shard) {}

  v1::ShardHold* Find(const std::string& id);
  v1::ShardHold& Add(const v1::TakeHold& take, const v1::ChangeLogState& log);
  template <typename Predicate>
  bool RemoveIf(Predicate predicate, v1::ChangeLogState* log);
  void Summarize(v1::ChangeLogState* log, env::KvBatch* batch) const;

  ShardId shard_;
  std::vector<v1::ShardHold> holds_;
  std::vector<std::string> changed_;  // ids whose record has to be written or deleted
};

}  // namespace graphdb::shard
