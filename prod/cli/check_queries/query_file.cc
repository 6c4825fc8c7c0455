#include "prod/cli/check_queries/query_file.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/cli/check_queries/query_log.h"
#include "prod/files/script.h"
#include "prod/files/text_input.h"

namespace graphdb::cli {
namespace {

constexpr size_t kSampleBytes = size_t{1} << 20;
constexpr size_t kEntryBytesMax = size_t{64} << 20;

// Counts the occurrences of each text. A log can have two entries for one execution.
class Tally {
 public:
  absl::Status Add(std::string text, uint64_t line, LogEntry::Kind kind) {
    if (kind == LogEntry::Kind::kUnreadable && file_.unreadable_entries++ == 0) {
      file_.first_unreadable_line = line;
    }
    if (text.empty()) return absl::OkStatus();
    const auto [found, is_new] = counts_.try_emplace(std::move(text), Counts{line});
    if (is_new) bytes_ += found->first.size();
    if (kind == LogEntry::Kind::kStarted) ++found->second.started;
    if (kind == LogEntry::Kind::kEnded) ++found->second.ended;
    if (kind == LogEntry::Kind::kFailed) ++found->second.failed;
    if (bytes_ <= prod::kScriptBytesMax) return absl::OkStatus();
    return absl::ResourceExhaustedError("its distinct statements exceed 256 MiB; split it");
  }

  QueryFile Take() {
    for (const auto& [text, counts] : counts_) {
      const uint64_t count = std::max(counts.started, counts.ended + counts.failed) - counts.failed;
      if (count > 0) file_.queries.push_back({text, counts.line, count});
    }
    std::stable_sort(file_.queries.begin(), file_.queries.end(),
                     [](const auto& a, const auto& b) { return a.line < b.line; });
    return std::move(file_);
  }

 private:
  struct Counts {
    uint64_t line = 0;
    uint64_t started = 0;
    uint64_t ended = 0;
    uint64_t failed = 0;
  };

  std::map<std::string, Counts> counts_;
  size_t bytes_ = 0;
  QueryFile file_;
};

// The text of a file in parts. If the first part has no line feed, carriage returns end the lines.
class Parts {
 public:
  explicit Parts(prod::TextInput& input) : input_(input) {}

  // Reads until `text` is longer than `bytes`, or the file has ended.
  absl::Status ReadBeyond(size_t bytes, std::string* text) {
    const auto begin = static_cast<ptrdiff_t>(text->size());
    while (has_more_ && text->size() <= bytes) {
      GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view more, input_.Next());
      has_more_ = !more.empty();
      absl::StrAppend(text, more);
    }
    if (line_end_ == 0) line_end_ = absl::StrContains(*text, '\n') ? '\n' : '\r';
    std::replace(text->begin() + begin, text->end(), line_end_, '\n');
    return absl::OkStatus();
  }
  bool has_more() const { return has_more_; }

 private:
  prod::TextInput& input_;
  bool has_more_ = true;
  char line_end_ = 0;
};

bool IsLog(absl::string_view sample) {
  for (const absl::string_view line : absl::StrSplit(sample, '\n')) {
    if (BeginsLogEntry(line) && ParseLogEntry(line).kind != LogEntry::Kind::kUnreadable)
      return true;
    if (BeginsLogEntry(line) && absl::StrContains(line, "-session")) return true;
  }
  return false;
}

absl::Status ReadLog(Parts& input, std::string text, Tally& tally) {
  std::string entry;
  uint64_t entry_line = 1;
  const auto end_entry = [&] {
    if (absl::StripAsciiWhitespace(entry).empty()) return absl::OkStatus();
    LogEntry parsed = ParseLogEntry(std::exchange(entry, ""));
    return tally.Add(std::move(parsed.statement), entry_line, parsed.kind);
  };
  for (uint64_t number = 0; input.has_more() || !text.empty();) {
    const size_t whole = input.has_more() ? text.rfind('\n') + 1 : text.size();
    for (absl::string_view rest(text.data(), whole); !rest.empty();) {
      const absl::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      ++number;
      if (BeginsLogEntry(line)) {
        GRAPHDB_RETURN_IF_ERROR(end_entry());
        entry.clear();
        entry_line = number;
      }
      absl::StrAppend(&entry, absl::StripSuffix(line, "\r"), "\n");
    }
    text.erase(0, whole);
    if (entry.size() + text.size() > kEntryBytesMax) {
      return absl::ResourceExhaustedError(
          absl::StrCat("the entry at line ", entry_line, " exceeds 64 MiB"));
    }
    GRAPHDB_RETURN_IF_ERROR(input.ReadBeyond(text.size() + kSampleBytes, &text));
  }
  return end_entry();
}

absl::Status ReadStatements(Parts& input, std::string text, Tally& tally) {
  GRAPHDB_RETURN_IF_ERROR(input.ReadBeyond(prod::kScriptBytesMax, &text));
  if (input.has_more()) return absl::ResourceExhaustedError("the script exceeds 256 MiB; split it");
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<prod::ScriptStatement> statements,
                           prod::SplitScript(text, prod::ShellCommands::kAllowed));
  for (prod::ScriptStatement& statement : statements) {
    if (absl::StartsWith(statement.text, ":")) continue;
    GRAPHDB_RETURN_IF_ERROR(
        tally.Add(std::move(statement.text), statement.line, LogEntry::Kind::kEnded));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<QueryFile> ReadQueryFile(const std::string& path, const std::string& encoding) {
  prod::TextInput input(path, encoding, prod::TextInput::kOnce);
  std::string text;
  Parts parts(input);
  GRAPHDB_RETURN_IF_ERROR(parts.ReadBeyond(kSampleBytes, &text));
  Tally tally;
  const auto read = IsLog(text) ? ReadLog : ReadStatements;
  absl::Status status = read(parts, std::move(text), tally);
  if (status.ok()) return tally.Take();
  if (absl::StartsWith(status.message(), input.name())) return status;
  return absl::Status(status.code(), absl::StrCat(input.name(), ": ", status.message()));
}

}  // namespace graphdb::cli
