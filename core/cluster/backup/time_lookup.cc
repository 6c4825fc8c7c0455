#include "core/cluster/backup/time_lookup.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/piece_reader.h"
#include "core/shard/clock_steps.h"
#include "core/shard/time_marks.h"

namespace graphdb::cluster::backup {
namespace {

const Piece& PieceBefore(const Stretch& stretch, size_t i) {
  return i == 0 ? stretch.full : stretch.logs[i - 1];
}

bool Encloses(const Stretch& stretch, size_t i, int64_t unix_ms) {
  return i < stretch.logs.size() && PieceBefore(stretch, i).unix_ms < unix_ms &&
         unix_ms <= stretch.logs[i].unix_ms;
}

// A step that was not recorded may hide an occurrence from the names, close to another one.
bool IsWorthReading(const Stretch& stretch, size_t i, int64_t unix_ms) {
  return Encloses(stretch, i, unix_ms) || Encloses(stretch, i + 1, unix_ms) ||
         (i > 0 && Encloses(stretch, i - 1, unix_ms)) ||
         stretch.logs[i].unix_ms < PieceBefore(stretch, i).unix_ms - shard::kClockStepMsMin;
}

// Where the clock was set back across the time. The names of the pieces do not show a step that the
// clock has made up for within one piece. The last intact piece lists the latest steps of its
// chain, and a piece that has the time lists those before it.
Task<absl::StatusOr<std::set<Timestamp>>> StepsBackAcross(env::ObjectStore& store,
                                                          const Stretch& stretch, int64_t unix_ms,
                                                          Retry retry) {
  std::set<Timestamp> steps;
  bool has_latest = false;
  for (size_t i = stretch.logs.size(); i-- > 0;) {
    if (has_latest && !Encloses(stretch, i, unix_ms)) continue;
    const absl::StatusOr<v1::BackupPiece> manifest =
        co_await ReadManifest(store, stretch.logs[i], retry);
    if (IsDamage(manifest.status())) continue;  // the walk reports it if it is needed
    if (!manifest.ok()) co_return manifest.status();
    has_latest = true;
    for (const v1::ClockStep& step : manifest->steps()) {
      if (step.to_unix_ms() < unix_ms && unix_ms <= step.from_unix_ms()) {
        steps.emplace(step.timestamp());
      }
    }
  }
  co_return steps;
}

// Follows the clock from mark to mark.
class ClockWalk {
 public:
  explicit ClockWalk(int64_t unix_ms) : unix_ms_(unix_ms) {}

  // Nothing is known about the clock since the previous mark.
  void SkipTo(const Piece& piece) {
    JumpTo(piece.unix_ms);
    at_ = piece.to;
    if (piece.full && piece.unix_ms == unix_ms_) fallback_ = piece.to;
  }

  void Follow(const Piece& piece, const v1::BackupPiece& manifest) {
    auto step = manifest.steps().begin();
    for (const shard::TimeMark& mark : shard::UnpackMarks(manifest.marks())) {
      for (; step != manifest.steps().end() && step->timestamp() <= mark.timestamp.value();
           ++step) {
        if (step->timestamp() <= at_.value() || GRAPHDB_MUTANT("rule-B5.backup-has-steps"))
          continue;
        RunTo(step->from_unix_ms());
        if (!passed_ && unix_ms_ <= step->to_unix_ms()) fallback_ = at_;
        JumpTo(step->to_unix_ms());
      }
      if (mark.timestamp <= at_) continue;
      RunTo(mark.unix_ms);
      at_ = std::min(mark.timestamp, piece.to);
    }
    if (piece.unix_ms > clock_ms_) RunTo(piece.unix_ms);
    // The clock was set back, and no mark shows it.
    if (piece.unix_ms + shard::kClockStepMsMin < clock_ms_) JumpTo(piece.unix_ms);
    at_ = piece.to;
  }

  absl::StatusOr<Timestamp> Result() const {
    const std::string time = MomentTimeText(unix_ms_);
    if (shown_.size() > 1 && !GRAPHDB_MUTANT("rule-B5.ambiguous-restore")) {
      return shard::AmbiguousTime(time, shown_);
    }
    if (!shown_.empty()) return shown_.back();
    if (fallback_.has_value()) return *fallback_;
    return absl::FailedPreconditionError(absl::StrCat(
        "it does not have ", time, "; the clock was wrong for a while, and jumped over that time"));
  }

 private:
  void RunTo(int64_t next_ms) {
    if (clock_ms_ < unix_ms_ && unix_ms_ <= next_ms) {
      if (!shown_.empty() && (!set_back_ || shown_.back() == at_)) shown_.pop_back();
      shown_.push_back(at_);
      set_back_ = false;
    }
    JumpTo(next_ms);
  }

  void JumpTo(int64_t next_ms) {
    set_back_ = set_back_ || next_ms + shard::kClockStepMsMin < clock_ms_;
    passed_ = passed_ || unix_ms_ <= next_ms;
    clock_ms_ = next_ms;
  }

  const int64_t unix_ms_;
  int64_t clock_ms_ = 0;
  Timestamp at_;
  bool passed_ = false;    // the clock has been at or beyond the time
  bool set_back_ = false;  // since the last occurrence
  std::vector<Timestamp> shown_;
  std::optional<Timestamp> fallback_;  // for a time that no mark has followed
};

}  // namespace

bool ListsStep(const Piece& piece, const v1::ClockStep& step) {
  const Timestamp at(step.timestamp());
  const bool goes_back = step.to_unix_ms() < step.from_unix_ms();
  return (goes_back ? piece.chain : piece.from) < at && at <= piece.to;
}

bool EnclosesTime(const Stretch& stretch, int64_t unix_ms) {
  for (size_t i = 0; i < stretch.logs.size(); ++i) {
    if (Encloses(stretch, i, unix_ms)) return true;
  }
  return unix_ms == stretch.full.unix_ms;
}

Task<absl::StatusOr<Timestamp>> TimestampOfTime(env::ObjectStore& store,
                                                std::vector<const Stretch*> stretches,
                                                int64_t unix_ms, Retry retry) {
  ClockWalk walk(unix_ms);
  for (const Stretch* stretch : stretches) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::set<Timestamp> steps,
                                co_await StepsBackAcross(store, *stretch, unix_ms, retry));
    walk.SkipTo(stretch->full);
    for (size_t i = 0; i < stretch->logs.size(); ++i) {
      const Piece& piece = stretch->logs[i];
      const bool has_step = steps.upper_bound(piece.from) != steps.upper_bound(piece.to);
      if (!has_step && !IsWorthReading(*stretch, i, unix_ms)) {
        walk.SkipTo(piece);
        continue;
      }
      const absl::StatusOr<v1::BackupPiece> manifest = co_await ReadManifest(store, piece, retry);
      const bool needed = Encloses(*stretch, i, unix_ms) || !IsDamage(manifest.status());
      if (!manifest.ok() && needed) co_return manifest.status();
      manifest.ok() ? walk.Follow(piece, *manifest) : walk.SkipTo(piece);
    }
  }
  co_return walk.Result();
}

}  // namespace graphdb::cluster::backup
