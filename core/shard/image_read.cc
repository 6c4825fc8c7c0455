#include "core/shard/image_read.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/applier.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/live_side.h"
#include "core/storage/element_keys.h"
#include "core/storage/image/image_page.h"
#include "core/storage/mvcc.h"
#include "core/storage/skipping_iterator.h"

namespace graphdb::shard {
namespace {

using storage::KeyRange;
using storage::Tag;

constexpr size_t kNodeOffset = storage::kKeyHeadBytes + sizeof(uint16_t);  // after the slot
constexpr size_t kNodeKeyBytes = kNodeOffset + sizeof(uint64_t);
constexpr size_t kTypeOffset = kNodeKeyBytes + 1 + sizeof(uint16_t);  // direction and length
constexpr size_t kEdgeTailBytes = 2 * sizeof(uint64_t);               // far end and id
// An iterator steps over this many unwanted entries before it seeks.
constexpr Threshold kStepsBeforeSeek{"image-seek-steps", 12};

// Adds elements to a page as they are at `at`. With `changed`, it adds only those that have a
// version in that interval, whose lower end is excluded, and also those that do not exist at `at`.
class PageWriter {
 public:
  using Interval = std::pair<Timestamp, Timestamp>;

  PageWriter(const env::KvReader& reader, Timestamp at, std::optional<Interval> changed,
             const ImageLimits& limits)
      : reader_(reader),
        at_(at),
        dead_at_(changed.has_value() ? changed->first : at),
        changed_(changed),
        limits_(limits) {}

  // Adds the part of `range` from the key `from` on, unless the page has ended. Ranges ascend.
  absl::Status Add(KeyRange range, const std::string& from) {
    if (ended() || range.end <= from) return absl::OkStatus();
    range.begin = std::max(range.begin, from);
    storage::SkippingIterator it(reader_, range.begin, range.end, dead_at_);
    while (it.Valid()) {
      absl::string_view key;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it.key(), &key, &ts) || !IsWhole(key)) {
        return absl::DataLossError("a key among the versions is malformed");
      }
      if (full()) {
        page.set_resume(std::string(key));
        break;
      }
      ++keys_;
      key_.assign(key.data(), key.size());
      if (ts <= dead_at_ && storage::IsTombstone(it.key(), it.value()).value_or(false)) {
        it.PassDeadKey(ts);
      } else if (storage::IsElementKey(key_)) {
        GRAPHDB_RETURN_IF_ERROR(AddElement(it));
        if (IsAtKey(it)) it.NextKey();
      } else {
        key_.resize(kNodeKeyBytes + 1);  // all incoming relationships of the node
        Skip(it);
      }
    }
    return it.status();
  }

  bool ended() const { return !page.resume().empty(); }

  v1::ImagePage page;

 private:
  bool full() const {
    return keys_ >= limits_.keys_max ||
           page.nodes().size() + page.relationships().size() >= limits_.bytes_max;
  }

  static bool IsWhole(absl::string_view key) {
    if (key.size() < kNodeKeyBytes) return false;
    return storage::TagOfKey(key) == Tag::kNode || key.size() > kTypeOffset + kEdgeTailBytes;
  }

  // The timestamp of the newest version of key_ at or below `ts`, to which it moves; 0 if none.
  Timestamp MoveTo(env::KvIterator& it, Timestamp ts) const {
    absl::string_view key;
    Timestamp found;
    for (size_t step = 0; it.Valid() && storage::SplitVersionedKey(it.key(), &key, &found);
         ++step) {
      if (key != key_) break;
      if (found <= ts) return found;
      step < kStepsBeforeSeek() ? it.Next() : it.Seek(storage::VersionedKey(key_, ts));
    }
    return Timestamp();
  }

  bool IsAtKey(const env::KvIterator& it) const {
    return it.Valid() && it.key().substr(0, key_.size()) == key_;
  }

  // Moves behind all keys that begin with key_.
  void Skip(env::KvIterator& it) const {
    for (size_t step = 0; IsAtKey(it); ++step) {
      if (step == kStepsBeforeSeek()) return it.Seek(storage::PrefixRange(key_).end);
      it.Next();
    }
  }

  absl::Status AddElement(env::KvIterator& it) {
    if (changed_.has_value() && MoveTo(it, changed_->second) <= changed_->first) {
      return absl::OkStatus();
    }
    absl::string_view record;
    if (MoveTo(it, GRAPHDB_MUTANT("rule-R1.at-timestamp") ? kMaxTimestamp : at_) != Timestamp()) {
      GRAPHDB_RETURN_IF_ERROR(storage::IsTombstone(it.key(), it.value()).status());
      record = it.value().substr(1);
    }
    if (record.empty() && (!changed_.has_value() || GRAPHDB_MUTANT("rule-R2.sends-deletions"))) {
      return absl::OkStatus();
    }
    const uint64_t node = LoadBig64(key_.data() + kNodeOffset);
    if (storage::TagOfKey(key_) == Tag::kNode) {
      image::Append(image::PagedNode{node, record}, page.mutable_nodes());
      return absl::OkStatus();
    }
    const char* const tail = key_.data() + key_.size() - kEdgeTailBytes;
    const absl::string_view type(key_.data() + kTypeOffset,
                                 key_.size() - kTypeOffset - kEdgeTailBytes);
    image::Append(image::PagedRelationship{LoadBig64(tail + sizeof(uint64_t)), node,
                                           LoadBig64(tail), type, record},
                  page.mutable_relationships());
    return absl::OkStatus();
  }

  const env::KvReader& reader_;
  const Timestamp at_;
  const Timestamp dead_at_;  // what is dead then is neither in the image nor a change
  const std::optional<Interval> changed_;
  const ImageLimits limits_;
  std::string key_;
  size_t keys_ = 0;
};

absl::Status AddAll(PageWriter& writer, Tag tag, const v1::ShardStateRecord& state,
                    const std::string& from) {
  const storage::SlotSet slots = SlotsOf(state);
  for (const storage::SlotRange& span : slots.ranges()) {
    GRAPHDB_RETURN_IF_ERROR(writer.Add(storage::LogicalRange(tag, span), from));
  }
  return absl::OkStatus();
}

// Adds the nodes `ids`, or their outgoing relationships. A page may take only a few of them, so
// they are sorted only as far as they are used.
absl::Status AddListed(PageWriter& writer, Tag tag, const std::vector<uint64_t>& ids,
                       const std::string& from) {
  const KeyRange all = AllKeysOf(tag);
  if (writer.ended() || all.end <= from) return absl::OkStatus();
  const Slot first =
      from > all.begin && from.size() >= kNodeOffset ? storage::SlotOfKey(from) : Slot(0);
  std::vector<std::pair<Slot, ElementId>> left;
  for (const uint64_t id : ids) {
    const Slot slot = storage::SlotOf(ElementId(id));
    if (slot >= first) left.emplace_back(slot, ElementId(id));
  }
  std::ranges::make_heap(left, std::greater());
  for (ElementId last; !left.empty() && !writer.ended(); left.pop_back()) {
    std::ranges::pop_heap(left, std::greater());
    const ElementId id = left.back().second;
    if (std::exchange(last, id) == id) continue;
    GRAPHDB_RETURN_IF_ERROR(writer.Add(tag == Tag::kNode
                                           ? storage::PrefixRange(storage::NodeKey(id))
                                           : storage::EdgeRange(id, graph::Direction::kOutgoing),
                                       from));
  }
  return absl::OkStatus();
}

// Whether reading all nodes of the shard costs less than looking so many up.
absl::StatusOr<bool> AreMuchOfShard(const env::KvReader& reader, ShardId shard,
                                    const v1::ShardStateRecord& state, size_t nodes) {
  constexpr Threshold kScannedChangesMin{"image-scanned-changes", 1'000};
  constexpr size_t kStepsPerLookup = 4;
  if (nodes < kScannedChangesMin()) return false;
  GRAPHDB_ASSIGN_OR_RETURN(
      const std::vector<uint64_t> all,
      CountsAt(reader, shard, state.indexes(), {v1::CountElements()}, kMaxTimestamp));
  return !all.empty() && nodes * kStepsPerLookup >= all[0];
}

// Adds the nodes and outgoing relationships that may have been written above `since`. Returns false
// if they are so many that a gateway had better read the whole graph.
absl::StatusOr<bool> AddWritten(PageWriter& writer, const env::KvReader& reader, ShardId shard,
                                const v1::ShardStateRecord& state, const v1::ImageRead& read) {
  constexpr Threshold kWrittenNodesMax{"image-changed-nodes", 200'000};  // read_cache.changes_max
  std::vector<uint64_t> nodes;
  std::vector<uint64_t> edge_nodes;
  const auto add = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    nodes.insert(nodes.end(), record.nodes().begin(), record.nodes().end());
    if (!GRAPHDB_MUTANT("rule-R2.changed-relationships")) {
      edge_nodes.insert(edge_nodes.end(), record.edge_nodes().begin(), record.edge_nodes().end());
    }
    return nodes.size() + edge_nodes.size() > kWrittenNodesMax();
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool too_many,
                           AnyCommitAfter(reader, shard, Timestamp(read.since()), add));
  if (too_many) return false;
  static_assert(Tag::kEdge < Tag::kNode);
  GRAPHDB_RETURN_IF_ERROR(AddListed(writer, Tag::kEdge, edge_nodes, read.from()));
  GRAPHDB_ASSIGN_OR_RETURN(const bool scans, AreMuchOfShard(reader, shard, state, nodes.size()));
  if (scans) GRAPHDB_COVER("shard.image_changes_scanned");
  GRAPHDB_RETURN_IF_ERROR(scans ? AddAll(writer, Tag::kNode, state, read.from())
                                : AddListed(writer, Tag::kNode, nodes, read.from()));
  return true;
}

}  // namespace

std::string LineageOf(const v1::ShardStateRecord& state) {
  if (GRAPHDB_MUTANT("rule-R2.lineage")) return "any";
  const v1::ShardImport& import = state.import();
  if (import.copying() || import.unreadable() || !ServesClients(state)) return "";
  return absl::StrCat(state.epoch(), " ", import.token(), " ", state.live().serves_from(), " ",
                      state.live().highest());
}

absl::StatusOr<v1::ImagePage> ReadImagePage(const env::KvReader& reader, ShardId shard,
                                            const v1::ShardStateRecord& state,
                                            const v1::ImageRead& read, Timestamp ts,
                                            const ImageLimits& limits) {
  std::string lineage = LineageOf(state);
  const Timestamp since = read.part() == v1::ImageRead::CHANGES ? Timestamp(read.since()) : ts;
  // An image that the journal does not cover could never be brought up to date.
  const bool covered = JournalCovers(state.indexes(), since) && since.value() >= state.read_floor();
  if (lineage.empty() || since > ts || (!covered && !GRAPHDB_MUTANT("rule-R2.journal-covers"))) {
    return v1::ImagePage();
  }
  const bool by_journal = read.part() == v1::ImageRead::CHANGES;
  std::optional<PageWriter::Interval> changed;
  if (by_journal || read.since() != 0) changed.emplace(Timestamp(read.since()), ts);
  const Timestamp at = read.backward() && !GRAPHDB_MUTANT("rule-R2.backward") ? since : ts;
  PageWriter writer(reader, at, changed, limits);
  if (by_journal) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool listed, AddWritten(writer, reader, shard, state, read));
    if (!listed) return v1::ImagePage();
  } else {
    const Tag tag = read.part() == v1::ImageRead::NODES ? Tag::kNode : Tag::kEdge;
    GRAPHDB_RETURN_IF_ERROR(AddAll(writer, tag, state, read.from()));
  }
  writer.page.set_lineage(std::move(lineage));
  return std::move(writer.page);
}

}  // namespace graphdb::shard
