// What ShardLeader does for large and long transactions (rule T8): it proposes the steps of their
// resolution, and keeps them from being aborted or expired while they make progress.
#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/shard/validation.h"
#include "core/txn/leader/shard_leader_impl.h"

namespace graphdb::txn {

shard::IntentFinder ShardLeader::Impl::Intents() const {
  return {engine_, options_.shard, state_.slots,
          state_.prepared.has_value() ? &*state_.prepared : nullptr};
}

std::optional<v1::PreparedRecord> ShardLeader::Impl::InPieces(Timestamp start_ts) const {
  if (!state_.prepared.has_value()) return std::nullopt;
  const auto& list = state_.prepared->in_pieces();
  if (!std::binary_search(list.begin(), list.end(), start_ts.value())) return std::nullopt;
  auto record = shard::GetRecord<v1::PreparedRecord>(engine_, "prepared",
                                                     shard::PreparedKey(options_.shard, start_ts));
  return record.ok() ? *std::move(record) : std::nullopt;
}

bool ShardLeader::Impl::IsResolving(Timestamp start_ts) const {
  const std::optional<v1::PreparedRecord> record = InPieces(start_ts);
  return record.has_value() && shard::IsResolving(*record);
}

uint32_t ShardLeader::Impl::PatienceWith(Timestamp start_ts) const {
  return InPieces(start_ts).has_value() ? options_.piece_patience : options_.janitor_patience;
}

void ShardLeader::Impl::ContinueResolutions() {
  if (!state_.prepared.has_value() || state_.prepared->in_pieces().empty()) return;
  std::erase_if(steps_, [this](const auto& step) { return !proposals_.contains(step.second); });
  for (const uint64_t number : state_.prepared->in_pieces()) {
    const Timestamp start_ts(number);
    if (steps_.size() >= options_.resolve_steps_max) return;
    if (steps_.contains(start_ts)) continue;
    const std::optional<v1::PreparedRecord> record = InPieces(start_ts);
    if (!record.has_value() || !shard::IsResolving(*record)) continue;
    GRAPHDB_COVER("txn.resolution_step");
    v1::ShardCommand command;
    command.mutable_resolve()->set_start_ts(number);
    // The dropped pieces may be late copies of a transaction that has committed.
    const bool commits = record->pieces().outcome() == v1::TXN_COMMITTED;
    command.mutable_resolve()->set_state(commits ? v1::TXN_COMMITTED : v1::TXN_RESOLVED);
    command.mutable_resolve()->set_commit_ts(record->pieces().commit_ts());
    steps_[start_ts] = Propose(std::move(command), {});
  }
}

void ShardLeader::Impl::KeepAlive(uint64_t id, const v1::KeepAlive& request) {
  const Timestamp start_ts(request.start_ts());
  if (!request.progress()) {
    kept_until_[start_ts] = periods_ + options_.txn_life_periods;
    active_period_ = periods_;
    ArmJanitor();
  } else {
    NoteProgress(start_ts);
  }
  Reply(id, v1::SHARD_OK);
}

void ShardLeader::Impl::NoteProgress(Timestamp start_ts) {
  const auto open = open_home_.find(start_ts);
  if (open == open_home_.end() || GRAPHDB_MUTANT("rule-T8.progress-is-not-aborted")) return;
  open->second.periods = 0;
}

v1::StatusMode ShardLeader::Impl::ModeOf(const v1::TxnStatusQuestion& question) const {
  if (question.mode() != v1::ABORT_IF_IDLE) return question.mode();
  const auto open = open_home_.find(Timestamp(question.txn().start_ts()));
  const bool idle = open == open_home_.end() || open->second.periods >= options_.piece_patience;
  if (!idle) GRAPHDB_COVER("txn.progress_spared");
  return idle ? v1::ABORT : v1::QUESTION;
}

// A caller stops waiting for an answer after little more than a janitor period.
void ShardLeader::Impl::LookAfterResolving() {
  std::erase_if(kept_until_, [this](const auto& kept) { return kept.second < periods_; });
  ContinueResolutions();
  for (auto& [start_ts, watch] : watches_) {
    if (!watch.in_pieces) continue;
    if (!watch.asking) ReleaseClearers(start_ts, &watch);
    if (!IsResolving(start_ts)) continue;
    for (const uint64_t id : std::exchange(watch.readers, {})) {
      const auto read = reads_.find(id);
      if (read == reads_.end()) continue;
      GRAPHDB_COVER("txn.read_waits_for_steps");
      for (const Timestamp blocker : read->second.blockers) watches_.at(blocker).readers.erase(id);
      reads_.erase(read);
      Reply(id, v1::SHARD_RESOLVING, "a large transaction is being written");
    }
  }
}

}  // namespace graphdb::txn
