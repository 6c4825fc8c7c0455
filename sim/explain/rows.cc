#include "sim/explain/rows.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/examples/case_file.h"
#include "sim/examples/value_text.h"

namespace graphdb::sim {
namespace {

struct AnswerRows {
  std::vector<std::string> rows;
  std::string tail = {};
};

std::optional<AnswerRows> SplitBracketed(absl::string_view text) {
  if (!absl::StartsWith(text, "{") && !absl::StartsWith(text, "[")) return std::nullopt;
  const char separator = text.find_first_not_of("[]-0123456789 ") == text.npos ? ' ' : ',';
  AnswerRows answer;
  size_t depth = 0;
  size_t begin = 1;
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote != 0) {
      i += c == '\\' ? 1 : 0;
      quote = c == quote ? '\0' : quote;
      continue;
    }
    if (c == '\'' || c == '"') quote = c;
    if (absl::StrContains("([{", c)) ++depth;
    if (absl::StrContains(")]}", c)) --depth;
    if (depth > 1 || (depth == 1 && c != separator)) continue;
    const absl::string_view row = absl::StripAsciiWhitespace(text.substr(begin, i - begin));
    if (!row.empty()) answer.rows.emplace_back(row);
    begin = i + 1;
    if (depth > 0) continue;
    answer.tail = std::string(absl::StripAsciiWhitespace(text.substr(begin)));
    return answer;
  }
  return std::nullopt;
}

// A recorded row may have wildcards, and the last column of a row of the model may be a choice.
bool AllowsRow(absl::string_view expected, absl::string_view observed) {
  const size_t choice = expected.find("one of");
  if (choice == expected.npos) return MatchesPattern(observed, expected);
  const size_t shared = expected.rfind('{', choice);
  return shared < observed.size() && observed.substr(0, shared) == expected.substr(0, shared) &&
         absl::StrContains(expected.substr(shared),
                           observed.substr(shared, observed.size() - shared - 1));
}

}  // namespace

std::optional<RowDifference> CompareRows(absl::string_view expected, absl::string_view observed) {
  const bool parts =
      absl::StrContains(expected, kPartSeparator) || absl::StrContains(observed, kPartSeparator);
  const auto split = [parts](absl::string_view text) -> std::optional<AnswerRows> {
    if (!parts) return SplitBracketed(text);
    return AnswerRows{absl::StrSplit(text, kPartSeparator)};
  };
  const std::optional<AnswerRows> wanted = split(expected);
  const std::optional<AnswerRows> given = split(observed);
  if (!wanted || !given) return std::nullopt;
  RowDifference difference{wanted->rows.size(), given->rows.size(), {}, given->rows, {}};
  std::vector<std::string>& extra = difference.extra;
  for (const std::string& row : wanted->rows) {
    auto match = absl::c_find(extra, row);
    if (match == extra.end())
      match = absl::c_find_if(extra, [&](const std::string& one) { return AllowsRow(row, one); });
    if (match == extra.end()) {
      difference.missing.push_back(row);
    } else {
      extra.erase(match);
    }
  }
  if (wanted->tail != given->tail) {
    if (!wanted->tail.empty()) difference.missing.push_back(wanted->tail);
    if (!given->tail.empty()) extra.push_back(given->tail);
  }
  if (!difference.missing.empty() || !extra.empty()) return difference;
  for (size_t i = 0; i < wanted->rows.size() && difference.order.empty(); ++i) {
    if (AllowsRow(wanted->rows[i], given->rows[i])) continue;
    difference.order =
        absl::StrCat("row ", i + 1, " is ", given->rows[i], " instead of ", wanted->rows[i]);
  }
  return difference;
}

}  // namespace graphdb::sim
