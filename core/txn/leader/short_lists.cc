#include "core/txn/leader/short_lists.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/graph/index_key.h"
#include "core/shard/applier.h"
#include "core/shard/image_read.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/journal.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kShortListsMax{"short-lists", 16};
// A scan adds positions up to this number, and writes up to twice as many.
constexpr Threshold kShortListPositions{"short-list-positions", 2048};

// A record that cannot be decoded is listed, so that the search reports it.
bool BelongsInList(const ShortLists::Subject& subject, absl::string_view key,
                   absl::string_view value) {
  const auto& [relationships, label, lacking] = subject;
  if (value.empty() || storage::IsTombstone(key, value).value_or(false) ||
      !shard::ElementHasLabel(key, value.substr(1), label).value_or(true)) {
    return false;
  }
  return relationships ||
         shard::DecodeProperty(key, value.substr(1), lacking).value_or(graph::Value()).is_null();
}

// The versions above the timestamp of the first search were applied before the list began.
bool AddLaterWrites(const shard::SearchContext& context, const v1::NodeFilter& filter,
                    ShortList* list) {
  if (!shard::JournalCovers(context.state.indexes(), context.ts)) return false;
  if (GRAPHDB_MUTANT("rule-X13.later-writes")) return true;
  size_t visited = 0;
  const auto gives_up = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    const auto& nodes = filter.relationships() ? record.edge_nodes() : record.nodes();
    visited += 1 + nodes.size();
    if (visited > kShortListPositions() / 8) return true;
    for (const uint64_t id : nodes) {
      const std::string key =
          filter.relationships()
              ? storage::EdgeRange(ElementId(id), graph::Direction::kOutgoing, filter.label()).begin
              : storage::NodeKey(ElementId(id));
      list->until.emplace(shard::PositionOfKey(key), kMaxTimestamp);
    }
    return false;
  };
  return !shard::AnyCommitAfter(context.reader, context.shard, context.ts, gives_up).value_or(true);
}

// Forgets the older half of the positions that no longer match. Returns false if they are few.
bool ShortenList(ShortList* list) {
  std::vector<Timestamp> ends;
  for (const auto& [position, end] : list->until) {
    if (end != kMaxTimestamp) ends.push_back(end);
  }
  if (ends.size() <= list->until.size() / 4) return false;
  std::sort(ends.begin(), ends.end());
  list->from = std::max(list->from, ends[ends.size() / 2]);
  std::erase_if(list->until, [list](const auto& entry) { return entry.second <= list->from; });
  return true;
}

}  // namespace

std::vector<storage::KeyRange> ShortList::PositionsAt(Timestamp ts,
                                                      const v1::ShardStateRecord& state) const {
  std::vector<graph::IndexRange> ranges;
  for (const auto& [position, end] : until) {
    if (ts < end) ranges.push_back({position, storage::PrefixRange(position).end});
  }
  for (const storage::KeyRange& owned : shard::PositionsOf(shard::SlotsOf(state).ranges())) {
    if (scanned_to < owned.end) ranges.push_back({std::max(owned.begin, scanned_to), owned.end});
  }
  std::vector<storage::KeyRange> positions;
  for (graph::IndexRange& range : graph::Normalize(std::move(ranges))) {
    positions.push_back({std::move(range.begin), std::move(range.end)});
  }
  return positions;
}

void ShortList::Extend(const v1::SearchNodes& search, Timestamp ts, const v1::SearchResult& page) {
  const absl::string_view end =
      page.resume().empty() ? shard::kEndOfPositions : shard::PositionOfCursor(page.resume());
  if (shard::PositionOfCursor(search.from()) > scanned_to || end <= scanned_to ||
      until.size() + page.nodes().size() > kShortListPositions()) {
    return;
  }
  for (const v1::ReadEntry& found : page.nodes()) {
    until.emplace(shard::PositionOfKey(found.key()), kMaxTimestamp);
  }
  scanned_to = std::string(end);
  from = std::max(from, ts);
}

bool ShortLists::Serve(const v1::SearchNodes& search) {
  return search.filter().relationships() == search.lacking().empty() &&
         search.filter().properties().empty() && search.program().empty() && !search.ordered() &&
         !search.has_terms() && !search.has_vectors() && !search.has_constraint();
}

std::shared_ptr<ShortList> ShortLists::Find(const shard::SearchContext& context,
                                            const v1::SearchNodes& search) {
  const std::string lineage = shard::LineageOf(context.state);
  std::erase_if(lists_, [&](const auto& entry) { return entry.second->lineage != lineage; });
  const Subject subject(search.filter().relationships(), search.filter().label(), search.lacking());
  if (!lists_.contains(subject)) {
    auto list = std::make_shared<ShortList>(ShortList{lineage, context.ts, "", {}});
    // The journal lacks the versions that this side received as the follower of a migration.
    if (lineage.empty() || context.ts.value() < context.state.live().serves_from() ||
        !AddLaterWrites(context, search.filter(), list.get())) {
      return nullptr;
    }
    if (lists_.size() >= kShortListsMax()) {
      lists_.erase(
          std::ranges::min_element(lists_, {}, [](const auto& one) { return one.second->used; }));
    }
    lists_.emplace(subject, std::move(list));
  }
  const std::shared_ptr<ShortList>& list = lists_.at(subject);
  list->used = ++uses_;
  if (context.ts < list->from && !GRAPHDB_MUTANT("rule-X13.older-search")) return nullptr;
  if (!list->scanned_to.empty()) GRAPHDB_COVER("txn.short_list_used");
  return list;
}

void ShortLists::OnBatch(const env::KvBatch& batch) {
  if (lists_.empty() || GRAPHDB_MUTANT("rule-X13.follows-writes")) return;
  for (const env::KvBatch::Op& op : batch.ops()) {
    const storage::Tag tag = storage::TagOfKey(op.key);
    absl::string_view key;
    Timestamp ts;
    if (op.kind != env::KvBatch::Kind::kPut ||
        (tag != storage::Tag::kNode && tag != storage::Tag::kEdge) ||
        !storage::SplitVersionedKey(op.key, &key, &ts) || !storage::IsElementKey(key)) {
      continue;
    }
    const std::string position(shard::PositionOfKey(key));
    for (const auto& [subject, list] : lists_) {
      if (std::get<bool>(subject) != shard::IsEdgeKey(key)) continue;
      if (BelongsInList(subject, key, op.value)) {
        list->until[position] = kMaxTimestamp;
      } else if (const auto listed = list->until.find(position); listed != list->until.end()) {
        listed->second = std::min(listed->second, ts);
      }
    }
  }
  std::erase_if(lists_, [](const auto& entry) {
    return entry.second->until.size() > 2 * kShortListPositions() &&
           !ShortenList(entry.second.get());
  });
}

}  // namespace graphdb::txn
