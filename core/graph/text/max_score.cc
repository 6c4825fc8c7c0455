#include "core/graph/text/max_score.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/graph/text/bm25.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a query is limited.
namespace graphdb::text {
namespace {

constexpr uint64_t kNoMoreIds = UINT64_MAX;
// Bounds are rounded differently from scores. These margins exceed that error by far, also where
// tiny boosts underflow.
constexpr double kRelativeMargin = 1e-9;
constexpr double kAbsoluteMargin = 1e-100;

// Moves forward over the list of one term.
class TermCursor {
 public:
  TermCursor(const PackedList& list, double rarity, double mean_length)
      : list_(list),
        block_(list.blocks().data()),
        end_(block_ + list.blocks().size()),
        rarity_(rarity),
        mean_length_(mean_length),
        per_length_(kSaturation * kLengthWeight / mean_length),
        id_(block_->first_id()) {}

  // Call it for each clause that has the term, with the product of the boosts that apply.
  void AddBoost(double boost) {
    weight_ += boost * rarity_;
    bound_ = BoundOf(list_.peak());
  }

  size_t size() const { return list_.size(); }
  uint64_t id() const { return id_; }
  double bound() const { return bound_; }
  double BlockBound() const { return block_ == end_ ? 0 : BoundOf(block_->peak()); }

  // What the current posting adds to the score at most, but for rounding.
  double Estimate() const {
    const Frequency one = (*block_)[index_];
    return weight_ * one.count / (one.count + kFixedPart + per_length_ * one.length);
  }
  double Score() const {
    const Frequency one = (*block_)[index_];
    return rarity_ * Saturated(one.count, one.length, mean_length_);
  }

  // Moves to the next posting, and past the blocks whose bound is below `needed`.
  void Next(double needed) {
    if (++index_ == block_->size()) {
      index_ = 0;
      for (++block_; block_ != end_ && BlockBound() < needed; ++block_) {
        GRAPHDB_COVER("text.block_skipped");
      }
    }
    id_ = block_ == end_ ? kNoMoreIds : block_->IdAt(index_);
  }

  // Moves to the only block that can have `id`, without reading it. Then id() is outdated, and
  // below `id`, until the next call of SeekInBlock.
  void SeekBlock(uint64_t id) {
    if (id_ >= id || block_->last_id() >= id) return;
    index_ = 0;
    size_t step = 1;
    for (; step < static_cast<size_t>(end_ - block_) && block_[step].last_id() < id; step *= 2) {
      block_ += step;
    }
    const PackedBlock* const last = block_ + std::min(step, static_cast<size_t>(end_ - block_));
    block_ = std::ranges::lower_bound(block_ + 1, last, id, {}, &PackedBlock::last_id);
    if (block_ == end_) id_ = kNoMoreIds;
  }
  void SeekInBlock(uint64_t id) {
    if (id_ >= id) return;
    index_ = block_->Find(id, index_);
    id_ = block_->IdAt(index_);
  }

  bool leads = false;  // every match is in the list of a term that leads

 private:
  static constexpr double kFixedPart = kSaturation * (1 - kLengthWeight);

  double BoundOf(const Peak& peak) const {
    return weight_ / (1 + kFixedPart / peak.count_max + per_length_ * peak.spacing_min);
  }

  const PackedList& list_;
  const PackedBlock* block_;
  const PackedBlock* const end_;
  const double rarity_;
  const double mean_length_;
  const double per_length_;
  double weight_ = 0;
  double bound_ = 0;
  size_t index_ = 0;
  uint64_t id_;
};

// A clause whose terms have been looked up.
struct BoundClause {
  // The score of an element that no cursor is behind, computed in the order of Rank.
  std::optional<double> Score(uint64_t id) const {
    double score = 0;
    bool matches = false;
    for (const TermCursor* const term : fields) {
      if (term->id() != id) continue;
      score += term->Score();
      matches = true;
    }
    for (const BoundClause& clause : clauses) {
      const std::optional<double> more = clause.Score(id);
      if (clause.occur == (more.has_value() ? Clause::Occur::kMustNot : Clause::Occur::kMust)) {
        return std::nullopt;
      }
      score += more.value_or(0);
      matches = matches || more.has_value();
    }
    return matches ? std::optional(score * boost) : std::nullopt;
  }

  // Terms of which every match has one, with as few postings as possible.
  std::vector<TermCursor*> Leaders() const {
    const auto postings = [](const std::vector<TermCursor*>& terms) {
      size_t sum = 0;
      for (const TermCursor* const term : terms) sum += term->size();
      return sum;
    };
    std::vector<TermCursor*> leaders = fields;
    bool required = false;
    for (const BoundClause& clause : clauses) {
      if (clause.occur == Clause::Occur::kMust) {
        std::vector<TermCursor*> own = clause.Leaders();
        if (!required || postings(own) < postings(leaders)) leaders = std::move(own);
        required = true;
      } else if (clause.occur == Clause::Occur::kShould && !required) {
        for (TermCursor* const term : clause.Leaders()) leaders.push_back(term);
      }
    }
    return leaders;
  }

  Clause::Occur occur = Clause::Occur::kShould;
  double boost = 1;
  std::vector<TermCursor*> fields = {};   // of a term
  std::vector<BoundClause> clauses = {};  // of a group: required, optional, and then excluded
};

class MaxScore {
 public:
  MaxScore(const CountedLists& lists, const Totals& totals, size_t best) : best_max_(best) {
    for (const auto& [key, one] : lists) {
      if (one.list->size() == 0) continue;
      const size_t field = static_cast<uint8_t>(key[0]);
      by_key_.try_emplace(key, *one.list, Rarity(totals, field, one.elements),
                          MeanLength(totals, field));
    }
  }

  std::optional<std::vector<Hit>> Run(const Query& query, uint64_t steps_max) && {
    const BoundClause root = Bind(query.root, 1);
    OrderTerms(root);
    for (uint64_t id = NextCandidate(); id != kNoMoreIds; id = NextCandidate()) {
      steps_ += terms_.size() - first_walked_;
      if (steps_ > steps_max) return std::nullopt;
      if (MayWin(id)) {
        steps_ += clauses_;
        const std::optional<double> score = root.Score(id);
        if (score.has_value()) Offer({id, *score});
      }
      for (size_t i = first_walked_; i < terms_.size(); ++i) {
        TermCursor& term = *terms_[i];
        if (term.id() != id) continue;
        const double others = bounds_before_.back() - term.bound();
        term.Next(GRAPHDB_MUTANT("rule-X9.bounds-of-other-terms") ? needed_ : needed_ - others);
      }
    }
    std::ranges::sort(best_, IsBetter);
    return std::move(best_);
  }

 private:
  // `boost` is the product of those around the clause, or 0 if it is excluded.
  BoundClause Bind(const Clause& clause, double boost) {
    ++clauses_;
    boost *= clause.occur == Clause::Occur::kMustNot ? 0 : clause.boost;
    BoundClause bound{clause.occur, clause.boost};
    for (uint32_t field = 0; field < graph::kIndexPropertiesMax; ++field) {
      if (clause.kind != Clause::Kind::kPhrase || (clause.fields >> field & 1) == 0) continue;
      const auto term = by_key_.find(TermKey(field, clause.words[0].term));
      if (term == by_key_.end()) continue;
      term->second.AddBoost(boost);
      bound.fields.push_back(&term->second);
    }
    for (const auto occur :
         {Clause::Occur::kMust, Clause::Occur::kShould, Clause::Occur::kMustNot}) {
      for (const Clause& inner : clause.clauses) {
        if (inner.occur == occur) bound.clauses.push_back(Bind(inner, boost));
      }
    }
    return bound;
  }

  void OrderTerms(const BoundClause& root) {
    for (TermCursor* const term : root.Leaders()) term->leads = true;
    for (auto& [key, term] : by_key_) terms_.push_back(&term);
    std::ranges::stable_sort(
        terms_, {}, [](const TermCursor* term) { return std::pair(term->leads, term->bound()); });
    for (const TermCursor* const term : terms_) {
      bounds_before_.push_back(bounds_before_.back() + term->bound());
      if (!term->leads) ++first_walked_;
    }
  }

  uint64_t NextCandidate() const {
    uint64_t id = kNoMoreIds;
    for (size_t i = first_walked_; i < terms_.size(); ++i) id = std::min(id, terms_[i]->id());
    return id;
  }

  // If it returns true, no cursor is behind `id`.
  bool MayWin(uint64_t id) {
    double estimate = 0;
    for (size_t i = first_walked_; i < terms_.size(); ++i) {
      if (terms_[i]->id() == id) estimate += terms_[i]->Estimate();
    }
    for (size_t i = first_walked_; i-- > 0; ++steps_) {
      TermCursor& term = *terms_[i];
      const double rest = GRAPHDB_MUTANT("rule-X9.bounds-of-probed-terms") ? 0 : bounds_before_[i];
      if (estimate + term.bound() + rest < needed_) return false;
      term.SeekBlock(id);
      if (term.id() > id) continue;
      if (estimate + term.BlockBound() + rest < needed_) return false;
      term.SeekInBlock(id);
      if (term.id() == id) estimate += term.Estimate();
    }
    return estimate >= needed_;
  }

  void Offer(const Hit& hit) {
    GRAPHDB_CHECK_SIM(hit.score <= bounds_before_.back() + Margin());
    best_.push_back(hit);
    std::ranges::push_heap(best_, IsBetter);
    if (best_.size() > best_max_) {
      std::ranges::pop_heap(best_, IsBetter);
      best_.pop_back();
    }
    if (best_.size() < best_max_) return;
    needed_ = best_.front().score - Margin();
    while (first_walked_ < terms_.size() && bounds_before_[first_walked_ + 1] < needed_) {
      GRAPHDB_COVER("text.term_only_probed");
      ++first_walked_;
    }
  }

  double Margin() const { return bounds_before_.back() * kRelativeMargin + kAbsoluteMargin; }

  const size_t best_max_;
  std::map<absl::string_view, TermCursor> by_key_;
  std::vector<TermCursor*> terms_;
  std::vector<double> bounds_before_ = {0};  // the sum for the terms before each index
  // The terms before this index cannot make a winner by themselves, so they are only probed.
  size_t first_walked_ = 0;
  std::vector<Hit> best_;  // a heap, whose front is the worst
  // An element whose bound is lower cannot be among the best.
  double needed_ = -std::numeric_limits<double>::infinity();
  uint64_t clauses_ = 0;
  uint64_t steps_ = 0;
};

}  // namespace

bool HasOnlySingleTerms(const Clause& clause) {
  if (clause.kind == Clause::Kind::kPhrase) return clause.words.size() == 1;
  return clause.kind == Clause::Kind::kGroup &&
         std::ranges::all_of(clause.clauses, HasOnlySingleTerms);
}

std::optional<std::vector<Hit>> BestOfLists(const Query& query, const CountedLists& lists,
                                            Totals totals, size_t best, uint64_t steps_max) {
  GRAPHDB_CHECK_SIM(HasOnlySingleTerms(query.root));
  if (best == 0) return std::vector<Hit>();
  totals.resize(2 * graph::kIndexPropertiesMax);
  // The bounds hold only if no term lowers a score.
  for (const auto& [key, one] : lists) {
    const size_t field = static_cast<uint8_t>(key[0]);
    GRAPHDB_CHECK_LT(field, graph::kIndexPropertiesMax);
    const bool is_sound = totals[2 * field] > 0 && totals[2 * field + 1] > 0 &&
                          one.elements <= static_cast<uint64_t>(totals[2 * field]);
    if (one.list->size() > 0 && !is_sound) return std::nullopt;
  }
  return MaxScore(lists, totals, best).Run(query, steps_max);
}

}  // namespace graphdb::text
// NOLINTEND(misc-no-recursion)
