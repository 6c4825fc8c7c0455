// What an element must be before it is stored.
#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/graph/codec.h"

namespace graphdb::graph {
namespace {

constexpr size_t kTextInErrorMax = 64;

std::string Shown(absl::string_view text) {
  return absl::StrCat("'", absl::Utf8SafeCEscape(text.substr(0, kTextInErrorMax)), "'");
}

bool TextIsUtf8(const Value& value) {
  if (value.is_string()) return IsValidUtf8(value.string());
  if (!value.is_list() || value.is_packed_list()) return true;
  return std::all_of(value.list().begin(), value.list().end(), [](const Value& item) {
    return !item.is_string() || IsValidUtf8(item.string());
  });
}

absl::Status ValidateProperties(const PropertyMap& properties) {
  for (const auto& [key, value] : properties) {
    GRAPHDB_RETURN_IF_ERROR(ValidateName("property key", key));
    if (!TextIsUtf8(value)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "property ", Shown(key), " is not valid UTF-8; expected UTF-8 text, or bytes"));
    }
    if (!IsStorable(value)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "property ", Shown(key), " is a ", std::string(KindName(value.kind())),
          "; expected a boolean, number, string, bytes, temporal value, point or a list of these"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool IsValidUtf8(absl::string_view text) { return !FirstInvalidUtf8(text).has_value(); }

absl::Status ValidateName(absl::string_view what, absl::string_view name) {
  if (name.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(what, " is empty; expected a name"));
  }
  if (name.size() > kNameBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(what, " ", Shown(name), " has ", name.size(),
                                                   " bytes; expected at most ", kNameBytesMax));
  }
  if (!IsValidUtf8(name)) {
    return absl::InvalidArgumentError(absl::StrCat(what, " ", Shown(name), " is not valid UTF-8"));
  }
  return absl::OkStatus();
}

absl::Status ValidateNode(const Node& node) {
  if (node.id.value() == 0) return absl::InvalidArgumentError("node id is 0");
  for (size_t i = 0; i < node.labels.size(); ++i) {
    GRAPHDB_RETURN_IF_ERROR(ValidateName("label", node.labels[i]));
    if (i > 0 && node.labels[i - 1] >= node.labels[i]) {
      return absl::InvalidArgumentError(absl::StrCat("label ", Shown(node.labels[i]), " after ",
                                                     Shown(node.labels[i - 1]),
                                                     "; expected sorted and unique"));
    }
  }
  return ValidateProperties(node.properties);
}

absl::Status ValidateRelationship(const Relationship& relationship) {
  if (relationship.id.value() == 0) return absl::InvalidArgumentError("relationship id is 0");
  if (relationship.start.value() == 0) return absl::InvalidArgumentError("start node id is 0");
  if (relationship.end.value() == 0) return absl::InvalidArgumentError("end node id is 0");
  GRAPHDB_RETURN_IF_ERROR(ValidateName("relationship type", relationship.type));
  return ValidateProperties(relationship.properties);
}

}  // namespace graphdb::graph
