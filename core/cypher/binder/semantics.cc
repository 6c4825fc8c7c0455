#include "core/cypher/binder/semantics.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// The parts of a UNION are joined by the names of their columns.
absl::Status MatchColumns(const Query& query, const std::vector<std::string>& own,
                          SingleQuery& part) {
  const std::vector<std::string>& wanted = query.columns;
  std::map<absl::string_view, int> slots;
  for (size_t i = 0; i < own.size(); ++i) slots.emplace(own[i], static_cast<int>(i));
  for (const std::string& name : wanted) {
    const auto slot = slots.find(name);
    if (slot != slots.end()) part.column_slots.push_back(slot->second);
  }
  if (own.size() == wanted.size() && part.column_slots.size() == wanted.size()) {
    return absl::OkStatus();
  }
  return SyntaxError(
      "DifferentColumnsInUnion", part.clauses.back().begin,
      absl::StrCat(query.conditional ? "the branches of a WHEN" : "the parts of a UNION",
                   " need columns of the same names"));
}

}  // namespace

absl::StatusOr<Analysis> Analyze(Statement& statement, const Limits& limits,
                                 const ProcedureRegistry* procedures) {
  absl::StatusOr<Analysis> analysis = Analyzer(statement, limits, procedures).Run();
  if (!analysis.ok()) return RenderError(analysis.status(), statement.text);
  return analysis;
}

absl::StatusOr<Analysis> Analyzer::Run() {
  for (SingleQuery& part : statement_.query.parts) {
    scope_.clear();
    NewLayout();
    GRAPHDB_RETURN_IF_ERROR(AnalyzePart(statement_.query, part));
  }
  if (analysis_.inner_transactions && update_outside_batches_at_.has_value()) {
    return SyntaxError("InvalidClauseComposition", *update_outside_batches_at_,
                       "a statement with CALL { } IN TRANSACTIONS can write only inside it");
  }
  if (analysis_.writes || analysis_.reads_files) analysis_.uses_graph = true;
  if (analysis_.is_system || statement_.explain)
    analysis_.is_repeatable = analysis_.reads_repeat = false;
  if (analysis_.has_updates) analysis_.advice.names.clear();  // it may be about to create them
  analysis_.scope = finder_.scope();
  return std::move(analysis_);
}

absl::StatusOr<int> Analyzer::NewSlot(uint32_t offset) {
  int& width = analysis_.layout_widths[static_cast<size_t>(layout_)];
  if (width >= static_cast<int>(limits_.variables_max)) {
    return WithOffset(
        LimitError("variables_max", absl::StrCat("the statement has more variables than "
                                                 "variables_max = ",
                                                 limits_.variables_max)),
        offset);
  }
  return width++;
}

int Analyzer::NewLayout() {
  analysis_.layout_widths.push_back(0);
  layout_ = static_cast<int>(analysis_.layout_widths.size()) - 1;
  return layout_;
}

Symbol* Analyzer::Find(absl::string_view name) {
  const auto it = std::find_if(scope_.rbegin(), scope_.rend(),
                               [&](const Symbol& symbol) { return symbol.name == name; });
  return it == scope_.rend() ? nullptr : &*it;
}

absl::StatusOr<int> Analyzer::Declare(absl::string_view name, StaticType type, uint32_t offset,
                                      bool local) {
  Symbol symbol;
  symbol.name = std::string(name);
  GRAPHDB_ASSIGN_OR_RETURN(symbol.slot, NewSlot(offset));
  symbol.type = type;
  symbol.local = local;
  symbol.declared_by = clause_number_;
  scope_.push_back(std::move(symbol));
  return scope_.back().slot;
}

absl::Status Analyzer::AnalyzePart(Query& query, SingleQuery& part) {
  part.layout_in = layout_;
  analysis_.columns.clear();
  GRAPHDB_RETURN_IF_ERROR(AnalyzeSingle(part));
  if (&part != query.parts.data() && analysis_.columns != query.columns) {
    GRAPHDB_RETURN_IF_ERROR(MatchColumns(query, analysis_.columns, part));
    analysis_.columns = query.columns;
  }
  query.columns = analysis_.columns;
  const auto* call = std::get_if<SubqueryClause>(&part.clauses.back().body);
  if (call != nullptr && !call->slots.empty() && subqueries_ == 0) {
    return SyntaxError("InvalidClauseComposition", part.clauses.back().begin,
                       "a query cannot end with a CALL { } that returns rows; add RETURN");
  }
  return absl::OkStatus();
}

absl::Status Analyzer::AnalyzeSingle(SingleQuery& query) {
  for (auto clause = query.clauses.begin(); clause != query.clauses.end(); ++clause) {
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<ProjectionClause> with,
                             SplitOff(*clause, scope_, clause == query.clauses.begin()));
    if (with.has_value()) {
      clause = query.clauses.insert(clause, Clause{clause->begin, *std::move(with)});
    }
    GRAPHDB_RETURN_IF_ERROR(AnalyzeClause(*clause, query.clauses.size() == 1));
    const auto* const call = std::get_if<SubqueryClause>(&clause->body);
    if (call != nullptr && call->role != SubqueryClause::Role::kCall) {
      ForwardColumns(*call->query, std::get<ProjectionClause>(std::next(clause)->body));
    }
  }
  return absl::OkStatus();
}

absl::Status Analyzer::NoteWrite(uint32_t offset) {
  if (subqueries_ > 0) {
    return SyntaxError("InvalidClauseComposition", offset, "a subquery can't write");
  }
  analysis_.writes = analysis_.has_updates = true;
  ++updates_;
  if (!in_batches_) update_outside_batches_at_ = offset;
  return absl::OkStatus();
}

absl::Status Analyzer::AnalyzeClause(Clause& clause, bool only) {
  ++clause_number_;
  aggregates_allowed_ = false;
  inside_aggregate_ = false;
  predicate_position_ = false;
  const auto* command = std::get_if<CommandClause>(&clause.body);
  if (IsUpdate(clause) || (command != nullptr && command->writes())) {
    GRAPHDB_RETURN_IF_ERROR(NoteWrite(clause.begin));
  }
  if (auto* call = std::get_if<CallClause>(&clause.body)) {
    call->stands_alone = only && nesting_ == 0;
    if (call->yield_star && !call->stands_alone) {
      return SyntaxError("UnexpectedSyntax", clause.begin,
                         "YIELD * is for a CALL that stands alone");
    }
    if (call->stands_alone && !call->has_yield) call->yield_star = true;
  }
  return std::visit([this](auto& body) { return Visit(body); }, clause.body);
}

absl::Status Analyzer::Visit(MatchClause& match) {
  advisor_.NoteMatch(match);
  if (match.optional) {
    GRAPHDB_ASSIGN_OR_RETURN(match.row_slot, NewSlot(match.paths[0].begin));
  }
  if (match.search != nullptr) GRAPHDB_RETURN_IF_ERROR(CheckSearch(match));
  for (PathPattern& path : match.paths) {
    GRAPHDB_RETURN_IF_ERROR(CheckPath(path, PatternMode::kMatch));
  }
  for (PathPattern& path : match.paths) GRAPHDB_RETURN_IF_ERROR(CheckMatchConditions(path));
  return match.where == nullptr ? absl::OkStatus() : CheckPredicate(*match.where);
}

absl::Status Analyzer::Visit(UnwindClause& unwind) {
  GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*unwind.list));
  if (Find(unwind.variable) != nullptr) {
    return SyntaxError("VariableAlreadyBound", unwind.list->end,
                       absl::StrCat("variable '", unwind.variable, "' is already bound"));
  }
  StaticType item;
  if (type.mask == kListBit && type.element != 0) item.mask = type.element;
  GRAPHDB_ASSIGN_OR_RETURN(unwind.slot, Declare(unwind.variable, item, unwind.list->begin));
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(CreateClause& create) {
  for (PathPattern& path : create.paths) {
    GRAPHDB_RETURN_IF_ERROR(CheckPath(path, PatternMode::kCreate));
  }
  return absl::OkStatus();
}

absl::Status Analyzer::CheckSetItems(std::vector<SetItem>& items) {
  for (SetItem& item : items) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType target, Check(*item.target));
    const KindMask kinds =
        item.kind == SetItem::Kind::kLabels ? kNodeBit : kNodeBit | kRelationshipBit | kMapBit;
    GRAPHDB_RETURN_IF_ERROR(Require(target, kinds, *item.target, "a node or a relationship"));
    if (item.key != nullptr) {
      GRAPHDB_ASSIGN_OR_RETURN(const StaticType key, Check(*item.key));
      GRAPHDB_RETURN_IF_ERROR(Require(key, kStringBit, *item.key, "a string"));
    }
    if (item.value == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType value, Check(*item.value));
    if (item.kind == SetItem::Kind::kReplace || item.kind == SetItem::Kind::kMerge) {
      GRAPHDB_RETURN_IF_ERROR(Require(value, kMapBit | kNodeBit | kRelationshipBit, *item.value,
                                      "a map, a node or a relationship"));
    }
  }
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(SetClause& set) { return CheckSetItems(set.items); }
absl::Status Analyzer::Visit(RemoveClause& remove) { return CheckSetItems(remove.items); }

absl::Status Analyzer::Visit(MergeClause& merge) {
  merge.hoisted = HoistPatterns(merge.path);
  for (UnwindClause& value : merge.hoisted) GRAPHDB_RETURN_IF_ERROR(Visit(value));
  const size_t known = scope_.size();
  std::set<std::string> used;
  std::set<std::string>* const outer = std::exchange(used_names_, &used);
  const absl::Status checked = CheckPath(merge.path, PatternMode::kMerge);
  used_names_ = outer;
  GRAPHDB_RETURN_IF_ERROR(checked);
  for (size_t i = known; i < scope_.size(); ++i) {
    if (used.contains(scope_[i].name)) merge.reads_itself = true;
  }
  GRAPHDB_RETURN_IF_ERROR(CheckSetItems(merge.on_create));
  return CheckSetItems(merge.on_match);
}

absl::Status Analyzer::Visit(DeleteClause& clause) {
  for (ExprPtr& target : clause.targets) {
    if (target->kind == ExprKind::kHasLabels) {
      return SyntaxError("InvalidDelete", target->begin,
                         "DELETE takes an element; to take a label off use REMOVE");
    }
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*target));
    GRAPHDB_RETURN_IF_ERROR(Require(type, kNodeBit | kRelationshipBit | kPathBit, *target,
                                    "a node, a relationship or a path"));
  }
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(CommandClause& command) {
  analysis_.is_system = true;
  if (command.writes()) analysis_.changes_schema = true;
  if (command.on_schema()) analysis_.uses_graph = true;
  if (command.on_transactions() || command.kind == CommandClause::Kind::kShowUsers ||
      command.kind == CommandClause::Kind::kShowSettings) {
    analysis_.needs_admin = true;
  }
  std::vector<Expr*> given;
  for (const ExprPtr& argument : command.arguments) given.push_back(argument.get());
  if (command.options != nullptr) given.push_back(command.options.get());
  for (Expr* const argument : given) {
    if (HoldsPattern(*argument)) {
      return SyntaxError("NonConstantExpression", argument->begin,
                         "the argument of a command cannot depend on the graph");
    }
    GRAPHDB_RETURN_IF_ERROR(Check(*argument).status());
  }
  for (const std::string& column : command.columns) {
    GRAPHDB_ASSIGN_OR_RETURN(command.slots.emplace_back(), Declare(column, StaticType(), 0));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
