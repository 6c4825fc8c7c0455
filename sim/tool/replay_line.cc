#include "sim/tool/replay_line.h"

#include <cerrno>
#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/build_commit.h"

namespace graphdb::sim {
namespace {

std::string CheckoutCommand() {
  const char* const command = std::getenv("GRAPHDB_SIM_COMMAND");
  return command == nullptr ? "" : command;
}

}  // namespace

std::string ReplayProgram() {
  return CheckoutCommand().empty() ? ShellWord(program_invocation_name) : CheckoutCommand();
}

std::string ReplayCommitOption(const std::string& commit) {
  const std::string word = commit.empty() ? kUnknownCommit : ShellWord(commit);
  if (!CheckoutCommand().empty()) return " --at " + word;
  if (word == kUnknownCommit) return "";
  // The program would refuse --at for a commit that it was only told of.
  return (commit == BuildCommit() ? " --at " : " --commit ") + word;
}

std::string ShellWord(absl::string_view word) {
  if (absl::c_any_of(word, absl::ascii_iscntrl))
    return absl::StrCat("$'", absl::CEscape(word), "'");
  const bool plain = !word.empty() && absl::c_all_of(word, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("_-+./:,@", c);
  });
  if (plain) return std::string(word);
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace graphdb::sim
