// DistributedTransaction::Expand: the relationships of a set of nodes.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/storage/packed_versions.h"
#include "core/txn/client/distributed_transaction.h"

namespace graphdb::txn {
namespace {

using graph::Direction;
using storage::KeyRange;

// The nodes that are expanded together fill this many requests.
constexpr Threshold kRequestsPerGroup{"expand-requests", 8};

// Each round of an expansion visits all of its nodes, so many nodes would take quadratic time.
AsyncOr<bool> ExpandInGroups(GraphTransaction& txn, ExpandSpec spec, size_t group,
                             RelationshipSink sink) {
  const std::vector<ElementId> from = std::exchange(spec.from, {});
  const std::vector<ElementId> to = std::exchange(spec.to, {});
  size_t first = 0;
  const RelationshipSink take = [&](size_t i, graph::Relationship relationship) {
    if (spec.enough > 0 && spec.enough != SIZE_MAX) --spec.enough;
    return sink(first + i, std::move(relationship));
  };
  for (; first < from.size() && spec.enough > 0; first += group) {
    const size_t end = std::min(from.size(), first + group);
    spec.from.assign(from.data() + first, from.data() + end);
    if (!to.empty()) spec.to.assign(to.data() + first, to.data() + end);
    const absl::StatusOr<bool> done = co_await txn.Expand(spec, take);
    if (!done.ok()) co_return done;
  }
  co_return true;
}

// Without its properties.
graph::Relationship RelationshipOf(storage::LogicalKey key) {
  return {key.relationship,
          std::move(key.type),
          key.outgoing ? key.node : key.other,
          key.outgoing ? key.other : key.node,
          {}};
}

bool IsSecondHalfOfLoop(const storage::LogicalKey& key) {
  return key.node == key.other && !key.outgoing;
}

// Gives at most `*left` relationships, which the sink counts down.
template <typename Job>
absl::Status GiveWithoutProperties(const Job& job, bool loops_come_out, const size_t* left,
                                   const RelationshipSink& sink) {
  return storage::ForEachVersion(job.page, [&](const storage::VersionView& edge) -> absl::Status {
    if (*left == 0) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey parsed, storage::ParseLogicalKey(edge.key));
    if (loops_come_out && IsSecondHalfOfLoop(parsed)) return absl::OkStatus();
    return sink(job.from, RelationshipOf(std::move(parsed)));
  });
}

template <typename Job>
void RestoreJobs(const ExpandCursor& cursor, std::vector<Job>* jobs) {
  if (!cursor.more) return;
  GRAPHDB_CHECK_EQ(cursor.rest.size(), jobs->size()) << "the cursor of another Expand";
  for (size_t i = 0; i < jobs->size(); ++i) {
    (*jobs)[i].rest = cursor.rest[i];
    (*jobs)[i].done = cursor.rest[i].empty();
  }
}

template <typename Job>
void SaveJobs(std::vector<Job> jobs, bool open, ExpandCursor* cursor) {
  cursor->more = open;
  cursor->rest.clear();
  if (!open) return;
  for (Job& job : jobs) cursor->rest.push_back(std::move(job.rest));
}

}  // namespace

bool DistributedTransaction::IsNew(ElementId node) const {
  if (writes_.empty()) return false;
  const auto own = writes_.find(storage::NodeKey(node));
  return own != writes_.end() && (own->second.create || GRAPHDB_MUTANT("rule-T1.only-new-nodes"));
}

AsyncOr<bool> DistributedTransaction::Expand(ExpandSpec spec, RelationshipSink sink) {
  const size_t group = kRequestsPerGroup() * manager_.limits().ranges_per_read;
  if (spec.cursor == nullptr && spec.from.size() > group) {
    co_return co_await ExpandInGroups(*this, std::move(spec), group, std::move(sink));
  }
  std::vector<EdgeJob> jobs;
  std::sort(spec.types.begin(), spec.types.end());
  spec.types.erase(std::unique(spec.types.begin(), spec.types.end()), spec.types.end());
  for (size_t i = 0; i < spec.from.size(); ++i) {
    const bool to_one = !spec.to.empty() && !spec.types.empty();
    // With `to`, the other relationships of an old node may be left out.
    const bool unstored = IsNew(spec.from[i]) || (!spec.to.empty() && IsNew(spec.to[i]));
    for (const Direction direction : {Direction::kOutgoing, Direction::kIncoming}) {
      if (spec.direction != Direction::kBoth && spec.direction != direction) continue;
      std::vector<KeyRange> ranges;
      if (spec.types.empty()) ranges.push_back(storage::EdgeRange(spec.from[i], direction));
      for (const std::string& type : spec.types) {
        // No relationship has such a type, and no key has room for it.
        if (type.size() > graph::kNameBytesMax) continue;
        ranges.push_back(storage::EdgeRange(spec.from[i], direction, type));
        if (!to_one) continue;
        PutBig64(&ranges.back().begin, spec.to[i].value());
        ranges.back() = storage::PrefixRange(std::move(ranges.back().begin));
      }
      for (KeyRange& range : ranges) {
        EdgeJob job;
        job.rest = range.begin;
        job.range = std::move(range);
        job.from = i;
        job.unstored = unstored;
        jobs.push_back(std::move(job));
      }
    }
  }
  const bool paged = spec.cursor != nullptr;
  if (paged) RestoreJobs(*spec.cursor, &jobs);
  const bool both = spec.direction == Direction::kBoth;
  size_t left = paged ? SIZE_MAX : spec.enough;
  const RelationshipSink take = [&](size_t i, graph::Relationship relationship) {
    if (left > 0) --left;
    return sink(i, std::move(relationship));
  };
  bool open = !jobs.empty();
  while (open && left > 0) {
    const absl::StatusOr<bool> more = co_await ScanRound(&jobs, paged ? spec.enough : left);
    if (!more.ok()) co_return more.status();
    open = *more;
    std::vector<FoundEdge> in_edges;
    for (const EdgeJob& job : jobs) {
      const absl::Status taken = spec.properties ? TakePage(job, both, take, &in_edges)
                                                 : GiveWithoutProperties(job, both, &left, take);
      if (!taken.ok()) co_return taken;
    }
    // Each of them is a key to read, and to remember.
    if (in_edges.size() > left) in_edges.resize(left);
    const absl::StatusOr<bool> fetched = co_await FetchProperties(std::move(in_edges), take);
    if (!fetched.ok()) co_return fetched.status();
    if (paged) break;
  }
  if (paged) SaveJobs(std::move(jobs), open, spec.cursor.get());
  co_return true;
}

absl::Status DistributedTransaction::TakePage(const EdgeJob& job, bool loops_come_out,
                                              const RelationshipSink& sink,
                                              std::vector<FoundEdge>* in_edges) const {
  return storage::ForEachVersion(job.page, [&](const storage::VersionView& edge) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey parsed, storage::ParseLogicalKey(edge.key));
    if (loops_come_out && IsSecondHalfOfLoop(parsed)) return absl::OkStatus();
    graph::Relationship relationship = RelationshipOf(parsed);
    if (!parsed.outgoing) {
      in_edges->push_back({job.from, std::move(relationship)});
      return absl::OkStatus();
    }
    GRAPHDB_ASSIGN_OR_RETURN(relationship.properties,
                             graph::DecodeRelationshipProperties(edge.value));
    return sink(job.from, std::move(relationship));
  });
}

// In edges are pointers; their properties lie at the start node. Each round is
// handed on before the next is asked for.
AsyncOr<bool> DistributedTransaction::FetchProperties(std::vector<FoundEdge> in_edges,
                                                      const RelationshipSink& sink) {
  while (!in_edges.empty()) {
    std::vector<std::string> keys;
    for (const FoundEdge& edge : in_edges) keys.push_back(storage::OutKey(edge.relationship));
    std::sort(keys.begin(), keys.end());
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    KeyValues found;
    const absl::Status begun = TakeKnown(&keys, &found);
    if (!begun.ok()) co_return begun;
    if (!keys.empty()) {
      const absl::StatusOr<bool> round = co_await FetchRound(&keys, &found);
      if (!round.ok()) co_return round.status();
    }
    const std::set<std::string> open(keys.begin(), keys.end());
    std::vector<FoundEdge> later;
    for (FoundEdge& edge : in_edges) {
      const std::string key = storage::OutKey(edge.relationship);
      if (open.count(key) > 0) {
        later.push_back(std::move(edge));
        continue;
      }
      const std::string* const entry = found.Find(key);
      if (entry == nullptr) {
        co_return absl::DataLossError(absl::StrCat("relationship ", edge.relationship.id.value(),
                                                   " has an in edge and no out edge"));
      }
      absl::StatusOr<graph::PropertyMap> map = graph::DecodeRelationshipProperties(*entry);
      if (!map.ok()) co_return map.status();
      edge.relationship.properties = *std::move(map);
      const absl::Status taken = sink(edge.from, std::move(edge.relationship));
      if (!taken.ok()) co_return taken;
    }
    in_edges = std::move(later);
  }
  co_return true;
}

}  // namespace graphdb::txn
