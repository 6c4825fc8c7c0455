#include "sim/trial/value_leaves.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/graph/proto_convert.h"
#include "sim/rehearse/value_text.h"
#include "sim/trial/experiment.h"

namespace graphdb::sim::trial {
namespace {

// NOLINTBEGIN(misc-no-recursion): the readers of values limit their depth.
void AddLeaves(const v1::Value& value, const std::string& path, Leaf leaf, Leaves* leaves);

void AddEntries(const v1::MapValue& map, const std::string& path, const Leaf& of, Leaves* leaves) {
  for (const v1::MapEntry& entry : map.entries()) {
    AddLeaves(entry.value(), absl::StrCat(path, ".", entry.key()),
              {of.root, entry.key(), absl::StrCat(of.field, ".", entry.key())}, leaves);
  }
}

template <typename Element>
void AddElement(const Element& element, const std::string& path, const Leaf& of, Leaves* leaves) {
  (*leaves)["id(" + path + ")"] = {of.root, "id", of.field,
                                   graph::Value::Integer(static_cast<int64_t>(element.id()))};
  AddEntries(element.properties(), path, of, leaves);
}

void AddLeaves(const v1::Value& value, const std::string& path, Leaf leaf, Leaves* leaves) {
  if (value.has_map_value()) return AddEntries(value.map_value(), path, leaf, leaves);
  if (value.has_node_value()) return AddElement(value.node_value(), path, leaf, leaves);
  if (value.has_relationship_value()) {
    return AddElement(value.relationship_value(), path, leaf, leaves);
  }
  if (value.has_list_value()) {
    const auto& items = value.list_value().items();
    (*leaves)["size(" + path + ")"] = {leaf.root, leaf.name, leaf.field,
                                       graph::Value::Integer(items.size()), /*is_size=*/true};
    leaf.field += "[]";
    for (int i = 0; i < items.size(); ++i) {
      AddLeaves(items[i], absl::StrCat(path, "[", i, "]"), leaf, leaves);
    }
    return;
  }
  const absl::StatusOr<graph::Value> scalar = graph::FromProto(value);
  leaf.value = scalar.ok() ? *scalar : graph::Value::String(rehearse::ValueText(value));
  (*leaves)[path] = std::move(leaf);
}
// NOLINTEND(misc-no-recursion)

}  // namespace

bool Leaf::LooksGenerated(int64_t unix_ms) const {
  constexpr absl::string_view kIdWords[] = {"id", "ids", "uid", "uuid", "key"};
  if (is_size) return false;
  return value.is_temporal() || IsPresentTime(value, unix_ms) ||
         (value.is_string() && rehearse::IsUuid(value.string())) ||
         absl::c_any_of(kIdWords, [this](absl::string_view word) { return HasWord(name, word); });
}

Leaves LeavesOf(const v1::MapValue& parameters) {
  Leaves leaves;
  for (const v1::MapEntry& entry : parameters.entries()) {
    AddLeaves(entry.value(), "$" + entry.key(), {entry.key(), entry.key(), entry.key()}, &leaves);
  }
  return leaves;
}

Leaves LeavesOf(const v1::QueryRows& answer) {
  Leaves leaves;
  for (int row = 0; row < answer.rows_size(); ++row) {
    const auto& values = answer.rows(row).values();
    for (int i = 0; i < values.size() && i < answer.columns_size(); ++i) {
      const std::string& column = answer.columns(i);
      AddLeaves(values[i], absl::StrCat(row, ".", i), {column, column, column}, &leaves);
    }
  }
  return leaves;
}

bool HasWord(absl::string_view name, absl::string_view word) {
  std::string words = " ";
  unsigned char last = ' ';
  for (const char next : name) {
    const auto letter = static_cast<unsigned char>(next);
    if (absl::ascii_isupper(letter) && absl::ascii_islower(last)) words += ' ';
    words += absl::ascii_isalpha(letter) ? absl::ascii_tolower(letter) : ' ';
    last = letter;
  }
  return absl::StrContains(words + " ", absl::StrCat(" ", word, " "));
}

}  // namespace graphdb::sim::trial
