// Patterns of variable length: a row for every trail, or for every node that can be reached.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/image_reach.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/trails.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace {

// What both operators share: the input rows and the output of one.
class VarHop : public Operator {
 public:
  VarHop(ExecutionContext& context, const VarExpandNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        ways_(context, plan, Use::kNone) {}

 protected:
  txn::AsyncOr<bool> LoadStarts() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
    if (!more) co_return false;
    GRAPHDB_CO_ASSIGN_OR_RETURN(starts_, co_await StartsOf(context_, plan_, rows_));
    co_return true;
  }

  Datum* AddRow(const TrailStart& start, ElementId end, Batch* out) {
    Datum* made = out->Add(start.row);
    if (plan_.into || !plan_.binds_end) return made;
    made[plan_.to_slot] =
        end == start.from ? start.row[plan_.from_slot] : Datum::Node(context_.NodeById(end));
    return made;
  }

  uint64_t length_max() const { return plan_.max.value_or(UINT64_MAX); }

  const VarExpandNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  Batch rows_;
  std::vector<TrailStart> starts_;
  TwoWays ways_;
};

class VarExpand : public VarHop {
 public:
  using VarHop::VarHop;

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      if (!search_.has_value()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await LoadStarts());
        if (!more) co_return false;
        search_.emplace(context_, plan_, ways_, starts_, length_max());
      }
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool found, co_await search_->Advance());
      if (!found) {
        search_.reset();
      } else if (search_->length() >= plan_.min) {
        for (size_t i = 0; i < search_->size(); ++i) Emit(i, out);
      }
    }
    const size_t row_work = plan_.use == Use::kNone ? 1 : 1 + search_->length();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows() * row_work));
    co_return true;
  }

 private:
  void Emit(size_t trail, Batch* out) {
    const TrailStart& start = search_->start(trail);
    if (plan_.into && search_->end(trail) != start.to) return;
    Datum list;
    if (plan_.use != Use::kNone) {
      DatumList relationships;
      relationships.reserve(search_->length());
      for (const Edge* edge : search_->edges(trail)) {
        relationships.push_back(ValueOf(context_, *edge, plan_.use));
      }
      if (plan_.reversed) std::reverse(relationships.begin(), relationships.end());
      list = Datum::List(std::move(relationships));
    }
    if (plan_.same_list && Equals(start.row[plan_.relationships_slot], list) != Ternary::kTrue) {
      return;
    }
    AddRow(start, search_->end(trail), out)[plan_.relationships_slot] = std::move(list);
  }

  std::optional<TrailSearch> search_;
};

// Breadth first with a visited set, for a group of rows at once. A group that outgrows the buffer
// begins again in smaller groups; the rows that this repeats do not matter to the plan.
class Reach : public VarHop {
 public:
  Reach(ExecutionContext& context, const VarExpandNode& plan)
      : VarHop(context, plan), charge_(context), group_max_(context.limits().batch_rows) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->rows() < context_.limits().batch_rows) {
      if (const Edge* edge = walk_.has_value() ? walk_->Next() : nullptr) {
        Follow(frontier_[walk_->index()], *edge, out);
        continue;
      }
      if (!out->empty()) break;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Advance(out));
      if (!more) co_return false;
    }
    co_return true;
  }

 private:
  static constexpr size_t kVisitBytes = 96;
  static constexpr size_t kGroupDivisor = 8;

  struct Visit {
    size_t start = 0;
    ElementId node;
    uint64_t depth = 0;
    RelationshipId first;  // of the path that reached it
    RelationshipId last;
  };
  using StartAndNode = std::pair<size_t, ElementId>;

  txn::AsyncOr<bool> Advance(Batch* out) {
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(visited_.size() * kVisitBytes - charge_.bytes()));
    if (charge_.bytes() > context_.buffer_bytes() && group_end_ - group_begin_ > 1) {
      group_max_ = std::max<size_t>(1, (group_end_ - group_begin_) / kGroupDivisor);
      group_end_ = group_begin_;
      walk_.reset();
      next_.clear();
    }
    if (walk_.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool filled, co_await walk_->Fill());
      if (filled) co_return true;
    }
    if (next_.empty()) {
      if (group_end_ == starts_.size()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await LoadStarts());
        if (!more) co_return false;
        group_end_ = 0;
      }
      StartGroup(out);
    }
    StartLevel();
    co_return true;
  }

  void StartGroup(Batch* out) {
    if (charge_.bytes() < context_.buffer_bytes() / 4) {
      group_max_ = std::min<size_t>(2 * group_max_, context_.limits().batch_rows);
    }
    visited_.Clear();
    charge_.Clear();
    group_begin_ = group_end_;
    group_end_ = std::min(starts_.size(), group_begin_ + group_max_);
    returned_.assign(starts_.size(), false);
    arrived_.assign(starts_.size(), false);
    for (size_t i = group_begin_; i < group_end_; ++i) {
      next_.push_back({i, starts_[i].from, 0, RelationshipId(), RelationshipId()});
      visited_.Insert(StartAndNode(i, starts_[i].from), next_.back());
      if (plan_.min == 0) EmitStart(i, out);
    }
  }

  void StartLevel() {
    frontier_ = std::exchange(next_, {});
    std::erase_if(frontier_, [this](const Visit& visit) {
      return visit.depth >= length_max() || arrived_[visit.start];
    });
    std::vector<ElementId> nodes;
    nodes.reserve(frontier_.size());
    for (const Visit& visit : frontier_) nodes.push_back(visit.node);
    walk_.emplace(ways_.forward, std::move(nodes));
  }

  void Follow(const Visit& from, const Edge& edge, Batch* out) {
    const TrailStart& start = starts_[from.start];
    if ((from.depth > 0 && edge.id == from.last) || !Admits(plan_, start, edge)) return;
    const Visit to{from.start, edge.other, from.depth + 1, from.depth == 0 ? edge.id : from.first,
                   edge.id};
    const Visit* known = visited_.Find(StartAndNode(to.start, to.node));
    if (known == nullptr) {
      visited_.Insert(StartAndNode(to.start, to.node), to);
      next_.push_back(to);
      return Emit(to.start, to.node, out);
    }
    // Without a direction, two paths that began differently and meet are a cycle, too.
    const bool meet = plan_.direction == graph::Direction::kBoth && known->first != to.first &&
                      known->depth + to.depth <= length_max();
    if (to.node == start.from || (meet && !GRAPHDB_MUTANT("query.reach-meets")))
      EmitStart(to.start, out);
  }

  void EmitStart(size_t start, Batch* out) {
    if (returned_[start]) return;
    returned_[start] = true;
    Emit(start, starts_[start].from, out);
  }

  void Emit(size_t start, ElementId end, Batch* out) {
    if (plan_.into && end != starts_[start].to) return;
    arrived_[start] = plan_.into;
    AddRow(starts_[start], end, out);
  }

  MemoryCharge charge_;
  size_t group_max_;
  size_t group_begin_ = 0;  // in starts_
  size_t group_end_ = 0;
  LookupMap<StartAndNode, Visit> visited_;
  std::vector<Visit> frontier_;
  std::vector<Visit> next_;
  std::vector<bool> returned_;  // by start: its own node has been given as an end
  std::vector<bool> arrived_;   // by start: its bound end has been found
  std::optional<EdgeWalk> walk_;
};

}  // namespace

std::unique_ptr<Operator> VarExpandNode::Open(ExecutionContext& context) const {
  if (!reach_only) return std::make_unique<VarExpand>(context, *this);
  if (std::unique_ptr<Operator> on_image = OpenImageReach(context, *this)) return on_image;
  return std::make_unique<Reach>(context, *this);
}
std::string VarExpandNode::Describe() const {
  return absl::StrCat(reach_only ? "Reach" : "VarExpand", into ? "Into " : " ",
                      DescribeHop(direction, types), " ", min, "..",
                      max.has_value() ? absl::StrCat(*max) : "",
                      both_ends && !reach_only ? " from both ends" : "");
}

}  // namespace graphdb::cypher
