#include "core/cluster/live/backfill.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::cluster::live {
namespace {

// A throttled copy takes this many small steps each second, so that none delays clients for long.
constexpr uint64_t kThrottledStepsPerSecond = 100;
// Pages begin at this size and double while the follower stores them within kStoreTimeMax. An
// overloaded follower would otherwise miss its heartbeats and lose each new leader to the same
// pages.
constexpr Threshold kPageKeysMin{"backfill-page-keys", 1'000};
constexpr Duration kStoreTimeMax = Duration::Milliseconds(150);
constexpr int kVerificationFailuresMax = 3;
// A primary that takes longer for a page is busy with its clients.
constexpr Duration kFetchTimeMax = Duration::Milliseconds(50);
// In keys per second. A slower copy would make tiny table files.
constexpr Threshold kRunThrottleMin{"backfill-run-throttle", 20'000};
// A run ends after this many checkpoint periods, which bounds the work that a crash loses.
constexpr int kRunPeriods = 3;
// Log entries can also store versions that a run may not hold.
constexpr int kRefusedRunsMax = 3;

uint32_t PageKeys(uint64_t wanted, const LiveOptions& options, uint64_t throttle) {
  const uint32_t most = KeysPerStep(options.page_keys, throttle, kThrottledStepsPerSecond);
  return static_cast<uint32_t>(std::min<uint64_t>(std::max(wanted, kPageKeysMin()), most));
}

PendingReply FetchPage(StreamEnds ends, uint64_t timestamp, const std::string& after, uint32_t keys,
                       const v1::CopyTally& tally) {
  v1::SideRequest request;
  request.mutable_read_page()->set_timestamp(timestamp);
  request.mutable_read_page()->set_after(after);
  request.mutable_read_page()->set_keys_max(keys);
  *request.mutable_read_page()->mutable_tally() = tally;
  return Begin(CallPrimary(std::move(ends), std::move(request)));
}

SideResult Store(StreamEnds ends, v1::ApplyCopy copy) {
  if (copy.versions().empty() && copy.retries().empty()) co_return v1::SideReply();
  co_return co_await ApplyToFollower(std::move(ends), std::move(copy), false);
}

uint64_t TalliedKeys(const v1::CopyTally& tally) {
  uint64_t keys = tally.other_keys();
  for (const v1::CopyTally::Shard& shard : tally.shards()) {
    keys += shard.nodes() + shard.relationships();
  }
  return keys;
}

// A page has one live version of each of its keys, which ascend from `from` to its own end.
void CheckBackfillPage(const v1::SideReply& page, const std::string& from, uint64_t copy_at) {
  uint64_t keys = 0;
  std::string last;
  const auto check = [&](const storage::VersionView& version) {
    GRAPHDB_CHECK(version.key >= from && version.key > last &&
                  (page.done() || version.key < page.after()))
        << storage::DescribeKey(version.key) << " is out of place in its page";
    GRAPHDB_CHECK(!version.tombstone && version.ts.value() <= copy_at)
        << storage::DescribeKey(version.key) << " is not of timestamp " << copy_at;
    last = std::string(version.key);
    ++keys;
    return absl::OkStatus();
  };
  GRAPHDB_CHECK_OK(storage::ForEachVersion(page.versions(), check));
  GRAPHDB_CHECK_EQ(keys, page.keys());
  GRAPHDB_CHECK(page.done() || page.after() >= from) << "the backfill goes backwards";
}

}  // namespace

void Backfill::SetThrottle(uint64_t throttle, bool paused) {
  if (std::exchange(throttle_, throttle) != throttle || paused) pace_ = Pace();
}

void Backfill::Restart() {
  if (!GRAPHDB_MUTANT("rule-L8.restart-drops-page")) next_.reset();
  sent_.clear();
  run_.reset();
}

PendingReply Backfill::Fetch(const std::string& after) const {
  // Another driver may have advanced the progress. Without a tally, the primary verifies its files.
  return FetchPage(ends_, progress_.copy_at(), after, PageKeys(0, context_.options.live, throttle_),
                   after == tally_after_ ? tally_ : v1::CopyTally::default_instance());
}

void Backfill::FetchAfter(const v1::SideReply& page, bool was_quick) {
  if (page.done()) return;
  const uint64_t wanted = was_quick ? page.keys() * 2 : page.keys() / 2;
  next_ = FetchPage(ends_, progress_.copy_at(), page.after(),
                    PageKeys(wanted, context_.options.live, throttle_), page.tally());
}

void Backfill::NoteStored(const v1::SideReply& last_page, uint64_t keys) {
  if (CostlyChecksEnabled() && last_page.has_tally()) {
    // The primary has counted every page that it has read, so a page that was skipped shows here.
    const uint64_t before = tally_after_ == progress_.copy_after() ? TalliedKeys(tally_) : 0;
    GRAPHDB_CHECK_EQ(TalliedKeys(last_page.tally()), before + keys)
        << "the follower has not stored the keys that the primary has read";
  }
  GRAPHDB_CHECK_SIM(!last_page.done() || (sent_.empty() && !next_.has_value()))
      << "the backfill ends with pages on their way";
  progress_.set_keys_copied(progress_.keys_copied() + keys);
  if (last_page.done()) {
    progress_.set_copy_done(true);
    progress_.set_through(progress_.copy_at());
  } else {
    progress_.set_copy_after(last_page.after());
    tally_after_ = last_page.after();
    tally_ = last_page.tally();
  }
}

Task<absl::Status> Backfill::AwaitOldest() {
  SentPage oldest = std::move(sent_.front());
  sent_.pop_front();
  GRAPHDB_CO_RETURN_IF_ERROR((co_await oldest.stored).status());
  NoteStored(oldest.page, oldest.page.keys());
  co_return absl::OkStatus();
}

Task<absl::Status> Backfill::WritePage(v1::SideReply page) {
  const Instant sent_at = Now();
  const PendingReply stored = Begin(Store(ends_, TakeCopies(&page)));
  sent_.push_back({page, stored});
  const LiveOptions& options = context_.options.live;
  const bool overlaps = !page.done() && throttle_ == 0 && page.keys() >= options.page_keys;
  while (!sent_.empty() && (!overlaps || sent_.size() >= options.pages_in_flight)) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitOldest());
  }
  FetchAfter(page, Now() - sent_at <= kStoreTimeMax);
  co_return absl::OkStatus();
}

// Staging costs the follower little, so the size of the pages follows the load of the primary.
Task<absl::Status> Backfill::StagePage(v1::SideReply page, Instant asked) {
  FetchAfter(page, Now() - asked <= kFetchTimeMax);
  if (!run_.has_value()) {
    v1::RunOwner owner;
    owner.set_stream(ends_.stream);
    run_.emplace(OpenRun{control::RunSender(context_, std::move(owner)), Now()});
  }
  run_->keys += page.keys();
  absl::Status status = co_await run_->sender.Add(std::move(*page.mutable_versions()));
  const bool is_old = Now() - run_->begun >= context_.options.live.checkpoint_period * kRunPeriods;
  if (status.ok() && !page.done() && !is_old && !run_->sender.full()) co_return status;
  if (status.ok()) status = co_await run_->sender.Ingest();
  if (status.ok()) NoteStored(page, run_->keys);
  if (absl::IsAborted(status)) ++refused_runs_;
  run_.reset();
  co_return status;
}

bool Backfill::UsesRuns() const {
  return ends_.follower == Side::kCluster && control::TakesRuns(context_) &&
         (throttle_ == 0 || throttle_ >= kRunThrottleMin()) && refused_runs_ < kRefusedRunsMax;
}

Task<absl::StatusOr<Duration>> Backfill::CopyPage() {
  const Instant begun = Now();
  pace_.Sample(begun, progress_.keys_copied());
  const bool uses_runs = UsesRuns();
  if (uses_runs ? !sent_.empty() : run_.has_value()) Restart();
  PendingReply fetched =
      next_.has_value() ? *std::exchange(next_, std::nullopt) : Fetch(progress_.copy_after());
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply page, co_await fetched);
  const uint64_t keys = page.keys();
  if (page.done() && GRAPHDB_MUTANT("rule-M1.backfill-last-page")) page.clear_versions();
  if (CostlyChecksEnabled()) {
    const std::string& from = sent_.empty() ? progress_.copy_after() : sent_.back().page.after();
    CheckBackfillPage(page, from, progress_.copy_at());
  }
  GRAPHDB_CHECK_SIM(uses_runs ? sent_.empty() : !run_.has_value()) << "pages take two ways at once";
  Task<absl::Status> copy =
      uses_runs ? StagePage(std::move(page), begun) : WritePage(std::move(page));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await copy);
  co_return std::max(TimeFor(keys, throttle_) - (Now() - begun), Duration());
}

Task<absl::Status> Backfill::CopyRetries() {
  v1::SideRequest request;
  request.mutable_read_retries()->set_stream(ends_.stream);
  *request.mutable_read_retries()->mutable_position() = progress_.retries();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply page, co_await CallPrimary(ends_, std::move(request)));
  if (!GRAPHDB_MUTANT("rule-M4.backfills-retries")) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await Store(ends_, TakeCopies(&page))).status());
  }
  const v1::RetryPosition& from = progress_.retries();
  const v1::RetryPosition& to = page.retry_position();
  GRAPHDB_CHECK_SIM(to.after().empty() ? to.shard() == from.shard() + 1
                                       : to.shard() == from.shard() && to.after() > from.after())
      << "the retry records of shard " << from.shard() << " are not read in order";
  GRAPHDB_CHECK_SIM(!HasCopies(page)) << "retry records were read and not stored";
  *progress_.mutable_retries() = page.retry_position();
  progress_.set_retries_done(page.done());
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Duration>> Backfill::Step() {
  if (progress_.copy_done()) {
    if (!progress_.retries_done()) GRAPHDB_CO_RETURN_IF_ERROR(co_await CopyRetries());
    co_return Duration();
  }
  const absl::StatusOr<Duration> pause = co_await CopyPage();
  if (pause.ok()) {
    failures_ = 0;
    co_return pause;
  }
  Restart();
  if (absl::IsDataLoss(pause.status())) {
    co_return absl::OutOfRangeError(
        absl::StrCat("the backfill is incomplete: ", pause.status().message()));
  }
  // A node that was to verify its files may be gone for good. The present leaders take its place,
  // and the digests at the cutover show whether the copy differs from theirs.
  if (tally_.compared() && ++failures_ >= kVerificationFailuresMax) tally_.Clear();
  co_return pause;
}

uint64_t Backfill::RemainingMs(uint64_t keys_left) const {
  return pace_.RemainingMs(Now(), progress_.keys_copied(), keys_left);
}

}  // namespace graphdb::cluster::live
