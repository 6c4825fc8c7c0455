#include "core/cluster/live/stream.h"

#include <algorithm>
#include <functional>
#include <string>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster::live {
namespace {

constexpr int kIdlePeriods = 4;
constexpr Duration kReaderPause = Duration::Microseconds(500);
constexpr Duration kHistoryStep = Duration::Seconds(1);
// The follower looks up the predecessor of each version on its event loop, and in a large graph
// that is a read from disk. A whole pull at once would delay its heartbeats until it lost its
// leaderships.
constexpr size_t kItemsPerApply = 512;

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

// The same as Reaches, for the checks. Every position is at or beyond an empty one.
bool IsAtOrBeyond(const v1::LogPosition& position, const v1::LogPosition& other) {
  return other.next().empty() ||
         absl::c_equal(position.next(), other.next(), std::greater_equal<>());
}

bool Includes(const v1::LiveProgress& progress, const v1::LiveProgress& other) {
  return IsAtOrBeyond(progress.position(), other.position()) &&
         progress.through() >= other.through() && progress.copy_after() >= other.copy_after() &&
         (other.copy_at() == 0 || progress.copy_at() == other.copy_at()) &&
         (progress.copy_done() || !other.copy_done()) &&
         (progress.retries_done() || !other.retries_done()) &&
         progress.retries().shard() >= other.retries().shard();
}

// `pulled` was read from the position of `progress`. `is_exact` says that its `through` has come
// from a pull, so that no record of the time before the copy is left in the logs.
void CheckPull(const v1::SideReply& pulled, const v1::LiveProgress& progress, bool is_exact) {
  const v1::LogPosition& from =
      progress.position().next().empty() ? pulled.state().hold() : progress.position();
  GRAPHDB_CHECK(progress.copy_done() && progress.retries_done()) << "the backfill is unfinished";
  GRAPHDB_CHECK(IsAtOrBeyond(pulled.read_to(), from) &&
                IsAtOrBeyond(pulled.end(), pulled.read_to()))
      << "the pull ends outside the primary's logs";
  GRAPHDB_CHECK(Sum(pulled.read_to()) > Sum(from) || Sum(from) == Sum(pulled.end()))
      << "the pull has left records unread and brought none";
  GRAPHDB_CHECK_LE(pulled.resolved(), pulled.timestamp());
  GRAPHDB_CHECK_LE(progress.through(), pulled.timestamp())
      << "the follower is ahead of the primary";
  const auto check = [&](const storage::VersionView& version) {
    GRAPHDB_CHECK(!is_exact || version.ts.value() > progress.through())
        << storage::DescribeKey(version.key) << " arrives with timestamp " << version.ts.value()
        << ", but the follower counts as complete through " << progress.through();
    return absl::OkStatus();
  };
  GRAPHDB_CHECK_OK(storage::ForEachVersion(pulled.versions(), check));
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
  GRAPHDB_CHECK_SIM(Includes(*progress, other)) << "a part of the progress was not merged";
  return risen;
}

Stream::Stream(const Context& context, Link& link, const v1::LiveState& state)
    : context_(context),
      ends_{&link, SourceOf(state), state.stream().id(), PrimaryOf(state), FollowerOf(state)},
      primary_{std::make_shared<DigestScan>(context, ends_, ends_.primary)},
      follower_{std::make_shared<DigestScan>(context, ends_, ends_.follower)},
      backfill_(context, ends_, &progress_) {
  Follow(state);
}

void Stream::Follow(const v1::LiveState& state) {
  const bool paused = state.paused() || state.phase() == v1::MIGRATION_STOPPED;
  if (paused) pace_ = Pace();
  backfill_.SetThrottle(state.throttle(), paused);
  for (const SideFacts* side : {&primary_, &follower_}) {
    side->digest->SetThrottle(state.throttle(), paused);
  }
  GRAPHDB_CHECK_EQ(state.stream().id(), id());
  GRAPHDB_CHECK_SIM(Includes(state.stream().progress(), checkpoint_))
      << "the checkpoint has gone back";
  checkpoint_ = state.stream().progress();
  if (checkpoint_.copy_after() > progress_.copy_after()) backfill_.Restart();
  MergeProgress(checkpoint_, &progress_);
}

void Stream::End() {
  for (const SideFacts* side : {&primary_, &follower_}) side->digest->SetThrottle(0, true);
  for (Completion<uint64_t>& fresh : std::exchange(arrived_, {})) readers_.push_back({fresh, 0});
  for (Reader& reader : std::exchange(readers_, {})) {
    if (!reader.fresh.resolved()) reader.fresh.Resolve(0);
  }
}

Task<absl::StatusOr<v1::SideState>> Stream::Apply(v1::SideReply* read, bool every_shard) {
  id_bound_ = std::max(id_bound_, read->id_bound());
  const bool has_data = HasCopies(*read);
  if (!has_data && !every_shard) co_return v1::SideState();
  v1::ApplyCopy copy = TakeCopies(read);
  // Only a pull brings a bound for the ids in the copy, so the backfill does not announce
  // `through`.
  copy.set_through(progress_.through());
  copy.set_collect_below(CollectBelow());
  copy.set_id_bound(id_bound_);
  GRAPHDB_CHECK_SIM(copy.through() != 0 && copy.collect_below() <= copy.through())
      << "the follower would collect versions that a read may need";
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      v1::SideReply reply,
      co_await ApplyToFollower(ends_, std::move(copy), every_shard, kItemsPerApply));
  unannounced_ = has_data;
  if (every_shard) {
    announced_at_ = Now();
    Note(reply.state(), &follower_);
    feed_.NoteFollower(reply.state());
  }
  co_return std::move(*reply.mutable_state());
}

void Stream::Advance(const v1::SideReply& pulled, Instant begun) {
  GRAPHDB_CHECK_SIM(!HasCopies(pulled)) << "the progress would claim what was not applied";
  v1::LogPosition* const position = progress_.mutable_position();
  const uint64_t before = Sum(position->next().empty() ? pulled.state().hold() : *position);
  MergeNumbers(pulled.read_to().next(), position->mutable_next());
  MergeNumbers(pulled.read_to().bytes(), position->mutable_bytes());
  records_shipped_ += Sum(*position) - std::min(before, Sum(*position));
  lag_records_ = Sum(pulled.end()) - std::min(Sum(pulled.end()), Sum(*position));
  if (lag_records_ == 0) pace_ = Pace();
  if (lag_records_ != 0) pace_.Sample(begun, records_shipped_);
  if (!target_.has_value() || Reaches(*position, pulled.end())) {
    target_ = Target{pulled.end(), pulled.resolved(), begun};
  }
  if (!Reaches(*position, target_->end)) return;
  GRAPHDB_CHECK_SIM(IsAtOrBeyond(*position, target_->end) && IsAtOrBeyond(pulled.end(), *position))
      << "a shard's log was not applied up to timestamp " << target_->resolved;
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
  pull->set_stream(id());
  *pull->mutable_from() = progress_.position();
  const bool early = GRAPHDB_MUTANT("rule-M4.checkpoint-before-drop");
  *pull->mutable_checkpoint() = early ? progress_.position() : checkpoint_.position();
  pull->set_copied(checkpoint_.copy_done());
  GRAPHDB_CHECK_SIM(IsAtOrBeyond(checkpoint_.position(), pull->checkpoint()))
      << "the primary would drop records that no checkpoint covers";
  feed_.BeforePull();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply pulled,
                              co_await CallPrimary(ends_, std::move(request)));
  if (CostlyChecksEnabled()) CheckPull(pulled, progress_, complete_at_.has_value());
  Note(pulled.state(), &primary_);
  for (Completion<uint64_t>& fresh : arrived) readers_.push_back({fresh, pulled.timestamp()});
  GRAPHDB_CO_RETURN_IF_ERROR(co_await feed_.AfterPull(pulled, progress_.through()));
  const bool has_data = HasCopies(pulled);
  const LiveOptions& options = context_.options.live;
  const bool announce = !announced_at_.has_value() ||
                        begun - *announced_at_ >= options.checkpoint_period ||
                        (unannounced_ && !has_data && !HasReaders());
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Apply(&pulled, announce)).status());
  Advance(pulled, begun);
  GRAPHDB_CHECK_SIM(IsAtOrBeyond(progress_.position(), pulled.read_to()) &&
                    progress_.through() <= pulled.timestamp() &&
                    (lag_records_ != 0 || progress_.through() >= pulled.resolved()))
      << "timestamp " << progress_.through() << " does not follow from the pull";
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
    feed_.BeforePull();
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply last,
                                co_await CallPrimary(ends_, std::move(request)));
    if (CostlyChecksEnabled()) CheckPull(last, progress_, complete_at_.has_value());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await feed_.AfterPull(last, progress_.through()));
    const bool complete = Reaches(last.read_to(), last.end());
    if (complete) {
      // Saves the follower a log entry after the decision. If this fails, it raises them then.
      v1::SideRequest raise;
      raise.mutable_raise()->set_timestamp(last.timestamp());
      raise.mutable_raise()->set_id(last.id_bound());
      Begin(ends_.link->Call(ends_.source, ends_.follower, std::move(raise)));
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideState follower, co_await Apply(&last, complete));
    Advance(last, begun);
    GRAPHDB_CHECK_SIM(complete == (lag_records_ == 0))
        << "the drain has " << lag_records_ << " records left";
    if (complete)
      co_return Fenced{last.timestamp(), last.id_bound(), last.state(), follower, feed_.Loss()};
    GRAPHDB_COVER("live.drain_in_parts");
  }
}

Completion<uint64_t> Stream::AwaitFresh() {
  Completion<uint64_t> fresh;
  if (!indexes_->was_ever_settled()) {
    fresh.Resolve(0);
    return fresh;
  }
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
      GRAPHDB_CHECK_SIM(reader.timestamp != 0 && reader.timestamp <= progress_.through())
          << "the follower cannot be read at timestamp " << reader.timestamp;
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
  facts->digest->Note(state.digest());
}

void Stream::ComputeDigest(Side side) {
  (side == ends_.primary ? primary_ : follower_).digest->Start();
}

std::optional<Duration> Stream::Lag() const {
  if (!complete_at_.has_value()) return std::nullopt;
  return Now() - *complete_at_;
}

void Stream::Describe(const v1::LiveState& state, v1::MigrationStatus* status) const {
  // A node that has just become the leader again may not have followed the last checkpoint yet.
  v1::LiveProgress progress = progress_;
  MergeProgress(state.stream().progress(), &progress);
  const uint64_t copied = progress.keys_copied();
  status->set_keys_copied(copied);
  // The count is of the present graph, and the backfill copies an earlier one.
  const uint64_t counted = primary_.digest->keys();
  const uint64_t total = counted == 0 ? 0 : std::max(counted, copied);
  status->set_keys_total(progress.copy_done() ? copied : total);
  status->set_through(progress.through());
  status->set_lag_records(lag_records_);
  status->set_lag_ms(static_cast<uint64_t>(Lag().value_or(Duration()).milliseconds()));
  status->set_records_shipped(records_shipped_);
  if (auto loss = feed_.Loss()) *status->mutable_feed_loss() = *std::move(loss);
  status->set_remaining_ms(progress.copy_done()
                               ? pace_.RemainingMs(Now(), records_shipped_, lag_records_)
                               : backfill_.RemainingMs(total - std::min(total, copied)));
}

}  // namespace graphdb::cluster::live
