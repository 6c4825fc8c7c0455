// Partial orders are extended one step at a time. The search keeps the cheapest one for each set of
// nodes and hops, and the cheapest few of each size.
#include "core/cypher/cost/order.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/cost/cost_model.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kOrdersKept{"plan-orders", 24};  // of each size
constexpr Threshold kStartsComparedMax{"plan-starts", 32};
// The greedy order follows the text where estimates are equal, so another must be clearly cheaper.
constexpr double kClearlyCheaper = 0.99;

class OrderSearch {
 public:
  OrderSearch(const Pattern& pattern, const CostModel& costs) : pattern_(pattern), costs_(costs) {}

  PartialOrder Begin(const std::set<int>& bound, double rows) const {
    PartialOrder order;
    order.outer = &bound;
    for (const PatternNode& node : pattern_.nodes)
      order.reached.push_back(bound.contains(node.slot));
    order.walked.resize(pattern_.hops.size());
    order.met = order.walked;
    order.rows = rows;
    order.flows = {rows};
    if (!pattern_.keys_first || pattern_.hops.empty()) return order;
    for (size_t node = 0; node < pattern_.nodes.size(); ++node) {
      std::optional<Step> step =
          order.reached[node] ? std::nullopt : costs_.Start(order, node, false);
      if (step.has_value() && step->access.unique) Take(*std::move(step), order);
    }
    return order;
  }

  PartialOrder Greedy(PartialOrder order) const {
    for (std::vector<Step> steps; !(steps = Candidates(order)).empty();) {
      const auto rank = [](const Step& step) { return step.cost + step.flow; };
      Take(std::move(*std::ranges::min_element(steps, {}, rank)), order);
    }
    return order;
  }

  PartialOrder Best(PartialOrder empty, size_t* budget) const {
    PartialOrder best = Greedy(empty);
    double to_beat = best.rank() * kClearlyCheaper;
    OrdersBySize open;
    for (Offer(std::move(empty), open); !open.empty(); open.erase(open.begin())) {
      for (PartialOrder* order : Cheapest(open.begin()->second)) {
        if (*budget == 0) *order = Greedy(std::move(*order));
        std::vector<Step> steps = Candidates(*order);
        if (steps.empty() && order->rank() < to_beat) {
          best = *order;
          to_beat = best.rank();
        }
        if (*budget == 0) return best;
        *budget -= std::min(*budget, steps.size());
        for (Step& step : steps) {
          PartialOrder longer = *order;
          Take(std::move(step), longer);
          if (longer.cost < to_beat) Offer(std::move(longer), open);
        }
      }
    }
    return best;
  }

 private:
  using Progress = std::vector<bool>;  // the nodes that are reached, then the hops that are walked
  using Orders = std::map<Progress, PartialOrder>;
  using OrdersBySize = std::map<size_t, Orders>;

  static void Offer(PartialOrder order, OrdersBySize& open) {
    Progress progress = order.reached;
    progress.insert(progress.end(), order.walked.begin(), order.walked.end());
    Orders& orders = open[static_cast<size_t>(std::count(progress.begin(), progress.end(), true))];
    const auto known = orders.find(progress);
    if (known != orders.end() && known->second.rank() <= order.rank()) return;
    orders.insert_or_assign(std::move(progress), std::move(order));
  }

  static std::vector<PartialOrder*> Cheapest(Orders& all) {
    std::vector<PartialOrder*> orders;
    for (auto& [progress, order] : all) orders.push_back(&order);
    std::stable_sort(
        orders.begin(), orders.end(),
        [](const PartialOrder* a, const PartialOrder* b) { return a->rank() < b->rank(); });
    orders.resize(std::min(orders.size(), kOrdersKept()));
    return orders;
  }

  // The steps that may come next.
  std::vector<Step> Candidates(const PartialOrder& order) const {
    std::vector<Step> steps;
    const auto add = [&steps](std::optional<Step> step) {
      if (step.has_value()) steps.push_back(*std::move(step));
    };
    for (size_t i = 0; i < pattern_.hops.size(); ++i) {
      const PatternHop& hop = pattern_.hops[i];
      if (order.walked[i]) continue;
      if (!hop.relationship->variable_length && order.IsBound(hop.relationship->slot)) {
        return {order.Unchanged(Step::Kind::kEndpoints, i)};
      }
      if (!hop.known || !order.AreBound(hop.needs)) continue;
      if (order.reached[hop.left]) add(costs_.Hop(order, i, true));
      if (order.reached[hop.right]) add(costs_.Hop(order, i, false));
    }
    const bool beside = !steps.empty();
    size_t compared = 0;
    for (size_t node = 0; node < pattern_.nodes.size(); ++node) {
      if (order.reached[node]) continue;
      if (++compared > kStartsComparedMax() && pattern_.nodes[node].ids.empty()) continue;
      add(costs_.Start(order, node, beside));
    }
    for (size_t i = 0; i < std::min(pattern_.hops.size(), kStartsComparedMax()); ++i) {
      if (!order.walked[i] && !pattern_.hops[i].element.labels.empty())
        add(costs_.Seek(order, i, beside));
    }
    return steps;
  }

  // The ends of a relationship that has been sought are bound at once.
  void Take(Step step, PartialOrder& order) const {
    const bool seeks = step.kind == Step::Kind::kSeek;
    const size_t index = step.index;
    Append(std::move(step), order);
    if (seeks) Append(order.Unchanged(Step::Kind::kEndpoints, index), order);
  }

  void Append(Step step, PartialOrder& order) const {
    std::vector<int> slots;
    const auto reach = [&](size_t node) {
      order.reached[node] = true;
      slots.push_back(pattern_.nodes[node].slot);
    };
    if (step.kind == Step::Kind::kStart) {
      reach(step.index);
    } else {
      const PatternHop& hop = pattern_.hops[step.index];
      slots.push_back(hop.relationship->slot);
      if (step.kind != Step::Kind::kSeek) {
        order.walked[step.index] = true;
        reach(hop.left);
        reach(hop.right);
      }
    }
    if (step.meets.has_value()) order.met[*step.meets] = true;
    std::erase_if(slots, [&order](int slot) { return order.IsBound(slot); });
    for (const int slot : slots) order.bound_at[slot] = order.flows.size();
    costs_.Settle(order, slots, &step);
    step.made = std::min(step.made, kRowsMax);
    order.rows = std::min(step.rows, kRowsMax);
    step.rows = std::max(order.rows, 1.0);
    order.flows.push_back(std::min(step.flow, kRowsMax));
    order.cost += step.cost;
    order.steps.push_back(std::move(step));
  }

  const Pattern& pattern_;
  const CostModel& costs_;
};

}  // namespace

std::vector<Step> ChooseOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                              const Statistics& statistics, bool optimize, size_t* budget) {
  const std::unique_ptr<CostModel> costs =
      statistics.of_image() ? NewImageCosts(pattern, bound, statistics)
                            : NewShardCosts(pattern, bound, statistics, optimize);
  const OrderSearch search(pattern, *costs);
  const bool compares =
      optimize && IsSmall(pattern) && pattern.nodes.size() + pattern.hops.size() > 1;
  PartialOrder order = compares ? search.Best(search.Begin(bound, rows), budget)
                                : search.Greedy(search.Begin(bound, rows));
  const auto stuck = std::find(order.walked.begin(), order.walked.end(), false);
  if (stuck != order.walked.end()) {
    order.steps.emplace_back().index = static_cast<size_t>(stuck - order.walked.begin());
  }
  return std::move(order.steps);
}

}  // namespace graphdb::cypher
