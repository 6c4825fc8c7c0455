#include "prod/cli/check_queries/query_log.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "nlohmann/json.hpp"

namespace graphdb::cli {
namespace {

using Kind = LogEntry::Kind;

constexpr size_t kNone = absl::string_view::npos;
constexpr absl::string_view kSeparator = " - ";

bool BeginsWithTime(absl::string_view line) {
  constexpr absl::string_view kShape = "0000-00-00 00:00:00";
  const auto fits = [](char shape, unsigned char c) {
    return shape == '0' ? absl::ascii_isdigit(c) : shape == c;
  };
  return line.size() > kShape.size() &&
         std::equal(kShape.begin(), kShape.end(), line.begin(), fits);
}

bool BeginsJson(absl::string_view line) {
  return absl::StartsWith(line, "{\"") && absl::StrContains(line, "\"level\"");
}

// Removes up to two names, which are the database and the user, each followed by a dash.
absl::string_view SkipNames(absl::string_view text) {
  for (int i = 0; i < 2; ++i) {
    const absl::string_view name = absl::StripLeadingAsciiWhitespace(text);
    const size_t dash = absl::StartsWith(name, "- ") ? 0 : name.find(' ') + 1;
    const absl::string_view rest = name.substr(dash);
    if (!absl::StartsWith(rest, "- ")) break;
    text = rest.substr(1);
  }
  return absl::StripLeadingAsciiWhitespace(text);
}

// The parameters, the runtime or the metadata follow the statement, outside its strings. They may
// follow in the line of a comment.
size_t StatementLength(absl::string_view text) {
  absl::string_view closer;
  for (size_t at = 0; at < text.size(); ++at) {
    const absl::string_view rest = text.substr(at);
    const bool may_end = closer.empty() || closer == "\n";
    if (may_end && (absl::StartsWith(rest, " - {") || absl::StartsWith(rest, " - runtime="))) {
      return at;
    }
    if (closer.empty()) {
      if (absl::StrContains("'\"`", rest[0])) closer = rest.substr(0, 1);
      if (absl::StartsWith(rest, "//")) closer = "\n";
      if (absl::StartsWith(rest, "/*")) closer = "*/";
    } else if (absl::StartsWith(rest, closer)) {
      at += closer.size() - 1;
      closer = {};
    } else if (rest[0] == '\\' && (closer == "'" || closer == "\"")) {
      ++at;
    }
  }
  return kNone;
}

LogEntry ParseStandard(absl::string_view entry) {
  const size_t session = entry.find("-session");
  if (session == kNone) return {};
  const absl::string_view head = entry.substr(0, session);
  Kind kind = absl::StrContains(head, "Query started:") ? Kind::kStarted : Kind::kEnded;
  if (absl::StrContains(head, " ERROR ")) kind = Kind::kFailed;
  // The description of a Bolt connection ends with '>'. Those of HTTP and of embedded sessions
  // end with a tab.
  absl::string_view rest = entry.substr(session);
  const absl::string_view connection = rest.substr(0, rest.find(kSeparator));
  size_t end = connection.rfind('\t');
  if (end == kNone) end = connection.find('>');
  if (end == kNone) return {};
  rest = SkipNames(rest.substr(end + 1));
  const size_t length = StatementLength(rest);
  if (length == kNone) return {kind == Kind::kFailed ? kind : Kind::kUnreadable};
  return {kind, std::string(rest.substr(0, length))};
}

LogEntry ParseJson(absl::string_view entry) {
  const nlohmann::json json = nlohmann::json::parse(entry, nullptr, /*allow_exceptions=*/false);
  const auto field = [&json](const char* key) {
    const auto found = json.find(key);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
  };
  if (field("event") == "fail") return {Kind::kFailed, field("query")};
  if (field("type") == "transaction") return {Kind::kEnded};
  if (field("query").empty()) return {};
  return {field("event") == "start" ? Kind::kStarted : Kind::kEnded, field("query")};
}

}  // namespace

bool BeginsLogEntry(absl::string_view line) { return BeginsWithTime(line) || BeginsJson(line); }

LogEntry ParseLogEntry(absl::string_view entry) {
  return BeginsJson(entry) ? ParseJson(entry) : ParseStandard(entry);
}

}  // namespace graphdb::cli
