// Validation: what a transaction's part touches on a shard, and whether it may
// commit there: rules T1 (versions; for intents see intents.h) and T8 (graph constraints).
//
// Place: ShardStateMachine validates with it when an entry is applied.
//
// Pure functions over a reader. Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Everything a part touches: what was read and written, and what the graph
// constraints of its writes look at (rule T1, first sentence).
// It points into the part.
struct Touched {
  using Writes = std::vector<const v1::TxnWrite*>;

  std::vector<std::string> reads;  // sorted; none is also written
  std::vector<storage::KeyRange> ranges;
  Writes writes;  // sorted by key

  // The first write at or after `key`.
  Writes::const_iterator FirstWriteFrom(absl::string_view key) const;
  const v1::TxnWrite* WriteOf(absl::string_view key) const;  // null: there is none
};

// kInvalidArgument where a key is not a logical key, a range is not one of
// logical keys, or a write comes twice.
absl::StatusOr<Touched> Touch(const v1::TxnPart& part);
absl::StatusOr<storage::KeyRange> CheckRange(const v1::KeyRange& range);
// kInvalidArgument for what isn't a whole logical key.
absl::Status CheckKey(absl::string_view key);

// False where a slot that is touched is not in `slots`.
bool Owns(const storage::SlotSet& slots, const Touched& touched);
bool OwnsKey(const storage::SlotSet& slots, absl::string_view logical_key);
bool OwnsRange(const storage::SlotSet& slots, const storage::KeyRange& range);

// What the newest versions of the touched keys say. Each key is looked up once, in key order.
struct KeyVersions {
  std::optional<std::string> newer;  // describes a version above start_ts; the rest is then unset
  std::vector<bool> reads_live;      // as Touched::reads
  std::vector<bool> writes_live;     // as Touched::writes
};
absl::StatusOr<KeyVersions> LookUpKeys(const env::KvReader& reader, Timestamp start_ts,
                                       const Touched& touched);

// Rule T8 on the newest committed state with the part's writes on top; what is violated, for
// people. Sound at any later time while the intents stand. Of a node's relationships it reads
// `edge_page` at once. If `own_nodes`, earlier pieces have write intents on nodes; the caller has
// found no foreign intent on what is touched.
absl::StatusOr<std::optional<std::string>> Violation(const env::KvReader& reader,
                                                     const v1::TxnPart& part,
                                                     const Touched& touched,
                                                     const KeyVersions& versions, bool own_nodes,
                                                     uint32_t edge_page);

// IntentFinder: the prepared transactions whose intents are in the way of a write (rule T1) or of a
// read (rule T2).
//
// Its cost depends on what is asked for, not on the size of the prepared transactions. From cluster
// version 3 it does not look for a kind of intent that no other transaction has.
//
// Pure functions over a reader; thread-safe.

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
  kIntentKinds,
};
IntentKind WriteKind(absl::string_view logical_key);
IntentKind ReadKind(absl::string_view logical_key);
inline uint32_t BitOf(IntentKind kind) { return uint32_t{1} << kind; }
inline constexpr uint32_t kKindsKnown = uint32_t{1} << 15;  // also if it has no intent
// A record that was written before cluster version 3 may have intents of any kind.
inline uint32_t KindsOf(const v1::PreparedRecord& record) {
  return (record.kinds() & kKindsKnown) != 0 ? record.kinds() : BitOf(kIntentKinds) - 1;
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

// Selects transactions by their prepared records.
using Concerns = absl::FunctionRef<bool(const v1::PreparedRecord&)>;
// Tests a write intent on a logical key.
using IntentTest =
    absl::FunctionRef<absl::StatusOr<bool>(const std::string&, const v1::WriteIntentRecord&)>;

class IntentFinder {
 public:
  // `summary` is null below cluster version 3. The arguments outlive the object.
  IntentFinder(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
               const v1::PreparedSummary* summary)
      : reader_(reader), shard_(shard), slots_(slots), summary_(summary) {}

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
};

}  // namespace graphdb::shard
