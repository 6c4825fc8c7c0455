#include "prod/cli/commands/query.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "core/client/request_id.h"
#include "core/cluster/api/batch_report.h"
#include "core/cluster/api/moment.h"
#include "prod/cli/commands/interrupt.h"
#include "prod/cli/invocation.h"
#include "prod/cli/parameters.h"
#include "prod/cli/result_output.h"
#include "prod/cli/text.h"
#include "prod/files/script.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

// Not the empty string, so that --request-id "$UNSET" is an error instead of a second write.
constexpr char kNoRequestId[] = "none";

// No argument can contain a zero byte, so this differs from an empty one.
constexpr std::string_view kAbsent("\0", 1);

struct Flags {
  std::string statement{kAbsent};
  std::string file{kAbsent};
  std::string at{kAbsent};
  std::vector<std::string> parameters;
  bool read_only = false;
  std::string request_id = kNoRequestId;
  int64_t from_statement = 1;
  std::string encoding;
  bool verbatim = false;

  bool script() const { return statement == kAbsent; }
  std::string path() const { return file == kAbsent ? "-" : file; }
};

// Quotes an argument for bash, without printing control characters.
std::string Quoted(const std::string& text) {
  if (EscapeControl(text) != text) return "$'" + absl::CEscape(text) + "'";
  return "'" + absl::StrReplaceAll(text, {{"'", "'\\''"}}) + "'";
}

// `number` counts the statements of a script from 1.
std::string RetryAdvice(const client::RequestId& id, const Flags& own, size_t number,
                        const GlobalFlags& flags) {
  std::string command = "graphdb-cli exec --request-id " + id.ToString();
  const auto add = [&command](const char* flag, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&command, " ", flag, " ", Quoted(value));
  };
  add("--address", flags.address);
  add("--cluster", flags.cluster);
  add("--ca-file", flags.ca_file);
  add("--config", flags.config.value_or(""));
  if (flags.no_tls) command += " --no-tls";
  if (flags.format != "table") add("--format", flags.format);
  if (flags.timeout_s > kTimeoutSecondsDefault)
    absl::StrAppend(&command, " --timeout ", *flags.timeout_s);
  for (const std::string& parameter : own.parameters) add("--param", parameter);
  add("--encoding", own.encoding);
  if (own.verbatim) command += " --verbatim";
  if (own.script()) {
    absl::StrAppend(&command, " --file ", Quoted(own.path()), " --from-statement ", number);
  } else {
    absl::StrAppend(&command, " ", Quoted(own.statement));
  }
  return absl::StrCat(
      "Request id: ", id.ToString(),
      "\nThe write may still commit, even if a read does not show it yet. To apply it exactly "
      "once,\nrun this within 10 minutes; it returns the first result if the write has "
      "committed:\n  ",
      command, "\n");
}

// Runs the statements of one command in one session.
class Runner {
 public:
  Runner(Invocation& call, const Flags& flags, v1::MapValue parameters)
      : call_(call),
        flags_(flags),
        parameters_(std::move(parameters)),
        printer_(call.console(), {.style = {.format = call.flags().format,
                                            .guard_formulas = !flags.verbatim,
                                            .escape_control = isatty(STDOUT_FILENO) != 0},
                                  .script = flags.script(),
                                  .may_write = !flags.read_only}) {}

  ExitCode RunAll(const std::vector<prod::ScriptStatement>& statements) {
    client_ = call_.Connect({.large_write = !flags_.read_only, .allows_batches = true});
    if (client_ == nullptr) return kUsage;
    ExitCode code = kOk;
    for (size_t number = first(); number <= statements.size() && code == kOk; ++number) {
      code = RunQueryCommand(statements[number - 1], number);
    }
    printer_.Finish();
    return code;
  }

 private:
  size_t first() const { return static_cast<size_t>(flags_.from_statement); }

  // Returns the id of the write that the client sends next.
  absl::StatusOr<client::RequestId> IdentifyWrite(const std::string& text, size_t number) {
    const int64_t now_ms = absl::ToUnixMillis(absl::Now());
    if (flags_.request_id == kNoRequestId || number != first()) {
      const client::RequestId id = client::RequestId::Make(
          client_->session(), ++sequence_, static_cast<uint32_t>(now_ms / 1000), text, parameters_);
      client_->SetNextTimeOfIssue(id.TimeOfIssue());
      return id;
    }
    absl::StatusOr<client::RequestId> id =
        client::RequestId::Parse(flags_.request_id, text, parameters_);
    if (id.ok()) {
      const client::ResumedWrite write = id->ResumeAt(now_ms);
      client_->ResumeWrite(write.session, write.sequence, write.attempt, write.issued_unix_s);
    }
    return id;
  }

  ExitCode RunQueryCommand(const prod::ScriptStatement& statement, size_t number) {
    std::string advice;
    std::optional<InterruptGuard> guard;
    if (!flags_.read_only) {
      const absl::StatusOr<client::RequestId> id = IdentifyWrite(statement.text, number);
      if (!id.ok()) return Fail(kUsage, id.status().message(), call_.console());
      advice = RetryAdvice(*id, flags_, number, call_.flags());
      const std::string place = flags_.script()
                                    ? absl::StrCat("The script was at statement ", number,
                                                   "; the statements before it stay committed.\n")
                                    : "";
      guard.emplace(call_, InterruptGuard::Write{*id, statement.text, advice, place});
    }
    const absl::StatusOr<client::QueryResult> result =
        flags_.at == kAbsent
            ? client_->Query(statement.text, parameters_, flags_.read_only, &printer_)
            : client_->QueryAt(flags_.at, statement.text, parameters_, &printer_);
    guard.reset();
    const absl::Status status = printer_.End(result);
    if (status.ok()) return kOk;
    if (!result.ok() || flags_.read_only || result->kind == v1::STATEMENT_READ) {
      return ReportFailure(status, statement, number, advice);
    }
    // Only the output has failed, so the statement must not be run again.
    PrintError(status.message(), call_.console());
    return Fail(kRefused,
                flags_.script() ? absl::StrCat("the script stopped after statement ", number,
                                               ", which is committed")
                                : "the statement is committed",
                call_.console());
  }

  ExitCode ReportFailure(const absl::Status& status, const prod::ScriptStatement& statement,
                         size_t number, const std::string& advice) const {
    const Console& console = call_.console();
    v1::ErrorInfo error = prod::ToErrorInfo(status);
    if (flags_.script()) {
      error.set_message(
          absl::StrCat(flags_.path() == "-" ? "standard input" : flags_.path(), ": ",
                       statement.Locate(cluster::WithoutBatchReport(error.message()))));
      if (error.has_batches()) cluster::ReportBatches(error.batches(), &error);
    }
    const ExitCode code = Report(prod::ToStatus(error), console);
    if (error.reason() == v1::READ_ONLY && flags_.at == kAbsent) {
      console.err << "`query` only reads; use `graphdb-cli exec` for statements that write.\n";
    }
    if (number > 1 && !flags_.read_only) {
      console.err << "The script stopped at statement " << number
                  << "; the statements before it stay committed.\n";
      if (code != kUnknown) console.err << "To continue, add --from-statement " << number << ".\n";
    }
    if (code == kUnknown && !error.has_batches()) console.err << advice;
    return code;
  }

  Invocation& call_;
  const Flags& flags_;
  const v1::MapValue parameters_;
  ResultPrinter printer_;
  client::Client* client_ = nullptr;
  uint32_t sequence_ = 0;  // of the client's last write
};

absl::StatusOr<std::vector<prod::ScriptStatement>> StatementsOf(const Flags& flags) {
  constexpr char kNoStatement[] = "expected a statement, --file FILE or a script on standard input";
  if (!flags.script() && flags.file != kAbsent) {
    return absl::InvalidArgumentError("a statement and --file cannot be used together");
  }
  const bool implied = flags.script() && flags.file == kAbsent;
  if (implied && isatty(STDIN_FILENO) != 0) return absl::InvalidArgumentError(kNoStatement);
  std::vector<prod::ScriptStatement> statements = {{.text = flags.statement}};
  if (flags.script()) {
    GRAPHDB_ASSIGN_OR_RETURN(statements, prod::ReadScript(flags.path(), flags.encoding));
  }
  if (implied && statements.empty()) return absl::InvalidArgumentError(kNoStatement);
  if (static_cast<size_t>(flags.from_statement) <= std::max<size_t>(statements.size(), 1)) {
    return statements;
  }
  return absl::InvalidArgumentError(absl::StrCat("--from-statement: got ", flags.from_statement,
                                                 ", but the last statement is number ",
                                                 statements.size()));
}

ExitCode RunQueryCommand(Invocation& call, const Flags& flags) {
  const Console& console = call.console();
  if (flags.at != kAbsent) {
    const absl::Status valid = cluster::ParseMoment(flags.at).status();
    if (!valid.ok()) return Fail(kUsage, absl::StrCat("--at: ", valid.message()), console);
  }
  absl::StatusOr<v1::MapValue> parameters = ParseParameters(flags.parameters);
  if (!parameters.ok()) return Fail(kUsage, parameters.status().message(), console);
  const absl::StatusOr<std::vector<prod::ScriptStatement>> statements = StatementsOf(flags);
  if (!statements.ok()) {
    return Fail(prod::ExitCodeOf(statements.status()), statements.status().message(), console);
  }
  if (statements->empty()) PrintError("note: the script has no statement", console);
  return Runner(call, flags, *std::move(parameters)).RunAll(*statements);
}

std::vector<Option> StatementOptions(Flags* flags) {
  return {
      {"statement", "The Cypher statement (default: a script on standard input)",
       &flags->statement},
      {"--file", "Run this script of statements that end with semicolons", &flags->file, "FILE"},
      {"--param", "Value of $NAME, as JSON or else as a string; repeatable", &flags->parameters,
       "NAME=VALUE"},
      {"--from-statement", "Begin with this statement of the script", &flags->from_statement, "N",
       false, Option::Range{1, prod::kScriptBytesMax}},
      {"--encoding", "Encoding of a script that is not Unicode, such as windows-1252",
       &flags->encoding, "NAME"},
      {"--verbatim", "In CSV, put no apostrophe before text that looks like a formula",
       &flags->verbatim}};
}

}  // namespace

void AddQueryCommands(CommandSet* set) {
  const auto query = std::make_shared<Flags>();
  query->read_only = true;
  std::vector<Option> query_options = StatementOptions(query.get());
  query_options.push_back({"--at",
                           "Read the graph as it was at an RFC 3339 time or commit timestamp",
                           &query->at, "TIME"});
  set->Add({.name = "query",
            .summary = "Run a read-only Cypher statement or script.",
            .examples = {R"(query "MATCH (n:Person {name: 'Alice'}) RETURN n")",
                         "query 'MATCH (n) WHERE n.age > $age RETURN n' --param age=42",
                         "query --at 2026-01-02T15:04:05Z 'MATCH (n) RETURN count(n)'",
                         "query --format csv 'MATCH (n:Person) RETURN n.name, n.age' >people.csv"},
            .options = std::move(query_options),
            .formats = {"table", "json", "csv"},
            .run = [query](Invocation& call) { return RunQueryCommand(call, *query); }});
  const auto exec = std::make_shared<Flags>();
  std::vector<Option> options = StatementOptions(exec.get());
  options.push_back(
      {"--request-id", "Settle an earlier exec whose outcome is unknown", &exec->request_id, "ID"});
  set->Add({.name = "exec",
            .summary = "Run a Cypher statement or script that may write.",
            .details =
                "Each statement of a script is one transaction, and the first error ends it.\n"
                "If the outcome is unknown (exit status 4), exec prints a command with\n"
                "--request-id that completes the write without applying it twice.",
            .examples = {"exec 'CREATE (:Person {name: $name})' --param name=Alice",
                         "exec --file movies.cypher"},
            .options = std::move(options),
            .formats = {"table", "json", "csv"},
            .run = [exec](Invocation& call) { return RunQueryCommand(call, *exec); }});
}

}  // namespace graphdb::cli
