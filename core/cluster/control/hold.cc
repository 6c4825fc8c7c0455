#include "core/cluster/control/hold.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/shard/hold_table.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster::control {
namespace {

// A shard refuses a hold if a younger one has ended since the request was made.
constexpr int kTakesMax = 3;
constexpr int kRenewalsPerLease = 8;
constexpr Duration kSlowReaderAfter = Duration::Seconds(60);

uint64_t Milliseconds(Duration duration) { return static_cast<uint64_t>(duration.milliseconds()); }

void AddShard(const v1::ShardHold& hold, const v1::ShardControlReply& shard, HoldView* view) {
  v1::HoldInfo& info = view->info;
  const uint64_t remaining = hold.expires_ms() - std::min(hold.expires_ms(), shard.hold_clock_ms());
  info.set_remaining_ms(info.id().empty() ? remaining : std::min(info.remaining_ms(), remaining));
  info.set_id(hold.id());
  info.set_kind(hold.kind());
  info.set_timestamp(std::max(info.timestamp(), hold.timestamp()));
  info.set_keeps_changes(hold.keeps_changes());
  info.set_keeps_versions(info.keeps_versions() || hold.keeps_versions_from() != 0);
  info.set_created_unix_ms(hold.created_unix_ms());
  info.set_budget_bytes(info.budget_bytes() + hold.budget_bytes());
  if (hold.over_budget()) {
    info.set_lost("the changes exceeded holds.budget");
  } else {
    info.set_bytes(info.bytes() + shard.change_bytes() - hold.bytes_at_start());
  }
  view->finished = view->finished && shard::IsFinished(hold);
  view->id_bound = std::max(view->id_bound, hold.id_bound());
  if (hold.has_indexes()) view->indexes = hold.indexes();
  view->first_change.push_back(hold.first_change());
}

}  // namespace

std::vector<HoldView> MergeHolds(const ControlReplies& replies) {
  std::map<std::pair<uint64_t, std::string>, HoldView> by_age;
  for (const v1::ShardControlReply& shard : replies) {
    for (const v1::ShardHold& hold : shard.holds()) {
      AddShard(hold, shard, &by_age[{hold.taken_at(), hold.id()}]);
    }
  }
  std::vector<HoldView> holds;
  for (auto& [age, view] : by_age) {
    if (view.first_change.size() != replies.size() && view.info.lost().empty()) {
      view.info.set_lost("it is missing on some shards");
    }
    holds.push_back(std::move(view));
  }
  return holds;
}

const HoldView* FindHold(const std::vector<HoldView>& holds, const std::string& id) {
  const auto found = std::find_if(holds.begin(), holds.end(),
                                  [&id](const HoldView& hold) { return hold.info.id() == id; });
  return found == holds.end() ? nullptr : &*found;
}

Hold::Hold(const Context& context, v1::HoldKind kind)
    : context_(context), lease_(context.options.holds.lease) {
  hold_.set_kind(kind);
  hold_.set_keeps_changes(kind != v1::HOLD_READER);
  hold_.set_budget_bytes(context.options.holds.budget_bytes / context.options.num_shards);
}

std::shared_ptr<Hold> Hold::ForSnapshot(const Context& context) {
  return std::make_shared<Hold>(context, v1::HOLD_SNAPSHOT);
}
std::shared_ptr<Hold> Hold::ForDelta(const Context& context) {
  return std::make_shared<Hold>(context, v1::HOLD_DELTA);
}
std::shared_ptr<Hold> Hold::ForReader(const Context& context, bool copied) {
  auto hold = std::make_shared<Hold>(context, v1::HOLD_READER);
  hold->copied_ = copied;
  return hold;
}

std::shared_ptr<Hold> Hold::Adopt(const Context& context, std::string id) {
  auto hold = std::make_shared<Hold>(context, v1::HOLD_UNSET);
  hold->hold_.set_id(std::move(id));
  hold->RenewLater();
  return hold;
}

Duration Hold::SlowAfter(const Context& context) {
  const Duration retention =
      txn::ShardLeaderOptions().janitor_period * context.options.tuning.version_retention_periods;
  return std::min(kSlowReaderAfter, retention / 2);
}

void Hold::LimitLease(Duration lease_max) { lease_ = std::min(lease_, lease_max); }

Task<absl::Status> Hold::TryToTake(Timestamp timestamp) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context_.router.GetTimestamp());
  if (timestamp > now && !copied_) {
    co_return absl::FailedPreconditionError(absl::StrCat(
        "timestamp ", timestamp.value(), " is in the future; the database is at ", now.value()));
  }
  Random random = context_.env.random.Stream("cluster.snapshot", now.value());
  const uint64_t high = random.Next();
  hold_.set_id(absl::StrFormat("%016x%016x", high, random.Next()));
  hold_.set_taken_at(now.value());
  hold_.set_created_unix_ms(context_.env.clock.WallUnixMilliseconds());
  const Timestamp from = timestamp == Timestamp() ? now : timestamp;
  if (hold_.kind() != v1::HOLD_DELTA) hold_.set_keeps_versions_from(from.value());
  if (hold_.kind() == v1::HOLD_READER) hold_.set_timestamp(from.value());
  v1::ShardControl control;
  *control.mutable_take_hold()->mutable_hold() = hold_;
  control.mutable_take_hold()->set_duration_ms(Milliseconds(lease_));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies, co_await ControlAll(context_, control));
  // A leader does not refuse the hold if the entry that begins a backfill is just ahead of it.
  const bool backfills = std::any_of(replies.begin(), replies.end(), [](const auto& reply) {
    return reply.live().role().mode() == v1::LIVE_FOLLOWER && reply.import().unreadable();
  });
  if (!AnyRefused(replies) && !backfills) co_return absl::OkStatus();
  (void)co_await Release();
  const bool full = std::any_of(replies.begin(), replies.end(), [](const auto& reply) {
    return static_cast<size_t>(reply.holds_size()) >= shard::kHoldsMax;
  });
  if (!full) co_return absl::AbortedError("the hold could not be taken; try again");
  co_return absl::FailedPreconditionError(absl::StrCat("there are already ", shard::kHoldsMax,
                                                       " holds (holds.count_max); release ",
                                                       "some with `graphdb-cli hold release`"));
}

Task<absl::Status> Hold::Take(Timestamp timestamp) {
  absl::Status status = absl::AbortedError("");
  for (int take = 0; take < kTakesMax && absl::IsAborted(status); ++take) {
    status = co_await TryToTake(timestamp);
  }
  if (status.ok()) RenewLater();
  co_return status;
}

void Hold::TakeIfSlow(Timestamp timestamp) {
  if (!context_.router.features().migration) return;
  timer_ = context_.env.scheduler.After(SlowAfter(context_), "admin.hold",
                                        [weak = weak_from_this(), timestamp] {
                                          const std::shared_ptr<Hold> self = weak.lock();
                                          if (self == nullptr) return;
                                          self->timer_ = env::kNoTimer;
                                          Spawn(self->Take(timestamp), [self](const absl::Status&) {
                                            if (self->stopped_) self->ReleaseInBackground();
                                          });
                                        });
}

void Hold::RenewLater() {
  if (stopped_) return;
  timer_ = context_.env.scheduler.After(lease_ / kRenewalsPerLease, "admin.hold",
                                        [weak = weak_from_this()] {
                                          const std::shared_ptr<Hold> self = weak.lock();
                                          if (self == nullptr) return;
                                          self->timer_ = env::kNoTimer;
                                          Spawn(self->Renew(), [self](const absl::Status& status) {
                                            if (!absl::IsFailedPrecondition(status))
                                              self->RenewLater();
                                          });
                                        });
}

void Hold::StopRenewing() {
  stopped_ = true;
  if (timer_ != env::kNoTimer) context_.env.scheduler.Cancel(std::exchange(timer_, env::kNoTimer));
}

Task<absl::Status> Hold::SendRenewal(Duration duration, bool finish) {
  v1::ShardControl control;
  v1::RenewHold* const renew = control.mutable_renew_hold();
  renew->set_id(hold_.id());
  renew->set_duration_ms(Milliseconds(duration));
  renew->set_timestamp(hold_.timestamp());
  renew->set_id_bound(hold_.id_bound());
  if (hold_.has_indexes()) *renew->mutable_indexes() = hold_.indexes();
  renew->set_finish(finish);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies, co_await ControlAll(context_, control));
  if (!AnyRefused(replies)) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      "hold ", hold_.id(), " has ended: it expired, was released or exceeded holds.budget"));
}

Task<absl::Status> Hold::Renew() { return SendRenewal(lease_, false); }

Task<absl::Status> Hold::SetTimestamp(Timestamp timestamp, uint64_t id_bound,
                                      v1::IndexDefinitions indexes) {
  // Replicas of an older program would not store the field.
  if (indexes.ByteSizeLong() > 0) *hold_.mutable_indexes() = std::move(indexes);
  hold_.set_timestamp(timestamp.value());
  hold_.set_id_bound(id_bound);
  return Renew();
}

Task<absl::Status> Hold::Finish(Timestamp timestamp) {
  StopRenewing();
  if (context_.options.holds.retention == Duration()) {
    const absl::StatusOr<ControlReplies> released = co_await Release();
    co_return released.status();
  }
  hold_.set_timestamp(timestamp.value());
  co_return co_await SendRenewal(context_.options.holds.retention, true);
}

Task<absl::StatusOr<ControlReplies>> Hold::Release() {
  v1::ShardControl control;
  control.mutable_release_hold()->set_id(hold_.id());
  control.mutable_release_hold()->set_taken_at(hold_.taken_at());
  return ControlAll(context_, std::move(control));
}

void Hold::ReleaseInBackground() {
  StopRenewing();
  if (!id().empty()) Spawn(Release(), [](const absl::StatusOr<ControlReplies>&) {});
}

}  // namespace graphdb::cluster::control
