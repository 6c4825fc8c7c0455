#include "core/txn/client/expansion.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

using graph::Direction;
using storage::KeyRange;

// The nodes that are expanded together fill this many requests.
constexpr Threshold kRequestsPerGroup{"expand-requests", 8};

// A range of edges on its way through pages.
struct EdgeJob {
  KeyRange range;
  size_t from = 0;        // the place of its element in ExpandSpec::from
  bool unstored = false;  // only the buffer can have such edges
  std::string rest = range.begin;
  bool done = false;
  std::string page = {};  // packed: what the last round found, buffer included
};

struct FoundEdge {
  size_t from = 0;
  graph::Relationship relationship;
};

// Without its properties.
graph::Relationship RelationshipOf(storage::LogicalKey key) {
  return {key.relationship,
          std::move(key.type),
          key.outgoing ? key.node : key.other,
          key.outgoing ? key.other : key.node,
          {}};
}

// Whether the transaction has created it, so that the snapshot has none of its relationships.
bool IsNew(const WriteBuffer& writes, ElementId node) {
  if (writes.entries().empty()) return false;
  const WriteBuffer::Write* const own = writes.Find(storage::NodeKey(node));
  return own != nullptr && (own->create || GRAPHDB_MUTANT("rule-T1.only-new-nodes"));
}

constexpr size_t kRequestsAtOnce = 4;
constexpr Threshold kRangesWorthARequest{"ranges-worth-a-request", 200};

std::vector<EdgeJob> JobsOf(const WriteBuffer& writes, ExpandSpec& spec) {
  std::sort(spec.types.begin(), spec.types.end());
  spec.types.erase(std::unique(spec.types.begin(), spec.types.end()), spec.types.end());
  std::vector<EdgeJob> jobs;
  for (size_t i = 0; i < spec.from.size(); ++i) {
    // With `to`, the other relationships of an old node may be left out.
    const bool unstored =
        IsNew(writes, spec.from[i]) || (!spec.to.empty() && IsNew(writes, spec.to[i]));
    for (const Direction direction : {Direction::kOutgoing, Direction::kIncoming}) {
      if (spec.direction != Direction::kBoth && spec.direction != direction) continue;
      if (spec.types.empty()) {
        jobs.push_back({storage::EdgeRange(spec.from[i], direction), i, unstored});
      }
      for (const std::string& type : spec.types) {
        // No relationship has such a type, and no key has room for it.
        if (type.size() > graph::kNameBytesMax) continue;
        KeyRange range = storage::EdgeRange(spec.from[i], direction, type);
        if (!spec.to.empty()) {
          PutBig64(&range.begin, spec.to[i].value());
          range = storage::PrefixRange(std::move(range.begin));
        }
        jobs.push_back({std::move(range), i, unstored});
      }
    }
  }
  return jobs;
}

class Expansion {
 public:
  Expansion(TransactionView& view, ExpandSpec& spec, const RelationshipSink& sink)
      : view_(view),
        spec_(spec),
        sink_(sink),
        jobs_(JobsOf(view.writes, spec)),
        left_(spec.cursor != nullptr ? SIZE_MAX : spec.enough) {}

  void Restore(const ExpandCursor& cursor) {
    if (!cursor.more) return;
    GRAPHDB_CHECK_EQ(cursor.rest.size(), jobs_.size()) << "the cursor of another Expand";
    for (size_t i = 0; i < jobs_.size(); ++i) {
      jobs_[i].rest = cursor.rest[i];
      jobs_[i].done = cursor.rest[i].empty();
    }
  }

  void Save(ExpandCursor* cursor) {
    cursor->more = is_open();
    cursor->rest.clear();
    if (!cursor->more) return;
    for (EdgeJob& job : jobs_) cursor->rest.push_back(std::move(job.rest));
  }

  bool is_open() const {
    return std::any_of(jobs_.begin(), jobs_.end(), [](const EdgeJob& job) { return !job.done; });
  }
  size_t left() const { return left_; }

  // Moves the first open jobs of every shard on by a page, and notes what it has read.
  Task<absl::Status> ScanRound(size_t page_max) {
    const auto limit = static_cast<uint32_t>(std::min<size_t>(page_max, UINT32_MAX));
    ReadCache& cache = view_.snapshot.cache();
    std::map<ShardId, std::vector<EdgeJob*>> by_shard;
    for (EdgeJob& job : jobs_) {
      job.page.clear();
      if (job.done) continue;
      if (const v1::ReadRangeResult* known =
              job.unstored ? &v1::ReadRangeResult::default_instance()
                           : cache.FindPage({job.rest, job.range.end, limit})) {
        GRAPHDB_CO_RETURN_IF_ERROR(Advance(*known, &job));
        continue;
      }
      by_shard[view_.client().map().ShardOf(storage::SlotOfKey(job.range.begin))].push_back(&job);
    }
    const std::vector<JobsOfRequest> parts = DivideAmongRequests(by_shard);
    ShardRequests requests;
    for (const auto& [shard, asked] : parts) {
      v1::ReadRequest* const read =
          requests.emplace_back(shard, v1::ShardRequest()).second.mutable_read();
      *read = view_.snapshot.NewRead();
      for (const EdgeJob* job : asked) {
        AskFor({job->rest, job->range.end, limit}, read)->set_packed(true);
      }
    }
    ShardAnswers answers = co_await SendAll(view_.client(), std::move(requests));
    auto answer = answers.begin();
    for (const auto& [shard, asked] : parts) {
      GRAPHDB_CO_RETURN_IF_ERROR(ReadStatus(*answer));
      auto& results = *(*answer++)->mutable_read()->mutable_ranges();
      if (results.size() != static_cast<int>(asked.size())) {
        co_return absl::InternalError("a shard answered for other ranges");
      }
      auto result = results.begin();
      for (EdgeJob* const job : asked) {
        const std::string begin = job->rest;
        GRAPHDB_CO_RETURN_IF_ERROR(Advance(*result, job));
        cache.AddPage({begin, job->range.end, limit}, std::move(*result++));
      }
    }
    co_return absl::OkStatus();
  }

  // Gives the pages of the last round to the sink. In edges are only pointers, and their properties
  // lie at the start node. Each round of those is handed on before the next is asked for.
  // If that round has read everything, each node's relationships are given in the order of their
  // ids, because applications expect the order of creation.
  Task<absl::Status> GivePages(bool is_first_round) {
    if (is_first_round && !is_open()) held_.emplace();
    std::vector<FoundEdge> in_edges;
    for (const EdgeJob& job : jobs_) GRAPHDB_CO_RETURN_IF_ERROR(GivePage(job, &in_edges));
    // Each of them is a key to read, and to remember.
    if (in_edges.size() > left_) in_edges.resize(left_);
    while (!in_edges.empty()) {
      std::vector<std::string> keys;
      keys.reserve(in_edges.size());
      for (const FoundEdge& edge : in_edges) keys.push_back(storage::OutKey(edge.relationship));
      std::sort(keys.begin(), keys.end());
      keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
      KeyValues found;
      GRAPHDB_CO_RETURN_IF_ERROR(view_.TakeKnown(&keys, &found));
      if (!keys.empty()) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await view_.snapshot.FetchRound(&keys, &found));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(GiveFetched(found, {keys.begin(), keys.end()}, &in_edges));
      if (!in_edges.empty()) GRAPHDB_CO_RETURN_IF_ERROR(GiveHeld());
    }
    co_return GiveHeld();
  }

 private:
  using JobsOfRequest = std::pair<ShardId, std::span<EdgeJob* const>>;

  // With few shards, each gets several requests, which its workers answer at the same time.
  std::vector<JobsOfRequest> DivideAmongRequests(
      const std::map<ShardId, std::vector<EdgeJob*>>& by_shard) const {
    std::vector<JobsOfRequest> parts;
    const size_t wanted = left_ == SIZE_MAX ? kRequestsAtOnce : 1;
    for (const auto& [shard, jobs] : by_shard) {
      const size_t count = std::max<size_t>(
          1, std::min(wanted / by_shard.size(), jobs.size() / kRangesWorthARequest()));
      const size_t size =
          std::min((jobs.size() + count - 1) / count, view_.limits().ranges_per_read);
      for (size_t i = 0; i < count && i * size < jobs.size(); ++i) {
        parts.emplace_back(
            shard, std::span(jobs).subspan(i * size, std::min(size, jobs.size() - i * size)));
      }
    }
    return parts;
  }

  absl::Status Advance(const v1::ReadRangeResult& result, EdgeJob* job) {
    job->done = result.resume().empty();
    const std::string& read_to = job->done ? job->range.end : result.resume();
    if (job->rest < read_to && !job->unstored) {  // else the answer had no room for it
      GRAPHDB_RETURN_IF_ERROR(view_.reads.AddRange({job->range.begin, read_to}));
    }
    const WriteBuffer::Entries& written = view_.writes.entries();
    const auto own = written.lower_bound(job->rest);
    if (result.entries().empty() && (own == written.end() || own->first >= read_to)) {
      job->page = result.packed();
    } else {
      absl::btree_map<absl::string_view, absl::string_view> edges;
      GRAPHDB_RETURN_IF_ERROR(
          ForEachEntry(result.entries(), result.packed(), [&](const storage::VersionView& edge) {
            edges.try_emplace(edges.end(), edge.key, edge.value);
            return absl::OkStatus();
          }));
      view_.writes.Overlay({job->rest, read_to}, &edges);
      for (const auto& [key, value] : edges) {
        storage::PackVersion({key, view_.snapshot.ts(), false, value}, &job->page);
      }
    }
    job->rest = result.resume();
    return absl::OkStatus();
  }

  absl::Status Give(size_t from, graph::Relationship relationship) {
    if (left_ > 0) --left_;
    if (!held_.has_value()) return sink_(from, std::move(relationship));
    held_->push_back({from, std::move(relationship)});
    return absl::OkStatus();
  }

  absl::Status GiveHeld() {
    if (!held_.has_value()) return absl::OkStatus();
    std::vector<FoundEdge> edges = *std::exchange(held_, std::nullopt);
    std::ranges::sort(edges, {}, [](const FoundEdge& edge) {
      return std::pair(edge.from, edge.relationship.id);
    });
    for (FoundEdge& edge : edges) {
      GRAPHDB_RETURN_IF_ERROR(sink_(edge.from, std::move(edge.relationship)));
    }
    return absl::OkStatus();
  }

  absl::Status GivePage(const EdgeJob& job, std::vector<FoundEdge>* in_edges) {
    return storage::ForEachVersion(job.page, [&](const storage::VersionView& edge) -> absl::Status {
      if (!spec_.properties && left_ == 0) return absl::OkStatus();
      GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey key, storage::ParseLogicalKey(edge.key));
      const bool outgoing = key.outgoing;
      const bool is_second_half_of_loop = key.node == key.other && !outgoing;
      if (spec_.direction == Direction::kBoth && is_second_half_of_loop) return absl::OkStatus();
      graph::Relationship relationship = RelationshipOf(std::move(key));
      if (spec_.properties && !outgoing) {
        in_edges->push_back({job.from, std::move(relationship)});
        return absl::OkStatus();
      }
      if (spec_.properties) {
        GRAPHDB_ASSIGN_OR_RETURN(relationship.properties,
                                 graph::DecodeRelationshipProperties(edge.value));
      }
      return Give(job.from, std::move(relationship));
    });
  }

  // Leaves the edges whose keys are `open`.
  absl::Status GiveFetched(const KeyValues& found, const std::set<std::string>& open,
                           std::vector<FoundEdge>* in_edges) {
    for (FoundEdge& edge : std::exchange(*in_edges, {})) {
      const std::string key = storage::OutKey(edge.relationship);
      if (open.contains(key)) {
        in_edges->push_back(std::move(edge));
        continue;
      }
      const std::string* const entry = found.Find(key);
      if (entry == nullptr) {
        return absl::DataLossError(absl::StrCat("relationship ", edge.relationship.id.value(),
                                                " has an in edge and no out edge"));
      }
      GRAPHDB_ASSIGN_OR_RETURN(edge.relationship.properties,
                               graph::DecodeRelationshipProperties(*entry));
      GRAPHDB_RETURN_IF_ERROR(Give(edge.from, std::move(edge.relationship)));
    }
    return absl::OkStatus();
  }

  TransactionView& view_;
  const ExpandSpec& spec_;
  const RelationshipSink& sink_;
  std::vector<EdgeJob> jobs_;
  size_t left_;  // of the relationships that are enough
  std::optional<std::vector<FoundEdge>> held_;
};

// Each round of an expansion visits all of its nodes, so many nodes would take quadratic time.
AsyncOr<bool> ExpandInGroups(TransactionView& view, ExpandSpec spec, size_t group,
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
    GRAPHDB_CO_RETURN_IF_ERROR((co_await ExpandIn(view, spec, take)).status());
  }
  co_return true;
}

}  // namespace

AsyncOr<bool> ExpandIn(TransactionView& view, ExpandSpec spec, RelationshipSink sink) {
  const size_t group = kRequestsPerGroup() * view.limits().ranges_per_read;
  const bool paged = spec.cursor != nullptr;
  if (!paged && spec.from.size() > group) {
    co_return co_await ExpandInGroups(view, std::move(spec), group, std::move(sink));
  }
  Expansion expansion(view, spec, sink);
  if (paged) expansion.Restore(*spec.cursor);
  for (bool first = true; expansion.is_open() && expansion.left() > 0; first = false) {
    const size_t page_max = paged ? spec.enough : expansion.left();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await expansion.ScanRound(page_max));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await expansion.GivePages(first));
    if (paged) break;
  }
  if (paged) expansion.Save(spec.cursor.get());
  co_return true;
}

Task<absl::Status> NoteLists(TransactionView& view, Visited::Lists lists) {
  ExpandSpec spec{.from = {}, .direction = lists.direction, .types = std::move(lists.types)};
  for (const auto& [from, to] : lists.ends) {
    spec.from.assign(1, from);
    spec.to.assign(to.value() == 0 ? 0 : 1, to);
    for (EdgeJob& job : JobsOf(view.writes, spec)) {
      if (!job.unstored) GRAPHDB_CO_RETURN_IF_ERROR(view.reads.AddRange(std::move(job.range)));
    }
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::txn
