// MoveToShards prints operators as the text of a program (fragment_format.h).
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/cypher/binder/semantics.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/parser/parser.h"
#include "core/cypher/runtime/fragment_format.h"

namespace graphdb::cypher {
namespace {

// Indexed by Op.
constexpr absl::string_view kOperators[] = {
    "=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "^"};

// Only a whole column may be a node, so a node may be the argument of these functions alone.
bool TakesNode(const FunctionSpec& function) {
  static constexpr absl::string_view kNames[] = {"elementId", "id", "keys", "labels", "properties"};
  return function.kind == FunctionKind::kAggregate ||
         std::find(std::begin(kNames), std::end(kNames), function.name) != std::end(kNames);
}

absl::string_view InfixOf(ExprKind kind) {
  switch (kind) {
    case ExprKind::kAnd:
      return " AND ";
    case ExprKind::kOr:
      return " OR ";
    case ExprKind::kXor:
      return " XOR ";
    case ExprKind::kStartsWith:
      return " STARTS WITH ";
    case ExprKind::kEndsWith:
      return " ENDS WITH ";
    case ExprKind::kContains:
      return " CONTAINS ";
    case ExprKind::kIn:
      return " IN ";
    default:
      return "";
  }
}

// Every operand is put in parentheses, and every constant becomes a parameter.
class Printer {
 public:
  enum class Holds : uint8_t {
    kValue,
    kNode,
    kRelationship,
    kIdentity,  // the far end of a hop, or a relationship whose properties are on another shard
  };
  struct Variable {
    std::string name;
    Holds holds = Holds::kValue;
  };

  explicit Printer(int node_slot) { variables[node_slot] = {"n", Holds::kNode}; }

  std::string Whole(const Expr& expr) { return Print(expr, 0, nullptr); }

  // Returns the pattern, and defines its variables.
  std::string Hop(const ExpandNode& hop) {
    const bool outgoing = hop.direction == graph::Direction::kOutgoing;
    variables[hop.relationship_slot] = {"r", outgoing ? Holds::kRelationship : Holds::kIdentity};
    variables[hop.to_slot] = {"m", Holds::kIdentity};
    if (hop.into || !hop.unlike.empty()) return Refuse();
    std::string types;
    for (const std::string& type : hop.types) {
      absl::StrAppend(&types, types.empty() ? ":" : "|", Name(type));
    }
    return absl::StrCat(hop.direction == graph::Direction::kIncoming ? "(n)<-[r" : "(n)-[r", types,
                        outgoing ? "]->(m)" : "]-(m)");
  }

  std::map<int, Variable> variables;  // by slot
  std::vector<const Expr*> values;
  bool ok = true;  // false after an expression that the shards do not compute

 private:
  std::string Refuse() {
    ok = false;
    return "";
  }

  std::string Name(const std::string& name) {
    if (name.empty()) return Refuse();
    return absl::StrCat("`", absl::StrReplaceAll(name, {{"`", "``"}}), "`");
  }

  // `parent` is null for a whole column.
  static bool MayRead(const Expr* parent, Holds holds) {
    if (holds == Holds::kValue) return true;
    if (parent == nullptr) return holds == Holds::kNode;
    if (parent->kind == ExprKind::kProperty || parent->kind == ExprKind::kIndex) {
      return holds != Holds::kIdentity;
    }
    if (parent->kind != ExprKind::kFunction) {
      return holds == Holds::kNode && parent->kind == ExprKind::kHasLabels;
    }
    const FunctionSpec& function = *parent->function;
    if (holds == Holds::kNode) return TakesNode(function);
    return function.name == "count" || function.name == "type" || function.name == "id" ||
           function.name == "elementId";
  }

  std::string Print(const Expr& expr, uint32_t depth, const Expr* parent) {
    if (depth > kFragmentDepthMax || !ok) return Refuse();
    if (expr.kind == ExprKind::kLiteral || expr.kind == ExprKind::kParameter) {
      values.push_back(&expr);
      return absl::StrCat("$", values.size() - 1);
    }
    if (IsVariable(expr)) {
      const auto variable = variables.find(expr.slot);
      if (variable == variables.end() || !MayRead(parent, variable->second.holds)) return Refuse();
      return variable->second.name;
    }
    std::vector<std::string> args;
    for (const ExprPtr& arg : expr.args) {
      if (arg == nullptr) return Refuse();
      args.push_back(absl::StrCat("(", Print(*arg, depth + 1, &expr), ")"));
    }
    return Combine(expr, args);
  }

  std::string Combine(const Expr& expr, const std::vector<std::string>& args) {
    if (!InfixOf(expr.kind).empty()) return absl::StrJoin(args, InfixOf(expr.kind));
    std::string text = args.empty() ? "" : args[0];
    switch (expr.kind) {
      case ExprKind::kProperty:
        return absl::StrCat(text, ".", Name(expr.name));
      case ExprKind::kIndex:
        return absl::StrCat(text, "[", args[1], "]");
      case ExprKind::kList:
        return absl::StrCat("[", absl::StrJoin(args, ", "), "]");
      case ExprKind::kNot:
        return "NOT " + text;
      case ExprKind::kNegate:
        return "-" + text;
      case ExprKind::kIsNull:
        return text + " IS NULL";
      case ExprKind::kIsNotNull:
        return text + " IS NOT NULL";
      case ExprKind::kComparison:
      case ExprKind::kArithmetic:
        for (size_t i = 0; i < expr.ops.size(); ++i) {
          absl::StrAppend(&text, " ", kOperators[static_cast<size_t>(expr.ops[i])], " ",
                          args[i + 1]);
        }
        return text;
      case ExprKind::kHasLabels:
        if (expr.names.empty() && expr.args.size() == 1) return text + " IS NOT NULL";
        for (const std::string& label : expr.names) absl::StrAppend(&text, ":", Name(label));
        return args.size() == 1 ? text : Refuse();
      case ExprKind::kCountStar:
        return "count(*)";
      case ExprKind::kFunction:
        if (expr.function->random || !expr.function->on_shards) {
          return Refuse();
        }
        // An older release knows no limit.
        if (expr.function->name == "replace" && args.size() > 3) return Refuse();
        return absl::StrCat(expr.function->name, "(", absl::StrJoin(args, ", "), ")");
      case ExprKind::kCase:
        return Case(expr, args);
      default:
        return Refuse();
    }
  }

  static std::string Case(const Expr& expr, const std::vector<std::string>& args) {
    size_t at = 0;
    std::string text = expr.has_subject ? "CASE " + args[at++] : "CASE";
    for (; at + 1 < args.size(); at += 2) {
      absl::StrAppend(&text, " WHEN ", args[at], " THEN ", args[at + 1]);
    }
    return absl::StrCat(text, expr.has_else ? " ELSE " + args.back() : "", " END");
  }
};

bool IsConstant(const Expr* expr) {
  return expr->kind == ExprKind::kLiteral || expr->kind == ExprKind::kParameter;
}

// The types that the analyzer infers for a program may be narrower than those of the statement.
bool IsValid(const std::string& program) {
  Limits limits;
  limits.query_bytes_max = kFragmentTextBytesMax;
  const absl::StatusOr<std::unique_ptr<Statement>> statement = Parse(program, limits);
  return statement.ok() && Analyze(**statement, limits, nullptr).ok();
}

// Whether a program can express the operator. Only the last one may compute new columns.
bool IsPrintable(PlanNode* node, bool last) {
  if (As<ProjectNode>(node) != nullptr || As<AggregateNode>(node) != nullptr) return last;
  return As<NodeSearchNode>(node) != nullptr || As<FilterNode>(node) != nullptr ||
         As<ExpandNode>(node) != nullptr;
}

struct Outputs {
  std::vector<const Expr*> exprs;
  std::vector<int> slots;
};

Outputs OutputsOf(PlanNode* plan) {
  Outputs columns;
  if (const auto* project = As<ProjectNode>(plan)) return {project->exprs, project->slots};
  const auto* aggregate = As<AggregateNode>(plan);
  if (aggregate == nullptr) return columns;
  columns.exprs = aggregate->keys;
  columns.exprs.insert(columns.exprs.end(), aggregate->calls.begin(), aggregate->calls.end());
  for (size_t i = 0; i < columns.exprs.size(); ++i) columns.slots.push_back(static_cast<int>(i));
  return columns;
}

// ORDER BY and LIMIT for one page, if the rows after them cannot be among the first of all pages.
std::string PrintTop(const FragmentContext& context, Printer& printer, FragmentNode& fragment) {
  const PaginateNode* page = context.page;
  if (page == nullptr || page->limit == nullptr || !IsConstant(page->limit) ||
      (page->skip != nullptr && !IsConstant(page->skip))) {
    return "";
  }
  Printer attempt = printer;
  std::string text;
  for (size_t i = 0; context.sort != nullptr && i < context.sort->keys.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? " ORDER BY " : ", ", attempt.Whole(*context.sort->keys[i]),
                    context.sort->descending[i] ? " DESC" : "");
  }
  if (!attempt.ok) return "";
  printer = std::move(attempt);
  fragment.skip = page->skip;
  fragment.limit = page->limit;
  fragment.sorts = context.sort != nullptr;
  return absl::StrCat(text, " LIMIT $", kFragmentLimit);
}

std::string PrintColumns(const Outputs& columns, const FragmentContext& context, Printer& printer,
                         FragmentNode& fragment) {
  std::vector<std::string> items;
  std::vector<std::string> names;
  std::map<int, Printer::Variable> variables;
  for (size_t i = 0; i < columns.exprs.size(); ++i) {
    names.push_back(absl::StrCat("c", i));
    items.push_back(absl::StrCat(printer.Whole(*columns.exprs[i]), " AS ", names.back()));
    variables[columns.slots[i]] = {names.back(), IsVariable(*columns.exprs[i])
                                                     ? Printer::Holds::kNode
                                                     : Printer::Holds::kValue};
  }
  printer.variables = std::move(variables);
  fragment.slots = columns.slots;
  return absl::StrCat(context.distinct != nullptr ? " WITH DISTINCT " : " WITH ",
                      absl::StrJoin(items, ", "), " RETURN ", absl::StrJoin(names, ", "),
                      PrintTop(context, printer, fragment));
}

}  // namespace

bool RunsOnShards(const Expr& expr, int slot, const ExpandNode* hop) {
  Printer printer(slot);
  if (hop != nullptr) printer.Hop(*hop);
  printer.Whole(expr);
  return printer.ok;
}

bool MoveToShards(PlanPtr& plan, const FragmentContext& context) {
  auto fragment = std::make_unique<FragmentNode>();
  std::vector<PlanNode*> steps;
  for (PlanNode* node = plan.get(); fragment->search == nullptr; node = node->children[0].get()) {
    if (!IsPrintable(node, node == plan.get())) return false;
    steps.insert(steps.begin(), node);
    fragment->search = As<NodeSearchNode>(node);
  }
  Printer printer(fragment->search->slot);
  fragment->program = std::string(kFragmentPrologue);
  const FilterNode* filter = nullptr;
  for (PlanNode* step : steps) {
    if (const auto* hop = As<ExpandNode>(step)) {
      absl::StrAppend(&fragment->program, " MATCH ", printer.Hop(*hop), " WITH n, r, m");
      fragment->expands = true;
    }
    if (As<FilterNode>(step) == nullptr) continue;
    filter = As<FilterNode>(step);
    // A WITH for each predicate: as in a filter, none is tested after one that is not true.
    for (size_t i = 0; i < filter->predicates.size(); ++i) {
      if (i > 0) fragment->program += fragment->expands ? " WITH n, r, m" : " WITH n";
      absl::StrAppend(&fragment->program, " WHERE ", printer.Whole(*filter->predicates[i]));
    }
  }
  const Outputs columns = OutputsOf(plan.get());
  if (filter == plan.get()) {
    fragment->program += " RETURN n";
    fragment->slots.push_back(fragment->search->slot);
  } else {
    fragment->program += PrintColumns(columns, context, printer, *fragment);
  }
  const bool sends_all = filter == nullptr && As<ProjectNode>(plan.get()) != nullptr &&
                         !fragment->sorts &&
                         std::any_of(columns.exprs.begin(), columns.exprs.end(),
                                     [](const Expr* expr) { return IsVariable(*expr); });
  if (!printer.ok || sends_all || fragment->slots.empty() || !IsValid(fragment->program)) {
    return false;
  }
  fragment->values = std::move(printer.values);
  fragment->width = plan->width;
  fragment->estimate = plan->estimate;
  fragment->local = std::move(plan);
  plan = std::move(fragment);
  return true;
}

}  // namespace graphdb::cypher
