#include "prod/files/script.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "prod/files/text_input.h"

namespace graphdb::prod {
namespace {

constexpr size_t kNone = absl::string_view::npos;

// Finds the lines and columns of offsets that do not decrease.
class Positions {
 public:
  explicit Positions(absl::string_view text) : text_(text) {}

  ScriptStatement At(size_t offset) {
    absl::string_view passed = text_.substr(offset_, offset - offset_);
    offset_ = offset;
    if (const size_t newline = passed.rfind('\n'); newline != kNone) {
      line_ += static_cast<uint64_t>(std::count(passed.begin(), passed.end(), '\n'));
      column_ = 1;
      passed.remove_prefix(newline + 1);
    }
    column_ += static_cast<uint64_t>(std::count_if(passed.begin(), passed.end(), [](char c) {
      return (static_cast<unsigned char>(c) & 0xc0) != 0x80;  // not a continuation byte
    }));
    return {.text = "", .line = line_, .column = column_};
  }

  absl::Status Error(size_t offset, absl::string_view problem) {
    const ScriptStatement at = At(offset);
    return absl::DataLossError(
        absl::StrCat("line ", at.line, ", column ", at.column, ": ", problem));
  }

 private:
  const absl::string_view text_;
  size_t offset_ = 0;
  uint64_t line_ = 1;
  uint64_t column_ = 1;
};

// The length of the white space or comment that begins `text`, or kNone if it does not end.
size_t SpaceLength(absl::string_view text) {
  if (absl::StartsWith(text, "//")) return std::min(text.find('\n'), text.size());
  if (absl::StartsWith(text, "/*")) {
    const size_t end = text.find("*/", 2);
    return end == kNone ? kNone : end + 2;
  }
  const CodePoint point = DecodeUtf8(text);
  // Besides ASCII's: the DOS end-of-file mark, a no-break space and a joined file's byte order
  // mark.
  const bool space = absl::ascii_isspace(static_cast<unsigned char>(text[0])) ||
                     point.value == 0x1a || point.value == 0xa0 || point.value == 0xfeff;
  return space ? point.bytes : 0;
}

// The length of the string, quoted name or character that begins `text`, or kNone.
size_t TokenLength(absl::string_view text) {
  const char quote = text[0];
  if (quote != '\'' && quote != '"' && quote != '`') return DecodeUtf8(text).bytes;
  for (size_t at = 1; at < text.size(); ++at) {
    if (text[at] == quote) return at + 1;
    if (text[at] == '\\' && quote != '`') ++at;
  }
  return kNone;
}

bool ConsumeNumber(absl::string_view* text, absl::string_view prefix, uint64_t* number) {
  if (!absl::ConsumePrefix(text, prefix)) return false;
  const size_t digits = std::min(text->find_first_not_of("0123456789"), text->size());
  const bool valid = absl::SimpleAtoi(text->substr(0, digits), number);
  text->remove_prefix(digits);
  return valid;
}

}  // namespace

std::string ScriptStatement::Locate(absl::string_view message) const {
  absl::string_view rest = message;
  uint64_t own_line = 0;
  uint64_t own_column = 0;
  if (!ConsumeNumber(&rest, "line ", &own_line) ||
      !ConsumeNumber(&rest, ", column ", &own_column)) {
    return absl::StrCat("line ", line, ": ", message);
  }
  return absl::StrCat("line ", line + own_line - 1, ", column ",
                      own_line == 1 ? column + own_column - 1 : own_column, rest);
}

absl::StatusOr<std::vector<ScriptStatement>> SplitScript(absl::string_view text,
                                                         ShellCommands commands) {
  Positions positions(text);
  if (const std::optional<size_t> bad = FirstInvalidUtf8(text)) {
    return positions.Error(*bad, absl::StrCat("the text is not UTF-8; ", kEncodingAdvice));
  }
  std::vector<ScriptStatement> statements;
  size_t begin = kNone;
  size_t end = 0;       // of the last token
  size_t hint = kNone;  // a comment before the statement that is meant for the planner
  for (size_t at = 0; at <= text.size();) {
    if (at == text.size() || text[at] == ';') {
      if (begin != kNone) {
        statements.push_back(positions.At(begin));
        statements.back().text = std::string(text.substr(begin, end - begin));
        statements.back().terminated = at < text.size();
      }
      begin = hint = kNone;
      ++at;
      continue;
    }
    const size_t space = SpaceLength(text.substr(at));
    if (space == kNone) return positions.Error(at, "this comment is not closed; add */");
    if (begin == kNone && absl::StartsWith(text.substr(at), "/*+")) hint = at;
    at += space;
    if (space > 0) continue;
    if (begin == kNone && text[at] == ':') {
      if (commands == ShellCommands::kRefused) {
        return positions.Error(at,
                               "shell commands such as :begin are not supported here; run the "
                               "script with `graphdb-cli shell <FILE`");
      }
      const absl::string_view line = text.substr(at, text.find('\n', at) - at);
      statements.push_back(positions.At(at));
      statements.back().text =
          std::string(absl::StripSuffix(absl::StripTrailingAsciiWhitespace(line), ";"));
      at += line.size();
      hint = kNone;
      continue;
    }
    const size_t token = TokenLength(text.substr(at));
    if (token == kNone) return positions.Error(at, "this quotation mark is not closed");
    begin = std::min({begin, hint, at});
    end = at += token;
  }
  return statements;
}

absl::StatusOr<std::vector<ScriptStatement>> ReadScript(const std::string& path,
                                                        const std::string& encoding,
                                                        size_t bytes_max, ShellCommands commands) {
  TextInput input(path, encoding, TextInput::kOnce);
  std::string text;
  for (;;) {  // each round consumes input
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, input.Next());
    if (bytes.empty()) break;
    text.append(bytes.data(), bytes.size());
    if (text.size() <= bytes_max) continue;
    return absl::ResourceExhaustedError(
        absl::StrCat(input.name(), ": limit script.bytes_max (", bytes_max,
                     ") is exceeded; split the script, or load the data from CSV files"));
  }
  // With the line ends of the classic Mac OS, the first comment would reach to the end of the file.
  if (!absl::StrContains(text, '\n')) std::replace(text.begin(), text.end(), '\r', '\n');
  absl::StatusOr<std::vector<ScriptStatement>> statements = SplitScript(text, commands);
  if (statements.ok()) return statements;
  return absl::DataLossError(absl::StrCat(input.name(), ": ", statements.status().message()));
}

}  // namespace graphdb::prod
