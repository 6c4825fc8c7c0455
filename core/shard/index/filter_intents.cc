#include "core/shard/index/filter_intents.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/index/written_values.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

using storage::Tag;

constexpr Threshold kSearchIntentsTested{"search-intents-tested", kIntentsTestedMax};

// One key lists the transactions that have an intent, so that a write needs no iterator.
std::string ListKey(ShardId shard) { return storage::ShardKey(Tag::kFilterIntent, shard, {}); }

std::string IntentKey(ShardId shard, Timestamp start_ts) {
  std::string suffix;
  PutBig64(&suffix, start_ts.value());
  return storage::ShardKey(Tag::kFilterIntent, shard, suffix);
}

absl::StatusOr<std::set<Timestamp>> LoadList(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, reader.Get(ListKey(shard)));
  std::set<Timestamp> list;
  if (!bytes.has_value()) return list;
  for (ByteReader in(*bytes); !in.empty();) {
    uint64_t start_ts = 0;
    if (!in.Big64(&start_ts)) return absl::DataLossError("the list of filter intents is malformed");
    list.insert(Timestamp(start_ts));
  }
  return list;
}

void StoreList(ShardId shard, const std::set<Timestamp>& list, env::KvBatch* batch) {
  if (list.empty()) return batch->Delete(ListKey(shard));
  std::string bytes;
  for (const Timestamp start_ts : list) PutBig64(&bytes, start_ts.value());
  batch->Put(ListKey(shard), std::move(bytes));
}

// Tests writes against filters, as their elements are before and after them.
class WriteTester {
 public:
  explicit WriteTester(const env::KvReader& reader)
      : nodes_(reader, Tag::kNode), edges_(reader, Tag::kEdge) {}

  template <typename Write>  // v1::TxnWrite or v1::WriteIntentRecord
  absl::StatusOr<bool> Matches(const NodeFilters& filters, const std::string& key,
                               const Write& write) {
    const auto has_type = [&key](const v1::NodeFilter& filter) {
      return filter.relationships() && filter.label() == TypeOfEdge(key);
    };
    if (!storage::IsElementKey(key)) return false;
    if (IsEdgeKey(key) ? absl::c_none_of(filters, has_type) : !AnyIsFor(filters, false))
      return false;
    if (!write.tombstone()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches, RecordMatches(filters, key, write.value()));
      if (matches) return true;
    }
    if (GRAPHDB_MUTANT("rule-X2.before-image")) return false;
    GRAPHDB_ASSIGN_OR_RETURN(const auto before,
                             (IsEdgeKey(key) ? edges_ : nodes_).At(key, kMaxTimestamp));
    return before.has_value() ? RecordMatches(filters, key, before->record) : false;
  }

 private:
  VersionReader nodes_;
  VersionReader edges_;
};

absl::Status AddReadersOf(const env::KvReader& reader, ShardId shard, Timestamp self,
                          const v1::TxnPart& part, std::set<Timestamp>* out) {
  const auto is_tested = [](const v1::TxnWrite& write) {
    return storage::IsElementKey(write.key()) &&
           !(IsEdgeKey(write.key()) && GRAPHDB_MUTANT("rule-X8.foreign-filter-intent"));
  };
  if (absl::c_none_of(part.writes(), is_tested)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const std::set<Timestamp> readers, LoadList(reader, shard));
  WriteTester tester(reader);
  for (const Timestamp start_ts : readers) {
    if (start_ts == self) continue;
    GRAPHDB_ASSIGN_OR_RETURN(
        const auto intent,
        GetRecord<v1::FilterIntentRecord>(reader, "filter intent", IntentKey(shard, start_ts)));
    if (!intent.has_value()) return absl::DataLossError("a filter intent is missing");
    for (const v1::TxnWrite& write : part.writes()) {
      if (!is_tested(write)) continue;
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches,
                               tester.Matches(intent->filters(), write.key(), write));
      if (!matches) continue;
      out->insert(start_ts);
      break;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> AddWriterWithin(size_t tests_max, const IntentFinder& intents,
                                     const NodeFilters& filters, Concerns concerns,
                                     std::set<Timestamp>* out) {
  WriteTester tester(intents.reader());
  const auto test = [&](const std::string& key, const v1::WriteIntentRecord& intent) {
    return tester.Matches(filters, key, intent);
  };
  if (AnyIsFor(filters, /*relationships=*/true) && !GRAPHDB_MUTANT("rule-X8.write-intents")) {
    GRAPHDB_RETURN_IF_ERROR(intents.AddFirstWriter(Tag::kEdge, concerns, test, out));
  }
  if (!AnyIsFor(filters, /*relationships=*/false)) return true;
  if (intents.knows_values()) {
    return intents.AddFirstNodeWriter(filters, tests_max, concerns, test, out);
  }
  GRAPHDB_RETURN_IF_ERROR(intents.AddFirstWriter(Tag::kNode, concerns, test, out));
  return true;
}

}  // namespace

absl::Status AddMatchingWriter(const IntentFinder& intents, const NodeFilters& filters,
                               Concerns concerns, std::set<Timestamp>* out) {
  return AddWriterWithin(kSearchIntentsTested(), intents, filters, concerns, out).status();
}

absl::Status AddAnyWriter(const IntentFinder& intents, Tag tag, Concerns concerns,
                          std::set<Timestamp>* out) {
  const auto any = [](const std::string&, const v1::WriteIntentRecord&) {
    return absl::StatusOr<bool>(true);
  };
  return intents.AddFirstWriter(tag, concerns, any, out);
}

absl::StatusOr<bool> AddFilterConflicts(const IntentFinder& intents, Timestamp self,
                                        const v1::TxnPart& part, std::set<Timestamp>* out) {
  bool exact = true;
  if (!part.read_filters().empty() && !GRAPHDB_MUTANT("rule-X2.foreign-write-intent")) {
    const auto foreign = [self](const v1::PreparedRecord& record) {
      return record.txn().start_ts() != self.value();
    };
    GRAPHDB_ASSIGN_OR_RETURN(
        exact, AddWriterWithin(kValidatedNodesMax, intents, part.read_filters(), foreign, out));
  }
  if (GRAPHDB_MUTANT("rule-X2.foreign-filter-intent")) return exact;
  GRAPHDB_RETURN_IF_ERROR(AddReadersOf(intents.reader(), intents.shard(), self, part, out));
  return exact;
}

absl::Status PutFilterIntent(const env::KvReader& reader, ShardId shard, Timestamp start_ts,
                             const NodeFilters& filters, env::KvBatch* batch) {
  if (filters.empty()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> list, LoadList(reader, shard));
  v1::FilterIntentRecord intent;
  if (!list.insert(start_ts).second && !GRAPHDB_MUTANT("rule-X2.filters-of-all-pieces")) {
    GRAPHDB_ASSIGN_OR_RETURN(
        auto earlier,
        GetRecord<v1::FilterIntentRecord>(reader, "filter intent", IntentKey(shard, start_ts)));
    if (earlier.has_value()) intent = *std::move(earlier);
  }
  StoreList(shard, list, batch);
  intent.set_start_ts(start_ts.value());
  intent.mutable_filters()->MergeFrom(filters);
  batch->Put(IntentKey(shard, start_ts), EncodeRecord(intent));
  return absl::OkStatus();
}

absl::Status DropFilterIntents(const env::KvReader& reader, ShardId shard,
                               const std::vector<Timestamp>& resolved, env::KvBatch* batch) {
  if (resolved.empty()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> list, LoadList(reader, shard));
  const size_t before = list.size();
  for (const Timestamp start_ts : resolved) {
    if (list.erase(start_ts) != 0) batch->Delete(IntentKey(shard, start_ts));
  }
  if (list.size() != before) StoreList(shard, list, batch);
  return absl::OkStatus();
}

}  // namespace graphdb::shard
