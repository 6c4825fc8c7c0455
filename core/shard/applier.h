// Applier: the work of ShardStateMachine on one entry: reads the state before
// it, adds to the batch, fills the result. Internal to core/shard.
//
// Invariants:
//   1. Nothing read here was written by the same batch, but for `state_`, which
//      is kept in step: an applier lives for one entry.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/change_recorder.h"
#include "core/shard/entry_key_sets.h"
#include "core/shard/records.h"
#include "core/shard/rewrites.h"
#include "core/shard/shard_state_machine.h"
#include "core/shard/validation.h"
#include "core/storage/collect.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

storage::SlotSet SlotsOf(const v1::ShardStateRecord& state);

class Applier {
 public:
  Applier(ShardId shard, ShardPages pages, uint32_t newest, const env::KvReader& reader,
          storage::NodeCache* nodes, env::KvBatch* batch, ApplyResult* result)
      : shard_(shard),
        pages_(pages),
        newest_(newest),
        reader_(reader),
        nodes_(nodes),
        batch_(batch),
        result_(result) {}

  absl::Status Run(LogIndex index, const v1::ShardCommand& command);

 private:
  absl::Status RunBody(const v1::ShardCommand& command);
  absl::Status Commit(const v1::OneShardCommit& commit);
  absl::Status Prepare(const v1::Prepare& prepare);
  absl::Status Decide(const v1::Decide& decide);
  absl::Status Question(const v1::TxnStatusQuestion& question);
  absl::Status Resolve(const v1::Resolve& resolve);
  absl::Status Fence(const v1::Fence& fence);
  absl::Status Finish(const v1::Finish& finish);
  absl::Status RaiseFloors(const v1::RaiseFloors& floors);
  absl::Status Adopt(const v1::Adopt& adopt);

  // These two pass at once if the caller has set ApplyResult::valid.
  // Whether a transaction may still enter here (rules T6, T7); false: the verdict is set.
  absl::StatusOr<bool> Admit(const v1::TxnId& txn);
  // Rules T1 and T8; false: the verdict is set. `own_kinds`: the intents of earlier pieces.
  absl::StatusOr<bool> Validate(const v1::TxnId& txn, const v1::TxnPart& part,
                                const Touched& touched, uint32_t own_kinds = 0);
  // Rules T1, X3 and X5: whether the ranges, the searches and the schema are still what they were.
  absl::StatusOr<bool> ValidateSearches(Timestamp start_ts, const v1::TxnPart& part,
                                        const Touched& touched, const EdgeChanges& edges,
                                        bool own_nodes);
  absl::StatusOr<bool> ValidateIntents(Timestamp start_ts, const v1::TxnPart& part,
                                       const Touched& touched, uint32_t own_kinds);
  bool ValidateUniqueKeys(const Touched& touched, const KeyVersions& versions);  // rule X7
  void RefuseAtLimit();
  bool HasKeysVersion() const { return FeaturesOf(state_).unique_keys; }
  // Runs after everything else that the entry does.
  absl::Status UpdateIndexes(v1::ShardCommand::BodyCase kind);
  void Refuse(v1::Verdict verdict, std::string message);

  void PutRecord(const v1::TxnId& txn, v1::TxnState state, Timestamp commit_ts,
                 const v1::TxnRecord* before);
  void PutDedupe(const v1::TxnId& txn, Timestamp commit_ts, const std::string& result);
  absl::Status AnswerWithoutRecord(const v1::TxnId& txn);
  void Answer(v1::TxnState state, Timestamp commit_ts);

  absl::Status DropFinishedRecords();
  absl::Status DropRequests();
  absl::Status DropJournal();
  // Keeps the heads of the tables that are trimmed by age at or below the keys of this batch.
  void LowerHeads();
  absl::Status DropDedupe(const RequestAge& age);
  absl::Status DropFence(const RequestAge& age);
  absl::StatusOr<Timestamp> OldestOpen() const;
  void PutState();
  absl::Status SetVersion(const v1::SetClusterVersion& set);
  void CountInTestFormat();

  // applier_collect.cc
  bool HasGarbageQueue() const { return FeaturesOf(state_).garbage_queue; }
  // At this read floor there may be something to collect.
  void NoteCollectDue(Timestamp floor);
  // `adds` is as in ClientWrite.
  absl::Status NoteClientWrite(absl::string_view key, Timestamp ts, bool tombstone, bool adds);
  // Whether a walk will find what this version of a unique key hides. If so, it schedules the walk.
  absl::StatusOr<bool> LeaveToWalk(absl::string_view key);
  // The shard has ceased to vouch for a set of unique keys.
  void NoteObsoleteKeys();
  absl::Status QueueGarbage(LogIndex index, v1::ShardCommand::BodyCase kind);
  absl::Status Collect(const v1::Collect& collect);
  absl::Status CollectByPass(const storage::CollectOptions& options);
  absl::Status CollectByQueue(storage::CollectOptions options);
  absl::StatusOr<storage::CollectStep> Walk(const storage::CollectOptions& options);

  // applier_intents.cc
  // Whether the prepare is new, and the next piece; false: the verdict is set.
  bool AdmitPiece(const v1::Prepare& prepare, const v1::PreparedRecord* before,
                  const Touched& touched);
  // `prepared` is the record of the earlier pieces, or empty.
  absl::Status PutIntents(const v1::Prepare& prepare, const Touched& touched,
                          v1::PreparedRecord prepared);
  // Lists them in `keys` and returns their kinds.
  uint32_t PutReadIntents(Timestamp start_ts, const Touched& touched, uint32_t first_range,
                          v1::PreparedRecord* keys);
  // Resolves a transaction, or one of its pieces.
  absl::Status DropIntents(Timestamp start_ts, std::optional<Timestamp> commit_ts);
  absl::Status DropPiece(std::optional<Timestamp> commit_ts, v1::PreparedRecord* prepared);
  absl::Status DropListed(Timestamp start_ts, const v1::PreparedRecord& keys,
                          std::optional<Timestamp> commit_ts);
  absl::Status SummarizePrepared();

  // applier_control.cc. The functions that return a bool return false if they refuse the entry.
  absl::Status Control(const v1::ShardControl& control);
  absl::StatusOr<bool> RunControl(const v1::ShardControl& control);
  absl::StatusOr<bool> ChangeHolds(const v1::ShardControl& control);
  absl::StatusOr<bool> WriteImportedKeys(const v1::ImportKeys& request);
  bool SetWriteFence(const v1::WriteFence& wanted);
  // Sets the verdict if a fence, an import or a live migration stops client writes.
  bool RefusesWrites(Timestamp start_ts);
  // Writes the versions of a transaction and adds them to the entry's change record.
  absl::Status PutClientWrites(Timestamp ts, std::vector<ClientWrite> writes);
  absl::Status PutClientWrite(Timestamp ts, const ClientWrite& write);
  absl::Status NoteEarlierWrites();

  absl::StatusOr<std::optional<v1::TxnRecord>> Record(const v1::TxnId& txn) const;
  absl::StatusOr<std::optional<v1::DedupeRecord>> Dedupe(uint64_t session, uint64_t sequence) const;
  // Results and fences of the session up to this sequence may be gone.
  absl::StatusOr<bool> Forgotten(uint64_t session, uint64_t sequence) const;

  const ShardId shard_;
  const ShardPages pages_;
  const uint32_t newest_;  // of the program; decides nothing
  const env::KvReader& reader_;
  storage::NodeCache* const nodes_;  // may be null
  env::KvBatch* const batch_;
  ApplyResult* const result_;
  v1::ShardStateRecord state_;
  storage::SlotSet slots_;
  // An entry commits at most one transaction.
  ChangeRecorder recorder_{shard_, reader_, &state_, batch_};
  std::vector<size_t> additions_;              // as in DeriveContext
  std::vector<storage::GarbageItem> garbage_;  // that the entry will queue
  EntryKeySets key_sets_{reader_, shard_, state_};
  bool notes_key_write_ = true;
  bool key_walk_scheduled_ = false;
};

}  // namespace graphdb::shard
