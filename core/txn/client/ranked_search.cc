#include "core/txn/client/ranked_search.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/schema_proto.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/version_reader.h"
#include "core/txn/client/best_matches.h"
#include "core/txn/client/search_pages.h"

namespace graphdb::txn {
namespace {

// A vector search has at least so many parts, each of which one worker scans.
constexpr Threshold kVectorPartsMin{"vector-parts", 16};
constexpr Threshold kOwnKeysPerRound{"own-round-keys", 1'000};
constexpr graph::Similarity kAboveEveryScore = 2;

absl::StatusOr<bool> IsIndexedBy(const graph::IndexDefinition& index, const std::string& key,
                                 const std::string& record) {
  for (const std::string& label : index.labels()) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool labeled, shard::ElementHasLabel(key, record, label));
    if (labeled) return true;
  }
  return false;
}

absl::StatusOr<text::Document> DocumentIn(const graph::IndexDefinition& index,
                                          text::Analyzer& analyzer, const std::string& key,
                                          const std::string* record) {
  if (record == nullptr) return text::Document();
  GRAPHDB_ASSIGN_OR_RETURN(const bool indexed, IsIndexedBy(index, key, *record));
  if (!indexed) return text::Document();
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Node element, shard::DecodeElement(key, *record));
  return text::DocumentOf(analyzer, index.properties, element.properties);
}

void SetTerms(const TermSearch& search, v1::TermSearch* out) {
  *out->mutable_index() = graph::ToProto(search.index);
  for (const text::TermPattern& pattern : search.patterns) {
    v1::TermSearch::Pattern& added = *out->add_patterns();
    added.set_fields(pattern.fields);
    added.set_begin(pattern.begin);
    added.set_end(pattern.end);
    added.set_regex(pattern.regex);
    added.set_similar_to(pattern.similar_to);
    added.set_edits(pattern.edits);
  }
}

v1::ReadRequest WithRanking(v1::ReadRequest read, const TermSearch::Ranking& ranking) {
  v1::TermRanking& out = *read.mutable_search()->mutable_terms()->mutable_ranking();
  out.set_query(ranking.query);
  out.set_analyzer(ranking.analyzer);
  out.set_analyzer_version(ranking.analyzer_version);
  out.set_best(ranking.best);
  return read;
}

v1::ReadRequest BeginRanked(TransactionView& view, ElementSearcher& searcher,
                            const graph::IndexDefinition& index) {
  ElementSearch whole;
  whole.relationships = index.relationships;
  for (const std::string& label : index.labels()) {
    whole.label = label;
    if (view.reads.validated() && !GRAPHDB_MUTANT("rule-X9.validates-label"))
      searcher.Remember(whole);
  }
  whole.label = index.label;
  v1::ReadRequest read = view.snapshot.NewRead();
  *read.mutable_search()->mutable_filter() = FilterOf(whole);
  return read;
}

AsyncOr<std::vector<std::string>> WrittenElements(TransactionView& view, bool relationships) {
  std::vector<std::string> keys;
  const storage::KeyRange all = shard::AllKeysOf(shard::TagOfElements(relationships));
  const WriteBuffer::Entries& written = view.writes.entries();
  for (auto it = written.lower_bound(all.begin); it != written.end() && it->first < all.end; ++it) {
    if (storage::IsElementKey(it->first)) keys.push_back(it->first);
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
  co_return keys;
}

// The shards have counted the written elements as the snapshot has them, which is taken back.
AsyncOr<text::Postings> OwnPostings(TransactionView& view, const TermSearch& search,
                                    const std::vector<std::string>& keys) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto selector, text::TermSelector::Of(search.patterns));
  text::Analyzer analyzer(search.index.analyzer, search.index.analyzer_version);
  text::Postings postings;
  for (size_t first = 0; first < keys.size(); first += kOwnKeysPerRound()) {
    const size_t end = std::min(keys.size(), first + kOwnKeysPerRound());
    std::vector<std::string> stored;
    std::copy_if(keys.data() + first, keys.data() + end, std::back_inserter(stored),
                 [&view](const std::string& key) { return !view.writes.Find(key)->create; });
    KeyValues before;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await view.snapshot.FetchAll(std::move(stored), &before));
    for (size_t i = first; i < end; ++i) {
      const std::string* const now = view.writes.Find(keys[i])->record();
      GRAPHDB_CO_ASSIGN_OR_RETURN(text::Document document,
                                  DocumentIn(search.index, analyzer, keys[i], now));
      postings.Add(shard::IdAt(keys[i]).value(), document, selector);
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          document, DocumentIn(search.index, analyzer, keys[i], before.Find(keys[i])));
      text::AddTotals(document.totals, -1, &postings.totals);
      view.pacer.AddWork(document.occurrences.size());
      if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
    }
    if (end < keys.size()) co_await view.pacer.Yield();
  }
  co_return postings;
}

}  // namespace

AsyncOr<PostingsPage> SearchTerms(TransactionView& view, ElementSearcher& searcher,
                                  TermSearch search, std::optional<std::string> cursor) {
  v1::ReadRequest read = BeginRanked(view, searcher, search.index);
  SetTerms(search, read.mutable_search()->mutable_terms());
  ShardClient& client = view.client();
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::string> own,
                              co_await WrittenElements(view, search.index.relationships));
  if (GRAPHDB_MUTANT("rule-X9.own-writes")) own.clear();
  if (search.ranking.has_value() && !cursor.has_value() && own.empty() &&
      client.features().large_queries) {
    auto find = FindBestMatches(client, WithRanking(read, *search.ranking));
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::optional<PostingsPage> whole, co_await find);
    if (whole.has_value()) co_return *std::move(whole);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(PartCursors cursors,
                              ParseCursor(cursor, client.map().shards().size()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(PartResults results, co_await AskParts(client, read, cursors));
  PostingsPage page;
  page.next = NextCursor(results);
  for (auto& [part, result] : results) {
    page.parts.push_back(
        {std::move(*result.mutable_postings()), {result.totals().begin(), result.totals().end()}});
  }
  if (own.empty()) co_return page;
  LookupMap<uint64_t, bool> replaced;
  for (const std::string& key : own) replaced.Insert(shard::IdAt(key).value(), true);
  for (text::Postings& part : page.parts) {
    const text::Postings stored{std::exchange(part.packed, {}), {}};
    GRAPHDB_CO_RETURN_IF_ERROR(stored.ForEach([&](const text::Posting& posting) {
      if (!replaced.Contains(posting.id)) part.Add(posting);
    }));
    co_await view.pacer.Yield();
  }
  if (cursor.has_value()) co_return page;
  GRAPHDB_CO_ASSIGN_OR_RETURN(text::Postings postings, co_await OwnPostings(view, search, own));
  page.parts.push_back(std::move(postings));
  co_return page;
}

AsyncOr<CandidatePage> SearchVectors(TransactionView& view, ElementSearcher& searcher,
                                     VectorSearch search, std::optional<std::string> cursor) {
  v1::ReadRequest read = BeginRanked(view, searcher, search.index);
  v1::VectorSearch& vectors = *read.mutable_search()->mutable_vectors();
  vectors.set_property(search.index.properties[0]);
  vectors.mutable_query()->Add(search.query.begin(), search.query.end());
  vectors.set_euclidean(search.index.euclidean);
  vectors.set_candidates(search.candidates);
  ShardClient& client = view.client();
  const size_t shards = client.map().shards().size();
  const size_t per_shard = (kVectorPartsMin() + shards - 1) / shards;
  const PlacePart place = [&client, per_shard](uint16_t part, v1::SearchNodes* request) {
    return PlaceShare(client.map(), per_shard, part, request->mutable_vectors()->mutable_slots());
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(PartCursors cursors, ParseCursor(cursor, shards * per_shard));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PartResults results,
                              co_await AskParts(client, read, cursors, place));
  CandidatePage page;
  page.next = NextCursor(results);
  for (const auto& [part, result] : results) {
    if (result.bounds_size() != result.candidates_size()) {
      co_return absl::InternalError("a shard sent candidates without their bounds");
    }
    for (int i = 0; i < result.candidates_size(); ++i) {
      page.candidates.push_back({result.candidates(i), result.bounds(i)});
    }
    page.others_bound = std::max(page.others_bound, result.others_bound());
  }
  if (cursor.has_value() || GRAPHDB_MUTANT("rule-X10.own-writes")) co_return page;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::string> own,
                              co_await WrittenElements(view, search.index.relationships));
  for (const std::string& key : own) {
    const std::optional<std::string>& record = view.writes.Find(key)->value;
    if (!record.has_value()) continue;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool indexed, IsIndexedBy(search.index, key, *record));
    if (indexed) page.candidates.push_back({shard::IdAt(key).value(), kAboveEveryScore});
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
  co_return page;
}

}  // namespace graphdb::txn
