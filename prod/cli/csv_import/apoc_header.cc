#include "prod/cli/csv_import/apoc_header.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::cli::csv {
namespace {

struct FixedColumn {
  absl::string_view plain;
  absl::string_view typed;
  Role role;
};
constexpr FixedColumn kFixedColumns[] = {{"_id", "_id:id", Role::kId},
                                         {"_labels", "_labels:label", Role::kLabel},
                                         {"_start", "_start:id", Role::kStart},
                                         {"_end", "_end:id", Role::kEnd},
                                         {"_type", "_type:label", Role::kType}};

// `_id:ID` is a column of neo4j-admin, so the case of a typed title matters.
Role RoleOf(absl::string_view title) {
  for (const FixedColumn& fixed : kFixedColumns) {
    if (absl::EqualsIgnoreCase(title, fixed.plain) || title == fixed.typed) return fixed.role;
  }
  return title.empty() ? Role::kUnnamed : Role::kProperty;
}

std::optional<Kind> OwnerOf(Role role) {
  if (role == Role::kProperty || role == Role::kUnnamed) return std::nullopt;
  return role == Role::kId || role == Role::kLabel ? Kind::kNodes : Kind::kRelationships;
}

}  // namespace

std::optional<ApocHeader> ApocHeader::Recognize(const Row& row) {
  ApocHeader header;
  for (size_t i = 0; i < row.size(); ++i) {
    const std::string& title = header.titles_.emplace_back(absl::StripAsciiWhitespace(row[i]));
    header.roles_.push_back(RoleOf(title));
  }
  for (size_t i = 0; i < row.size(); ++i) {
    const std::optional<Kind> owner = OwnerOf(header.roles_[i]);
    if (!owner.has_value()) continue;
    if (!header.Describes(*owner)) {
      header.roles_[i] = Role::kProperty;
      continue;
    }
    if (owner == Kind::kRelationships) header.relationship_columns_.push_back(i);
    header.typed_ = header.typed_ || absl::StrContains(header.titles_[i], ':');
  }
  if (header.Describes(Kind::kNodes) || header.Describes(Kind::kRelationships)) return header;
  return std::nullopt;
}

bool ApocHeader::Describes(Kind kind) const {
  return absl::c_all_of(kFixedColumns, [&](const FixedColumn& fixed) {
    return OwnerOf(fixed.role) != kind || absl::c_linear_search(roles_, fixed.role);
  });
}

Kind ApocHeader::KindOf(const Row& row) const {
  const bool related = absl::c_any_of(relationship_columns_, [&row](size_t i) {
    return i < row.size() && !absl::StripAsciiWhitespace(row[i]).empty();
  });
  return related || !Describes(Kind::kNodes) ? Kind::kRelationships : Kind::kNodes;
}

// APOC declares only the types of numbers, and does not escape a colon in a property's name.
Column ApocHeader::ColumnAt(size_t index) const {
  Column column;
  column.title = titles_[index];
  column.role = roles_[index];
  column.from_apoc = true;
  if (column.role != Role::kProperty) return column;
  absl::string_view text = column.title;
  const bool array = absl::ConsumeSuffix(&text, "[]");
  const size_t colon = text.rfind(':');
  const bool annotated = typed_ && colon != absl::string_view::npos && colon > 0;
  const std::optional<Type> type = annotated ? TypeNamed(text.substr(colon + 1)) : std::nullopt;
  if (type.has_value()) {
    column.property = std::string(text.substr(0, colon));
    column.type = *type;
    column.array = array;
  } else {
    column.property = column.title;
    column.inference.emplace(TypeInference::Candidates{.numbers = !typed_, .lists = true});
  }
  return column;
}

absl::StatusOr<std::vector<Column>> ApocHeader::Columns(const HeaderOptions& options) const {
  const bool nodes = options.kind == Kind::kNodes;
  if (!Describes(options.kind)) {
    return absl::DataLossError(
        nodes ? ": this export of APOC has only relationships; use --relationships for this file"
              : ": this export of APOC has only nodes; use --nodes for this file");
  }
  // The properties of relationships follow their fixed columns. Nodes may have the same names.
  const size_t border = relationship_columns_.empty() ? titles_.size() : relationship_columns_[0];
  const auto on_own_side = [&](size_t i) { return (i < border) == nodes; };
  std::vector<Column> columns;
  std::set<std::string> own_properties;
  for (size_t i = 0; i < titles_.size(); ++i) {
    columns.push_back(ColumnAt(i));
    if (on_own_side(i) && roles_[i] == Role::kProperty) own_properties.insert(columns[i].property);
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const bool shadowed = !on_own_side(i) && own_properties.contains(columns[i].property);
    if (!shadowed && OwnerOf(roles_[i]).value_or(options.kind) == options.kind) continue;
    columns[i].role = Role::kOfOtherKind;
    columns[i].property.clear();
    columns[i].inference.reset();
  }
  while (columns.back().role == Role::kUnnamed) columns.pop_back();
  GRAPHDB_RETURN_IF_ERROR(CheckColumns(columns, options));
  return columns;
}

}  // namespace graphdb::cli::csv
