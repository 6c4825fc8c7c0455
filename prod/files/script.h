// Script: a text of Cypher statements that are separated by semicolons.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::prod {

inline constexpr size_t kScriptBytesMax = size_t{256} << 20;  // script.bytes_max

struct ScriptStatement {
  std::string text;  // without its semicolon and the comments before it
  uint64_t line = 1;
  uint64_t column = 1;     // in characters
  bool terminated = true;  // false for a last statement without a semicolon

  // Puts the script's line before a message of the server, in place of the statement's own.
  std::string Locate(absl::string_view message) const;
};

// A command of the shell begins with a colon and ends with its line.
enum class ShellCommands : uint8_t { kRefused, kAllowed };

// Semicolons within strings, quoted names and comments do not separate. Errors begin with the line.
absl::StatusOr<std::vector<ScriptStatement>> SplitScript(
    absl::string_view text, ShellCommands commands = ShellCommands::kRefused);

// Reads a file, or standard input for "-", and splits it. Errors name the file.
absl::StatusOr<std::vector<ScriptStatement>> ReadScript(
    const std::string& path, const std::string& encoding, size_t bytes_max = kScriptBytesMax,
    ShellCommands commands = ShellCommands::kRefused);

}  // namespace graphdb::prod
