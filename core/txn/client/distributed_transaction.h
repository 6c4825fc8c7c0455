// DistributedTransaction: a GraphTransaction over the shards of a cluster. It routes each call to
// the part that has the state for it, and commits what those have collected.
//
//   auto txn = co_await manager.Begin();
//   auto nodes = co_await (*txn)->GetNodes(ids);
//   auto outcome = co_await (*txn)->Commit();
//
// Beside the errors of GraphTransaction: kUnknown from Commit (the outcome could
// not be settled; may have committed).
//
// Invariants:
//   1. A key is read at start_ts or from the buffer. MoveTo raises start_ts only if all that was
//      read is the same there (rule T11).
//   2. What Commit sends is all that was touched (rule T1): keys and ranges
//      read, keys written.
//   3. A relationship is written as three keys, or none: out, in, by id (T8).
//
// Deterministic thread only; one call at a time. The client outlives it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/client/chosen_ids.h"
#include "core/txn/client/commit_driver.h"
#include "core/txn/client/key_lookup.h"
#include "core/txn/client/reservation.h"
#include "core/txn/client/value_census.h"

namespace graphdb::txn {

class DistributedTransaction final : public GraphTransaction {
 public:
  // `identity` is whole but for home_slot. One that is read_only commits nothing,
  // and so keeps no account of what it has read.
  DistributedTransaction(TransactionManager& manager, v1::TxnId identity, bool read_only = false);
  DistributedTransaction(const DistributedTransaction&) = delete;
  DistributedTransaction& operator=(const DistributedTransaction&) = delete;

  void ReadFromCopy() { view_.snapshot.ReadFromCopy(); }
  void ReadThePast() { past_ = true; }
  bool reads_the_past() const override { return past_; }

  AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId> ids) override {
    return view_.GetNodes(std::move(ids));
  }
  AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids) override {
    return view_.GetNodeRecords(std::move(ids));
  }
  AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) override {
    return view_.GetRelationships(std::move(ids));
  }
  AsyncOr<ElementPage> ScanNodes(std::string label, std::optional<std::string> cursor) override {
    return view_.ScanNodes(std::move(label), std::move(cursor));
  }
  AsyncOr<ElementPage> FindElements(ElementSearch search,
                                    std::optional<std::string> cursor) override;
  AsyncOr<ReducedPage> ReduceNodes(ElementSearch search, std::string program,
                                   std::optional<std::string> cursor) override;
  AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name) override;
  AsyncOr<PostingsPage> FindPostings(TermSearch search, std::optional<std::string> cursor) override;
  AsyncOr<CandidatePage> FindCandidates(VectorSearch search,
                                        std::optional<std::string> cursor) override;
  AsyncOr<std::optional<uint64_t>> Count(CountSpec spec) override;
  AsyncOr<bool> Expand(ExpandSpec spec, RelationshipSink sink) override;

  AsyncOr<ElementId> CreateNode(graph::Node node) override;
  AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) override;
  AsyncOr<bool> UpdateNode(graph::Node node) override;
  AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) override;
  AsyncOr<bool> DeleteNode(ElementId id) override;
  AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) override;

  Task<absl::Status> NoteVisited(Visited visited) override;
  bool ListWrites(size_t most, WriteVisitor visit) const override;

  size_t MemoryBytes() const override;
  bool validates_reads() const override { return view_.reads.validated(); }
  bool has_writes() const override { return view_.writes.has_writes(); }
  AsyncOr<CommitOutcome> Commit() override;
  Timestamp start_ts() const override { return view_.snapshot.ts(); }

  // For repairs, builds of keys and reservations.
  TransactionView& view() { return view_; }
  UniqueKeys& unique_keys() { return keys_; }
  const v1::TxnId& identity() const { return identity_; }

  // What a retry of the request will be told.
  void SetResult(std::string result) { result_ = std::move(result); }
  void SetGuard(CommitGuard guard) { guard_ = std::move(guard); }
  // This many timestamps after start_ts are its own.
  void SetSpareTimestamps(uint32_t spares) { view_.snapshot.SetTimestamps({start_ts(), spares}); }
  // Rule T10. After this call it keeps what TakeFootprints needs. 0 stands for its start_ts.
  void SetPriority(uint64_t priority) { priority_ = priority; }
  // As in v1::TxnPart.
  void SetBuildsKeys() { builds_keys_ = true; }
  // What it has touched. Call it before Discard, and at most once after Commit.
  Footprints TakeFootprints();
  // Before Commit, if it has writes.
  const std::string& first_written_key() const { return view_.writes.entries().begin()->first; }
  bool was_large() const { return was_large_; }
  // The transaction cannot be used afterwards.
  Task<void> Discard() { return view_.Discard(); }
  // After Commit.
  const CommitDecision& decision() const { return decision_; }

  // There is no savepoint during Commit.
  void SetSavepoint();
  void ReleaseSavepoint();
  // Takes back the reads and writes since the savepoint, in bounded steps, and releases that.
  Task<void> UndoStep();
  // kFailedPrecondition if the writes since the savepoint violate a uniqueness constraint. The
  // schema had at least the revision `schema_at_begin` before start_ts was taken.
  Task<absl::Status> CheckStep(uint64_t schema_at_begin);
  // Takes a later start_ts. Returns false, without a change, unless the shards confirm that all it
  // has touched is the same there.
  Task<bool> MoveTo(TimestampBlock block);
  // New elements get the ids that they had in `earlier`, which must never commit if this one does.
  void ReuseIdsOf(const DistributedTransaction& earlier) { ids_.ReuseThoseOf(earlier.ids_); }

 private:
  bool ShardsCanSearch();
  // `made`: the number of the write that made the relationship.
  Task<absl::Status> CheckOwnEnds(graph::Relationship relationship, uint64_t made);
  Task<bool> IsUnchangedAt(Timestamp to);
  // For a decision other than kCommitted.
  Task<absl::Status> ExplainDecision();
  absl::Status TooOld() const;

  v1::TxnId identity_;
  const Instant begun_;
  TransactionView view_;
  ElementSearcher searcher_{view_};
  UniqueKeys keys_{view_};
  const KeyLookup lookup_{view_, keys_, searcher_};
  ValueCensus census_{view_, searcher_};
  ChosenIds ids_{view_, keys_};
  std::optional<bool> shards_can_search_;
  bool past_ = false;

  std::optional<uint64_t> priority_;
  bool builds_keys_ = false;
  std::string result_;
  CommitGuard guard_;
  Footprints footprints_;  // of what the pieces have taken out of the buffers
  CommitDecision decision_;
  bool was_large_ = false;
  bool committed_ = false;
};

}  // namespace graphdb::txn
