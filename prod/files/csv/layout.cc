#include "prod/files/csv/layout.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "prod/files/csv/shape.h"

namespace graphdb::prod::csv {
namespace {

// Of two that are equally frequent, the earlier is less likely to be part of a name.
constexpr char kDelimiters[] = {'\t', '|', ';', ','};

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

bool FormsTable(absl::string_view text, char delimiter) {
  const std::vector<Shape> rows = ShapesOf(text, delimiter);
  return !rows.empty() && FormTable(rows, rows[0].extent);
}

// `line` is the first line of `text`. A comma within it wins if only that fits the rows below.
char ChooseDelimiter(absl::string_view line, absl::string_view text) {
  const char frequent = MostFrequentDelimiter(line);
  const bool comma = absl::StrContains(Unquoted(line), ',') && !FormsTable(text, frequent) &&
                     FormsTable(text, ',');
  return comma ? ',' : frequent;
}

bool HasOneValue(absl::string_view line, char delimiter) {
  const std::string text = Unquoted(line);
  return IsBlank(absl::string_view(text).substr(std::min(text.find(delimiter), text.size())));
}

bool IsIdName(absl::string_view word, bool among_several) {
  const std::string lower = absl::AsciiStrToLower(word);
  if (lower == "~id" || lower == "~from" || lower == ":id" || absl::EndsWith(word, ":ID")) {
    return true;
  }
  return among_several && (lower == "id" || lower == "_id" || lower == "src" || lower == "dst" ||
                           absl::EndsWith(lower, ":id") || absl::EndsWith(lower, ":start_id"));
}

// With `whole`, an id must be all of a column's name, not just one of its words.
bool NamesAnIdColumn(absl::string_view line, bool whole) {
  const bool several =
      !absl::StartsWith(line, "#") && !HasOneValue(line, MostFrequentDelimiter(line));
  const absl::ByAnyChar borders(whole ? "\t|;,\"({" : "\t|;,\"({ ");
  for (const absl::string_view word : absl::StrSplit(line, borders)) {
    if (IsIdName(absl::StripAsciiWhitespace(word), several)) return true;
  }
  return false;
}

// Only a header that names an id column can be told from the titles above it. A title has one
// value. A comment with several could be a header itself, so it needs clearer evidence.
size_t CountTitles(const std::vector<absl::string_view>& lines, char delimiter) {
  const auto header =
      absl::c_find_if(lines, [](absl::string_view line) { return NamesAnIdColumn(line, false); });
  if (header == lines.end()) return 0;
  if (delimiter == 0) delimiter = MostFrequentDelimiter(*header);
  const bool certain = NamesAnIdColumn(*header, true);
  const bool titles = std::all_of(lines.begin(), header, [&](absl::string_view line) {
    return HasOneValue(line, delimiter) || (certain && absl::StartsWith(line, "#"));
  });
  return titles ? static_cast<size_t>(header - lines.begin()) : 0;
}

bool IsPadded(absl::string_view text, char delimiter) {
  return absl::StrContains(text, std::string{delimiter, ' '}) ||
         absl::StrContains(text, std::string{' ', delimiter}) || absl::StartsWith(text, " ") ||
         absl::EndsWith(text, " ");
}

}  // namespace

char DeclaredDelimiter(absl::string_view line) {
  // Such a line begins a quoted value that continues on the next line.
  if (std::count(line.begin(), line.end(), '"') % 2 != 0) return 0;
  absl::ConsumePrefix(&line, "\"");
  if (!absl::StartsWithIgnoreCase(line, "sep=") || line.size() <= 4) return 0;
  const auto c = static_cast<unsigned char>(line[4]);
  const bool usable =
      absl::ascii_isascii(c) && !absl::ascii_isalnum(c) && c != '"' && c != '\r' && c != '\n';
  return usable && IsBlank(line.substr(5)) ? line[4] : '\0';
}

Layout DetectLayout(absl::string_view head, char delimiter, const Layout* header) {
  std::vector<absl::string_view> lines;
  for (const absl::string_view line : absl::StrSplit(head, absl::ByAnyChar("\r\n"))) {
    if (lines.size() > kTitleLinesMax + 1) break;
    if (!IsBlank(line)) lines.push_back(line);
  }
  Layout layout;
  if (!lines.empty() && DeclaredDelimiter(lines.front()) != 0) {
    if (delimiter == 0) delimiter = DeclaredDelimiter(lines.front());
    layout.preamble_bytes = static_cast<size_t>(lines.front().end() - head.begin());
    lines.erase(lines.begin());
  }
  lines.resize(std::min(lines.size(), kTitleLinesMax + 1));
  if (header == nullptr) layout.title_lines = CountTitles(lines, delimiter);
  const absl::string_view first = lines.empty() ? head.substr(0, 0) : lines[layout.title_lines];
  const auto begin = static_cast<size_t>(first.begin() - head.begin());
  if (header == nullptr && !lines.empty()) layout.preamble_bytes = begin;
  const std::string text = Unquoted(first);
  if (delimiter == 0 && header != nullptr &&
      (header->single_column || absl::StrContains(text, header->delimiter))) {
    delimiter = header->delimiter;
  }
  layout.delimiter = delimiter != 0 ? delimiter : ChooseDelimiter(first, head.substr(begin));
  layout.padded = header != nullptr ? header->padded : IsPadded(text, layout.delimiter);
  layout.single_column = !absl::StrContains(text, layout.delimiter);
  layout.comma_overruled =
      delimiter == 0 && layout.delimiter != ',' && absl::StrContains(text, ',');
  return layout;
}

}  // namespace graphdb::prod::csv
