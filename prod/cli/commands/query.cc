#include "prod/cli/commands/query.h"

#include <unistd.h>

#include <csignal>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "prod/cli/format_value.h"
#include "prod/cli/invocation.h"
#include "prod/cli/parameters.h"
#include "prod/cli/request_id.h"
#include "prod/rpc/errors.h"
#include "prod/terminal/escape.h"

namespace graphdb::cli {
namespace {

// Not the empty string, so that --request-id "$UNSET" is an error instead of a second write.
constexpr char kNoRequestId[] = "none";

struct Statement {
  std::string text;
  std::vector<std::string> parameters;
  bool read_only = false;
  std::string request_id = kNoRequestId;
};

// Prints a text if SIGINT, SIGTERM or SIGHUP ends the process while this object exists.
class InterruptNotice {
 public:
  explicit InterruptNotice(std::string text) {
    text_ = std::move(text);
    for (size_t i = 0; i < std::size(kSignals); ++i) {
      previous_[i] = std::signal(kSignals[i], OnSignal);
      if (previous_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
    }
  }
  ~InterruptNotice() {
    for (size_t i = 0; i < std::size(kSignals); ++i) std::signal(kSignals[i], previous_[i]);
  }
  InterruptNotice(const InterruptNotice&) = delete;
  InterruptNotice& operator=(const InterruptNotice&) = delete;

 private:
  static constexpr int kSignals[] = {SIGINT, SIGTERM, SIGHUP};

  static void OnSignal(int signal) {
    [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, text_.data(), text_.size());
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }

  static inline std::string text_;
  void (*previous_[std::size(kSignals)])(int) = {};
};

// Quotes an argument for bash, without printing control characters.
std::string Quoted(const std::string& text) {
  if (terminal::EscapeControl(text) != text) return "$'" + absl::CEscape(text) + "'";
  return "'" + absl::StrReplaceAll(text, {{"'", "'\\''"}}) + "'";
}

std::string RetryAdvice(const RequestId& id, const Statement& statement, const GlobalFlags& flags) {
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
  for (const std::string& parameter : statement.parameters) add("--param", parameter);
  return absl::StrCat(
      "Request id: ", id.ToString(),
      "\nThe write may still commit, even if a read does not show it yet. To apply it exactly "
      "once,\nrun this within 10 minutes; it returns the first result if the write has "
      "committed:\n  ",
      command, " ", Quoted(statement.text), "\n");
}

// Returns the id of the write that `client` sends next.
absl::StatusOr<RequestId> IdentifyWrite(const Statement& statement, const v1::MapValue& parameters,
                                        client::Client* client) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  if (statement.request_id == kNoRequestId) {
    return RequestId::Make(client->session(), static_cast<uint32_t>(now_ms / 1000), statement.text,
                           parameters);
  }
  absl::StatusOr<RequestId> id = RequestId::Parse(statement.request_id, statement.text, parameters);
  if (id.ok()) client->ResumeWrite(id->session, 1, id->AttemptAt(now_ms));
  return id;
}

ExitCode Run(Invocation& call, const Statement& statement) {
  const Console& console = call.console();
  absl::StatusOr<v1::MapValue> parameters = ParseParameters(statement.parameters);
  if (!parameters.ok()) return Fail(kUsage, parameters.status().message(), console);
  client::Client* const client = call.Connect({.large_write = !statement.read_only});
  if (client == nullptr) return kUsage;
  std::string advice;
  std::optional<InterruptNotice> notice;
  if (!statement.read_only) {
    const absl::StatusOr<RequestId> id = IdentifyWrite(statement, *parameters, client);
    if (!id.ok()) return Fail(kUsage, id.status().message(), console);
    advice = RetryAdvice(*id, statement, call.flags());
    notice.emplace("graphdb-cli: interrupted\n" + advice);
  }
  const absl::StatusOr<client::QueryResult> result =
      client->Query(statement.text, *std::move(parameters), statement.read_only);
  notice.reset();
  if (!result.ok()) {
    const ExitCode code = Report(result.status(), console);
    if (code == kUnknown) console.err << advice;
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
  std::vector<Option> options = StatementOptions(exec.get());
  options.push_back(
      {"--request-id", "Settle an earlier exec whose outcome is unknown", &exec->request_id, "ID"});
  set->Add({.name = "exec",
            .summary = "Run a Cypher statement that may write.",
            .details = "If the outcome is unknown (exit status 4), exec prints a command with\n"
                       "--request-id that completes the write without applying it twice.",
            .examples = {"exec 'CREATE (:Person {name: $name})' --param name=Alice"},
            .options = std::move(options),
            .run = [exec](Invocation& call) { return Run(call, *exec); }});
}

}  // namespace graphdb::cli
