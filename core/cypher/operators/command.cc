// CREATE and DROP of indexes and constraints, SHOW and TERMINATE. parser_show.cc lists the columns.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/civil_time.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/evaluate.h"
#include "core/cypher/lexer.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/server_rows.h"

namespace graphdb::cypher {
namespace {

using Kind = CommandClause::Kind;

Datum CreateStatement(const graph::IndexDefinition& index) {
  if (index.properties.empty()) return Datum();
  std::vector<std::string> properties;
  for (const std::string& name : index.properties)
    properties.push_back("n." + QuoteIdentifier(name));
  return Datum::String(absl::StrCat(
      index.unique ? "CREATE CONSTRAINT " : "CREATE RANGE INDEX ", QuoteIdentifier(index.name),
      " FOR (n", index.label.empty() ? "" : ":" + QuoteIdentifier(index.label),
      index.unique ? ") REQUIRE (" : ") ON (", absl::StrJoin(properties, ", "),
      index.unique ? ") IS UNIQUE" : ")"));
}

Datum ListOrNull(const std::vector<std::string>& names) {
  DatumList items;
  for (const std::string& name : names) {
    if (!name.empty()) items.push_back(Datum::String(name));
  }
  return items.empty() ? Datum() : Datum::List(std::move(items));
}

Datum Number(uint64_t value) { return Datum::Integer(static_cast<int64_t>(value)); }

// ISO 8601, in UTC.
Datum TimeText(int64_t unix_ms) {
  const absl::CivilSecond time = absl::CivilSecond(1970, 1, 1) + unix_ms / 1000;
  return Datum::String(absl::StrFormat("%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", time.year(),
                                       time.month(), time.day(), time.hour(), time.minute(),
                                       time.second(), unix_ms % 1000));
}

class Command : public Operator {
 public:
  Command(ExecutionContext& context, const CommandNode& plan)
      : Operator(context), command_(*plan.command), rows_(plan.width) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (std::exchange(done_, true)) co_return false;
    GRAPHDB_CO_RETURN_IF_ERROR(ReadArguments());
    if (!IsAvailable()) co_return NotSupported(kNoOffset, "this command in this context");
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Run());
    *out = std::move(rows_);
    co_return !out->empty();
  }

 private:
  bool IsAvailable() const {
    const ExecuteOptions& options = context_.options();
    if (command_.on_transactions()) return options.transactions != nullptr;
    if (command_.on_schema()) return options.schema != nullptr;
    return options.server != nullptr || command_.kind == Kind::kShowProcedures ||
           command_.kind == Kind::kShowFunctions;
  }

  absl::Status ReadArguments() {
    DatumList scratch(rows_.width());
    for (const ExprPtr& expr : command_.arguments) {
      GRAPHDB_ASSIGN_OR_RETURN(const Datum value, Evaluate(*expr, scratch.data(), context_.eval()));
      const bool several = command_.on_transactions() || command_.kind == Kind::kShowSettings;
      for (const Datum& item : value.is_list() && several ? value.list() : DatumList{value}) {
        if (!item.is_string() || item.string().empty()) {
          return RuntimeError(
              "TypeError", "InvalidArgumentType",
              absl::StrCat(command_.on_transactions() ? "a transaction id" : "a name",
                           " must be a string that is not empty"),
              expr->begin);
        }
        names_.push_back(item.string());
      }
    }
    return absl::OkStatus();
  }

  Task<absl::Status> Run() {
    switch (command_.kind) {
      case Kind::kCreate:
        return Create();
      case Kind::kDrop:
        return Drop();
      case Kind::kShowTransactions:
        return ShowTransactions();
      case Kind::kTerminate:
        return Terminate();
      default:
        return command_.on_schema() ? ShowSchema() : ShowServer();
    }
  }

  std::vector<DatumMap> ServerRows() const {
    const ServerInfo* const server = context_.options().server;
    switch (command_.kind) {
      case Kind::kShowDatabases:
        return DatabaseRows(*server, names_.empty() ? absl::string_view() : names_[0]);
      case Kind::kShowDefaultDatabase:
        return DatabaseRows(*server, kDefaultDatabase);
      case Kind::kShowProcedures:
        return ProcedureRows();
      case Kind::kShowFunctions:
        return FunctionRows(command_.type != "USER DEFINED", command_.type != "BUILT IN");
      case Kind::kShowSettings:
        return SettingRows(*server, command_.arguments.empty() ? nullptr : &names_);
      default:
        return UserRows(*server, command_.kind == Kind::kShowCurrentUser);
    }
  }

  Task<absl::Status> ShowServer() {
    for (DatumMap& named : ServerRows()) {
      Datum* const row = rows_.Add();
      for (size_t i = 0; i < command_.columns.size(); ++i) {
        row[command_.slots[i]] = std::move(named[command_.columns[i]]);
      }
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Create() {
    graph::IndexDefinition index;
    if (!names_.empty()) index.name = names_[0];
    index.label = command_.label;
    index.properties = command_.properties;
    index.unique = command_.constraint;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool added, co_await context_.options().schema->Create(
                                                      std::move(index), command_.conditional));
    Counters& counters = context_.counters;
    if (added) ++(command_.constraint ? counters.constraints_added : counters.indexes_added);
    co_return absl::OkStatus();
  }

  Task<absl::Status> Drop() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const bool removed, co_await context_.options().schema->Drop(names_[0], command_.constraint,
                                                                     command_.conditional));
    Counters& counters = context_.counters;
    if (removed) ++(command_.constraint ? counters.constraints_removed : counters.indexes_removed);
    co_return absl::OkStatus();
  }

  Task<absl::Status> ShowSchema() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<IndexInfo> indexes,
                                co_await context_.options().schema->List());
    for (const IndexInfo& index : indexes) AddIndex(index);
    co_return absl::OkStatus();
  }

  void AddIndex(const IndexInfo& info) {
    const graph::IndexDefinition& index = info.definition;
    const Datum name = Datum::String(index.name);
    const Datum node = Datum::String("NODE");
    const Datum labels = ListOrNull({index.label});
    const Datum properties = ListOrNull(index.properties);
    const Datum provider =
        Datum::String(index.properties.empty() ? "token-lookup-1.0" : "range-1.0");
    const Datum options =
        Datum::Map({{"indexConfig", Datum::Map({})}, {"indexProvider", provider}});
    if (command_.kind == Kind::kShowConstraints) {
      if (!index.unique || !command_.type.empty()) return;  // the other types do not exist
      static constexpr const char* kKeyStates[] = {"ONLINE", "POPULATING", "UNAVAILABLE"};
      return Add({Number(info.id), name, Datum::String("UNIQUENESS"), node, labels, properties,
                  name, CreateStatement(index),
                  Datum::String(kKeyStates[static_cast<size_t>(info.keys)]), Datum(), options});
    }
    const std::string type = index.properties.empty() ? "LOOKUP" : "RANGE";
    if (!command_.type.empty() && command_.type != type) return;
    Add({Number(info.id), name, Datum::String(info.online ? "ONLINE" : "POPULATING"),
         Datum::Float(info.populated_percent), Datum::String(type), node, labels, properties,
         index.unique ? name : Datum(), CreateStatement(index), provider, Datum(), Datum(), Datum(),
         options, Datum::String("")});
  }

  Task<absl::Status> ShowTransactions() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<StatementInfo> statements,
                                co_await context_.options().transactions->List());
    for (const StatementInfo& statement : statements) AddStatement(statement);
    co_return absl::OkStatus();
  }

  void AddStatement(const StatementInfo& info) {
    const bool named = std::find(names_.begin(), names_.end(), info.id) != names_.end();
    if (!named && !command_.arguments.empty()) return;
    Add({Datum::String(info.id), Datum::String(info.node), Datum::String(info.text),
         Datum::String(info.status), TimeText(info.started_unix_ms), Number(info.elapsed_ms),
         Number(info.memory_bytes), Number(info.conflicts),
         info.waiting_for.empty() ? Datum() : Datum::String(info.waiting_for)});
  }

  Task<absl::Status> Terminate() {
    for (const std::string& id : names_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(std::string message,
                                  co_await context_.options().transactions->Terminate(id));
      Add({Datum::String(id), Datum::String(std::move(message))});
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1));
    }
    co_return absl::OkStatus();
  }

  void Add(DatumList values) {
    Datum* row = rows_.Add();
    for (size_t i = 0; i < values.size(); ++i) row[command_.slots[i]] = std::move(values[i]);
  }

  const CommandClause& command_;
  std::vector<std::string> names_;  // of the index, the database or transactions
  Batch rows_;
  bool done_ = false;
};

}  // namespace

std::unique_ptr<Operator> CommandNode::Open(ExecutionContext& context) const {
  return std::make_unique<Command>(context, *this);
}

std::string CommandNode::Describe() const {
  static constexpr absl::string_view kNames[] = {"Create",           "Drop",
                                                 "ShowIndexes",      "ShowConstraints",
                                                 "ShowTransactions", "TerminateTransactions",
                                                 "ShowDatabases",    "ShowDefaultDatabase",
                                                 "ShowUsers",        "ShowCurrentUser",
                                                 "ShowProcedures",   "ShowFunctions",
                                                 "ShowSettings"};
  const absl::string_view object = command->constraint ? "Constraint" : "Index";
  return absl::StrCat(kNames[static_cast<size_t>(command->kind)], command->writes() ? object : "");
}

}  // namespace graphdb::cypher
