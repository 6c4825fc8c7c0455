#include "core/shard/index/recent_commits.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/journal.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kRecentKeysMax{"recent-commit-keys", 16'384};
constexpr size_t kFirstJournalBytesMax = 64u << 10;  // that Begin reads

}  // namespace

RecentCommits::RecentCommits(const v1::IndexDefinition& index, Timestamp ts)
    : relationships_(index.relationships()),
      labels_(index.more_labels().begin(), index.more_labels().end()),
      complete_above_(ts) {
  labels_.push_back(index.label());
}

std::optional<RecentCommits> RecentCommits::Begin(const SearchContext& context,
                                                  const v1::IndexDefinition& index) {
  if (!JournalCovers(context.state.indexes(), context.ts) || context.ts == kMaxTimestamp) {
    return std::nullopt;
  }
  RecentCommits recent(index, context.ts);
  const std::unique_ptr<env::KvIterator> it =
      context.reader.Iterate(JournalKey(context.shard, context.ts.Next(), {}),
                             storage::ShardKeyRange(storage::Tag::kJournal, context.shard).end);
  for (size_t bytes = 0; it->Valid(); it->Next()) {
    bytes += it->key().size() + it->value().size();
    if (bytes > kFirstJournalBytesMax) return std::nullopt;
    if (!GRAPHDB_MUTANT("rule-X9.begins-with-journal")) recent.AddRecord(it->key(), it->value());
  }
  return it->status().ok() ? std::optional(std::move(recent)) : std::nullopt;
}

void RecentCommits::OnBatch(const env::KvBatch& batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kPut && storage::TagOfKey(op.key) == storage::Tag::kJournal)
      AddRecord(op.key, op.value);
  }
}

void RecentCommits::AddRecord(absl::string_view key, absl::string_view value) {
  constexpr size_t kTimestampOffset = storage::kKeyHeadBytes + sizeof(uint16_t);
  v1::JournalRecord record;
  if (key.size() < kTimestampOffset + sizeof(uint64_t) ||
      !ParseRecord("journal record", value, &record).ok()) {
    complete_above_ = kMaxTimestamp;
    return;
  }
  const auto is_indexed = [this](absl::string_view label) {
    return absl::c_linear_search(labels_, label);
  };
  const Timestamp ts(LoadBig64(key.data() + kTimestampOffset));
  Commit commit{ts, {}};
  if (relationships_) {
    for (const std::string& position : record.relationships()) {
      std::string edge = KeyAt(/*relationships=*/true, position);
      if (is_indexed(TypeOfEdge(edge))) commit.keys.push_back(std::move(edge));
    }
  } else if (absl::c_any_of(record.labels(), is_indexed)) {
    for (const uint64_t id : record.nodes()) commit.keys.push_back(storage::NodeKey(ElementId(id)));
  }
  if (commit.keys.empty()) return;
  const Timestamp newest = items_.empty() ? ts : std::max(ts, items_.back().newest);
  const size_t keys_before = std::exchange(keys_, keys_ + commit.keys.size());
  items_.push_back({std::make_shared<const Commit>(std::move(commit)), newest, keys_before});
  for (; KeysAbove(Timestamp()) > kRecentKeysMax(); items_.pop_front()) {
    GRAPHDB_COVER("shard.recent_commit_forgotten");
    if (GRAPHDB_MUTANT("rule-X9.forgotten-commits")) continue;
    complete_above_ = std::max(complete_above_, items_.front().newest);
  }
}

std::deque<RecentCommits::Item>::const_iterator RecentCommits::FirstAbove(Timestamp ts) const {
  return std::ranges::upper_bound(items_, ts, std::less(), &Item::newest);
}

RecentCommits::Commits RecentCommits::Above(Timestamp ts) const {
  Commits commits;
  for (auto item = FirstAbove(ts); item != items_.end(); ++item) commits.push_back(item->commit);
  return commits;
}

size_t RecentCommits::KeysAbove(Timestamp ts) const {
  const auto first = FirstAbove(ts);
  return first == items_.end() ? 0 : keys_ - first->keys_before;
}

}  // namespace graphdb::shard
