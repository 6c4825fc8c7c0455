// A quantified path. It goes depth first over batches of rows, so memory grows with the length of
// the paths but not with their number. A row holds only its last repetition and the number of the
// row that it extends; the lists are built when it is emitted.
#include <algorithm>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kLevelBytes = 1024;  // for its operators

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
        input_(plan.OpenChild(context)) {}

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
      std::vector<Link> links;
      GRAPHDB_CO_RETURN_IF_ERROR(Take(rows, links, out));
      if (!plan_.prefix_tests.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Prune(rows, links));
      GRAPHDB_CO_RETURN_IF_ERROR(Descend(std::move(rows), std::move(links)));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
    }
    co_return true;
  }

 private:
  // One repetition of a path.
  struct Link {
    size_t previous = 0;  // in the level below
    DatumList relationships;
    DatumList items;               // one for each variable
    std::vector<ElementId> nodes;  // of an acyclic path: those that it adds
  };

  // The rows after as many repetitions as there are levels below, and their next repetition. While
  // a row is in a level, the slot of the hop holds the number of its link.
  struct Level {
    Level(ExecutionContext& context, Batch batch, std::vector<Link> made)
        : rows(std::move(batch)), links(std::move(made)), charge(context) {}

    Batch rows;
    std::vector<Link> links;
    MemoryCharge charge;
    std::unique_ptr<Operator> matches;
  };

  void Resume(Level& level) {
    context_.SetArgument(plan_.argument, &level.rows);
    if (level.matches == nullptr) level.matches = plan_.OpenChild(context_, 1);
  }

  // Keeps the rows that are paths, each with its link, and emits those that are long enough.
  absl::Status Take(Batch& rows, std::vector<Link>& links, Batch* out) {
    const uint64_t repetitions = levels_.size();
    std::vector<bool> kept(rows.rows());
    for (size_t i = 0; i < rows.rows(); ++i) {
      Datum* const row = rows.row(i);
      GRAPHDB_RETURN_IF_ERROR(CheckNodeOrNull(row[plan_.from_slot]));
      Link link;
      kept[i] = repetitions == 0 ? Begin(row) : Extend(row, &link);
      if (!kept[i]) continue;
      if (repetitions >= hop_.min.value_or(0)) Emit(row, link, out);
      row[hop_.slot] = Datum::Integer(static_cast<int64_t>(links.size()));
      links.push_back(std::move(link));
    }
    rows.Keep(kept);
    return absl::OkStatus();
  }

  Task<absl::Status> Prune(Batch& rows, const std::vector<Link>& links) {
    std::vector<bool> kept(rows.rows());
    const auto test = [&](size_t i) -> absl::Status {
      DatumList row(rows.row(i), rows.row(i) + plan_.width);
      FillLists(links[i], row.data());
      kept[i] = true;
      for (const Expr* predicate : plan_.prefix_tests) {
        GRAPHDB_ASSIGN_OR_RETURN(const Datum holds,
                                 Evaluate(*predicate, row.data(), context_.eval()));
        kept[i] = kept[i] && holds.is_boolean() && holds.boolean();
      }
      return absl::OkStatus();
    };
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, rows.rows(), test));
    rows.Keep(kept);
    co_return absl::OkStatus();
  }

  absl::Status Descend(Batch rows, std::vector<Link> links) {
    if (rows.empty() || levels_.size() == hop_.max) return absl::OkStatus();
    const Batch* const below = levels_.empty() ? nullptr : &levels_.back().rows;
    Level& level = levels_.emplace_back(context_, std::move(rows), std::move(links));
    const size_t cells = pattern_.path.relationships.size() + pattern_.variables.size();
    return level.charge.Add(kLevelBytes + level.rows.MemoryBytes(below) +
                            level.links.size() * (sizeof(Link) + cells * sizeof(Datum)));
  }

  bool Begin(Datum* row) const {
    row[entry_slot_] = row[plan_.from_slot];
    return row[entry_slot_].is_node() && (!plan_.into || row[plan_.to_slot].is_node());
  }

  // Visits the repetitions of the path that `last` ends, from the last to the first.
  template <typename Visit>
  void ForEachLink(const Link& last, const Visit& visit) const {
    const Link* link = &last;
    for (auto level = levels_.rbegin(); level != levels_.rend(); ++level) {
      visit(*link);
      link = &level->links[link->previous];
    }
  }

  bool Extend(Datum* row, Link* link) const {
    link->previous = static_cast<size_t>(row[hop_.slot].integer());
    for (const RelationshipPattern& one : pattern_.path.relationships) {
      const RelationshipId id = row[one.slot].relationship()->relationship.id;
      bool used = UsedBefore(row, plan_.unlike, id);
      ForEachLink(*link, [&](const Link& earlier) {
        for (const Datum& taken : earlier.relationships) {
          used = used || (taken.relationship()->relationship.id == id &&
                          !GRAPHDB_MUTANT("query.repeat-trails"));
        }
      });
      if (used && hop_.mode != PathMode::kWalk) return false;
      link->relationships.push_back(row[one.slot]);
    }
    if (hop_.mode == PathMode::kAcyclic && !AddNodes(row, link)) return false;
    for (const auto& variable : pattern_.variables) link->items.push_back(row[variable.item_slot]);
    row[entry_slot_] = Datum(row[exit_slot_]);
    return true;
  }

  // False if the path has one of them already.
  bool AddNodes(const Datum* row, Link* link) const {
    const std::vector<NodePattern>& nodes = pattern_.path.nodes;
    for (size_t i = 1; i < nodes.size(); ++i) {
      const ElementId id = row[nodes[plan_.reversed ? i - 1 : i].slot].node()->node.id;
      bool seen = id == row[plan_.from_slot].node()->node.id;
      ForEachLink(*link, [&](const Link& earlier) {
        seen = seen || std::ranges::find(earlier.nodes, id) != earlier.nodes.end();
      });
      if (seen) return false;
      link->nodes.push_back(id);
    }
    return true;
  }

  void Emit(const Datum* row, const Link& last, Batch* out) const {
    const Datum& end = row[entry_slot_];
    if (plan_.into && row[plan_.to_slot].node()->node.id != end.node()->node.id) return;
    Datum* const made = out->Add(row);
    if (!plan_.into) made[plan_.to_slot] = end;
    FillLists(last, made);
  }

  // Lists are in the order of the pattern, whichever way it is walked.
  void FillLists(const Link& last, Datum* made) const {
    std::vector<const Link*> links;
    ForEachLink(last, [&links](const Link& link) { links.push_back(&link); });
    if (!plan_.reversed) std::reverse(links.begin(), links.end());
    DatumList relationships;
    for (const Link* link : links) {
      relationships.insert(relationships.end(), link->relationships.begin(),
                           link->relationships.end());
    }
    made[hop_.slot] = Datum::List(std::move(relationships));
    for (size_t i = 0; i < pattern_.variables.size(); ++i) {
      DatumList items;
      for (const Link* link : links) items.push_back(link->items[i]);
      made[pattern_.variables[i].list_slot] = Datum::List(std::move(items));
    }
  }

  const RepeatNode& plan_;
  const RelationshipPattern& hop_;
  const RepeatedPattern& pattern_;
  const int entry_slot_;
  const int exit_slot_;
  const std::unique_ptr<Operator> input_;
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
