#include "core/shard/index/term_search.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/schema_proto.h"
#include "core/graph/schema_rules.h"
#include "core/graph/text/max_score.h"
#include "core/graph/text/ranking.h"
#include "core/shard/applier.h"
#include "core/shard/import_target.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kTermVisitsPerElement{"term-visits", 4};  // of SearchLimits::elements_max
// A page that counts terms also has its postings up to this size.
constexpr Threshold kCountedPostingBytes{"counted-posting-bytes", 64u << 10};
// The same for cached terms, which the shard ranks at much less cost than the gateway.
constexpr Threshold kCountedCachedPostings{"counted-cached-postings", 128};
// Beyond these, the gateway has to rank, because only it can pause meanwhile.
constexpr SearchLimits kRankingLimits{100'000, 32u << 20};
constexpr uint64_t kShardRankingStepsMax = 10'000'000;

class PostingsPage {
 public:
  // `superseded` may be null.
  PostingsPage(const SearchContext& context, text::TermSelector selector, absl::string_view from,
               const Superseded* superseded)
      : context_(context), selector_(std::move(selector)), from_(from), superseded_(superseded) {}

  // These two return the position at which the next page begins.
  absl::StatusOr<std::string> ReadIndex(const v1::ShardIndex& index) {
    GRAPHDB_COVER("shard.postings_read");
    EntryWalker walker(context_, PropertyPrefix(context_.shard, index.number()));
    VersionReader versions(context_.reader, TagOfElements(index.relationships()));
    const auto check = [&](const VisibleEntry& entry) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view term, TermKeyAt(entry.position));
      return IsLive(index, term, entry, versions).status();
    };
    std::string at(from_);
    for (const graph::IndexRange& range : selector_.ranges()) {
      while (at < range.end) {
        GRAPHDB_ASSIGN_OR_RETURN(at, walker.SeekLive(std::max(at, range.begin), range.end, check));
        if (at.empty() || IsFull()) return at;
        if (at >= range.end) break;
        GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view found, TermKeyAt(at));
        const std::string term(found);
        if (selector_.Wants(term)) {
          GRAPHDB_ASSIGN_OR_RETURN(
              at, ReadTerm(index, term, {at, storage::PrefixRange(term).end}, walker, versions));
          if (!at.empty()) return at;
        }
        visits_ += 1 + selector_.tests();
        at = storage::PrefixRange(term).end;
      }
    }
    return std::string();
  }

  absl::StatusOr<std::string> AnalyzeElements(const v1::ShardIndex& index) {
    GRAPHDB_COVER("shard.postings_derived");
    ElementScan scan(context_, index.relationships(),
                     index.more_labels().empty() ? index.label() : "");
    text::Analyzer analyzer(index.analyzer(), index.analyzer_version());
    const std::vector<std::string> fields = NamesOf(index.properties());
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      const std::string key = scan.KeyOf(entry);
      GRAPHDB_ASSIGN_OR_RETURN(const auto record, scan.RecordOf(entry, key));
      if (!record.has_value()) return absl::OkStatus();
      GRAPHDB_ASSIGN_OR_RETURN(const bool applies, AppliesTo(index, key, *record));
      if (!applies) return absl::OkStatus();
      GRAPHDB_ASSIGN_OR_RETURN(const graph::Node element, DecodeElement(key, *record));
      const text::Document document = text::DocumentOf(analyzer, fields, element.properties);
      visits_ += document.occurrences.size() * (1 + selector_.tests()) / kTermVisitsPerElement();
      postings.Add(element.id.value(), document, selector_);
      return absl::OkStatus();
    };
    const auto may_visit = [this] { return MayVisit(); };
    return scan.Walk(PositionsOf(SlotsOf(context_.state).ranges()), from_, may_visit, take);
  }

  // Returns false if the page is too small for the postings of these terms and slots.
  absl::StatusOr<bool> ReadSlots(const v1::ShardIndex& index, const text::TermCounts& terms,
                                 const v1::SlotRange& slots) {
    EntryWalker walker(context_, PropertyPrefix(context_.shard, index.number()));
    VersionReader versions(context_.reader, TagOfElements(index.relationships()));
    const storage::KeyRange positions =
        PositionsOf({{Slot(static_cast<uint16_t>(slots.first())),
                      Slot(static_cast<uint16_t>(slots.last()))}})[0];
    for (const auto& [key, elements] : terms) {
      const std::string term(key);
      GRAPHDB_ASSIGN_OR_RETURN(
          const std::string rest,
          ReadTerm(index, term, {term + positions.begin, term + positions.end}, walker, versions));
      if (!rest.empty()) return false;
    }
    return true;
  }

  // Reads one term from the position `*at`, and sets that to where it has stopped, or clears it.
  absl::StatusOr<std::vector<text::Frequency>> ReadFrequencies(const v1::ShardIndex& index,
                                                               const std::string& term,
                                                               std::string* at) {
    const storage::KeyRange range{*at, storage::PrefixRange(term).end};
    EntryWalker walker(context_, PropertyPrefix(context_.shard, index.number()), range.end);
    VersionReader versions(context_.reader, TagOfElements(index.relationships()));
    std::vector<text::Frequency> found;
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const bool live, IsLive(index, term, entry, versions));
      if (!live) return absl::OkStatus();
      GRAPHDB_ASSIGN_OR_RETURN(found.emplace_back(),
                               text::Frequency::Of(IdAt(entry.position).value(), entry.value));
      return absl::OkStatus();
    };
    const auto may_visit = [this] { return MayVisit(); };
    GRAPHDB_ASSIGN_OR_RETURN(*at, walker.Walk(range.begin, range.end, may_visit, take));
    return found;
  }

  void AddVisits(size_t visits) { visits_ += visits; }
  bool IsFull() const {
    return visits_ >= context_.limits.elements_max * kTermVisitsPerElement() ||
           postings.packed.size() >= context_.limits.bytes_max;
  }

  text::Postings postings;

 private:
  bool MayVisit() { return !IsFull() && ++visits_ > 0; }

  absl::StatusOr<bool> IsLive(const v1::ShardIndex& index, absl::string_view term,
                              const VisibleEntry& entry, VersionReader& versions) const {
    if (superseded_ != nullptr && !superseded_->MayHave(IdAt(entry.position).value())) return true;
    if (GRAPHDB_MUTANT("rule-X9.live-postings")) return true;
    const std::string key = KeyAt(index.relationships(), entry.position.substr(term.size()));
    GRAPHDB_ASSIGN_OR_RETURN(const auto record, RecordOfEntry(context_, versions, entry, key));
    return record.has_value();
  }

  absl::StatusOr<std::string> ReadTerm(const v1::ShardIndex& index, const std::string& term,
                                       const storage::KeyRange& range, EntryWalker& walker,
                                       VersionReader& versions) {
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const bool live, IsLive(index, term, entry, versions));
      if (live) postings.Add({term, IdAt(entry.position).value(), entry.value});
      return absl::OkStatus();
    };
    const auto may_visit = [this] { return MayVisit(); };
    return walker.Walk(range.begin, range.end, may_visit, take);
  }

  const SearchContext& context_;
  const text::TermSelector selector_;
  const absl::string_view from_;
  const Superseded* const superseded_;
  size_t visits_ = 0;
};

absl::StatusOr<text::TermSelector> SelectorOf(const v1::TermSearch& search) {
  std::vector<text::TermPattern> patterns;
  for (const v1::TermSearch::Pattern& one : search.patterns()) {
    patterns.push_back(
        {one.fields(), one.begin(), one.end(), one.regex(), one.similar_to(), one.edits()});
  }
  return text::TermSelector::Of(patterns);
}

// Unset if it is malformed, which the gateway reports.
std::optional<text::Query> QueryOf(const v1::TermSearch& search) {
  const v1::TermRanking& ranking = search.ranking();
  graph::IndexDefinition of_query = graph::FromProto(search.index());
  of_query.analyzer = ranking.analyzer();
  of_query.analyzer_version = ranking.analyzer_version();
  if (!graph::ValidateDefinition(of_query).ok()) return std::nullopt;
  absl::StatusOr<text::Query> query = text::ParseQuery(ranking.query(), of_query);
  return query.ok() ? std::optional(*std::move(query)) : std::nullopt;
}

v1::SearchResult RankedResult(const std::vector<text::Hit>& hits) {
  v1::SearchResult result;
  result.set_ranked(true);
  for (const text::Hit& hit : hits) {
    result.add_candidates(hit.id);
    result.add_bounds(hit.score);
  }
  return result;
}

// The result is not ranked if that takes too many steps.
v1::SearchResult BestMatches(const v1::TermSearch& search, const text::Postings& postings,
                             const text::TermCounts& counts) {
  const std::optional<text::Query> query = QueryOf(search);
  if (!query.has_value()) return {};
  const auto hits =
      text::RankPart(*query, postings, counts, search.ranking().best(), kShardRankingStepsMax);
  return hits.ok() ? RankedResult(*hits) : v1::SearchResult();
}

text::TermCounts CountsOf(const v1::TermCounts& sent) {
  text::TermCounts counts;
  for (int i = 0; i < sent.keys_size(); ++i) counts[sent.keys(i)] = sent.elements(i);
  return counts;
}

// Null unless it has every element that is replaced at the timestamp.
absl::StatusOr<const Superseded*> ExtendSuperseded(const SearchContext& context, bool relationships,
                                                   SearchAids* aids) {
  Superseded::Ref& known = aids->superseded;
  GRAPHDB_ASSIGN_OR_RETURN(known, Superseded::Extend(context, relationships, known));
  return known != nullptr && known->complete() ? known.get() : nullptr;
}

absl::StatusOr<v1::SearchResult> RankSlots(SearchContext context, const v1::TermSearch& search,
                                           const v1::ShardIndex& index,
                                           const Superseded* superseded) {
  const v1::TermRanking& ranking = search.ranking();
  const text::TermCounts counts = CountsOf(ranking.counts());
  context.limits = kRankingLimits;
  PostingsPage page(context, {}, "", superseded);
  GRAPHDB_ASSIGN_OR_RETURN(const bool whole, page.ReadSlots(index, counts, ranking.slots()));
  page.postings.totals.assign(ranking.totals().begin(), ranking.totals().end());
  return whole ? BestMatches(search, page.postings, counts) : v1::SearchResult();
}

// The postings of a term are adjacent.
absl::Status CountPostings(const text::Postings& postings, v1::TermCounts* counts) {
  return postings.ForEach([counts](const text::Posting& posting) {
    if (counts->keys().empty() || *counts->keys().rbegin() != posting.key) {
      counts->add_keys(std::string(posting.key));
      counts->add_elements(0);
    }
    ++*counts->mutable_elements()->rbegin();
  });
}

// Empty if the shard cannot tell without a scan.
absl::StatusOr<text::Totals> TotalsOfShard(const SearchContext& context,
                                           const v1::ShardIndex& index) {
  // The journal lacks the versions that this side received as the follower of a migration.
  if (ReceivesCopies(context.state) || context.ts.value() < context.state.live().serves_from()) {
    return text::Totals();
  }
  return TextTotalsAt(context.reader, context.shard, context.state.indexes(), index, context.ts);
}

// Answers either round of a ranking from the terms that the leader has lent. Its pages have the
// same cursors and counts as those of PostingsPage, so another leader can continue the search.
class CachedSearch {
 public:
  // Unset if the cached terms cannot answer the search.
  static std::optional<text::Query> QueryFor(const SearchContext& context,
                                             const v1::SearchNodes& search) {
    if (!search.from().empty() && search.from()[0] != kByIndex) return std::nullopt;
    const v1::TermRanking& ranking = search.terms().ranking();
    const auto is_asked = [&ranking](const v1::SlotRange& own) {
      return ranking.slots().first() <= own.first() && own.last() <= ranking.slots().last();
    };
    if (ranking.has_slots() && !std::ranges::all_of(context.state.slots(), is_asked) &&
        !GRAPHDB_MUTANT("rule-X9.cached-whole-shard")) {
      return std::nullopt;
    }
    std::optional<text::Query> query = QueryOf(search.terms());
    if (query.has_value() && !text::HasOnlySingleTerms(query->root)) query.reset();
    return query;
  }

  CachedSearch(const SearchContext& context, const v1::ShardIndex& index, SearchAids* aids,
               LentTerms& lent)
      : context_(context), index_(index), aids_(aids), lent_(lent) {
    for (auto& [key, term] : lent_.terms) {
      if (term.index_number != index.number()) term = {};
    }
  }

  // `totals` are those of the shard.
  absl::StatusOr<v1::SearchResult> Answer(const v1::SearchNodes& search, const text::Query& query,
                                          const text::Totals& totals) {
    const v1::TermRanking& ranking = search.terms().ranking();
    v1::SearchResult page;
    if (ranking.has_slots()) {
      context_.limits = kRankingLimits;
      GRAPHDB_RETURN_IF_ERROR(Count("", &page));
      if (!page.resume().empty()) return v1::SearchResult();
      return Rank(query, ranking.counts(), {ranking.totals().begin(), ranking.totals().end()},
                  ranking.best());
    }
    GRAPHDB_RETURN_IF_ERROR(Count(PositionOfCursor(search.from()), &page));
    const bool is_whole = search.from().empty() && page.resume().empty();
    if (is_whole && ranking.only_shard()) return Rank(query, page.counts(), totals, ranking.best());
    if (search.from().empty()) page.mutable_totals()->Add(totals.begin(), totals.end());
    page.set_postings_omitted(!is_whole || lent_.postings() > kCountedCachedPostings());
    if (page.postings_omitted()) return page;
    text::Postings postings;
    for (const auto& [key, term] : lent_.terms) term.list->AddTo(key, &postings);
    page.set_postings(std::move(postings.packed));
    return page;
  }

 private:
  // Counts one page of postings. A term that it counts from its start to its end is then complete,
  // and at the timestamp of the search.
  absl::Status Count(absl::string_view from, v1::SearchResult* result) {
    const Superseded* superseded = nullptr;
    if (!lent_.complete()) {
      GRAPHDB_ASSIGN_OR_RETURN(superseded,
                               ExtendSuperseded(context_, index_.relationships(), aids_));
    }
    PostingsPage page(context_, {}, "", superseded);
    TermUpdater updater(context_, index_, lent_.commits);
    v1::TermCounts& counts = *result->mutable_counts();
    for (auto& [key, term] : lent_.terms) {
      if (from >= storage::PrefixRange(key).end) continue;
      std::string at(std::max<absl::string_view>(from, key));
      if (!page.IsFull()) {
        GRAPHDB_ASSIGN_OR_RETURN(const size_t count, CountTerm(key, term, page, updater, &at));
        if (count > 0) {
          counts.add_keys(key);
          counts.add_elements(count);
        }
      }
      result->set_resume(CursorAt(kByIndex, at));
      if (!at.empty()) break;
      if (term.complete()) result->set_expected(result->expected() + term.list->size());
    }
    return absl::OkStatus();
  }

  // Counts the postings from `*at` on, and sets that as ReadFrequencies does.
  absl::StatusOr<size_t> CountTerm(const std::string& key, CachedTerm& term, PostingsPage& page,
                                   TermUpdater& updater, std::string* at) {
    const bool begins = *at == key;
    if (!begins && *at != term.rest) {  // the earlier pages have not left the term like this
      GRAPHDB_ASSIGN_OR_RETURN(const auto uncached, page.ReadFrequencies(index_, key, at));
      return uncached.size();
    }
    CachedTerm next = term;
    if (next.list == nullptr) {
      next = {std::make_shared<text::PackedList>(), key, context_.ts, index_.number()};
    }
    GRAPHDB_ASSIGN_OR_RETURN(const size_t lookups, updater.Update(key, &next));
    const size_t counted = begins ? 0 : next.list->size();
    if (!next.complete()) {
      GRAPHDB_COVER("shard.cached_term_loaded");
      GRAPHDB_ASSIGN_OR_RETURN(auto more, page.ReadFrequencies(index_, key, &next.rest));
      lent_.missed_postings += more.size();
      lent_.index_number = index_.number();
      GRAPHDB_ASSIGN_OR_RETURN(next.list, text::PackedList::Change(next.list, {}, std::move(more)));
    }
    page.AddVisits(lookups);  // only now, so that every page reads something
    term = std::move(next);
    *at = term.rest;
    return term.list->size() - counted;
  }

  v1::SearchResult Rank(const text::Query& query, const v1::TermCounts& of_all_shards,
                        text::Totals totals, size_t best) const {
    GRAPHDB_COVER("shard.cached_terms_ranked");
    const text::TermCounts counts = CountsOf(of_all_shards);
    text::CountedLists lists;
    for (const auto& [key, term] : lent_.terms) {
      GRAPHDB_CHECK(term.complete());
      const auto count = counts.find(key);
      if (count != counts.end()) lists[key] = {term.list, count->second};
    }
    const auto hits =
        text::BestOfLists(query, lists, std::move(totals), best, kShardRankingStepsMax);
    return hits.has_value() ? RankedResult(*hits) : v1::SearchResult();
  }

  SearchContext context_;
  const v1::ShardIndex& index_;
  SearchAids* const aids_;
  LentTerms& lent_;
};

}  // namespace

absl::StatusOr<v1::SearchResult> SearchTerms(const SearchContext& context,
                                             const v1::SearchNodes& search, SearchAids* aids) {
  const v1::ShardIndex wanted = StoredIndexesOf(search.terms().index()).front();
  const v1::ShardIndex* const index = FindBuilt(context.state.indexes(), wanted);
  const std::optional<text::Query> query = index != nullptr && aids->terms.has_value()
                                               ? CachedSearch::QueryFor(context, search)
                                               : std::nullopt;
  if (query.has_value()) {
    // With totals, the index is older than every later commit, so the journal lists their elements.
    GRAPHDB_ASSIGN_OR_RETURN(const text::Totals totals, TotalsOfShard(context, *index));
    if (!totals.empty())
      return CachedSearch(context, *index, aids, *aids->terms).Answer(search, *query, totals);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Superseded* const replaced,
                           ExtendSuperseded(context, wanted.relationships(), aids));
  if (search.terms().ranking().has_slots()) {
    return index == nullptr ? v1::SearchResult()
                            : RankSlots(context, search.terms(), *index, replaced);
  }
  GRAPHDB_ASSIGN_OR_RETURN(text::TermSelector selector, SelectorOf(search.terms()));
  PostingsPage page(context, std::move(selector), PositionOfCursor(search.from()), replaced);
  char mode = search.from().empty() ? kByElement : search.from()[0];
  if (search.from().empty() && index != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(page.postings.totals, TotalsOfShard(context, *index));
    if (!page.postings.totals.empty()) mode = kByIndex;
  }
  v1::SearchResult result;
  result.set_index_missing(mode == kByIndex && index == nullptr);
  if (result.index_missing() || (search.terms().has_ranking() && mode != kByIndex)) return result;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string resume, mode == kByIndex
                                                         ? page.ReadIndex(*index)
                                                         : page.AnalyzeElements(wanted));
  if (search.terms().ranking().only_shard() && search.from().empty() && resume.empty()) {
    return BestMatches(search.terms(), page.postings, {});
  }
  if (search.terms().has_ranking()) {
    GRAPHDB_RETURN_IF_ERROR(CountPostings(page.postings, result.mutable_counts()));
    result.set_postings_omitted(page.postings.packed.size() > kCountedPostingBytes());
  }
  result.set_resume(CursorAt(mode, resume));
  if (!result.postings_omitted()) result.set_postings(std::move(page.postings.packed));
  result.mutable_totals()->Add(page.postings.totals.begin(), page.postings.totals.end());
  return result;
}

}  // namespace graphdb::shard
