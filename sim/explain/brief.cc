#include "sim/explain/brief.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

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

// A message within a status, with the fields that are not messages.
struct StatusPart {
  size_t parent = 0;
  std::string name = {};
  std::string kind = {};  // the names from the top down to it
  size_t position = 0;    // among the parts of its kind in its parent
  std::map<std::string, std::string> fields = {};
};

// The first part is the status itself, and a parent precedes its parts.
std::vector<StatusPart> SplitStatus(absl::string_view text) {
  std::vector<StatusPart> parts(1);
  std::map<std::pair<size_t, std::string>, size_t> counts;
  size_t open = 0;
  for (std::string name(Next(&text)); !name.empty(); name = std::string(Next(&text))) {
    if (name == "}") {
      open = parts[open].parent;
    } else if (Next(&text) == "{") {
      parts.push_back(
          {open, name, absl::StrCat(parts[open].kind, ".", name), counts[{open, name}]++});
      open = parts.size() - 1;
    } else {
      std::string& value = parts[open].fields[name];
      absl::StrAppend(&value, value.empty() ? "" : ",", Next(&text));
    }
  }
  return parts;
}

// An enumerator or a sentence.
bool IsRemark(absl::string_view value) {
  if (absl::StartsWith(value, "\"")) return absl::StrContains(value, ' ');
  return !value.empty() && absl::ascii_isupper(value[0]);
}

// The fields of `part` that are remarks, or whose value most parts of its kind do not have.
std::vector<std::string> UnusualFields(const StatusPart& part, const std::vector<StatusPart>& all) {
  std::vector<const StatusPart*> peers;
  std::map<std::string, std::string> fields = part.fields;  // An absent field has an empty value.
  for (const StatusPart& peer : all) {
    if (peer.kind != part.kind) continue;
    peers.push_back(&peer);
    for (const auto& [name, value] : peer.fields) fields.try_emplace(name);
  }
  std::vector<std::string> unusual;
  for (const auto& [name, value] : fields) {
    std::map<std::string, size_t> votes;
    for (const StatusPart* peer : peers) {
      const auto found = peer->fields.find(name);
      ++votes[found == peer->fields.end() ? "" : found->second];
    }
    const auto most = [&](const auto& vote) { return 2 * vote.second > peers.size(); };
    const auto usual = std::find_if(votes.begin(), votes.end(), most);
    const bool shared = peers.size() > 1 && usual != votes.end() && usual->first == value;
    const bool deviates = usual != votes.end() && usual->first != value;
    if (deviates || (IsRemark(value) && (!shared || value[0] == '"')))
      unusual.push_back(value.empty() ? "no " + name : absl::StrCat(name, " ", value));
  }
  // The text format leaves out a field that is false.
  if (fields.contains("num_shards") && fields.contains("cluster_version") &&
      !fields.contains("preferred_leaders"))
    unusual.push_back("preferred_leaders false");
  return unusual;
}

}  // namespace

std::string WithoutBytes(absl::string_view text) {
  std::string out;
  while (!text.empty()) {
    absl::string_view rest = text;
    const size_t word_end = std::min(text.find_first_of(" \""), text.size());
    const absl::string_view part =
        text[0] == '"' ? Next(&rest) : text.substr(0, std::max<size_t>(word_end, 1));
    const bool raw = absl::StrContains(part, "\\x") || absl::StrContains(part, "\\0");
    absl::StrAppend(&out, raw ? "(bytes)" : part);
    text.remove_prefix(part.size());
  }
  return out;
}

std::vector<std::string> UnusualParts(absl::string_view line) {
  size_t length = 0;
  while (!line.empty() && (length = MessageLength(line)) <= kEmbeddedBytesMax) {
    line.remove_prefix(std::min(line.find(' '), line.size() - 1) + 1);
  }
  if (line.empty()) return {};
  const std::vector<StatusPart> parts = SplitStatus(line.substr(0, length));
  std::vector<std::string> labels;
  std::vector<std::string> texts;
  size_t remarks = 0;  // They come first.
  for (const StatusPart& part : parts) {
    std::string label = labels.empty() ? "" : labels[part.parent];
    absl::StrAppend(&label, label.empty() ? "" : ".", part.name);
    const auto name = part.fields.find("name");
    const auto is_second = [&](const StatusPart& p) {
      return p.kind == part.kind && p.position > 0;
    };
    if (name != part.fields.end() || std::any_of(parts.begin(), parts.end(), is_second)) {
      absl::StrAppend(&label, "[",
                      name == part.fields.end() ? absl::StrCat(part.position) : name->second, "]");
    }
    labels.push_back(label);
    const std::string fields = absl::StrJoin(UnusualFields(part, parts), ", ");
    if (fields.empty()) continue;
    const bool remark =
        label.empty() || std::any_of(fields.begin(), fields.end(), absl::ascii_isupper);
    texts.insert(remark ? texts.begin() + static_cast<ptrdiff_t>(remarks++) : texts.end(),
                 label.empty() ? fields : absl::StrCat(label, ": ", fields));
  }
  return texts;
}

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
