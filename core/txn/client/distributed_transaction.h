// DistributedTransaction: a GraphTransaction over the shards of a cluster:
// snapshot reads at start_ts with its own writes on top, everything read
// remembered, everything written buffered, and one commit.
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
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/lookup_map.h"
#include "core/env/task.h"
#include "core/storage/key_less.h"
#include "core/storage/keys.h"
#include "core/txn/client/drawn_ids.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/read_cache.h"
#include "core/txn/client/reservation.h"
#include "core/txn/client/shard_client.h"
#include "core/txn/client/transaction_manager.h"
#include "core/txn/commit/commit_coordinator.h"

namespace graphdb::txn {

class ElementSearcher;
class PieceCutter;
struct ElementChange;

// When a transaction may no longer decide to commit.
struct CommitGuard {
  std::shared_ptr<RunControl> control;  // may be null
  std::optional<Instant> commit_by;

  absl::Status Check(Instant now) const;
};

// One of the three keys of a relationship. The relationship's properties are not filled in.
struct StoredPart {
  std::string key;
  graph::Relationship relationship;
};

struct Repaired {
  StoredPart part;
  bool kept = false;  // otherwise deleted
};

struct KeyBuildStep {
  enum class Outcome : uint8_t {
    kDone,
    kDuplicate,  // two nodes have the same value
    kVoid,       // a shard does not vouch for the set
  };
  Outcome outcome = Outcome::kDone;
  std::optional<std::string> next;  // unset after the last page
};

using KeyHolders = std::vector<std::pair<std::string, ElementId>>;  // unique keys and their nodes

class DistributedTransaction final : public GraphTransaction {
 public:
  // `identity` is whole but for home_slot. One that is read_only commits nothing,
  // and so keeps no account of what it has read.
  DistributedTransaction(TransactionManager& manager, v1::TxnId identity, bool read_only = false);
  // The start timestamp is one that both sides of a live migration have applied completely.
  void ReadFromCopy() { copied_ = true; }
  void ReadThePast() { past_ = true; }
  bool reads_the_past() const override { return past_; }

  AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId> ids) override;
  AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids) override;
  AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) override;
  AsyncOr<ElementPage> FindElements(ElementSearch search,
                                    std::optional<std::string> cursor) override;
  AsyncOr<ReducedPage> ReduceNodes(ElementSearch search, std::string program,
                                   std::optional<std::string> cursor) override;
  AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name) override;
  AsyncOr<PostingsPage> FindPostings(TermSearch search, std::optional<std::string> cursor) override;
  AsyncOr<CandidatePage> FindCandidates(VectorSearch search,
                                        std::optional<std::string> cursor) override;
  AsyncOr<std::optional<uint64_t>> Count(CountSpec spec) override;
  AsyncOr<ElementPage> ScanNodes(std::string label, std::optional<std::string> cursor) override;
  AsyncOr<bool> Expand(ExpandSpec spec, RelationshipSink sink) override;

  AsyncOr<ElementId> CreateNode(graph::Node node) override;
  AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) override;
  AsyncOr<bool> UpdateNode(graph::Node node) override;
  AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) override;
  AsyncOr<bool> DeleteNode(ElementId id) override;
  AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) override;

  // Restores invariant 3 after a shard has lost writes. A relationship is completed if its out edge
  // and both nodes exist, and deleted otherwise. Of its keys, only the first that exists counts, so
  // a caller who passes every key is told of each relationship once.
  AsyncOr<std::vector<Repaired>> Repair(std::vector<StoredPart> parts);

  // Writes the missing unique keys of one page of nodes (rule X7).
  AsyncOr<KeyBuildStep> BuildKeys(v1::KeySet set, std::optional<std::string> cursor);
  AsyncOr<KeyBuildStep::Outcome> BuildKeysOf(v1::KeySet set, std::vector<ElementId> nodes);
  // Writes keys without reading them. It must have begun after every shard had reached cluster
  // version 10, and before their nodes were read.
  void PutBuiltKeys(KeyHolders keys);

  size_t MemoryBytes() const override;
  bool validates_reads() const override { return !read_only_; }
  bool has_writes() const override { return last_write_ != 0; }
  AsyncOr<CommitOutcome> Commit() override;
  Timestamp start_ts() const override { return Timestamp(identity_.start_ts()); }

  // What a retry of the request will be told.
  void SetResult(std::string result) { result_ = std::move(result); }
  void SetGuard(CommitGuard guard) { guard_ = std::move(guard); }
  // This many timestamps after start_ts are its own. It gives them to the first shard whose keys it
  // reads, or else to the only shard of its commit.
  void SetSpareTimestamps(uint32_t spares) { spare_timestamps_ = spares; }
  // Rule T10. After this call it keeps what TakeFootprints needs. 0 stands for its start_ts.
  void SetPriority(uint64_t priority) { priority_ = priority; }
  // What it has touched. Call it before Discard, and at most once after Commit.
  Footprints TakeFootprints();
  // Before Commit, if it has writes.
  const std::string& first_written_key() const { return writes_.begin()->first; }
  bool in_pieces() const { return in_pieces_; }
  // Frees the buffers in bounded steps. The transaction cannot be used afterwards.
  Task<void> Discard();
  // After Commit.
  const CommitDecision& decision() const { return decision_; }
  // The keys and ranges that it has touched.
  size_t items() const { return writes_.size() + read_keys_.size() + read_ranges_.size(); }

  // distributed_transaction_steps.cc. A *step* is what the transaction has done since the
  // savepoint. There is none during Commit.
  void SetSavepoint();
  void ReleaseSavepoint() { savepoint_.reset(); }
  size_t updates_of_step() const { return savepoint_->updates; }
  // Some of the existing keys that the step writes, and the unique keys that it has found free.
  std::vector<std::string> KeysOfStep();
  Footprints FootprintsOfStep();
  // Takes back its reads and writes, in bounded steps, and releases the savepoint.
  Task<bool> UndoStep();
  // Takes a later start_ts. Returns false, without a change, unless the shards confirm that all it
  // has touched is the same there.
  Task<bool> MoveTo(TimestampBlock block);
  // New elements get the ids that they had in `earlier`, which must never commit if this one does.
  void ReuseIdsOf(const DistributedTransaction& earlier);

 private:
  struct Buffered {
    std::optional<std::string> value;  // unset: deleted
    bool create = false;
    uint64_t number = 0;  // of the last write of the key, in the order of the writes
  };
  using Writes = std::map<std::string, Buffered, storage::KeyLess>;
  using Ranges = std::map<std::string, std::string>;  // begin -> the farthest end
  struct Savepoint {
    // As they were.
    uint64_t last_write = 0;
    size_t write_bytes = 0;
    size_t chosen_keys = 0;
    size_t unique_reads = 0;
    size_t node_ids = 0;
    size_t relationship_ids = 0;
    // What the step has added or changed, with what was there before.
    std::vector<std::pair<Writes::iterator, std::optional<Buffered>>> writes = {};
    std::vector<std::pair<Ranges::iterator, std::string>> ranges = {};
    std::vector<std::set<std::string>::iterator> keys = {};
    std::vector<std::string> nodes = {};  // the keys of the first nodes that it has read
    size_t updates = 0;                   // writes that create nothing
  };
  using KeyValues = LookupMap<std::string, std::string>;
  // A range of edges on its way through pages.
  struct EdgeJob {
    storage::KeyRange range;
    size_t from = 0;   // the place of its element in ExpandSpec::from
    std::string rest;  // where to go on
    bool done = false;
    bool unstored = false;  // only the buffer can have such edges
    std::string page;       // packed: what the last round found, buffer included
  };
  struct FoundEdge {
    size_t from = 0;
    graph::Relationship relationship;
  };

  // Live keys among `keys`: snapshot and buffer.
  AsyncOr<KeyValues> Fetch(std::vector<std::string> keys);
  // Leaves the keys that neither buffer nor cache answers for. Notes all but the buffer's as read.
  absl::Status TakeKnown(std::vector<std::string>* keys, KeyValues* found);
  AsyncOr<bool> FetchRound(std::vector<std::string>* keys, KeyValues* found);
  // Takes the answer for one of the keys; `value` is null if there is no such key.
  using KeySink = std::function<void(size_t place, const absl::string_view* value)>;
  // Asks each shard once for the keys at the places `open`, and leaves those without an answer.
  AsyncOr<bool> ReadKeys(const std::vector<std::string>& keys, std::vector<size_t>* open,
                         const KeySink& sink);
  // Moves the first open jobs of every shard on by a page of at most `page_max`
  // relationships, and notes what it has read; true: some are open still.
  AsyncOr<bool> ScanRound(std::vector<EdgeJob>* jobs, size_t page_max);
  absl::Status Advance(const v1::ReadRangeResult& result, EdgeJob* job);
  // `result`: the first page of `range`.
  absl::StatusOr<ElementPage> NodesOf(const v1::ReadRangeResult& result, storage::KeyRange range,
                                      absl::string_view label);
  template <typename Found>
  void Overlay(const storage::KeyRange& range, Found* found) const;
  // Gives out edges to the sink and collects in edges, whose properties lie
  // elsewhere.
  absl::Status TakePage(const EdgeJob& job, bool loops_come_out, const RelationshipSink& sink,
                        std::vector<FoundEdge>* in_edges) const;
  AsyncOr<bool> FetchProperties(std::vector<FoundEdge> in_edges, const RelationshipSink& sink);

  // `made`: the number of the write that made the relationship.
  AsyncOr<bool> OwnEndsExisted(graph::Relationship relationship, uint64_t made);
  // kAborted if a client had named the id that the cluster chose for a new node. The transaction
  // has then mistaken one node for the other, so a violated constraint means nothing.
  Task<absl::Status> CheckChosenIds();
  // Of one that its shards have refused as too old.
  absl::Status TooOld() const;

  // Whether the relationship is kept; unset if nothing is written.
  absl::StatusOr<std::optional<bool>> RepairOne(const StoredPart& part, const KeyValues& found);

  // distributed_transaction_search.cc
  ElementSearcher& Searcher();
  bool ShardsCanSearch();
  void NoteWriteForSearches(absl::string_view key);
  // Every shard has to validate each of them.
  std::vector<v1::NodeFilter> ReadFilters() const;

  // distributed_transaction_ranked.cc
  v1::ReadRequest BeginRanked(const graph::IndexDefinition& index);
  AsyncOr<std::vector<std::string>> WrittenElements(bool relationships);
  AsyncOr<text::Postings> OwnPostings(const TermSearch& search,
                                      const std::vector<std::string>& keys);

  // distributed_transaction_keys.cc
  AsyncOr<bool> LoadSchema();
  bool ReliesOn(const v1::KeySet& set) const;
  // What the snapshot has. It notes no read.
  AsyncOr<std::vector<std::optional<std::string>>> ReadUniqueKeys(std::vector<std::string> keys,
                                                                  bool use_cache = true);
  // The generation of the set that can answer the search.
  AsyncOr<std::optional<uint64_t>> KeySetFor(const ElementSearch& search);
  static bool IsKeyCursor(const std::string& cursor);
  AsyncOr<ElementPage> FindByKeys(std::optional<uint64_t> generation, ElementSearch search,
                                  std::optional<std::string> cursor);
  // False, without a change, if a key is blank.
  AsyncOr<bool> AddHolders(uint64_t generation, const ElementSearch& search, ElementPage* page);
  // An id on the shard of the node's first unique key, if it has one.
  AsyncOr<uint64_t> ChooseNodeId(const graph::Node& node);
  // Rules X5 and X7; kFailedPrecondition for a violation. Adds the writes of unique keys.
  AsyncOr<bool> CheckConstraints();
  AsyncOr<std::vector<ElementChange>> NextChanges(storage::KeyRange* rest);
  AsyncOr<bool> CheckChanges(bool relationships, const std::vector<ElementChange>& changes,
                             const std::set<uint64_t>& relied_on);
  AsyncOr<bool> MaintainKeys(const v1::KeySet& set, bool relies,
                             const std::vector<ElementChange>& changes);
  void ReleaseKey(std::string key, ElementId node, std::optional<std::string> stored);
  absl::Status ClaimKey(const v1::KeySet& set, std::string key, const graph::Node& node,
                        bool relies);
  void PutUniqueKey(std::string key, std::optional<std::string> value, bool create);
  AsyncOr<KeyBuildStep::Outcome> AddMissingKeys(v1::KeySet set, std::vector<graph::Node> nodes);
  std::string DescribeConflict() const;
  // After VERDICT_KEY_TAKEN: the violation, or a conflict if there is none.
  Task<absl::Status> ExplainTakenKey();
  Task<absl::Status> DescribeHolder(std::string key, ElementId claimant, ElementId holder);

  // distributed_transaction_steps.cc
  void NoteSeen(const std::string& key);
  // Returns whether the key is new.
  bool AddReadKey(std::string key);
  std::vector<std::pair<ShardId, v1::ShardRequest>> RefreshRequests(Timestamp to) const;
  Task<bool> IsUnchangedAt(Timestamp to);

  absl::Status NoteRead(std::string key);
  absl::Status NoteRange(storage::KeyRange range);
  absl::Status Put(std::string key, std::optional<std::string> value, bool create);
  v1::TxnPart CommonFields() const;
  std::vector<CommitPart> Parts(size_t* home);
  // Whether the transaction has created it, so that the snapshot has none of its relationships.
  bool IsNew(ElementId node) const;

  // distributed_transaction_pieces.cc
  bool MayCut() const;
  // A limit of this transaction: `full`, or at most `one_entry` if it may not be cut.
  size_t LimitOf(size_t full, size_t one_entry) const;
  bool NeedsPieces() const;
  // As Parts, in bounded steps. Empties the buffers.
  Task<std::vector<CommitPart>> PartsInPieces(size_t* home);
  Task<bool> CutReads(PieceCutter* cutter);
  Task<bool> CutWrites(storage::Tag tag, PieceCutter* cutter);
  bool DeletesNodeOf(const std::string& begin, const std::string& end) const;
  // Counts one unit of work; true if the caller should now let other events run.
  bool StepIsOver();
  Task<void> Yield() { return manager_.client().Sleep(Duration()); }

  TransactionManager& manager_;
  v1::TxnId identity_;
  const bool read_only_;
  const Instant begun_;
  Writes writes_;
  size_t write_bytes_ = 0;  // of what is in writes_
  uint64_t last_write_ = 0;
  std::vector<std::string> chosen_keys_;  // of elements whose ids the cluster chose
  std::set<std::string> read_keys_;
  Ranges read_ranges_;
  std::optional<Savepoint> savepoint_;
  DrawnIds node_ids_;
  DrawnIds relationship_ids_;
  ReadCache cache_;
  std::shared_ptr<ElementSearcher> searcher_;  // null until the first search
  std::optional<bool> shards_can_search_;
  std::shared_ptr<const v1::Schema> schema_;  // at least as new as start_ts; null until needed
  size_t unique_reads_ = 0;                   // in read_keys_
  std::vector<std::string> used_keys_;        // unique keys that it writes, except blank ones
  LookupMap<std::string, ElementId> claims_;  // those of them that must be free, and their nodes
  std::optional<uint64_t> priority_;
  Footprints footprints_;  // of what the pieces have taken out of the buffers
  std::string result_;
  CommitDecision decision_;
  CommitGuard guard_;
  size_t work_ = 0;  // since the last yield
  uint32_t spare_timestamps_ = 0;
  bool in_pieces_ = false;
  bool committed_ = false;
  bool copied_ = false;
  bool past_ = false;
  bool builds_keys_ = false;
};

// Carries one coordinator's effects out over a client; lives until the last
// answer is in.
Task<CommitDecision> RunCommit(ShardClient& client, v1::TxnId txn, std::vector<CommitPart> parts,
                               size_t home, std::string result, CommitOptions options,
                               CommitGuard guard = {});

// Sends all at once; answers in the order of the requests.
Task<std::vector<absl::StatusOr<v1::ShardResponse>>> SendAll(
    ShardClient& client, std::vector<std::pair<ShardId, v1::ShardRequest>> requests);

}  // namespace graphdb::txn
