#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/cluster/replica/mark_recorder.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_past.h"
#include "core/storage/memory_kv.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

constexpr int kClockTicks = 60;
// Times are multiples of this, so that those before and after a jump coincide.
constexpr int64_t kTickMs = 500;

class SetClock final : public env::Clock {
 public:
  Instant Monotonic() override { return Instant() + Duration::Milliseconds(elapsed_ms); }
  int64_t WallUnixMilliseconds() override { return wall_ms; }

  int64_t elapsed_ms = 0;
  int64_t wall_ms = 1'000'000'000;
};

class ClockTrial {
 public:
  explicit ClockTrial(Random& rng) : rng_(rng) {
    options_.history.retention = Duration::Seconds(forgets_ ? 6 : 600);
    meta_.set_cluster_version(shard::kNewestClusterVersion);
    meta_.mutable_backup()->set_running(has_backup_);
    if (has_backup_ && rng_.Chance(2, 3)) meta_.mutable_backup()->mutable_hold();
  }

  MaybeViolation Run() {
    leader_->BecameLeader();
    periods_.push_back({clock_.wall_ms, INT64_MAX, 0});
    Issue();
    Store(leader_->TakeUnsaved());
    for (int tick = 0; tick < kClockTicks && !violation_; ++tick) {
      Tick();
      if (rng_.Chance(1, 12)) ChangeLeader();
      if (rng_.Chance(1, 10)) Jump();
      if (rng_.Chance(2, 3)) Issue();
      forgets_ ? AskRecentTime() : AskAnyTime();
      if (!forgets_ || has_backup_) AskMarks();
    }
    return violation_;
  }

 private:
  struct Issued {
    shard::TimeMark mark;
    int64_t elapsed_ms = 0;
  };
  // The clock ran steadily from one time to the other, and issued from this place of `issued_` on.
  struct Period {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    size_t first = 0;
  };

  std::unique_ptr<cluster::MarkRecorder> NewRecorder() {
    return std::make_unique<cluster::MarkRecorder>(options_, clock_, engine_, meta_);
  }

  void Store(const std::optional<v1::MetaRequest>& request) {
    if (!request.has_value()) return;
    for (int copies = rng_.Chance(1, 5) ? 2 : 1; copies > 0; --copies) {
      env::KvBatch batch;
      GRAPHDB_CHECK_OK(shard::ApplyMarks(request->add_marks(), engine_, &meta_, &batch));
      applied_ = applied_.Next();
      GRAPHDB_CHECK_OK(engine_.Write(kMetaGroup, applied_, std::move(batch)));
    }
    follower_->TakeDueRequest(/*leads=*/false);
  }

  void Tick() {
    const int64_t time_ms = kTickMs * rng_.Between(1, 4);
    clock_.elapsed_ms += time_ms;
    clock_.wall_ms += time_ms;
    // A request that is lost is repeated with the later marks.
    const std::optional<v1::MetaRequest> request = leader_->TakeDueRequest(/*leads=*/true);
    if (rng_.Chance(3, 4)) Store(request);
  }

  void ChangeLeader() {
    Issue();
    Store(leader_->TakeUnsaved());
    leader_ = std::exchange(follower_, NewRecorder());
    follower_->TakeDueRequest(/*leads=*/false);
    leader_->BecameLeader();
    Tick();
  }

  void Jump() {
    periods_.back().to_ms = clock_.wall_ms;
    const int64_t amount_ms = kTickMs * rng_.Between(3, 16);
    const int64_t last_mark_ms = issued_.back().mark.unix_ms;
    if (clock_.wall_ms - last_mark_ms > shard::kClockStepMsMin && rng_.Chance(1, 4)) {
      clock_.wall_ms = last_mark_ms;
    } else {
      clock_.wall_ms += rng_.Chance(1, 2) ? amount_ms : -amount_ms;
    }
    periods_.push_back({clock_.wall_ms, INT64_MAX, issued_.size()});
    Issue();
  }

  void Issue() {
    const Timestamp first(issued_.empty() ? 1 : issued_.back().mark.timestamp.value() + 1);
    const Timestamp last(first.value() + rng_.Below(3));
    leader_->NoteIssued(first, last);
    if (issued_.size() > periods_.back().first && issued_.back().elapsed_ms == clock_.elapsed_ms) {
      issued_.pop_back();
    }
    issued_.push_back({{clock_.wall_ms, last}, clock_.elapsed_ms});
  }

  std::vector<uint64_t> Ask(const v1::FindMarks& request) {
    const absl::StatusOr<v1::FoundMarks> found = leader_->Find(request);
    GRAPHDB_CHECK_OK(found.status());
    std::vector<uint64_t> timestamps;
    for (const shard::TimeMark& mark : shard::UnpackMarks(found->marks())) {
      timestamps.push_back(mark.timestamp.value());
    }
    return timestamps;
  }

  std::vector<uint64_t> AskTime(int64_t unix_ms) {
    v1::FindMarks request;
    request.set_before_unix_ms(unix_ms);
    return Ask(request);
  }

  // The last timestamp before each moment at which the clock showed the time. If it never did, the
  // last one before it first jumped over the time, unless that time precedes the first mark.
  std::vector<uint64_t> TimestampsOf(int64_t unix_ms) const {
    std::vector<uint64_t> shown;
    std::vector<uint64_t> skipped;
    for (size_t i = 0; i < periods_.size(); ++i) {
      const Period& period = periods_[i];
      const size_t end = i + 1 < periods_.size() ? periods_[i + 1].first : issued_.size();
      size_t next = period.first;
      while (next < end && issued_[next].mark.unix_ms < unix_ms) ++next;
      if (next == 0) continue;
      const uint64_t last = issued_[next - 1].mark.timestamp.value();
      if (period.from_ms < unix_ms && unix_ms <= period.to_ms) shown.push_back(last);
      const bool is_skipped = i > 0 && periods_[i - 1].to_ms < unix_ms && unix_ms <= period.from_ms;
      if (is_skipped && skipped.empty()) skipped.push_back(last);
    }
    return shown.empty() && unix_ms > periods_.front().from_ms ? skipped : shown;
  }

  void Expect(bool holds, const std::string& subject, const std::vector<uint64_t>& expected,
              const std::vector<uint64_t>& found) {
    if (holds || violation_) return;
    violation_ =
        Mismatch("time-marks", subject, absl::StrJoin(expected, " "), absl::StrJoin(found, " "));
  }

  void AskAnyTime() {
    const int64_t near_ms = issued_[rng_.Below(issued_.size())].mark.unix_ms;
    const int64_t unix_ms = near_ms + kTickMs / 2 * rng_.Between(-6, 6);
    const std::vector<uint64_t> expected = TimestampsOf(unix_ms);
    const std::vector<uint64_t> found = AskTime(unix_ms);
    Expect(found == expected, absl::StrCat("the timestamps of the time ", unix_ms), expected,
           found);
  }

  void AskRecentTime() {
    const Issued& one =
        issued_[issued_.size() - 1 - rng_.Below(std::min<size_t>(issued_.size(), 4))];
    const int64_t age_ms = clock_.elapsed_ms - one.elapsed_ms;
    if (age_ms == 0 || age_ms > options_.history.retention.milliseconds()) return;
    const std::vector<uint64_t> found = AskTime(one.mark.unix_ms + 1);
    const uint64_t expected = one.mark.timestamp.value();
    Expect(std::ranges::count(found, expected) == 1,
           absl::StrCat("the timestamps of the recent time ", one.mark.unix_ms + 1), {expected},
           found);
  }

  // Beyond the retention, the marks stay that a backup has yet to store.
  void AskMarks() {
    const uint64_t through = meta_.backup().through().timestamp();
    v1::FindMarks request;
    request.set_from_timestamp(through + 1 +
                               rng_.Below(issued_.back().mark.timestamp.value() - through));
    if (meta_.backup().has_hold() && rng_.Chance(1, 12)) {
      meta_.mutable_backup()->mutable_through()->set_timestamp(request.from_timestamp() - 1);
    }
    const std::vector<uint64_t> found = Ask(request);
    std::vector<uint64_t> expected;
    for (const Issued& one : issued_) {
      const uint64_t ts = one.mark.timestamp.value();
      if (ts >= request.from_timestamp() && ts <= meta_.past().last_timestamp()) {
        expected.push_back(ts);
      }
    }
    // The answer may be the first page.
    expected.resize(std::min(expected.size(), std::max<size_t>(found.size(), 1)));
    Expect(found == expected, absl::StrCat("the marks from timestamp ", request.from_timestamp()),
           expected, found);
  }

  Random& rng_;
  const bool forgets_ = rng_.Chance(1, 3);
  const bool has_backup_ = forgets_ && rng_.Chance(1, 2);
  cluster::NodeOptions options_;
  SetClock clock_;
  storage::MemoryKv engine_;
  LogIndex applied_;
  v1::MetaStateView meta_;
  std::unique_ptr<cluster::MarkRecorder> leader_ = NewRecorder();
  std::unique_ptr<cluster::MarkRecorder> follower_ = NewRecorder();
  std::vector<Issued> issued_;
  std::vector<Period> periods_;
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TryClockSteps(Random& rng) { return ClockTrial(rng).Run(); }

}  // namespace graphdb::sim
