// Queries inside queries: CALL { }, exists { }, count { }, collect { } and FOREACH; and
// LOAD CSV.
//
// A subquery begins in the row layout of the clause around it. Variables that it imports for its
// whole length are pinned: after each WITH they are read again from the outer row (kOuter).
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// The hidden variables that linenumber() and file() stand for have the names of these functions.
constexpr absl::string_view kLineVariable = "linenumber";
constexpr absl::string_view kFileVariable = "file";

bool IsPlainVariable(const ReturnItem& item) {
  return item.expr->kind == ExprKind::kVariable && item.expr->name == item.alias;
}

// The WITH by which a part of CALL { } without a list of variables imports some; null if none.
absl::StatusOr<const ProjectionClause*> ImportingWith(const SingleQuery& part) {
  const auto* with = std::get_if<ProjectionClause>(&part.clauses.front().body);
  if (with == nullptr || with->is_return || with->origin != ProjectionClause::Origin::kWritten)
    return nullptr;
  const auto& items = with->items;
  if (!with->star && std::none_of(items.begin(), items.end(), IsPlainVariable)) return nullptr;
  if (std::all_of(items.begin(), items.end(), IsPlainVariable) && !with->distinct &&
      with->order_by.empty() && !with->skip && !with->limit && !with->where) {
    return with;
  }
  return SyntaxError("InvalidClauseComposition", part.clauses.front().begin,
                     "a WITH that imports variables into CALL { } can only list them; put the "
                     "rest into a second WITH");
}

absl::Status CheckColumnNames(const SingleQuery& part) {
  const auto* last = std::get_if<ProjectionClause>(&part.clauses.back().body);
  for (size_t i = 0; last != nullptr && i < last->items.size(); ++i) {
    if (last->items[i].has_alias || !ImplicitName(last->items[i]).empty()) continue;
    return SyntaxError("NoExpressionAlias", last->items[i].begin,
                       "an expression that CALL { } returns needs a name: add AS and a variable");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> Analyzer::DeclareNew(const std::string& name, StaticType type,
                                         uint32_t offset) {
  if (Find(name) == nullptr) return Declare(name, type, offset);
  return SyntaxError("VariableAlreadyBound", offset,
                     absl::StrCat("variable '", name, "' is already bound"));
}

// Analyzes each part with the scope that `imports` gives it, and then restores the outer one.
absl::Status Analyzer::AnalyzeInner(Query& query, bool pins, const ImportsOf& imports) {
  const Scope outer = scope_;
  const int layout = layout_;
  const std::vector<std::string> columns = analysis_.columns;
  Pins outer_pins = std::exchange(pins_, {});
  query.number = queries_++;
  ++nesting_;
  for (SingleQuery& part : query.parts) {
    GRAPHDB_ASSIGN_OR_RETURN(scope_, imports(part, outer));
    for (Symbol& symbol : scope_) {
      symbol.pinned = pins && symbol.name != kRowsVariable;
      query.imports.push_back(symbol.slot);
    }
    pins_ = {scope_, query.number};
    std::erase_if(pins_.symbols, [](const Symbol& symbol) { return !symbol.pinned; });
    layout_ = layout;
    GRAPHDB_RETURN_IF_ERROR(AnalyzePart(query, part));
  }
  --nesting_;
  pins_ = std::move(outer_pins);
  analysis_.columns = columns;
  scope_ = outer;
  layout_ = layout;
  return absl::OkStatus();
}

absl::Status Analyzer::Repin(ProjectionClause& projection, Scope& columns) {
  const size_t own = columns.size();
  // Backwards, so that the innermost variable of a name is the one that stays.
  for (auto pin = pins_.symbols.rbegin(); pin != pins_.symbols.rend(); ++pin) {
    const auto same = [&pin](const Symbol& column) { return column.name == pin->name; };
    if (std::any_of(columns.begin(), columns.end(), same)) continue;
    if (pin->local) PlanComprehensions();
    Symbol& symbol = *columns.insert(columns.end() - static_cast<ptrdiff_t>(own), *pin);
    symbol.local = false;
    GRAPHDB_ASSIGN_OR_RETURN(symbol.slot, Carry(*pin, projection, 0));
    projection.hidden.back()->kind = ExprKind::kOuter;
    projection.hidden.back()->slot2 = pins_.query;
  }
  return absl::OkStatus();
}

Analyzer::TypeOr Analyzer::CheckSubquery(Expr& expr) {
  const bool allowed = std::exchange(aggregates_allowed_, false);
  const bool inside = std::exchange(inside_aggregate_, false);
  const size_t barrier = std::exchange(local_barrier_, scope_.size());
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot, NewSlot(expr.begin));
  GRAPHDB_ASSIGN_OR_RETURN(expr.slot2, NewSlot(expr.begin));
  ProjectionClause* const carrying = std::exchange(carrying_, nullptr);
  // Nothing tells in advance which outer names the subquery will use.
  for (Symbol& symbol : scope_) {
    if (carrying == nullptr || !symbol.carry) continue;
    GRAPHDB_ASSIGN_OR_RETURN(symbol.slot, Carry(symbol, *carrying, expr.begin));
    symbol.carry = false;
  }
  const int clause = clause_number_;
  ++subqueries_;
  std::set<std::string> used;
  std::set<std::string>* const outer_used = std::exchange(used_names_, &used);
  const absl::Status analyzed = AnalyzeInner(
      *expr.subquery, /*pins=*/true, [](const SingleQuery&, const Scope& all) { return all; });
  used_names_ = outer_used;
  GRAPHDB_RETURN_IF_ERROR(analyzed);
  if (outer_used != nullptr) outer_used->insert(used.begin(), used.end());
  for (const std::string& name : used) {
    if (const Symbol* const symbol = Find(name)) expr.subquery->reads.push_back(symbol->slot);
  }
  --subqueries_;
  clause_number_ = clause;
  carrying_ = carrying;
  local_barrier_ = barrier;
  inside_aggregate_ = inside;
  aggregates_allowed_ = allowed;
  if (expr.name != "collect") return TypeOf(expr.name == "count" ? kIntegerBit : kBooleanBit);
  analysis_.is_repeatable = false;
  if (expr.subquery->columns.size() == 1) return ListOf(kAnyBits);
  return SyntaxError("InvalidClauseComposition", expr.begin,
                     "collect { } must end with a RETURN of one column");
}

absl::StatusOr<Scope> Analyzer::Imported(const SubqueryClause& call, const SingleQuery& part,
                                         const Scope& outer) {
  if (call.role == SubqueryClause::Role::kCall) GRAPHDB_RETURN_IF_ERROR(CheckColumnNames(part));
  std::vector<const Expr*> names;
  for (const ExprPtr& name : call.imports) names.push_back(name.get());
  bool all = call.imports_all;
  if (!call.has_scope) {
    GRAPHDB_ASSIGN_OR_RETURN(const ProjectionClause* with, ImportingWith(part));
    all = with != nullptr && with->star;
    for (size_t i = 0; with != nullptr && i < with->items.size(); ++i) {
      names.push_back(with->items[i].expr.get());
    }
  }
  if (all) return outer;
  Scope imported;
  std::copy_if(outer.begin(), outer.end(), std::back_inserter(imported), [](const Symbol& symbol) {
    return symbol.name == HiddenName(kLineVariable) || symbol.name == HiddenName(kFileVariable);
  });
  for (const Expr* name : names) {
    const auto found = std::find_if(outer.rbegin(), outer.rend(), [name](const Symbol& symbol) {
      return symbol.name == name->name;
    });
    if (found == outer.rend()) return Undefined(*name);
    if (found->local) PlanComprehensions();
    imported.push_back(*found);
  }
  return imported;
}

absl::Status Analyzer::CheckBatches(InTransactions& batches, uint32_t offset) {
  if (nesting_ > 0 || statement_.query.parts.size() > 1) {
    return SyntaxError("InvalidClauseComposition", offset,
                       "CALL { } IN TRANSACTIONS cannot be part of a subquery or a UNION");
  }
  analysis_.inner_transactions = analysis_.writes = true;
  // A negative number is relative to the default.
  const Expr* const count = batches.concurrency.get();
  if (count != nullptr && (count->kind != ExprKind::kLiteral || !count->literal.is_integer())) {
    GRAPHDB_RETURN_IF_ERROR(CheckPagination(batches.concurrency.get(), "CONCURRENT"));
  }
  return CheckPagination(batches.rows.get(), "OF ... ROWS");
}

absl::Status Analyzer::Visit(SubqueryClause& call) {
  const uint32_t begin = call.query->begin;
  if (call.batches.has_value()) GRAPHDB_RETURN_IF_ERROR(CheckBatches(*call.batches, begin));
  const bool in_batches = std::exchange(in_batches_, in_batches_ || call.batches.has_value());
  const int updates = updates_;
  GRAPHDB_RETURN_IF_ERROR(AnalyzeInner(
      *call.query, call.has_scope,
      [&](const SingleQuery& part, const Scope& outer) { return Imported(call, part, outer); }));
  call.writes = updates_ > updates;
  in_batches_ = in_batches;
  if (call.batches.has_value()) call.batches->graph_reads = analysis_.graph_reads;
  for (std::string column : call.query->columns) {
    if (call.role != SubqueryClause::Role::kCall)
      column = ResultVariable(*call.query, call.slots.size());
    GRAPHDB_ASSIGN_OR_RETURN(call.slots.emplace_back(), DeclareNew(column, StaticType(), begin));
  }
  if (call.batches.has_value() && !call.batches->status.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(call.batches->status_slot,
                             DeclareNew(call.batches->status, TypeOf(kMapBit), begin));
  }
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(ForeachClause& loop) {
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType list, Check(*loop.list));
  GRAPHDB_RETURN_IF_ERROR(Require(list, kListBit, *loop.list, "a list"));
  const size_t scope_size = scope_.size();
  GRAPHDB_ASSIGN_OR_RETURN(loop.slot, Declare(loop.variable, StaticType(), loop.list->begin));
  SingleQuery& body = loop.body->parts.front();
  body.layout_in = layout_;
  GRAPHDB_RETURN_IF_ERROR(AnalyzeSingle(body));
  scope_.resize(scope_size);
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(LoadCsvClause& load) {
  const uint32_t begin = load.url->begin;
  analysis_.reads_files = true;
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType url, Check(*load.url));
  GRAPHDB_RETURN_IF_ERROR(Require(url, kStringBit, *load.url, "a string"));
  const StaticType row = load.has_headers ? TypeOf(kMapBit) : ListOf(kStringBit | kNullBit);
  GRAPHDB_ASSIGN_OR_RETURN(load.slot, DeclareNew(load.variable, row, begin));
  if (!statement_.reads_csv_position) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(load.line_slot,
                           Declare(HiddenName(kLineVariable), TypeOf(kIntegerBit), begin));
  GRAPHDB_ASSIGN_OR_RETURN(load.file_slot,
                           Declare(HiddenName(kFileVariable), TypeOf(kStringBit), begin));
  return absl::OkStatus();
}

void Analyzer::KeepCsvPosition(ProjectionClause& projection) {
  const auto aggregates = [](const ReturnItem& item) { return HasAggregate(*item.expr); };
  if (!statement_.reads_csv_position || projection.is_return || projection.distinct ||
      std::any_of(projection.items.begin(), projection.items.end(), aggregates)) {
    return;
  }
  for (const absl::string_view variable : {kLineVariable, kFileVariable}) {
    const std::string name = HiddenName(variable);
    if (Find(name) == nullptr) continue;
    auto expr = std::make_unique<Expr>();
    expr->kind = ExprKind::kVariable;
    expr->name = name;
    projection.items.push_back({std::move(expr), name, true, 0});
  }
}

}  // namespace graphdb::cypher
