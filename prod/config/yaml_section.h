// YamlSection: one map of the config file, read key by key, with every mistake
// noted at its position. Private to prod/config.
//
//   YamlSection grpc = root.Section("grpc");
//   grpc.Address("listen_addr", &config.grpc.listen_addr);
//
// A dotted key such as `tls.enabled: true` means the same as the nested form, and the two
// forms can be mixed.
//
// A getter leaves its target alone where the key is absent or wrong. Nothing
// here throws: yaml-cpp's exceptions end in LoadYaml.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/config/config.h"
#include "prod/config/known_keys.h"
#include "yaml-cpp/yaml.h"

namespace graphdb::config {

// The mistakes found so far, in the order of their positions.
class Mistakes {
 public:
  Mistakes(std::string file, FileKind kind) : file_(std::move(file)), kind_(kind) {}

  FileKind kind() const { return kind_; }

  // `mark` may be the null mark: a key that is absent has no position.
  void Add(const YAML::Mark& mark, absl::string_view key, absl::string_view what);
  void AddValue(const YAML::Node& node, absl::string_view key, absl::string_view expected);
  // Records something that does not make the file invalid.
  void Warn(const YAML::Mark& mark, absl::string_view key, absl::string_view what);
  const std::vector<std::string>& warnings() const { return warnings_; }
  void NotePlace(const std::string& path, const YAML::Mark& mark);
  // "FILE:LINE:COLUMN" of each known key that is given, by its path.
  const std::map<std::string, std::string>& places() const { return places_; }
  bool empty() const { return lines_.empty(); }
  absl::Status ToStatus() const;

 private:
  struct Line {
    int line;
    int column;
    std::string text;
  };
  std::string Position(const YAML::Mark& mark) const;

  std::string file_;
  FileKind kind_;
  std::vector<Line> lines_;
  std::vector<std::string> warnings_;
  std::map<std::string, std::string> places_;
};

class YamlSection {
 public:
  // A section over `node` (undefined: absent), whose key is at `mark`. Notes keys that
  // are unknown (known_keys.h) or repeated.
  YamlSection(Mistakes* mistakes, std::string path, const YAML::Node& node, const YAML::Mark& mark);

  bool present() const { return present_; }
  bool Has(const std::string& key) const;
  YAML::Mark MarkOf(const std::string& key) const;
  YAML::Mark mark() const { return mark_; }
  std::string PathOf(const std::string& key) const;
  // Null where absent.
  const YAML::Node* Find(const std::string& key) const;

  YamlSection Section(const std::string& key) const;
  // Notes that the key has a wrong value. One that isn't there stands where its key does.
  void AddValue(const std::string& key, absl::string_view expected) const;
  // Notes an absent key.
  void Require(const std::string& key, absl::string_view example) const;
  void String(const std::string& key, std::string* out) const;
  void Boolean(const std::string& key, bool* out) const;
  void Integer(const std::string& key, uint64_t low, uint64_t high, uint64_t* out) const;
  void Seconds(const std::string& key, uint64_t low, uint64_t high, uint64_t* out) const;
  void Bytes(const std::string& key, uint64_t low, uint64_t high, uint64_t* out) const;
  void Address(const std::string& key, HostPort* out) const;
  void IpAddress(const std::string& key, std::string* out) const;

 private:
  struct Entry {
    std::string key;
    YAML::Mark mark;
    YAML::Node value;
  };
  void AddEntry(const Entry& entry);

  Mistakes* mistakes_;
  std::string path_;
  YAML::Mark mark_;
  bool present_ = false;
  std::vector<Entry> entries_;
  std::vector<Entry> dotted_;  // Keys such as "tls.enabled", which Section hands down.
};

// The one document of `text`, or the position of the first syntax error.
absl::StatusOr<YAML::Node> LoadYaml(absl::string_view text, const std::string& file, FileKind kind);

// `text` for a message: shortened, with control characters escaped.
std::string Escaped(absl::string_view text);

// The text of a scalar for messages: quoted, shortened; "a list", "a map" else.
std::string Shown(const YAML::Node& node);

}  // namespace graphdb::config
