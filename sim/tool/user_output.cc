#include "sim/tool/user_output.h"

#include <cstdio>
#include <fstream>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "sim/tool/option_reader.h"

namespace graphdb::sim {
namespace {

std::string Printable(absl::string_view text) {
  return absl::StrJoin(
      absl::StrSplit(text, '\n'), "\n",
      [](std::string* out, absl::string_view line) { *out += EscapeControl(line); });
}

}  // namespace

void PrintEscaped(absl::string_view text) {
  std::fputs(Printable(text).c_str(), stdout);
  std::fflush(stdout);
}

void PrintProblem(absl::string_view message) {
  std::fprintf(stderr, "graphdb-sim: %s\n", Printable(message).c_str());
}

absl::Status WriteJunit(const std::string& path, const std::string& xml) {
  if (path.empty()) return absl::OkStatus();
  std::ofstream file(path);
  if ((file << Printable(xml)).flush()) return absl::OkStatus();
  return Expected("--junit", path, "a file that can be written");
}

}  // namespace graphdb::sim
