#include "core/txn/client/best_matches.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/txn/client/search_pages.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kRankedTermsMax{"ranked-terms", 2048};
constexpr Threshold kPostingsPerRanking{"ranked-postings", 32'768};
constexpr size_t kRankingsPerShard = 2;  // that run at a time

struct TermCensus {
  // Returns false if the page has no counts.
  bool Add(v1::SearchResult& page) {
    const v1::TermCounts& counts = page.counts();
    if (!page.has_counts() || counts.keys_size() != counts.elements_size()) return false;
    for (int i = 0; i < counts.keys_size(); ++i) {
      elements[counts.keys(i)] += counts.elements(i);
      postings += counts.elements(i);
    }
    cached += page.expected();
    text::Postings part{std::move(*page.mutable_postings()),
                        {page.totals().begin(), page.totals().end()}};
    text::AddTotals(part.totals, 1, &totals);
    has_all = has_all && !page.postings_omitted() && postings <= kPostingsPerRanking();
    if (has_all) sent.parts.push_back(std::move(part));
    return true;
  }

  std::map<std::string, uint64_t> elements;  // by term key
  uint64_t postings = 0;
  uint64_t cached = 0;  // of the postings
  text::Totals totals;
  bool has_all = true;  // of the postings, in `sent`
  PostingsPage sent;
};

// Returns false if a part has not been ranked.
bool KeepBest(const PartResults& results, size_t count, std::vector<text::Hit>* best) {
  for (const auto& [part, result] : results) {
    if (!result.ranked() || result.bounds_size() != result.candidates_size()) return false;
    for (int i = 0; i < result.candidates_size(); ++i)
      best->push_back({result.candidates(i), result.bounds(i)});
  }
  std::ranges::sort(*best, text::IsBetter);
  best->resize(std::min(best->size(), count));
  return true;
}

size_t RankingsPerShard(uint64_t postings, size_t shards) {
  return std::min<size_t>(1 + postings / shards / kPostingsPerRanking(), kSlotCount / shards);
}

AsyncOr<std::optional<PostingsPage>> RankOnShards(ShardClient& client, v1::ReadRequest read,
                                                  const TermCensus& census, size_t per_shard) {
  v1::TermRanking& ranking = *read.mutable_search()->mutable_terms()->mutable_ranking();
  for (const auto& [key, elements] : census.elements) {
    ranking.mutable_counts()->add_keys(key);
    ranking.mutable_counts()->add_elements(elements);
  }
  ranking.mutable_totals()->Add(census.totals.begin(), census.totals.end());
  const size_t shards = client.map().shards().size();
  const PlacePart place = [&client, per_shard](uint16_t part, v1::SearchNodes* request) {
    return PlaceShare(client.map(), per_shard, part,
                      request->mutable_terms()->mutable_ranking()->mutable_slots());
  };
  PostingsPage page;
  std::vector<text::Hit>& best = page.best.emplace();
  for (size_t first = 0; first < per_shard; first += kRankingsPerShard) {
    PartCursors parts;
    for (size_t share = first; share < std::min(per_shard, first + kRankingsPerShard); ++share) {
      for (size_t shard = 0; shard < shards; ++shard)
        parts[static_cast<uint16_t>(shard * per_shard + share)];
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const PartResults results,
                                co_await AskParts(client, read, parts, place));
    if (!KeepBest(results, ranking.best(), &best)) co_return std::nullopt;
  }
  GRAPHDB_COVER("txn.ranked_on_shards");
  co_return page;
}

}  // namespace

AsyncOr<std::optional<PostingsPage>> FindBestMatches(ShardClient& client, v1::ReadRequest read) {
  const size_t shards = client.map().shards().size();
  v1::TermRanking& ranking = *read.mutable_search()->mutable_terms()->mutable_ranking();
  ranking.set_only_shard(shards == 1 || GRAPHDB_MUTANT("rule-X9.counts-of-all-shards"));
  TermCensus census;
  std::optional<std::string> cursor;
  for (bool open = true; open; open = cursor.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const PartCursors cursors, ParseCursor(cursor, shards));
    GRAPHDB_CO_ASSIGN_OR_RETURN(PartResults results, co_await AskParts(client, read, cursors));
    PostingsPage page;
    if (KeepBest(results, ranking.best(), &page.best.emplace())) co_return page;
    for (auto& [part, result] : results) {
      if (!census.Add(result)) co_return std::nullopt;
    }
    if (!census.has_all && census.elements.size() > kRankedTermsMax()) co_return std::nullopt;
    cursor = NextCursor(results);
  }
  if (census.has_all) co_return std::move(census.sent);
  // A leader uses its cached postings only if it is asked for all of its slots at once. It may have
  // lost them since it has counted them.
  const size_t per_shard = RankingsPerShard(census.postings, shards);
  const uint64_t uncached = census.postings - std::min(census.postings, census.cached);
  if (per_shard > 1 && RankingsPerShard(uncached, shards) == 1) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::optional<PostingsPage> page,
                                co_await RankOnShards(client, read, census, 1));
    if (page.has_value()) co_return page;
  }
  co_return co_await RankOnShards(client, std::move(read), census, per_shard);
}

}  // namespace graphdb::txn
