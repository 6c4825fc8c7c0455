#include "prod/cli/csv_import/layout.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace graphdb::cli::csv {
namespace {

// Of two that are equally frequent, the earlier is less likely to be part of a name.
constexpr char kDelimiters[] = {'\t', '|', ';', ','};
constexpr size_t kTitleLinesMax = 10;

bool IsBlank(absl::string_view line) {
  return line.find_first_not_of(" \t,;|\"") == absl::string_view::npos;
}

// Quoted text and a column's options in braces can contain any delimiter.
std::string Unquoted(absl::string_view line) {
  std::string rest;
  bool quoted = false;
  bool braced = false;
  for (const char c : line) {
    if (c == '"') quoted = !quoted;
    if (!quoted && (c == '{' || c == '}')) braced = c == '{';
    rest += quoted || braced ? '"' : c;
  }
  return rest;
}

char MostFrequentDelimiter(absl::string_view line) {
  const std::string text = Unquoted(absl::StripTrailingAsciiWhitespace(line));
  const char best = *absl::c_max_element(
      kDelimiters, [&](char a, char b) { return absl::c_count(text, a) < absl::c_count(text, b); });
  return absl::StrContains(text, best) ? best : ',';
}

// A title is a comment, or has nothing after its first cell.
bool IsTitle(absl::string_view line, char delimiter) {
  const std::string text = Unquoted(line);
  return absl::StartsWith(line, "#") ||
         IsBlank(absl::string_view(text).substr(std::min(text.find(delimiter), text.size())));
}

bool NamesAnIdColumn(absl::string_view line) {
  const std::string lower = absl::AsciiStrToLower(line);
  const bool several = !IsTitle(line, MostFrequentDelimiter(line));
  for (absl::string_view word : absl::StrSplit(lower, absl::ByAnyChar("\t|;,\"({ "))) {
    if (several && (word == "id" || word == "src" || word == "dst")) return true;
    if (word == "~id" || word == "~from" || absl::EndsWith(word, ":id") ||
        absl::EndsWith(word, ":start_id")) {
      return true;
    }
  }
  return false;
}

// Only a header that names an id column can be told from the titles above it.
size_t CountTitles(const std::vector<absl::string_view>& lines, char delimiter) {
  const auto header = absl::c_find_if(lines, NamesAnIdColumn);
  if (header == lines.end()) return 0;
  if (delimiter == 0) delimiter = MostFrequentDelimiter(*header);
  const bool titles = std::all_of(lines.begin(), header,
                                  [&](absl::string_view line) { return IsTitle(line, delimiter); });
  return titles ? static_cast<size_t>(header - lines.begin()) : 0;
}

// The delimiter that a line such as `sep=;` declares, or 0.
char DeclaredDelimiter(absl::string_view line) {
  absl::ConsumePrefix(&line, "\"");
  const bool declares =
      absl::StartsWithIgnoreCase(line, "sep=") && line.size() > 4 && IsBlank(line.substr(5));
  return declares ? line[4] : '\0';
}

}  // namespace

Layout DetectLayout(absl::string_view head, char delimiter, const Layout* header) {
  std::vector<absl::string_view> lines;
  for (const absl::string_view line : absl::StrSplit(head, absl::ByAnyChar("\r\n"))) {
    if (lines.size() > kTitleLinesMax) break;
    if (!IsBlank(line)) lines.push_back(line);
  }
  Layout layout;
  if (!lines.empty() && DeclaredDelimiter(lines.front()) != 0) {
    if (delimiter == 0) delimiter = DeclaredDelimiter(lines.front());
    layout.preamble_bytes = static_cast<size_t>(lines.front().end() - head.begin());
    lines.erase(lines.begin());
  }
  if (header == nullptr) layout.title_lines = CountTitles(lines, delimiter);
  const absl::string_view first = lines.empty() ? "" : lines[layout.title_lines];
  if (header == nullptr && !lines.empty()) {
    layout.preamble_bytes = static_cast<size_t>(first.begin() - head.begin());
  }
  const std::string text = Unquoted(first);
  if (delimiter == 0 && header != nullptr && absl::StrContains(text, header->delimiter)) {
    delimiter = header->delimiter;
  }
  layout.delimiter = delimiter != 0 ? delimiter : MostFrequentDelimiter(first);
  layout.padded = header != nullptr
                      ? header->padded
                      : absl::StrContains(text, std::string{layout.delimiter, ' '}) ||
                            absl::StrContains(text, std::string{' ', layout.delimiter}) ||
                            absl::StartsWith(text, " ") || absl::EndsWith(text, " ");
  return layout;
}

}  // namespace graphdb::cli::csv
