#include "sim/explain/brief.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

constexpr size_t kDepthMax = 64;
constexpr size_t kEmbeddedBytesMax = 240;

struct Field {
  std::string name;  // empty: a word that stands alone
  std::string text;
  bool message = false;
};

struct Message {
  std::string name;
  std::vector<Field> fields;
};

// Names that say nothing beside what they hold.
bool IsWrapper(absl::string_view name) {
  return name.empty() || name == "ops" || name == "results" || name == "entries" ||
         name == "text" || name == "rows" || absl::EndsWith(name, "_value");
}

std::string Show(const Field& field) {
  return IsWrapper(field.name) ? field.text : absl::StrCat(field.name, " ", field.text);
}

// The fields of a message in one string; braces only where they hold several.
std::string Close(const Message& message) {
  const std::vector<Field>& fields = message.fields;
  if (fields.empty()) return "{}";
  if (fields.size() == 1) return Show(fields[0]);
  if (fields.size() == 2 && fields[0].name == "key" && fields[1].name == "value") {
    return absl::StrCat(fields[0].text, ": ", fields[1].text);
  }
  std::string text;
  for (const Field& field : fields) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", Show(field));
  }
  return message.name == "ops" || message.name == "results" ? text : absl::StrCat("{", text, "}");
}

// A word, a string with its quotes, or one of "{}:"; empty at the end.
absl::string_view Next(absl::string_view* rest) {
  *rest = absl::StripLeadingAsciiWhitespace(*rest);
  if (rest->empty()) return *rest;
  size_t size = 1;
  const char first = rest->front();
  if (first == '"') {
    while (size < rest->size() && (*rest)[size] != '"') size += (*rest)[size] == '\\' ? 2 : 1;
    ++size;
  } else if (first != '{' && first != '}' && first != ':') {
    while (size < rest->size() && !absl::ascii_isspace((*rest)[size]) && (*rest)[size] != ':') {
      ++size;
    }
  }
  const absl::string_view token = rest->substr(0, size);
  rest->remove_prefix(token.size());
  return token;
}

// Quotes help where a string stands among words, not where it is a name or a statement.
std::string Scalar(absl::string_view name, absl::string_view token) {
  if (name != "text" && absl::StrContains(token, "\\0")) return "(bytes)";
  const bool bare = name == "key" || name == "text" || name == "labels";
  if (bare && token.size() > 1 && token.front() == '"') {
    token.remove_prefix(1);
    if (absl::EndsWith(token, "\"")) token.remove_suffix(1);
  }
  return std::string(token);
}

void Pop(std::vector<Message>* stack) {
  Message done = std::move(stack->back());
  stack->pop_back();
  std::string text = Close(done);
  stack->back().fields.push_back({std::move(done.name), std::move(text), /*message=*/true});
}

// The length of the protobuf message with which `text` begins, or 0.
size_t MessageLength(absl::string_view text) {
  size_t length = 0;
  size_t depth = 0;
  size_t fields = 0;
  for (absl::string_view rest = text;; length = text.size() - rest.size()) {
    const absl::string_view name = Next(&rest);
    if (name == "}" && depth > 0) {
      --depth;
      continue;
    }
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") != name.npos) break;
    const bool opens = absl::StartsWith(rest, " { ");
    if (Next(&rest) != ":" && !opens) break;
    depth += opens ? 1 : 0;
    const absl::string_view value = opens ? "{" : Next(&rest);
    const bool prose =
        value.empty() || (absl::ascii_islower(value[0]) && value != "true" && value != "false");
    // A comma separates the entries of a Cypher map.
    if ((prose || absl::EndsWith(value, ",")) && depth == 0) break;
    ++fields;
  }
  return fields > 1 ? length : 0;
}

}  // namespace

std::string Shorten(absl::string_view text, size_t size_max) {
  if (text.size() <= size_max) return std::string(text);
  while (size_max > 0 && (static_cast<uint8_t>(text[size_max]) & 0xc0) == 0x80) --size_max;
  return absl::StrCat(text.substr(0, size_max), " ...");
}

std::string BriefWithin(absl::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t length =
        absl::ascii_islower(text[0]) ? MessageLength(text.substr(0, text.find('\n'))) : 0;
    const size_t word = std::min(text.find_first_of(" \n{`"), text.size() - 1) + 1;
    const absl::string_view part = text.substr(0, length > 0 ? length : word);
    out += length > 0 ? Shorten(Brief(part), kEmbeddedBytesMax) : std::string(part);
    text.remove_prefix(part.size());
  }
  return out;
}

std::string Brief(absl::string_view text) {
  std::vector<Message> stack(1);
  while (stack.size() < kDepthMax) {
    const absl::string_view token = Next(&text);
    if (token.empty()) break;
    if (token == "}") {
      if (stack.size() > 1) Pop(&stack);
      continue;
    }
    absl::string_view ahead = text;
    const absl::string_view then = Next(&ahead);
    if (then == "{") {
      text = ahead;
      stack.push_back({std::string(token), {}});
    } else if (then == ":") {
      text = ahead;
      stack.back().fields.push_back({std::string(token), Scalar(token, Next(&text))});
    } else {
      stack.back().fields.push_back({"", std::string(token)});
    }
  }
  while (stack.size() > 1) Pop(&stack);
  std::string out;
  const Field* before = nullptr;
  for (const Field& field : stack.front().fields) {
    const bool both = before != nullptr && before->message && field.message;
    absl::StrAppend(&out, before == nullptr ? "" : both ? "; " : " ", Show(field));
    before = &field;
  }
  return out;
}

}  // namespace graphdb::sim
