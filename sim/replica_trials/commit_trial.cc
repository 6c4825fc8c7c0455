#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/txn/commit/commit_coordinator.h"
#include "sim/replica_trials/participant.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

namespace effect = txn::commit_effect;
namespace event = txn::commit_event;
using txn::CommitState;

constexpr int kCommitsPerTrial = 20;
constexpr uint32_t kAttemptsMax = 3;

// What happens besides the commit.
enum class Weather : uint8_t {
  kFewLosses,  // fewer than one request has attempts
  kConflict,   // as before, and a rival has written one of its keys
  kDuplicate,  // as before, and an earlier attempt has committed
  kStorm,      // any losses, late copies, janitors, floors and a cancellation
};

class CommitTrial {
 public:
  explicit CommitTrial(Random& rng) : rng_(rng), shards_(1 + rng.Below(3)) {
    txn_.set_start_ts(now_);
    txn_.set_session(1);
    txn_.set_sequence(1);
  }

  MaybeViolation Run() {
    txn::CommitCoordinator coordinator(txn_, Parts(), home_, "result",
                                       {.attempts_max = kAttemptsMax, .pieces_in_flight_max = 2});
    Participant& any = shards_[rng_.Below(shards_.size())];
    if (weather_ == Weather::kConflict) any.CommitRival(txn_, /*same_request=*/false, ++now_);
    if (weather_ == Weather::kDuplicate) any.CommitRival(txn_, /*same_request=*/true, ++now_);
    Step(coordinator, event::Start{});
    while (!open_.empty() && !violation_) {
      if (weather_ == Weather::kStorm) Disturb(coordinator);
      std::swap(open_[rng_.Below(open_.size())], open_.back());
      const txn::CommitEffect next = std::move(open_.back());
      open_.pop_back();
      Step(coordinator, Answer(next));
    }
    Expect(coordinator.done() && decision_.has_value(), "a decision", "a coordinator that waits");
    if (weather_ != Weather::kStorm && !violation_) JudgeCalmRun();
    for (const effect::Send& send : late_) shards_[send.shard.value()].Serve(send.request, ++now_);
    for (Participant& shard : shards_) shard.SettleWith(shards_[home_], txn_);
    if (!violation_) JudgeEffect();
    return violation_;
  }

 private:
  void Expect(bool holds, absl::string_view expected, absl::string_view observed) {
    if (holds || violation_) return;
    violation_ =
        Mismatch("transactions",
                 absl::StrCat("a commit on ", shards_.size(), " shards in ", pieces_, " pieces"),
                 expected, observed);
  }

  std::vector<txn::CommitPart> Parts() {
    std::vector<txn::CommitPart> parts;
    for (size_t i = 0; i < shards_.size(); ++i) {
      txn::CommitPart part{ShardId(static_cast<uint16_t>(i)), Slot(static_cast<uint16_t>(i)), {}};
      const size_t count = pieces_ == 0 ? 1 : 1 + rng_.Below(pieces_);
      for (v1::TxnPart& piece : shards_[i].PlanWrites(count)) {
        if (pieces_ == 0) {
          part.part = std::move(piece);
        } else {
          part.pieces.push_back(piece.SerializeAsString());
        }
      }
      parts.push_back(std::move(part));
    }
    return parts;
  }

  void Step(txn::CommitCoordinator& coordinator, const txn::CommitEvent& next) {
    std::vector<txn::CommitEffect> effects;
    coordinator.Step(next, &effects);
    for (txn::CommitEffect& one : effects) {
      if (const auto* const finished = std::get_if<effect::Finished>(&one)) {
        Expect(!decision_.has_value(), "one decision", "two");
        decision_ = finished->decision;
        Expect(decision_->state != CommitState::kUnknown || home_has_forgotten_ ||
                   (unanswered_questions_ >= kAttemptsMax && may_commit_),
               "a known outcome", StateText());
        continue;
      }
      const bool asks = std::holds_alternative<effect::AskOracle>(one);
      Expect(!asks || std::ranges::all_of(shards_, &Participant::was_prepared),
             "a timestamp after all prepares (rule T2)", "an earlier one");
      open_.push_back(std::move(one));
    }
  }

  // The home needs the participants for its janitor, and keeps its record until they have resolved.
  void JudgeRequest(const effect::Send& send) {
    const v1::ShardRequest& request = send.request;
    may_commit_ |= request.has_commit() || request.has_decide();
    Expect(!request.has_prepare() || send.shard.value() != home_ ||
               request.prepare().participant_slots_size() == std::ssize(shards_),
           "all participants in the home's prepare", "fewer");
    const bool has_committed = decision_.has_value() &&
                               decision_->state == CommitState::kCommitted && !decision_->duplicate;
    Expect(!request.has_finish() || !has_committed ||
               std::ranges::none_of(shards_, &Participant::IsPrepared),
           "that it is finished after all shards have resolved it", "an earlier request");
  }

  bool Loses() {
    if (weather_ == Weather::kStorm) return rng_.Chance(loss_tenths_, 10);
    return rng_.Chance(1, 4) && ++losses_ < kAttemptsMax;
  }

  txn::CommitEvent Answer(const txn::CommitEffect& asked) {
    if (const auto* const timer = std::get_if<effect::SetTimer>(&asked)) {
      return event::Timer{timer->id};
    }
    const auto* const send = std::get_if<effect::Send>(&asked);
    if (send == nullptr)
      return Loses() ? event::OracleReply{} : event::OracleReply{true, Timestamp(++now_)};
    Participant& shard = shards_[send->shard.value()];
    JudgeRequest(*send);
    if (!Loses()) {
      v1::ShardResponse response = shard.Serve(send->request, ++now_);
      home_has_forgotten_ |= response.state().state() == v1::TXN_RESOLVED;
      return event::Reply{send->id, true, std::move(response)};
    }
    unanswered_questions_ += send->request.has_question() ? 1 : 0;
    event::Reply failure{send->id, rng_.Chance(1, 3), {}};
    if (failure.ok) {
      failure.response.set_status(rng_.Chance(1, 2) ? v1::SHARD_NOT_LEADER : v1::SHARD_BUSY);
    }
    if (rng_.Chance(1, 2)) shard.Serve(send->request, ++now_);
    if (weather_ == Weather::kStorm && rng_.Chance(1, 2)) late_.push_back(*send);
    return failure;
  }

  void Disturb(txn::CommitCoordinator& coordinator) {
    Participant& shard = shards_[rng_.Below(shards_.size())];
    const uint64_t dice = rng_.Below(30);
    const bool awaits_timestamp = std::holds_alternative<effect::AskOracle>(open_.back());
    if (dice == 0 || (awaits_timestamp && dice > 22)) Step(coordinator, event::Cancel{});
    if (dice == 1) shard.SettleWith(shards_[home_], txn_);
    if (dice > 1 && dice < 6) shards_[home_].RaiseFloors(++now_, /*drops_results=*/dice > 3);
    if (dice >= 6 && dice < 12 && !late_.empty()) {
      shards_[late_.front().shard.value()].Serve(late_.front().request, ++now_);
      late_.pop_front();
    }
  }

  // Nothing is left for the janitors.
  void JudgeCalmRun() {
    const txn::CommitDecision decision = decision_.value_or(txn::CommitDecision());
    const bool conflicts = weather_ == Weather::kConflict;
    // An answer that is repeated no longer names the conflict.
    const bool is_refused = decision.state == CommitState::kConflict ||
                            (losses_ > 0 && (decision.state == CommitState::kRefused ||
                                             decision.state == CommitState::kUnavailable));
    Expect(conflicts ? is_refused : decision.state == CommitState::kCommitted,
           conflicts ? "a conflict" : "success", StateText());
    Expect(decision.duplicate == (weather_ == Weather::kDuplicate),
           "the result of the first commit", decision.result);
    if (weather_ != Weather::kFewLosses) return;
    Expect(
        std::ranges::none_of(shards_, &Participant::IsPrepared) && shards_[home_].IsFinished(txn_),
        "a transaction that is resolved and finished", "one that is left to the janitors");
  }

  std::string StateText() const {
    const txn::CommitDecision decision = decision_.value_or(txn::CommitDecision());
    return absl::StrCat("the decision ", static_cast<int>(decision.state), " at ",
                        decision.commit_ts.value(), ", '", decision.message, "'");
  }

  void JudgeEffect() {
    const txn::CommitDecision decision = decision_.value_or(txn::CommitDecision());
    std::vector<Timestamp> written;
    for (const Participant& shard : shards_) shard.AddWriteTimestamps(&written);
    const Timestamp at = written.front();
    Expect(std::ranges::count(written, at) == std::ssize(written), "all of its writes or none",
           "some");
    if (decision.state == CommitState::kUnknown) return;
    const bool commits = decision.state == CommitState::kCommitted;
    const Timestamp told = commits && !decision.duplicate ? decision.commit_ts : Timestamp();
    Expect(told == at && (!commits || decision.duplicate || at != Timestamp()), StateText(),
           at == Timestamp() ? "no writes" : absl::StrCat("writes at ", at.value()));
    Expect(!commits || decision.result == (decision.duplicate ? "rival" : "result"),
           "the stored result", decision.result);
  }

  Random& rng_;
  std::deque<Participant> shards_;
  const size_t home_ = rng_.Below(shards_.size());
  const size_t pieces_ = rng_.Chance(1, 3) ? 3 : 0;  // of a part, at most
  const Weather weather_ =
      rng_.Chance(1, 2) ? Weather::kStorm : static_cast<Weather>(rng_.Below(3));
  const uint64_t loss_tenths_ = 1 + rng_.Below(6);
  uint64_t now_ = 100;
  uint32_t losses_ = 0;
  uint32_t unanswered_questions_ = 0;
  bool may_commit_ = false;  // a request that commits it has been sent
  bool home_has_forgotten_ = false;
  v1::TxnId txn_;
  std::vector<txn::CommitEffect> open_;
  std::deque<effect::Send> late_;
  std::optional<txn::CommitDecision> decision_;
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TryCommits(Random& rng) {
  for (int i = 0; i < kCommitsPerTrial; ++i) {
    if (auto violation = CommitTrial(rng).Run()) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
