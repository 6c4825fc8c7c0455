#include "core/txn/client/distributed_transaction.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/storage/packed_versions.h"
#include "core/txn/client/element_searcher.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

using storage::KeyRange;

constexpr size_t kTinyCacheBytes = 200;                       // room for one small node
constexpr Threshold kCachedNodesMax{"txn-cached-nodes", 64};  // in one call of GetNodeRecords

// The limits of a transaction that must fit one log entry per shard.
constexpr size_t kOneEntryWriteKeys = 20'000;
constexpr size_t kOneEntryWriteBytes = 8u << 20;
constexpr size_t kOneEntryReadKeys = 100'000;
constexpr size_t kOneEntryReadRanges = 10'000;

absl::Status Limit(absl::string_view name, size_t limit) {
  return absl::ResourceExhaustedError(
      absl::StrCat("limit ", name, " (", limit, ") is exceeded; use smaller transactions"));
}

Slot SlotOfRange(const KeyRange& range) { return storage::SlotOfKey(range.begin); }

size_t SizeOf(const std::optional<std::string>& value) { return value ? value->size() : 0; }

v1::ReadRange* AskFor(const ReadCache::PageRequest& page, v1::ShardRequest* request) {
  v1::ReadRange* asked = request->mutable_read()->add_ranges();
  asked->mutable_range()->set_begin(page.begin.data(), page.begin.size());
  asked->mutable_range()->set_end(page.end.data(), page.end.size());
  asked->set_limit(page.limit);
  return asked;
}

using VersionVisitor = absl::FunctionRef<absl::Status(const storage::VersionView&)>;

// A shard with an older program answers with `entries` although it was asked to pack them.
absl::Status ForEachEntry(const google::protobuf::RepeatedPtrField<v1::ReadEntry>& entries,
                          const std::string& packed, VersionVisitor visit) {
  for (const v1::ReadEntry& entry : entries) {
    GRAPHDB_RETURN_IF_ERROR(visit({entry.key(), Timestamp(entry.version()), false, entry.value()}));
  }
  return storage::ForEachVersion(packed, visit);
}

std::vector<size_t> PlacesOf(const std::vector<std::string>& keys) {
  std::vector<size_t> places(keys.size());
  std::iota(places.begin(), places.end(), size_t{0});
  return places;
}

std::vector<std::string> NodeKeys(const std::vector<ElementId>& ids) {
  std::vector<std::string> keys;
  keys.reserve(ids.size());
  for (const ElementId id : ids) keys.push_back(storage::NodeKey(id));
  return keys;
}

KeyRange AllNodes() { return storage::NodeRange({Slot(0), Slot(kSlotCount - 1)}); }

}  // namespace

DistributedTransaction::DistributedTransaction(TransactionManager& manager, v1::TxnId identity,
                                               bool read_only)
    : manager_(manager),
      identity_(std::move(identity)),
      read_only_(read_only),
      begun_(manager.client().Now()),
      cache_(GRAPHDB_BUGGIFY("txn.tiny_read_cache") ? kTinyCacheBytes : ReadCache::kBytesMax) {}

// ---- what is touched ----

// The commit copies the buffer and the read set, so they count twice.
size_t DistributedTransaction::MemoryBytes() const {
  constexpr size_t kEntryBytes = 128;
  const size_t hashes = searcher_ != nullptr ? searcher_->hash_bytes() : 0;
  return 2 * (write_bytes_ + items() * kEntryBytes + hashes);
}

Footprints DistributedTransaction::TakeFootprints() {
  if (!footprints_.empty()) return std::exchange(footprints_, {});
  const shard::ShardMap& map = manager_.client().map();
  footprints_.AddFilters(map, ReadFilters());
  for (const auto& [begin, end] : read_ranges_) footprints_.AddRange(map, begin, end);
  for (const std::string& key : read_keys_) footprints_.AddRead(map, key);
  for (const auto& [key, write] : writes_) footprints_.AddWrite(map, key, !write.value.has_value());
  return std::exchange(footprints_, {});
}

absl::Status DistributedTransaction::NoteRead(std::string key) {
  if (read_only_) return absl::OkStatus();
  AddReadKey(std::move(key));
  const size_t limit = LimitOf(manager_.limits().read_keys_max, kOneEntryReadKeys);
  if (read_keys_.size() - unique_reads_ > limit) return Limit("txn.read_keys_max", limit);
  return absl::OkStatus();
}

absl::Status DistributedTransaction::NoteRange(KeyRange range) {
  if (read_only_) return absl::OkStatus();
  const auto entry = read_ranges_.try_emplace(std::move(range.begin)).first;
  if (entry->second < range.end) {
    std::string before = std::exchange(entry->second, std::move(range.end));
    if (savepoint_.has_value()) savepoint_->ranges.emplace_back(entry, std::move(before));
  }
  const size_t limit = LimitOf(manager_.limits().read_ranges_max, kOneEntryReadRanges);
  return read_ranges_.size() <= limit ? absl::OkStatus() : Limit("txn.read_ranges_max", limit);
}

absl::Status DistributedTransaction::Put(std::string key, std::optional<std::string> value,
                                         bool create) {
  GRAPHDB_CHECK(!committed_) << "a write after commit";
  GRAPHDB_CHECK(!read_only_) << "a write of a request that only reads";
  const TransactionLimits& limits = manager_.limits();
  const auto [entry, fresh] = writes_.try_emplace(std::move(key));
  Buffered& buffered = entry->second;
  if (savepoint_.has_value() && buffered.number <= savepoint_->last_write) {
    savepoint_->writes.emplace_back(entry, fresh ? std::nullopt : std::optional(buffered));
    savepoint_->updates += buffered.create || create ? 0 : 1;
  }
  if (fresh) write_bytes_ += entry->first.size();
  write_bytes_ = write_bytes_ - SizeOf(buffered.value) + SizeOf(value);
  // Created and changed is still created: the check at commit must not be lost.
  buffered.create = buffered.create || create;
  buffered.value = std::move(value);
  buffered.number = ++last_write_;
  if (fresh || !GRAPHDB_MUTANT("rule-X3.own-rewrites")) NoteWriteForSearches(entry->first);
  if (GRAPHDB_MUTANT("rule-T8.write-limit")) return absl::OkStatus();
  const size_t keys_max = LimitOf(limits.write_keys_max, kOneEntryWriteKeys);
  if (writes_.size() > keys_max) return Limit("txn.write_keys_max", keys_max);
  const size_t bytes_max = LimitOf(limits.write_bytes_max, kOneEntryWriteBytes);
  if (write_bytes_ > bytes_max) return Limit("txn.write_bytes_max", bytes_max);
  return absl::OkStatus();
}

// ---- reading keys ----

absl::Status DistributedTransaction::TakeKnown(std::vector<std::string>* keys, KeyValues* found) {
  std::vector<std::string> missing;
  for (std::string& key : *keys) {
    const auto own = writes_.find(key);
    if (own != writes_.end()) {
      if (own->second.value.has_value()) (*found)[key] = *own->second.value;
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(NoteRead(key));
    const std::optional<std::string>* known = cache_.FindKey(key);
    if (known == nullptr) {
      missing.push_back(std::move(key));
    } else if (known->has_value()) {
      (*found)[std::move(key)] = **known;
    }
  }
  *keys = std::move(missing);
  return absl::OkStatus();
}

AsyncOr<DistributedTransaction::KeyValues> DistributedTransaction::Fetch(
    std::vector<std::string> keys) {
  KeyValues found;
  const absl::Status begun = TakeKnown(&keys, &found);
  if (!begun.ok()) co_return begun;
  // Each round answers at least one key of every shard it asks.
  while (!keys.empty()) {
    const absl::StatusOr<bool> done = co_await FetchRound(&keys, &found);
    if (!done.ok()) co_return done.status();
  }
  co_return found;
}

AsyncOr<bool> DistributedTransaction::FetchRound(std::vector<std::string>* keys, KeyValues* found) {
  std::vector<std::string> asked = std::exchange(*keys, {});
  std::vector<size_t> open = PlacesOf(asked);
  const KeySink take = [&](size_t place, const absl::string_view* value) {
    const std::string& key = asked[place];
    cache_.AddKey(key,
                  value != nullptr ? &(*found)[key].assign(value->data(), value->size()) : nullptr);
  };
  const absl::StatusOr<bool> done = co_await ReadKeys(asked, &open, take);
  for (const size_t place : open) keys->push_back(std::move(asked[place]));
  co_return done;
}

AsyncOr<bool> DistributedTransaction::ReadKeys(const std::vector<std::string>& keys,
                                               std::vector<size_t>* open, const KeySink& sink) {
  ShardClient& client = manager_.client();
  std::map<ShardId, std::vector<size_t>> by_shard;
  for (const size_t place : *open) {
    by_shard[client.map().ShardOf(storage::SlotOfKey(keys[place]))].push_back(place);
  }
  open->clear();
  std::vector<std::pair<ShardId, v1::ShardRequest>> requests;
  for (const auto& [shard, wanted] : by_shard) {
    v1::ShardRequest request;
    request.mutable_read()->set_read_ts(identity_.start_ts());
    request.mutable_read()->set_copied(copied_);
    request.mutable_read()->set_packed_found(true);
    request.mutable_read()->set_spare_timestamps(spare_timestamps_);
    if (!GRAPHDB_MUTANT("rule-T3.spares-for-one-shard")) spare_timestamps_ = 0;
    for (size_t i = 0; i < std::min(wanted.size(), manager_.limits().keys_per_read); ++i) {
      request.mutable_read()->add_keys(keys[wanted[i]]);
    }
    requests.emplace_back(shard, std::move(request));
  }
  const std::vector<absl::StatusOr<v1::ShardResponse>> answers =
      co_await SendAll(client, std::move(requests));
  size_t next = 0;
  for (const auto& entry : by_shard) {
    const std::vector<size_t>& wanted = entry.second;
    const absl::StatusOr<v1::ShardResponse>& answer = answers[next++];
    const absl::Status status = ReadStatus(answer);
    if (!status.ok()) co_return status;
    const v1::ReadResponse& read = answer->read();
    if (read.keys_read() == 0 || read.keys_read() > wanted.size()) {
      co_return absl::InternalError("a shard answered for no key");
    }
    // The entries are in the order of the request, without the keys that do not exist.
    auto place = wanted.begin();
    const auto answered = place + read.keys_read();
    const absl::Status taken =
        ForEachEntry(read.found(), read.packed_found(), [&](const storage::VersionView& live) {
          while (place != answered && keys[*place] != live.key) sink(*place++, nullptr);
          if (place == answered) return absl::InternalError("a shard answered for other keys");
          sink(*place++, &live.value);
          return absl::OkStatus();
        });
    if (!taken.ok()) co_return taken;
    while (place != answered) sink(*place++, nullptr);
    open->insert(open->end(), answered, wanted.end());
    GRAPHDB_CO_RETURN_IF_ERROR(
        storage::ForEachVersion(read.packed_holders(), [this](const storage::VersionView& node) {
          const std::string record(node.value);
          cache_.AddKey(std::string(node.key), &record);
          return absl::OkStatus();
        }));
  }
  co_return true;
}

// ---- reading ranges ----

template <typename Found>
void DistributedTransaction::Overlay(const KeyRange& range, Found* found) const {
  for (auto it = writes_.lower_bound(range.begin); it != writes_.end() && it->first < range.end;
       ++it) {
    if (it->second.value.has_value()) {
      (*found)[it->first] = *it->second.value;
    } else {
      found->erase(it->first);
    }
  }
}

absl::Status DistributedTransaction::Advance(const v1::ReadRangeResult& result, EdgeJob* job) {
  job->done = result.resume().empty();
  const std::string& read_to = job->done ? job->range.end : result.resume();
  if (job->rest < read_to && !job->unstored) {  // else the answer had no room for it
    GRAPHDB_RETURN_IF_ERROR(NoteRange({job->range.begin, read_to}));
  }
  const auto own = writes_.lower_bound(job->rest);
  if (result.entries().empty() && (own == writes_.end() || own->first >= read_to)) {
    job->page = result.packed();
  } else {
    absl::btree_map<absl::string_view, absl::string_view> edges;
    GRAPHDB_RETURN_IF_ERROR(
        ForEachEntry(result.entries(), result.packed(), [&](const storage::VersionView& edge) {
          edges.try_emplace(edges.end(), edge.key, edge.value);
          return absl::OkStatus();
        }));
    Overlay({job->rest, read_to}, &edges);
    for (const auto& [key, value] : edges)
      storage::PackVersion({key, start_ts(), false, value}, &job->page);
  }
  job->rest = result.resume();
  return absl::OkStatus();
}

AsyncOr<bool> DistributedTransaction::ScanRound(std::vector<EdgeJob>* jobs, size_t page_max) {
  ShardClient& client = manager_.client();
  const auto limit = static_cast<uint32_t>(std::min<size_t>(page_max, UINT32_MAX));
  std::map<ShardId, std::vector<EdgeJob*>> by_shard;
  for (EdgeJob& job : *jobs) {
    job.page.clear();
    if (job.done) continue;
    if (const v1::ReadRangeResult* known =
            job.unstored ? &v1::ReadRangeResult::default_instance()
                         : cache_.FindPage({job.rest, job.range.end, limit})) {
      const absl::Status advanced = Advance(*known, &job);
      if (!advanced.ok()) co_return advanced;
      continue;
    }
    std::vector<EdgeJob*>& of_shard = by_shard[client.map().ShardOf(SlotOfRange(job.range))];
    if (of_shard.size() < manager_.limits().ranges_per_read) of_shard.push_back(&job);
  }
  std::vector<std::pair<ShardId, v1::ShardRequest>> requests;
  for (const auto& [shard, of_shard] : by_shard) {
    v1::ShardRequest request;
    request.mutable_read()->set_read_ts(identity_.start_ts());
    request.mutable_read()->set_copied(copied_);
    for (const EdgeJob* job : of_shard) {
      AskFor({job->rest, job->range.end, limit}, &request)->set_packed(true);
    }
    requests.emplace_back(shard, std::move(request));
  }
  std::vector<absl::StatusOr<v1::ShardResponse>> answers =
      co_await SendAll(client, std::move(requests));
  size_t next = 0;
  for (const auto& [shard, of_shard] : by_shard) {
    absl::StatusOr<v1::ShardResponse>& answer = answers[next++];
    const absl::Status status = ReadStatus(answer);
    if (!status.ok()) co_return status;
    if (answer->read().ranges_size() != static_cast<int>(of_shard.size())) {
      co_return absl::InternalError("a shard answered for other ranges");
    }
    for (size_t i = 0; i < of_shard.size(); ++i) {
      v1::ReadRangeResult& result = *answer->mutable_read()->mutable_ranges(static_cast<int>(i));
      EdgeJob& job = *of_shard[i];
      const std::string begin = job.rest;
      const absl::Status advanced = Advance(result, &job);
      if (!advanced.ok()) co_return advanced;
      cache_.AddPage({begin, job.range.end, limit}, std::move(result));
    }
  }
  co_return std::any_of(jobs->begin(), jobs->end(), [](const EdgeJob& job) { return !job.done; });
}

AsyncOr<ElementPage> DistributedTransaction::ScanNodes(std::string label,
                                                       std::optional<std::string> cursor) {
  ShardClient& client = manager_.client();
  // The cursor is the logical key to go on at.
  const std::string begin = cursor.has_value() ? *cursor : AllNodes().begin;
  if (begin.size() < storage::kKeyHeadBytes + 2) {
    co_return absl::InvalidArgumentError("not a cursor of ScanNodes");
  }
  const Slot first = storage::SlotOfKey(begin);
  const ShardId shard = client.map().ShardOf(first);
  Slot last = first;
  for (const shard::SlotSpan& span : client.map().Entry(shard).slots) {
    if (span.Contains(first)) last = span.last;
  }
  const KeyRange range{begin, storage::NodeRange({first, last}).end};
  const ReadCache::PageRequest asked{range.begin, range.end, manager_.limits().page_nodes_max};
  if (const v1::ReadRangeResult* known = cache_.FindPage(asked)) {
    co_return NodesOf(*known, range, label);
  }
  v1::ShardRequest request;
  request.mutable_read()->set_read_ts(identity_.start_ts());
  request.mutable_read()->set_copied(copied_);
  AskFor(asked, &request);
  absl::StatusOr<v1::ShardResponse> answer = co_await client.Send(shard, std::move(request));
  const absl::Status status = ReadStatus(answer);
  if (!status.ok()) co_return status;
  if (answer->read().ranges_size() != 1) co_return absl::InternalError("no range in the answer");
  v1::ReadRangeResult& result = *answer->mutable_read()->mutable_ranges(0);
  absl::StatusOr<ElementPage> page = NodesOf(result, range, label);
  cache_.AddPage(asked, std::move(result));
  co_return page;
}

absl::StatusOr<ElementPage> DistributedTransaction::NodesOf(const v1::ReadRangeResult& result,
                                                            KeyRange range,
                                                            absl::string_view label) {
  if (!result.resume().empty()) range.end = result.resume();
  absl::btree_map<absl::string_view, absl::string_view> found;
  for (const v1::ReadEntry& entry : result.entries()) {
    found.try_emplace(found.end(), entry.key(), entry.value());
  }
  Overlay(range, &found);
  ElementPage page;
  if (range.end != AllNodes().end) page.next = range.end;
  GRAPHDB_RETURN_IF_ERROR(NoteRange(std::move(range)));
  page.nodes.reserve(found.size());
  for (const auto& [key, value] : found) {
    if (!label.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool wanted, graph::NodeHasLabel(value, label));
      if (!wanted) continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey parsed, storage::ParseLogicalKey(key));
    GRAPHDB_ASSIGN_OR_RETURN(graph::Node node, graph::DecodeNode(parsed.node, value));
    page.nodes.push_back(std::move(node));
  }
  return page;
}

// ---- elements ----

AsyncOr<std::vector<std::optional<graph::Node>>> DistributedTransaction::GetNodes(
    std::vector<ElementId> ids) {
  const absl::StatusOr<KeyValues> found = co_await Fetch(NodeKeys(ids));
  if (!found.ok()) co_return found.status();
  std::vector<std::optional<graph::Node>> out;
  out.reserve(ids.size());
  for (const ElementId id : ids) {
    const std::string* const record = found->Find(storage::NodeKey(id));
    if (record == nullptr) {
      out.push_back(std::nullopt);
      continue;
    }
    absl::StatusOr<graph::Node> node = graph::DecodeNode(id, *record);
    if (!node.ok()) co_return node.status();
    out.push_back(*std::move(node));
  }
  co_return out;
}

AsyncOr<std::vector<std::string>> DistributedTransaction::GetNodeRecords(
    std::vector<ElementId> ids) {
  const std::vector<std::string> keys = NodeKeys(ids);
  std::vector<std::string> records(ids.size());
  // Many nodes would only fill the cache, and a read-only transaction has nothing to note.
  if (read_only_ && (ids.size() > kCachedNodesMax() || GRAPHDB_BUGGIFY("txn.nodes_bypass_cache"))) {
    const KeySink take = [&](size_t place, const absl::string_view* value) {
      if (value != nullptr) records[place].assign(value->data(), value->size());
    };
    for (std::vector<size_t> open = PlacesOf(keys); !open.empty();) {
      const absl::StatusOr<bool> done = co_await ReadKeys(keys, &open, take);
      if (!done.ok()) co_return done.status();
    }
    co_return records;
  }
  const absl::StatusOr<KeyValues> found = co_await Fetch(keys);
  if (!found.ok()) co_return found.status();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (const std::string* const record = found->Find(keys[i])) records[i] = *record;
  }
  co_return records;
}

AsyncOr<std::vector<std::optional<graph::Relationship>>> DistributedTransaction::GetRelationships(
    std::vector<RelationshipId> ids) {
  std::vector<std::string> keys;
  for (const RelationshipId id : ids) keys.push_back(storage::RelationshipKey(id));
  const absl::StatusOr<KeyValues> records = co_await Fetch(std::move(keys));
  if (!records.ok()) co_return records.status();
  std::vector<std::optional<graph::Relationship>> out(ids.size());
  std::vector<std::string> out_keys;
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::string* const record = records->Find(storage::RelationshipKey(ids[i]));
    if (record == nullptr) continue;
    absl::StatusOr<graph::RelationshipEnds> ends = graph::DecodeEnds(*record);
    if (!ends.ok()) co_return ends.status();
    out[i] = graph::Relationship{ids[i], ends->type, ends->start, ends->end, {}};
    out_keys.push_back(storage::OutKey(*out[i]));
  }
  const absl::StatusOr<KeyValues> properties = co_await Fetch(std::move(out_keys));
  if (!properties.ok()) co_return properties.status();
  for (std::optional<graph::Relationship>& relationship : out) {
    if (!relationship.has_value()) continue;
    const std::string* const entry = properties->Find(storage::OutKey(*relationship));
    if (entry == nullptr) {
      co_return absl::DataLossError(
          absl::StrCat("relationship ", relationship->id.value(), " has a record and no out edge"));
    }
    absl::StatusOr<graph::PropertyMap> map = graph::DecodeRelationshipProperties(*entry);
    if (!map.ok()) co_return map.status();
    relationship->properties = *std::move(map);
  }
  co_return out;
}

}  // namespace graphdb::txn
