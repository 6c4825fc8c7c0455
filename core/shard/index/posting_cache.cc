#include "core/shard/index/posting_cache.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/threshold.h"
#include "core/graph/schema.h"
#include "core/shard/image_read.h"
#include "core/shard/import_target.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

constexpr size_t kCachedIndexesMax = 16;
constexpr size_t kLentTermsMax = 256;
constexpr size_t kBytesPerCachedTerm = 256;  // beside its key and its list
// Loading a list again costs less than updating it for more elements than these two allow.
constexpr Threshold kUpdatedKeysMin{"updated-term-keys", 16};
constexpr size_t kPostingsPerUpdatedKey = 4;

// Unset unless every pattern is a single term.
std::optional<LentTerms> BlankTermsOf(const v1::TermSearch& search) {
  LentTerms lent;
  for (const v1::TermSearch::Pattern& pattern : search.patterns()) {
    if (!pattern.regex().empty() || !pattern.similar_to().empty() ||
        pattern.end() != pattern.begin() + '\1') {
      return std::nullopt;
    }
    for (uint32_t field = 0; field < graph::kIndexPropertiesMax; ++field) {
      if ((pattern.fields() >> field & 1) != 0) lent.terms[text::TermKey(field, pattern.begin())];
    }
    if (lent.terms.size() > kLentTermsMax) return std::nullopt;
  }
  return lent;
}

bool IsWorthUpdating(const CachedTerm& term, const RecentCommits& commits, Timestamp from) {
  return from >= commits.complete_above() &&
         commits.KeysAbove(from) <= kUpdatedKeysMin() + term.list->size() / kPostingsPerUpdatedKey;
}

bool Improves(const CachedTerm& term, const CachedTerm& known) {
  if (term.index_number != known.index_number) return true;
  if (term.rest == known.rest) return term.as_of > known.as_of;
  return term.complete() || (!known.complete() && term.rest > known.rest);
}

}  // namespace

std::optional<LentTerms> PostingCache::Lend(const env::KvReader& engine, ShardId shard,
                                            const v1::TermSearch& search, Timestamp ts,
                                            uint64_t* loan) {
  if (bytes_max_ == 0 || !search.has_ranking()) return std::nullopt;
  std::optional<LentTerms> lent = BlankTermsOf(search);
  if (!lent.has_value()) return std::nullopt;
  // The search itself reports an error.
  const std::optional<v1::ShardStateRecord> state =
      GetRecord<v1::ShardStateRecord>(engine, "shard state", StateKey(shard))
          .value_or(std::nullopt);
  if (!state.has_value()) return std::nullopt;
  const Index* const index = FindOrBegin({engine, shard, *state, ts, {}}, search.index());
  if (index == nullptr) return std::nullopt;
  Timestamp oldest = kMaxTimestamp;
  for (auto& [key, term] : lent->terms) {
    term = LendTerm(*index, key, ts);
    if (term.list != nullptr) oldest = std::min({oldest, term.as_of, ts});
  }
  lent->commits = index->commits.Above(oldest);
  *loan = index->serial;
  return lent;
}

const PostingCache::Index* PostingCache::FindOrBegin(const SearchContext& context,
                                                     const v1::IndexDefinition& definition) {
  const std::string lineage = LineageOf(context.state);
  if (std::exchange(lineage_, lineage) != lineage) Clear();
  // The journal lacks the versions that this side received as the follower of a migration.
  if (lineage.empty() || ReceivesCopies(context.state) ||
      context.ts.value() < context.state.live().serves_from()) {
    return nullptr;
  }
  std::string name = definition.SerializeAsString();
  auto found = indexes_.find(name);
  if (found == indexes_.end()) {
    std::optional<RecentCommits> commits = RecentCommits::Begin(context, definition);
    if (!commits.has_value()) return nullptr;
    if (indexes_.size() == kCachedIndexesMax) Clear();
    found = indexes_.emplace(std::move(name), Index{++serials_, *std::move(commits)}).first;
  }
  return context.ts >= found->second.commits.complete_above() ? &found->second : nullptr;
}

CachedTerm PostingCache::LendTerm(const Index& index, const std::string& key, Timestamp ts) {
  const auto entry = entries_.find({index.serial, key});
  if (entry == entries_.end()) return {};
  const CachedTerm& term = entry->second.term;
  if (!IsWorthUpdating(term, index.commits, term.as_of)) {
    Erase(entry);
    return {};
  }
  uses_.splice(uses_.end(), uses_, entry->second.use);
  return ts >= term.as_of || IsWorthUpdating(term, index.commits, ts) ? term : CachedTerm();
}

void PostingCache::TakeBack(uint64_t loan, LentTerms lent) {
  if (loan <= cleared_serials_) return;
  for (auto& [key, term] : lent.terms) {
    if (term.list != nullptr) Keep({loan, key}, std::move(term));
  }
  while (bytes_ > bytes_max_) {
    GRAPHDB_COVER("shard.cached_term_evicted");
    Erase(entries_.find(*uses_.front()));
  }
}

void PostingCache::Keep(Name name, CachedTerm term) {
  const size_t bytes =
      kBytesPerCachedTerm + name.second.size() + term.rest.size() + term.list->bytes();
  // One term must not displace all others.
  if (bytes > bytes_max_ / 2) return;
  const auto [found, is_new] = entries_.try_emplace(std::move(name));
  Entry& entry = found->second;
  if (is_new) entry.use = uses_.insert(uses_.end(), &found->first);
  if (!is_new && !Improves(term, entry.term)) return;
  entry.term = std::move(term);
  bytes_ += bytes;
  bytes_ -= std::exchange(entry.bytes, bytes);
}

void PostingCache::Erase(Entries::iterator entry) {
  GRAPHDB_CHECK_GE(bytes_, entry->second.bytes);
  bytes_ -= entry->second.bytes;
  uses_.erase(entry->second.use);
  entries_.erase(entry);
}

void PostingCache::OnBatch(const env::KvBatch& batch) {
  for (auto& [name, index] : indexes_) index.commits.OnBatch(batch);
}

void PostingCache::Clear() {
  indexes_.clear();
  uses_.clear();
  entries_.clear();
  bytes_ = 0;
  cleared_serials_ = serials_;
}

void PostingCache::FollowSchema(uint64_t revision) {
  if (std::exchange(schema_revision_, revision) != revision) Clear();
}

}  // namespace graphdb::shard
