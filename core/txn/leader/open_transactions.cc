#include "core/txn/leader/open_transactions.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/records.h"

namespace graphdb::txn {

absl::Status OpenTransactions::Load() {
  const storage::KeyRange prepared = shard::PreparedRange(replica_.options().shard);
  std::unique_ptr<env::KvIterator> it = replica_.engine().Iterate(prepared.begin, prepared.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                             shard::DecodeRecord<v1::PreparedRecord>("prepared", it->value()));
    if (!record.home()) open_prepared_[Timestamp(record.txn().start_ts())] = 0;
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  for (const storage::SlotRange& span : replica_.state().slots.ranges()) {
    const storage::KeyRange records = storage::SlotKeyRange(storage::Tag::kTxnRecord, span);
    it = replica_.engine().Iterate(records.begin, records.end);
    for (; it->Valid(); it->Next()) {
      GRAPHDB_ASSIGN_OR_RETURN(
          const auto record, shard::DecodeRecord<v1::TxnRecord>("transaction record", it->value()));
      if (record.finished()) continue;
      open_home_[Timestamp(record.txn().start_ts())].home =
          Slot(static_cast<uint16_t>(record.txn().home_slot()));
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return absl::OkStatus();
}

void OpenTransactions::NoteApplied(const shard::ApplyResult& result) {
  using Body = v1::ShardCommand;
  for (const Timestamp start_ts : result.resolved) open_prepared_.erase(start_ts);
  if (result.kind == Body::kPrepare && result.verdict == v1::VERDICT_DONE) {
    const auto prepared = shard::GetRecord<v1::PreparedRecord>(
        replica_.engine(), "prepared",
        shard::PreparedKey(replica_.options().shard, result.start_ts));
    if (prepared.ok() && prepared->has_value()) {
      const v1::PreparedRecord& record = **prepared;
      if (record.home()) {
        OpenHome& open = open_home_[result.start_ts];
        open.home = Slot(static_cast<uint16_t>(record.txn().home_slot()));
        if (record.has_pieces()) NoteProgress(result.start_ts);
      } else {
        open_prepared_.emplace(result.start_ts, 0);
      }
    }
  }
  if (result.kind == Body::kFinish && result.state != v1::TXN_PENDING) {
    open_home_.erase(result.start_ts);
  }
}

void OpenTransactions::NoteProgress(Timestamp start_ts) {
  const auto open = open_home_.find(start_ts);
  if (open == open_home_.end() || GRAPHDB_MUTANT("rule-T8.progress-is-not-aborted")) return;
  open->second.periods = 0;
}

uint32_t OpenTransactions::PatienceWith(Timestamp start_ts) const {
  return replica_.InPieces(start_ts).has_value() ? replica_.options().piece_patience
                                                 : replica_.options().janitor_patience;
}

v1::StatusMode OpenTransactions::ModeOf(const v1::TxnStatusQuestion& question) const {
  if (question.mode() != v1::ABORT_IF_IDLE) return question.mode();
  const auto open = open_home_.find(Timestamp(question.txn().start_ts()));
  const bool idle =
      open == open_home_.end() || open->second.periods >= replica_.options().piece_patience;
  if (!idle) GRAPHDB_COVER("txn.progress_spared");
  return idle ? v1::ABORT : v1::QUESTION;
}

void OpenTransactions::StartQuestion(uint64_t id, const v1::TxnStatusQuestion& question) {
  const Slot home(static_cast<uint16_t>(question.txn().home_slot()));
  const Timestamp start_ts(question.txn().start_ts());
  if (!replica_.state().slots.Contains(home)) return outbox_.Reply(id, v1::SHARD_STALE_EPOCH);
  const auto record = shard::GetRecord<v1::TxnRecord>(replica_.engine(), "transaction record",
                                                      shard::TxnRecordKey(home, start_ts));
  if (!record.ok())
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(record.status().message()));
  // A decision is final: even a state that lags behind answers it rightly.
  const bool decided = record->has_value() && IsDecided((*record)->state());
  const bool pending = record->has_value() && !decided;
  if (decided) return outbox_.ReplyState(id, (*record)->state(), Timestamp((*record)->commit_ts()));
  const v1::StatusMode mode = ModeOf(question);
  if (pending && mode != v1::ABORT) return outbox_.ReplyState(id, v1::TXN_PENDING, Timestamp());
  if (mode == v1::PEEK) return outbox_.ReplyState(id, v1::TXN_NONE, Timestamp());
  v1::ShardCommand command;
  *command.mutable_question() = question;
  command.mutable_question()->set_mode(mode);
  Proposal proposal;
  proposal.request = id;
  proposals_.Propose(std::move(command), std::move(proposal));
}

void OpenTransactions::CheckPrepared() {
  for (auto& [start_ts, periods] : open_prepared_) {
    const bool waits = ++periods < replica_.options().janitor_patience;
    if (waits && !GRAPHDB_BUGGIFY("txn.janitor_asks_early")) continue;
    watches_.DemandDecision(start_ts);
  }
}

void OpenTransactions::CheckHomes() {
  const auto is_on_its_way = [this](uint64_t ask) { return drives_.contains(ask); };
  for (auto& [start_ts, open] : open_home_) {
    GRAPHDB_CHECK_SIM(replica_.state().epoch.value() == 0 ||
                      replica_.state().slots.Contains(open.home));
    GRAPHDB_CHECK_SIM(std::ranges::all_of(open.asks, is_on_its_way))
        << "the resolution of transaction " << start_ts << " waits for nothing";
    const bool waits = ++open.periods < PatienceWith(start_ts);
    if (waits && !GRAPHDB_BUGGIFY("txn.janitor_decides_early")) continue;
    const auto record = shard::GetRecord<v1::TxnRecord>(replica_.engine(), "transaction record",
                                                        shard::TxnRecordKey(open.home, start_ts));
    if (!record.ok() || !record->has_value()) continue;
    if ((*record)->state() == v1::TXN_PENDING) {
      GRAPHDB_COVER("txn.janitor_aborts_pending");
      v1::ShardCommand command;
      *command.mutable_question()->mutable_txn() = (*record)->txn();
      command.mutable_question()->set_mode(v1::ABORT);
      proposals_.Propose(std::move(command), {});
    } else if (open.asks.empty()) {
      GRAPHDB_COVER("txn.janitor_resolves");
      DriveResolution(start_ts, &open, **record);
    }
  }
}

void OpenTransactions::DriveResolution(Timestamp start_ts, OpenHome* open,
                                       const v1::TxnRecord& record) {
  GRAPHDB_CHECK(open->asks.empty()) << "transaction " << start_ts << " is being resolved already";
  GRAPHDB_CHECK_SIM(IsDecided(record.state()) && record.txn().start_ts() == start_ts.value())
      << "transaction " << start_ts << " is resolved without a decision";
  open->failed = false;
  for (const uint32_t number : record.participant_slots()) {
    const Slot slot(static_cast<uint16_t>(number));
    // Our own part went with the decision.
    if (replica_.state().slots.Contains(slot)) continue;
    const uint64_t ask = outbox_.NextId();
    open->asks.insert(ask);
    drives_[ask] = start_ts;
    v1::ShardRequest request;
    request.mutable_resolve()->set_start_ts(start_ts.value());
    request.mutable_resolve()->set_state(record.state());
    request.mutable_resolve()->set_commit_ts(record.commit_ts());
    outbox_.Emit(shard_effect::SendToSlot{ask, slot, std::move(request)});
  }
  if (open->asks.empty()) OnDriveReply(start_ts, 0, true);
}

void OpenTransactions::OnPeerReply(uint64_t ask, bool ok) {
  const auto drive = drives_.extract(ask);
  if (!drive.empty()) OnDriveReply(drive.mapped(), ask, ok);
}

void OpenTransactions::OnDriveReply(Timestamp start_ts, uint64_t ask, bool ok) {
  const auto found = open_home_.find(start_ts);
  if (found == open_home_.end()) return;
  OpenHome& open = found->second;
  open.asks.erase(ask);
  open.failed = open.failed || !ok;
  if (!open.asks.empty() || open.failed) return;
  const auto record = shard::GetRecord<v1::TxnRecord>(replica_.engine(), "transaction record",
                                                      shard::TxnRecordKey(open.home, start_ts));
  if (!record.ok() || !record->has_value()) return;
  v1::ShardCommand command;
  *command.mutable_finish()->mutable_txn() = (*record)->txn();
  proposals_.Propose(std::move(command), {});
}

}  // namespace graphdb::txn
