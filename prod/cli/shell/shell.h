// Shell: runs the statements and commands of `graphdb-cli shell`, and keeps their parameters and
// their transaction.
//
// Not synchronised.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "prod/cli/invocation.h"
#include "prod/client/transaction.h"
#include "prod/files/script.h"

namespace graphdb::cli {

class Shell {
 public:
  // `cancellation` is that of `client`.
  Shell(Invocation& call, client::Client* client, client::Cancellation* cancellation, bool timing);

  // Stops at the first error. `file` is for error messages, and empty for typed input.
  ExitCode Run(const std::vector<prod::ScriptStatement>& statements, const std::string& file);
  // Rolls back a transaction that is still open, which is an error.
  ExitCode Finish();

  bool exited() const { return exited_; }
  std::string Prompt() const;
  std::vector<std::string> ParameterNames() const;
  static std::vector<std::string> CommandNames();

 private:
  struct ShellCommand;
  static absl::Span<const ShellCommand> Commands();

  absl::Status RunStatement(const std::string& text);
  absl::Status RunCommand(absl::string_view line);
  absl::Status ExplainInterruptedWrite(const std::string& text, const absl::Status& status);
  absl::Status Begin(absl::string_view);
  absl::Status Commit(absl::string_view);
  absl::Status Rollback(absl::string_view);
  absl::Status Param(absl::string_view argument);
  absl::Status Source(absl::string_view argument);
  absl::Status Timing(absl::string_view argument);
  absl::Status Help(absl::string_view);
  absl::Status Exit(absl::string_view);

  Invocation& call_;
  client::Client* const client_;
  client::Cancellation* const cancellation_;
  bool timing_;
  bool exited_ = false;
  v1::MapValue parameters_;
  // After an error it stays, closed, until :rollback, so that the statements that follow do not
  // commit one by one.
  std::unique_ptr<client::Transaction> transaction_;
  size_t source_depth_ = 0;
  ExitCode source_code_ = kOk;  // of the file that :source ran, which has reported its error
};

}  // namespace graphdb::cli
