#include "core/shard/index/posting_cache.h"

#include <algorithm>
#include <memory>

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
constexpr Threshold kMissesBeforeFirstPass{"load-ahead-misses", 8'192};  // postings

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

size_t BytesOfCachedTerm(const std::string& key, const CachedTerm& term) {
  return kBytesPerCachedTerm + key.size() + term.rest.size() + term.list->bytes();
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

PostingCache::Index* PostingCache::IndexOf(uint64_t loan) {
  for (auto& [name, index] : indexes_) {
    if (index.serial == loan) return &index;
  }
  return nullptr;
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
  Index* const index = IndexOf(loan);
  if (index == nullptr) return;
  index->missed_postings += lent.missed_postings;
  for (auto& [key, term] : lent.terms) {
    if (term.list != nullptr) Keep({loan, key}, std::move(term), uses_.end());
  }
  while (bytes_ > bytes_max_) {
    GRAPHDB_COVER("shard.cached_term_evicted");
    Erase(entries_.find(*uses_.front()));
  }
}

// Later passes cost no more than the searches have spent without them, so they do little harm if
// writes keep outdating their terms or the cache is too small.
bool PostingCache::BeginPass(uint64_t loan) {
  Index* const index = IndexOf(loan);
  if (index == nullptr || index->in_pass ||
      index->missed_postings < std::max(kMissesBeforeFirstPass(), index->last_pass_entries)) {
    return false;
  }
  index->in_pass = true;
  return true;
}

bool PostingCache::AddAhead(uint64_t loan, CachedTerms terms) {
  const Index* const index = IndexOf(loan);
  if (index == nullptr) return false;
  GRAPHDB_CHECK(index->in_pass);
  for (auto& [key, term] : terms) {
    GRAPHDB_CHECK(term.complete());
    if (term.as_of < index->commits.complete_above()) return false;
    Name name(loan, key);
    const auto known = entries_.find(name);
    const size_t others = bytes_ - (known == entries_.end() ? 0 : known->second.bytes);
    if (others + BytesOfCachedTerm(key, term) > bytes_max_) return false;
    Keep(std::move(name), std::move(term), uses_.begin());
  }
  GRAPHDB_CHECK_LE(bytes_, bytes_max_);
  return true;
}

void PostingCache::EndPass(uint64_t loan, size_t entries_read) {
  Index* const index = IndexOf(loan);
  if (index == nullptr) return;
  GRAPHDB_CHECK(index->in_pass);
  index->in_pass = false;
  index->missed_postings = 0;
  index->last_pass_entries = entries_read;
}

void PostingCache::Keep(Name name, CachedTerm term, Uses::iterator use) {
  const size_t bytes = BytesOfCachedTerm(name.second, term);
  // One term must not displace all others.
  if (bytes > bytes_max_ / 2) return;
  const auto [found, is_new] = entries_.try_emplace(std::move(name));
  Entry& entry = found->second;
  if (is_new) entry.use = uses_.insert(use, &found->first);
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
  if (workers_ != nullptr && !entries_.empty()) {
    auto old = std::make_unique<std::pair<Entries, Uses>>(std::move(entries_), std::move(uses_));
    workers_->Run(
        env::Workers::Lane::kBackground, "postings.free",
        [old = std::move(old)]() mutable { old.reset(); }, [] {});
  }
  indexes_.clear();
  uses_.clear();
  entries_.clear();
  bytes_ = 0;
}

void PostingCache::FollowSchema(uint64_t revision) {
  if (std::exchange(schema_revision_, revision) != revision) Clear();
}

}  // namespace graphdb::shard
