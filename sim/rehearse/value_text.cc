#include "sim/rehearse/value_text.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/graph/proto_convert.h"

namespace graphdb::sim::rehearse {

bool IsUuid(absl::string_view text) {
  constexpr absl::string_view kForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  return absl::c_equal(text, kForm, [](char c, char form) {
    return form == '-' ? c == '-' : absl::ascii_isxdigit(static_cast<unsigned char>(c));
  });
}

// NOLINTBEGIN(misc-no-recursion): the readers of values limit their depth.
namespace {

std::string NodeText(const v1::NodeValue& node, Detail detail) {
  return absl::StrCat("(", node.labels().empty() ? "" : ":", absl::StrJoin(node.labels(), ":"), " ",
                      MapText(node.properties(), detail), ")");
}

std::string RelationshipText(const v1::RelationshipValue& one, Detail detail) {
  return absl::StrCat("[:", one.type(), " ", MapText(one.properties(), detail), "]");
}

std::string PathText(const v1::PathValue& path, Detail detail) {
  std::string text;
  for (int i = 0; i < path.nodes_size(); ++i) {
    if (i > 0)
      absl::StrAppend(&text, "-", RelationshipText(path.relationships(i - 1), detail), "-");
    text += NodeText(path.nodes(i), detail);
  }
  return text;
}

}  // namespace

std::string ValueText(const v1::Value& value, Detail detail) {
  const bool coarse = detail == Detail::kCoarse;
  if (value.has_node_value()) return NodeText(value.node_value(), detail);
  if (value.has_relationship_value()) return RelationshipText(value.relationship_value(), detail);
  if (value.has_path_value()) return PathText(value.path_value(), detail);
  if (value.has_map_value()) return MapText(value.map_value(), detail);
  if (value.has_list_value()) {
    std::vector<std::string> items;
    for (const v1::Value& item : value.list_value().items())
      items.push_back(ValueText(item, detail));
    if (coarse) absl::c_sort(items);
    return absl::StrCat("[", absl::StrJoin(items, ", "), "]");
  }
  if (coarse && value.has_float_value()) return absl::StrFormat("%#.9g", value.float_value());
  if (coarse && IsUuid(value.string_value())) return "a UUID";
  const absl::StatusOr<graph::Value> scalar = graph::FromProto(value);
  return scalar.ok() ? scalar->ToString() : value.ShortDebugString();
}

std::string MapText(const v1::MapValue& map, Detail detail) {
  std::vector<std::string> entries;
  for (const v1::MapEntry& entry : map.entries()) {
    entries.push_back(absl::StrCat(entry.key(), ": ", ValueText(entry.value(), detail)));
  }
  absl::c_sort(entries);
  return absl::StrCat("{", absl::StrJoin(entries, ", "), "}");
}
// NOLINTEND(misc-no-recursion)

std::string RowText(const v1::Row& row, Detail detail) {
  return absl::StrJoin(row.values(), " | ", [detail](std::string* out, const v1::Value& value) {
    *out += ValueText(value, detail);
  });
}

std::vector<std::string> SortedRows(const v1::QueryRows& rows, Detail detail) {
  std::vector<std::string> lines;
  for (const v1::Row& row : rows.rows()) lines.push_back(RowText(row, detail));
  absl::c_sort(lines);
  return lines;
}

std::string FirstRowsText(const v1::QueryRows& rows) {
  constexpr int kRowsShown = 3;
  std::string table = absl::StrCat("\n    ", absl::StrJoin(rows.columns(), " | "));
  for (int i = 0; i < std::min(rows.rows_size(), kRowsShown); ++i) {
    absl::StrAppend(&table, "\n    ", RowText(rows.rows(i)));
  }
  if (rows.rows_size() > kRowsShown) {
    absl::StrAppend(&table, "\n    and ", rows.rows_size() - kRowsShown, " more");
  }
  return table;
}

std::string ElementText(bool relationship, const graph::Node& element, Detail detail) {
  v1::NodeValue node;
  graph::ToProto(element, &node);
  const std::string text = NodeText(node, detail);
  return relationship ? absl::StrCat("[", text.substr(1, text.size() - 2), "]") : text;
}

std::vector<std::string> DescribeChanges(const Changes& changes, Detail detail) {
  const auto name = [&changes](ElementRef ref) {
    const auto found = changes.find(ref);
    const char* const noun = ref.relationship ? "relationship" : "node";
    const bool created = found != changes.end() && !found->second.before.has_value();
    return created ? absl::StrCat("new ", noun) : absl::StrCat(noun, " ", ref.id);
  };
  std::vector<std::string> lines;
  for (const auto& [ref, change] : changes) {
    std::string& line = lines.emplace_back(name(ref) + " ");
    line += change.after ? ElementText(ref.relationship, change.element(), detail) : "deleted";
    if (!ref.relationship || change.before.has_value()) continue;
    absl::StrAppend(&line, " from ", name({false, change.start.value()}), " to ",
                    name({false, change.end.value()}));
  }
  absl::c_sort(lines);
  return lines;
}

}  // namespace graphdb::sim::rehearse
