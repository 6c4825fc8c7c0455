// CREATE and DROP of indexes and constraints, SHOW and TERMINATE. parser_show.cc lists the columns.
#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/index_options.h"
#include "core/cypher/library/schema_rows.h"
#include "core/cypher/library/server_rows.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Kind = CommandClause::Kind;

class Command : public Operator {
 public:
  Command(ExecutionContext& context, const CommandNode& plan)
      : Operator(context), command_(*plan.command), rows_(plan.width) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (std::exchange(done_, true)) co_return false;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await EvaluateOnce(context_, [this] { return ReadArguments(); }));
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
    names_.clear();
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
    for (DatumMap& named : ServerRows()) AddNamed(std::move(named));
    co_return absl::OkStatus();
  }

  absl::StatusOr<graph::IndexDefinition> Definition() {
    graph::IndexDefinition index = command_.index;
    if (!names_.empty()) index.name = names_[0];
    if (command_.lookup) {
      return graph::IndexDefinition{
          .name = index.name, .label = "", .properties = {}, .relationships = index.relationships};
    }
    Datum options;
    if (command_.options != nullptr) {
      DatumList scratch(rows_.width());
      GRAPHDB_ASSIGN_OR_RETURN(options,
                               Evaluate(*command_.options, scratch.data(), context_.eval()));
    }
    const absl::Status applied = ApplyOptions(options, index);
    if (applied.ok()) return index;
    return WithOffset(applied, command_.options->begin);
  }

  Task<absl::Status> Create() {
    if (command_.options != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.LeaveLoop());
    GRAPHDB_CO_ASSIGN_OR_RETURN(graph::IndexDefinition index, Definition());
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
    for (const IndexInfo& info : indexes) {
      if (!IsShown(info.definition)) continue;
      AddNamed(command_.kind == Kind::kShowIndexes ? IndexRow(info) : ConstraintRow(info));
    }
    co_return absl::OkStatus();
  }

  bool IsShown(const graph::IndexDefinition& index) const {
    if (command_.kind == Kind::kShowIndexes) {
      return index.has_index() && (command_.type.empty() || command_.type == IndexTypeOf(index));
    }
    return index.is_constraint() && absl::StrContains(ConstraintTypeOf(index), command_.type) &&
           (command_.entity.empty() || (command_.entity != "NODE") == index.relationships);
  }

  void AddNamed(DatumMap named) {
    Datum* const row = rows_.Add();
    for (size_t i = 0; i < command_.columns.size(); ++i) {
      row[command_.slots[i]] = std::move(named[command_.columns[i]]);
    }
  }

  Task<absl::Status> ShowTransactions() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<StatementInfo> statements,
                                co_await context_.options().transactions->List());
    for (const StatementInfo& statement : statements) {
      const bool named = std::find(names_.begin(), names_.end(), statement.id) != names_.end();
      if (named || command_.arguments.empty()) AddNamed(TransactionRow(statement));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Terminate() {
    for (const std::string& id : names_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Termination termination,
                                  co_await context_.options().transactions->Terminate(id));
      AddNamed(TerminationRow(id, termination));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1));
    }
    co_return absl::OkStatus();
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
