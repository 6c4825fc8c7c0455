// Shell: runs the statements and commands of `graphdb-cli shell`, and keeps their parameters and
// their transaction.
//
// Not synchronised.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "prod/cli/invocation.h"
#include "prod/client/transaction.h"
#include "prod/demo/channel.h"
#include "prod/files/script.h"

namespace graphdb::cli {

class Shell {
 public:
  struct Options {
    bool interactive = false;
    demo::Channel* demo = nullptr;  // null unless `graphdb demo` has started the shell
  };

  // `cancellation` is that of `client`.
  Shell(Invocation& call, client::Client* client, client::Cancellation* cancellation,
        Options options);

  // Stops at the first error. `file` is for error messages, and empty for typed input.
  ExitCode Run(const std::vector<prod::ScriptStatement>& statements, const std::string& file);
  // Rolls back a transaction that is still open, which is an error.
  ExitCode Finish();

  bool exited() const { return exited_; }
  std::string Prompt() const;
  std::vector<std::string> ParameterNames() const;
  std::vector<std::string> CommandNames() const;
  // Whether `text` is a command that needs neither its colon nor a semicolon, such as "exit".
  static bool IsBareCommand(absl::string_view text);

 private:
  struct ShellCommand;
  absl::Span<const ShellCommand> Commands() const;

  bool IsTyped() const { return interactive_ && source_depth_ == 0; }
  // What `print` writes to standard error appears when the user has left the pager.
  absl::Status WithPager(absl::FunctionRef<absl::Status(const Console&)> print);
  absl::Status PrintReport(const absl::StatusOr<std::string>& report);
  absl::Status RunStatement(const std::string& text, const Console& console);
  absl::Status RunCommand(absl::string_view line);
  absl::Status ExplainInterruptedWrite(const std::string& text, const absl::Status& status);
  absl::Status Begin(absl::string_view);
  absl::Status Commit(absl::string_view);
  absl::Status Rollback(absl::string_view);
  absl::Status Param(absl::string_view argument);
  absl::Status Source(absl::string_view argument);
  absl::Status Timing(absl::string_view argument);
  absl::Status Paging(absl::string_view argument);
  absl::Status Schema(absl::string_view);
  absl::Status Sysinfo(absl::string_view);
  absl::Status Clear(absl::string_view);
  absl::Status Demo(absl::string_view argument);
  absl::Status Help(absl::string_view);
  absl::Status Exit(absl::string_view);

  Invocation& call_;
  client::Client* const client_;
  client::Cancellation* const cancellation_;
  const bool interactive_;
  demo::Channel* const demo_;
  client::Client* impatient_client_ = nullptr;  // for :sysinfo
  bool timing_;
  // Off at first, except in the demo: a program that types into a terminal would wait forever.
  bool paging_;
  bool exited_ = false;
  v1::MapValue parameters_;
  // After an error it stays, closed, until :rollback, so that the statements that follow do not
  // commit one by one.
  std::unique_ptr<client::Transaction> transaction_;
  size_t source_depth_ = 0;
  ExitCode source_code_ = kOk;  // of the file that :source ran, which has reported its error
};

}  // namespace graphdb::cli
