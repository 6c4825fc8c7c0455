// A quantified path. It goes depth first over batches of rows, each of which holds the lists that
// its repetitions so far have built, so memory grows with the length of the paths but not with
// their number.
#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

class Repeat : public Operator {
 public:
  Repeat(ExecutionContext& context, const RepeatNode& plan)
      : Operator(context),
        plan_(plan),
        hop_(*plan.hop),
        pattern_(*hop_.repeated),
        entry_slot_(
            (plan.reversed ? pattern_.path.nodes.back() : pattern_.path.nodes.front()).slot),
        exit_slot_((plan.reversed ? pattern_.path.nodes.front() : pattern_.path.nodes.back()).slot),
        input_(plan.OpenChild(context)),
        used_(plan.unlike) {
    if (!GRAPHDB_MUTANT("query.repeat-trails")) used_.push_back(hop_.slot);
  }

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      Batch rows;
      if (!levels_.empty()) Resume(levels_.back());
      Operator& source = levels_.empty() ? *input_ : *levels_.back().matches;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await source.Next(&rows));
      if (!more && levels_.empty()) co_return false;
      if (!more) {
        levels_.pop_back();
        continue;
      }
      const size_t work = rows.rows() * (1 + levels_.size());
      GRAPHDB_CO_RETURN_IF_ERROR(Take(std::move(rows), out));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
    }
    co_return true;
  }

 private:
  // The rows after as many repetitions as there are levels below, and their next repetition.
  struct Level {
    Level(ExecutionContext& context, Batch batch) : rows(std::move(batch)), charge(context) {}

    Batch rows;
    MemoryCharge charge;
    std::unique_ptr<Operator> matches;
  };

  void Resume(Level& level) {
    context_.SetArgument(plan_.argument, &level.rows);
    if (level.matches == nullptr) level.matches = plan_.OpenChild(context_, 1);
  }

  absl::Status Take(Batch rows, Batch* out) {
    const uint64_t repetitions = levels_.size();
    std::vector<bool> kept(rows.rows());
    for (size_t i = 0; i < rows.rows(); ++i) {
      Datum* const row = rows.row(i);
      GRAPHDB_RETURN_IF_ERROR(CheckNodeOrNull(row[plan_.from_slot]));
      kept[i] = repetitions == 0 ? Begin(row) : Extend(row);
      if (kept[i] && repetitions >= hop_.min.value_or(0)) Emit(row, out);
    }
    rows.Keep(kept);
    if (rows.empty() || repetitions == hop_.max) return absl::OkStatus();
    Level& level = levels_.emplace_back(context_, std::move(rows));
    return level.charge.Add(level.rows.MemoryBytes());
  }

  bool Begin(Datum* row) const {
    row[entry_slot_] = row[plan_.from_slot];
    row[hop_.slot] = Datum::List({});
    for (const auto& variable : pattern_.variables) row[variable.list_slot] = row[hop_.slot];
    return row[entry_slot_].is_node() && (!plan_.into || row[plan_.to_slot].is_node());
  }

  // Lists are in the order of the pattern, whichever way it is walked.
  void Add(const DatumList& items, Datum& list) const {
    DatumList all = list.list();
    all.insert(plan_.reversed ? all.begin() : all.end(), items.begin(), items.end());
    list = Datum::List(std::move(all));
  }

  bool Extend(Datum* row) const {
    DatumList relationships;
    for (const RelationshipPattern& one : pattern_.path.relationships) {
      if (UsedBefore(row, used_, row[one.slot].relationship()->relationship.id)) return false;
      relationships.push_back(row[one.slot]);
    }
    Add(relationships, row[hop_.slot]);
    for (const auto& variable : pattern_.variables) {
      Add({row[variable.item_slot]}, row[variable.list_slot]);
    }
    row[entry_slot_] = Datum(row[exit_slot_]);
    return true;
  }

  void Emit(const Datum* row, Batch* out) const {
    const Datum& end = row[entry_slot_];
    if (plan_.into && row[plan_.to_slot].node()->node.id != end.node()->node.id) return;
    Datum* const made = out->Add(row);
    if (!plan_.into) made[plan_.to_slot] = end;
  }

  const RepeatNode& plan_;
  const RelationshipPattern& hop_;
  const RepeatedPattern& pattern_;
  const int entry_slot_;
  const int exit_slot_;
  const std::unique_ptr<Operator> input_;
  std::vector<int> used_;  // the slots with relationships that may not be taken again
  std::deque<Level> levels_;
};

}  // namespace

std::unique_ptr<Operator> RepeatNode::Open(ExecutionContext& context) const {
  return std::make_unique<Repeat>(context, *this);
}

std::string RepeatNode::Describe() const {
  return absl::StrCat(into ? "RepeatInto " : "Repeat ", DescribeHop(direction, types), " {",
                      hop->min.value_or(0), ",", hop->max ? absl::StrCat(*hop->max) : "", "}");
}

}  // namespace graphdb::cypher
