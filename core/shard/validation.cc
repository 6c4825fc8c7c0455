#include "core/shard/validation.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

using storage::KeyRange;
using storage::LogicalKey;
using storage::Tag;
using storage::TagOfKey;

constexpr size_t kRangeHeadBytes = storage::kKeyHeadBytes + 2;  // graph, tag, slot

bool IsLogicalTag(char tag) {
  return tag == static_cast<char>(Tag::kNode) || tag == static_cast<char>(Tag::kEdge) ||
         tag == static_cast<char>(Tag::kRelationship);
}

// The key of the node at which an edge lies.
std::string NodeKeyOfEdge(absl::string_view edge_key) {
  std::string key(EdgePrefixOf(edge_key));
  key[storage::kKeyHeadBytes - 1] = static_cast<char>(Tag::kNode);
  return key;
}

// Adds what the constraints of the writes look at. Returns the nodes at which edges are written, in
// key order.
std::vector<std::string> TouchConstraints(Touched* touched) {
  std::vector<std::string> nodes;
  if (GRAPHDB_MUTANT("rule-T1.constraints-touch")) return nodes;
  absl::string_view last;
  for (const v1::TxnWrite* write : touched->writes) {
    const Tag tag = TagOfKey(write->key());
    if (tag == Tag::kEdge && !write->tombstone() && EdgePrefixOf(write->key()) != last) {
      last = EdgePrefixOf(write->key());
      nodes.push_back(NodeKeyOfEdge(write->key()));
    }
    if (tag == Tag::kNode && write->tombstone() && !write->vacates()) {
      touched->ranges.push_back(storage::EdgeRange(IdAt(write->key()), graph::Direction::kBoth));
    }
  }
  return nodes;
}

const std::string& KeyOf(const std::string& key) { return key; }
const std::string& KeyOf(const v1::TxnWrite* write) { return write->key(); }

bool IsNewEdge(const std::string&) { return false; }
bool IsNewEdge(const v1::TxnWrite* write) {
  return write->create() && !write->tombstone() && TagOfKey(write->key()) == Tag::kEdge;
}

bool OverwritesKey(const std::string&) { return false; }
bool OverwritesKey(const v1::TxnWrite* write) {
  return !write->create() && storage::IsUniqueKey(write->key());
}

bool Creates(const std::string&) { return false; }
bool Creates(const v1::TxnWrite* write) { return write->create(); }

// The relationships whose outgoing edge a part deletes. The record of a relationship's id is
// created and deleted together with that edge, so the edge's validation covers it.
class DeletedRelationships {
 public:
  DeletedRelationships() = default;
  explicit DeletedRelationships(const Touched::Writes& writes) {
    for (const v1::TxnWrite* write : writes) {
      if (write->tombstone() && IsEdgeKey(write->key()) && storage::IsElementKey(write->key())) {
        ids_.push_back(IdAt(write->key()).value());
      }
    }
    absl::c_sort(ids_);
  }

  bool Covers(const std::string&) const { return false; }
  bool Covers(const v1::TxnWrite* write) const {
    return write->tombstone() && !write->create() && TagOfKey(write->key()) == Tag::kRelationship &&
           absl::c_binary_search(ids_, IdAt(write->key()).value());
  }

 private:
  std::vector<uint64_t> ids_;
};

// Fills `live` and returns null, or returns the first key with a version above `ts`.
template <typename Item>
absl::StatusOr<const std::string*> FirstNewer(const env::KvReader& reader,
                                              const std::vector<Item>& items, Timestamp ts,
                                              const LookUpOptions& options,
                                              const DeletedRelationships& deleted,
                                              std::vector<bool>* live) {
  storage::NodeReader nodes(reader, options.nodes);
  // Any one written key is enough to refuse a late copy of a part that has been committed.
  const bool needs_an_edge =
      std::all_of(items.begin(), items.end(), [](const Item& item) { return IsNewEdge(item); }) &&
      !GRAPHDB_MUTANT("rule-T1.late-copy-of-edges");
  for (const Item& item : items) {
    const std::string& key = KeyOf(item);
    if ((options.skips_new_edges && IsNewEdge(item) && !(needs_an_edge && live->empty())) ||
        (options.keys_unchanged && OverwritesKey(item)) || deleted.Covers(item) ||
        (options.edges != nullptr && !Creates(item) && !options.edges->MayInclude(key))) {
      live->push_back(false);
      continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const newest, nodes.At(key, kMaxTimestamp));
    if (newest->ts > ts) return &key;
    live->push_back(!newest->tombstone);
  }
  return nullptr;
}

// The newest committed state with the writes of one part, and its earlier pieces, on top.
class Overlay {
 public:
  Overlay(const env::KvReader& reader, const Touched& touched, const KeyVersions& versions,
          bool own_nodes, uint32_t edge_page)
      : reader_(reader),
        touched_(touched),
        versions_(versions),
        own_nodes_(own_nodes),
        edge_page_(edge_page) {}

  absl::StatusOr<bool> NodeLive(const std::string& key) const {
    const auto read = std::lower_bound(touched_.reads.begin(), touched_.reads.end(), key);
    const bool is_read = read != touched_.reads.end() && *read == key;
    if (const v1::TxnWrite* write = is_read ? nullptr : touched_.WriteOf(key))
      return !write->tombstone();
    if (own_nodes_ && !GRAPHDB_MUTANT("rule-T8.earlier-pieces")) {
      GRAPHDB_ASSIGN_OR_RETURN(const auto own, GetRecord<v1::WriteIntentRecord>(
                                                   reader_, "write intent", WriteIntentKey(key)));
      if (own.has_value()) return !own->tombstone();
    }
    if (is_read) {
      return versions_.reads_live[static_cast<size_t>(read - touched_.reads.begin())];
    }
    GRAPHDB_ASSIGN_OR_RETURN(const auto version, storage::NewestVersion(reader_, key));
    return version.has_value() && !version->tombstone;
  }

  absl::StatusOr<bool> AnyLive(const KeyRange& range) const {
    for (auto it = touched_.FirstWriteFrom(range.begin);
         it != touched_.writes.end() && (*it)->key() < range.end; ++it) {
      if (!(*it)->tombstone()) return true;
    }
    storage::ScanOptions options;
    options.ts = kMaxTimestamp;
    options.entries_max = edge_page_;
    options.skips_dead = true;  // the answer does not depend on where pages end
    KeyRange rest = range;
    // Each page moves on; the range holds at most what one node's edges are.
    while (true) {
      GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page,
                               storage::ScanAt(reader_, rest, options));
      for (const storage::ScanEntry& entry : page.entries) {
        if (touched_.WriteOf(entry.logical_key) == nullptr) return true;
      }
      if (!page.next.has_value()) return false;
      rest.begin = *page.next;
    }
  }

 private:
  const env::KvReader& reader_;
  const Touched& touched_;
  const KeyVersions& versions_;
  const bool own_nodes_;
  const uint32_t edge_page_;
};

using MaybeText = absl::StatusOr<std::optional<std::string>>;

MaybeText RelationshipLeft(const Overlay& overlay, const KeyRange& edges) {
  if (GRAPHDB_MUTANT("rule-T8.no-relationship-left")) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(const bool live, overlay.AnyLive(edges));
  if (!live) return std::nullopt;
  return absl::StrCat("node ", IdAt(EdgePrefixOf(edges.begin)).value(), " still has relationships");
}

// `live_node` is the edge prefix of the last node that was found to exist.
MaybeText ViolationOf(const v1::TxnWrite& write, bool was_live, const Overlay& overlay,
                      absl::string_view* live_node) {
  if (storage::IsUniqueKey(write.key())) return std::nullopt;
  if (write.create() && was_live && !GRAPHDB_MUTANT("rule-T8.new-id-unused")) {
    GRAPHDB_ASSIGN_OR_RETURN(const LogicalKey key, storage::ParseLogicalKey(write.key()));
    if (key.tag == Tag::kNode) return absl::StrCat("node ", key.node.value(), " exists already");
    return absl::StrCat("relationship ", key.relationship.value(), " exists already");
  }
  const Tag tag = TagOfKey(write.key());
  if (tag == Tag::kNode && write.tombstone() && !write.vacates()) {
    return RelationshipLeft(overlay,
                            storage::EdgeRange(IdAt(write.key()), graph::Direction::kBoth));
  }
  if (tag != Tag::kEdge || write.tombstone() || EdgePrefixOf(write.key()) == *live_node) {
    return std::nullopt;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool live, overlay.NodeLive(NodeKeyOfEdge(write.key())));
  if (live) {
    *live_node = EdgePrefixOf(write.key());
    return std::nullopt;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const LogicalKey key, storage::ParseLogicalKey(write.key()));
  if (key.outgoing ? GRAPHDB_MUTANT("rule-T8.start-node-exists")
                   : GRAPHDB_MUTANT("rule-T8.end-node-exists")) {
    return std::nullopt;
  }
  return absl::StrCat("relationship ", key.relationship.value(), ": node ", key.node.value(),
                      " does not exist");
}

}  // namespace

absl::Status CheckKey(absl::string_view key) {
  if (storage::LogicalKeyLength(key).value_or(SIZE_MAX) == key.size()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("not a logical key: ", storage::DescribeKey(key)));
}

absl::StatusOr<KeyRange> CheckRange(const v1::KeyRange& range) {
  KeyRange out{range.begin(), range.end()};
  const bool sound =
      out.begin.size() >= kRangeHeadBytes && out.end.size() >= kRangeHeadBytes &&
      out.begin < out.end && IsLogicalTag(out.begin[storage::kKeyHeadBytes - 1]) &&
      out.begin.compare(0, storage::kKeyHeadBytes, out.end, 0, storage::kKeyHeadBytes) == 0;
  if (!sound) {
    return absl::InvalidArgumentError(
        absl::StrCat("not a range of logical keys: ", storage::DescribeKey(out.begin)));
  }
  return out;
}

Touched::Writes::const_iterator Touched::FirstWriteFrom(absl::string_view key) const {
  return std::partition_point(writes.begin(), writes.end(),
                              [key](const v1::TxnWrite* write) { return write->key() < key; });
}

const v1::TxnWrite* Touched::WriteOf(absl::string_view key) const {
  const auto found = FirstWriteFrom(key);
  return found != writes.end() && (*found)->key() == key ? *found : nullptr;
}

size_t Touched::StoredEdges() const {
  const auto is_edge = [](const auto& item) { return IsEdgeKey(KeyOf(item)) && !Creates(item); };
  const auto is_of_edges = [](const KeyRange& range) { return IsEdgeKey(range.begin); };
  return static_cast<size_t>(absl::c_count_if(reads, is_edge) + absl::c_count_if(writes, is_edge) +
                             absl::c_count_if(ranges, is_of_edges));
}

absl::StatusOr<Touched> Touch(const v1::TxnPart& part) {
  Touched touched;
  for (const v1::KeyRange& range : part.read_ranges()) {
    GRAPHDB_ASSIGN_OR_RETURN(KeyRange checked, CheckRange(range));
    touched.ranges.push_back(std::move(checked));
  }
  for (const v1::KeyRange& range : part.vacated()) {
    GRAPHDB_ASSIGN_OR_RETURN(KeyRange checked, CheckRange(range));
    if (!IsWithinEdgesOfNode(checked)) {
      return absl::InvalidArgumentError("a vacated range is not within the edges of one node");
    }
    if (!GRAPHDB_MUTANT("rule-T8.vacated-is-touched")) touched.ranges.push_back(std::move(checked));
  }
  for (const v1::NodeFilter& filter : part.read_filters()) {
    GRAPHDB_RETURN_IF_ERROR(CheckFilter(filter));
  }
  touched.writes.reserve(static_cast<size_t>(part.writes_size()));
  for (const v1::TxnWrite& write : part.writes()) {
    GRAPHDB_RETURN_IF_ERROR(CheckKey(write.key()));
    touched.writes.push_back(&write);
  }
  const auto before = [](const auto* a, const auto* b) { return a->key() < b->key(); };
  const auto not_before = [](const auto* a, const auto* b) { return a->key() >= b->key(); };
  const auto ascend = [&] {
    return std::adjacent_find(touched.writes.begin(), touched.writes.end(), not_before) ==
           touched.writes.end();
  };
  if (!ascend()) {
    std::sort(touched.writes.begin(), touched.writes.end(), before);
    if (!ascend()) return absl::InvalidArgumentError("a key is written twice");
  }
  std::vector<std::string>& reads = touched.reads;
  reads = TouchConstraints(&touched);
  const auto of_constraints = std::ssize(reads);
  reads.reserve(reads.size() + static_cast<size_t>(part.read_keys_size()));
  for (const std::string& key : part.read_keys()) {
    GRAPHDB_RETURN_IF_ERROR(CheckKey(key));
    reads.push_back(key);
  }
  const auto listed = reads.begin() + of_constraints;
  if (!std::is_sorted(listed, reads.end())) std::sort(listed, reads.end());
  std::inplace_merge(reads.begin(), listed, reads.end());
  reads.erase(std::unique(reads.begin(), reads.end()), reads.end());
  auto write = touched.writes.cbegin();
  if (!reads.empty()) write = touched.FirstWriteFrom(reads.front());
  std::erase_if(reads, [&](const std::string& key) {
    while (write != touched.writes.end() && (*write)->key() < key) ++write;
    return write != touched.writes.end() && (*write)->key() == key;
  });
  GRAPHDB_CHECK_SIM(absl::c_all_of(part.read_keys(), [&touched](const std::string& key) {
    return absl::c_binary_search(touched.reads, key) != (touched.WriteOf(key) != nullptr);
  }));
  return touched;
}

bool OwnsKey(const storage::SlotSet& slots, absl::string_view logical_key) {
  return slots.Contains(storage::SlotOfKey(logical_key));
}

bool OwnsRange(const storage::SlotSet& slots, const KeyRange& range) {
  const uint32_t first = storage::SlotOfKey(range.begin).value();
  const uint32_t end = storage::SlotOfKey(range.end).value();
  // An end of nothing but a slot number excludes that slot.
  const uint32_t last = range.end.size() > kRangeHeadBytes ? end : end - 1;
  for (const storage::SlotRange& span : slots.ranges()) {
    if (span.first.value() <= first && last <= span.last.value()) return true;
  }
  return false;
}

bool Owns(const storage::SlotSet& slots, const Touched& touched) {
  for (const std::string& key : touched.reads) {
    if (!OwnsKey(slots, key)) return false;
  }
  for (const v1::TxnWrite* write : touched.writes) {
    if (!OwnsKey(slots, write->key())) return false;
  }
  for (const KeyRange& range : touched.ranges) {
    if (!OwnsRange(slots, range)) return false;
  }
  return true;
}

absl::StatusOr<KeyVersions> LookUpKeys(const env::KvReader& reader, Timestamp start_ts,
                                       const Touched& touched, const LookUpOptions& options) {
  KeyVersions out;
  const Timestamp reads_at = GRAPHDB_MUTANT("rule-T1.validate-reads") ? kMaxTimestamp : start_ts;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string* key, FirstNewer(reader, touched.reads, reads_at,
                                                              options, {}, &out.reads_live));
  if (key != nullptr) {
    out.newer = *key;
    return out;
  }
  const Timestamp writes_at = GRAPHDB_MUTANT("rule-T1.validate-writes") ? kMaxTimestamp : start_ts;
  const auto deleted =
      options.skips_deleted_ids ? DeletedRelationships(touched.writes) : DeletedRelationships();
  GRAPHDB_ASSIGN_OR_RETURN(
      key, FirstNewer(reader, touched.writes, writes_at, options, deleted, &out.writes_live));
  if (key != nullptr) out.newer = *key;
  return out;
}

absl::StatusOr<std::optional<std::string>> Violation(const env::KvReader& reader,
                                                     const v1::TxnPart& part,
                                                     const Touched& touched,
                                                     const KeyVersions& versions, bool own_nodes,
                                                     uint32_t edge_page) {
  GRAPHDB_CHECK(versions.reads_live.size() == touched.reads.size() &&
                versions.writes_live.size() == touched.writes.size());
  const Overlay overlay(reader, touched, versions, own_nodes, edge_page);
  absl::string_view live_node;
  for (size_t i = 0; i < touched.writes.size(); ++i) {
    MaybeText found = ViolationOf(*touched.writes[i], versions.writes_live[i], overlay, &live_node);
    if (!found.ok() || found->has_value()) return found;
  }
  for (const v1::KeyRange& range : part.vacated()) {
    if (GRAPHDB_MUTANT("rule-T8.vacated-is-empty")) break;
    MaybeText found = RelationshipLeft(overlay, {range.begin(), range.end()});
    if (!found.ok() || found->has_value()) return found;
  }
  return std::nullopt;
}

}  // namespace graphdb::shard
