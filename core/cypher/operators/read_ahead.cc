#include "core/cypher/operators/read_ahead.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/operators/search.h"
#include "core/cypher/operators/writer.h"

namespace graphdb::cypher {
namespace {

// For the kept answers, the records made of them, and the rows.
constexpr size_t kReadAheadBuffers = 4;
constexpr size_t kKeptRelationshipBytes = 256;

// While it lives, expressions and operators leave no trace in what the statement reports.
class Unobserved {
 public:
  explicit Unobserved(ExecutionContext& context)
      : context_(context),
        host_(std::exchange(context.eval().host, nullptr)),
        virtual_elements_(context.eval().virtual_elements),
        profile_(std::exchange(context.profile, {})) {}
  ~Unobserved() {
    context_.eval().host = host_;
    context_.eval().virtual_elements = virtual_elements_;
    context_.profile = std::move(profile_);
  }
  Unobserved(const Unobserved&) = delete;
  Unobserved& operator=(const Unobserved&) = delete;

 private:
  ExecutionContext& context_;
  ExecutionHost* const host_;
  const uint64_t virtual_elements_;
  std::vector<OperatorProfile> profile_;
};

bool HasUnreadNodes(const Batch& rows) {
  const auto is_unread = [](const Datum& value) {
    return value.is_node() && !value.node()->fetched;
  };
  return std::any_of(rows.row(0), rows.row(rows.rows()), is_unread);
}

// NOLINTBEGIN(misc-no-recursion): the depth of a plan is limited.

// Whether it only reads, and reads nothing that cannot be kept. Before a LIMIT, the rows may need
// only the beginning of a node's relationships.
bool CanReadAhead(const PlanNode& step, bool limited) {
  if (const auto* search = StepAs<SearchNode>(step)) {
    return AsksForValues(*search) && !search->relationships && !search->ordered;
  }
  if (const auto* expand = StepAs<ExpandNode>(step)) return expand->into || !limited;
  if (const auto* apply = StepAs<ApplyNode>(step)) {
    const auto can = [limited](const PlanNode* inner) {
      return StepAs<ArgumentNode>(*inner) != nullptr || CanReadAhead(*inner, limited);
    };
    return !apply->row_by_row && std::ranges::all_of(StepsOf(*apply->children[1]), can);
  }
  return StepAs<NodeByIdNode>(step) != nullptr || IsLocalStep(step);
}

class Rehearsal {
 public:
  explicit Rehearsal(ExecutionContext& context)
      : context_(context),
        memory_bytes_max_(context.memory_used() + kReadAheadBuffers * context.buffer_bytes()) {}

  // Returns false if it has stopped at a step whose rows it cannot guess.
  txn::AsyncOr<bool> Run(const PlanNode& plan, BodyRows& body) {
    const std::vector<const PlanNode*> steps = StepsOf(plan);
    if (StepAs<UnionNode>(*steps.front()) != nullptr) {
      for (const PlanPtr& part : steps.front()->children) {
        BodyRows copy(body, body.rows());
        GRAPHDB_CO_RETURN_IF_ERROR((co_await Run(*part, copy)).status());
      }
    }
    if (StepAs<ArgumentNode>(*steps.front()) == nullptr) co_return false;
    const bool limited = std::ranges::any_of(
        steps, [](const PlanNode* step) { return StepAs<PaginateNode>(*step) != nullptr; });
    for (size_t i = 1; i < steps.size() && !body.rows().empty(); ++i) {
      if (CanReadAhead(*steps[i], limited)) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await body.Pass(*steps[i], memory_bytes_max_));
        continue;
      }
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool goes_on, co_await Imitate(*steps[i], body));
      if (!goes_on) co_return false;
    }
    co_return true;
  }

  Task<absl::Status> RunItems(const ForeachNode& loop, OuterRows outer,
                              std::span<const Datum> items) {
    BodyRows body(context_, loop);
    MemoryCharge charge(context_);
    Writer writer(context_);
    Datum list;
    for (size_t i = 0; i < outer.count && body.rows().rows() < SharingRowsMax(); ++i) {
      if (i > 0) {
        std::vector<Datum> row(outer.row(i), outer.row(i) + loop.width);
        GRAPHDB_CO_ASSIGN_OR_RETURN(list, co_await writer.Value(*loop.loop->list, row.data()));
        list = CoerceToList(std::move(list));
        if (list.is_null()) continue;
        items = list.list();
      }
      items = items.first(std::min(items.size(), SharingRowsMax() - body.rows().rows()));
      const size_t bytes = list.HeldBytes() + items.size() * loop.body_width * sizeof(Datum);
      if (context_.memory_used() + bytes > memory_bytes_max_) break;
      GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(bytes));
      for (const Datum& item : items) {
        Datum* const row = body.rows().Add();
        std::copy_n(outer.row(i), loop.width, row);
        row[loop.loop->slot] = item;
        body.SetNumber(body.rows().rows() - 1, i);
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + items.size()));
    }
    co_return (co_await Run(*loop.children[1], body)).status();
  }

 private:
  // What a step would create stays null, so the later steps read nothing for it.
  txn::AsyncOr<bool> Imitate(const PlanNode& step, BodyRows& body) {
    if (const auto* merge = StepAs<MergeNode>(step)) co_return co_await Match(*merge, body);
    std::vector<const Expr*> exprs;
    if (const auto* set = StepAs<SetNode>(step)) {
      AppendExprs(set->items, exprs);
    } else if (const auto* create = StepAs<CreateNode>(step)) {
      for (const PathPattern* path : create->paths) AppendExprs(*path, exprs);
    } else if (const auto* deletion = StepAs<DeleteNode>(step)) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadRelationships(*deletion, body.rows()));
    } else if (const auto* loop = StepAs<ForeachNode>(step)) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await RunLoop(*loop, body));
    } else if (const auto* call = StepAs<SubqueryNode>(step)) {
      if (!call->numbers_rows) co_return false;
      BodyRows inner(context_, *call, {&body.rows(), 0, body.rows().rows()});
      GRAPHDB_CO_RETURN_IF_ERROR((co_await Run(*call->children[1], inner)).status());
    } else {
      co_return StepAs<SortNode>(step) != nullptr || StepAs<DistinctNode>(step) != nullptr ||
          StepAs<PaginateNode>(step) != nullptr;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchNodes(exprs, body.rows()));
    co_return true;
  }

  Task<absl::Status> FetchNodes(const std::vector<const Expr*>& exprs, Batch& rows) {
    if (exprs.empty() || !HasUnreadNodes(rows)) co_return absl::OkStatus();
    std::vector<Batch> batches;
    batches.push_back(std::move(rows));
    Writer writer(context_);
    const absl::Status status = co_await writer.Prefetch(batches, exprs);
    rows = std::move(batches.front());
    co_return status;
  }

  // Leaves the matches, and the rows that have none.
  txn::AsyncOr<bool> Match(const MergeNode& merge, BodyRows& body) {
    BodyRows found(body, body.rows());
    std::vector<bool> unmatched(body.rows().rows(), true);
    for (size_t i = 0; i < unmatched.size(); ++i) found.SetNumber(i, i);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool complete, co_await Run(*merge.children[1], found));
    if (!complete) co_return false;
    for (size_t i = 0; i < found.rows().rows(); ++i) {
      unmatched[found.NumberOf(i)] = false;
      found.SetNumber(i, body.NumberOf(found.NumberOf(i)));
    }
    std::vector<const Expr*> exprs;
    AppendExprs(merge.merge->on_match, exprs);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchNodes(exprs, found.rows()));
    body.rows().Keep(unmatched);
    for (size_t i = 0; i < found.rows().rows(); ++i) body.rows().Add(found.rows().row(i));
    co_return true;
  }

  Task<absl::Status> ReadRelationships(const DeleteNode& deletion, const Batch& rows) {
    txn::ExpandSpec spec;
    spec.properties = false;
    for (const Expr* target : deletion.targets) {
      for (size_t i = 0; IsVariable(*target) && i < rows.rows(); ++i) {
        const Datum& value = rows.row(i)[target->slot];
        if (!value.is_node() || value.is_virtual() || value.node()->deleted) continue;
        context_.WantAll(value);
        spec.from.push_back(value.node()->node.id);
      }
    }
    if (spec.from.empty()) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    std::ranges::sort(spec.from);
    spec.from.erase(std::unique(spec.from.begin(), spec.from.end()), spec.from.end());
    spec.enough = 1 + context_.buffer_bytes() / kKeptRelationshipBytes;
    const txn::RelationshipSink ignore = [](size_t, const graph::Relationship&) {
      return absl::OkStatus();
    };
    co_return (co_await context_.transaction().Expand(std::move(spec), ignore)).status();
  }

  Task<absl::Status> RunLoop(const ForeachNode& loop, BodyRows& body) {
    BodyRows items(body, Batch(loop.width));
    MemoryCharge charge(context_);
    Writer writer(context_);
    for (size_t i = 0; i < body.rows().rows(); ++i) {
      Datum* const row = body.rows().row(i);
      GRAPHDB_CO_ASSIGN_OR_RETURN(Datum value, co_await writer.Value(*loop.loop->list, row));
      const Datum list = CoerceToList(std::move(value));
      if (list.is_null()) continue;
      const size_t bytes = list.HeldBytes() + list.list().size() * loop.width * sizeof(Datum);
      if (context_.memory_used() + bytes > memory_bytes_max_) break;
      GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(bytes));
      for (const Datum& item : list.list()) items.rows().Add(row)[loop.loop->slot] = item;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + list.list().size()));
    }
    co_return (co_await Run(*loop.children[1], items)).status();
  }

  ExecutionContext& context_;
  const size_t memory_bytes_max_;
};
// NOLINTEND(misc-no-recursion)

absl::Status IgnoreErrorOfRows(absl::Status status) {
  if (!MayDependOnRows(status)) return status;
  GRAPHDB_COVER("query.read_ahead_gave_up");
  return absl::OkStatus();
}

}  // namespace

Task<absl::Status> ReadAhead(ExecutionContext& context, const SubqueryNode& plan, OuterRows outer) {
  const Unobserved unobserved(context);
  Rehearsal rehearsal(context);
  BodyRows body(context, plan, outer);
  co_return IgnoreErrorOfRows((co_await rehearsal.Run(*plan.children[1], body)).status());
}

Task<absl::Status> ReadAhead(ExecutionContext& context, const ForeachNode& plan, OuterRows outer,
                             std::span<const Datum> items) {
  const Unobserved unobserved(context);
  Rehearsal rehearsal(context);
  co_return IgnoreErrorOfRows(co_await rehearsal.RunItems(plan, outer, items));
}

}  // namespace graphdb::cypher
