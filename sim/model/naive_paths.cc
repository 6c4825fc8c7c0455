#include "sim/model/naive_paths.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace graphdb::sim {
namespace {

constexpr char kOneOf[] = "one of";

// By the pair of ends, and then by length.
using PathsByEnds = std::map<std::pair<int64_t, int64_t>, std::map<int64_t, NaiveList>>;

class TrailLister {
 public:
  TrailLister(const NaivePaths& paths, const NaiveGraph& graph)
      : paths_(paths), graph_(graph), taken_(paths.legs.size()) {}

  PathsByEnds List() {
    for (const auto& [k, node] : graph_.nodes()) {
      start_ = k;
      if (IsEnd(k) && Passes(paths_.every_node, k)) Repeat(0, 0, k);
    }
    return std::move(found_);
  }

 private:
  static bool Passes(NaivePaths::Except except, int64_t number) { return except != number % 4; }
  bool IsEnd(int64_t k) const { return graph_.node(k).labels.contains(paths_.label); }

  // NOLINTBEGIN(misc-no-recursion): a trail has at most the relationships of the window.
  void Repeat(size_t leg, uint64_t times, int64_t at) {
    if (leg == paths_.legs.size()) return Arrive(at);
    const NaivePaths::Leg& own = paths_.legs[leg];
    if (times >= own.least && Passes(own.end, at)) Repeat(leg + 1, 0, at);
    if (times < own.most) Step(leg, times, 0, at);
  }

  void Step(size_t leg, uint64_t times, size_t step, int64_t at) {
    const NaivePaths::Leg& own = paths_.legs[leg];
    std::vector<int64_t>& taken = taken_[leg];
    if (step == own.steps.size()) {
      if (!own.ascends || taken[taken.size() - step] < taken.back()) Repeat(leg, times + 1, at);
      return;
    }
    const NaivePaths::Step& wanted = own.steps[step];
    for (auto it = graph_.edges().lower_bound(paths_.first_e);
         it != graph_.edges().end() && it->first <= paths_.last_e; ++it) {
      const auto& [e, edge] = *it;
      if (!edge.properties.contains("e")) continue;  // `SET r = {}` has removed the number
      const bool out = edge.from == at && wanted.direction != Hop::Direction::kIn;
      const bool in = edge.to == at && wanted.direction != Hop::Direction::kOut;
      const int64_t next = out ? edge.to : edge.from;
      if ((!out && !in) || (!wanted.type.empty() && edge.type != wanted.type) ||
          !Passes(wanted.relationship, e) || !Passes(wanted.node, next) ||
          !Passes(paths_.every_node, next) || !used_.insert(e).second) {
        continue;
      }
      taken.push_back(e);
      Step(leg, times, step + 1, next);
      taken.pop_back();
      used_.erase(e);
    }
  }
  // NOLINTEND(misc-no-recursion)

  void Arrive(int64_t end) {
    const auto is_wanted = [this](int64_t e) { return e % 4 == paths_.some_relationship; };
    if (!IsEnd(end) || (paths_.closed && end != start_) || used_.size() < paths_.least_length ||
        (paths_.some_relationship && std::ranges::none_of(used_, is_wanted))) {
      return;
    }
    NaiveList legs;
    for (const std::vector<int64_t>& taken : taken_) {
      NaiveList numbers;
      for (const int64_t e : taken) numbers.push_back(NaiveValue::Of(e));
      legs.push_back(NaiveValue::List(std::move(numbers)));
    }
    const size_t length = paths_.asks == NaivePaths::Asks::kAny ? 0 : used_.size();
    found_[{start_, end}][static_cast<int64_t>(length)].push_back(
        NaiveValue::List(std::move(legs)));
  }

  const NaivePaths& paths_;
  const NaiveGraph& graph_;
  int64_t start_ = 0;
  std::vector<std::vector<int64_t>> taken_;  // by leg
  std::set<int64_t> used_;
  PathsByEnds found_;
};

}  // namespace

std::vector<std::vector<NaiveValue>> RowsOf(const NaivePaths& paths, const NaiveGraph& graph) {
  using Asks = NaivePaths::Asks;
  std::vector<std::vector<NaiveValue>> rows;
  std::set<int64_t> starts;
  for (const auto& [ends, by_length] : TrailLister(paths, graph).List()) {
    const NaiveValue start = NaiveValue::Of(ends.first);
    const NaiveValue end = NaiveValue::Of(ends.second);
    if (paths.asks == Asks::kStarts && starts.insert(ends.first).second) rows.push_back({start});
    if (paths.asks == Asks::kEnds) rows.push_back({start, end});
    uint64_t left = paths.asks == Asks::kStarts || paths.asks == Asks::kEnds ? 0 : paths.count;
    for (const auto& [length, all] : by_length) {
      if (left == 0) break;
      const bool whole = paths.asks == Asks::kGroups || all.size() <= left;
      const size_t chosen = whole ? all.size() : left;
      for (size_t i = 0; i < chosen; ++i) {
        rows.push_back({start, end, NaiveValue::Of(length),
                        whole ? all[i] : NaiveValue::Map({{kOneOf, NaiveValue::List(all)}})});
      }
      left -= paths.asks == Asks::kGroups ? 1 : chosen;
    }
  }
  return rows;
}

bool IsChoiceOf(const std::vector<std::vector<NaiveValue>>& model,
                const std::vector<std::vector<NaiveValue>>& rows) {
  const auto same = [](const NaiveValue& a, const NaiveValue& b) {
    return NaiveSameAnswer(a, b, /*loose=*/false);
  };
  const auto allows = [&same](const NaiveValue& wanted, const NaiveValue& given) {
    const NaiveMap* const choice = wanted.As<NaiveMap>();
    if (choice == nullptr) return same(wanted, given);
    return std::ranges::any_of(*choice->at(kOneOf).As<NaiveList>(),
                               [&](const NaiveValue& one) { return same(one, given); });
  };
  const auto row_allows = [&](const auto& a, const auto& b) {
    return std::ranges::equal(a, b, allows);
  };
  const auto same_row = [&](const auto& a, const auto& b) {
    return std::ranges::equal(a, b, same);
  };
  return std::ranges::equal(model, rows, row_allows) &&
         std::ranges::adjacent_find(rows, same_row) == rows.end();
}

}  // namespace graphdb::sim
