#include "core/shard/intents.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/written_values.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/skipping_iterator.h"

namespace graphdb::shard {
namespace {

using storage::KeyRange;
using storage::Tag;

constexpr Threshold kIntentsTested{"intents-tested", kIntentsTestedMax};

IntentKind WriteKindOf(Tag tag) {
  if (tag == Tag::kNode) return kNodeWrite;
  if (tag == Tag::kUniqueKey) return kUniqueWrite;
  return tag == Tag::kEdge ? kEdgeWrite : kRelationshipWrite;
}

bool WritesInto(const v1::PreparedRecord& record, const KeyRange& range) {
  const auto first =
      std::lower_bound(record.write_keys().begin(), record.write_keys().end(), range.begin);
  return first != record.write_keys().end() && *first < range.end;
}

// Whether reading the prepared records, which list their keys unless they have pieces, is cheaper
// than looking for the intents of each written key.
bool PrefersRecords(const v1::PreparedSummary& summary, uint32_t kinds, const Touched& touched) {
  constexpr size_t kLookupsPerRecord = 4;
  if (!summary.in_pieces().empty()) return false;
  size_t lookups = 0;
  for (const v1::TxnWrite* write : touched.writes) {
    if ((kinds & (BitOf(WriteKind(write->key())) | BitOf(ReadKind(write->key())))) != 0) ++lookups;
  }
  return lookups > kLookupsPerRecord * absl::c_accumulate(summary.holders(), size_t{0});
}

}  // namespace

IntentKind WriteKind(absl::string_view logical_key) {
  return WriteKindOf(storage::TagOfKey(logical_key));
}

IntentKind ReadKind(absl::string_view logical_key) {
  if (storage::IsUniqueKey(logical_key)) return kUniqueRead;
  return static_cast<IntentKind>(WriteKind(logical_key) + kNodeRead);
}

void CountHolders(uint32_t kinds, int step, v1::PreparedSummary* summary) {
  const int size =
      (kinds & (BitOf(kUniqueWrite) | BitOf(kUniqueRead))) != 0 ? kIntentKinds : kUniqueWrite;
  summary->mutable_holders()->Resize(std::max(size, summary->holders_size()), 0);
  for (int kind = 0; kind < kIntentKinds; ++kind) {
    if ((kinds & BitOf(static_cast<IntentKind>(kind))) == 0) continue;
    GRAPHDB_CHECK_SIM(step >= 0 || summary->holders(kind) > 0) << kind;
    summary->set_holders(kind, summary->holders(kind) + static_cast<uint32_t>(step));
  }
}

bool ConcernsRead(const v1::PreparedRecord& record, Timestamp read_ts) {
  if (record.txn().start_ts() >= read_ts.value() || LacksPieces(record)) return false;
  if (!IsResolving(record)) {
    return !record.has_pieces() || !GRAPHDB_MUTANT("rule-T8.reader-waits-for-decision");
  }
  if (GRAPHDB_MUTANT("rule-T8.reader-waits-for-steps")) return false;
  return record.pieces().outcome() == v1::TXN_COMMITTED &&
         record.pieces().commit_ts() <= read_ts.value();
}

absl::Status VisitPrepared(const env::KvReader& reader, ShardId shard, PreparedVisitor visit) {
  const KeyRange prepared = PreparedRange(shard);
  storage::SkippingIterator it(reader, prepared.begin, prepared.end);
  v1::PreparedRecord record;
  for (; it.Valid(); it.Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("prepared", it.value(), &record));
    GRAPHDB_RETURN_IF_ERROR(visit(record));
  }
  return it.status();
}

bool AnyResolving(const env::KvReader& reader, ShardId shard, Timestamp read_ts) {
  bool found = false;
  const absl::Status visited = VisitPrepared(reader, shard, [&](const v1::PreparedRecord& record) {
    found = found || (IsResolving(record) && ConcernsRead(record, read_ts));
    return absl::OkStatus();
  });
  return visited.ok() && found;
}

uint32_t IntentFinder::ForeignKinds(uint32_t own_kinds) const {
  if (summary_ == nullptr) return kFirstKinds & ~BitOf(kEdgeRange);
  uint32_t kinds = 0;
  for (int kind = 0; kind < std::min<int>(summary_->holders_size(), kIntentKinds); ++kind) {
    const uint32_t bit = BitOf(static_cast<IntentKind>(kind));
    if (summary_->holders(kind) > ((own_kinds & bit) != 0 ? 1u : 0u)) kinds |= bit;
  }
  return kinds;
}

bool IntentFinder::HasPieces(Timestamp start_ts) const {
  return summary_ != nullptr && std::binary_search(summary_->in_pieces().begin(),
                                                   summary_->in_pieces().end(), start_ts.value());
}

absl::Status IntentFinder::AddWriterOf(absl::string_view key, std::set<Timestamp>* out) const {
  GRAPHDB_ASSIGN_OR_RETURN(const auto intent, GetRecord<v1::WriteIntentRecord>(
                                                  reader_, "write intent", WriteIntentKey(key)));
  if (intent.has_value()) out->insert(Timestamp(intent->start_ts()));
  return absl::OkStatus();
}

// A transaction has no intents in the ranges of its own piece, so one with pieces is foreign.
absl::Status IntentFinder::AddWritersIn(const KeyRange& range, std::set<Timestamp>* out) const {
  const KeyRange wrapped = storage::WrapRange(Tag::kWriteIntent, range);
  storage::SkippingIterator it(reader_, wrapped.begin, wrapped.end);
  v1::WriteIntentRecord intent;
  for (; it.Valid(); it.Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("write intent", it.value(), &intent));
    out->insert(Timestamp(intent.start_ts()));
    if (HasPieces(Timestamp(intent.start_ts()))) break;
  }
  return it.status();
}

absl::Status IntentFinder::AddReadersOf(absl::string_view key, std::set<Timestamp>* out) const {
  const KeyRange range = ReadIntentsOf(key);
  storage::SkippingIterator it(reader_, range.begin, range.end);
  for (; it.Valid(); it.Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const Timestamp start, StartOfReadIntent(it.key()));
    out->insert(start);
  }
  return it.status();
}

absl::Status IntentFinder::AddRangesOver(const KeyRange& intents, const Touched& touched,
                                         std::set<Timestamp>* out) const {
  storage::SkippingIterator it(reader_, intents.begin, intents.end);
  v1::RangeIntentRecord intent;
  for (; it.Valid(); it.Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("range intent", it.value(), &intent));
    const auto first = touched.FirstWriteFrom(intent.range().begin());
    if (first != touched.writes.end() && (*first)->key() < intent.range().end()) {
      out->insert(Timestamp(intent.start_ts()));
    }
  }
  return it.status();
}

absl::Status IntentFinder::AddRangeReaders(uint32_t kinds, const Touched& touched,
                                           std::set<Timestamp>* out) const {
  if ((kinds & BitOf(kWideRange)) != 0 && !touched.writes.empty()) {
    for (const storage::SlotRange& span : slots_.ranges()) {
      GRAPHDB_RETURN_IF_ERROR(
          AddRangesOver(storage::SlotKeyRange(Tag::kRangeIntent, span), touched, out));
    }
  }
  if ((kinds & BitOf(kEdgeRange)) == 0 || GRAPHDB_MUTANT("rule-T1.foreign-edge-range")) {
    return absl::OkStatus();
  }
  absl::string_view last;
  for (const v1::TxnWrite* write : touched.writes) {
    if (WriteKind(write->key()) != kEdgeWrite) break;  // edges sort first
    const absl::string_view node = EdgePrefixOf(write->key());
    if (node == last && GRAPHDB_MUTANT("rule-T1.edge-ranges-of-all-nodes")) break;
    if (node == last) continue;
    last = node;
    GRAPHDB_RETURN_IF_ERROR(AddRangesOver(EdgeRangeIntentsOf(node), touched, out));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::set<Timestamp>> IntentFinder::Conflicting(Timestamp self, uint32_t own_kinds,
                                                              const Touched& touched) const {
  std::set<Timestamp> out;
  const uint32_t kinds = ForeignKinds(own_kinds);
  if (kinds == 0) return out;
  const auto held = [kinds](IntentKind kind) { return (kinds & BitOf(kind)) != 0; };
  if (!GRAPHDB_MUTANT("rule-T1.foreign-write-intent")) {
    for (const std::string& key : touched.reads) {
      if (held(WriteKind(key))) GRAPHDB_RETURN_IF_ERROR(AddWriterOf(key, &out));
    }
    for (const KeyRange& range : touched.ranges) {
      if (held(WriteKind(range.begin))) GRAPHDB_RETURN_IF_ERROR(AddWritersIn(range, &out));
    }
  }
  const bool with_readers = !GRAPHDB_MUTANT("rule-T1.foreign-read-intent");
  if (summary_ != nullptr && PrefersRecords(*summary_, kinds, touched)) {
    GRAPHDB_COVER("shard.conflicts_by_records");
    const auto is_written = [&](const std::string& key) { return touched.WriteOf(key) != nullptr; };
    GRAPHDB_RETURN_IF_ERROR(VisitPrepared(reader_, shard_, [&](const v1::PreparedRecord& record) {
      if (absl::c_any_of(record.write_keys(), is_written) ||
          (with_readers && absl::c_any_of(record.read_keys(), is_written))) {
        out.insert(Timestamp(record.txn().start_ts()));
      }
      return absl::OkStatus();
    }));
  } else {
    for (const v1::TxnWrite* write : touched.writes) {
      const std::string& key = write->key();
      if (held(WriteKind(key))) GRAPHDB_RETURN_IF_ERROR(AddWriterOf(key, &out));
      if (with_readers && held(ReadKind(key))) GRAPHDB_RETURN_IF_ERROR(AddReadersOf(key, &out));
    }
  }
  if (with_readers) GRAPHDB_RETURN_IF_ERROR(AddRangeReaders(kinds, touched, &out));
  out.erase(self);
  return out;
}

absl::StatusOr<bool> IntentFinder::AnyListedPasses(const v1::PreparedRecord& record, Tag tag,
                                                   IntentTest test, size_t* budget) const {
  for (const std::string& key : record.write_keys()) {
    if (storage::TagOfKey(key) != tag) continue;
    if (--*budget == 0) return true;
    GRAPHDB_ASSIGN_OR_RETURN(const auto intent, GetRecord<v1::WriteIntentRecord>(
                                                    reader_, "write intent", WriteIntentKey(key)));
    if (!intent.has_value()) return absl::DataLossError("a write intent is missing");
    GRAPHDB_ASSIGN_OR_RETURN(const bool passes, test(key, *intent));
    if (passes) return true;
  }
  return false;
}

absl::StatusOr<bool> IntentFinder::AnyStoredPasses(Timestamp start_ts, Tag tag, IntentTest test,
                                                   size_t* budget) const {
  v1::WriteIntentRecord intent;
  for (const storage::SlotRange& span : slots_.ranges()) {
    const KeyRange range = storage::WrapRange(Tag::kWriteIntent, storage::LogicalRange(tag, span));
    storage::SkippingIterator it(reader_, range.begin, range.end);
    for (; it.Valid(); it.Next()) {
      if (--*budget == 0) return true;
      GRAPHDB_RETURN_IF_ERROR(ParseRecord("write intent", it.value(), &intent));
      if (intent.start_ts() != start_ts.value()) continue;
      GRAPHDB_ASSIGN_OR_RETURN(const storage::Unwrapped key, storage::UnwrapKey(it.key()));
      GRAPHDB_ASSIGN_OR_RETURN(const bool passes, test(key.logical_key, intent));
      if (passes) return true;
    }
    GRAPHDB_RETURN_IF_ERROR(it.status());
  }
  return false;
}

absl::Status IntentFinder::AddFirstWriter(Tag tag, Concerns concerns, IntentTest test,
                                          std::set<Timestamp>* out) const {
  const uint32_t kind = BitOf(WriteKindOf(tag));
  if ((ForeignKinds(0) & kind) == 0) return absl::OkStatus();
  size_t budget = kIntentsTested();
  bool found = false;
  return VisitPrepared(reader_, shard_, [&](const v1::PreparedRecord& record) -> absl::Status {
    if (found || (KindsOf(record) & kind) == 0 || !concerns(record)) return absl::OkStatus();
    const Timestamp start_ts(record.txn().start_ts());
    GRAPHDB_ASSIGN_OR_RETURN(found, record.has_pieces()
                                        ? AnyStoredPasses(start_ts, tag, test, &budget)
                                        : AnyListedPasses(record, tag, test, &budget));
    if (found) out->insert(start_ts);
    return absl::OkStatus();
  });
}

absl::StatusOr<bool> IntentFinder::AnyNodePasses(const v1::PreparedRecord& record,
                                                 const NodeFilters& filters, IntentTest test,
                                                 size_t* budget) const {
  const auto any_listed = [&](const v1::PreparedRecord& keys) -> absl::StatusOr<bool> {
    const v1::WrittenValues& values = keys.values();
    if (keys.has_values()) {
      LoadedIndexes loaded(reader_, shard_, *indexes_);
      GRAPHDB_RETURN_IF_ERROR(loaded.LoadForFilters(filters));
      if (RulesOut(values, values.labels(), loaded.state(), filters)) return false;
    }
    return AnyListedPasses(keys, Tag::kNode, test, budget);
  };
  if (!record.has_pieces()) return any_listed(record);
  if (record.has_values() && !HasLabelOf(record.values().labels(), filters)) return false;
  const Timestamp start_ts(record.txn().start_ts());
  for (uint32_t i = 0; i < record.pieces().applied() - record.pieces().resolved(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(
        const auto piece,
        GetRecord<v1::PreparedRecord>(reader_, "piece", PieceKey(shard_, start_ts, i)));
    if (!piece.has_value()) return absl::DataLossError("a piece of a transaction is missing");
    GRAPHDB_ASSIGN_OR_RETURN(const bool passes, any_listed(*piece));
    if (passes) return true;
    // Nodes are written first.
    if (!piece->write_keys().empty() && WriteKind(*piece->write_keys().rbegin()) > kEdgeWrite)
      break;
  }
  return false;
}

absl::StatusOr<bool> IntentFinder::AddFirstNodeWriter(const NodeFilters& filters, size_t tests_max,
                                                      Concerns concerns, IntentTest test,
                                                      std::set<Timestamp>* out) const {
  if ((ForeignKinds(0) & BitOf(kNodeWrite)) == 0) return true;
  size_t budget = tests_max;
  bool found = false;
  GRAPHDB_RETURN_IF_ERROR(
      VisitPrepared(reader_, shard_, [&](const v1::PreparedRecord& record) -> absl::Status {
        if (found || (KindsOf(record) & BitOf(kNodeWrite)) == 0 || !concerns(record)) {
          return absl::OkStatus();
        }
        GRAPHDB_ASSIGN_OR_RETURN(found, AnyNodePasses(record, filters, test, &budget));
        if (found) out->insert(Timestamp(record.txn().start_ts()));
        return absl::OkStatus();
      }));
  return budget > 0;
}

// Uses the prepared records instead of the intents, of which a range may hold very many.
absl::Status IntentFinder::AddListedWriters(Timestamp read_ts, const std::vector<KeyRange>& ranges,
                                            std::set<Timestamp>* out) const {
  return VisitPrepared(reader_, shard_, [&](const v1::PreparedRecord& record) {
    if (!ConcernsRead(record, read_ts)) return absl::OkStatus();
    for (const KeyRange& range : ranges) {
      bool writes = WritesInto(record, range);
      if (record.has_pieces() && (record.kinds() & BitOf(WriteKind(range.begin))) != 0) {
        const KeyRange wrapped = storage::WrapRange(Tag::kWriteIntent, range);
        storage::SkippingIterator it(reader_, wrapped.begin, wrapped.end);
        writes = it.Valid();
        GRAPHDB_RETURN_IF_ERROR(it.status());
      }
      if (!writes) continue;
      out->insert(Timestamp(record.txn().start_ts()));
      break;
    }
    return absl::OkStatus();
  });
}

absl::StatusOr<std::set<Timestamp>> IntentFinder::Before(
    Timestamp read_ts, const std::vector<std::string>& keys,
    const std::vector<KeyRange>& ranges) const {
  std::set<Timestamp> found;
  const uint32_t kinds = ForeignKinds(0);
  for (const std::string& key : keys) {
    if ((kinds & BitOf(WriteKind(key))) != 0) GRAPHDB_RETURN_IF_ERROR(AddWriterOf(key, &found));
  }
  std::vector<KeyRange> listed;
  for (const KeyRange& range : ranges) {
    if ((kinds & BitOf(WriteKind(range.begin))) == 0) continue;
    if (summary_ == nullptr || (summary_->in_pieces().empty() && IsWithinEdgesOfNode(range))) {
      GRAPHDB_RETURN_IF_ERROR(AddWritersIn(range, &found));
    } else {
      listed.push_back(range);
    }
  }
  // A transaction that started at read_ts or later commits above it.
  found.erase(found.lower_bound(read_ts), found.end());
  std::set<Timestamp> out;
  for (const Timestamp start_ts : found) {
    if (HasPieces(start_ts)) {
      GRAPHDB_ASSIGN_OR_RETURN(
          const auto record,
          GetRecord<v1::PreparedRecord>(reader_, "prepared", PreparedKey(shard_, start_ts)));
      if (record.has_value() && !ConcernsRead(*record, read_ts)) {
        GRAPHDB_COVER("shard.read_passes_pieces");
        continue;
      }
    }
    out.insert(start_ts);
  }
  if (!listed.empty()) GRAPHDB_RETURN_IF_ERROR(AddListedWriters(read_ts, listed, &out));
  return out;
}

}  // namespace graphdb::shard
