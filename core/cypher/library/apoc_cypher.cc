// apoc.cypher, apoc.when, apoc.case and apoc.periodic: procedures that run a statement which is a
// value.
#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;
using Outcome = ProcedureCall::Outcome;

constexpr int64_t kBatchRows = 10'000;
constexpr size_t kErrorMessagesMax = 100;

// In APOC, each parameter is a variable as well.
std::string WithVariables(const std::string& text, const DatumMap& parameters) {
  std::string with;
  for (const auto& [key, value] : parameters) {
    if (key.empty() || !absl::StrContains(text, key)) continue;
    absl::StrAppend(&with, with.empty() ? "WITH $" : ", $", QuoteIdentifier(key), " AS ",
                    QuoteIdentifier(key));
  }
  return with.empty() ? text : absl::StrCat(with, "\n", text);
}

Datum MapOf(const std::vector<std::string>& columns, DatumList row) {
  DatumMap map;
  for (size_t i = 0; i < columns.size(); ++i) map[columns[i]] = std::move(row[i]);
  return Datum::Map(std::move(map));
}

// An empty statement, and one that has no columns, yields one empty map.
Task<absl::Status> RunAndYield(ProcedureCall& call, const Datum& text, const Datum& parameters) {
  Table table;
  if (!text.string().empty()) {
    const DatumMap given = parameters.is_null() ? DatumMap() : parameters.map();
    GRAPHDB_CO_ASSIGN_OR_RETURN(table,
                                co_await call.RunGiven(WithVariables(text.string(), given), given));
  }
  if (table.columns.empty()) table.rows.resize(1);
  for (DatumList& row : table.rows)
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(DatumList(1, MapOf(table.columns, std::move(row)))));
  co_return absl::OkStatus();
}

Task<absl::Status> Run(ProcedureCall& call) { return RunAndYield(call, call[0], call[1]); }
Task<absl::Status> When(ProcedureCall& call) {
  return RunAndYield(call, call[IsTruthy(call[0]) ? 1 : 2], call[3]);
}

Task<absl::Status> Case(ProcedureCall& call) {
  const DatumList& items = call[0].list();
  const Datum* chosen = nullptr;
  for (size_t i = 0; i < items.size(); i += 2) {
    if (i + 1 == items.size() || !items[i + 1].is_string()) {
      co_return InvalidArgument(call.name(),
                                "conditions and statements must alternate in the list");
    }
    if (chosen == nullptr && IsTruthy(items[i])) chosen = &items[i + 1];
  }
  const Datum& text = chosen != nullptr ? *chosen : call[1];
  co_return co_await RunAndYield(call, text, call[2]);
}

// What the batches of one call have done.
class Progress {
 public:
  explicit Progress(const ProcedureCall& call) : call_(call), begun_(Now()) {}

  void Add(size_t operations, const Outcome& outcome) {
    ++batches;
    (outcome.error.ok() ? committed : failed) += operations;
    if (outcome.error.ok()) {
      counters_ += outcome.counters;
      return;
    }
    ++failed_batches;
    const std::string message(outcome.error.message());
    if (errors_.size() < kErrorMessagesMax || errors_.contains(message)) ++errors_[message];
  }

  Datum Seconds() const { return Datum::Integer((Now() - begun_) / graph::kNanosPerSecond); }
  Datum Errors() const {
    DatumMap map;
    for (const auto& [message, count] : errors_) map[message] = Count(count);
    return Datum::Map(std::move(map));
  }
  Datum Summary(uint64_t good, uint64_t bad) const {
    return Datum::Map({{"total", Count(good + bad)},
                       {"committed", Count(good)},
                       {"failed", Count(bad)},
                       {"errors", Errors()}});
  }
  Datum Statistics() const {
    return Datum::Map({{"nodesCreated", Count(counters_.nodes_created)},
                       {"nodesDeleted", Count(counters_.nodes_deleted)},
                       {"relationshipsCreated", Count(counters_.relationships_created)},
                       {"relationshipsDeleted", Count(counters_.relationships_deleted)},
                       {"propertiesSet", Count(counters_.properties_set)},
                       {"labelsAdded", Count(counters_.labels_added)},
                       {"labelsRemoved", Count(counters_.labels_removed)}});
  }

  uint64_t batches = 0;
  uint64_t failed_batches = 0;
  uint64_t committed = 0;
  uint64_t failed = 0;

 private:
  int64_t Now() const { return call_.options().clock ? call_.options().clock() : 0; }

  const ProcedureCall& call_;
  const int64_t begun_;
  Counters counters_;
  std::map<std::string, uint64_t> errors_;
};

// The statement for a whole batch, which is the list $_batch of maps. A column is a variable, or in
// the mode SINGLE also a parameter, which becomes that variable here.
absl::StatusOr<std::string> BatchStatement(const std::string& action,
                                           const std::vector<std::string>& columns, bool by_rows) {
  std::string text = "UNWIND $_batch AS _batch WITH _batch";
  for (const std::string& column : columns) {
    absl::StrAppend(&text, ", _batch.", QuoteIdentifier(column), " AS ", QuoteIdentifier(column));
  }
  text += '\n';
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Token> tokens, Tokenize(action));
  size_t copied = 0;
  for (const Token& token : tokens) {
    if (!by_rows || token.kind != TokenKind::kParameter) continue;
    const std::string name = action.substr(token.begin + 1, token.end - token.begin - 1);
    if (std::count(columns.begin(), columns.end(), name) == 0) continue;
    absl::StrAppend(&text, action.substr(copied, token.begin - copied), "_batch.",
                    QuoteIdentifier(name));
    copied = token.end;
  }
  return absl::StrCat(text, action.substr(copied));
}

class Iteration {
 public:
  Iteration(ProcedureCall& call, DatumMap parameters, std::string mode)
      : progress(call), call_(call), parameters_(std::move(parameters)), mode_(std::move(mode)) {}

  Task<absl::Status> Take(Table table) {
    DatumList rows;
    for (DatumList& row : table.rows) rows.push_back(MapOf(table.columns, std::move(row)));
    const size_t operations = rows.size();
    std::string text = call_[1].string();
    if (mode_ != "BATCH_SINGLE") {
      GRAPHDB_CO_ASSIGN_OR_RETURN(text, BatchStatement(text, table.columns, mode_ == "SINGLE"));
    }
    DatumMap parameters = parameters_;
    parameters["_batch"] = Datum::List(std::move(rows));
    parameters["_count"] = Count(progress.committed + progress.failed);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Outcome outcome,
                                co_await call_.RunApart(std::move(text), std::move(parameters)));
    progress.Add(operations, outcome);
    co_return absl::OkStatus();
  }

  Progress progress;

 private:
  ProcedureCall& call_;
  const DatumMap parameters_;
  const std::string mode_;
};

Task<absl::Status> Iterate(ProcedureCall& call) {
  Config config(call.name(), call[2]);
  const int64_t batch_rows = config.Integer("batchSize", kBatchRows);
  const std::string mode =
      config.String("batchMode", config.Flag("iterateList", true) ? "BATCH" : "SINGLE");
  const Datum given = config.Get("params");
  GRAPHDB_CO_RETURN_IF_ERROR(config.status());
  if (batch_rows < 1) co_return InvalidArgument(call.name(), "batchSize must be at least 1");
  if (!given.is_null() && !given.is_map())
    co_return InvalidArgument(call.name(), "params must be a map");
  if (mode != "BATCH" && mode != "SINGLE" && mode != "BATCH_SINGLE") {
    co_return InvalidArgument(call.name(), "batchMode must be BATCH, SINGLE or BATCH_SINGLE");
  }
  const DatumMap parameters = given.is_null() ? DatumMap() : given.map();
  Iteration iteration(call, parameters, mode);
  const ProcedureCall::TakeRows take = [&iteration](Table table) {
    return iteration.Take(std::move(table));
  };
  GRAPHDB_CO_RETURN_IF_ERROR(
      co_await call.ReadGiven(call[0].string(), parameters, static_cast<size_t>(batch_rows), take));
  const Progress& done = iteration.progress;
  co_return call.Yield({Count(done.batches), Count(done.committed + done.failed), done.Seconds(),
                        Count(done.committed), Count(done.failed), Count(done.failed_batches),
                        Count(0), done.Errors(),
                        done.Summary(done.batches - done.failed_batches, done.failed_batches),
                        done.Summary(done.committed, done.failed), Datum::Boolean(false),
                        Datum::Map({}), done.Statistics()});
}

Task<absl::Status> Commit(ProcedureCall& call) {
  Progress done(call);
  const DatumMap& parameters = call[1].map();
  for (size_t updates = 1; updates > 0;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Outcome outcome,
                                co_await call.RunApart(call[0].string(), parameters));
    const bool counts =
        outcome.error.ok() && !outcome.first_row.empty() && outcome.first_row[0].is_integer();
    updates =
        counts ? static_cast<size_t>(std::max<int64_t>(outcome.first_row[0].integer(), 0)) : 0;
    done.Add(updates, outcome);
  }
  co_return call.Yield({Count(done.committed), Count(done.batches - 1), done.Seconds(),
                        Count(done.batches), Count(done.failed_batches), done.Errors(), Count(0),
                        Datum::Map({}), Datum::Boolean(false)});
}

constexpr BuiltinProcedure kApocCypherProcedures[] = {
    {"apoc.case(conditionals :: LIST<ANY>, elseQuery = \"\" :: STRING, params = {} :: MAP) :: "
     "(value :: MAP)",
     ProcedureMode::kRead,
     "Runs the statement that follows the first true condition in the list, or else elseQuery.",
     Case},
    {"apoc.cypher.doIt(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite, "As apoc.cypher.run, but the statement may write.", Run},
    {"apoc.cypher.run(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Runs a statement and yields each row as a map. Each parameter is also a variable.", Run},
    {"apoc.cypher.runWrite(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite, "The same as apoc.cypher.doIt.", Run},
    {"apoc.do.case(conditionals :: LIST<ANY>, elseQuery = \"\" :: STRING, params = {} :: MAP) :: "
     "(value :: MAP)",
     ProcedureMode::kWrite, "As apoc.case, but the statements may write.", Case},
    {"apoc.do.when(condition :: BOOLEAN | NULL, ifQuery :: STRING, elseQuery = \"\" :: STRING, "
     "params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite, "As apoc.when, but the statements may write.", When},
    {"apoc.periodic.commit(statement :: STRING, params = {} :: MAP) :: (updates :: INTEGER, "
     "executions :: INTEGER, runtime :: INTEGER, batches :: INTEGER, failedBatches :: INTEGER, "
     "batchErrors :: MAP, failedCommits :: INTEGER, commitErrors :: MAP, wasTerminated :: BOOLEAN)",
     ProcedureMode::kWrite,
     "Runs a statement in one transaction after the other, until it returns 0 or fails.", Commit,
     kOwnTransactions},
    {"apoc.periodic.iterate(cypherIterate :: STRING, cypherAction :: STRING, config = {} :: MAP) "
     ":: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: "
     "INTEGER, failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, "
     "errorMessages :: MAP, batch :: MAP, operations :: MAP, wasTerminated :: BOOLEAN, "
     "failedParams :: MAP, updateStatistics :: MAP)",
     ProcedureMode::kWrite,
     "Runs the second statement on the rows of the first, with one transaction for each batch. A "
     "batch that fails is reported, and the next one follows. The config may have batchSize "
     "(10,000), params and batchMode; batches never run in parallel.",
     Iterate, kOwnTransactions},
    {"apoc.when(condition :: BOOLEAN | NULL, ifQuery :: STRING, elseQuery = \"\" :: STRING, params "
     "= {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead, "Runs one of two statements, as apoc.cypher.run does.", When},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocCypherProcedures() { return library::kApocCypherProcedures; }

}  // namespace graphdb::cypher
