#include "prod/cli/shell/shell.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/batch_report.h"
#include "prod/cli/format_value.h"
#include "prod/cli/result_output.h"
#include "prod/cli/shell/line_editor.h"
#include "prod/cli/shell/pager.h"
#include "prod/cli/shell/reports.h"
#include "prod/cli/stop_write.h"
#include "prod/cli/table.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

constexpr size_t kSourceDepthMax = 16;
constexpr Duration kSysinfoTimeout = Duration::Seconds(5);

absl::Status Misuse(absl::string_view message) { return absl::InvalidArgumentError(message); }

absl::string_view Unquoted(absl::string_view text) {
  const bool quoted =
      text.size() >= 2 && text.front() == text.back() && absl::StrContains("'\"", text.front());
  return quoted ? text.substr(1, text.size() - 2) : text;
}

// Sets `on` as the argument of a command says, or inverts it without one.
absl::Status Switch(absl::string_view command, absl::string_view argument, bool* on) {
  if (!argument.empty() && argument != "on" && argument != "off") {
    return Misuse(absl::StrCat("expected :", command, " on or :", command, " off"));
  }
  *on = argument.empty() ? !*on : argument == "on";
  return absl::OkStatus();
}

}  // namespace

struct Shell::ShellCommand {
  const char* name;
  const char* argument;  // empty if it takes none
  const char* summary;
  absl::Status (Shell::*run)(absl::string_view);
};

absl::Span<const Shell::ShellCommand> Shell::Commands() const {
  static constexpr ShellCommand kCommands[] = {
      {"demo", "[stop | kill | start NODE]", "List, stop or start the demo's nodes", &Shell::Demo},
      {"schema", "", "Show labels, relationships and indexes", &Shell::Schema},
      {"sysinfo", "", "Show the nodes and the size of the graph", &Shell::Sysinfo},
      {"begin", "", "Open a transaction", &Shell::Begin},
      {"commit", "", "Commit the transaction", &Shell::Commit},
      {"rollback", "", "Roll the transaction back", &Shell::Rollback},
      {"param", "[NAME => VALUE | MAP | clear]", "Set, list or clear parameters", &Shell::Param},
      {"params", "[MAP | clear]", "The same as :param", &Shell::Param},
      {"source", "FILE", "Run the statements and commands of a file", &Shell::Source},
      {"timing", "[on | off]", "Show how long each statement takes", &Shell::Timing},
      {"pager", "[on | off]", "Show long results a page at a time", &Shell::Paging},
      {"clear", "", "Clear the screen (also Ctrl-L)", &Shell::Clear},
      {"help", "", "Show this list", &Shell::Help},
      {"exit", "", "Leave the shell (also Ctrl-D)", &Shell::Exit},
      {"quit", "", "The same as :exit", &Shell::Exit}};
  return absl::MakeConstSpan(kCommands).subspan(demo_ == nullptr ? 1 : 0);
}

Shell::Shell(Invocation& call, client::Client* client, client::Cancellation* cancellation,
             Options options)
    : call_(call),
      client_(client),
      cancellation_(cancellation),
      interactive_(options.interactive),
      demo_(options.demo),
      timing_(options.interactive),
      paging_(options.demo != nullptr) {}

bool Shell::IsBareCommand(absl::string_view text) {
  const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
  return word == "help" || word == "exit" || word == "quit" || word == "clear";
}

ExitCode Shell::Run(const std::vector<prod::ScriptStatement>& statements, const std::string& file) {
  for (const prod::ScriptStatement& statement : statements) {
    if (exited_) break;
    if (cancellation_->cancelled()) return Fail(kRefused, "interrupted", call_.console());
    absl::string_view text = statement.text;
    const bool command = absl::ConsumePrefix(&text, ":") || IsBareCommand(text);
    // The warnings would slow a script down, and bury its output.
    client_->SetAdvise(IsTyped() && !command);
    const absl::Status status = command ? RunCommand(text) : WithPager([&](const Console& console) {
      return RunStatement(statement.text, console);
    });
    if (source_code_ != kOk) return std::exchange(source_code_, kOk);
    if (status.ok()) continue;
    v1::ErrorInfo error = prod::ToErrorInfo(status);
    if (!file.empty()) {
      error.set_message(
          absl::StrCat(file, ": ", statement.Locate(cluster::WithoutBatchReport(error.message()))));
      if (error.has_batches()) cluster::ReportBatches(error.batches(), &error);
    }
    const ExitCode code = Report(prod::ToStatus(error), call_.console());
    if (transaction_ != nullptr && !transaction_->is_open()) {
      call_.console().err << "The transaction has failed and has no effect; enter :rollback.\n";
    }
    return code;
  }
  return kOk;
}

ExitCode Shell::Finish() {
  if (std::exchange(transaction_, nullptr) == nullptr) return kOk;
  return Fail(kRefused, "the transaction was not committed and has been rolled back",
              call_.console());
}

std::string Shell::Prompt() const {
  if (transaction_ == nullptr) return "graphdb> ";
  return transaction_->is_open() ? "graphdb*> " : "graphdb!> ";
}

std::vector<std::string> Shell::ParameterNames() const {
  std::vector<std::string> names;
  for (const v1::MapEntry& entry : parameters_.entries()) names.push_back(entry.key());
  return names;
}

std::vector<std::string> Shell::CommandNames() const {
  std::vector<std::string> names;
  for (const ShellCommand& command : Commands()) names.emplace_back(command.name);
  return names;
}

absl::Status Shell::WithPager(absl::FunctionRef<absl::Status(const Console&)> print) {
  const Console& console = call_.console();
  if (!paging_ || !IsTyped()) return print(console);
  Pager pager(console);
  std::ostream out(&pager);
  std::ostringstream remarks;
  absl::Status status = print({.out = out, .err = remarks, .format = console.format});
  pager.Close();
  console.err << remarks.str();
  return status;
}

absl::Status Shell::PrintReport(const absl::StatusOr<std::string>& report) {
  if (!report.ok()) return report.status();
  return WithPager([&report](const Console& console) {
    console.out << *report << std::flush;
    return absl::OkStatus();
  });
}

absl::Status Shell::RunStatement(const std::string& text, const Console& console) {
  if (transaction_ != nullptr && !transaction_->is_open())
    return Misuse("the statement is ignored");
  ResultPrinter printer(console, {.style = {.format = call_.flags().format,
                                            .width = WindowWidth(),
                                            .escape_control = isatty(STDOUT_FILENO) != 0}});
  const absl::Time begun = absl::Now();
  const absl::StatusOr<client::QueryResult> result =
      transaction_ != nullptr ? transaction_->Query(text, parameters_, &printer)
                              : client_->Query(text, parameters_, false, &printer);
  const absl::Duration taken = absl::Now() - begun;
  const absl::Status status = printer.End(result);
  if (!status.ok()) return ExplainInterruptedWrite(text, status);
  if (timing_) {
    console.err << absl::StrFormat("Time: %.1f ms\n", absl::ToDoubleMilliseconds(taken));
  }
  return absl::OkStatus();
}

absl::Status Shell::ExplainInterruptedWrite(const std::string& text, const absl::Status& status) {
  const v1::ErrorInfo error = prod::ToErrorInfo(status);
  if (error.reason() != v1::OUTCOME_UNKNOWN || error.has_batches() || !cancellation_->cancelled())
    return status;
  cancellation_->Reset();
  std::future<std::optional<std::string>> stopping = std::async(std::launch::async, [&] {
    return StopWrite(
        client_,
        {client_->session(), client_->sequence(),
         static_cast<uint32_t>(client_->stats().attempts + 1), client_->issued_unix_s()},
        text);
  });
  if (stopping.wait_for(std::chrono::seconds(1)) != std::future_status::ready) {
    call_.console().err << "\nAsking whether the write had committed; Ctrl-C gives up.\n";
  }
  const std::optional<std::string> outcome = stopping.get();
  if (!outcome.has_value()) return status;
  return absl::CancelledError(
      absl::StrCat("interrupted. ", absl::StripTrailingAsciiWhitespace(*outcome)));
}

absl::Status Shell::RunCommand(absl::string_view line) {
  const size_t end = std::min(line.find_first_of(" \t"), line.size());
  const absl::string_view name = line.substr(0, end);
  const absl::string_view argument = absl::StripAsciiWhitespace(line.substr(end));
  for (const ShellCommand& command : Commands()) {
    if (!absl::EqualsIgnoreCase(name, command.name)) continue;
    if (command.argument[0] == '\0' && !argument.empty()) {
      return Misuse(absl::StrCat(":", command.name, " takes no argument"));
    }
    return (this->*command.run)(argument);
  }
  return Misuse(absl::StrCat("unknown command :", name, "; :help lists the commands"));
}

absl::Status Shell::Begin(absl::string_view) {
  if (transaction_ != nullptr) return Misuse("a transaction is already open");
  GRAPHDB_ASSIGN_OR_RETURN(transaction_, client_->Begin());
  return absl::OkStatus();
}

absl::Status Shell::Commit(absl::string_view) {
  const std::unique_ptr<client::Transaction> transaction = std::move(transaction_);
  if (transaction == nullptr) return Misuse("no transaction is open; :begin opens one");
  if (!transaction->is_open()) return Misuse("the transaction had failed; nothing is committed");
  return transaction->Commit().status();
}

absl::Status Shell::Rollback(absl::string_view) {
  if (std::exchange(transaction_, nullptr) != nullptr) return absl::OkStatus();
  return Misuse("no transaction is open; :begin opens one");
}

absl::Status Shell::Param(absl::string_view argument) {
  if (argument == "clear") {
    parameters_.Clear();
    return absl::OkStatus();
  }
  if (argument.empty()) {
    Table table({{"Parameter"}, {"Value"}});
    for (const v1::MapEntry& entry : parameters_.entries()) {
      table.AddRow({entry.key(), ValueText(entry.value())});
    }
    call_.console().out << table.ToString(WindowWidth()) << std::flush;
    return absl::OkStatus();
  }
  std::string map(argument);
  if (!absl::StartsWith(argument, "{")) {
    const size_t arrow = argument.find("=>");
    if (arrow == argument.npos)
      return Misuse("expected :param NAME => VALUE or :param {NAME: VALUE}");
    map = absl::StrCat("{", argument.substr(0, arrow), ":", argument.substr(arrow + 2), "}");
  }
  GRAPHDB_ASSIGN_OR_RETURN(const client::QueryResult result,
                           client_->Query("RETURN " + map, parameters_, true));
  if (result.rows.size() != 1 || result.rows[0].values_size() != 1 ||
      !result.rows[0].values(0).has_map_value()) {
    return Misuse("the argument of :param is not a map");
  }
  auto& entries = *parameters_.mutable_entries();
  for (const v1::MapEntry& entry : result.rows[0].values(0).map_value().entries()) {
    const auto same = std::find_if(entries.begin(), entries.end(), [&](const v1::MapEntry& old) {
      return old.key() == entry.key();
    });
    *(same == entries.end() ? entries.Add() : &*same) = entry;
  }
  return absl::OkStatus();
}

absl::Status Shell::Source(absl::string_view argument) {
  const std::string path(Unquoted(argument));
  if (path.empty() || path == "-") return Misuse("expected :source FILE");
  if (source_depth_ == kSourceDepthMax) {
    return Misuse(absl::StrCat(":source is nested more than ", kSourceDepthMax, " times"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(
      const std::vector<prod::ScriptStatement> statements,
      prod::ReadScript(path, "", prod::kScriptBytesMax, prod::ShellCommands::kAllowed));
  ++source_depth_;
  source_code_ = Run(statements, path);
  --source_depth_;
  return absl::OkStatus();
}

absl::Status Shell::Timing(absl::string_view argument) {
  GRAPHDB_RETURN_IF_ERROR(Switch("timing", argument, &timing_));
  call_.console().err << (timing_ ? "Timing is on.\n" : "Timing is off.\n");
  return absl::OkStatus();
}

absl::Status Shell::Paging(absl::string_view argument) {
  GRAPHDB_RETURN_IF_ERROR(Switch("pager", argument, &paging_));
  call_.console().err << (paging_ ? "The pager is on.\n" : "The pager is off.\n");
  return absl::OkStatus();
}

absl::Status Shell::Schema(absl::string_view) {
  return PrintReport(SchemaReport(client_, WindowWidth()));
}

absl::Status Shell::Sysinfo(absl::string_view) {
  if (impatient_client_ == nullptr) {
    impatient_client_ = call_.Connect({.timeout = kSysinfoTimeout, .cancellation = cancellation_});
  }
  if (impatient_client_ == nullptr) return Misuse("cannot open another connection");
  return PrintReport(SystemReport(call_, impatient_client_, WindowWidth()));
}

absl::Status Shell::Clear(absl::string_view) {
  if (isatty(STDOUT_FILENO) != 0) call_.console().out << "\033[H\033[2J" << std::flush;
  return absl::OkStatus();
}

absl::Status Shell::Demo(absl::string_view argument) { return PrintReport(demo_->Ask(argument)); }

absl::Status Shell::Help(absl::string_view) {
  Table table({{"Command"}, {"Effect"}});
  for (const ShellCommand& command : Commands()) {
    table.AddRow({absl::StrCat(":", command.name, " ", command.argument), command.summary});
  }
  call_.console().out << table.ToString(WindowWidth())
                      << "A statement ends with a semicolon. Tab completes, Ctrl-R searches the "
                         "history,\nand Ctrl-C cancels."
                      << std::endl;
  return absl::OkStatus();
}

absl::Status Shell::Exit(absl::string_view) {
  exited_ = true;
  return absl::OkStatus();
}

}  // namespace graphdb::cli
