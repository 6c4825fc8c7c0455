// TxnWatch: the transactions that the logs of the shards have committed, held against
// the versions that are there at the end.
//
//   - All writes of a transaction are there, with their values, at its commit timestamp,
//     or none is. A write that the journal lists as a rewrite has no version, and must have the
//     value of the version before it (rule T12).
//   - What one shard commits alone is settled by the first copy in its log: where that was
//     refused, no later copy takes effect.
//   - Of a request at most one transaction took effect, whenever its retries came (rule T7).
//   - Every version was written by a transaction that took effect, or by a build of unique keys.
//   - None wrote or read more than the run's limits (rule T8), and every piece of one that
//     took effect is in its shard's log and within the size of a piece.
//   - Whoever was told how much the graph holds at a timestamp was told of each version that
//     is to be seen there, and of no other.
//   - What a transaction read or wrote nobody else has changed between its start and its
//     commit (rule T1): in the order of commit timestamps the transactions are serial.
//
// Exact: a conflict that was let by is seen whether or not its effects ever meet.
//
// What it does not see: what a transaction read and did not name; reads of transactions
// that write nothing (read-floor, timestamps); what the constraints looked at (graph-symmetry).
// Versions that were collected count as if they were there: CollectWatch has kept them. So do
// the unique keys that compaction removes.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "proto/shard.pb.h"
#include "sim/check/client_reports.h"
#include "sim/check/history.h"
#include "sim/check/rewrite_log.h"
#include "sim/oracles/collect_watch.h"
#include "sim/world/program.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class TxnWatch {
 public:
  explicit TxnWatch(const NodeKnobs& limits) : limits_(limits) {}

  // The group has committed an entry: each once, in the order of its log.
  void OnCommitted(ShardId group, LogIndex index, const DecisionView& decision);
  // A replica writes `batch` for an entry. This may precede OnCommitted.
  void OnApplied(ShardId group, LogIndex index, const env::KvBatch& batch);
  // `engine` has applied all that was committed, and no transaction is undecided. A
  // violation names the operations of `writes` that the transactions belong to. With
  // `holds_copies`, versions may also have come from an import or a migration.
  MaybeViolation Check(const env::KvReader& engine, const CollectWatch::Versions& collected,
                       const std::vector<WriteOutcome>& writes,
                       const std::vector<GraphCount>& counts, bool holds_copies = false) const;

 private:
  using Request = std::pair<uint64_t, uint64_t>;  // session, sequence
  using Entry = std::pair<ShardId, LogIndex>;
  struct Txn {
    Request request;
    std::map<std::pair<ShardId, uint32_t>, std::shared_ptr<const v1::TxnPart>> parts;  // by piece
    std::map<ShardId, uint32_t> pieces;  // that each shard was to get; 0: its part is whole
    std::set<Timestamp> commits;         // proposed; at most one of them took effect
    Timestamp first_alone;               // of the first copy, where one shard commits it; 0: none
    std::multimap<Timestamp, Entry> alone;  // the entries that commit it on one shard
    bool resolved = false;                  // as committed
  };
  using Rewrite = std::tuple<Timestamp, storage::Tag, uint64_t>;  // with the element's id
  class Versions;
  class Names;

  // Whether it was to commit on one shard at `commit`, and no such entry stored a version. A copy
  // from another database may still have a version with the same key and timestamp.
  bool WasRefused(const Txn& txn, Timestamp commit) const;
  void NoteBuiltKeys(absl::string_view command);
  // Of all its parts.
  static std::vector<v1::TxnWrite> WritesOf(const Txn& txn);
  // As FindEffect.
  std::string CheckLimit(const Txn& txn, Clue* clue) const;
  std::string CheckPieces(const Txn& txn, Clue* clue) const;
  // What is wrong, to follow the transaction's name; empty: nothing. Leaves the timestamp
  // at which it took effect; 0: never.
  std::string FindEffect(const Txn& txn, Versions* versions, Timestamp* commit, Clue* clue) const;
  std::string CheckTouched(Timestamp start, Timestamp commit, const Txn& txn,
                           const Versions& versions, const Names& names) const;
  // Who wrote the version of the key, as Names names it.
  std::string WriterOf(const std::string& key, Timestamp ts, const Names& names) const;

  NodeKnobs limits_;
  std::map<Entry, bool> stored_versions_;  // of the entries that were applied
  std::map<Timestamp, Txn> txns_;          // by start
  CollectWatch::Versions unique_keys_;     // that the entries have written
  // Those that builds have sent. They change no value, so they conflict with nothing.
  CollectWatch::Versions built_keys_;
  std::set<Rewrite> rewrites_;  // of this database
  std::shared_ptr<RewriteLog> rewrite_log_ = RewriteLog::OfRun();
};

}  // namespace graphdb::sim
