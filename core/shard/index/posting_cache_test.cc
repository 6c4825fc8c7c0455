// Goal: a ranked full-text search gives the same matches and scores with cached terms as without
// (rule X9). Random histories of one shard are searched at random timestamps, with caches of every
// size. The reference is text::Rank, which scores every match, on the documents of a model.
// GRAPHDB_SEED picks the first seed.
#include "core/shard/index/posting_cache.h"

#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/threshold.h"
#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/graph/schema_proto.h"
#include "core/graph/text/ranking.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/search_aids.h"
#include "core/shard/index/term_loader.h"
#include "core/shard/planted.h"
#include "core/shard/stored_read.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

using Ranking = std::vector<std::pair<uint64_t, double>>;  // LINT-OK(float): scores
using Documents = std::map<uint64_t, text::Document>;

constexpr uint64_t kIds = 80;
constexpr uint64_t kEnds = 7;  // nodes, for an index on relationships
constexpr uint64_t kRounds = 60;

Ranking FirstOf(std::vector<text::Hit> hits, size_t count) {
  std::ranges::sort(hits, text::IsBetter);
  Ranking ranking;
  for (const text::Hit& hit : hits) {
    if (ranking.size() < count) ranking.emplace_back(hit.id, hit.score);
  }
  return ranking;
}

class History final : public ThresholdOverride {
 public:
  explicit History(uint64_t seed)
      : rng_(seed), bytes_max_(rng_.Chance(1, 4) ? 500 + rng_.Below(5'000) : 1 << 20) {
    for (const char* const name : {"block-postings", "counted-cached-postings", "load-ahead-misses",
                                   "load-ahead-postings"}) {
      thresholds_[name] = 1 + rng_.Below(8);
    }
    if (rng_.Chance(1, 2)) thresholds_["recent-commit-keys"] = 1 + rng_.Below(10);
    thresholds_["load-ahead-steps"] = 1 + rng_.Below(200);
    threshold_override = this;
    index_.relationships = rng_.Chance(1, 3);
    m_.on_batch = [this](const env::KvBatch& batch) { cache_.OnBatch(batch); };
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::large_queries));
    m_.Run(command);
    v1::Schema& schema = *command.mutable_control()->mutable_schema();
    schema.set_revision(1);
    *schema.add_indexes()->mutable_definition() = graph::ToProto(index_);
    m_.Run(command);
    command.mutable_control()->mutable_build_step()->set_entries_max(100);
    command.mutable_control()->mutable_build_step()->set_timestamp(1);
    while (m_.State().needs_build_step) m_.Run(command);
    if (index_.relationships) CreateEnds();
  }
  ~History() override { threshold_override = nullptr; }

  size_t ValueOf(const char* name, size_t standard) override {
    return thresholds_.contains(name) ? thresholds_[name] : standard;
  }

  // Returns the first wrong answer, or nothing.
  std::string Play() {
    WriteAll();
    for (uint64_t round = 0; round < kRounds; ++round) {
      if (rng_.Chance(1, 2)) WriteSome();
      if (rng_.Chance(1, 20)) cache_.Clear();
      ContinuePasses(rng_.Below(30));
      const uint64_t ts = rng_.Chance(2, 3) ? now_ : now_ - rng_.Below(30);
      const std::string query = DrawQuery(2);
      const uint32_t best = rng_.Chance(1, 8) ? rng_.Below(100) : 1 + rng_.Below(3);
      const Ranking expected = Expected(query, ts, best);
      const Ranking found = Search(query, ts, best);
      if (found != expected) {
        return absl::StrCat(query, " at ", ts, " gave ", testing::PrintToString(found),
                            " instead of ", testing::PrintToString(expected));
      }
      if (cache_.bytes() > bytes_max_) return "the cache exceeds its size";
    }
    return "";
  }

  void WriteAll() {
    for (uint64_t id = 1; id < kIds; ++id) Write(id, now_ += 4);
  }

  // Runs so many jobs of the passes that searches have begun.
  void ContinuePasses(uint64_t jobs) {
    for (; jobs > 0 && !passes_.empty(); --jobs) {
      Pass& pass = passes_.back();
      const bool useful = cache_.AddAhead(pass.loan, pass.loader.LoadSome(*pass.snapshot).value());
      if (useful && !pass.loader.done()) continue;
      cache_.EndPass(pass.loan, pass.loader.entries_read());
      passes_.pop_back();
    }
  }

  // The journal ends, but no element changes.
  void Idle() { m_.RaiseFloors(now_ += 100, 0); }
  Ranking SearchNow(const std::string& query) { return Search(query, now_, 3); }
  Ranking ExpectedNow(const std::string& query) { return Expected(query, now_, 3); }
  bool HasRoom() const { return bytes_max_ == 1 << 20; }

 private:
  struct Pass {
    uint64_t loan;
    std::unique_ptr<env::KvReader> snapshot;
    TermLoader loader;
  };

  // The first letters are much more common than the last.
  std::string DrawWord() { return {static_cast<char>('a' + rng_.Below(1 + rng_.Below(12)))}; }

  graph::Value DrawText() {
    std::string words;
    for (uint64_t left = rng_.Below(rng_.Chance(1, 30) ? 300 : 8); left > 0; --left) {
      absl::StrAppend(&words, DrawWord(), " ");
    }
    return graph::Value::String(words);
  }

  // NOLINTNEXTLINE(misc-no-recursion): `depth` falls.
  std::string DrawQuery(int depth) {
    const bool plain = rng_.Chance(1, 2);
    std::string query;
    for (uint64_t left = 1 + rng_.Below(6); left > 0; --left) {
      const auto rarely = [&](const std::string& part) {
        return !plain && rng_.Chance(1, 5) ? part : "";
      };
      query += rarely(rng_.Chance(1, 2) ? "+" : "-");
      query += rarely("q:");
      const uint64_t form = plain ? 99 : rng_.Below(40);
      if (form < 6 && depth > 0) {
        query += "(" + DrawQuery(depth - 1) + ")";
      } else {
        query += form == 6 ? "\"a b\"" : form == 7 ? "b*" : DrawWord();
      }
      const uint64_t tenths = rng_.Below(30);
      query += rarely(absl::StrCat("^", tenths / 10, ".", tenths % 10)) + " ";
    }
    return query;
  }

  void CreateEnds() {
    for (uint64_t id = 1; id <= kEnds; ++id) {
      v1::TxnPart part;
      part.add_writes()->set_key(storage::NodeKey(ElementId(id)));
      part.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(id), {"D"}, {}}));
      ASSERT_EQ(m_.Commit(10 + id, 11 + id, part), v1::VERDICT_DONE);
    }
  }

  void Write(uint64_t id, uint64_t ts) {
    const graph::PropertyMap properties = {{"p", DrawText()}, {"q", DrawText()}};
    const uint64_t dice = rng_.Below(10);
    const bool deletes = dice == 0;
    const bool indexed = index_.relationships ? id % 10 != 0 : dice != 1;
    const std::string label = !indexed ? "Other" : id % 2 == 0 ? "D" : "E";
    v1::TxnPart part;
    v1::TxnWrite& write = *part.add_writes();
    if (index_.relationships) {
      write.set_key(storage::OutKey(graph::Relationship{
          RelationshipId(id), label, ElementId(1 + id % kEnds), ElementId(1), {}}));
      write.set_value(graph::EncodeRelationshipProperties(properties));
    } else {
      write.set_key(storage::NodeKey(ElementId(id)));
      write.set_value(graph::EncodeNode({ElementId(id), {label}, properties}));
    }
    if (deletes) {
      write.clear_value();
      write.set_tombstone(true);
    }
    ASSERT_EQ(m_.Commit(ts - 1, ts, part), v1::VERDICT_DONE);
    text::Analyzer analyzer(index_.analyzer, index_.analyzer_version);
    versions_[id][ts] = deletes || !indexed
                            ? text::Document()
                            : text::DocumentOf(analyzer, index_.properties, properties);
  }

  // Two commits are applied in the reverse order of their timestamps.
  void WriteSome() {
    for (uint64_t left = 1 + rng_.Below(3); left > 0; --left) {
      const uint64_t id = 1 + rng_.Below(kIds);
      Write(id, now_ += 4);
      if (rng_.Chance(1, 3)) Write(1 + id % kIds, now_ - 2);
    }
  }

  Ranking Expected(const std::string& words, uint64_t ts, size_t best) const {
    const text::Query query = text::ParseQuery(words, index_).value();
    const text::TermSelector selector = text::TermSelector::Of(query.patterns).value();
    std::vector<text::Postings> all(1);
    for (const auto& [id, versions] : versions_) {
      const auto later = versions.upper_bound(ts);
      if (later != versions.begin()) all[0].Add(id, std::prev(later)->second, selector);
    }
    return FirstOf(text::Rank(query, all).value(), best);
  }

  std::unique_ptr<env::KvReader> CopyOfEngine() const {
    auto copy = std::make_unique<storage::MemoryKv>();
    copy->mutable_map() = m_.engine().map();
    return copy;
  }

  // Some loans come back late, as from a slow worker.
  v1::SearchResult Ask(const v1::SearchNodes& search, uint64_t ts, uint32_t entries_max) {
    StoredRead read;
    read.search = search;
    SearchAids aids;
    uint64_t loan = 0;
    if (!HasRoom() && rng_.Chance(1, 30)) cache_.Clear();
    aids.terms = cache_.Lend(m_.engine(), kShard, search.terms(), Timestamp(ts), &loan);
    ReadOptions options;
    options.shard = kShard;
    options.entries_max = entries_max;
    options.bytes_max = 1 << 20;
    options.aids = &aids;
    const auto answer = ReadStored(m_.engine(), read, Timestamp(ts), options);
    if (aids.terms.has_value() && aids.terms->missed_postings > 0 && cache_.BeginPass(loan)) {
      passes_.push_back(
          {loan, CopyOfEngine(),
           TermLoader({kShard, Timestamp(ts), aids.terms->index_number, index_.relationships,
                       rng_.Chance(1, 4) ? nullptr : aids.superseded})});
    }
    if (aids.terms.has_value()) loans_.emplace_back(loan, *std::move(aids.terms));
    for (; !loans_.empty() && rng_.Chance(5, 6); loans_.pop_back()) {
      cache_.TakeBack(loans_.back().first, std::move(loans_.back().second));
    }
    return answer.ok() ? answer->search() : v1::SearchResult();
  }

  v1::SearchNodes RequestFor(const text::Query& query) const {
    v1::SearchNodes search;
    search.mutable_filter()->set_label(index_.label);
    search.mutable_filter()->set_relationships(index_.relationships);
    *search.mutable_terms()->mutable_index() = graph::ToProto(index_);
    for (const text::TermPattern& pattern : query.patterns) {
      v1::TermSearch::Pattern& added = *search.mutable_terms()->add_patterns();
      added.set_fields(pattern.fields);
      added.set_begin(pattern.begin);
      added.set_end(pattern.end);
    }
    return search;
  }

  // Both rounds, as a gateway asks for them.
  Ranking Search(const std::string& words, uint64_t ts, uint32_t best) {
    const text::Query query = text::ParseQuery(words, index_).value();
    v1::SearchNodes search = RequestFor(query);
    v1::TermRanking& ranking = *search.mutable_terms()->mutable_ranking();
    ranking.set_query(words);
    ranking.set_analyzer(index_.analyzer);
    ranking.set_analyzer_version(index_.analyzer_version);
    ranking.set_best(best);
    ranking.set_only_shard(rng_.Chance(1, 2));
    std::vector<text::Hit> hits;
    const auto take_hits = [&hits](const v1::SearchResult& result) {
      for (int i = 0; i < result.candidates_size(); ++i) {
        hits.push_back({result.candidates(i), result.bounds(i)});
      }
    };
    std::map<std::string, uint64_t> counts;
    std::vector<text::Postings> sent;
    text::Totals totals;
    bool has_all = true;
    for (bool open = true; open; open = !search.from().empty()) {
      const v1::SearchResult page = Ask(search, ts, rng_.Chance(1, 2) ? 1 + rng_.Below(8) : 1'000);
      take_hits(page);
      if (page.ranked()) return FirstOf(hits, best);
      for (int i = 0; i < page.counts().keys_size(); ++i) {
        counts[page.counts().keys(i)] += page.counts().elements(i);
      }
      sent.push_back({page.postings(), {page.totals().begin(), page.totals().end()}});
      text::AddTotals(sent.back().totals, 1, &totals);
      has_all = has_all && !page.postings_omitted();
      search.set_from(page.resume());
    }
    if (has_all) return FirstOf(text::Rank(query, sent).value(), best);
    for (const auto& [key, elements] : counts) {
      ranking.mutable_counts()->add_keys(key);
      ranking.mutable_counts()->add_elements(elements);
    }
    ranking.mutable_totals()->Add(totals.begin(), totals.end());
    const uint32_t share = rng_.Chance(1, 5) ? kSlotCount / 2 : kSlotCount;
    for (uint32_t first = 0; first < kSlotCount; first += share) {
      ranking.mutable_slots()->set_first(first);
      ranking.mutable_slots()->set_last(first + share - 1);
      take_hits(Ask(search, ts, 1));
    }
    return FirstOf(hits, best);
  }

  Random rng_;
  const size_t bytes_max_;
  std::map<std::string, size_t> thresholds_;
  graph::IndexDefinition index_{"t",   "D",   {"p", "q"}, false, graph::IndexKind::kFullText,
                                false, {"E"}, "simple"};
  Machine m_;
  PostingCache cache_{bytes_max_};
  std::vector<std::pair<uint64_t, LentTerms>> loans_;
  std::vector<Pass> passes_;
  std::map<uint64_t, Documents> versions_;  // by id, and then by timestamp
  uint64_t now_ = 100;
};

uint64_t FirstHistorySeed() {
  const char* const text = std::getenv("GRAPHDB_SEED");
  uint64_t seed = 1;
  return text == nullptr || absl::SimpleAtoi(text, &seed) ? seed : 1;
}

TEST(PostingCacheTest, RankingsAreThoseOfTheModel) {
  const uint64_t first = FirstHistorySeed();
  std::cout << "first seed: " << first << "\n";
  for (uint64_t seed = first; seed < first + 30; ++seed) {
    ASSERT_EQ(History(seed).Play(), "")
        << "replay: bazel test //core/shard:posting_cache_test --test_env=GRAPHDB_SEED=" << seed;
  }
  for (const char* const probe :
       {"shard.cached_posting_changed", "shard.cached_term_evicted", "shard.cached_terms_ranked",
        "shard.recent_commit_forgotten", "shard.term_loaded_ahead", "text.block_skipped",
        "text.term_only_probed"}) {
    EXPECT_GT(CoverCounts()[probe], 0u) << probe;
  }
}

TEST(PostingCacheTest, EveryGuardIsNeeded) {
  for (const char* const mutant :
       {"rule-X9.adds-cached", "rule-X9.removes-cached", "rule-X9.older-search",
        "rule-X9.begins-with-journal", "rule-X9.forgotten-commits", "rule-X9.cached-whole-shard",
        "rule-X9.bounds-of-other-terms", "rule-X9.bounds-of-probed-terms",
        "rule-X9.loads-live-postings", "rule-X9.loads-whole-terms"}) {
    PlantMutant(mutant);
    bool found = false;
    for (uint64_t seed = 1; seed < 100 && !found; ++seed) found = !History(seed).Play().empty();
    PlantMutant("");
    EXPECT_TRUE(found) << mutant;
  }
}

TEST(PostingCacheTest, APassLoadsTermsThatNobodyHasSearchedFor) {
  uint64_t seed = 1;
  while (!History(seed).HasRoom()) ++seed;
  History history(seed);
  history.WriteAll();
  for (const char* const word : {"a", "d", "e", "f"}) history.SearchNow(word);
  history.ContinuePasses(UINT64_MAX);
  CoverCounts().clear();
  EXPECT_EQ(history.SearchNow("b c"), history.ExpectedNow("b c"));
  EXPECT_EQ(CoverCounts()["shard.postings_read"], 0u);
  EXPECT_EQ(CoverCounts()["shard.cached_term_loaded"], 0u);
}

TEST(PostingCacheTest, TermsOutliveTheJournal) {
  uint64_t seed = 1;
  while (!History(seed).HasRoom()) ++seed;
  History history(seed);
  ASSERT_EQ(history.Play(), "");
  for (int i = 0; i < 10; ++i) history.SearchNow("a c");
  history.Idle();
  CoverCounts().clear();
  EXPECT_EQ(history.SearchNow("a c"), history.ExpectedNow("a c"));
  EXPECT_EQ(CoverCounts()["shard.postings_read"], 0u);
  EXPECT_EQ(CoverCounts()["shard.cached_term_loaded"], 0u);
}

}  // namespace
}  // namespace graphdb::shard
