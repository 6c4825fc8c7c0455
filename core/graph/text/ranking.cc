#include "core/graph/text/ranking.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/text/bm25.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a query is limited.
namespace graphdb::text {
namespace {

using Hits = std::vector<Hit>;  // ascending by id

struct Occurrences {
  uint64_t id = 0;
  absl::string_view bytes;
};
struct List {
  std::vector<Occurrences> postings;  // ascending by id
  size_t elements = 0;                // that have the term, also in other parts of the graph
};

// Returns the number of terms in the field.
uint64_t Decode(absl::string_view bytes, std::vector<int64_t>* positions) {
  positions->clear();
  ByteReader in(bytes);
  uint64_t length = 0;
  in.Varint64(&length);
  for (uint64_t position = 0, step = 0; !in.empty() && in.Varint64(&step);) {
    positions->push_back(static_cast<int64_t>((position += step) & (INT64_MAX >> 1)));
  }
  return length;
}

// Adds up the scores of each id, in the order in which they were listed.
void SumById(Hits* hits) {
  const auto by_id = [](const Hit& a, const Hit& b) { return a.id < b.id; };
  if (!absl::c_is_sorted(*hits, by_id)) absl::c_stable_sort(*hits, by_id);
  size_t kept = 0;
  for (const Hit& hit : *hits) {
    if (kept > 0 && (*hits)[kept - 1].id == hit.id) {
      (*hits)[kept - 1].score += hit.score;
    } else {
      (*hits)[kept++] = hit;
    }
  }
  hits->resize(kept);
}

// Which ids a merge keeps.
struct Keep {
  bool only_left;
  bool both;
  bool only_right;
};

Hits Merge(const Hits& left, const Hits& right, Keep keep) {
  Hits merged;
  auto other = right.begin();
  for (const Hit& hit : left) {
    for (; other != right.end() && other->id < hit.id; ++other) {
      if (keep.only_right) merged.push_back(*other);
    }
    const bool both = other != right.end() && other->id == hit.id;
    if (both ? keep.both : keep.only_left)
      merged.push_back({hit.id, hit.score + (both ? other->score : 0)});
    if (both) ++other;
  }
  if (keep.only_right) merged.insert(merged.end(), other, right.end());
  return merged;
}

// Counts the places at which the words of a phrase occur together in one field.
class PhraseMatcher {
 public:
  explicit PhraseMatcher(const Clause& phrase)
      : phrase_(phrase), positions_(phrase.words.size()), same_as_(phrase.words.size(), SIZE_MAX) {
    std::map<absl::string_view, size_t> last;
    for (size_t i = 0; i < phrase.words.size(); ++i) {
      const auto [earlier, is_first] = last.try_emplace(phrase.words[i].term, i);
      if (!is_first) same_as_[i] = std::exchange(earlier->second, i);
    }
  }

  std::vector<int64_t>* positions(size_t word) { return &positions_[word]; }

  // A match counts less the more moves it needs.
  double Frequency(uint64_t* steps) {
    if (positions_.size() == 1) return static_cast<double>(positions_[0].size());
    next_.assign(positions_.size(), 0);
    for (double frequency = 0;;) {
      *steps += positions_.size();
      size_t first = 0;
      int64_t last = INT64_MIN;
      for (size_t i = 0; i < positions_.size(); ++i) {
        // A word that is repeated needs another occurrence each time.
        if (same_as_[i] != SIZE_MAX) next_[i] = std::max(next_[i], next_[same_as_[i]] + 1);
        if (next_[i] >= positions_[i].size()) return frequency;
        if (StartBy(i) < StartBy(first)) first = i;
        last = std::max(last, StartBy(i));
      }
      const int64_t moves = last - StartBy(first);
      if (moves <= phrase_.slop) frequency += 1 / (1 + static_cast<double>(moves));
      ++next_[first];
    }
  }

 private:
  // Where the phrase would begin, judging by this word.
  int64_t StartBy(size_t word) const {
    return positions_[word][next_[word]] - phrase_.words[word].position;
  }

  const Clause& phrase_;
  std::vector<std::vector<int64_t>> positions_;
  std::vector<size_t> same_as_;  // the previous word with the same term
  std::vector<size_t> next_;
};

class Ranker {
 public:
  Ranker(const Query& query, uint64_t steps_max, const CountSteps& count)
      : query_(query), steps_max_(steps_max), count_(count) {}

  absl::Status Load(absl::Span<const Postings> parts, const TermCounts& counts) {
    totals_.resize(2 * graph::kIndexPropertiesMax);
    auto list = lists_.end();
    for (const Postings& part : parts) {
      if (count_) GRAPHDB_RETURN_IF_ERROR(count_(part.packed.size() / sizeof(Occurrences)));
      AddTotals(part.totals, 1, &totals_);
      GRAPHDB_RETURN_IF_ERROR(part.ForEach([&](const Posting& posting) {
        if (list == lists_.end() || list->first != posting.key) {
          list = lists_.try_emplace(posting.key).first;
        }
        list->second.postings.push_back({posting.id, posting.occurrences});
      }));
    }
    for (auto& [key, one] : lists_) {
      if (count_) GRAPHDB_RETURN_IF_ERROR(count_(one.postings.size()));
      one.elements = one.postings.size();
      absl::c_sort(one.postings,
                   [](const Occurrences& a, const Occurrences& b) { return a.id < b.id; });
    }
    for (const auto& [key, elements] : counts) lists_[key].elements = elements;
    return absl::OkStatus();
  }

  absl::StatusOr<Hits> Evaluate(const Clause& clause) {
    GRAPHDB_ASSIGN_OR_RETURN(
        Hits hits, clause.kind == Clause::Kind::kGroup ? OfGroup(clause) : OfLeaf(clause));
    for (Hit& hit : hits) hit.score *= clause.boost;
    steps_ += hits.size();
    if (MayGoOn()) return hits;
    GRAPHDB_RETURN_IF_ERROR(stopped_);
    return absl::ResourceExhaustedError(absl::StrCat("limit fulltext.steps_max (", steps_max_,
                                                     ") is exceeded; use fewer or rarer terms"));
  }

 private:
  bool MayGoOn() {
    if (count_ && stopped_.ok()) stopped_ = count_(steps_ - std::exchange(counted_, steps_));
    return stopped_.ok() && steps_ <= steps_max_;
  }

  // With a required clause, the optional ones only add to the score.
  absl::StatusOr<Hits> OfGroup(const Clause& group) {
    Hits hits;
    bool required = false;
    for (const auto occur :
         {Clause::Occur::kMust, Clause::Occur::kShould, Clause::Occur::kMustNot}) {
      for (const Clause& clause : group.clauses) {
        if (clause.occur != occur) continue;
        GRAPHDB_ASSIGN_OR_RETURN(const Hits more, Evaluate(clause));
        const bool must = occur == Clause::Occur::kMust;
        const bool excludes = occur == Clause::Occur::kMustNot;
        steps_ += hits.size();
        hits = Merge(hits, more, {!must, !excludes, !required && !excludes});
        required = required || must;
      }
    }
    return hits;
  }

  absl::StatusOr<Hits> OfLeaf(const Clause& clause) {
    Hits hits;
    if (clause.kind == Clause::Kind::kPhrase) {
      for (uint32_t field = 0; field < graph::kIndexPropertiesMax; ++field) {
        if ((clause.fields >> field & 1) != 0) AddPhrase(clause, field, &hits);
      }
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(const TermTest test, TermTest::Of(query_.patterns[clause.pattern]));
      for (uint32_t field = 0; field < graph::kIndexPropertiesMax; ++field) {
        if ((test.pattern().fields >> field & 1) != 0) AddPattern(clause, test, field, &hits);
      }
    }
    SumById(&hits);
    return hits;
  }

  void AddPhrase(const Clause& phrase, uint32_t field, Hits* hits) {
    std::vector<absl::Span<const Occurrences>> lists;
    double rarity = 0;
    for (const Clause::Word& word : phrase.words) {
      const auto list = lists_.find(TermKey(field, word.term));
      if (list == lists_.end()) return;
      lists.emplace_back(list->second.postings);
      rarity += Rarity(totals_, field, list->second.elements);
      steps_ += list->second.postings.size();
    }
    const double mean_length = MeanLength(totals_, field);
    PhraseMatcher matcher(phrase);
    const absl::Span<const Occurrences> candidates = lists[0];
    for (const Occurrences& candidate : candidates) {
      if (!MayGoOn()) return;
      const auto reaches = [&candidate](absl::Span<const Occurrences>& list) {
        while (!list.empty() && list[0].id < candidate.id) list.remove_prefix(1);
        return !list.empty() && list[0].id == candidate.id;
      };
      if (!std::all_of(lists.begin(), lists.end(), reaches)) continue;
      uint64_t length = 0;
      for (size_t i = 0; i < lists.size(); ++i) {
        length = Decode(lists[i][0].bytes, matcher.positions(i));
        steps_ += lists[i][0].bytes.size();
      }
      const double frequency = matcher.Frequency(&steps_);
      if (frequency > 0)
        hits->push_back({candidate.id, rarity * Saturated(frequency, length, mean_length)});
    }
  }

  // All similar terms count as rare as the most common one, or a misspelling would rank first.
  void AddPattern(const Clause& clause, const TermTest& test, uint32_t field, Hits* hits) {
    const graph::IndexRange keys = test.pattern().KeysOf(field);
    std::vector<std::pair<const List*, double>> terms;
    size_t most = 0;
    for (auto it = lists_.lower_bound(keys.begin); it != lists_.end() && it->first < keys.end;
         ++it) {
      steps_ += it->first.size();
      if (!MayGoOn()) return;
      const std::optional<double> weight = test.Weigh(it->first);
      if (!weight.has_value()) continue;
      terms.emplace_back(&it->second, *weight);
      most = std::max(most, it->second.elements);
      steps_ += it->second.postings.size();
    }
    const double rarity = Rarity(totals_, field, most);
    const double mean_length = MeanLength(totals_, field);
    Hits found;
    std::vector<int64_t> positions;
    for (const auto& [list, weight] : terms) {
      for (const Occurrences& one : list->postings) {
        found.push_back({one.id, 1});
        if (clause.kind == Clause::Kind::kConstant) continue;
        const uint64_t length = Decode(one.bytes, &positions);
        found.back().score =
            weight * rarity * Saturated(static_cast<double>(positions.size()), length, mean_length);
      }
    }
    SumById(&found);
    for (const Hit& hit : found) {
      hits->push_back({hit.id, clause.kind == Clause::Kind::kConstant ? 1 : hit.score});
    }
  }

  const Query& query_;
  const uint64_t steps_max_;
  const CountSteps& count_;
  uint64_t steps_ = 0;
  uint64_t counted_ = 0;  // the steps that count_ knows of
  absl::Status stopped_;
  Totals totals_;
  std::map<absl::string_view, List> lists_;  // by term key
};

}  // namespace

absl::StatusOr<std::vector<Hit>> Rank(const Query& query, const std::vector<Postings>& parts,
                                      uint64_t steps_max, const CountSteps& count) {
  Ranker ranker(query, steps_max, count);
  GRAPHDB_RETURN_IF_ERROR(ranker.Load(parts, {}));
  GRAPHDB_ASSIGN_OR_RETURN(Hits hits, ranker.Evaluate(query.root));
  absl::c_sort(hits, IsBetter);
  return hits;
}

absl::StatusOr<std::vector<Hit>> RankPart(const Query& query, const Postings& part,
                                          const TermCounts& counts, size_t best,
                                          uint64_t steps_max) {
  const CountSteps uncounted;
  Ranker ranker(query, steps_max, uncounted);
  GRAPHDB_RETURN_IF_ERROR(ranker.Load({&part, 1}, counts));
  GRAPHDB_ASSIGN_OR_RETURN(const Hits hits, ranker.Evaluate(query.root));
  Hits first(std::min(best, hits.size()));
  std::partial_sort_copy(hits.begin(), hits.end(), first.begin(), first.end(), IsBetter);
  return first;
}

}  // namespace graphdb::text
// NOLINTEND(misc-no-recursion)
