#include "core/txn/leader/proposals.h"

#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/control_reply.h"
#include "core/shard/imported_keys.h"
#include "core/shard/large_schema.h"
#include "core/shard/records.h"
#include "core/shard/retry_records.h"
#include "core/shard/session_marks.h"

namespace graphdb::txn {
namespace {

// Release cfc64e6 removed marks without a record, so only its age betrays a retry that had one.
bool MayHaveLostMark(const LocalReplica& replica, const v1::Fence& retry) {
  const ShardLeaderOptions& options = replica.options();
  const Duration retention = options.janitor_period * int64_t{options.session_retention_periods};
  if (!shard::AttemptShowsAge(retry.attempt(), retention)) return false;
  const auto state = shard::GetRecord<v1::ShardStateRecord>(replica.engine(), "state",
                                                            shard::StateKey(options.shard));
  return !state.ok() || !state->has_value() || shard::ForgottenBy(**state).unrecorded();
}

}  // namespace

uint64_t Proposals::Propose(v1::ShardCommand command, Proposal proposal) {
  const uint64_t number = outbox_.NextId();
  command.set_version(shard::kShardCommandVersion);
  command.set_epoch(replica_.state().epoch.value());
  command.set_proposer_term(term_.value());
  command.set_proposal(number);
  proposals_[number] = std::move(proposal);
  outbox_.Emit(shard_effect::Propose{number, command.SerializeAsString()});
  return number;
}

std::optional<Proposal> Proposals::Take(uint64_t number) {
  const auto found = proposals_.find(number);
  if (found == proposals_.end()) return std::nullopt;
  Proposal proposal = std::move(found->second);
  proposals_.erase(found);
  pipeline_.erase(number);
  return proposal;
}

void Proposals::OnApplied(const shard::ApplyResult& result) {
  if (result.proposer_term != term_) return;
  const std::optional<Proposal> proposal = Take(result.proposal);
  if (!proposal.has_value()) return;
  GRAPHDB_CHECK_SIM(!HasAnyUpTo(result.proposal) && !HasCommitUpTo(result.proposal))
      << "proposal " << result.proposal << " is applied, but an earlier one is still awaited";
  ReplyApplied(*proposal, result);
}

void Proposals::RefuseAll() {
  for (const auto& [number, proposal] : proposals_) {
    if (proposal.request != 0) outbox_.Reply(proposal.request, v1::SHARD_NOT_LEADER);
  }
}

uint64_t Proposals::LastCommitThrough(Timestamp ts) const {
  uint64_t last = 0;
  for (const auto& [number, commit_ts] : pipeline_) {
    if (commit_ts <= ts) last = number;
  }
  return last;
}

void Proposals::ReplyApplied(const Proposal& proposal, const shard::ApplyResult& result) {
  if (result.fence == v1::FENCE_PENDING) return SettleFence(proposal, result);
  if (proposal.request == 0) return;
  if (result.kind == v1::ShardCommand::kControl && !result.stale_epoch) {
    return ReplyControl(proposal.request, result);
  }
  v1::ShardResponse response;
  if (result.stale_epoch) {
    response.set_status(v1::SHARD_STALE_EPOCH);
  } else if (result.verdict != v1::VERDICT_UNSET) {
    v1::VerdictResponse* verdict = response.mutable_verdict();
    verdict->set_verdict(result.verdict);
    verdict->set_commit_ts(result.commit_ts.value());
    verdict->set_result(result.result);
    verdict->set_message(result.message);
    verdict->set_reserved(result.reserved);
    verdict->set_key(result.conflict_key);
  } else if (result.fence != v1::FENCE_UNSET) {
    const bool lost = result.fence == v1::FENCE_CLEAR &&
                      MayHaveLostMark(replica_, proposal.fence) &&
                      !GRAPHDB_MUTANT("rule-T7.unrecorded-marks");
    response.mutable_fence()->set_state(lost ? v1::FENCE_UNKNOWN : result.fence);
    response.mutable_fence()->set_commit_ts(result.commit_ts.value());
    response.mutable_fence()->set_result(result.result);
  } else {
    response.mutable_state()->set_state(result.state);
    response.mutable_state()->set_commit_ts(result.commit_ts.value());
  }
  outbox_.Emit(shard_effect::Reply{proposal.request, std::move(response)});
}

void Proposals::ReplyControl(uint64_t id, const shard::ApplyResult& result) {
  absl::StatusOr<v1::ShardControlReply> reply =
      shard::ReadControlReply(replica_.options().shard, replica_.engine());
  if (!reply.ok())
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(reply.status().message()));
  if (result.reports_definitions && reply->schema().partial()) {
    const absl::Status loaded = shard::LoadAllDefinitions(
        replica_.engine(), replica_.options().shard, reply->mutable_schema());
    if (!loaded.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(loaded.message()));
  }
  if (result.list_retries.has_value()) {
    const absl::Status listed = shard::ListRetryRecords(replica_.options().shard, replica_.engine(),
                                                        *result.list_retries, &*reply);
    if (!listed.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(listed.message()));
  }
  reply->set_refused(result.control_refused);
  if (result.list_key_changes.has_value()) {
    const absl::Status listed = shard::ListKeyChanges(replica_.engine(), replica_.options().shard,
                                                      *result.list_key_changes, &*reply);
    if (!listed.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(listed.message()));
  }
  for (const uint64_t set : result.duplicate_key_sets) reply->add_duplicate_key_sets(set);
  reply->set_undo_after(result.undo_after);
  reply->set_applied_index(replica_.applied().value());
  v1::ShardResponse response;
  *response.mutable_control() = *std::move(reply);
  outbox_.Emit(shard_effect::Reply{id, std::move(response)});
}

// Rule T7: Abort is proposed, and the fence again behind it in the log, where it
// meets the decision.
void Proposals::SettleFence(const Proposal& proposal, const shard::ApplyResult& result) {
  GRAPHDB_COVER("txn.fence_meets_pending");
  GRAPHDB_CHECK_SIM(!result.pending.empty() && proposal.fence.session() != 0)
      << "the fence would be proposed again without end";
  for (const v1::TxnId& txn : result.pending) {
    v1::ShardCommand command;
    *command.mutable_question()->mutable_txn() = txn;
    command.mutable_question()->set_mode(v1::ABORT);
    Propose(std::move(command), {});
  }
  v1::ShardCommand command;
  *command.mutable_fence() = proposal.fence;
  Propose(std::move(command), proposal);
}

}  // namespace graphdb::txn
