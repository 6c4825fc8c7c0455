#include "core/shard/image_read.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/applier.h"
#include "core/shard/index/journal.h"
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

  // Returns the key at which the page became full, or an empty string.
  absl::StatusOr<std::string> Add(const KeyRange& range) {
    storage::SkippingIterator it(reader_, range.begin, range.end, dead_at_);
    while (it.Valid()) {
      absl::string_view key;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it.key(), &key, &ts) || !IsWhole(key)) {
        return absl::DataLossError("a key among the versions is malformed");
      }
      if (full()) return std::string(key);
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
    GRAPHDB_RETURN_IF_ERROR(it.status());
    return std::string();
  }

  bool full() const {
    return keys_ >= limits_.keys_max ||
           page.nodes().size() + page.relationships().size() >= limits_.bytes_max;
  }

  v1::ImagePage page;

 private:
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

// Adds the parts of `ranges`, which are sorted, from the key `from` on.
absl::StatusOr<v1::ImagePage> Fill(PageWriter writer, std::vector<KeyRange> ranges,
                                   const std::string& from) {
  for (KeyRange& range : ranges) {
    if (range.end <= from) continue;
    range.begin = std::max(range.begin, from);
    GRAPHDB_ASSIGN_OR_RETURN(std::string resume, writer.Add(range));
    if (resume.empty()) continue;
    writer.page.set_resume(std::move(resume));
    break;
  }
  return std::move(writer.page);
}

// The keys of the nodes and outgoing relationships that may have been written above `since`. Unset
// if they are so many that a gateway had better read the whole graph.
absl::StatusOr<std::optional<std::vector<KeyRange>>> WrittenRanges(const env::KvReader& reader,
                                                                   ShardId shard, Timestamp since) {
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
  GRAPHDB_ASSIGN_OR_RETURN(const bool too_many, AnyCommitAfter(reader, shard, since, add));
  if (too_many) return std::nullopt;
  std::vector<KeyRange> ranges;
  for (std::vector<uint64_t>* const ids : {&nodes, &edge_nodes}) {
    std::sort(ids->begin(), ids->end());
    ids->erase(std::unique(ids->begin(), ids->end()), ids->end());
    for (const uint64_t id : *ids) {
      ranges.push_back(ids == &nodes
                           ? storage::PrefixRange(storage::NodeKey(ElementId(id)))
                           : storage::EdgeRange(ElementId(id), graph::Direction::kOutgoing));
    }
  }
  std::sort(ranges.begin(), ranges.end(),
            [](const KeyRange& a, const KeyRange& b) { return a.begin < b.begin; });
  return ranges;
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
  std::vector<KeyRange> ranges;
  std::optional<PageWriter::Interval> changed;
  if (read.part() == v1::ImageRead::CHANGES) {
    GRAPHDB_ASSIGN_OR_RETURN(auto written, WrittenRanges(reader, shard, since));
    if (!written.has_value()) return v1::ImagePage();
    ranges = *std::move(written);
    changed.emplace(since, ts);
  } else {
    if (read.since() != 0) changed.emplace(Timestamp(read.since()), ts);
    const Tag tag = read.part() == v1::ImageRead::NODES ? Tag::kNode : Tag::kEdge;
    const storage::SlotSet slots = SlotsOf(state);
    for (const storage::SlotRange& span : slots.ranges()) {
      ranges.push_back(storage::LogicalRange(tag, span));
    }
  }
  const Timestamp at = read.backward() && !GRAPHDB_MUTANT("rule-R2.backward") ? since : ts;
  GRAPHDB_ASSIGN_OR_RETURN(v1::ImagePage page, Fill(PageWriter(reader, at, changed, limits),
                                                    std::move(ranges), read.from()));
  page.set_lineage(std::move(lineage));
  return page;
}

}  // namespace graphdb::shard
