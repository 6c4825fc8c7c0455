#include "core/migrate/restore_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"

namespace graphdb::migrate {
namespace {

using storage::KeyRange;
using storage::Tag;

constexpr uint32_t kParts = 4;

std::vector<KeyRange> ElementRanges(storage::SlotRange slots) {
  std::vector<KeyRange> ranges;
  for (const Tag tag : kElementTags) ranges.push_back(storage::LogicalRange(tag, slots));
  return ranges;
}

KeyRange AllElements() {
  const std::vector<KeyRange> ranges = ElementRanges(kAllSlots);
  return {ranges.front().begin, ranges.back().end};
}

// Ends a step: `ranges` continues at the cursor, or with the next range.
absl::Status Pause(const VersionCursor& cursor, std::vector<KeyRange>* ranges) {
  GRAPHDB_RETURN_IF_ERROR(cursor.status());
  if (cursor.Valid()) {
    // A key that has lost its last bytes sorts after the keys that it is a prefix of. The next
    // step would begin before them, and might never get further.
    if (cursor.version().key <= ranges->back().begin) {
      return absl::DataLossError("the key of an entry is malformed");
    }
    ranges->back().begin = std::string(cursor.version().key);
  } else {
    ranges->pop_back();
  }
  return absl::OkStatus();
}

absl::Status Dangling(const EdgeView& edge, absl::string_view why) {
  return absl::DataLossError(absl::StrCat("relationship ", edge.id.value(), " is attached to node ",
                                          edge.node.value(), why));
}

}  // namespace

GraphCheck::GraphCheck(const env::KvReader& reader, Timestamp ts, env::BulkLoad& load)
    : reader_(reader), ts_(ts), load_(load), parts_(kParts) {
  for (uint16_t i = 0; i < kParts; ++i) {
    parts_[i].ranges = ElementRanges(storage::SlotSet::EvenShare(ShardId(i), kParts).ranges()[0]);
  }
}

absl::Status GraphCheck::Step(size_t entries_max) {
  load_.RunInParallel(parts_.size(), [this, entries_max](size_t i) {
    Part& part = parts_[i];
    if (!part.ranges.empty()) part.status = StepPart(1 + entries_max / kParts, &part);
  });
  for (const Part& part : parts_) GRAPHDB_RETURN_IF_ERROR(part.status);
  return absl::OkStatus();
}

absl::Status GraphCheck::StepPart(size_t entries_max, Part* part) const {
  VersionCursor cursor(reader_, part->ranges.back(), ts_);
  // Edges are ordered by the node at which they are stored, so this cursor only moves forward.
  VersionCursor nodes(reader_, storage::NodeRange(kAllSlots), ts_);
  std::optional<ElementId> found;
  GraphSums sums;  // not in `part`, which shares cache lines with the other threads' parts
  for (size_t n = 0; n < entries_max && cursor.Valid(); ++n, cursor.Next()) {
    const VersionView& version = cursor.version();
    if (version.deleted) continue;
    GRAPHDB_RETURN_IF_ERROR(sums.Add(version));
    EdgeView edge;
    if (!ParseEdgeKey(version.key, &edge) || edge.node == found) continue;
    if (nodes.FindLive(storage::NodeKey(edge.node)) == nullptr) {
      GRAPHDB_RETURN_IF_ERROR(nodes.status());
      return Dangling(edge, "; expected a node that exists");
    }
    found = edge.node;
  }
  part->sums.Add(sums);
  part->newest = std::max(part->newest, cursor.newest());
  return Pause(cursor, &part->ranges);
}

bool GraphCheck::done() const {
  return std::all_of(parts_.begin(), parts_.end(),
                     [](const Part& part) { return part.ranges.empty(); });
}

GraphSums GraphCheck::sums() const {
  GraphSums total;
  for (const Part& part : parts_) total.Add(part.sums);
  return total;
}

Timestamp GraphCheck::newest() const {
  Timestamp newest;
  for (const Part& part : parts_) newest = std::max(newest, part.newest);
  return newest;
}

absl::StatusOr<std::string> DescribeAsymmetry(const env::KvReader& reader, Timestamp ts,
                                              const GraphSums& sums) {
  VersionCursor edges(reader, storage::LogicalRange(Tag::kEdge, kAllSlots), ts);
  VersionCursor records(reader, storage::LogicalRange(Tag::kRelationship, kAllSlots), ts);
  for (; sums.by_id.count < sums.out.count && edges.Valid(); edges.Next()) {
    EdgeView edge;
    if (edges.version().deleted || !ParseEdgeKey(edges.version().key, &edge)) continue;
    const VersionView* const record = records.FindLive(storage::RelationshipKey(edge.id));
    GRAPHDB_RETURN_IF_ERROR(records.status());
    const std::string ends = graph::EncodeEnds({std::string(edge.type), edge.start(), edge.end()});
    if (record != nullptr && record->record != ends) {
      return absl::StrCat("relationship ", edge.id.value(),
                          " is there twice; expected each id once");
    }
  }
  GRAPHDB_RETURN_IF_ERROR(edges.status());
  return absl::StrCat("the three copies of the relationships disagree (", sums.out.count,
                      " at their start nodes, ", sums.in.count, " at their end nodes, ",
                      sums.by_id.count, " by id)");
}

// The graph as it will be after the delta.
class DeltaCheck::Result {
 public:
  explicit Result(const DeltaCheck& check)
      : through_(check.through_),
        base_(check.base_, AllElements(), check.through_),
        delta_(check.delta_, AllElements(), kMaxTimestamp) {}

  absl::StatusOr<bool> Contains(absl::string_view key) {
    const bool live = delta_.FindLive(key) != nullptr;
    GRAPHDB_RETURN_IF_ERROR(delta_.status());
    if (delta_.Valid() && delta_.version().key == key && delta_.version().ts > through_)
      return live;
    const bool in_base = base_.FindLive(key) != nullptr;
    GRAPHDB_RETURN_IF_ERROR(base_.status());
    return in_base;
  }

 private:
  const Timestamp through_;
  VersionCursor base_;
  VersionCursor delta_;
};

DeltaCheck::DeltaCheck(const env::KvReader& base, Timestamp through, const env::KvReader& delta)
    : base_(base), through_(through), delta_(delta), ranges_(ElementRanges(kAllSlots)) {}

absl::Status DeltaCheck::Step(size_t entries_max) {
  VersionCursor changes(delta_, ranges_.back(), kMaxTimestamp);
  VersionCursor before(base_, ranges_.back(), through_);
  Result result(*this);
  for (size_t n = 0; n < entries_max && changes.Valid(); ++n, changes.Next()) {
    const VersionView& version = changes.version();
    if (version.ts <= through_) continue;
    GraphSums replaced;
    if (const VersionView* old = before.FindLive(version.key))
      GRAPHDB_RETURN_IF_ERROR(replaced.Add(*old));
    GRAPHDB_RETURN_IF_ERROR(before.status());
    change_.Subtract(replaced);
    if (version.deleted) {
      if (replaced.nodes > 0) GRAPHDB_RETURN_IF_ERROR(CheckNoEdgesRemain(version.key, result));
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(change_.Add(version));
    EdgeView edge;
    if (!ParseEdgeKey(version.key, &edge)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const bool attached, result.Contains(storage::NodeKey(edge.node)));
    if (!attached) return Dangling(edge, "; expected a node that exists");
  }
  return Pause(changes, &ranges_);
}

absl::Status DeltaCheck::CheckNoEdgesRemain(absl::string_view node_key, Result& result) const {
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey node, storage::ParseLogicalKey(node_key));
  VersionCursor edges(base_, storage::EdgeRange(node.node, graph::Direction::kBoth), through_);
  for (; edges.Valid(); edges.Next()) {
    EdgeView edge;
    if (edges.version().deleted || !ParseEdgeKey(edges.version().key, &edge)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const bool remains, result.Contains(edges.version().key));
    if (remains) return Dangling(edge, ", which the delta deletes");
  }
  return edges.status();
}

}  // namespace graphdb::migrate
