#include "core/txn/client/transaction_view.h"

#include <memory>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/txn/client/read_status.h"
#include "core/txn/client/transaction_listener.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kCachedNodesMax{"txn-cached-nodes", 64};  // in one call of GetNodeRecords

std::vector<std::string> NodeKeys(const std::vector<ElementId>& ids) {
  std::vector<std::string> keys;
  keys.reserve(ids.size());
  for (const ElementId id : ids) keys.push_back(storage::NodeKey(id));
  return keys;
}

storage::KeyRange AllNodes() { return storage::NodeRange({Slot(0), Slot(kSlotCount - 1)}); }

// `result` is the first page of `range`.
absl::StatusOr<ElementPage> NodesOf(TransactionView& view, const v1::ReadRangeResult& result,
                                    storage::KeyRange range, absl::string_view label) {
  if (!result.resume().empty()) range.end = result.resume();
  absl::btree_map<absl::string_view, absl::string_view> found;
  for (const v1::ReadEntry& entry : result.entries()) {
    found.try_emplace(found.end(), entry.key(), entry.value());
  }
  view.writes.Overlay(range, &found);
  ElementPage page;
  if (range.end != AllNodes().end) page.next = range.end;
  GRAPHDB_RETURN_IF_ERROR(view.reads.AddRange(std::move(range)));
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

template <typename Container>
void EraseFirst(Container& container) {
  if (!container.empty()) container.erase(container.begin());
}

}  // namespace

TransactionView::TransactionView(TransactionManager& owner, Timestamp start, bool read_only)
    : manager(owner),
      pacer(owner),
      snapshot(owner, start),
      writes(owner),
      reads(owner, !read_only) {
  if (read_only) writes.Seal();
}

absl::Status TransactionView::TakeKnown(std::vector<std::string>* keys, KeyValues* found) {
  std::vector<std::string> missing;
  for (std::string& key : *keys) {
    if (const WriteBuffer::Write* const own = writes.Find(key)) {
      if (own->value.has_value()) (*found)[key] = *own->value;
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(reads.AddKey(key));
    const std::optional<std::string>* known = snapshot.cache().FindKey(key);
    if (known == nullptr) {
      missing.push_back(std::move(key));
    } else if (known->has_value()) {
      (*found)[key] = **known;
    }
  }
  *keys = std::move(missing);
  return absl::OkStatus();
}

AsyncOr<KeyValues> TransactionView::Fetch(std::vector<std::string> keys) {
  KeyValues found;
  GRAPHDB_CO_RETURN_IF_ERROR(TakeKnown(&keys, &found));
  while (!keys.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await snapshot.FetchRound(&keys, &found));
  co_return found;
}

AsyncOr<std::vector<std::optional<graph::Node>>> TransactionView::GetNodes(
    std::vector<ElementId> ids) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyValues found, co_await Fetch(NodeKeys(ids)));
  std::vector<std::optional<graph::Node>> nodes(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::string* const record = found.Find(storage::NodeKey(ids[i]));
    if (record == nullptr) continue;
    GRAPHDB_CO_ASSIGN_OR_RETURN(nodes[i], graph::DecodeNode(ids[i], *record));
  }
  co_return nodes;
}

AsyncOr<std::vector<std::string>> TransactionView::GetNodeRecords(std::vector<ElementId> ids) {
  const std::vector<std::string> keys = NodeKeys(ids);
  std::vector<std::string> records(ids.size());
  // Many nodes would only fill the cache, and a read-only transaction has nothing to note.
  if (!reads.validated() &&
      (ids.size() > kCachedNodesMax() || GRAPHDB_BUGGIFY("txn.nodes_bypass_cache"))) {
    const auto take = [&](size_t place, const absl::string_view* value) {
      if (value != nullptr) records[place].assign(value->data(), value->size());
    };
    GRAPHDB_CO_RETURN_IF_ERROR(co_await snapshot.ReadAll(keys, PlacesOf(keys), take));
    co_return records;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyValues found, co_await Fetch(keys));
  for (size_t i = 0; i < keys.size(); ++i) {
    if (const std::string* const record = found.Find(keys[i])) records[i] = *record;
  }
  co_return records;
}

AsyncOr<std::vector<std::optional<graph::Relationship>>> TransactionView::GetRelationships(
    std::vector<RelationshipId> ids) {
  std::vector<std::string> keys;
  keys.reserve(ids.size());
  for (const RelationshipId id : ids) keys.push_back(storage::RelationshipKey(id));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyValues records, co_await Fetch(std::move(keys)));
  std::vector<std::optional<graph::Relationship>> out(ids.size());
  std::vector<std::string> out_keys;
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::string* const record = records.Find(storage::RelationshipKey(ids[i]));
    if (record == nullptr) continue;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const graph::RelationshipEnds ends, graph::DecodeEnds(*record));
    const graph::Relationship& relationship =
        out[i].emplace(graph::Relationship{ids[i], ends.type, ends.start, ends.end, {}});
    out_keys.push_back(storage::OutKey(relationship));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyValues properties, co_await Fetch(std::move(out_keys)));
  for (std::optional<graph::Relationship>& relationship : out) {
    if (!relationship.has_value()) continue;
    const std::string* const entry = properties.Find(storage::OutKey(*relationship));
    if (entry == nullptr) {
      co_return absl::DataLossError(
          absl::StrCat("relationship ", relationship->id.value(), " has a record and no out edge"));
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(relationship->properties,
                                graph::DecodeRelationshipProperties(*entry));
  }
  co_return out;
}

// The cursor is the logical key to go on at.
AsyncOr<ElementPage> TransactionView::ScanNodes(std::string label,
                                                std::optional<std::string> cursor) {
  const std::string begin = cursor.has_value() ? *cursor : AllNodes().begin;
  if (begin.size() < storage::kKeyHeadBytes + 2) {
    co_return absl::InvalidArgumentError("not a cursor of ScanNodes");
  }
  const Slot first = storage::SlotOfKey(begin);
  const ShardId shard = client().map().ShardOf(first);
  Slot last = first;
  for (const shard::SlotSpan& span : client().map().Entry(shard).slots) {
    if (span.Contains(first)) last = span.last;
  }
  const storage::KeyRange range{begin, storage::NodeRange({first, last}).end};
  const ReadCache::PageRequest asked{range.begin, range.end, limits().page_nodes_max};
  if (const v1::ReadRangeResult* known = snapshot.cache().FindPage(asked)) {
    co_return NodesOf(*this, *known, range, label);
  }
  v1::ShardRequest request;
  *request.mutable_read() = snapshot.NewRead();
  AskFor(asked, request.mutable_read());
  const auto heard =
      transaction_listener != nullptr ? std::make_unique<v1::ReadRequest>(request.read()) : nullptr;
  absl::StatusOr<v1::ShardResponse> answer = co_await client().Send(shard, std::move(request));
  GRAPHDB_CO_RETURN_IF_ERROR(ReadStatus(answer));
  if (answer->read().ranges_size() != 1) co_return absl::InternalError("no range in the answer");
  if (heard != nullptr) transaction_listener->OnReceive(*heard, answer->read());
  v1::ReadRangeResult& result = *answer->mutable_read()->mutable_ranges(0);
  absl::StatusOr<ElementPage> page = NodesOf(*this, result, range, label);
  snapshot.cache().AddPage(asked, std::move(result));
  co_return page;
}

Task<void> TransactionView::Discard() {
  if (transaction_listener != nullptr) transaction_listener->OnDiscard(snapshot.ts());
  while (items() > limits().piece_keys) {
    EraseFirst(writes.entries_to_take());
    EraseFirst(reads.keys_to_take());
    EraseFirst(reads.ranges_to_take());
    if (pacer.StepIsOver()) co_await pacer.Yield();
  }
}

}  // namespace graphdb::txn
