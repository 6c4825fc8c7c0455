#include "core/cluster/replica/snapshot_turns.h"

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"

namespace graphdb::cluster {
namespace {

// Named limit "copy.allowance_bytes", before compression.
constexpr Threshold kAllowanceBytes{"snapshot-allowance-bytes", 1u << 20};
// A sender that is alive sends something every three seconds.
constexpr Duration kTurnSilenceMax = Duration::Seconds(5);
// It repeats a first piece twice a second.
constexpr Duration kWaitSilenceMax = Duration::Seconds(2);

}  // namespace

bool SnapshotTurns::HasRoom(Instant now) {
  std::erase_if(turns_, [this](const auto& turn) { return !receives_(turn.first); });
  std::erase_if(waiting_, [now](const Waiting& one) { return now - one.heard > kWaitSilenceMax; });
  GRAPHDB_CHECK_SIM(absl::c_all_of(waiting_, [this](const Waiting& one) {
    const ShardId group(static_cast<uint16_t>(one.first.group()));
    const auto is_of_group = [&](const Waiting& other) {
      return other.first.group() == group.value();
    };
    return large_.contains(group) && !turns_.contains(group) && one.first.offset() == 0 &&
           absl::c_count_if(waiting_, is_of_group) == 1;
  }));
  int installing = 0;
  for (const auto& [group, turn] : turns_) {
    if (now - turn.heard > kTurnSilenceMax) continue;
    if (!turn.received) return false;
    ++installing;
  }
  return installing <= 1;
}

SnapshotTurns::Verdict SnapshotTurns::Judge(NodeId from, const v1::SnapshotPiece& piece,
                                            Instant now) {
  const ShardId group(static_cast<uint16_t>(piece.group()));
  if (group == kMetaGroup || GRAPHDB_MUTANT("rule-L9.turns")) return Verdict::kTake;
  const bool has_room = HasRoom(now);
  if (!turns_.contains(group)) {
    if (piece.offset() < kAllowanceBytes() && !large_.contains(group)) return Verdict::kTake;
    // The rest of a transfer that has ended must not hold up another.
    if (piece.offset() != 0 && !receives_(group)) return Verdict::kDecline;
    const auto place = absl::c_find_if(
        waiting_, [&piece](const Waiting& one) { return one.first.group() == piece.group(); });
    if (!has_room || place != waiting_.begin()) {
      GRAPHDB_COVER("cluster.snapshot_waits_for_turn");
      large_.insert(group);
      if (piece.offset() != 0) return Verdict::kDecline;
      (place == waiting_.end() ? waiting_.emplace_back() : *place) = {from, piece, now};
      return Verdict::kWait;
    }
    if (place != waiting_.end()) waiting_.erase(place);
    large_.erase(group);
  }
  Turn& turn = turns_[group];
  const bool same = turn.transfer == piece.snapshot();
  turn = {now, piece.snapshot(), piece.last() || (same && turn.received)};
  return Verdict::kTake;
}

std::optional<SnapshotTurns::Waiting> SnapshotTurns::Due(Instant now) {
  if (!HasRoom(now) || waiting_.empty()) return std::nullopt;
  return waiting_.front();
}

}  // namespace graphdb::cluster
