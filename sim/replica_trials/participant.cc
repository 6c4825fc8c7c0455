#include "sim/replica_trials/participant.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {
namespace {

std::string NodeValue(const char* label) { return graph::EncodeNode({ElementId(1), {label}, {}}); }

}  // namespace

std::vector<v1::TxnPart> Participant::PlanWrites(size_t pieces) {
  for (uint64_t id = 1; id <= pieces; ++id) keys_.push_back(storage::NodeKey(ElementId(id)));
  std::ranges::sort(keys_);
  std::vector<v1::TxnPart> parts;
  for (const std::string& key : keys_) {
    v1::TxnWrite* const write = parts.emplace_back().add_writes();
    write->set_key(key);
    write->set_value(NodeValue("Own"));
  }
  return parts;
}

void Participant::CommitRival(v1::TxnId txn, bool same_request, uint64_t commit_ts) {
  txn.set_start_ts(txn.start_ts() - 1);
  if (!same_request) txn.set_session(txn.session() + 1);
  v1::ShardCommand command;
  v1::OneShardCommit& commit = *command.mutable_commit();
  *commit.mutable_txn() = std::move(txn);
  commit.set_commit_ts(commit_ts);
  commit.set_result("rival");
  v1::TxnWrite* const write = commit.mutable_part()->add_writes();
  write->set_key(keys_.back());
  write->set_value(NodeValue("Rival"));
  GRAPHDB_CHECK(Apply(std::move(command)).verdict == v1::VERDICT_DONE);
}

v1::ShardResponse Participant::Serve(const v1::ShardRequest& request, uint64_t now) {
  v1::ShardCommand command;
  if (request.has_commit()) {
    *command.mutable_commit() = request.commit();
    command.mutable_commit()->set_commit_ts(now);
  }
  if (request.has_prepare()) *command.mutable_prepare() = request.prepare();
  if (request.has_decide()) *command.mutable_decide() = request.decide();
  if (request.has_question()) *command.mutable_question() = request.question();
  if (request.has_resolve()) *command.mutable_resolve() = request.resolve();
  if (request.has_finish()) *command.mutable_finish() = request.finish();
  v1::ShardResponse response;
  response.set_status(v1::SHARD_OK);
  if (request.has_keep_alive()) return response;
  const shard::ApplyResult result = Apply(std::move(command));
  if (!request.has_commit() && !request.has_prepare()) {
    response.mutable_state()->set_state(result.state);
    response.mutable_state()->set_commit_ts(result.commit_ts.value());
    return response;
  }
  was_prepared_ |= result.verdict == v1::VERDICT_DONE &&
                   request.prepare().piece() + 1 >= request.prepare().pieces();
  v1::VerdictResponse& verdict = *response.mutable_verdict();
  verdict.set_verdict(result.verdict);
  verdict.set_commit_ts(result.commit_ts.value());
  verdict.set_result(result.result);
  verdict.set_message(result.message);
  return response;
}

void Participant::SettleWith(Participant& home, const v1::TxnId& txn) {
  if (!IsPrepared()) return;
  v1::ShardCommand command;
  *command.mutable_question()->mutable_txn() = txn;
  command.mutable_question()->set_mode(v1::ABORT);
  const shard::ApplyResult answer = home.Apply(command);
  command.mutable_resolve()->set_start_ts(txn.start_ts());
  command.mutable_resolve()->set_state(answer.state);
  command.mutable_resolve()->set_commit_ts(answer.commit_ts.value());
  Apply(std::move(command));
  GRAPHDB_CHECK(!IsPrepared());
}

void Participant::RaiseFloors(uint64_t floor, bool drops_results) {
  v1::ShardCommand command;
  command.mutable_raise_floors()->set_start_ts_floor(floor);
  if (drops_results) command.mutable_raise_floors()->set_dedupe_floor(floor);
  Apply(std::move(command));
}

bool Participant::IsFinished(const v1::TxnId& txn) const {
  const std::string key = shard::TxnRecordKey(Slot(0), Timestamp(txn.start_ts()));
  const auto record = shard::GetRecord<v1::TxnRecord>(shard_.engine(), "record", key).value();
  return !record.has_value() || record->finished();
}

void Participant::AddWriteTimestamps(std::vector<Timestamp>* timestamps) const {
  for (const std::string& key : keys_) {
    const auto version = storage::NewestVersion(shard_.engine(), key).value();
    const bool is_own = version.has_value() && version->value == NodeValue("Own");
    timestamps->push_back(is_own ? version->ts : Timestamp());
  }
}

std::optional<v1::PreparedRecord> Participant::Prepared() const {
  const storage::KeyRange range = shard::PreparedRange(LoneShard::kId);
  const auto it = shard_.engine().Iterate(range.begin, range.end);
  if (!it->Valid()) return std::nullopt;
  return shard::DecodeRecord<v1::PreparedRecord>("prepared", it->value()).value();
}

shard::ApplyResult Participant::Apply(v1::ShardCommand command) {
  shard::ApplyResult result = shard_.Apply(std::move(command));
  for (auto left = Prepared(); left.has_value() && shard::IsResolving(*left); left = Prepared()) {
    const bool commits = left->pieces().outcome() == v1::TXN_COMMITTED;
    v1::ShardCommand step;
    step.mutable_resolve()->set_start_ts(left->txn().start_ts());
    step.mutable_resolve()->set_state(commits ? v1::TXN_COMMITTED : v1::TXN_RESOLVED);
    step.mutable_resolve()->set_commit_ts(left->pieces().commit_ts());
    shard_.Apply(std::move(step));
  }
  return result;
}

}  // namespace graphdb::sim
