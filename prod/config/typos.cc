#include "prod/config/typos.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "prod/config/known_keys.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {
namespace {

constexpr char kNoBreakSpace[] = "\xC2\xA0";
constexpr char kByteOrderMark[] = "\xEF\xBB\xBF";

YAML::Mark MarkAt(int line, size_t column) {
  YAML::Mark mark;
  mark.line = line;
  mark.column = static_cast<int>(column);
  return mark;
}

// `line` has no comment, and `indent` is the position of its first visible character.
void CheckSeparator(absl::string_view line, int number, size_t indent, Mistakes* mistakes) {
  const size_t key_end = std::min(line.find_first_of(":= \t", indent), line.size());
  const absl::string_view key = line.substr(indent, key_end - indent);
  if (!IsKnownInSomeSection(mistakes->kind(), key.substr(key.rfind('.') + 1))) return;
  const absl::string_view rest = absl::StripLeadingAsciiWhitespace(line.substr(key_end));
  if (rest.size() < 2) return;
  const YAML::Mark at = MarkAt(number, line.size() - rest.size());
  const std::string corrected = absl::StrCat(
      "'", Escaped(key), ": ", Escaped(absl::StripAsciiWhitespace(rest.substr(1))), "'");
  if (rest[0] == '=') {
    mistakes->Add(at, Escaped(key), absl::StrCat("YAML uses a colon, not '='; write ", corrected));
  } else if (rest[0] == ':' && !absl::ascii_isblank(static_cast<unsigned char>(rest[1]))) {
    mistakes->Add(at, Escaped(key),
                  absl::StrCat("a space is missing after the colon; write ", corrected));
  }
}

void CheckLine(absl::string_view line, int number, Mistakes* mistakes) {
  line = absl::StripTrailingAsciiWhitespace(line.substr(0, line.find('#')));
  const size_t indent = line.find_first_not_of(" \t");
  if (indent == absl::string_view::npos) return;
  if (const size_t tab = line.find('\t'); tab < indent) {
    mistakes->Add(MarkAt(number, tab), "",
                  "the line is indented with a tab; YAML requires spaces for indentation");
  } else if (const size_t space = line.find(kNoBreakSpace);
             space == indent || (space != absl::string_view::npos && line[space - 1] == ':')) {
    mistakes->Add(MarkAt(number, space), "",
                  "the line contains a no-break space (U+00A0); replace it with a normal space");
  } else if (absl::StartsWith(line.substr(indent), "```")) {
    mistakes->Add(MarkAt(number, indent), "", "the line is a Markdown code fence; delete it");
  } else {
    CheckSeparator(line, number, indent, mistakes);
  }
}

}  // namespace

absl::Status FindTypos(absl::string_view text, const std::string& file, FileKind kind) {
  if (absl::StrContains(text, '\0')) return absl::OkStatus();  // LoadYaml reports the encoding.
  Mistakes mistakes(file, kind);
  int number = 0;
  for (const absl::string_view line :
       absl::StrSplit(absl::StripPrefix(text, kByteOrderMark), '\n')) {
    CheckLine(line, number++, &mistakes);
  }
  return mistakes.empty() ? absl::OkStatus() : mistakes.ToStatus();
}

}  // namespace graphdb::config
