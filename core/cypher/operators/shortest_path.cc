// shortestPath and allShortestPaths: a breadth-first search from both ends. Conditions that this
// search cannot test need a PathSearchNode.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/image_path_search.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/trails.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kNoArc = SIZE_MAX;
constexpr size_t kArcBytes = 112;  // with its entries in the map and the frontier

// A relationship on a shortest path from the origin of a side. It leads from `from` to edge.other.
struct Arc {
  ElementId from;
  Edge edge;
  size_t next = kNoArc;  // another one to the same node
};

// The nodes that one end has reached, and how.
class Side {
 public:
  Side(Adjacency& adjacency, ElementId origin) : adjacency_(adjacency), frontier_(1, origin) {
    reached_.Insert(origin, Reached());
  }

  Adjacency& adjacency() { return adjacency_; }
  uint64_t depth() const { return depth_; }
  size_t frontier_size() const { return frontier_.size(); }
  bool Has(ElementId node) const { return reached_.Contains(node); }

  // Begins the next level, and returns the nodes to expand.
  std::vector<ElementId> Deepen() {
    ++depth_;
    return std::exchange(frontier_, {});
  }
  bool Wants(ElementId node, bool all) const {
    const Reached* known = reached_.Find(node);
    return known == nullptr || (all && known->depth == depth_);
  }
  // Returns whether its node is new.
  bool Add(Arc arc) {
    Reached& reached = reached_[arc.edge.other];
    const bool fresh = reached.arc == kNoArc;
    if (fresh) frontier_.push_back(arc.edge.other);
    reached.depth = depth_;
    arc.next = std::exchange(reached.arc, arcs_.size());
    arcs_.push_back(std::move(arc));
    return fresh;
  }

  // The paths from a node back to the origin, one at a time.
  void FirstPath(ElementId node) {
    path_.clear();
    Descend(node);
  }
  bool NextPath() {
    while (!path_.empty() && path_.back()->next == kNoArc) path_.pop_back();
    if (path_.empty()) return false;
    path_.back() = &arcs_[path_.back()->next];
    Descend(path_.back()->from);
    return true;
  }
  const std::vector<const Arc*>& path() const { return path_; }

 private:
  struct Reached {
    uint64_t depth = 0;
    size_t arc = kNoArc;
  };

  void Descend(ElementId node) {
    for (size_t arc = reached_[node].arc; arc != kNoArc; arc = reached_[arcs_[arc].from].arc) {
      path_.push_back(&arcs_[arc]);
    }
  }

  Adjacency& adjacency_;
  LookupMap<ElementId, Reached> reached_;
  std::vector<Arc> arcs_;
  std::vector<ElementId> frontier_;
  uint64_t depth_ = 0;
  std::vector<const Arc*> path_;
};

// The shortest paths of one row.
class TwoSidedSearch {
 public:
  TwoSidedSearch(ExecutionContext& context, const ShortestPathNode& plan, TwoWays& ways,
                 const TrailStart& start)
      : context_(context),
        plan_(plan),
        start_(start),
        all_(plan.all),
        left_(ways.forward, start.from),
        right_(ways.backward, start.to),
        charge_(context) {}

  // False if there is no path.
  txn::AsyncOr<bool> Run() {
    if (!plan_.tests.empty()) {
      std::vector<Arc> ends(2);
      ends[0].edge.other = start_.from;
      ends[1].edge.other = start_.to;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await DropFailing(ends));
      if (ends.size() < 2) co_return false;
    }
    if (start_.from == start_.to) meetings_.push_back(start_.from);
    while (meetings_.empty() && length() < plan_.max.value_or(UINT64_MAX)) {
      const bool left = left_.frontier_size() <= right_.frontier_size();
      Side& side = left ? left_ : right_;
      const Side& other = left ? right_ : left_;
      if (side.frontier_size() == 0) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Deepen(side, other));
    }
    co_return !meetings_.empty();
  }

  uint64_t length() const { return left_.depth() + right_.depth(); }

  // After Run. The edges are in the order of the pattern, but some point backwards.
  bool NextPath(std::vector<const Edge*>& edges) {
    if (!Step()) return false;
    edges.clear();
    for (const Arc* arc : left_.path()) edges.push_back(&arc->edge);
    std::reverse(edges.begin(), edges.end());
    for (const Arc* arc : right_.path()) edges.push_back(&arc->edge);
    return true;
  }

 private:
  bool Step() {
    if (next_meeting_ > 0) {
      if (right_.NextPath()) return true;
      if (left_.NextPath()) {
        right_.FirstPath(meetings_[next_meeting_ - 1]);
        return true;
      }
    }
    if (next_meeting_ == meetings_.size()) return false;
    left_.FirstPath(meetings_[next_meeting_]);
    right_.FirstPath(meetings_[next_meeting_++]);
    return true;
  }

  Task<absl::Status> Deepen(Side& side, const Side& other) {
    const std::vector<ElementId> nodes = side.Deepen();
    EdgeWalk walk(side.adjacency(), nodes);
    std::vector<Arc> arcs;
    for (bool more = true; more;) {
      arcs.clear();
      while (const Edge* edge = walk.Next()) {
        if (!side.Wants(edge->other, all_) || !Admits(plan_, start_, *edge)) continue;
        arcs.push_back({nodes[walk.index()], *edge});
      }
      if (!plan_.tests.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await DropFailing(arcs));
      size_t bytes = 0;
      for (Arc& arc : arcs) {
        const ElementId node = arc.edge.other;
        if (!side.Wants(node, all_)) continue;
        bytes += kArcBytes + (arc.edge.record == nullptr ? 0 : context_.BytesOf(arc.edge.record));
        if (!side.Add(std::move(arc)) || !other.Has(node)) continue;
        meetings_.push_back(node);
        if (!all_) co_return absl::OkStatus();
      }
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(bytes));
      GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await walk.Fill());
    }
    co_return absl::OkStatus();
  }

  // Removes the arcs whose relationship or node fails a test.
  Task<absl::Status> DropFailing(std::vector<Arc>& arcs) {
    DatumList nodes;
    for (const Arc& arc : arcs) nodes.push_back(Datum::Node(context_.NodeById(arc.edge.other)));
    std::vector<bool> passes(arcs.size());
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await ForEachRow(context_, arcs.size(), [&](size_t i) -> absl::Status {
          GRAPHDB_ASSIGN_OR_RETURN(passes[i], Passes(nodes[i], arcs[i].edge.record));
          return absl::OkStatus();
        }));
    std::vector<Arc> kept;
    for (size_t i = 0; i < arcs.size(); ++i) {
      if (passes[i]) kept.push_back(std::move(arcs[i]));
    }
    arcs = std::move(kept);
    co_return absl::OkStatus();
  }

  absl::StatusOr<bool> Passes(const Datum& node, const RelationshipRef& relationship) {
    for (const ShortestPathNode::StepTest& test : plan_.tests) {
      if (!test.of_nodes && relationship == nullptr) continue;
      const Expr& quantifier = *test.quantifier;
      start_.row[quantifier.slot] = test.of_nodes ? node : Datum::Relationship(relationship);
      GRAPHDB_ASSIGN_OR_RETURN(const Ternary truth,
                               EvaluatePredicate(*quantifier.args[1], start_.row, context_.eval()));
      if (truth != FromBool(quantifier.name == "all")) return false;
    }
    return true;
  }

  ExecutionContext& context_;
  const ShortestPathNode& plan_;
  const TrailStart& start_;
  const bool all_;
  Side left_;
  Side right_;
  MemoryCharge charge_;
  std::vector<ElementId> meetings_;
  size_t next_meeting_ = 0;
};

class ShortestPath : public Operator {
 public:
  ShortestPath(ExecutionContext& context, const ShortestPathNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        ways_(context, plan, plan.use) {
    if (ImagePathSearch::Serves(context, plan)) on_image_.emplace(context, plan);
  }

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      if (search_.has_value()) {
        EmitShortest(out);
      } else if (trails_.has_value()) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await EmitTrails(out));
      } else if (next_start_ < starts_.size()) {
        start_.assign(1, starts_[next_start_++]);
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Begin(out));
      } else {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
        GRAPHDB_CO_ASSIGN_OR_RETURN(starts_, co_await StartsOf(context_, plan_, rows_));
        next_start_ = 0;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + out->rows() * length_));
    }
    co_return true;
  }

 private:
  bool filters() const { return plan_.children.size() > 1; }

  Task<absl::Status> Begin(Batch* out) {
    if (start_[0].from == start_[0].to && plan_.min > 0) co_return absl::OkStatus();
    length_ = plan_.min;
    if (plan_.exhaustive) {
      BeginTrails();
      co_return absl::OkStatus();
    }
    if (on_image_.has_value()) co_return co_await EmitFromImage(out);
    search_.emplace(context_, plan_, ways_, start_[0]);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool found, co_await search_->Run());
    length_ = search_->length();
    if (!found) search_.reset();
    co_return absl::OkStatus();
  }

  Task<absl::Status> EmitFromImage(Batch* out) {
    std::vector<Edge> path;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool found,
                                co_await on_image_->Find(start_[0].from, start_[0].to, &path));
    if (!found) co_return absl::OkStatus();
    length_ = path.size();
    std::vector<const Edge*> edges;
    edges.reserve(path.size());
    for (const Edge& edge : path) edges.push_back(&edge);
    AddRow(edges, out);
    co_return absl::OkStatus();
  }

  void BeginTrails() {
    found_ = false;
    if (length_ > plan_.max.value_or(UINT64_MAX)) return;
    trails_.emplace(context_, plan_, ways_, start_, length_);
  }

  void EmitShortest(Batch* out) {
    std::vector<const Edge*> edges;
    while (out->rows() < context_.limits().batch_rows) {
      if (!search_->NextPath(edges)) return search_.reset();
      AddRow(edges, out);
    }
  }

  // The next trails of length_ that pass the filter. The next length follows if none does.
  Task<absl::Status> EmitTrails(Batch* out) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await trails_->Advance());
    if (!more) {
      const bool longer = !found_ && trails_->was_cut();
      trails_.reset();
      ++length_;
      if (longer) BeginTrails();
      co_return absl::OkStatus();
    }
    for (size_t i = 0; trails_->length() == length_ && i < trails_->size(); ++i) {
      if (trails_->end(i) == start_[0].to) AddRow(trails_->edges(i), out);
    }
    if (filters() && !out->empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Filter(out));
    found_ = found_ || !out->empty();
    if (plan_.all || !found_) co_return absl::OkStatus();
    std::vector<bool> first(out->rows());
    first[0] = true;
    out->Keep(first);
    trails_.reset();
    co_return absl::OkStatus();
  }

  Task<absl::Status> Filter(Batch* rows) {
    context_.SetArgument(plan_.argument, rows);
    const std::unique_ptr<Operator> filter = plan_.OpenChild(context_, 1);
    MemoryCharge charge(context_);
    std::vector<Batch> passed;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Drain(context_, *filter, charge, passed));
    rows->Reset(plan_.width);
    for (const Batch& batch : passed) {
      for (size_t i = 0; i < batch.rows(); ++i) rows->Add(batch.row(i));
    }
    co_return absl::OkStatus();
  }

  void AddRow(const std::vector<const Edge*>& edges, Batch* out) {
    Datum* row = out->Add(start_[0].row);
    if (plan_.use < Use::kShape) return;
    DatumList relationships;
    PathData path;
    path.nodes.push_back(row[plan_.from_slot].node());
    for (const Edge* edge : edges) {
      const Datum& value = relationships.emplace_back(ValueOf(context_, *edge, plan_.use));
      const graph::Relationship& step = value.relationship()->relationship;
      const ElementId next = step.start == path.nodes.back()->node.id ? step.end : step.start;
      path.relationships.push_back(value.relationship());
      path.nodes.push_back(next == start_[0].to ? row[plan_.to_slot].node()
                                                : context_.NodeById(next));
    }
    row[plan_.relationships_slot] = Datum::List(std::move(relationships));
    if (plan_.path_slot != kNoSlot) row[plan_.path_slot] = Datum::Path(std::move(path));
  }

  const ShortestPathNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  Batch rows_;
  std::vector<TrailStart> starts_;
  size_t next_start_ = 0;
  std::vector<TrailStart> start_;  // the one at hand
  TwoWays ways_;
  std::optional<ImagePathSearch> on_image_;
  std::optional<TwoSidedSearch> search_;
  std::optional<TrailSearch> trails_;
  uint64_t length_ = 0;
  bool found_ = false;  // at length_
};

}  // namespace

std::unique_ptr<Operator> ShortestPathNode::Open(ExecutionContext& context) const {
  return std::make_unique<ShortestPath>(context, *this);
}
std::string ShortestPathNode::Describe() const {
  return absl::StrCat(all ? "AllShortestPaths " : "ShortestPath ", DescribeHop(direction, types),
                      " ", min, "..", max.has_value() ? absl::StrCat(*max) : "",
                      children.size() > 1 ? " by increasing length" : "");
}

}  // namespace graphdb::cypher
