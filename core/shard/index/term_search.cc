#include "core/shard/index/term_search.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/schema_proto.h"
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
// Beyond these, the gateway has to rank, because only it can pause meanwhile.
constexpr SearchLimits kRankingLimits{100'000, 32u << 20};
constexpr uint64_t kShardRankingStepsMax = 10'000'000;

absl::StatusOr<absl::string_view> TermAt(absl::string_view position) {
  const size_t end = position.find('\0', 1);
  if (end == absl::string_view::npos) {
    return absl::DataLossError("an entry of a full-text index is malformed");
  }
  return position.substr(0, end + 1);
}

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
      GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view term, TermAt(entry.position));
      return IsLive(index, term, entry, versions).status();
    };
    std::string at(from_);
    for (const graph::IndexRange& range : selector_.ranges()) {
      while (at < range.end) {
        GRAPHDB_ASSIGN_OR_RETURN(at, walker.SeekLive(std::max(at, range.begin), range.end, check));
        if (at.empty() || IsFull()) return at;
        if (at >= range.end) break;
        GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view found, TermAt(at));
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

  text::Postings postings;

 private:
  bool IsFull() const {
    return visits_ >= context_.limits.elements_max * kTermVisitsPerElement() ||
           postings.packed.size() >= context_.limits.bytes_max;
  }
  bool MayVisit() { return !IsFull() && ++visits_ > 0; }

  absl::StatusOr<bool> IsLive(const v1::ShardIndex& index, absl::string_view term,
                              const VisibleEntry& entry, VersionReader& versions) const {
    if (superseded_ != nullptr && !superseded_->MayHave(IdAt(entry.position).value())) return true;
    const std::string key = KeyAt(index.relationships(), entry.position.substr(term.size()));
    GRAPHDB_ASSIGN_OR_RETURN(const auto record, RecordOfEntry(context_, versions, entry, key));
    return record.has_value();
  }

  absl::StatusOr<std::string> ReadTerm(const v1::ShardIndex& index, const std::string& term,
                                       const storage::KeyRange& range, EntryWalker& walker,
                                       VersionReader& versions) {
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const bool live, IsLive(index, term, entry, versions));
      if (live || GRAPHDB_MUTANT("rule-X9.live-postings")) {
        postings.Add({term, IdAt(entry.position).value(), entry.value});
      }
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

// The result is not ranked if that takes too many steps.
v1::SearchResult BestMatches(const v1::TermSearch& search, const text::Postings& postings,
                             const text::TermCounts& counts) {
  const v1::TermRanking& ranking = search.ranking();
  graph::IndexDefinition of_query = graph::FromProto(search.index());
  of_query.analyzer = ranking.analyzer();
  of_query.analyzer_version = ranking.analyzer_version();
  v1::SearchResult result;
  if (!graph::ValidateDefinition(of_query).ok()) return result;
  const absl::StatusOr<text::Query> query = text::ParseQuery(ranking.query(), of_query);
  if (!query.ok()) return result;
  const auto hits = text::RankPart(*query, postings, counts, ranking.best(), kShardRankingStepsMax);
  if (!hits.ok()) return result;
  result.set_ranked(true);
  for (const text::Hit& hit : *hits) {
    result.add_candidates(hit.id);
    result.add_bounds(hit.score);
  }
  return result;
}

absl::StatusOr<v1::SearchResult> RankSlots(SearchContext context, const v1::TermSearch& search,
                                           const v1::ShardIndex& index,
                                           const Superseded* superseded) {
  const v1::TermRanking& ranking = search.ranking();
  text::TermCounts counts;
  for (int i = 0; i < ranking.counts().keys_size(); ++i)
    counts[ranking.counts().keys(i)] = ranking.counts().elements(i);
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

}  // namespace

absl::StatusOr<v1::SearchResult> SearchTerms(const SearchContext& context,
                                             const v1::SearchNodes& search,
                                             Superseded::Ref* superseded) {
  const v1::ShardIndex wanted = StoredIndexesOf(search.terms().index()).front();
  const v1::ShardIndex* const index = FindBuilt(context.state.indexes(), wanted);
  GRAPHDB_ASSIGN_OR_RETURN(*superseded,
                           Superseded::Extend(context, wanted.relationships(), *superseded));
  const Superseded* const replaced =
      *superseded != nullptr && (*superseded)->complete() ? superseded->get() : nullptr;
  if (search.terms().ranking().has_slots()) {
    return index == nullptr ? v1::SearchResult()
                            : RankSlots(context, search.terms(), *index, replaced);
  }
  GRAPHDB_ASSIGN_OR_RETURN(text::TermSelector selector, SelectorOf(search.terms()));
  PostingsPage page(context, std::move(selector), PositionOfCursor(search.from()), replaced);
  char mode = search.from().empty() ? kByElement : search.from()[0];
  // The journal lacks the versions that this side received as the follower of a migration.
  const bool has_totals =
      !ReceivesCopies(context.state) && context.ts.value() >= context.state.live().serves_from();
  if (search.from().empty() && index != nullptr && has_totals) {
    GRAPHDB_ASSIGN_OR_RETURN(
        page.postings.totals,
        TextTotalsAt(context.reader, context.shard, context.state.indexes(), *index, context.ts));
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
