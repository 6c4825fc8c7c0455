// IntentFinder: the prepared transactions whose intents are in the way of a write (rule T1) or of a
// read (rule T2).
//
// Its cost depends on what is asked for, not on the size of the prepared transactions. From cluster
// version 3 it does not look for a kind of intent that no other transaction has.
//
// Pure functions over a reader; thread-safe.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/shard/node_filter.h"
#include "core/shard/validation.h"

namespace graphdb::shard {

// Indexes of PreparedSummary.holders and bits of PreparedRecord.kinds. They are stored.
enum IntentKind : uint8_t {
  kNodeWrite,
  kEdgeWrite,
  kRelationshipWrite,
  kNodeRead,
  kEdgeRead,
  kRelationshipRead,
  kWideRange,
  kEdgeRange,  // within the edges of one node
  kUniqueWrite,
  kUniqueRead,
  kIntentKinds,
};
// Those of cluster version 3, which every summary lists.
inline constexpr uint32_t kFirstKinds = (uint32_t{1} << kUniqueWrite) - 1;
IntentKind WriteKind(absl::string_view logical_key);
IntentKind ReadKind(absl::string_view logical_key);
inline uint32_t BitOf(IntentKind kind) { return uint32_t{1} << kind; }
inline constexpr uint32_t kKindsKnown = uint32_t{1} << 15;  // also if it has no intent
// A record that was written before cluster version 3 may have intents of any kind.
inline uint32_t KindsOf(const v1::PreparedRecord& record) {
  return (record.kinds() & kKindsKnown) != 0 ? record.kinds() : kFirstKinds;
}
// Adds `step` to the holders of each of `kinds`.
void CountHolders(uint32_t kinds, int step, v1::PreparedSummary* summary);

// Its commit timestamp has not been requested yet, so it is above every timestamp issued so far.
inline bool LacksPieces(const v1::PreparedRecord& record) {
  return record.pieces().applied() < record.pieces().total();
}
inline bool IsResolving(const v1::PreparedRecord& record) {
  return record.pieces().outcome() != v1::TXN_UNSET;
}
// Whether a read at `read_ts` may have to see the transaction's writes.
bool ConcernsRead(const v1::PreparedRecord& record, Timestamp read_ts);

using PreparedVisitor = absl::FunctionRef<absl::Status(const v1::PreparedRecord&)>;
absl::Status VisitPrepared(const env::KvReader& reader, ShardId shard, PreparedVisitor visit);

// Whether a large commit that a read at `read_ts` has to see is still being written.
bool AnyResolving(const env::KvReader& reader, ShardId shard, Timestamp read_ts);

// A read tests this many intents against its search, and then waits.
inline constexpr size_t kIntentsTestedMax = 1'000;

// Selects transactions by their prepared records.
using Concerns = absl::FunctionRef<bool(const v1::PreparedRecord&)>;
// Tests a write intent on a logical key.
using IntentTest =
    absl::FunctionRef<absl::StatusOr<bool>(const std::string&, const v1::WriteIntentRecord&)>;

class IntentFinder {
 public:
  // `summary` is null below cluster version 3, and `indexes` below 7. The arguments outlive the
  // object.
  IntentFinder(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
               const v1::PreparedSummary* summary, const v1::IndexState* indexes = nullptr)
      : reader_(reader), shard_(shard), slots_(slots), summary_(summary), indexes_(indexes) {}

  // Transactions other than `self` that conflict with what is touched. If one of them has pieces,
  // others may be missing. `own_kinds` are those of the earlier pieces of `self`.
  absl::StatusOr<std::set<Timestamp>> Conflicting(Timestamp self, uint32_t own_kinds,
                                                  const Touched& touched) const;
  // Transactions that a read has to wait for. While one has pieces, it may name more than needed.
  absl::StatusOr<std::set<Timestamp>> Before(Timestamp read_ts,
                                             const std::vector<std::string>& keys,
                                             const std::vector<storage::KeyRange>& ranges) const;
  // Adds the first selected transaction with a write intent on a key with `tag` that passes `test`.
  // Among very many intents it takes one that may not pass, so that the time stays bounded.
  absl::Status AddFirstWriter(storage::Tag tag, Concerns concerns, IntentTest test,
                              std::set<Timestamp>* out) const;

  // The same for nodes that `filters` may match, from cluster version 7. Returns false if it has
  // taken a transaction because `tests_max` tests could not tell.
  absl::StatusOr<bool> AddFirstNodeWriter(const NodeFilters& filters, size_t tests_max,
                                          Concerns concerns, IntentTest test,
                                          std::set<Timestamp>* out) const;

  bool knows_values() const { return indexes_ != nullptr; }
  const env::KvReader& reader() const { return reader_; }
  ShardId shard() const { return shard_; }

 private:
  // The kinds of intents that transactions other than one with `own_kinds` may have.
  uint32_t ForeignKinds(uint32_t own_kinds) const;
  // These two count down `budget`, and return true when it is used up.
  absl::StatusOr<bool> AnyListedPasses(const v1::PreparedRecord& record, storage::Tag tag,
                                       IntentTest test, size_t* budget) const;
  absl::StatusOr<bool> AnyStoredPasses(Timestamp start_ts, storage::Tag tag, IntentTest test,
                                       size_t* budget) const;
  absl::StatusOr<bool> AnyNodePasses(const v1::PreparedRecord& record, const NodeFilters& filters,
                                     IntentTest test, size_t* budget) const;
  bool HasPieces(Timestamp start_ts) const;
  absl::Status AddWriterOf(absl::string_view key, std::set<Timestamp>* out) const;
  absl::Status AddWritersIn(const storage::KeyRange& range, std::set<Timestamp>* out) const;
  absl::Status AddReadersOf(absl::string_view key, std::set<Timestamp>* out) const;
  absl::Status AddRangesOver(const storage::KeyRange& intents, const Touched& touched,
                             std::set<Timestamp>* out) const;
  absl::Status AddRangeReaders(uint32_t kinds, const Touched& touched,
                               std::set<Timestamp>* out) const;
  absl::Status AddListedWriters(Timestamp read_ts, const std::vector<storage::KeyRange>& ranges,
                                std::set<Timestamp>* out) const;

  const env::KvReader& reader_;
  const ShardId shard_;
  const storage::SlotSet& slots_;
  const v1::PreparedSummary* const summary_;
  const v1::IndexState* const indexes_;
};

}  // namespace graphdb::shard
