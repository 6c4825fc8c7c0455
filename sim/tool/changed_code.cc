#include "sim/tool/changed_code.h"

#include <poll.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "sim/tool/command_process.h"
#include "sim/tool/conditions.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/text_file.h"

namespace graphdb::sim {
namespace {

constexpr size_t kSourceBytesMax = size_t{16} << 20;
constexpr uint32_t kWeightOfScope = 120;
// A changed statement runs only if the conditions around it allow that.
constexpr uint32_t kLinesAboveChange = 3;

// Unset if git fails.
std::optional<std::string> GitOutput(std::vector<std::string> words) {
  words.insert(words.begin(), "git");
  CommandProcess git(std::move(words), {});
  std::string output;
  std::optional<int> status;
  while (!status.has_value()) {
    poll(nullptr, 0, 1);
    status = git.Status();
    output += git.TakeOutput();
  }
  if (*status != 0) return std::nullopt;
  return std::string(absl::StripTrailingAsciiWhitespace(output));
}

bool IsProductSource(absl::string_view path) {
  return absl::StartsWith(path, "core/") &&
         (absl::EndsWith(path, ".cc") || absl::EndsWith(path, ".h")) &&
         !absl::EndsWith(path, "_test.cc") && !absl::StrContains(path, "/testing/");
}

// For a deletion, the line before it counts as changed.
std::map<std::string, std::set<uint32_t>> LinesOfDiff(absl::string_view diff) {
  std::map<std::string, std::set<uint32_t>> lines;
  std::string path;
  for (const absl::string_view line : absl::StrSplit(diff, '\n')) {
    if (absl::StartsWith(line, "+++ ")) path = std::string(line.substr(4));
    if (!absl::StartsWith(line, "@@ ") || !IsProductSource(path)) continue;
    unsigned first = 0, count = 1;
    if (std::sscanf(std::string(line).c_str(), "@@ %*s +%u,%u", &first, &count) < 1) continue;
    for (unsigned i = 0; i < std::max(count, 1U); ++i) lines[path].insert(first + i);
  }
  return lines;
}

}  // namespace

std::string ChangedCode::File::ScopeAt(uint32_t line) const {
  return line >= 1 && line <= scope_of_line.size() ? scope_of_line[line - 1] : "";
}

std::set<std::string> ChangedCode::File::ChangedScopes() const {
  std::set<std::string> names;
  for (const uint32_t line : lines) names.insert(ScopeAt(line));
  if (names.size() > 1) names.erase("");
  return names;
}

absl::StatusOr<ChangedCode> ChangedCode::Since(const std::string& base) {
  const std::optional<std::string> root = GitOutput({"rev-parse", "--show-toplevel"});
  if (!root.has_value()) {
    return absl::InvalidArgumentError("--changed needs git, and must run in a checkout of GraphDB");
  }
  const std::optional<std::string> diff =
      GitOutput({"-C", *root, "diff", "--unified=0", "--no-prefix", "--no-color", "--no-ext-diff",
                 "--end-of-options", base + "^{commit}", "--", "core"});
  if (!diff.has_value()) return Expected("--changed", base, "a commit of this checkout");
  std::map<std::string, std::set<uint32_t>> changed = LinesOfDiff(*diff);
  const std::string untracked =
      GitOutput({"-C", *root, "ls-files", "--others", "--exclude-standard", "core"}).value_or("");
  for (const absl::string_view path : absl::StrSplit(untracked, '\n')) {
    if (IsProductSource(path)) changed[std::string(path)].clear();
  }
  ChangedCode code;
  for (auto& [path, lines] : changed) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string source,
                             ReadTextFile("source", *root + "/" + path, kSourceBytesMax));
    code.content_hash_ = Crc32c(source, code.content_hash_);
    File& file = code.files_[path] = {ScopesOfLines(source), std::move(lines)};
    if (!file.lines.empty()) continue;
    for (uint32_t line = 1; line <= file.scope_of_line.size(); ++line) file.lines.insert(line);
  }
  code.seen_.assign(ConditionRecords().size(), '0');
  return code;
}

size_t ChangedCode::scopes() const {
  size_t count = 0;
  for (const auto& [path, file] : files_) count += file.ChangedScopes().size();
  return count;
}

FeatureWeights ChangedCode::Weights(const ReachTable& table) const {
  FeatureWeights weights;
  for (const auto& [path, file] : files_) {
    for (const std::string& scope : file.ChangedScopes()) {
      const std::vector<std::string> features = table.FeaturesFor(path, scope);
      for (const std::string& feature : features) {
        weights[feature] += std::max(1U, kWeightOfScope / static_cast<uint32_t>(features.size()));
      }
    }
  }
  return weights;
}

void ChangedCode::NoteRun(absl::string_view seen) {
  // The digits 0 to 3 differ only in their two low bits.
  for (size_t i = 0; i < std::min(seen.size(), seen_.size()); ++i) seen_[i] |= seen[i];
}

std::vector<std::string> ChangedCode::UnobservedFiles() const {
  std::set<std::string> paths;
  for (const auto& [path, file] : files_) paths.insert(path);
  for (const ConditionRecord& record : ConditionRecords()) paths.erase(record.file());
  return {paths.begin(), paths.end()};
}

std::vector<std::string> ChangedCode::Unreached(const ReachTable& table) const {
  std::map<std::pair<std::string, uint32_t>, std::string> findings;  // one for each line
  for (size_t i = 0; i < seen_.size(); ++i) {
    const ConditionRecord& record = ConditionRecords()[i];
    const auto found = files_.find(record.file());
    if (found == files_.end() || seen_[i] == '3') continue;
    const File& file = found->second;
    const uint32_t line = record.line();
    const std::string scope = file.ScopeAt(line);
    const auto next_change = file.lines.lower_bound(line);
    if (next_change == file.lines.end() || file.ScopeAt(*next_change) != scope) continue;
    if (record.is_entry()) {
      if (seen_[i] == '0') findings[{found->first, line}] = scope + ": never entered";
    } else if (*next_change - line <= kLinesAboveChange) {
      constexpr const char* kMissing[] = {"evaluated", "true", "false"};
      findings.try_emplace({found->first, line}, absl::StrCat(scope, ": a condition was never ",
                                                              kMissing[seen_[i] - '0']));
    }
  }
  std::vector<std::string> lines;
  for (const auto& [at, text] : findings) {
    lines.push_back(absl::StrCat(at.first, ":", at.second, ": ", text));
  }
  for (const std::string& path : UnobservedFiles()) {
    for (const std::string& scope : files_.at(path).ChangedScopes()) {
      if (!table.IsNeverEntered(path, scope)) continue;
      lines.push_back(absl::StrCat(path, ": ", scope.empty() ? "the file" : scope,
                                   ": never entered according to sim/explore/reach.txt"));
    }
  }
  return lines;
}

}  // namespace graphdb::sim
