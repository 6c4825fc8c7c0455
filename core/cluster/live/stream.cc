#include "core/cluster/live/stream.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/txn/shard_leader.h"

namespace graphdb::cluster::live {
namespace {

// A throttled scan takes this many small steps each second, so that none delays clients for long.
constexpr uint64_t kThrottledStepsPerSecond = 100;
// A digest only reads, so a throttle allows it this many times the keys of a backfill.
constexpr uint64_t kDigestSpeedup = 3;
constexpr uint32_t kDigestEntriesPerCall = 16;
constexpr int kIdlePeriods = 4;
constexpr Duration kReaderPause = Duration::Microseconds(500);
constexpr Duration kDigestRetryPause = Duration::Milliseconds(100);
constexpr Duration kHistoryStep = Duration::Seconds(1);

absl::Status RoleChangedError() {
  return absl::AbortedError("a side of the migration does not have the expected role");
}

bool Reaches(const v1::LogPosition& position, const v1::LogPosition& end) {
  if (position.next_size() != end.next_size()) return false;
  const int shards = GRAPHDB_MUTANT("rule-M3.every-shard-drained") ? 1 : end.next_size();
  for (int shard = 0; shard < shards; ++shard) {
    if (position.next(shard) < end.next(shard)) return false;
  }
  return true;
}

uint64_t Sum(const v1::LogPosition& position) {
  uint64_t sum = 0;
  for (const uint64_t next : position.next()) sum += next;
  return sum;
}

void MergeNumbers(const google::protobuf::RepeatedField<uint64_t>& other,
                  google::protobuf::RepeatedField<uint64_t>* numbers) {
  if (numbers->size() < other.size()) numbers->Resize(other.size(), 0);
  for (int i = 0; i < other.size(); ++i) numbers->Set(i, std::max(numbers->Get(i), other[i]));
}

uint32_t KeysPerStep(uint32_t unthrottled, uint64_t per_second) {
  if (per_second == 0) return unthrottled;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(per_second / kThrottledStepsPerSecond, 1, unthrottled));
}

Duration TimeFor(uint64_t keys, uint64_t per_second) {
  if (per_second == 0) return Duration();
  return Duration::Microseconds(static_cast<int64_t>(keys * 1'000'000 / per_second));
}

}  // namespace

bool MergeProgress(const v1::LiveProgress& other, v1::LiveProgress* progress) {
  const std::string before = progress->SerializeAsString();
  if (!other.position().next().empty()) {
    MergeNumbers(other.position().next(), progress->mutable_position()->mutable_next());
    MergeNumbers(other.position().bytes(), progress->mutable_position()->mutable_bytes());
  }
  if (progress->copy_at() == 0) progress->set_copy_at(other.copy_at());
  progress->set_copy_after(std::max(progress->copy_after(), other.copy_after()));
  progress->set_keys_copied(std::max(progress->keys_copied(), other.keys_copied()));
  progress->set_copy_done(progress->copy_done() || other.copy_done());
  if (std::pair(other.retries().shard(), other.retries().after()) >
      std::pair(progress->retries().shard(), progress->retries().after())) {
    *progress->mutable_retries() = other.retries();
  }
  progress->set_retries_done(progress->retries_done() || other.retries_done());
  // An idle primary's timestamp rises with every round, which alone is not worth a checkpoint.
  const bool risen = progress->SerializeAsString() != before;
  progress->set_through(std::max(progress->through(), other.through()));
  return risen;
}

Stream::Stream(const Context& context, Link& link, const v1::LiveState& state)
    : context_(context),
      link_(link),
      source_(SourceOf(state)),
      id_(state.stream().id()),
      primary_{PrimaryOf(state)},
      follower_{FollowerOf(state)} {
  Follow(state);
}

void Stream::Follow(const v1::LiveState& state) {
  paused_ = state.paused() || state.phase() == v1::MIGRATION_STOPPED;
  if (throttle_ != state.throttle()) copy_pace_ = Pace();
  if (paused_) copy_pace_ = stream_pace_ = Pace();
  throttle_ = state.throttle();
  checkpoint_ = state.stream().progress();
  if (checkpoint_.copy_after() > progress_.copy_after()) next_page_.reset();
  MergeProgress(checkpoint_, &progress_);
}

void Stream::End() {
  ended_ = true;
  for (Completion<uint64_t>& fresh : std::exchange(arrived_, {})) readers_.push_back({fresh, 0});
  for (Reader& reader : std::exchange(readers_, {})) {
    if (!reader.fresh.resolved()) reader.fresh.Resolve(0);
  }
}

Task<absl::StatusOr<v1::SideReply>> Stream::CallPrimary(v1::SideRequest request) {
  const std::shared_ptr<Stream> self = shared_from_this();  // a prefetch may outlive the stream
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply,
                              co_await link_.Call(source_, primary_.side, std::move(request)));
  if (reply.refused()) co_return RoleChangedError();
  if (!reply.log_lost().empty() && !GRAPHDB_MUTANT("rule-M4.lost-log-stops")) {
    co_return absl::OutOfRangeError(absl::StrCat(
        "the primary no longer has changes that the follower needs: ", reply.log_lost()));
  }
  if (!reply.log_lost().empty()) *reply.mutable_read_to() = reply.end();
  co_return reply;
}

Task<absl::StatusOr<v1::SideState>> Stream::Apply(v1::SideReply* read, bool every_shard) {
  id_bound_ = std::max(id_bound_, read->id_bound());
  const bool has_data = !read->versions().empty() || !read->retries().empty();
  if (!has_data && !every_shard) co_return v1::SideState();
  v1::ApplyCopy copy;
  copy.set_stream(id_);
  copy.set_versions(std::move(*read->mutable_versions()));
  *copy.mutable_retries() = std::move(*read->mutable_retries());
  // Only a pull brings a bound for the ids in the copy, which a complete follower must have.
  if (read->has_end()) copy.set_through(progress_.through());
  copy.set_collect_below(CollectBelow());
  copy.set_id_bound(id_bound_);
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      v1::SideReply reply,
      co_await link_.Apply(source_, follower_.side, std::move(copy), every_shard));
  if (reply.refused()) co_return RoleChangedError();
  unannounced_ = has_data;
  if (every_shard) {
    announced_at_ = Now();
    Note(reply.state(), &follower_);
  }
  co_return std::move(*reply.mutable_state());
}

Completion<absl::StatusOr<v1::SideReply>> Stream::FetchPage(const std::string& after) {
  v1::SideRequest request;
  request.mutable_read_page()->set_timestamp(progress_.copy_at());
  request.mutable_read_page()->set_after(after);
  request.mutable_read_page()->set_keys_max(
      KeysPerStep(context_.options.live.page_keys, throttle_));
  Completion<absl::StatusOr<v1::SideReply>> page;
  Spawn(CallPrimary(std::move(request)),
        [page](absl::StatusOr<v1::SideReply> reply) mutable { page.Resolve(std::move(reply)); });
  return page;
}

// The next page is read while this one is applied.
Task<absl::StatusOr<Duration>> Stream::CopyPage() {
  const Instant begun = Now();
  if (!copy_pace_.first.has_value()) copy_pace_.first = {begun, progress_.keys_copied()};
  Completion<absl::StatusOr<v1::SideReply>> fetched = next_page_.has_value()
                                                          ? *std::exchange(next_page_, std::nullopt)
                                                          : FetchPage(progress_.copy_after());
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply page, co_await fetched);
  std::optional<Completion<absl::StatusOr<v1::SideReply>>> next;
  if (!page.done()) next = FetchPage(page.after());
  if (!page.done() || !GRAPHDB_MUTANT("rule-M1.backfill-last-page")) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await Apply(&page, false)).status());
  }
  next_page_ = std::move(next);
  progress_.set_keys_copied(progress_.keys_copied() + page.keys());
  if (page.done()) {
    progress_.set_copy_done(true);
    progress_.set_through(progress_.copy_at());
  } else {
    progress_.set_copy_after(page.after());
  }
  co_return std::max(TimeFor(page.keys(), throttle_) - (Now() - begun), Duration());
}

Task<absl::Status> Stream::CopyRetries() {
  v1::SideRequest request;
  request.mutable_read_retries()->set_stream(id_);
  *request.mutable_read_retries()->mutable_position() = progress_.retries();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply page, co_await CallPrimary(std::move(request)));
  if (!GRAPHDB_MUTANT("rule-M4.backfills-retries")) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await Apply(&page, false)).status());
  }
  *progress_.mutable_retries() = page.retry_position();
  progress_.set_retries_done(page.done());
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Duration>> Stream::CopyStep() {
  if (!progress_.copy_done()) co_return co_await CopyPage();
  if (!progress_.retries_done()) GRAPHDB_CO_RETURN_IF_ERROR(co_await CopyRetries());
  co_return Duration();
}

void Stream::Advance(const v1::SideReply& pulled, Instant begun) {
  v1::LogPosition* const position = progress_.mutable_position();
  const uint64_t before = Sum(position->next().empty() ? pulled.state().hold() : *position);
  MergeNumbers(pulled.read_to().next(), position->mutable_next());
  MergeNumbers(pulled.read_to().bytes(), position->mutable_bytes());
  records_shipped_ += Sum(*position) - std::min(before, Sum(*position));
  lag_records_ = Sum(pulled.end()) - std::min(Sum(pulled.end()), Sum(*position));
  if (lag_records_ == 0) stream_pace_ = Pace();
  if (lag_records_ != 0 && !stream_pace_.first) stream_pace_.first = {begun, records_shipped_};
  if (!target_.has_value() || Reaches(*position, pulled.end())) {
    target_ = Target{pulled.end(), pulled.resolved(), begun};
  }
  if (!Reaches(*position, target_->end)) return;
  MergeNumbers(target_->end.bytes(), position->mutable_bytes());
  progress_.set_through(std::max(progress_.through(), target_->resolved));
  complete_at_ = target_->begun;
  target_.reset();
}

Task<absl::StatusOr<Duration>> Stream::Round() {
  const Instant begun = Now();
  std::vector<Completion<uint64_t>> arrived = std::exchange(arrived_, {});
  v1::SideRequest request;
  v1::PullChanges* const pull = request.mutable_pull();
  pull->set_stream(id_);
  *pull->mutable_from() = progress_.position();
  const bool early = GRAPHDB_MUTANT("rule-M4.checkpoint-before-drop");
  *pull->mutable_checkpoint() = early ? progress_.position() : checkpoint_.position();
  pull->set_copied(checkpoint_.copy_done());
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply pulled, co_await CallPrimary(std::move(request)));
  Note(pulled.state(), &primary_);
  for (Completion<uint64_t>& fresh : arrived) readers_.push_back({fresh, pulled.timestamp()});
  const bool has_data = !pulled.versions().empty() || !pulled.retries().empty();
  const LiveOptions& options = context_.options.live;
  const bool announce = !announced_at_.has_value() ||
                        begun - *announced_at_ >= options.checkpoint_period ||
                        (unannounced_ && !has_data && !HasReaders());
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Apply(&pulled, announce)).status());
  Advance(pulled, begun);
  ServeReaders();
  if (lag_records_ != 0 || !arrived_.empty()) co_return Duration();
  if (!readers_.empty()) co_return kReaderPause;
  co_return unannounced_ ? options.pull_period : options.pull_period* kIdlePeriods;
}

Task<absl::StatusOr<Stream::Fenced>> Stream::Drain(v1::AssignRole fence) {
  for (;;) {  // a fenced primary's logs do not grow
    const Instant begun = Now();
    v1::SideRequest request;
    *request.mutable_assign() = fence;
    *request.mutable_assign()->mutable_from() = progress_.position();
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply last, co_await CallPrimary(std::move(request)));
    const bool complete = Reaches(last.read_to(), last.end());
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideState follower, co_await Apply(&last, complete));
    Advance(last, begun);
    if (complete) co_return Fenced{last.timestamp(), last.id_bound(), last.state(), follower};
    GRAPHDB_COVER("live.drain_in_parts");
  }
}

Completion<uint64_t> Stream::AwaitFresh() {
  Completion<uint64_t> fresh;
  if (GRAPHDB_MUTANT("rule-M5.fresh-round") && complete_at_.has_value()) {
    fresh.Resolve(progress_.through());
    return fresh;
  }
  std::erase_if(arrived_, [](const Completion<uint64_t>& one) { return one.resolved(); });
  arrived_.push_back(fresh);
  context_.env.scheduler.After(context_.options.live.read_wait, "live.read_wait",
                               [fresh]() mutable {
                                 if (!fresh.resolved()) fresh.Resolve(0);
                               });
  return fresh;
}

void Stream::ServeReaders() {
  for (Reader& reader : std::exchange(readers_, {})) {
    if (reader.fresh.resolved()) continue;
    if (reader.timestamp <= progress_.through() || GRAPHDB_MUTANT("rule-M5.waits-for-apply")) {
      reader.fresh.Resolve(reader.timestamp);
    } else {
      readers_.push_back(std::move(reader));
    }
  }
}

// The follower keeps old versions for as long as a primary would.
uint64_t Stream::CollectBelow() {
  const Instant now = Now();
  if (history_.empty() || now - history_.back().first >= kHistoryStep) {
    history_.emplace_back(now, progress_.through());
  }
  const Duration retention =
      txn::ShardLeaderOptions().janitor_period * context_.options.tuning.version_retention_periods;
  while (history_.size() > 1 && now - history_[1].first >= retention) history_.pop_front();
  return now - history_.front().first >= retention ? history_.front().second : 0;
}

void Stream::Note(const v1::SideState& state, SideFacts* facts) {
  facts->read_only = state.read_only();
  facts->digest_ready = facts->digest_ready || state.digest().complete();
  if (facts == &primary_ && state.digest().complete()) {
    keys_total_ = state.digest().nodes() + 3 * state.digest().relationships();
  }
}

void Stream::ComputeDigest(Side side) {
  SideFacts* const facts = side == primary_.side ? &primary_ : &follower_;
  if (facts->digest_running || facts->digest_ready) return;
  facts->digest_running = true;
  Spawn(RunDigest(facts),
        [self = shared_from_this(), facts](bool) { facts->digest_running = false; });
}

Task<bool> Stream::RunDigest(SideFacts* facts) {
  while (!ended_ && !paused_ && !facts->digest_ready) {
    const uint64_t per_second = std::min(throttle_, uint64_t{1} << 40) * kDigestSpeedup;
    const uint32_t keys =
        KeysPerStep(context_.options.live.digest_keys * kDigestEntriesPerCall, per_second);
    v1::SideRequest request;
    request.mutable_digest()->set_stream(id_);
    request.mutable_digest()->set_entries_max(keys);
    const absl::StatusOr<v1::SideReply> reply =
        co_await link_.Call(source_, facts->side, std::move(request));
    const bool stepped = reply.ok() && !reply->refused();
    if (stepped) Note(reply->state(), facts);
    (void)co_await context_.router.Sleep(stepped ? TimeFor(keys, per_second) : kDigestRetryPause);
  }
  co_return true;
}

std::optional<Duration> Stream::Lag() const {
  if (!complete_at_.has_value()) return std::nullopt;
  return Now() - *complete_at_;
}

uint64_t Stream::Pace::RemainingMs(Instant now, uint64_t done, uint64_t remaining) const {
  if (!first.has_value() || done <= first->second) return 0;
  const auto elapsed_ms = static_cast<double>((now - first->first).milliseconds());
  return static_cast<uint64_t>(elapsed_ms * static_cast<double>(remaining) /
                               static_cast<double>(done - first->second));
}

void Stream::Describe(v1::MigrationStatus* status) const {
  const uint64_t copied = progress_.keys_copied();
  status->set_keys_copied(copied);
  // The count is of the present graph, and the backfill copies an earlier one.
  const uint64_t total = keys_total_ == 0 ? 0 : std::max(keys_total_, copied);
  status->set_keys_total(progress_.copy_done() ? copied : total);
  status->set_through(progress_.through());
  status->set_lag_records(lag_records_);
  status->set_lag_ms(static_cast<uint64_t>(Lag().value_or(Duration()).milliseconds()));
  status->set_records_shipped(records_shipped_);
  status->set_remaining_ms(
      progress_.copy_done()
          ? stream_pace_.RemainingMs(Now(), records_shipped_, lag_records_)
          : copy_pace_.RemainingMs(Now(), copied, total - std::min(total, copied)));
}

}  // namespace graphdb::cluster::live
