// Dijkstra's algorithm finds the first path. As in Yen's algorithm, each further one is the
// cheapest of those that leave an earlier one at some node.
#include "core/cypher/library/cheapest_paths.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/neighbors.h"

namespace graphdb::cypher::library {
namespace {

// Dijkstra's algorithm reads the relationships of this many of the nearest nodes at once.
constexpr Threshold kNodesReadAhead{"dijkstra-read-nodes", 128};

RelationshipId RelationshipIdOf(const Neighbors::Step& step) {
  return step.relationship.relationship()->relationship.id;
}

class CheapestPathStream final : public ProcedureCall::Stream {
 public:
  explicit CheapestPathStream(ProcedureCall& call)
      : call_(call), neighbors_(call, RelationshipFilter(call[2].string())) {}

  txn::AsyncOr<bool> Advance() override {
    if (call_[5].integer() < 1) co_return false;
    if (given_ == 0) {
      branches_.assign(1, {Branch::kNone, 0, {Datum(), call_[0], Datum()}});
      costs_.assign(1, 0);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Search(0));
    }
    for (size_t at = last_; given_ > 0 && branches_[at].before != Branch::kNone;) {
      const size_t step = std::exchange(at, branches_[at].before);
      // The nodes before the one at which the path has left another have been tried.
      if (!taken_[at].insert(RelationshipIdOf(branches_[step].step)).second) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Search(at));
    }
    if (candidates_.empty()) co_return false;
    last_ = candidates_.extract(candidates_.begin()).value().second;
    GRAPHDB_CO_RETURN_IF_ERROR(
        call_.Yield({PathOf(branches_, last_), Datum::Float(costs_[last_])}));
    co_return ++given_ < call_[5].integer();
  }

 private:
  using Entry = std::pair<double, size_t>;  // a cost and a branch

  // Adds the cheapest new path that begins with `root` to the candidates.
  Task<absl::Status> Search(size_t root) {
    const size_t kept = branches_.size();
    best_.clear();
    for (size_t at = root; at != Branch::kNone; at = branches_[at].before) {
      best_[Neighbors::IdOf(branches_[at].step.node)] = {costs_[at], at};
    }
    queue_ = {Entry(costs_[root], root)};
    while (!queue_.empty()) {
      const Entry nearest = *queue_.begin();
      const Datum node = branches_[nearest.second].step.node;
      if (Neighbors::IdOf(node) == Neighbors::IdOf(call_[1])) break;
      if (!neighbors_.Has(node)) GRAPHDB_CO_RETURN_IF_ERROR(co_await neighbors_.Read(Nearest()));
      queue_.erase(queue_.begin());
      for (const Neighbors::Step& step : neighbors_.Of(node)) {
        if (nearest.second == root && taken_[root].contains(RelationshipIdOf(step))) continue;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const double weight, WeightOf(step.relationship));
        GRAPHDB_CO_RETURN_IF_ERROR(Offer(nearest.first + weight, {nearest.second, 0, step}));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await call_.Work(1 + neighbors_.Of(node).size()));
    }
    KeepFound(root, kept);
    co_return absl::OkStatus();
  }

  // Drops the branches from `kept` on, except those of the path that the search has found.
  void KeepFound(size_t root, size_t kept) {
    std::vector<size_t> path;
    const size_t found = queue_.empty() ? root : queue_.begin()->second;
    for (size_t at = found; at != root; at = branches_[at].before) path.push_back(at);
    size_t last = root;
    for (; !path.empty(); path.pop_back()) {
      branches_[kept] = {last, 0, branches_[path.back()].step};
      costs_[kept] = costs_[path.back()];
      last = kept++;
    }
    branches_.resize(kept);
    costs_.resize(kept);
    if (!queue_.empty()) candidates_.emplace(costs_[last], last);
  }

  DatumList Nearest() const {
    DatumList nodes;
    for (auto it = queue_.begin(); it != queue_.end() && nodes.size() < kNodesReadAhead(); ++it) {
      nodes.push_back(branches_[it->second].step.node);
    }
    return nodes;
  }

  absl::StatusOr<double> WeightOf(const Datum& relationship) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum stored,
                             PropertyOf(relationship, call_[3].string(), call_.eval()));
    const Datum& weight = stored.is_null() ? call_[4] : stored;
    if (weight.is_number() && weight.number() >= 0) return weight.number();
    return InvalidArgument(call_.name(),
                           absl::StrCat("the weight '", call_[3].string(), "' of relationship ",
                                        relationship.relationship()->relationship.id.value(),
                                        " is missing, negative or not a number"));
  }

  absl::Status Offer(double cost, Branch branch) {
    const Entry entry(cost, branches_.size());
    const auto [best, first] = best_.try_emplace(Neighbors::IdOf(branch.step.node), entry);
    if (!first && best->second.first <= cost) return absl::OkStatus();
    queue_.erase(std::exchange(best->second, entry));
    queue_.insert(entry);
    branches_.push_back(std::move(branch));
    costs_.push_back(cost);
    if (branches_.size() <= held_) return absl::OkStatus();
    held_ = branches_.size();
    return call_.Hold(3 * sizeof(Branch));
  }

  ProcedureCall& call_;
  Neighbors neighbors_;
  std::vector<Branch> branches_;
  std::vector<double> costs_;  // beside branches_
  size_t held_ = 0;            // branches that have been accounted for
  // The relationships by which the paths that have been given leave a branch.
  std::map<size_t, std::set<RelationshipId>> taken_;
  std::set<Entry> candidates_;
  size_t last_ = 0;
  int64_t given_ = 0;
  // Of one search.
  std::map<ElementId, Entry> best_;
  std::set<Entry> queue_;
};

}  // namespace

std::unique_ptr<ProcedureCall::Stream> CheapestPaths(ProcedureCall& call) {
  return std::make_unique<CheapestPathStream>(call);
}

}  // namespace graphdb::cypher::library
