#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/cluster/replica/snapshot_turns.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

using cluster::SnapshotTurns;

constexpr Duration kPieceEvery = Duration::Milliseconds(500);
constexpr int kTurnTicks = 120;
constexpr int kStageTimesOutTicks = 60;
constexpr uint64_t kLargePieceBytes = 2u << 20;  // above any allowance

class TurnTrial {
 public:
  explicit TurnTrial(Random& rng) : rng_(rng) {
    for (Transfer& transfer : transfers_) {
      transfer.begins = static_cast<int>(rng_.Below(8));
      transfer.pieces = 1 + rng_.Below(5);
      if (rng_.Chance(1, 5)) transfer.falls_silent = static_cast<int>(rng_.Below(16));
    }
  }

  MaybeViolation Run() {
    for (tick_ = 0; tick_ < kTurnTicks && !violation_; ++tick_) {
      for (size_t shard = 0; shard < transfers_.size(); ++shard) Step(shard);
      if (const auto waited = turns_.Due(Now())) Deliver(waited->first);
      CheckSpace();
    }
    for (size_t shard = 0; shard < transfers_.size() && !violation_; ++shard) {
      if (transfers_[shard].phase == Phase::kDone || IsSilent(transfers_[shard])) continue;
      violation_ =
          Mismatch("transfer", absl::StrCat("the snapshot of shard ", shard, " after a minute"),
                   "installed", "waiting for its turn");
    }
    return violation_;
  }

 private:
  enum class Phase : uint8_t { kOffered, kStaging, kInstalling, kDone };
  struct Transfer {
    int begins = 0;
    int falls_silent = kTurnTicks;
    uint64_t pieces = 0;
    Phase phase = Phase::kOffered;
    uint64_t id = 1;
    uint64_t staged = 0;  // pieces
    int phase_ends = 0;
  };

  Instant Now() const { return Instant() + kPieceEvery * tick_; }
  bool IsSilent(const Transfer& transfer) const { return tick_ > transfer.falls_silent; }
  static bool Receives(const Transfer& transfer) {
    return transfer.phase == Phase::kStaging || transfer.phase == Phase::kInstalling;
  }

  void Step(size_t shard) {
    Transfer& transfer = transfers_[shard];
    if (Receives(transfer) && tick_ >= transfer.phase_ends) transfer.phase = Phase::kDone;
    if (tick_ < transfer.begins || IsSilent(transfer) || transfer.phase > Phase::kStaging) return;
    v1::SnapshotPiece piece;
    piece.set_group(static_cast<uint32_t>(shard));
    piece.set_snapshot(transfer.id);
    piece.set_offset(transfer.staged * kLargePieceBytes);
    piece.set_last(transfer.staged + 1 == transfer.pieces);
    Deliver(piece);
  }

  void Deliver(const v1::SnapshotPiece& piece) {
    Transfer& transfer = transfers_[piece.group()];
    const SnapshotTurns::Verdict verdict = turns_.Judge(NodeId(1), piece, Now());
    if (verdict == SnapshotTurns::Verdict::kWait) return;
    if (verdict == SnapshotTurns::Verdict::kDecline) {
      transfer.phase = Phase::kOffered;
      transfer.staged = 0;
      ++transfer.id;
      return;
    }
    ++transfer.staged;
    transfer.phase = piece.last() ? Phase::kInstalling : Phase::kStaging;
    transfer.phase_ends =
        tick_ + (piece.last() ? static_cast<int>(rng_.Between(1, 8)) : kStageTimesOutTicks);
  }

  void CheckSpace() {
    const auto count = [this](Phase phase) {
      return std::ranges::count_if(transfers_, [&](const Transfer& one) {
        return one.phase == phase && one.staged > 1 && !IsSilent(one);
      });
    };
    const auto staging = count(Phase::kStaging);
    const auto installing = count(Phase::kInstalling);
    if (staging <= 1 && staging + installing <= 2) return;
    violation_ = Mismatch("transfer", "the large snapshots on a node",
                          "at most two, of which one is arriving",
                          absl::StrCat(staging, " arriving and ", installing, " being installed"));
  }

  Random& rng_;
  std::array<Transfer, 5> transfers_;
  SnapshotTurns turns_{[this](ShardId shard) { return Receives(transfers_[shard.value()]); }};
  int tick_ = 0;
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TrySnapshotTurns(Random& rng) { return TurnTrial(rng).Run(); }

}  // namespace graphdb::sim
