#include "core/txn/commit/commit_coordinator.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::txn {
namespace {

constexpr uint32_t kPieceAttemptsFactor = 3;

// The decision that a final verdict other than DONE stands for.
CommitState StateOf(v1::Verdict verdict) {
  switch (verdict) {
    case v1::VERDICT_CONFLICT:
      return CommitState::kConflict;
    case v1::VERDICT_READ_ONLY:
      return CommitState::kReadOnly;
    case v1::VERDICT_MOVED:
      return CommitState::kMoved;
    case v1::VERDICT_CONSTRAINT:
      return CommitState::kConstraint;
    case v1::VERDICT_KEY_TAKEN:
      return CommitState::kKeyTaken;
    case v1::VERDICT_LIMIT:
      return CommitState::kLimit;
    case v1::VERDICT_REFUSED:
      return CommitState::kRefused;
    case v1::VERDICT_TOO_OLD:
      return CommitState::kTooOld;
    case v1::VERDICT_FENCED:
      return CommitState::kFenced;
    default:
      return CommitState::kUnknown;
  }
}

template <typename Message>
void AddPart(std::string encoded, const CommitOptions& options, Message* to) {
  if (options.parts_as_bytes) {
    google::protobuf::UnknownFieldSet* const fields = to->GetReflection()->MutableUnknownFields(to);
    *fields->AddLengthDelimited(Message::kPartFieldNumber) = std::move(encoded);
  } else {
    GRAPHDB_CHECK(to->mutable_part()->ParseFromString(encoded));
  }
}

template <typename Message>
void AddPart(const v1::TxnPart& part, const CommitOptions& options, Message* to) {
  if (options.parts_as_bytes) return AddPart(part.SerializeAsString(), options, to);
  *to->mutable_part() = part;
}

}  // namespace

CommitCoordinator::CommitCoordinator(v1::TxnId txn, std::vector<CommitPart> parts, size_t home,
                                     std::string result, CommitOptions options)
    : txn_(std::move(txn)),
      parts_(std::move(parts)),
      home_(home),
      result_(std::move(result)),
      options_(options) {
  GRAPHDB_CHECK_LT(home_, parts_.size());
  GRAPHDB_CHECK(txn_.session() != 0) << "a gateway lends its own session";
  if (!parts_[home_].pieces.empty()) progress_.resize(parts_.size());
  next_part_ = home_;
}

void CommitCoordinator::Step(const CommitEvent& event, std::vector<CommitEffect>* effects) {
  std::visit([&](const auto& e) { On(e, effects); }, event);
}

void CommitCoordinator::On(const commit_event::Start&, Effects* effects) {
  GRAPHDB_CHECK(phase_ == Phase::kIdle) << "started twice";
  if (one_request()) {
    phase_ = Phase::kOneShard;
    Send({Kind::kCommit, home_, 0}, effects);
    return;
  }
  phase_ = Phase::kPrepare;
  // Planted: a timestamp taken before the prepares are applied.
  if (GRAPHDB_MUTANT("rule-T2.commit-ts-after-prepares")) {
    effects->push_back(commit_effect::AskOracle{});
  }
  if (in_pieces()) return SendPieces(effects);
  for (size_t i = 0; i < parts_.size(); ++i) Send({Kind::kPrepare, i, 0}, effects);
}

void CommitCoordinator::SendPieces(Effects* effects) {
  const auto at_last = [this](size_t i) {
    return progress_[i].applied + 1 >= parts_[i].pieces.size();
  };
  size_t in_flight = 0;
  bool last_round = true;
  for (size_t i = 0; i < parts_.size(); ++i) {
    in_flight += progress_[i].sent ? 1 : 0;
    last_round = last_round && at_last(i);
  }
  for (size_t turn = 0; turn < parts_.size(); ++turn) {
    if (!last_round && in_flight >= options_.pieces_in_flight_max) return;
    const size_t i = std::exchange(next_part_, (next_part_ + 1) % parts_.size());
    const bool complete = progress_[i].applied == parts_[i].pieces.size();
    if (progress_[i].sent || complete || at_last(i) != last_round) continue;
    progress_[i].sent = true;
    ++in_flight;
    Send({Kind::kPrepare, i, 0}, effects);
  }
}

bool CommitCoordinator::OnPieceApplied(size_t part, Effects* effects) {
  Progress& progress = progress_[part];
  std::string().swap(parts_[part].pieces[progress.applied++]);
  progress.sent = false;
  const bool complete = progress.applied == parts_[part].pieces.size();
  const bool is_last = complete && prepared_ + 1 == parts_.size();
  if (!is_last && part != home_ && !std::exchange(keeping_alive_, true)) {
    Send({Kind::kKeepAlive, home_, 0}, effects);
  }
  SendPieces(effects);
  return complete;
}

void CommitCoordinator::On(const commit_event::Cancel&, Effects* effects) {
  if (phase_ != Phase::kPrepare && phase_ != Phase::kTimestamp) return;
  GRAPHDB_COVER("txn.commit_cancelled");
  Abort(CommitState::kCancelled, "cancelled", effects);
}

void CommitCoordinator::Send(Sent what, Effects* effects) {
  const uint64_t id = ++last_id_;
  sent_[id] = what;
  effects->push_back(commit_effect::Send{id, parts_[what.part].shard, Build(what)});
}

v1::ShardRequest CommitCoordinator::Build(const Sent& what) const {
  v1::ShardRequest request;
  switch (what.kind) {
    case Kind::kCommit: {
      v1::OneShardCommit* commit = request.mutable_commit();
      *commit->mutable_txn() = txn_;
      AddPart(parts_[what.part].part, options_, commit);
      commit->set_result(result_);
      request.set_spare_timestamps(options_.spare_timestamps);
      break;
    }
    case Kind::kPrepare: {
      v1::Prepare* prepare = request.mutable_prepare();
      *prepare->mutable_txn() = txn_;
      if (in_pieces()) {
        const std::vector<std::string>& pieces = parts_[what.part].pieces;
        prepare->set_piece(static_cast<uint32_t>(progress_[what.part].applied));
        prepare->set_pieces(static_cast<uint32_t>(pieces.size()));
        AddPart(pieces[prepare->piece()], options_, prepare);
      } else {
        AddPart(parts_[what.part].part, options_, prepare);
      }
      prepare->set_home(what.part == home_);
      if (what.part != home_) break;
      for (const CommitPart& part : parts_) prepare->add_participant_slots(part.slot.value());
      break;
    }
    case Kind::kDecide:
      *request.mutable_decide()->mutable_txn() = txn_;
      request.mutable_decide()->set_commit_ts(commit_ts_.value());
      request.mutable_decide()->set_result(result_);
      break;
    case Kind::kQuestion:
      *request.mutable_question()->mutable_txn() = txn_;
      request.mutable_question()->set_mode(v1::ABORT);
      break;
    case Kind::kResolve:
      request.mutable_resolve()->set_start_ts(txn_.start_ts());
      request.mutable_resolve()->set_state(outcome_);
      request.mutable_resolve()->set_commit_ts(outcome_ == v1::TXN_COMMITTED ? commit_ts_.value()
                                                                             : 0);
      break;
    case Kind::kFinish:
      *request.mutable_finish()->mutable_txn() = txn_;
      break;
    case Kind::kKeepAlive:
      request.mutable_keep_alive()->set_start_ts(txn_.start_ts());
      request.mutable_keep_alive()->set_progress(true);
      break;
  }
  return request;
}

bool CommitCoordinator::Retry(Sent what, Effects* effects) {
  // Any one of many pieces can abort the whole transaction, so each gets more attempts.
  const bool piece =
      what.kind == Kind::kPrepare && in_pieces() && !GRAPHDB_MUTANT("rule-T8.piece-attempts");
  if (what.attempt + 1 >= options_.attempts_max * (piece ? kPieceAttemptsFactor : 1)) return false;
  ++what.attempt;
  const uint64_t id = ++last_id_;
  timers_[id] = what;
  effects->push_back(commit_effect::SetTimer{id, options_.retry_after * what.attempt});
  return true;
}

void CommitCoordinator::On(const commit_event::Timer& event, Effects* effects) {
  const auto found = timers_.find(event.id);
  if (found == timers_.end()) return;
  const Sent what = found->second;
  timers_.erase(found);
  if (phase_ == Phase::kTimestamp && what.kind == Kind::kDecide) {
    effects->push_back(commit_effect::AskOracle{});
    return;
  }
  // What was to be prepared while the transaction is being aborted stays away.
  if (what.kind == Kind::kPrepare && phase_ != Phase::kPrepare) return;
  if (what.kind == Kind::kDecide && outcome_ == v1::TXN_ABORTED) return;
  Send(what, effects);
}

void CommitCoordinator::On(const commit_event::Reply& event, Effects* effects) {
  const auto found = sent_.find(event.id);
  if (found == sent_.end()) return;
  const Sent sent = found->second;
  sent_.erase(found);
  switch (sent.kind) {
    case Kind::kCommit:
      return OnCommitReply(sent, event, effects);
    case Kind::kPrepare:
      return OnPrepareReply(sent, event, effects);
    case Kind::kDecide:
      return OnDecideReply(sent, event, effects);
    case Kind::kQuestion:
      return OnQuestionReply(sent, event, effects);
    case Kind::kResolve:
    case Kind::kFinish:
      return OnResolveReply(sent, event, effects);
    case Kind::kKeepAlive:
      keeping_alive_ = false;
      return;
  }
}

void CommitCoordinator::OnCommitReply(const Sent& sent, const commit_event::Reply& event,
                                      Effects* effects) {
  if (finished_ || phase_ != Phase::kOneShard) return;
  if (!event.ok || event.response.status() != v1::SHARD_OK) {
    if (event.ok && event.response.status() == v1::SHARD_INVALID) {
      refusal_.state = CommitState::kRefused;
      refusal_.message = event.response.message();
    } else if (Retry(sent, effects)) {
      return;
    }
    return Settle(effects);
  }
  const v1::VerdictResponse& verdict = event.response.verdict();
  const bool over =
      verdict.verdict() == v1::VERDICT_REFUSED || verdict.verdict() == v1::VERDICT_TOO_OLD;
  CommitDecision decision;
  decision.message = verdict.message();
  decision.reserved = verdict.reserved();
  decision.key = verdict.key();
  if (verdict.verdict() == v1::VERDICT_DONE || verdict.verdict() == v1::VERDICT_DUPLICATE) {
    decision.state = CommitState::kCommitted;
    decision.commit_ts = Timestamp(verdict.commit_ts());
    decision.duplicate = verdict.verdict() == v1::VERDICT_DUPLICATE;
    decision.result = verdict.result();
  } else if (over && sent.attempt > 0) {
    // It may be that the answer to an earlier copy was lost.
    return Settle(effects);
  } else {
    decision.state = StateOf(verdict.verdict());
  }
  Finish(std::move(decision), effects);
}

void CommitCoordinator::OnPrepareReply(const Sent& sent, const commit_event::Reply& event,
                                       Effects* effects) {
  if (phase_ != Phase::kPrepare) return;
  if (!event.ok || event.response.status() != v1::SHARD_OK) {
    const bool again = !event.ok || event.response.status() == v1::SHARD_NOT_LEADER ||
                       event.response.status() == v1::SHARD_BUSY;
    if (again && Retry(sent, effects)) return;
    const bool stale = event.ok && event.response.status() == v1::SHARD_STALE_EPOCH;
    return Abort(stale ? CommitState::kConflict : CommitState::kUnavailable,
                 event.ok ? event.response.message() : "no answer to a prepare", effects);
  }
  const v1::VerdictResponse& verdict = event.response.verdict();
  if (verdict.verdict() == v1::VERDICT_DUPLICATE) {
    refusal_.commit_ts = Timestamp(verdict.commit_ts());
    refusal_.result = verdict.result();
    refusal_.duplicate = true;
    return Abort(CommitState::kCommitted, verdict.message(), effects);
  }
  if (verdict.verdict() != v1::VERDICT_DONE) {
    refusal_.reserved = verdict.reserved();
    refusal_.key = verdict.key();
    return Abort(StateOf(verdict.verdict()), verdict.message(), effects);
  }
  if (in_pieces() && !OnPieceApplied(sent.part, effects)) return;
  if (++prepared_ < parts_.size()) return;
  if (GRAPHDB_MUTANT("rule-T2.commit-ts-after-prepares") && commit_ts_.value() != 0) {
    phase_ = Phase::kDecide;
    return Send({Kind::kDecide, home_, 0}, effects);
  }
  phase_ = Phase::kTimestamp;
  effects->push_back(commit_effect::AskOracle{});
}

void CommitCoordinator::On(const commit_event::OracleReply& event, Effects* effects) {
  if (GRAPHDB_MUTANT("rule-T2.commit-ts-after-prepares") && phase_ == Phase::kPrepare) {
    if (event.ok) commit_ts_ = event.timestamp;
    return;
  }
  if (phase_ != Phase::kTimestamp) return;
  if (!event.ok) {
    if (Retry({Kind::kDecide, home_, oracle_asks_++}, effects)) return;
    return Abort(CommitState::kUnavailable, "no timestamp", effects);
  }
  commit_ts_ = event.timestamp;
  phase_ = Phase::kDecide;
  decide_sent_ = true;
  Send({Kind::kDecide, home_, 0}, effects);
}

void CommitCoordinator::OnDecideReply(const Sent& sent, const commit_event::Reply& event,
                                      Effects* effects) {
  if (phase_ != Phase::kDecide) return;
  if (!event.ok || event.response.status() != v1::SHARD_OK) {
    if (Retry(sent, effects)) return;
    return Settle(effects);
  }
  CommitDecision decision;
  switch (event.response.state().state()) {
    case v1::TXN_COMMITTED:
      decision.state = CommitState::kCommitted;
      commit_ts_ = Timestamp(event.response.state().commit_ts());
      decision.commit_ts = commit_ts_;
      decision.result = result_;
      outcome_ = v1::TXN_COMMITTED;
      break;
    case v1::TXN_ABORTED:
      GRAPHDB_COVER("txn.decision_lost_to_abort");
      decision.state = CommitState::kConflict;
      decision.message = "the shards gave up waiting for the commit, which was too slow";
      outcome_ = v1::TXN_ABORTED;
      break;
    default:
      decision.state = CommitState::kUnknown;
      break;
  }
  Finish(std::move(decision), effects);
  ResolveAll(effects);
}

// Nothing of it will commit: the home is told, and everybody may clean up.
void CommitCoordinator::Abort(CommitState why, std::string message, Effects* effects) {
  phase_ = Phase::kAbort;
  refusal_.state = why;
  refusal_.message = std::move(message);
  outcome_ = v1::TXN_ABORTED;
  Send({Kind::kQuestion, home_, 0}, effects);
  ResolveAll(effects);
}

// Rule T7: an outcome that is not known is decided at the home before anybody
// is told.
void CommitCoordinator::Settle(Effects* effects) {
  GRAPHDB_COVER("txn.coordinator_settles");
  phase_ = Phase::kAbort;
  if (refusal_.state == CommitState::kUnknown) refusal_.state = CommitState::kUnavailable;
  if (GRAPHDB_MUTANT("rule-T7.gateway-settles")) return Finish(refusal_, effects);
  Send({Kind::kQuestion, home_, 0}, effects);
}

void CommitCoordinator::OnQuestionReply(const Sent& sent, const commit_event::Reply& event,
                                        Effects* effects) {
  if (finished_) return;
  if (!event.ok || event.response.status() != v1::SHARD_OK) {
    if (Retry(sent, effects)) return;
    CommitDecision decision;
    // Only a Decide of ours, or the one request of the fast path, commits.
    const bool harmless = !decide_sent_ && !one_request();
    if (harmless) decision = refusal_;
    if (!harmless) decision.message = "the home does not answer";
    return Finish(std::move(decision), effects);
  }
  CommitDecision decision = refusal_;
  const v1::TxnState state = event.response.state().state();
  const bool aborted_before = outcome_ == v1::TXN_ABORTED;
  if (state == v1::TXN_COMMITTED) {
    GRAPHDB_CHECK(!aborted_before)
        << "transaction " << txn_.start_ts() << " was never decided and is committed";
    decision = CommitDecision();
    decision.state = CommitState::kCommitted;
    commit_ts_ = Timestamp(event.response.state().commit_ts());
    decision.commit_ts = commit_ts_;
    decision.result = result_;
  } else if (state != v1::TXN_ABORTED && !aborted_before) {
    decision = CommitDecision();
    decision.message = "the home has forgotten the transaction";
  }
  Finish(std::move(decision), effects);
  if (aborted_before || one_request()) return;
  outcome_ = state;
  if (state == v1::TXN_COMMITTED || state == v1::TXN_ABORTED) ResolveAll(effects);
}

void CommitCoordinator::Finish(CommitDecision decision, Effects* effects) {
  if (finished_) return;
  finished_ = true;
  phase_ = Phase::kOver;
  effects->push_back(commit_effect::Finished{std::move(decision)});
}

void CommitCoordinator::ResolveAll(Effects* effects) {
  if (outcome_ != v1::TXN_COMMITTED && outcome_ != v1::TXN_ABORTED) return;
  resolved_ = 0;
  if (parts_.size() == 1) Send({Kind::kFinish, home_, 0}, effects);
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (i != home_) Send({Kind::kResolve, i, 0}, effects);
  }
}

void CommitCoordinator::OnResolveReply(const Sent& sent, const commit_event::Reply& event,
                                       Effects* effects) {
  if (!event.ok || event.response.status() != v1::SHARD_OK) {
    // After the last attempt, the shards' janitors do it.
    if (Retry(sent, effects) || !GRAPHDB_MUTANT("rule-T6.abandoned-resolve")) return;
  }
  if (sent.kind != Kind::kResolve) return;
  if (++resolved_ + 1 == parts_.size()) Send({Kind::kFinish, home_, 0}, effects);
}

}  // namespace graphdb::txn
