#include "sim/workload/phantom_replay.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim {
namespace {

constexpr size_t kOrdersMax = 500;

using Steps = std::vector<const PhantomStep*>;

// The state after one possible order of the steps so far.
struct Order {
  std::set<size_t> placed;  // indexes of the steps without a timestamp
  PhantomGraph graph;

  friend auto operator<=>(const Order&, const Order&) = default;
};

// Adds the orders in which further steps without a timestamp come next. Only a step that began
// by `deadline` can. Returns false if there are too many.
bool PlaceUntimed(const Steps& untimed, Duration deadline, std::set<Order>* orders) {
  std::vector<const Order*> open;
  for (const Order& order : *orders) open.push_back(&order);
  while (!open.empty() && orders->size() <= kOrdersMax) {
    const Order& order = *open.back();
    open.pop_back();
    for (size_t i = 0; i < untimed.size(); ++i) {
      if (order.placed.contains(i) || untimed[i]->invoked > deadline) continue;
      Order next = order;
      next.placed.insert(i);
      if (OfLastStatement(untimed[i]->statement.run(&next.graph)) != untimed[i]->seen) continue;
      const auto [added, fresh] = orders->insert(std::move(next));
      if (fresh) open.push_back(&*added);
    }
  }
  return open.empty();
}

std::string Describe(const PhantomStep& step) {
  return absl::StrCat(OpName(step.client, step.invoked),
                      step.statement.write ? " (write" : " (read", " at timestamp ",
                      step.at->value(), ")");
}

// Names the last earlier write that changes what the failed step sees, if there is one.
std::string LastInfluence(const Steps& timed, size_t failed) {
  PhantomGraph graph = PhantomStatements::InitialGraph();
  const auto would_see = [&] {
    PhantomGraph scratch = graph;
    return timed[failed]->statement.run(&scratch);
  };
  std::string text;
  Seen before = would_see();
  for (size_t i = 0; i < failed; ++i) {
    if (!timed[i]->statement.write) continue;
    timed[i]->statement.run(&graph);
    if (std::exchange(before, would_see()) != timed[failed]->seen) continue;
    text = absl::StrCat("\n    that answer was right until ", Describe(*timed[i]), ": ",
                        timed[i]->statement.Text());
  }
  return text;
}

std::string SeenText(const Seen& seen) {
  return absl::StrJoin(absl::StrSplit(absl::StrJoin(seen, " "), absl::StrCat(kNextStatement)), "|");
}

Violation Wrong(const Steps& timed, size_t failed, const Seen& expected) {
  const PhantomStep& step = *timed[failed];
  return {"phantoms",
          absl::StrCat(Describe(step), " saw [", SeenText(step.seen),
                       "], but run alone at that timestamp it sees [", SeenText(expected),
                       "]\n    statement: ", step.statement.Text(), LastInfluence(timed, failed)),
          WithValues("[" + SeenText(expected) + "]", "[" + SeenText(step.seen) + "]")};
}

}  // namespace

PhantomReplay ReplayPhantoms(const std::vector<PhantomStep>& steps) {
  Steps timed, untimed;
  for (const PhantomStep& step : steps) (step.at ? timed : untimed).push_back(&step);
  // A read sees the write with its own timestamp.
  std::stable_sort(timed.begin(), timed.end(), [](const PhantomStep* a, const PhantomStep* b) {
    return std::tuple(*a->at, !a->statement.write) < std::tuple(*b->at, !b->statement.write);
  });
  std::set<Order> orders = {{.placed = {}, .graph = PhantomStatements::InitialGraph()}};
  for (size_t i = 0; i < timed.size(); ++i) {
    const PhantomStep& step = *timed[i];
    if (!PlaceUntimed(untimed, step.completed, &orders)) return {.violation = {}, .gave_up = true};
    std::set<Order> consistent;
    Seen expected;
    while (!orders.empty()) {
      Order order = std::move(orders.extract(orders.begin()).value());
      expected = step.statement.run(&order.graph);
      if (expected == step.seen) consistent.insert(std::move(order));
    }
    if (consistent.empty()) return {.violation = Wrong(timed, i, expected)};
    orders = std::move(consistent);
  }
  return {};
}

}  // namespace graphdb::sim
