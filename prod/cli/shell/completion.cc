#include "prod/cli/shell/completion.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"

namespace graphdb::cli {
namespace {

constexpr char kKeywords[] =
    "ALL AND AS ASC BY CALL CASE CONSTRAINT CONSTRAINTS CONTAINS CREATE CSV DELETE DESC DETACH "
    "DISTINCT DROP ELSE END ENDS EXISTS EXPLAIN FALSE FIELDTERMINATOR FOR FOREACH FROM HEADERS IN "
    "INDEX INDEXES IS LIMIT LOAD MATCH MERGE NOT NULL ON OPTIONAL OR ORDER PROFILE REMOVE REQUIRE "
    "RETURN ROWS SET SHOW SKIP STARTS THEN TRANSACTIONS TRUE UNION UNIQUE UNWIND WHEN WHERE WITH "
    "XOR YIELD";

bool IsNameByte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || byte >= 0x80;
}

std::string Quoted(const std::string& name) {
  const bool plain = !name.empty() && absl::c_all_of(name, IsNameByte) &&
                     !absl::ascii_isdigit(static_cast<unsigned char>(name[0]));
  return plain ? name : absl::StrCat("`", absl::StrReplaceAll(name, {{"`", "``"}}), "`");
}

// The innermost bracket that is open at the end of `text`, or 0.
char OpenBracket(absl::string_view text) {
  std::string open;
  for (const char c : text) {
    if (absl::StrContains("([{", c)) open += c;
    if (absl::StrContains(")]}", c) && !open.empty()) open.pop_back();
  }
  return open.empty() ? '\0' : open.back();
}

// What the word after `head` names; nothing for a keyword.
std::optional<NameKind> KindAfter(absl::string_view head) {
  if (absl::StripLeadingAsciiWhitespace(head) == ":") return NameKind::kCommand;
  if (absl::EndsWith(head, "$")) return NameKind::kParameter;
  if (absl::EndsWith(head, ".")) return NameKind::kPropertyKey;
  const char bracket = OpenBracket(head);
  const absl::string_view bare = absl::StripTrailingAsciiWhitespace(head);
  if (bracket == '{' && (absl::EndsWith(bare, "{") || absl::EndsWith(bare, ","))) {
    const absl::string_view outer = head.substr(0, head.rfind('{'));
    if (OpenBracket(outer) == '(' || OpenBracket(outer) == '[') return NameKind::kPropertyKey;
  }
  if (!absl::EndsWith(head, ":") && !absl::EndsWith(head, "|")) return std::nullopt;
  return bracket == '[' ? NameKind::kRelationshipType : NameKind::kLabel;
}

}  // namespace

std::string Completions::CommonPrefix() const {
  if (candidates.empty()) return "";
  const std::string& first = candidates.front();
  const std::string& last = candidates.back();
  auto length = static_cast<size_t>(absl::c_mismatch(first, last).first - first.begin());
  while (length > 0 && (static_cast<unsigned char>(first[length]) & 0xc0) == 0x80) --length;
  return first.substr(0, length);
}

Completions Complete(absl::string_view before_cursor, const NameSource& names) {
  size_t begin = before_cursor.size();
  while (begin > 0 && IsNameByte(before_cursor[begin - 1])) --begin;
  const absl::string_view prefix = before_cursor.substr(begin);
  if (begin > 0 && before_cursor[begin - 1] == '`') --begin;
  Completions found{.word = std::string(before_cursor.substr(begin)), .candidates = {}};
  const std::optional<NameKind> kind = KindAfter(before_cursor.substr(0, begin));
  if (!kind.has_value() && prefix.empty()) return found;
  const std::vector<std::string> known =
      kind.has_value() ? names(*kind) : std::vector<std::string>(absl::StrSplit(kKeywords, ' '));
  for (const std::string& name : known) {
    // A name with control characters would act on the terminal.
    if (absl::StartsWithIgnoreCase(name, prefix) && EscapeControl(name) == name) {
      found.candidates.push_back(Quoted(name));
    }
  }
  absl::c_sort(found.candidates);
  return found;
}

}  // namespace graphdb::cli
