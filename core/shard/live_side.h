// LiveSide: what the entries of a live migration do to one shard of either side (rules M3 and M4).
//
// Invariants:
//   1. The epoch of the role never falls, so a delayed entry has no effect.
//   2. A role entry states the whole role, so a shard may miss any epoch.
//   3. A primary takes the hold of its stream in the entry that lets it serve clients.
//   4. A follower collects no version above `through`, and ignores those at or below it.
//   5. While a follower has an intact hold of the feed, it logs every element that it stores.
//   6. A backup's hold begins in the entry that lets a follower serve clients, and keeps its
//      changes when the shard becomes a follower again (rule B11).
//
// Lives for one log entry. Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/hold_table.h"
#include "core/storage/packed_versions.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// `readonly disable --arbiter-lost` raises a side's epoch by at least this much.
inline constexpr uint64_t kAbandonedEpochStep = uint64_t{1} << 32;

inline bool ServesClients(v1::LiveMode mode) {
  return mode == v1::LIVE_NONE || mode == v1::LIVE_PRIMARY;
}
inline bool ServesClients(const v1::ShardStateRecord& state) {
  return ServesClients(state.live().role().mode());
}
inline bool HasStream(const v1::ShardStateRecord& state) {
  return state.live().role().stream() != 0;
}
inline bool Follows(const v1::LiveRole& role, uint64_t stream) {
  return role.mode() == v1::LIVE_FOLLOWER && role.stream() == stream && !role.abandoned();
}
// Whether this is a follower whose backfill has ended, and whose counts follow the stream (rule
// X12).
bool CountsStream(const v1::ShardStateRecord& state);

// A follower logs the versions that it copies for no hold but that of the feed.
bool MayTake(const v1::TakeHold& take, const v1::ShardStateRecord& state);

// The read floor may not rise above this. The oracle of a side that does not serve clients runs on,
// but its timestamps say nothing about the versions that the side has or will receive.
uint64_t ReadFloorLimit(const v1::ShardStateRecord& state);

class LiveSide {
 public:
  // The caller stores `state` afterwards.
  LiveSide(ShardId shard, const storage::SlotSet& slots, const env::KvReader& reader,
           v1::ShardStateRecord* state, env::KvBatch* batch)
      : shard_(shard), slots_(slots), reader_(reader), state_(state), batch_(batch) {}

  // Each returns false if the entry is refused.
  absl::StatusOr<bool> SetRole(const v1::SetLiveRole& set);
  absl::StatusOr<bool> Apply(const v1::ApplyCopy& copy);
  absl::StatusOr<bool> Close(const v1::CloseStream& close);
  absl::StatusOr<bool> ExtendDigest(const v1::DigestStep& step);
  // `after` is where the next entry continues, or empty at the end.
  absl::StatusOr<bool> Undo(const v1::UndoCopy& undo, std::string* after);

 private:
  const v1::LiveRole& role() const { return state_->live().role(); }
  bool Accepts(const v1::SetLiveRole& set) const;
  absl::Status ChangeStream(const v1::SetLiveRole& set);
  absl::Status EndFeed();
  void SwitchBackup(const v1::SetLiveRole& set, HoldTable* holds);
  bool CarriesBackup() const;
  bool HasIntegrityVersion() const;
  void BeginToFollow(uint64_t base);
  void NoteProgress(const v1::ApplyCopy& copy);
  void Store(const storage::VersionView& version);

  const ShardId shard_;
  const storage::SlotSet& slots_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
};

}  // namespace graphdb::shard
