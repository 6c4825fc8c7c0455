#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/shard/records.h"
#include "core/shard/retry_records.h"
#include "core/storage/keys.h"
#include "sim/replica_trials/lone_shard.h"
#include "sim/replica_trials/replica_trials.h"
#include "sim/replica_trials/retry_model.h"

namespace graphdb::sim {
namespace {

constexpr int kRetrySteps = 260;
// A timestamp is also a second of the leader's wall clock. These are ages in that unit.
constexpr uint64_t kLife = 6;
constexpr uint64_t kDedupeRetention = 16;
constexpr uint64_t kSessionRetention = 40;
constexpr uint64_t kClockErrorMax = 150;
constexpr uint32_t kAmpleMarks = 1'000;
constexpr uint32_t kDatedVersion = shard::VersionWith(&shard::Features::forgotten_sessions);

class RetryTrial {
 public:
  explicit RetryTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run() {
    for (int step = 0; step < kRetrySteps && !violation_; ++step) {
      const uint64_t dice = rng_.Below(100);
      if (dice < 25 || requests_.empty()) BeginRequest();
      if (dice >= 25 && dice < 37) RunDelayedAttempt();
      if (dice >= 37 && dice < 49) Decide();
      if (dice >= 49 && dice < 80) Retry();
      if (dice >= 80 && dice < 97) RaiseFloors();
      if (dice == 97) shard_->SwitchTo(version_ = kDatedVersion);
      if (dice > 97) MoveRecords();
    }
    return violation_;
  }

 private:
  struct Request {
    v1::Fence last_retry;
    uint64_t begun = 0;
    bool sent_twice = false;  // its first attempt, as a proxy may do
  };
  struct Attempt {
    v1::TxnId txn;
    uint64_t expires_from = 0;  // it is lost once the dedupe floor is above this
  };

  void Note(MaybeViolation violation) {
    if (!violation_) violation_ = std::move(violation);
  }
  template <typename T>
  T TakeAny(std::vector<T>* from) {
    std::swap((*from)[rng_.Below(from->size())], from->back());
    T taken = std::move(from->back());
    from->pop_back();
    return taken;
  }
  std::unique_ptr<LoneShard> NewShard() {
    return std::make_unique<LoneShard>(
        version_, shard::ShardPages{.records_dropped = rng_.Chance(1, 3) ? 2u : 100u});
  }

  // Below the version that stores it, a time of issue must not be ahead of the leader's clock.
  uint64_t TimeOfIssue() {
    if (rng_.Chance(1, 8)) return 0;
    if (rng_.Chance(2, 3)) return now_;
    const uint64_t error = rng_.Below(kClockErrorMax);
    return version_ >= kDatedVersion && rng_.Chance(1, 2) ? now_ + error : now_ - error;
  }

  void BeginRequest() {
    Request& request = requests_.emplace_back();
    request.begun = ++now_;
    const uint64_t session = 1 + rng_.Below(sessions_);
    request.last_retry.set_session(session);
    request.last_retry.set_sequence(sequences_[session] += rng_.Chance(1, 6) ? 9 : 1);
    request.last_retry.set_issued_unix_s(TimeOfIssue());
    request.sent_twice = rng_.Chance(1, 6);
    if (request.sent_twice) Send(request, request.last_retry);
    Send(request, request.last_retry);
  }

  static v1::TxnId TxnOf(const v1::Fence& retry) {
    v1::TxnId txn;
    txn.set_session(retry.session());
    txn.set_sequence(retry.sequence());
    txn.set_attempt(retry.attempt());
    txn.set_attempt_ts(retry.fence_ts());
    txn.set_issued_unix_s(std::max<uint64_t>(retry.issued_unix_s(), 1));
    return txn;
  }

  // Only held marks refuse an attempt that is delayed beyond the retention.
  void Send(const Request& request, const v1::Fence& retry) {
    if (rng_.Chance(2, 3)) return RunAttempt(TxnOf(retry));
    delayed_.push_back(
        {TxnOf(retry), holds_all_ && !request.sent_twice ? UINT64_MAX : request.begun});
  }

  void RunDelayedAttempt() {
    if (delayed_.empty()) return;
    const Attempt attempt = TakeAny(&delayed_);
    if (attempt.expires_from >= model_.dedupe_floor()) RunAttempt(attempt.txn);
  }

  void RunAttempt(v1::TxnId txn) {
    txn.set_start_ts(++now_);
    v1::TxnPart part;
    v1::TxnWrite* const write = part.add_writes();
    write->set_key(storage::NodeKey(ElementId(now_)));
    write->set_value(graph::EncodeNode({ElementId(now_), {}, {}}));
    v1::ShardCommand command;
    const bool prepares = rng_.Chance(1, 4);
    if (prepares) {
      *command.mutable_prepare()->mutable_txn() = txn;
      *command.mutable_prepare()->mutable_part() = std::move(part);
      command.mutable_prepare()->set_home(true);
      command.mutable_prepare()->add_participant_slots(0);
    } else {
      *command.mutable_commit()->mutable_txn() = txn;
      *command.mutable_commit()->mutable_part() = std::move(part);
      command.mutable_commit()->set_result(absl::StrCat(txn.start_ts()));
      command.mutable_commit()->set_commit_ts(++now_);
    }
    const shard::ApplyResult result = shard_->Apply(std::move(command));
    Note(model_.OnAttempt(txn, prepares, result));
    if (prepares && result.verdict == v1::VERDICT_DONE) prepared_.push_back(std::move(txn));
  }

  void Decide() {
    if (prepared_.empty()) return;
    const v1::TxnId txn = TakeAny(&prepared_);
    const bool commits = rng_.Chance(2, 3);
    v1::ShardCommand command;
    if (commits) {
      *command.mutable_decide()->mutable_txn() = txn;
      command.mutable_decide()->set_commit_ts(++now_);
      command.mutable_decide()->set_result(absl::StrCat(txn.start_ts()));
    } else {
      *command.mutable_question()->mutable_txn() = txn;
      command.mutable_question()->set_mode(v1::ABORT);
    }
    Note(model_.OnDecision(txn, commits, shard_->Apply(command)));
    *command.mutable_finish()->mutable_txn() = txn;
    shard_->Apply(std::move(command));
  }

  // The retries of a proxy keep their number, and a retry may be overtaken by the next one.
  void Retry() {
    const size_t among =
        rng_.Chance(1, 2) ? requests_.size() : std::min<size_t>(requests_.size(), 4);
    Request& request = requests_[requests_.size() - 1 - rng_.Below(among)];
    v1::ShardCommand command;
    v1::Fence& fence = *command.mutable_fence() = request.last_retry;
    if (fence.attempt() > 1 && request.begun >= model_.dedupe_floor() && rng_.Chance(1, 4)) {
      fence.set_attempt(fence.attempt() - 1);
    } else if (fence.attempt() == 0 || rng_.Chance(3, 4)) {
      fence.set_attempt(fence.attempt() + 1);
      request.last_retry = fence;
    }
    fence.set_fence_ts(++now_);
    const shard::ApplyResult result = shard_->Apply(command);
    Note(model_.OnFence(fence, result));
    if (result.fence == v1::FENCE_CLEAR) Send(request, fence);
  }

  void RaiseFloors() {
    now_ += rng_.Below(8);
    v1::ShardCommand command;
    v1::RaiseFloors& floors = *command.mutable_raise_floors();
    floors.set_start_ts_floor(now_ - kLife);
    floors.set_dedupe_floor(now_ - kDedupeRetention);
    if (version_ >= kDatedVersion) {
      v1::MarkLimits& limits = *floors.mutable_marks();
      limits.set_expired_below(now_ - kSessionRetention);
      limits.set_now_unix_s(now_);
      limits.set_retention_s(kSessionRetention);
      limits.set_expired_max(expired_max_);
      limits.set_held_max(holds_all_ ? kAmpleMarks : expired_max_);
    }
    model_.OnFloors(floors);
    shard_->Apply(std::move(command));
  }

  // As at a switch of a live migration. A page may arrive twice.
  void MoveRecords() {
    while (!prepared_.empty()) Decide();
    const std::unique_ptr<LoneShard> old = std::exchange(shard_, NewShard());
    model_.OnMove(++now_);
    v1::ListRetries page;
    page.set_entries_max(static_cast<uint32_t>(rng_.Between(1, 20)));
    do {
      v1::ShardControlReply reply;
      GRAPHDB_CHECK_OK(shard::ListRetryRecords(LoneShard::kId, old->engine(), page, &reply));
      v1::ApplyCopy copy;
      *copy.mutable_retries() = reply.retries();
      Store(copy);
      if (rng_.Chance(1, 4)) Store(copy);
      page.set_after(reply.retries_after());
    } while (!page.after().empty());
  }

  void Store(const v1::ApplyCopy& copy) {
    v1::ShardStateRecord state = shard_->state();
    env::KvBatch batch;
    GRAPHDB_CHECK_OK(shard::StoreRetryRecords(LoneShard::kId, shard_->engine(), copy,
                                              Timestamp(now_), &state, &batch));
    batch.Put(shard::StateKey(LoneShard::kId), shard::EncodeRecord(state));
    shard_->Write(std::move(batch));
  }

  Random& rng_;
  const bool holds_all_ = rng_.Chance(1, 2);
  const uint64_t sessions_ = uint64_t{3} << (2 * rng_.Below(4));
  const uint32_t expired_max_ = 1 + static_cast<uint32_t>(rng_.Below(3));
  uint32_t version_ = kDatedVersion - (rng_.Chance(1, 4) ? 1 : 0);
  std::unique_ptr<LoneShard> shard_ = NewShard();
  RetryModel model_{holds_all_};
  uint64_t now_ = 1'000;
  std::map<uint64_t, uint64_t> sequences_;  // the last one of each session
  std::vector<Request> requests_;
  std::vector<Attempt> delayed_;
  std::vector<v1::TxnId> prepared_;
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TryRetries(Random& rng) { return RetryTrial(rng).Run(); }

}  // namespace graphdb::sim
