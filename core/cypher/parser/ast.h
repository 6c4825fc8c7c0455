// The syntax tree of a statement. The parser fills it; Analyze (semantics.h)
// resolves names to slots of the row, in place; the planner takes it apart.
//
// Invariants:
//   1. Expr::depth is 1 + the greatest depth of its children and at most
//      Limits::nesting_depth_max: walking an expression may recurse. Chains of
//      one precedence level (a OR b OR c, 1 + 2 - 3) are one node with many
//      children, so length is no depth.
//   2. begin..end is the text of the expression.
//
// Plain data; thread-safe once analyzed (nothing changes it then).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/cypher/value/datum.h"
#include "core/graph/schema.h"

namespace graphdb::cypher {

struct BuiltinProcedure;
struct CallClause;
struct Expr;
using ExprPtr = std::unique_ptr<Expr>;
struct FunctionSpec;
struct PathPattern;
struct Query;
struct RepeatedPattern;
struct ValueType;

inline constexpr int kNoSlot = -1;

// Variables that the parser or the analysis introduces begin with this, and `*` leaves them out.
inline constexpr absl::string_view kHiddenPrefix = "\x01";
std::string HiddenName(absl::string_view name);

enum class ExprKind : uint8_t {
  kLiteral,
  kParameter,  // name
  kVariable,   // name, slot
  kProperty,   // args[0] . name
  kIndex,      // args[0] [ args[1] ]
  kSlice,      // args[0] [ args[1] .. args[2] ], either may be null
  kList,       // args
  kMap,        // names: args
  kAnd,        // args, 2 or more
  kOr,
  kXor,
  kNot,         // args[0]
  kComparison,  // args[0] ops[0] args[1] ops[1] args[2] ...
  kArithmetic,  // likewise, folded from the left
  kNegate,      // args[0]
  kUnaryPlus,
  kStartsWith,  // args[0], args[1]
  kEndsWith,
  kContains,
  kRegex,
  kIn,
  kIsNull,  // args[0]
  kIsNotNull,
  kIsTyped,    // args[0] is of `type`, whose text is `name`
  kHasLabels,  // args[0] has all of names, and passes the tests args[1], ...: see ParseLabels
  kFunction,   // name(args), distinct
  kCountStar,
  kCase,          // args: [subject] {when, then} [else]; has_subject, has_else
  kExtendedCase,  // likewise with a subject, but each WHEN is a predicate on kCaseSubject
  kCaseSubject,
  kListComprehension,     // name IN args[0] WHERE args[1] | args[2]; 1 and 2 may be null
  kQuantifier,            // name = all, any, none, single; names[0] IN args[0] WHERE args[1]
  kReduce,                // names[0] = args[0], names[1] IN args[1] | args[2]
  kMapProjection,         // args[0] { names[i]: args[i + 1] }; a null argument is .*
  kPatternPredicate,      // pattern
  kPatternComprehension,  // pattern WHERE args[0] | args[1]; args[0] may be null
  kSubquery,              // name = exists, count, collect; subquery
  kSlot,                  // made by Analyze: the value of `slot`
  kOuter,  // made by Analyze: `slot` of the outer row of the subquery with the number `slot2`
};

enum class Op : uint8_t {
  kEqual,
  kNotEqual,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual,
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kPower,
};

struct Expr {
  ExprKind kind = ExprKind::kLiteral;
  bool distinct = false;
  bool has_subject = false;
  bool has_else = false;
  // Of a variable: bound inside the expression (comprehension, quantifier).
  bool local = false;
  uint16_t depth = 1;
  uint32_t begin = 0;
  uint32_t end = 0;
  int slot = kNoSlot;   // of a variable; of a comprehension its element; of a pattern its result
  int slot2 = kNoSlot;  // of reduce: the accumulator; of a subquery: the row number
  // Of a comprehension, quantifier or reduce() whose variable a pattern inside uses: a
  // plan computes it into result_slot (of a quantifier: its predicate's values).
  bool planned = false;
  int result_slot = kNoSlot;
  const FunctionSpec* function = nullptr;  // set by the binder
  Datum literal;
  std::string name;
  std::vector<std::string> names;
  std::vector<Op> ops;
  std::vector<ExprPtr> args;
  std::unique_ptr<PathPattern> pattern;
  std::unique_ptr<Query> subquery;
  std::shared_ptr<const ValueType> type;

  Expr();
  Expr(Expr&& other) noexcept;
  Expr& operator=(Expr&& other) noexcept;
  ~Expr();
};

ExprPtr Clone(const Expr& expr);
// Same shape and names; positions and slots don't matter.
bool SameExpr(const Expr& a, const Expr& b);

enum class PatternDirection : uint8_t { kRight, kLeft, kBoth };

// What a path may repeat: nodes but no relationships, both, or neither.
enum class PathMode : uint8_t { kTrail, kWalk, kAcyclic };

struct NodePattern {
  uint32_t begin = 0;
  std::string variable;  // empty: anonymous
  int slot = kNoSlot;
  bool bound = false;  // by an earlier clause or earlier in this pattern
  bool parenthesised_alone = false;
  std::vector<std::string> labels;
  std::vector<ExprPtr> label_tests;  // as those of kHasLabels
  ExprPtr dynamic_labels;            // only in CREATE and MERGE: a list of the arguments of $()
  ExprPtr properties;                // a map or a parameter
  ExprPtr where;
};

struct RelationshipPattern {
  uint32_t begin = 0;
  std::string variable;
  int slot = kNoSlot;
  bool bound = false;
  PatternDirection direction = PatternDirection::kBoth;
  bool both_arrows = false;  // <-[]->
  std::vector<std::string> types;
  ExprPtr dynamic_type;  // as NodePattern::dynamic_labels
  ExprPtr properties;
  ExprPtr where;
  bool variable_length = false;
  std::optional<uint64_t> min;
  std::optional<uint64_t> max;
  // If set, this hop of variable length stands for `min` to `max` matches of that pattern, and its
  // slot receives all their relationships. Only a MATCH clause has such a hop.
  std::unique_ptr<RepeatedPattern> repeated;
  // A hop of variable length that is a walk has `repeated` and `max`.
  PathMode mode = PathMode::kTrail;
};

// Of the matches between two nodes, the `count` shortest, or all that have one of the `count`
// smallest lengths.
struct PathSelector {
  uint64_t count = 1;
  bool groups = false;
  std::string parameter = {};  // if set, its value takes the place of `count`
};

enum class Shortest : uint8_t { kNo, kOne, kAll };

struct PathPattern {
  uint32_t begin = 0;
  Shortest shortest = Shortest::kNo;  // if set, it has one relationship, of variable length
  std::string variable;
  int slot = kNoSlot;
  std::vector<NodePattern> nodes;  // one more than relationships
  std::vector<RelationshipPattern> relationships;
  // These three only in a MATCH clause. The WHERE of that clause applies after the selector.
  ExprPtr where;
  std::optional<PathSelector> selector;
  std::optional<PathMode> written_mode;

  PathPattern();
  ~PathPattern();
  PathPattern(PathPattern&&) noexcept;
  PathPattern& operator=(PathPattern&&) noexcept;
};

struct RepeatedPattern {
  // A variable is one element inside the pattern, and the list of these outside it.
  struct Variable {
    std::string name;
    bool is_node = false;
    int item_slot = kNoSlot;
    int list_slot = kNoSlot;
  };
  PathPattern path;
  // Set by Analyze.
  std::vector<Variable> variables;
  std::vector<int> needs;  // the slots outside it that its conditions read
};

// Calls f for each expression inside a pattern that is matched.
template <typename F>
void ForEachExpr(const PathPattern& pattern, F f) {
  const auto visit = [&f](const auto& element) {
    if (element.properties != nullptr) f(*element.properties);
    if (element.where != nullptr) f(*element.where);
  };
  const auto visit_path = [&f, &visit](const PathPattern& path) {
    for (const NodePattern& node : path.nodes) visit(node);
    for (const RelationshipPattern& relationship : path.relationships) visit(relationship);
    if (path.where != nullptr) f(*path.where);
  };
  visit_path(pattern);
  for (const RelationshipPattern& hop : pattern.relationships) {
    if (hop.repeated != nullptr) visit_path(hop.repeated->path);
  }
}

struct SortItem {
  ExprPtr expr;
  bool descending = false;
};

struct ReturnItem {
  ExprPtr expr;
  std::string alias;
  bool has_alias = false;  // written with AS, or a plain variable
  uint32_t begin = 0;
};

struct MatchClause {
  bool optional = false;
  std::vector<PathPattern> paths;
  ExprPtr where;
  int row_slot = kNoSlot;  // of OPTIONAL MATCH: numbers the rows before
  // SEARCH, as a call of SearchProcedure() that binds an element of the pattern beforehand.
  std::unique_ptr<CallClause> search;
};

struct UnwindClause {
  ExprPtr list;
  std::string variable;
  int slot = kNoSlot;
};

struct CreateClause {
  std::vector<PathPattern> paths;
};

struct SetItem {
  enum class Kind : uint8_t { kProperty, kReplace, kMerge, kLabels };
  Kind kind = Kind::kProperty;
  ExprPtr target;  // the element
  std::string property;
  ExprPtr key;  // if set, it gives the name of the property
  std::vector<std::string> labels;
  ExprPtr value;  // of kLabels: null, or as NodePattern::dynamic_labels
  uint32_t begin = 0;
  bool begins_clause = false;  // MERGE joins the items of its SET clauses
};

struct SetClause {
  std::vector<SetItem> items;
};

struct RemoveClause {  // kProperty and kLabels items without value
  std::vector<SetItem> items;
};

struct MergeClause {
  PathPattern path;
  std::vector<SetItem> on_create;
  std::vector<SetItem> on_match;
  std::vector<UnwindClause> hoisted;  // by Analyze: values of properties that hold patterns
  bool reads_itself = false;  // by Analyze: a property may depend on another element of the path
};

struct DeleteClause {
  bool detach = false;
  std::vector<ExprPtr> targets;
};

// WITH, RETURN, and FINISH, which returns no items. After Analyze: `items` and `hidden` are
// computed from the row before (or from groups) into slots 0..n-1 of a new row layout.
struct ProjectionClause {
  // kImplied stands for another piece of syntax, and so does not import variables into CALL { }.
  enum class Origin : uint8_t { kWritten, kImplied, kLet };
  Origin origin = Origin::kWritten;
  bool is_return = false;
  bool distinct = false;
  bool star = false;
  std::vector<ReturnItem> items;
  std::optional<std::vector<ExprPtr>> group_by;  // Analyze turns it into a WITH of its own
  std::vector<SortItem> order_by;
  ExprPtr skip;
  ExprPtr limit;
  ExprPtr where;  // of WITH

  // Filled by Analyze.
  std::vector<ExprPtr> hidden;    // columns only ORDER BY and WHERE see
  std::vector<int> hidden_slots;  // of the new layout
  bool aggregates = false;
  int layout_groups = 0;              // with aggregates: of the rows of keys and aggregations
  std::vector<ExprPtr> keys;          // grouping keys, over the row before
  std::vector<ExprPtr> aggregations;  // calls, over the row before
  int layout_out = 0;                 // of items, hidden, and what follows
};

struct CallClause {
  std::string procedure;
  uint32_t begin = 0;
  bool optional = false;
  bool has_arguments = false;
  std::vector<ExprPtr> arguments;
  bool yield_star = false;
  bool has_yield = false;
  bool stands_alone = false;  // set by Analyze: what it yields is the result
  struct Yield {
    std::string field;
    std::string variable;
    uint32_t begin = 0;
    int slot = kNoSlot;
    int field_index = -1;
  };
  std::vector<Yield> yields;
  ExprPtr where;
  const BuiltinProcedure* builtin = nullptr;  // set by Analyze, unless a test has registered it
  int graph_reads = 0;                        // Analysis::graph_reads up to and including the call
};

struct InTransactions {
  enum class OnError : uint8_t { kFail, kContinue, kBreak };
  bool concurrent = false;
  ExprPtr concurrency;  // null: the default
  ExprPtr rows;         // null: the default
  OnError on_error = OnError::kFail;
  std::string status;  // the variable of REPORT STATUS, if there is one
  int status_slot = kNoSlot;
  int graph_reads = 0;  // Analysis::graph_reads up to the end of the subquery
};

// CALL { } or CALL (variables) { }.
struct SubqueryClause {
  // The other roles stand for WHEN, and for a UNION in braces or beside NEXT. Such a subquery is
  // followed by a projection without items, to which Analyze adds its columns.
  enum class Role : uint8_t {
    kCall,
    kEachRow,
    kAllRows,  // each part of it receives all rows together
  };
  Role role = Role::kCall;
  bool optional = false;
  bool has_scope = false;  // otherwise a leading WITH imports variables
  bool imports_all = false;
  std::vector<ExprPtr> imports;
  std::unique_ptr<Query> query;
  std::optional<InTransactions> batches;
  // Set by Analyze.
  bool writes = false;
  std::vector<int> slots;  // of the columns of `query`
};

struct ForeachClause {
  std::string variable;
  int slot = kNoSlot;
  ExprPtr list;
  std::unique_ptr<Query> body;  // of one part
};

struct LoadCsvClause {
  bool has_headers = false;
  ExprPtr url;
  std::string variable;
  std::optional<char> delimiter;
  int slot = kNoSlot;
  // For linenumber() and file(), if the statement calls one of them.
  int line_slot = kNoSlot;
  int file_slot = kNoSlot;
};

// The points within a box, or within a distance of a center.
struct Region {
  const Expr* from = nullptr;  // the lower left corner, or the center
  const Expr* to = nullptr;    // the upper right corner, or the distance
  bool is_box = false;
};

// CREATE or DROP of an index or constraint, SHOW or TERMINATE. It is the first clause of its
// statement.
struct CommandClause {
  enum class Kind : uint8_t {
    kCreate,
    kDrop,
    kShowIndexes,
    kShowConstraints,
    kShowTransactions,
    kTerminate,
    kShowDatabases,
    kShowDefaultDatabase,
    kShowUsers,
    kShowCurrentUser,
    kShowProcedures,
    kShowFunctions,
    kShowSettings,
  };
  Kind kind = Kind::kCreate;
  bool constraint = false;
  bool conditional = false;      // IF EXISTS or IF NOT EXISTS
  bool lookup = false;           // CREATE LOOKUP INDEX
  graph::IndexDefinition index;  // without its name and its options
  ExprPtr options;
  std::string type;                // of the indexes, constraints or functions to show; empty: all
  std::string entity;              // of the constraints to show; empty: both
  std::vector<ExprPtr> arguments;  // the name, the names of settings, or the ids of transactions
  std::vector<std::string> columns;
  std::vector<int> slots;  // of the columns

  bool writes() const { return kind == Kind::kCreate || kind == Kind::kDrop; }
  bool on_schema() const {
    return writes() || kind == Kind::kShowIndexes || kind == Kind::kShowConstraints;
  }
  bool on_transactions() const {
    return kind == Kind::kShowTransactions || kind == Kind::kTerminate;
  }
};

struct Clause {
  uint32_t begin = 0;
  std::variant<MatchClause, UnwindClause, CreateClause, SetClause, RemoveClause, MergeClause,
               DeleteClause, ProjectionClause, CallClause, CommandClause, SubqueryClause,
               ForeachClause, LoadCsvClause>
      body;
};

// Whether it is CREATE, MERGE, SET, REMOVE, DELETE or FOREACH.
bool IsUpdate(const Clause& clause);

struct SingleQuery {
  std::vector<Clause> clauses;
  int layout_in = 0;  // of the row before the first clause
  // Set by Analyze if it returns the columns of a UNION in another order: its slot for each.
  std::vector<int> column_slots;
};

struct Query {
  std::vector<SingleQuery> parts;  // of UNION
  bool union_all = false;
  bool conditional = false;  // the parts are the branches of a WHEN
  uint32_t begin = 0;
  // Set by Analyze.
  std::vector<std::string> columns;
  int number = 0;            // of a subquery
  std::vector<int> imports;  // the slots of the outer row that a subquery may read
  std::vector<int> reads;    // of a subquery in an expression: those that it names
};

struct ParameterUse {
  std::string name;
  uint32_t begin = 0;
};

struct Statement {
  std::string text;
  std::vector<ParameterUse> parameters;  // all that it names
  bool explain = false;
  bool profile = false;
  bool reads_csv_position = false;  // it calls linenumber() or file()
  Query query;
};

// The name of the expression that the parser makes of allReduce(). Its args[0] is a kReduce.
inline constexpr absl::string_view kAllReduce = "allReduce";
// Null unless it is such an expression.
const Expr* ListOfAllReduce(const Expr& expr);

// For clauses and expressions that stand for other syntax at `offset`.
ExprPtr MakeExpr(ExprKind kind, uint32_t offset, std::string name = "");
ExprPtr MakeLiteral(Datum value, uint32_t offset);
// WITH, so far without items.
ProjectionClause ImpliedWith(bool star);
void AddItem(ExprPtr expr, std::string alias, ProjectionClause& projection);

bool IsVariable(const Expr& expr);
// Whether it is a call of linenumber() or file().
bool IsCsvPosition(const Expr& expr);

}  // namespace graphdb::cypher
