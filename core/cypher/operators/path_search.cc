// The operator of a path search. If one path to each end is wanted, it first tries the shortest
// walk of a lean graph, which nearly always is a match. Otherwise it lists matches in a full graph.
#include "core/cypher/operators/path_search.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/path_graph.h"
#include "core/cypher/operators/path_reader.h"
#include "core/cypher/operators/path_row.h"
#include "core/cypher/operators/trail_finder.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// The searches of so many rows share their first reads.
constexpr Threshold kSearchesTogether{"path-searches-together", 128};
constexpr size_t kSharedBytesDivisor = 8;

// Narrows the lengths from `least` to `most` to those that compare so with the value.
void NarrowLengths(Op op, const Datum& value, double* least, double* most) {
  if (!value.is_number() || std::isnan(value.number())) {
    *most = -1;
    return;
  }
  const double down = std::floor(value.number());
  const double up = std::ceil(value.number());
  if (op != Op::kLess && op != Op::kLessEqual) {
    *least = std::max(*least, op == Op::kGreater ? down + 1 : up);
  }
  if (op != Op::kGreater && op != Op::kGreaterEqual) {
    *most = std::min(*most, op == Op::kLess ? up - 1 : down);
  }
}

// The search for one input row.
class RowSearch {
 public:
  enum class Progress : uint8_t { kGoesOn, kMustRead, kDone };

  RowSearch(ExecutionContext& context, const PathSearchNode& plan, const Datum* row,
            PathBounds bounds, uint64_t count)
      : context_(context),
        plan_(plan),
        count_(count),
        row_(row),
        bounds_(std::move(bounds)),
        reader_(context, plan) {
    Restart();
  }

  void Restart() {
    const bool one = count_ == 1 && !plan_.selector.groups;
    graph_.emplace(context_, plan_, row_, bounds_,
                   one ? PathGraph::Keeps::kLean : PathGraph::Keeps::kFull);
  }
  PathGraph& graph() { return *graph_; }
  bool has_one_end() const { return plan_.first_only || plan_.joints.back().bound; }

  Progress progress() const {
    if (wanted_ > 0) return Progress::kGoesOn;
    if (next_target_ > 0 && (plan_.joints.back().bound || (plan_.first_only && has_rows_))) {
      return Progress::kDone;
    }
    if (next_target_ < graph_->targets()) return Progress::kGoesOn;
    return graph_->complete() ? Progress::kDone : Progress::kMustRead;
  }

  // Requires Progress::kGoesOn. It adds at most the rows that fit into a batch to `out`.
  Task<absl::Status> Step(Batch* out, MemoryCharge& charge) {
    return wanted_ > 0 ? ListMatches(out, charge) : BeginTarget(out, charge);
  }

 private:
  Task<absl::Status> BeginTarget(Batch* out, MemoryCharge& charge) {
    const uint32_t target = graph_->target(next_target_++);
    end_ = graph_->state(target).node;
    if (graph_->lean()) {
      Batch rows(plan_.width);
      size_t work = 1;
      GRAPHDB_CO_RETURN_IF_ERROR(TryShortestWalk(target, &rows, charge, &work));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
      if (plan_.check != 0) GRAPHDB_CO_RETURN_IF_ERROR(co_await reader_.Check(rows));
      if (!rows.empty()) {
        out->Add(rows.row(0));
        has_rows_ = true;
        co_return absl::OkStatus();
      }
      if (!full_.has_value())
        full_.emplace(context_, plan_, row_, bounds_, PathGraph::Keeps::kFull);
    }
    if (!finder_.has_value()) finder_.emplace(context_, reader_, full());
    finder_->Aim(end_, graph_->DistanceOf(target));
    wanted_ = count_;
    in_length_ = false;
    trials_ = 1;
    co_return absl::OkStatus();
  }

  absl::Status TryShortestWalk(uint32_t target, Batch* rows, MemoryCharge& charge, size_t* work) {
    std::vector<uint32_t> walk;
    bool matches = false;
    if (plan_.built.empty() && !plan_.two_sided && bounds_.exact) {
      if (!tree_.has_value()) tree_.emplace(context_, *graph_);
      GRAPHDB_ASSIGN_OR_RETURN(matches, tree_->IsTrail(target, work));
      matches = matches && graph_->DistanceOf(target) >= bounds_.least;
    } else {
      walk = graph_->ShortestWalk(target);
      matches = IsMatch(*graph_, walk);
      *work += walk.size();
    }
    return matches ? AddRow(*graph_, walk, rows, charge) : absl::OkStatus();
  }

  // The next few matches of the current target.
  Task<absl::Status> ListMatches(Batch* out, MemoryCharge& charge) {
    if (!in_length_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(in_length_, co_await finder_->NextLength());
      length_has_rows_ = false;
      if (!in_length_) wanted_ = 0;
    }
    const bool groups = plan_.selector.groups;
    const size_t room = context_.limits().batch_rows - out->rows();
    const uint64_t most = std::min<uint64_t>(room, groups ? trials_ : std::max(wanted_, trials_));
    trials_ = std::min<uint64_t>(2 * trials_, context_.limits().batch_rows);
    Batch rows(plan_.width);
    while (in_length_ && rows.rows() < most &&
           (rows.empty() || charge.bytes() <= context_.buffer_bytes())) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(in_length_, co_await finder_->NextMatch());
      if (!in_length_) break;
      const std::vector<uint32_t> walk = finder_->walk();
      GRAPHDB_CO_RETURN_IF_ERROR(AddRow(full(), walk, &rows, charge));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(walk.size()));
      // Without conditions, every match counts, and one more might be hard to find.
      if (!groups && plan_.check == 0 && rows.rows() == wanted_) break;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await reader_.Check(rows));
    for (size_t i = 0; i < rows.rows() && wanted_ > 0; ++i) {
      out->Add(rows.row(i));
      has_rows_ = length_has_rows_ = true;
      if (!groups) --wanted_;
    }
    if (groups && !in_length_ && length_has_rows_) --wanted_;
    co_return absl::OkStatus();
  }

  absl::Status AddRow(const PathGraph& from, const std::vector<uint32_t>& walk, Batch* rows,
                      MemoryCharge& charge) {
    Datum* const made = rows->Add(row_);
    const PathSearchNode::Joint& last = plan_.joints.back();
    if (!last.bound) made[last.slot] = Datum::Node(context_.NodeById(end_));
    if (plan_.built.empty()) return absl::OkStatus();
    FillPathRow(context_, from, walk, made);
    size_t bytes = 0;
    for (const int slot : plan_.built) bytes += made[slot].MemoryBytes();
    return charge.Add(bytes);
  }

  PathGraph& full() { return full_.has_value() ? *full_ : *graph_; }

  ExecutionContext& context_;
  const PathSearchNode& plan_;
  const uint64_t count_;  // of the selector
  const Datum* const row_;
  const PathBounds bounds_;
  PathReader reader_;
  std::optional<PathGraph> graph_;  // gives the targets
  std::optional<PathGraph> full_;   // if graph_ is lean and has not been enough
  std::optional<TreeTrails> tree_;
  std::optional<TrailFinder> finder_;
  size_t next_target_ = 0;
  bool has_rows_ = false;

  // Of the current target.
  ElementId end_;
  uint64_t wanted_ = 0;  // further paths, or lengths
  uint64_t trials_ = 1;  // the matches to test at once
  bool in_length_ = false;
  bool length_has_rows_ = false;
};

class PathSearch : public Operator {
 public:
  PathSearch(ExecutionContext& context, const PathSearchNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        reader_(context, plan),
        held_(context),
        charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->rows() < context_.limits().batch_rows) {
      if (out->empty()) charge_.Clear();
      if (charge_.bytes() > context_.buffer_bytes()) break;
      const std::optional<RowSearch::Progress> progress =
          searches_.empty() ? std::nullopt : std::optional(searches_.front().progress());
      if (progress == RowSearch::Progress::kDone) {
        searches_.pop_front();
      } else if (progress == RowSearch::Progress::kGoesOn) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await searches_.front().Step(out, charge_));
      } else if (!out->empty()) {
        break;  // rows that are ready go on before more are read
      } else if (progress.has_value()) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await reader_.Advance(searches_.front().graph()));
      } else if (next_row_ < rows_.rows()) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await BeginSearches());
      } else {
        next_row_ = 0;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
      }
    }
    co_return true;
  }

 private:
  // Unset if the row can have no match.
  absl::StatusOr<std::optional<PathBounds>> BoundsOf(Datum* row) {
    for (const PathSearchNode::Joint& joint : plan_.joints) {
      if (!joint.bound) continue;
      GRAPHDB_RETURN_IF_ERROR(CheckNodeOrNull(row[joint.slot]));
      if (row[joint.slot].is_null()) return std::nullopt;
    }
    if (!plan_.finds_cycles && row[plan_.joints.front().slot].node()->node.id ==
                                   row[plan_.joints.back().slot].node()->node.id) {
      return std::nullopt;
    }
    double least = 0;
    double most = kNoLength;
    for (const PathSearchNode::LengthTest& test : plan_.lengths) {
      GRAPHDB_ASSIGN_OR_RETURN(const Datum value, Evaluate(*test.value, row, context_.eval()));
      NarrowLengths(test.op, value, &least, &most);
    }
    if (least > most) return std::nullopt;
    return PathBounds::Of(plan_, static_cast<uint64_t>(least), static_cast<uint64_t>(most));
  }

  Task<absl::Status> BeginSearches() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t count,
                                CountOf(plan_.selector, *context_.eval().parameters));
    const size_t first = next_row_;
    next_row_ = std::min(rows_.rows(), first + kSearchesTogether());
    std::vector<std::optional<PathBounds>> bounds(next_row_ - first);
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await ForEachRow(context_, bounds.size(), [&](size_t i) -> absl::Status {
          GRAPHDB_ASSIGN_OR_RETURN(bounds[i], BoundsOf(rows_.row(first + i)));
          return absl::OkStatus();
        }));
    for (size_t i = 0; i < bounds.size(); ++i) {
      std::optional<PathBounds>& own = bounds[i];
      if (own.has_value()) {
        searches_.emplace_back(context_, plan_, rows_.row(first + i), *std::move(own), count);
      }
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(bounds.size()));
    if (searches_.size() > 1) GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadTogether());
    co_return absl::OkStatus();
  }

  // Advances the searches while they are small. One that outgrows its share begins again alone.
  Task<absl::Status> ReadTogether() {
    const size_t share = context_.buffer_bytes() / searches_.size();
    while (true) {
      std::vector<PathGraph*> graphs;
      for (RowSearch& search : searches_) {
        PathGraph& graph = search.graph();
        const bool has_enough = graph.lean() && search.has_one_end() && graph.targets() > 0;
        if (has_enough || graph.complete() || graph.bytes() > share / kSharedBytesDivisor) continue;
        graphs.push_back(&graph);
      }
      if (graphs.size() < 2) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await reader_.Advance(std::move(graphs), share));
    }
    for (RowSearch& search : searches_) {
      if (search.graph().bytes() > share) search.Restart();
    }
    co_return absl::OkStatus();
  }

  const PathSearchNode& plan_;
  const std::unique_ptr<Operator> input_;
  PathReader reader_;
  MemoryCharge held_;    // of rows_
  MemoryCharge charge_;  // of the paths that were built for the last batch
  Batch rows_;
  size_t next_row_ = 0;
  std::deque<RowSearch> searches_;
};

bool HoldsRelationships(const RelationshipPattern& hop, int slot) {
  const auto is_list = [slot](const RepeatedPattern::Variable& variable) {
    return !variable.is_node && variable.list_slot == slot;
  };
  return hop.slot == slot ||
         (hop.repeated != nullptr && std::ranges::any_of(hop.repeated->variables, is_list));
}

}  // namespace

absl::StatusOr<uint64_t> CountOf(const PathSelector& selector, const DatumMap& parameters) {
  if (selector.parameter.empty()) return selector.count;
  const auto given = parameters.find(selector.parameter);
  const bool is_integer = given != parameters.end() && given->second.is_integer();
  if (is_integer && given->second.integer() > 0) {
    return static_cast<uint64_t>(given->second.integer());
  }
  const std::string problem =
      absl::StrCat("the number of paths, $", selector.parameter, ", must be a positive integer");
  if (!is_integer) return RuntimeError("TypeError", "InvalidArgumentType", problem);
  return WithNeo4jCode(RuntimeError("ArgumentError", "NumberOutOfRange", problem),
                       "ClientError.General.InvalidArguments");
}

std::string DescribeCount(const PathSelector& selector) {
  return absl::StrCat(
      selector.parameter.empty() ? absl::StrCat(selector.count) : "$" + selector.parameter,
      selector.groups ? " groups" : "");
}

std::unique_ptr<Operator> PathSearchNode::Open(ExecutionContext& context) const {
  return std::make_unique<PathSearch>(context, *this);
}

void PathSearchNode::DeclareReads(DemandWalk& walk, Demand& demand) {
  const Joint& last = joints.back();
  const bool is_unread =
      !demand.slots.contains(last.slot) && std::ranges::none_of(inner_slots, [&demand](int slot) {
        return demand.slots.contains(slot);
      });
  first_only = !walk.Counts(demand) && is_unread;
  if (first_only) selector = PathSelector();
  Demand numbered;
  numbered.Add(number_slot, Use::kFull);
  if (check != 0) walk.Walk(*children[check], numbered);
  walk.TakeArgument(argument, demand);
  built.clear();
  use = Use::kIdentity;
  for (const int slot : inner_slots) {
    const Use read = demand.Take(slot);
    if (read == Use::kNone) continue;
    built.insert(slot);
    const auto holds = [slot](const Leg& leg) { return HoldsRelationships(*leg.hop, slot); };
    use = std::max({use, Use::kShape, std::ranges::any_of(legs, holds) ? read : Use::kShape});
  }
  for (const Leg& leg : legs) {
    Demand arcs = numbered;
    arcs.AddAll({leg.entry_slot, leg.exit_slot}, Use::kShape);
    arcs.AddAll(leg.relationship_slots, use);
    walk.Walk(*children[leg.forward], arcs);
    if (leg.backward != 0) walk.Walk(*children[leg.backward], arcs);
  }
  for (const Joint& joint : joints) {
    if (joint.test != 0) walk.Walk(*children[joint.test], numbered);
  }
  walk.TakeArgument(argument, demand);
  for (const int slot : inner_slots) demand.Take(slot);
  for (const int slot : scratch_slots) demand.Take(slot);
  if (!last.bound) demand.Take(last.slot);
  for (const Joint& joint : joints) demand.Add(joint.bound ? joint.slot : kNoSlot, Use::kShape);
  for (const LengthTest& test : lengths) walk.Read(test.value, demand);
  demand.AddAll(unlike, Use::kIdentity);
}

std::string PathSearchNode::Describe() const {
  return absl::StrCat("PathSearch ", DescribeCount(selector), two_sided ? " from both ends" : "",
                      check != 0 ? " by increasing length" : "");
}

}  // namespace graphdb::cypher
