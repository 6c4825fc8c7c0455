#include "sim/explore/reach.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "sim/explore/known_reach.h"

namespace graphdb::sim {
namespace {

constexpr char kNeverEntered[] = "-";

bool IsInName(char c) { return absl::ascii_isalnum(c) || c == '_' || c == ':' || c == '~'; }

// The name that a line in the first column declares, or nothing.
std::string DeclaredName(absl::string_view line) {
  if (absl::StartsWith(line, "class ") || absl::StartsWith(line, "struct ")) {
    line.remove_prefix(line.find(' ') + 1);
    return {line.begin(), absl::c_find_if_not(line, IsInName)};
  }
  const size_t end = line.find('(');
  if (end == absl::string_view::npos) return "";
  size_t begin = end;
  while (begin > 0 && IsInName(line[begin - 1])) --begin;
  return std::string(line.substr(begin, end - begin));
}

absl::string_view FolderOf(absl::string_view file) { return file.substr(0, file.rfind('/')); }

}  // namespace

std::vector<std::string> ScopesOfLines(absl::string_view source) {
  std::vector<std::string> scopes;
  std::string scope;
  for (absl::string_view line : absl::StrSplit(source, '\n')) {
    line = absl::StripTrailingAsciiWhitespace(line);
    const bool begins = !line.empty() && (absl::ascii_isalpha(line[0]) || line[0] == '[');
    if (begins) scope = DeclaredName(line);
    scopes.push_back(scope);
    if (absl::StartsWith(line, "}") || (begins && (line.back() == '}' || line.back() == ';'))) {
      scope.clear();
    }
  }
  return scopes;
}

ReachTable::ReachTable(absl::string_view text) {
  std::string file;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    if (line[0] == '#') continue;
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    const bool is_scope = line[0] == ' ';
    if (!is_scope) file = words[0];
    rows_[{file, is_scope ? words[0] : ""}].assign(words.begin() + 1, words.end());
  }
}

ReachTable ReachTable::BuiltIn() { return ReachTable(kKnownReach); }

bool ReachTable::IsNeverEntered(const std::string& file, const std::string& scope) const {
  const auto is_never = [&](const std::string& name) {
    const auto row = rows_.find({file, name});
    return row != rows_.end() && absl::c_linear_search(row->second, kNeverEntered);
  };
  return is_never(scope) || is_never("");
}

std::vector<std::string> ReachTable::FeaturesFor(const std::string& file,
                                                 const std::string& scope) const {
  for (const std::string& name : {scope, std::string()}) {
    const auto row = rows_.find({file, name});
    if (row != rows_.end() && !IsNeverEntered(file, name)) return row->second;
  }
  std::vector<std::string> features;
  for (const auto& [key, row] : rows_) {
    if (!key.second.empty() || FolderOf(key.first) != FolderOf(file)) continue;
    if (!IsNeverEntered(key.first, "")) features.insert(features.end(), row.begin(), row.end());
  }
  return features;
}

}  // namespace graphdb::sim
