// apoc.periodic: procedures that run a statement in batches, each in its own transaction.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_options.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;
using Outcome = ProcedureCall::Outcome;

constexpr int64_t kBatchRows = 10'000;
constexpr size_t kErrorMessagesMax = 100;

// What the batches of one call have done.
class Progress {
 public:
  explicit Progress(const ProcedureCall& call) : call_(call), begun_(call.Now()) {}

  void Add(size_t operations, const Outcome& outcome) {
    ++batches;
    (outcome.error.ok() ? committed : failed) += operations;
    if (outcome.error.ok()) {
      counters_ += outcome.counters;
      return;
    }
    ++failed_batches;
    const std::optional<Error> error = ErrorOf(outcome.error);
    const std::string message = error ? error->message : std::string(outcome.error.message());
    if (errors_.size() < kErrorMessagesMax || errors_.contains(message)) ++errors_[message];
  }

  Datum Seconds() const { return call_.SecondsSince(begun_); }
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
  const ProcedureCall& call_;
  const int64_t begun_;
  Counters counters_;
  std::map<std::string, uint64_t> errors_;
};

struct IterateOptions {
  DatumMap parameters;
  std::string mode;
  int64_t batch_rows = 0;
  int64_t retries = 0;
  int64_t failed_rows = 0;  // one less than the rows that are reported of a failed batch
};

absl::StatusOr<IterateOptions> IterateOptionsOf(const ProcedureCall& call) {
  Config config(call.name(), call[2]);
  IterateOptions options;
  options.mode = absl::AsciiStrToUpper(
      config.String("batchMode", config.Flag("iterateList", true) ? "BATCH" : "SINGLE"));
  options.batch_rows = config.Integer("batchSize", kBatchRows);
  GRAPHDB_RETURN_IF_ERROR(config.status());
  options.retries = IntegerOrWarn(call, call[2], "retries", 0);
  options.failed_rows = IntegerOrWarn(call, call[2], "failedParams", -1);
  if (options.batch_rows < 1) return InvalidArgument(call.name(), "batchSize must be at least 1");
  if (options.mode != "BATCH" && options.mode != "SINGLE" && options.mode != "BATCH_SINGLE")
    return InvalidArgument(call.name(), "batchMode must be BATCH, SINGLE or BATCH_SINGLE");
  const Datum given = config.Get("params");
  if (!given.is_null() && !given.is_map())
    return InvalidArgument(call.name(), "params must be a map");
  if (given.is_map()) options.parameters = given.map();
  return options;
}

// How a statement uses its parameters.
struct ParameterUses {
  std::set<std::string> all;
  std::set<std::string> aliased;  // as in $name AS variable
  bool unwinds_batch = false;
};

absl::StatusOr<ParameterUses> ParameterUsesOf(absl::string_view text) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Token> tokens, Tokenize(text));
  ParameterUses uses;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i].kind != TokenKind::kParameter) continue;
    std::string name(text.substr(tokens[i].begin + 1, tokens[i].end - tokens[i].begin - 1));
    if (name.starts_with('`')) name = UnquoteIdentifier(name);
    uses.all.insert(name);
    if (tokens[i + 1].keyword != Keyword::kAs) continue;
    uses.aliased.insert(name);
    if (name == "_batch" && i > 0 && tokens[i - 1].keyword == Keyword::kUnwind)
      uses.unwinds_batch = true;
  }
  return uses;
}

struct BatchAction {
  std::string text;
  bool by_rows = false;  // it runs for each row, whose columns are parameters
};

// The columns become variables, unless the action itself takes them from a parameter.
absl::StatusOr<BatchAction> BatchActionOf(const std::string& action,
                                          const std::vector<std::string>& columns,
                                          const IterateOptions& options) {
  GRAPHDB_ASSIGN_OR_RETURN(const ParameterUses uses, ParameterUsesOf(action));
  bool aliases = false;
  bool by_rows = options.mode == "SINGLE";
  for (const std::string& column : columns) {
    aliases = aliases || uses.aliased.contains(column);
    by_rows = by_rows || (uses.all.contains(column) && !options.parameters.contains(column));
  }
  if (aliases && options.mode != "SINGLE") return BatchAction{action, true};
  if (!by_rows && (options.mode == "BATCH_SINGLE" || uses.unwinds_batch))
    return BatchAction{action, false};
  std::string head = by_rows ? "" : "UNWIND $_batch AS _batch WITH _batch";
  for (const std::string& column : columns) {
    if (uses.aliased.contains(column)) continue;
    absl::StrAppend(&head, head.empty() ? "WITH " : ", ", by_rows ? "$" : "_batch.",
                    QuoteIdentifier(column), " AS ", QuoteIdentifier(column));
  }
  return BatchAction{head.empty() ? action : absl::StrCat(head, "\n", action), by_rows};
}

// After any other error, the commit may have taken effect.
bool BatchMayRunAgain(const absl::Status& error) {
  return ErrorOf(error).has_value() || absl::IsAborted(error) || absl::IsFailedPrecondition(error);
}

class Iteration {
 public:
  Iteration(ProcedureCall& call, const IterateOptions& options)
      : call_(call), options_(options), done_(call) {}

  Task<absl::Status> Take(Table table) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const BatchAction action,
                                BatchActionOf(call_[1].string(), table.columns, options_));
    const Datum batch = Datum::List(std::move(table).Maps());
    DatumMap parameters = options_.parameters;
    parameters["_batch"] = batch;
    const DatumList runs = RunsOf(batch.list(), action.by_rows);
    Outcome outcome;
    for (int64_t retries = 0;; ++retries, ++retries_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          outcome, co_await call_.RunApart(action.text, parameters, runs, batch.list().size()));
      if (retries >= options_.retries || !BatchMayRunAgain(outcome.error)) break;
    }
    if (!outcome.error.ok()) GRAPHDB_CO_RETURN_IF_ERROR(ReportRows(batch.list()));
    done_.Add(batch.list().size(), outcome);
    co_return absl::OkStatus();
  }

  // APOC counts one batch if there are no rows.
  DatumList Finish() {
    if (done_.batches == 0) done_.Add(0, Outcome());
    return {Count(done_.batches),
            Count(done_.committed + done_.failed),
            done_.Seconds(),
            Count(done_.committed),
            Count(done_.failed),
            Count(done_.failed_batches),
            Count(retries_),
            done_.Errors(),
            done_.Summary(done_.batches - done_.failed_batches, done_.failed_batches),
            done_.Summary(done_.committed, done_.failed),
            Datum::Boolean(false),
            Datum::Map(std::move(failed_rows_)),
            done_.Statistics()};
  }

 private:
  DatumList RunsOf(const DatumList& rows, bool by_rows) const {
    DatumList runs;
    for (size_t i = 0; i < (by_rows ? rows.size() : 1); ++i) {
      DatumMap run = by_rows ? rows[i].map() : DatumMap();
      run["_count"] = Count(done_.committed + done_.failed + i);
      runs.push_back(Datum::Map(std::move(run)));
    }
    return runs;
  }

  absl::Status ReportRows(const DatumList& rows) {
    if (options_.failed_rows < 0) return absl::OkStatus();
    const int64_t count = std::min<int64_t>(options_.failed_rows, std::ssize(rows) - 1) + 1;
    const Datum first = Datum::List(DatumList(rows.begin(), rows.begin() + count));
    failed_rows_[absl::StrCat(done_.batches)] = first;
    return call_.Hold(first.MemoryBytes());
  }

  ProcedureCall& call_;
  const IterateOptions& options_;
  Progress done_;
  uint64_t retries_ = 0;
  DatumMap failed_rows_;  // by the number of the batch, from 0
};

Task<absl::Status> Iterate(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const IterateOptions options, IterateOptionsOf(call));
  Iteration iteration(call, options);
  const ProcedureCall::TakeRows take = [&iteration](Table table) {
    return iteration.Take(std::move(table));
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await call.ReadGiven(
      call[0].string(), options.parameters, static_cast<size_t>(options.batch_rows), take));
  co_return call.Yield(iteration.Finish());
}

Task<absl::Status> Commit(ProcedureCall& call) {
  Progress done(call);
  size_t updates = 0;
  do {
    DatumMap run = call[1].map();
    run.emplace("_count", Count(updates));
    run.emplace("_total", Count(done.committed));
    DatumList runs(1, Datum::Map(std::move(run)));
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const Outcome outcome,
        co_await call.RunApart(call[0].string(), DatumMap(), std::move(runs), 0));
    updates = outcome.error.ok() && outcome.sum > 0 ? static_cast<size_t>(outcome.sum) : 0;
    done.Add(updates, outcome);
  } while (updates > 0);
  co_return call.Yield({Count(done.committed), Count(done.batches - 1), done.Seconds(),
                        Count(done.batches), Count(done.failed_batches), done.Errors(), Count(0),
                        Datum::Map({}), Datum::Boolean(false)});
}

constexpr BuiltinProcedure kApocPeriodicProcedures[] = {
    {"apoc.periodic.commit(statement :: STRING, params = {} :: MAP) :: (updates :: INTEGER, "
     "executions :: INTEGER, runtime :: INTEGER, batches :: INTEGER, failedBatches :: INTEGER, "
     "batchErrors :: MAP, failedCommits :: INTEGER, commitErrors :: MAP, wasTerminated :: BOOLEAN)",
     ProcedureMode::kWrite,
     "Runs a statement in one transaction after the other, until its rows add up to 0 or it fails. "
     "The parameters $_count and $_total are the last sum and that of all runs.",
     Commit, kOwnTransactions},
    {"apoc.periodic.iterate(cypherIterate :: STRING, cypherAction :: STRING, config = {} :: MAP) "
     ":: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: "
     "INTEGER, failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, "
     "errorMessages :: MAP, batch :: MAP, operations :: MAP, wasTerminated :: BOOLEAN, "
     "failedParams :: MAP, updateStatistics :: MAP)",
     ProcedureMode::kWrite,
     "Runs the second statement on the rows of the first, with one transaction for each batch. A "
     "batch that fails is reported, and the next one follows. The config may have batchSize "
     "(10,000), params, batchMode, iterateList, retries and failedParams. Batches never run in "
     "parallel. If the second statement uses a column as a parameter, it runs once for each row.",
     Iterate, kOwnTransactions},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocPeriodicProcedures() {
  return library::kApocPeriodicProcedures;
}

}  // namespace graphdb::cypher
