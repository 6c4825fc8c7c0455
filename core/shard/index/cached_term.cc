#include "core/shard/index/cached_term.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/entries.h"

namespace graphdb::shard {

absl::StatusOr<absl::string_view> TermKeyAt(absl::string_view position) {
  const size_t end = position.find('\0', 1);
  if (end == absl::string_view::npos) {
    return absl::DataLossError("an entry of a full-text index is malformed");
  }
  return position.substr(0, end + 1);
}

bool LentTerms::complete() const {
  return std::ranges::all_of(terms, [](const auto& one) { return one.second.complete(); });
}

size_t LentTerms::postings() const {
  size_t sum = 0;
  for (const auto& [key, term] : terms) sum += term.list == nullptr ? 0 : term.list->size();
  return sum;
}

TermUpdater::TermUpdater(const SearchContext& context, const v1::ShardIndex& index,
                         const RecentCommits::Commits& commits)
    : context_(context),
      prefix_(PropertyPrefix(context.shard, index.number())),
      commits_(commits),
      versions_(context.reader, TagOfElements(index.relationships())) {}

absl::StatusOr<size_t> TermUpdater::Update(const std::string& term_key, CachedTerm* term) {
  if (term->as_of > context_.ts && GRAPHDB_MUTANT("rule-X9.older-search")) return 0;
  const auto [older, newer] = std::minmax(term->as_of, context_.ts);
  std::set<absl::string_view> written;
  for (const auto& commit : commits_) {
    if (commit->ts <= older || commit->ts > newer) continue;
    written.insert(commit->keys.begin(), commit->keys.end());
  }
  std::vector<uint64_t> removed;
  std::vector<text::Frequency> added;
  for (const absl::string_view key : written) {
    const std::string position = absl::StrCat(term_key, PositionOfKey(key));
    if (!term->rest.empty() && position >= term->rest) break;
    GRAPHDB_COVER("shard.cached_posting_changed");
    const uint64_t id = IdAt(key).value();
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Timestamp> version, VersionOf(key));
    std::optional<std::string> entry;
    if (version.has_value()) {
      GRAPHDB_ASSIGN_OR_RETURN(
          entry, context_.reader.Get(storage::VersionedKey(prefix_ + position, *version)));
    }
    if (entry.has_value() || !GRAPHDB_MUTANT("rule-X9.removes-cached")) removed.push_back(id);
    if (!entry.has_value() || GRAPHDB_MUTANT("rule-X9.adds-cached")) continue;
    GRAPHDB_ASSIGN_OR_RETURN(added.emplace_back(), text::Frequency::Of(id, *entry));
  }
  GRAPHDB_ASSIGN_OR_RETURN(
      term->list, text::PackedList::Change(term->list, std::move(removed), std::move(added)));
  term->as_of = context_.ts;
  return written.size();
}

absl::StatusOr<std::optional<Timestamp>> TermUpdater::VersionOf(absl::string_view key) {
  const auto known = known_versions_.find(key);
  if (known != known_versions_.end()) return known->second;
  GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions_.At(key, context_.ts));
  return known_versions_[key] = version.has_value() ? std::optional(version->ts) : std::nullopt;
}

}  // namespace graphdb::shard
