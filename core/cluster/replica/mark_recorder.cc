#include "core/cluster/replica/mark_recorder.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_past.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kStoreEvery = Duration::Seconds(1);
// Reached only while marks cannot be stored; the older half is then dropped.
constexpr size_t kUnsavedMarksMax = 60'000;

}  // namespace

void MarkRecorder::BecameLeader() {
  clock_base_ms_ = meta_.past().clock_ms();
  leads_since_ = clock_.Monotonic();
  WatchClocks(/*leads=*/false);
  std::optional<int64_t> mark_ms;
  if (const uint64_t blocks = meta_.past().next_block(); blocks > 0) {
    const auto marks = shard::ReadMarkBlock(engine_, blocks - 1);
    if (marks.ok()) mark_ms = marks->back().unix_ms;
  }
  std::optional<Duration> age;
  if (last_stored_at_.has_value()) age = clock_.Monotonic() - *last_stored_at_;
  steps_.Begin(mark_ms, age);
}

void MarkRecorder::WatchClocks(bool leads) {
  if (leads) steps_.Read();
  const uint64_t before = std::exchange(last_stored_, meta_.past().last_timestamp());
  if (before != 0 && before != last_stored_) last_stored_at_ = clock_.Monotonic();
}

uint64_t MarkRecorder::ClockMs() const {
  const Duration led = clock_.Monotonic() - leads_since_;
  return clock_base_ms_ + static_cast<uint64_t>(led.milliseconds());
}

bool MarkRecorder::IsWanted() const {
  return options_.history.retention > Duration() || meta_.backup().running() ||
         meta_.feed().has_hold();
}

bool MarkRecorder::stores() const { return IsWanted() && shard::FeaturesOf(meta_).operations; }

bool MarkRecorder::KeepsVersions() const {
  return options_.history.retention >
         txn::ShardLeaderOptions().janitor_period * options_.tuning.version_retention_periods;
}

void MarkRecorder::NoteIssued(Timestamp first, Timestamp last) {
  if (!IsWanted() || (!unsaved_.empty() && last <= unsaved_.back().timestamp)) return;
  const int64_t now_ms = steps_.Read();
  std::optional<v1::ClockStep> step = steps_.Take();
  // After a step, the same millisecond is another moment.
  const bool same_moment =
      !step.has_value() && !unsaved_.empty() && unsaved_.back().unix_ms == now_ms;
  if (step.has_value() && shard::FeaturesOf(meta_).clock_steps &&
      !GRAPHDB_MUTANT("rule-B5.records-steps")) {
    step->set_timestamp(first.value());
    if (unsaved_steps_.size() == shard::kClockStepsMax)
      unsaved_steps_.erase(unsaved_steps_.begin());
    unsaved_steps_.push_back(*std::move(step));
  }
  if (same_moment || (!unsaved_.empty() && GRAPHDB_MUTANT("rule-B5.marks-each-millisecond"))) {
    unsaved_.pop_back();
  }
  if (unsaved_.size() >= kUnsavedMarksMax) {
    unsaved_.erase(unsaved_.begin(), unsaved_.begin() + kUnsavedMarksMax / 2);
  }
  unsaved_.push_back({now_ms, last});
}

void MarkRecorder::ForgetStored() {
  const auto is_stored = [this](const shard::TimeMark& mark) {
    return mark.timestamp.value() <= meta_.past().last_timestamp();
  };
  unsaved_.erase(unsaved_.begin(),
                 std::partition_point(unsaved_.begin(), unsaved_.end(), is_stored));
  std::erase_if(unsaved_steps_, [this](const v1::ClockStep& step) {
    return step.timestamp() <= meta_.past().last_timestamp();
  });
}

std::optional<v1::MetaRequest> MarkRecorder::TakeDueRequest(bool leads) {
  WatchClocks(leads);
  ForgetStored();
  // Otherwise the shards would keep their versions for good after the retention was set to 0.
  const bool frees_versions = leads && meta_.past().keeps_versions() && !KeepsVersions();
  if (!shard::FeaturesOf(meta_).operations || (unsaved_.empty() && !frees_versions)) {
    return std::nullopt;
  }
  // A former leader sends its marks at once, because those of its successor would hide them.
  const Instant now = clock_.Monotonic();
  const bool deposed = sent_as_leader_ && !leads;
  if (!deposed && sent_at_.has_value() && now - *sent_at_ < kStoreEvery) return std::nullopt;
  return TakeRequest(leads);
}

std::optional<v1::MetaRequest> MarkRecorder::TakeUnsaved() {
  ForgetStored();
  if (!stores() || unsaved_.empty()) return std::nullopt;
  return TakeRequest(/*leads=*/true);
}

v1::MetaRequest MarkRecorder::TakeRequest(bool leads) {
  GRAPHDB_CHECK_SIM(std::ranges::is_sorted(unsaved_, {}, &shard::TimeMark::timestamp));
  GRAPHDB_CHECK_SIM(unsaved_.empty() ||
                    unsaved_.front().timestamp.value() > meta_.past().last_timestamp());
  sent_at_ = clock_.Monotonic();
  sent_as_leader_ = leads;
  v1::MetaRequest request;
  v1::AddMarks& add = *request.mutable_add_marks();
  add.mutable_block()->set_clock_ms(ClockMs());
  *add.mutable_block()->mutable_marks() = shard::PackMarks(unsaved_);
  add.mutable_steps()->Assign(unsaved_steps_.begin(), unsaved_steps_.end());
  add.set_retention_ms(static_cast<uint64_t>(options_.history.retention.milliseconds()));
  add.set_keeps_versions(KeepsVersions());
  return request;
}

absl::StatusOr<std::vector<shard::TimeMark>> MarkRecorder::FindTime(int64_t unix_ms) const {
  v1::PastState past = meta_.past();
  for (const v1::ClockStep& step : unsaved_steps_) {
    GRAPHDB_RETURN_IF_ERROR(shard::AppendStep(engine_, step, &past));
  }
  const std::vector<v1::ClockStep> steps(past.steps().begin(), past.steps().end());
  std::vector<shard::TimeMark> marks;
  for (const shard::SteadyPeriod& period : shard::PeriodsOfTime(steps, unix_ms)) {
    std::optional<shard::TimeMark> mark = shard::LastMarkBefore(unsaved_, unix_ms, period);
    if (!mark.has_value()) {
      GRAPHDB_ASSIGN_OR_RETURN(mark, shard::StoredMarkBefore(engine_, past, unix_ms, period));
    }
    if (mark.has_value() && (marks.empty() || marks.back() != *mark)) marks.push_back(*mark);
  }
  return marks;
}

absl::StatusOr<v1::FoundMarks> MarkRecorder::Find(const v1::FindMarks& request) {
  ForgetStored();
  const v1::PastState& past = meta_.past();
  std::vector<shard::TimeMark> marks;
  if (request.has_before_unix_ms()) {
    GRAPHDB_ASSIGN_OR_RETURN(marks, FindTime(request.before_unix_ms()));
  } else if (request.has_from_timestamp()) {
    const Timestamp from(request.from_timestamp());
    if (from.value() <= past.last_timestamp()) {
      GRAPHDB_ASSIGN_OR_RETURN(marks, shard::StoredMarksFrom(engine_, past, from));
    }
  }
  shard::TimeMark oldest;  // The past begins with the first mark that is stored.
  if (past.next_block() > 0) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto block, shard::ReadMarkBlock(engine_, past.kept_block()));
    oldest = block.front();
  }
  v1::FoundMarks found;
  *found.mutable_marks() = shard::PackMarks(marks);
  found.set_last_timestamp(unsaved_.empty() ? past.last_timestamp()
                                            : unsaved_.back().timestamp.value());
  found.mutable_oldest()->set_timestamp(oldest.timestamp.value());
  found.mutable_oldest()->set_unix_ms(oldest.unix_ms);
  found.set_now_unix_ms(clock_.WallUnixMilliseconds());
  found.set_clock_ms(std::max(ClockMs(), past.clock_ms()));
  found.set_replaced_at(std::max(meta_.history().forked_at(), meta_.copy().floor()));
  return found;
}

}  // namespace graphdb::cluster
