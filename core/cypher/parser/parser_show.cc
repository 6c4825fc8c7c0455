// SHOW and TERMINATE. Each becomes a CommandClause followed by the projections that YIELD and
// RETURN stand for.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Kind = CommandClause::Kind;

// What else Neo4j can show, by the first word after SHOW.
constexpr absl::string_view kUnsupportedListings =
    "ALIAS ALIASES POPULATED PRIVILEGE PRIVILEGES ROLE ROLES SERVER SERVERS "
    "SUPPORTED USER";

// Only YIELD shows a column that is marked with '+'. Programs may read columns by position, so new
// ones come last, whatever their place in Neo4j.
absl::string_view ColumnListOf(Kind kind) {
  switch (kind) {
    case Kind::kShowIndexes:
      return "id name state populationPercent type entityType labelsOrTypes properties "
             "owningConstraint +createStatement indexProvider lastRead readCount +trackedSince "
             "+options +failureMessage";
    case Kind::kShowConstraints:
      return "id name type entityType labelsOrTypes properties ownedIndex +createStatement "
             "+keyState propertyType +options";
    case Kind::kShowTransactions:
      return "transactionId node currentQuery status startTime elapsedTime estimatedUsedHeapMemory "
             "+conflicts +waitingFor database currentQueryId connectionId clientAddress username "
             "+outerTransactionId +metaData +parameters +planner +runtime +indexes "
             "+currentQueryStartTime +protocol +requestUri +currentQueryStatus +statusDetails "
             "+resourceInformation +activeLockCount +currentQueryActiveLockCount +cpuTime "
             "+waitTime +idleTime +currentQueryElapsedTime +currentQueryCpuTime "
             "+currentQueryWaitTime +currentQueryIdleTime +currentQueryAllocatedBytes "
             "+allocatedDirectBytes +pageHits +pageFaults +currentQueryPageHits "
             "+currentQueryPageFaults +initializationStackTrace";
    case Kind::kShowDatabases:
    case Kind::kShowDefaultDatabase:
      return "name type aliases access +databaseID +serverID address role writer requestedStatus "
             "currentStatus statusMessage default home +currentPrimariesCount "
             "+currentSecondariesCount +requestedPrimariesCount +requestedSecondariesCount "
             "+creationTime +lastStartTime +lastStopTime +store +lastCommittedTxn +replicationLag "
             "constituents +options";
    case Kind::kShowUsers:
    case Kind::kShowCurrentUser:
      return "user roles passwordChangeRequired suspended home";
    case Kind::kShowProcedures:
      return "name description mode worksOnSystem +signature +argumentDescription "
             "+returnDescription +admin +rolesExecution +rolesBoostedExecution +isDeprecated "
             "+deprecatedBy +option";
    case Kind::kShowFunctions:
      return "name category description +signature +isBuiltIn +argumentDescription "
             "+returnDescription +aggregating +rolesExecution +rolesBoostedExecution "
             "+isDeprecated +deprecatedBy";
    case Kind::kShowSettings:
      return "name value isDynamic defaultValue description +startupValue +isExplicitlySet "
             "+validValues +isDeprecated";
    default:
      return "transactionId message username";
  }
}

std::vector<std::string> ColumnsOf(Kind kind, bool all) {
  std::vector<std::string> columns;
  for (absl::string_view name : absl::StrSplit(ColumnListOf(kind), ' ')) {
    if (absl::ConsumePrefix(&name, "+") && !all) continue;
    if (kind == Kind::kShowDefaultDatabase && (name == "default" || name == "home")) continue;
    columns.emplace_back(name);
  }
  return columns;
}

std::vector<ReturnItem> ItemsOf(const std::vector<std::string>& names, uint32_t begin) {
  std::vector<ReturnItem> items;
  for (const std::string& name : names) {
    ReturnItem& item = items.emplace_back();
    item.expr = std::make_unique<Expr>();
    item.expr->kind = ExprKind::kVariable;
    item.expr->name = item.alias = name;
    item.expr->begin = item.expr->end = item.begin = begin;
    item.has_alias = true;
  }
  return items;
}

// The names under which a condition after `yielded` sees elapsedTime.
std::vector<std::string> ElapsedTimeNames(const ProjectionClause& yielded) {
  std::vector<std::string> names = {"elapsedTime"};
  for (const ReturnItem& item : yielded.items) {
    if (item.expr->name == "elapsedTime") {
      names.push_back(item.alias);
    } else {
      std::erase(names, item.alias);
    }
  }
  return names;
}

// Whether it is made of literals and parameters, and might be a number.
bool MayBeGivenNumber(const ExprPtr& expr) {
  switch (expr->kind) {
    case ExprKind::kLiteral:
      return expr->literal.is_number();
    case ExprKind::kParameter:
      return true;
    case ExprKind::kArithmetic:
    case ExprKind::kNegate:
    case ExprKind::kUnaryPlus:
    case ExprKind::kProperty:
    case ExprKind::kIndex:
    case ExprKind::kFunction:
      return std::all_of(expr->args.begin(), expr->args.end(), [](const ExprPtr& arg) {
        return arg != nullptr && (arg->kind == ExprKind::kLiteral || MayBeGivenNumber(arg));
      });
    default:
      return false;
  }
}

ExprPtr WrapIn(ExprKind kind, std::string name, ExprPtr operand) {
  auto outer = std::make_unique<Expr>();
  outer->kind = kind;
  outer->name = std::move(name);
  outer->begin = operand->begin;
  outer->end = operand->end;
  outer->args.push_back(std::move(operand));
  return outer;
}

// Turns `t` into CASE WHEN toFloatOrNull(bound) IS NULL THEN t ELSE t.milliseconds END.
void UseUnitOf(const Expr& bound, const std::vector<std::string>& names, ExprPtr& side) {
  if (side->kind == ExprKind::kArithmetic) return UseUnitOf(bound, names, side->args.front());
  if (side->kind != ExprKind::kVariable ||
      std::find(names.begin(), names.end(), side->name) == names.end()) {
    return;
  }
  ExprPtr number = WrapIn(ExprKind::kFunction, "toFloatOrNull", Clone(bound));
  ExprPtr choice = WrapIn(ExprKind::kCase, "", WrapIn(ExprKind::kIsNull, "", std::move(number)));
  choice->has_else = true;
  choice->args.push_back(Clone(*side));
  choice->args.push_back(WrapIn(ExprKind::kProperty, "milliseconds", std::move(side)));
  side = std::move(choice);
}

// Through release 775458e, elapsedTime was a number of milliseconds. A condition that compares it
// with a number keeps its meaning, instead of silently selecting nothing.
void CompareInMilliseconds(const std::vector<std::string>& names, Expr& condition) {
  std::vector<ExprPtr>& args = condition.args;
  for (const ExprPtr& arg : args) {
    if (arg != nullptr) CompareInMilliseconds(names, *arg);
  }
  if (condition.kind != ExprKind::kComparison) return;
  for (size_t i = 1; i < args.size(); ++i) {
    if (MayBeGivenNumber(args[i])) UseUnitOf(*args[i], names, args[i - 1]);
    if (MayBeGivenNumber(args[i - 1])) UseUnitOf(*args[i - 1], names, args[i]);
  }
}

// Every user may call every function and procedure, so EXECUTABLE selects all of them.
absl::Status ParseExecutable(TokenReader& in) {
  if (!in.TryWord("EXECUTABLE") || !in.TryWord("BY") || in.TryWords("CURRENT", "USER")) {
    return absl::OkStatus();
  }
  return NotSupported(in.Peek().begin, "EXECUTABLE BY a user other than CURRENT USER");
}

absl::Status ParseSchemaListing(TokenReader& in, CommandClause& command) {
  if (in.AtWord(kUnsupportedListings)) {
    return NotSupported(in.Peek().begin,
                        absl::StrCat("SHOW ", absl::AsciiStrToUpper(in.TextOf(in.Peek())),
                                     "; SHOW lists databases, users, procedures, "
                                     "functions, settings, indexes, constraints and "
                                     "transactions"));
  }
  if (in.AtWord("INDEX INDEXES", 1) && in.AtWord("BTREE FULLTEXT LOOKUP POINT RANGE TEXT VECTOR")) {
    command.type = absl::AsciiStrToUpper(in.TextOf(in.Take()));
  } else if (!in.AtWord("INDEX INDEXES", 1)) {
    if (in.TryWord("REL RELATIONSHIP")) command.entity = "RELATIONSHIP";
    if (in.AtWord("NODE")) command.entity = "NODE";
    in.TryWord("ALL NODE");
    in.TryWord("PROPERTY");
    if (in.AtWord("EXIST EXISTENCE KEY TYPE UNIQUE UNIQUENESS")) {
      command.type = absl::AsciiStrToUpper(in.TextOf(in.Peek()));
    }
    in.TryWord("EXIST EXISTENCE KEY TYPE UNIQUE UNIQUENESS");
  }
  command.kind = in.AtWord("INDEX INDEXES") ? Kind::kShowIndexes : Kind::kShowConstraints;
  if (in.TryWord("INDEX INDEXES CONSTRAINT CONSTRAINTS")) return absl::OkStatus();
  return in.Unexpected(
      "DATABASES, USERS, PROCEDURES, FUNCTIONS, SETTINGS, INDEXES, CONSTRAINTS or TRANSACTIONS");
}

}  // namespace

absl::Status Parser::ParseShowOrTerminate(SingleQuery& query) {
  const bool show = AtWord("SHOW");
  const uint32_t begin = Take().begin;
  CommandClause command;
  if (TryWord("TRANSACTION TRANSACTIONS")) {
    command.kind = show ? Kind::kShowTransactions : Kind::kTerminate;
    GRAPHDB_RETURN_IF_ERROR(ParseCommandArguments(command));
  } else {
    GRAPHDB_RETURN_IF_ERROR(show ? ParseListing(command) : Unexpected("TRANSACTION"));
  }
  const Kind kind = command.kind;
  command.columns = ColumnsOf(kind, /*all=*/true);
  query.clauses.push_back({begin, std::move(command)});
  return ParseCommandResult(kind, query);
}

bool Parser::AtCommandResult() const {
  return At(TokenKind::kEnd) || At(TokenKind::kSemicolon) || AtWord("YIELD WHERE RETURN");
}

absl::Status Parser::ParseCommandArguments(CommandClause& command) {
  if (AtCommandResult()) {
    return command.kind == Kind::kTerminate ? Unexpected("a transaction id in quotes")
                                            : absl::OkStatus();
  }
  do {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr id, ParseExpression());
    command.arguments.push_back(std::move(id));
  } while (TryTake(TokenKind::kComma));
  return absl::OkStatus();
}

absl::Status Parser::ParseListing(CommandClause& command) {
  if (TryWord("DATABASE DATABASES")) {
    command.kind = Kind::kShowDatabases;
    return AtCommandResult() ? absl::OkStatus() : ParseCommandName(command);
  }
  if (TryWord("SETTING SETTINGS")) {
    command.kind = Kind::kShowSettings;
    return ParseCommandArguments(command);
  }
  if (TryWords("DEFAULT HOME", "DATABASE")) {
    command.kind = Kind::kShowDefaultDatabase;
    return absl::OkStatus();
  }
  if (TryWords("CURRENT", "USER")) {
    command.kind = Kind::kShowCurrentUser;
    return absl::OkStatus();
  }
  const bool users = AtWord("USERS") || (AtWord("USER") && Peek(1).kind == TokenKind::kEnd);
  if (users) {
    Take();
    command.kind = Kind::kShowUsers;
    return AtWord("WITH") ? NotSupported(Peek().begin, "SHOW USERS WITH AUTH") : absl::OkStatus();
  }
  if (TryWord("PROCEDURE PROCEDURES")) {
    command.kind = Kind::kShowProcedures;
    return ParseExecutable(*this);
  }
  const bool user_defined = TryWords("USER", "DEFINED");
  const bool built_in = !user_defined && TryWords("BUILT", "IN");
  if (!user_defined && !built_in && !AtWord("CONSTRAINT CONSTRAINTS", 1)) TryWord("ALL");
  if (TryWord("FUNCTION FUNCTIONS")) {
    command.kind = Kind::kShowFunctions;
    if (user_defined || built_in) command.type = user_defined ? "USER DEFINED" : "BUILT IN";
    return ParseExecutable(*this);
  }
  return user_defined || built_in ? Unexpected("FUNCTIONS") : ParseSchemaListing(*this, command);
}

absl::Status Parser::ParseCommandResult(Kind kind, SingleQuery& query) {
  const uint32_t begin = Peek().begin;
  ProjectionClause yielded;
  const bool yields = TryKeyword(Keyword::kYield);
  if (yields) {
    GRAPHDB_ASSIGN_OR_RETURN(yielded, ParseProjection(false));
    for (const ReturnItem& item : yielded.items) {
      if (item.expr->kind == ExprKind::kVariable && !yielded.star) continue;
      return SyntaxError("UnexpectedSyntax", item.begin, "YIELD takes * or names of columns");
    }
    if (std::exchange(yielded.star, false)) {
      yielded.items = ItemsOf(ColumnsOf(kind, /*all=*/true), begin);
    }
  } else {
    yielded.items = ItemsOf(ColumnsOf(kind, /*all=*/false), begin);
    if (TryKeyword(Keyword::kWhere)) {
      GRAPHDB_ASSIGN_OR_RETURN(yielded.where, ParseExpression());
    }
  }
  if (kind == Kind::kShowTransactions && yielded.where != nullptr) {
    CompareInMilliseconds(ElapsedTimeNames(yielded), *yielded.where);
  }
  if (At(TokenKind::kIdentifier) && !AtKeyword(Keyword::kReturn) && !AtEndOfPart()) {
    if (!yields) return Unexpected("YIELD, WHERE or the end of the statement");
    query.clauses.push_back({begin, std::move(yielded)});
    GRAPHDB_ASSIGN_OR_RETURN(SingleQuery rest, ParseSingleQuery());
    for (Clause& clause : rest.clauses) query.clauses.push_back(std::move(clause));
    return absl::OkStatus();
  }
  ProjectionClause result;
  if (TryKeyword(Keyword::kReturn)) {
    GRAPHDB_ASSIGN_OR_RETURN(result, ParseProjection(true));
  } else {
    std::vector<std::string> columns;
    columns.reserve(yielded.items.size());
    for (const ReturnItem& item : yielded.items) columns.push_back(item.alias);
    result.is_return = true;
    result.items = ItemsOf(columns, begin);
  }
  query.clauses.push_back({begin, std::move(yielded)});
  query.clauses.push_back({begin, std::move(result)});
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
