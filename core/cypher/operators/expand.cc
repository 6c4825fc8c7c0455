// One hop of a pattern: relationships of the nodes of a whole batch, in one call.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::Status CheckNodeOrNull(const Datum& value) {
  if (value.is_node() || value.is_null()) return absl::OkStatus();
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat("a pattern takes a node here, not ", WithArticle(value.kind())));
}

bool UsedBefore(const Datum* row, const std::vector<int>& slots, RelationshipId id) {
  const auto is = [id](const Datum& value) {
    if (value.is_integer()) return static_cast<uint64_t>(value.integer()) == id.value();
    return value.is_relationship() && value.relationship()->relationship.id == id;
  };
  for (const int slot : slots) {
    const Datum& value = row[slot];
    if (value.is_list() ? std::any_of(value.list().begin(), value.list().end(), is) : is(value)) {
      return true;
    }
  }
  return false;
}

std::string DescribeHop(graph::Direction direction, const std::vector<std::string>& types) {
  const std::string detail =
      types.empty() ? "" : absl::StrCat("[:", absl::StrJoin(types, "|"), "]");
  return absl::StrCat(direction == graph::Direction::kIncoming ? "<-" : "-", detail,
                      direction == graph::Direction::kOutgoing ? "->" : "-");
}

namespace {

class Expand : public Operator {
 public:
  Expand(ExecutionContext& context, const ExpandNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        seen_charge_(context),
        adjacency_(context, plan.direction, plan.types, plan.use) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->rows() < context_.limits().batch_rows) {
      if (const Edge* edge = walk_.has_value() ? walk_->Next() : nullptr) {
        Emit(rows_.row(walked_rows_[walk_->index()]), *edge, out);
        continue;
      }
      // Rows that are ready go on before more are read.
      if (!out->empty() && !walk_->paused()) break;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Advance());
      if (!more) co_return false;
    }
    if (plan_.distinct_ends) GRAPHDB_CO_RETURN_IF_ERROR(seen_charge_.Add(out->rows() * kSeenBytes));
    co_return true;
  }

  // Where every relationship is a row.
  void TakeAtMost(uint64_t rows) override {
    if (!plan_.into && plan_.unlike.empty()) adjacency_.ReadAtMost(rows);
  }

 private:
  static constexpr size_t kSeenBytes = 32;

  txn::AsyncOr<bool> Advance() {
    if (walk_.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool filled, co_await walk_->Fill());
      if (filled) co_return true;
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
    if (!more) co_return false;
    GRAPHDB_CO_RETURN_IF_ERROR(StartWalk());
    co_return true;
  }

  absl::Status StartWalk() {
    std::vector<ElementId> from;
    std::vector<ElementId> to;
    walked_rows_.clear();
    for (size_t i = 0; i < rows_.rows(); ++i) {
      const Datum* row = rows_.row(i);
      GRAPHDB_RETURN_IF_ERROR(CheckNodeOrNull(row[plan_.from_slot]));
      if (row[plan_.from_slot].is_null() || (plan_.into && !row[plan_.to_slot].is_node())) continue;
      walked_rows_.push_back(i);
      from.push_back(row[plan_.from_slot].node()->node.id);
      if (plan_.into) to.push_back(row[plan_.to_slot].node()->node.id);
    }
    walk_.emplace(adjacency_, std::move(from));
    if (plan_.into) walk_->EndAt(std::move(to));
    return absl::OkStatus();
  }

  void Emit(const Datum* row, const Edge& edge, Batch* out) {
    if (UsedBefore(row, plan_.unlike, edge.id)) return;
    if (plan_.distinct_ends && !seen_.Insert(edge.other, true)) return;
    Datum* made = out->Add(row);
    made[plan_.relationship_slot] = ValueOf(context_, edge, plan_.use);
    if (!plan_.into && plan_.binds_end) {
      made[plan_.to_slot] = Datum::Node(context_.NodeById(edge.other));
    }
  }

  const ExpandNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  MemoryCharge seen_charge_;
  Batch rows_;
  std::vector<size_t> walked_rows_;
  Adjacency adjacency_;
  std::optional<EdgeWalk> walk_;
  LookupMap<ElementId, bool> seen_;
};

// Which way round the ends may be.
class Endpoints : public Operator {
 public:
  Endpoints(ExecutionContext& context, const EndpointsNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      Batch rows;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(&rows));
      if (!more) co_return false;
      for (size_t i = 0; i < rows.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(Emit(rows.row(i), out));
      }
    }
    co_return true;
  }

 private:
  absl::Status Emit(const Datum* row, Batch* out) {
    const Datum& value = row[plan_.relationship_slot];
    if (value.is_null()) return absl::OkStatus();
    if (!value.is_relationship()) {
      return RuntimeError(
          "TypeError", "InvalidArgumentType",
          absl::StrCat("a pattern takes a relationship here, not ", WithArticle(value.kind())));
    }
    const graph::Relationship& relationship = value.relationship()->relationship;
    const bool type_fits = plan_.types.empty() || std::find(plan_.types.begin(), plan_.types.end(),
                                                            relationship.type) != plan_.types.end();
    if (!type_fits || UsedBefore(row, plan_.unlike, relationship.id)) return absl::OkStatus();
    if (plan_.direction != PatternDirection::kLeft) {
      Try(row, relationship.start, relationship.end, out);
    }
    const bool loop = relationship.start == relationship.end;
    if (plan_.direction != PatternDirection::kRight &&
        !(loop && plan_.direction == PatternDirection::kBoth)) {
      Try(row, relationship.end, relationship.start, out);
    }
    return absl::OkStatus();
  }

  void Try(const Datum* row, ElementId left, ElementId right, Batch* out) {
    const auto fits = [&](bool bound, int slot, ElementId id) {
      return !bound || (row[slot].is_node() && row[slot].node()->node.id == id);
    };
    if (!fits(plan_.left_bound, plan_.left_slot, left)) return;
    if (!fits(plan_.right_bound, plan_.right_slot, right)) return;
    if (!plan_.left_bound && plan_.left_slot == plan_.right_slot && left != right) return;
    Datum* made = out->Add(row);
    if (!plan_.left_bound) made[plan_.left_slot] = Datum::Node(context_.NodeById(left));
    if (!plan_.right_bound) made[plan_.right_slot] = Datum::Node(context_.NodeById(right));
  }

  const EndpointsNode& plan_;
  const std::unique_ptr<Operator> input_;
};

}  // namespace

std::unique_ptr<Operator> ExpandNode::Open(ExecutionContext& context) const {
  return std::make_unique<Expand>(context, *this);
}
std::string ExpandNode::Describe() const {
  return absl::StrCat(into ? "ExpandInto " : "Expand ", DescribeHop(direction, types),
                      distinct_ends ? " distinct ends" : "");
}

std::unique_ptr<Operator> EndpointsNode::Open(ExecutionContext& context) const {
  return std::make_unique<Endpoints>(context, *this);
}
std::string EndpointsNode::Describe() const { return "Endpoints"; }

}  // namespace graphdb::cypher
