#include "prod/config/yaml_section.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "prod/config/known_keys.h"
#include "prod/config/units.h"
#include "prod/config/yaml_documents.h"

namespace graphdb::config {
namespace {

constexpr size_t kMistakesShownMax = 20;
constexpr size_t kShownBytesMax = 60;

absl::string_view View(const std::string& text) { return {text.data(), text.size()}; }

std::string HintFor(FileKind kind, const std::string& section, const std::string& key) {
  // In a dotted key whose section is misspelled, correct the section.
  if (const size_t dot = key.find('.'); dot != std::string::npos) {
    for (const std::string& head : MeantKeys(kind, section, View(key).substr(0, dot))) {
      if (IsSection(kind, head))
        return absl::StrCat("did you mean '", head, Escaped(key.substr(dot)), "'?");
    }
  }
  const std::vector<std::string> meant = MeantKeys(kind, section, View(key));
  if (meant.empty())
    return absl::StrCat("known keys: ", absl::StrJoin(KnownKeys(kind, section), ", "));
  return absl::StrCat("did you mean '", absl::StrJoin(meant, "' or '"), "'?");
}

}  // namespace

std::string Escaped(absl::string_view text) {
  return absl::StrCat(absl::CHexEscape(text.substr(0, kShownBytesMax)),
                      text.size() > kShownBytesMax ? "..." : "");
}

std::string Shown(const YAML::Node& node) {
  if (node.IsMap()) return "a map";
  if (node.IsSequence()) return node.size() == 0 ? "an empty list" : "a list";
  if (!node.IsScalar()) return "nothing";
  return absl::StrCat("'", Escaped(node.Scalar()), "'", node.Tag() == "!" ? " in quotes" : "");
}

void Mistakes::Add(const YAML::Mark& mark, absl::string_view key, absl::string_view what) {
  const bool placed = !mark.is_null();
  const std::string position = Position(mark);
  const std::string text = key.empty() ? absl::StrCat(position, ": ", what)
                                       : absl::StrCat(position, ": ", key, ": ", what);
  lines_.push_back({placed ? mark.line : 0, placed ? mark.column : 0, text});
}

void Mistakes::Warn(const YAML::Mark& mark, absl::string_view key, absl::string_view what) {
  warnings_.push_back(absl::StrCat(Position(mark), ": ", key, ": ", what));
}

void Mistakes::NotePlace(const std::string& path, const YAML::Mark& mark) {
  places_[path] = Position(mark);
}

std::string Mistakes::Position(const YAML::Mark& mark) const {
  if (mark.is_null()) return file_;
  return absl::StrCat(file_, ":", mark.line + 1, ":", mark.column + 1);
}

void Mistakes::AddValue(const YAML::Node& node, absl::string_view key, absl::string_view expected) {
  Add(node.Mark(), key, absl::StrCat("got ", Shown(node), ", expected ", expected));
}

absl::Status Mistakes::ToStatus() const {
  std::vector<Line> sorted = lines_;
  std::stable_sort(sorted.begin(), sorted.end(), [](const Line& a, const Line& b) {
    return std::pair(a.line, a.column) < std::pair(b.line, b.column);
  });
  std::string text;
  for (size_t i = 0; i < sorted.size() && i < kMistakesShownMax; ++i) {
    absl::StrAppend(&text, i == 0 ? "" : "\n", sorted[i].text);
  }
  if (sorted.size() > kMistakesShownMax) {
    absl::StrAppend(&text, "\n", file_, ": and ", sorted.size() - kMistakesShownMax, " more");
  }
  return absl::InvalidArgumentError(text);
}

YamlSection::YamlSection(Mistakes* mistakes, std::string path, const YAML::Node& node,
                         const YAML::Mark& mark)
    : mistakes_(mistakes), path_(std::move(path)), mark_(YAML::Mark::null_mark()) {
  if (!node.IsDefined()) return;
  // What isn't there stands where its key does.
  mark_ = node.IsNull() ? mark : node.Mark();
  present_ = true;
  const std::vector<std::string>& known = KnownKeys(mistakes_->kind(), path_);
  if (!node.IsMap()) {
    mistakes_->Add(mark_, path_,
                   absl::StrCat("got ", Shown(node), ", expected a map with the keys ",
                                absl::StrJoin(known, ", ")));
    return;
  }
  for (const auto& item : node) {
    const std::string key = item.first.IsScalar() ? item.first.Scalar() : Shown(item.first);
    AddEntry({key, item.first.Mark(), item.second});
  }
}

void YamlSection::AddEntry(const Entry& entry) {
  const std::string& key = entry.key;
  const std::vector<std::string>& known = KnownKeys(mistakes_->kind(), path_);
  const size_t dot = key.find('.');
  if (dot != std::string::npos && dot > 0 &&
      IsSection(mistakes_->kind(), PathOf(key.substr(0, dot)))) {
    dotted_.push_back(entry);
  } else if (std::find(known.begin(), known.end(), key) == known.end()) {
    mistakes_->Add(entry.mark, PathOf(Escaped(key)),
                   absl::StrCat("unknown key; ", HintFor(mistakes_->kind(), path_, key)));
  } else if (Find(key) != nullptr) {
    mistakes_->Add(entry.mark, PathOf(key),
                   absl::StrCat("set twice; it is also set in line ", MarkOf(key).line + 1));
  } else {
    entries_.push_back(entry);
    mistakes_->NotePlace(PathOf(key), entry.mark);
  }
}

bool YamlSection::Has(const std::string& key) const {
  return Find(key) != nullptr || std::any_of(dotted_.begin(), dotted_.end(), [&](const Entry& e) {
           return absl::StartsWith(e.key, key + ".");
         });
}

std::string YamlSection::PathOf(const std::string& key) const { return JoinKeys(path_, View(key)); }

const YAML::Node* YamlSection::Find(const std::string& key) const {
  for (const Entry& entry : entries_) {
    if (entry.key == key) return &entry.value;
  }
  return nullptr;
}

YAML::Mark YamlSection::MarkOf(const std::string& key) const {
  for (const Entry& entry : entries_) {
    if (entry.key == key) return entry.mark;
  }
  return mark_;
}

YamlSection YamlSection::Section(const std::string& key) const {
  const YAML::Node* node = Find(key);
  YamlSection section(mistakes_, PathOf(key),
                      node == nullptr ? YAML::Node(YAML::NodeType::Undefined) : *node, MarkOf(key));
  for (const Entry& entry : dotted_) {
    if (!absl::StartsWith(entry.key, key + ".")) continue;
    if (!section.present_) section.mark_ = entry.mark;
    section.present_ = true;
    section.AddEntry({entry.key.substr(key.size() + 1), entry.mark, entry.value});
  }
  return section;
}

void YamlSection::Require(const std::string& key, absl::string_view example) const {
  if (!Has(key)) {
    mistakes_->Add(mark_, PathOf(key),
                   absl::StrCat("missing; for example '", key, ": ", example, "'"));
  }
}

void YamlSection::AddValue(const std::string& key, absl::string_view expected) const {
  const YAML::Node& node = *Find(key);
  if (!node.IsNull()) return mistakes_->AddValue(node, PathOf(key), expected);
  mistakes_->Add(MarkOf(key), PathOf(key), absl::StrCat("got nothing, expected ", expected));
}

void YamlSection::String(const std::string& key, std::string* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  if (!node->IsScalar() || node->Scalar().empty()) {
    AddValue(key, "a non-empty string");
    return;
  }
  *out = node->Scalar();
}

void YamlSection::Boolean(const std::string& key, bool* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  const std::string text = node->IsScalar() ? absl::AsciiStrToLower(node->Scalar()) : "";
  const bool quoted = node->Tag() == "!";
  if (quoted || (text != "true" && text != "false")) {
    AddValue(key, "true or false");
    return;
  }
  *out = text == "true";
}

void YamlSection::Integer(const std::string& key, uint64_t low, uint64_t high,
                          uint64_t* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  uint64_t value = 0;
  const bool digits = node->IsScalar() && node->Tag() != "!" && !node->Scalar().empty() &&
                      absl::ascii_isdigit(static_cast<unsigned char>(node->Scalar()[0])) &&
                      absl::SimpleAtoi(node->Scalar(), &value);
  if (!digits || value < low || value > high) {
    AddValue(key, absl::StrCat("a whole number from ", low, " to ", high));
    return;
  }
  *out = value;
}

void YamlSection::Seconds(const std::string& key, uint64_t low, uint64_t high,
                          uint64_t* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  const std::optional<uint64_t> value = ParseSeconds(node->IsScalar() ? node->Scalar() : "");
  if (!value.has_value() || *value < low || *value > high) {
    AddValue(key, absl::StrCat("a duration from ", FormatSeconds(low), " to ", FormatSeconds(high),
                               " with a unit (s, m, h or d), such as 12h"));
    return;
  }
  *out = *value;
}

void YamlSection::Bytes(const std::string& key, uint64_t low, uint64_t high, uint64_t* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  const std::optional<uint64_t> value = ParseBytes(node->IsScalar() ? node->Scalar() : "");
  if (!value.has_value() || *value < low || *value > high) {
    AddValue(key, absl::StrCat("a size from ", FormatBytes(low), " to ", FormatBytes(high),
                               " with a unit, such as 500MB or 10GiB"));
    return;
  }
  *out = *value;
}

void YamlSection::Address(const std::string& key, HostPort* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  const absl::StatusOr<HostPort> address =
      node->IsScalar() ? ParseHostPort(node->Scalar())
                       : absl::StatusOr<HostPort>(absl::InvalidArgumentError("not a string"));
  if (!address.ok()) {
    AddValue(key,
             absl::StrCat("host:port such as 10.0.1.10:9000 (", address.status().message(), ")"));
    return;
  }
  *out = *address;
}

void YamlSection::IpAddress(const std::string& key, std::string* out) const {
  const YAML::Node* node = Find(key);
  if (node == nullptr) return;
  // It is bound to, so it is an address and no name.
  const std::string text = node->IsScalar() ? node->Scalar() : "";
  in6_addr parsed;
  const bool valid = inet_pton(AF_INET, text.c_str(), &parsed) == 1 ||
                     inet_pton(AF_INET6, text.c_str(), &parsed) == 1;
  if (!valid || text == "0.0.0.0" || text == "::") {
    AddValue(key, "an IP address of this node such as 10.0.1.10, without a port");
    return;
  }
  *out = text;
}

absl::StatusOr<YAML::Node> LoadYaml(absl::string_view text, const std::string& file,
                                    FileKind kind) {
  const size_t zero = text.find('\0');
  if (zero != absl::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": the file is not UTF-8 text (byte ",
                                                   zero, " is 0, as in UTF-16); save it as UTF-8"));
  }
  // YAML allows a carriage return alone as a line break, but yaml-cpp does not recognise it.
  const std::string lines = absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}});
  try {
    std::vector<YAML::Node> documents = ParseYamlDocuments(lines);
    if (documents.empty() || !documents[0].IsDefined() || documents[0].IsNull()) {
      return absl::InvalidArgumentError(
          absl::StrCat(file, ": the file is empty; it needs at least ",
                       kind == FileKind::kNode ? "node_id and storage.data_dir (see docs/config.md"
                                               : "one key (see docs/operating/write-proxy.md",
                       " for examples)"));
    }
    if (documents.size() > 1) {
      return absl::InvalidArgumentError(
          absl::StrCat(file, ":", documents[1].Mark().line + 1,
                       ": a second YAML document starts here; the file must contain only one"));
    }
    return documents[0];
  } catch (const YAML::Exception& e) {
    const std::string position =
        e.mark.is_null() ? file : absl::StrCat(file, ":", e.mark.line + 1, ":", e.mark.column + 1);
    return absl::InvalidArgumentError(
        absl::StrCat(position, ": not valid YAML: ", absl::CHexEscape(e.msg)));
  } catch (const std::exception& e) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": not valid YAML: ", e.what()));
  }
}

}  // namespace graphdb::config
