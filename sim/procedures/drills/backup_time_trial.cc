// A restore to a time, from a backup whose clock has made one step (rule B5). A time that the clock
// has shown once stands for the last timestamp before it, and one that it has shown twice is
// refused. A time that it has jumped over stands for the timestamp before the jump.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/backup/piece_writer.h"
#include "core/cluster/backup/time_lookup.h"
#include "core/shard/time_marks.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

class BackupTimeTrial : public PartTrial {
 public:
  explicit BackupTimeTrial(Random& rng) : PartTrial("backup", rng) {
    for (uint64_t at = kFirst; at <= kLast; ++at) {
      times_[at] =
          at == kFirst ? 1'000'000 : times_[at - 1] + kTickMs + (at == step_at_ ? step_ms_ : 0);
    }
  }

  void Run() {
    Store({kHistory, Timestamp(kFirst), true, Timestamp(), Timestamp(kFirst), times_[kFirst]}, {});
    for (uint64_t from = kFirst; from < kLast; from = logs_.back().to.value()) {
      // A piece is long if the target was down.
      const uint64_t length_max = margin_ms_ != 0 && rng_.Chance(1, 4) ? 16 : 3;
      StoreLog(from, std::min(from + 1 + rng_.Below(length_max), kLast));
    }
    const cluster::backup::Piece& any = logs_[rng_.Below(logs_.size())];
    if (rng_.Chance(1, 3) && !Has(any, step_at_)) {
      damaged_ = &any;
      store_.objects[any.ObjectName()].back() ^= 1;
    }
    for (int i = 0; i < 8; ++i) {
      const int64_t near =
          times_[rng_.Chance(1, 3) ? step_at_ - rng_.Below(2) : 2 + rng_.Below(kLast - 1)];
      const int64_t time = near + Pick<int64_t>({0, 1, -20, 20, 150, -150});
      if (time != times_[kFirst]) CheckTime(time);
    }
  }

 private:
  static constexpr char kHistory[] = "77777777777777777777777777777777";
  static constexpr uint64_t kFirst = 1;
  static constexpr uint64_t kLast = 36;
  static constexpr int64_t kTickMs = 200;

  static bool Has(const cluster::backup::Piece& piece, uint64_t at) {
    return piece.from.value() < at && at <= piece.to.value();
  }

  void Store(const cluster::backup::Piece& piece, const v1::BackupPiece& manifest) {
    cluster::backup::PieceWriter writer(store_, nullptr, piece, {});
    ExpectOk("storing a piece", env::RunBlocking(writer.Finish(manifest), nullptr));
  }

  void StoreLog(uint64_t from, uint64_t to) {
    logs_.push_back(
        {kHistory, Timestamp(kFirst), false, Timestamp(from), Timestamp(to), times_[to]});
    std::vector<shard::TimeMark> marks;
    for (uint64_t at = from; at <= to; ++at) marks.push_back({times_[at], Timestamp(at)});
    v1::BackupPiece manifest;
    *manifest.mutable_marks() = shard::PackMarks(marks);
    v1::ClockStep step;
    step.set_timestamp(step_at_);
    step.set_from_unix_ms(times_[step_at_ - 1] + margin_ms_);
    step.set_to_unix_ms(times_[step_at_] - margin_ms_);
    if (margin_ms_ != 0 && cluster::backup::ListsStep(logs_.back(), step)) {
      *manifest.add_steps() = step;
    }
    Store(logs_.back(), manifest);
  }

  // The timestamps that were issued next, each time that the clock passed `time`.
  std::set<uint64_t> Occurrences(int64_t time) const {
    std::set<uint64_t> found;
    for (uint64_t at = kFirst + 1; at <= kLast; ++at) {
      const int64_t before = times_[at - 1];
      const bool beside_step = (before < time && time <= before + margin_ms_) ||
                               (times_[at] - margin_ms_ < time && time <= times_[at]);
      if ((before < time && time <= times_[at]) || (at == step_at_ && beside_step))
        found.insert(at);
    }
    return found;
  }

  void CheckTime(int64_t time) {
    SetInput(absl::StrCat("time ", time, " among ", absl::StrJoin(times_, " "), ", margin ",
                          margin_ms_));
    const std::set<uint64_t> next = Occurrences(time);
    const absl::StatusOr<Timestamp> at = TimestampOfTime(store_, time);
    if (damaged_ != nullptr &&
        absl::c_any_of(next, [&](uint64_t one) { return Has(*damaged_, one); })) {
      Expect(!at.ok(), "a time is found in a damaged piece");
    } else if (next.size() != 1) {
      ExpectCode("a time that is not unique", absl::StatusCode::kFailedPrecondition, at.status());
    } else if (at.ok()) {
      ExpectEqual("the timestamp of a time", *next.begin() - 1, at->value());
    } else {
      // The names of the pieces do not show the times that a step back hides within one.
      const auto hides = [&](const auto& log) {
        return Has(log, step_at_) && Has(log, *next.begin());
      };
      Expect(step_ms_ < 0 && absl::c_any_of(logs_, hides),
             "a time gives " + at.status().ToString());
    }
  }

  const uint64_t step_at_ = 3 + rng_.Below(kLast - 3);  // the first timestamp after the step
  const int64_t step_ms_ = Pick<int64_t>({-2'050, -2'050, -3'000, 2'000});
  // The clock ran for so long on each side of the step. With 0, the backup has no record of it.
  const int64_t margin_ms_ = Pick<int64_t>({0, 50, 50});
  std::vector<int64_t> times_ = std::vector<int64_t>(kLast + 1);  // by timestamp
  env::MemoryObjectStore store_;
  std::vector<cluster::backup::Piece> logs_;
  const cluster::backup::Piece* damaged_ = nullptr;
};

}  // namespace

MaybeViolation TryBackupTimes(Random& rng) { return RepeatTrial<BackupTimeTrial>(2, rng); }

}  // namespace graphdb::sim
