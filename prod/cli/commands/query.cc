#include "prod/cli/commands/query.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nlohmann/json.hpp"
#include "prod/cli/format_value.h"
#include "prod/cli/invocation.h"
#include "prod/cli/parameters.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

struct Statement {
  std::string text;
  std::vector<std::string> parameters;
  bool read_only = false;
};

ExitCode Run(Invocation& call, const Statement& statement) {
  const Console& console = call.console();
  absl::StatusOr<v1::MapValue> parameters = ParseParameters(statement.parameters);
  if (!parameters.ok()) return Fail(kUsage, parameters.status().message(), console);
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  const absl::StatusOr<client::QueryResult> result =
      client->Query(statement.text, *std::move(parameters), statement.read_only);
  if (!result.ok()) {
    const ExitCode code = Report(result.status(), console);
    if (prod::ToErrorInfo(result.status()).reason() == v1::READ_ONLY) {
      console.err << "`query` only reads; use `graphdb-cli exec` for statements that write.\n";
    }
    return code;
  }
  if (call.json()) {
    PrintJson(ResultJson(*result), console);
  } else {
    console.out << ResultText(*result);
  }
  return kOk;
}

std::vector<Option> StatementOptions(Statement* statement) {
  return {{.name = "statement",
           .help = "The Cypher statement",
           .value = &statement->text,
           .required = true},
          {"--param", "Value of $NAME, as JSON or else as a string; repeatable",
           &statement->parameters, "NAME=VALUE"}};
}

}  // namespace

void AddQueryCommands(CommandSet* set) {
  const auto query = std::make_shared<Statement>();
  query->read_only = true;
  set->Add({.name = "query",
            .summary = "Run a read-only Cypher statement.",
            .examples = {R"(query "MATCH (n:Person {name: 'Alice'}) RETURN n")",
                         "query 'MATCH (n) WHERE n.age > $age RETURN n' --param age=42"},
            .options = StatementOptions(query.get()),
            .run = [query](Invocation& call) { return Run(call, *query); }});
  const auto exec = std::make_shared<Statement>();
  set->Add({.name = "exec",
            .summary = "Run a Cypher statement that may write.",
            .examples = {"exec 'CREATE (:Person {name: $name})' --param name=Alice"},
            .options = StatementOptions(exec.get()),
            .run = [exec](Invocation& call) { return Run(call, *exec); }});
}

}  // namespace graphdb::cli
