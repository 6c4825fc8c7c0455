#include "prod/cli/csv_import/row_converter.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/terminal/plural.h"

namespace graphdb::cli::csv {
namespace {

// The most that a cell or an item of an array grows by when it is encoded.
constexpr size_t kGrowthMax = 8;

bool IsBlank(absl::string_view text) { return absl::StripAsciiWhitespace(text).empty(); }

std::string SpaceText(const std::string& space) {
  return space.empty() ? "" : absl::StrCat(" in the id space '", space, "'");
}

}  // namespace

RowConverter::RowConverter(Kind kind, std::vector<std::string> names, std::vector<Column> columns,
                           CellOptions options)
    : kind_(kind),
      names_(std::move(names)),
      columns_(std::move(columns)),
      options_(std::move(options)),
      spaces_(columns_.size()),
      scratch_(columns_.size()) {
  for (const std::string& name : names_) names_bytes_ += name.size();
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].property.empty()) continue;
    stored_.push_back(i);
    names_bytes_ += columns_[i].property.size() + kGrowthMax;
  }
  absl::c_sort(stored_,
               [this](size_t a, size_t b) { return columns_[a].property < columns_[b].property; });
}

absl::Status RowConverter::Bind(IdSpaces* spaces) {
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Column& column = columns_[i];
    if (column.role == Role::kId)
      spaces->try_emplace(column.id_space, column.type == Type::kInteger);
    if (column.role != Role::kId && column.role != Role::kStart && column.role != Role::kEnd) {
      continue;
    }
    const auto found = spaces->find(column.id_space);
    if (found != spaces->end()) {
      spaces_[i] = &found->second;
      continue;
    }
    return absl::DataLossError(
        absl::StrCat(", column ", i + 1, ": got the header '", Excerpt(column.title),
                     "', but no file given with --nodes has the column :ID",
                     column.id_space.empty() ? ", ~id or id, without an id space"
                                             : "(" + column.id_space + ")"));
  }
  return absl::OkStatus();
}

absl::Status RowConverter::Error(const Row& row, size_t index, absl::string_view problem) const {
  const bool named = index < columns_.size() && !columns_[index].title.empty();
  return absl::DataLossError(absl::StrCat(", column ", index + 1,
                                          named ? " (" + Excerpt(columns_[index].title) + ")" : "",
                                          ": got '", Excerpt(row[index]), "', ", problem));
}

absl::Status RowConverter::CheckWidth(const Row& row) const {
  if (row.size() < columns_.size()) {
    return absl::DataLossError(absl::StrCat(
        ", column ", row.size() + 1, " (", Excerpt(columns_[row.size()].title),
        "): the row ends after '", Excerpt(row[row.size() - 1]), "'; it has ",
        terminal::Counted(row.size(), "value"), " and the header has ", columns_.size()));
  }
  for (size_t i = columns_.size(); i < row.size(); ++i) {
    if (IsBlank(row[i])) continue;
    return Error(row, i,
                 absl::StrCat("but the header has ", terminal::Counted(columns_.size(), "column"),
                              "; quote values that contain the separator, and remove any lines "
                              "above the header"));
  }
  return absl::OkStatus();
}

absl::Status RowConverter::AddId(const Row& row, size_t index, uint32_t number) {
  if (IsBlank(row[index])) return Error(row, index, "expected the node's id");
  if (columns_[index].type == Type::kInteger) {
    GRAPHDB_RETURN_IF_ERROR(ParseValue(row, index, &scratch_[index]));
  }
  if (spaces_[index]->Add(row[index], number)) return absl::OkStatus();
  const std::string& space = columns_[index].id_space;
  return Error(row, index,
               absl::StrCat("but an earlier node", SpaceText(space), " has the same id",
                            space.empty() ? "; if files number their nodes separately, give each "
                                            "an id space, as in id:ID(Person)"
                                          : ""));
}

absl::StatusOr<uint32_t> RowConverter::FindNode(const Row& row, size_t index) const {
  if (const std::optional<uint32_t> number = spaces_[index]->Find(row[index])) return *number;
  return Error(row, index,
               absl::StrCat("but no node", SpaceText(columns_[index].id_space),
                            " of this import has that id"));
}

absl::Status RowConverter::AddLabels(const Row& row, size_t index, v1::CreateNode* node) const {
  for (absl::string_view label :
       absl::StrSplit(row[index], options_.array_delimiter, absl::SkipWhitespace())) {
    label = absl::StripAsciiWhitespace(label);
    const absl::Status status = CheckName(label);
    if (!status.ok()) return Error(row, index, status.message());
    if (node != nullptr) node->add_labels(label.data(), label.size());
  }
  return absl::OkStatus();
}

absl::Status RowConverter::SetType(const Row& row, size_t index, v1::CreateEdge* edge) const {
  const absl::string_view type = absl::StripAsciiWhitespace(row[index]);
  if (type.empty()) {
    return names_.empty() ? Error(row, index, "expected the relationship's type")
                          : absl::OkStatus();
  }
  const absl::Status status = CheckName(type);
  if (!status.ok()) return Error(row, index, status.message());
  if (edge != nullptr) edge->set_type(type.data(), type.size());
  return absl::OkStatus();
}

bool RowConverter::HasValue(const Row& row, size_t index) const {
  const Column& column = columns_[index];
  if (!options_.null_text.empty() && row[index] == options_.null_text) return false;
  return row.has(index) && (column.type == Type::kString || column.array || !IsBlank(row[index]));
}

absl::Status RowConverter::ParseValue(const Row& row, size_t index, v1::Value* value) const {
  const Column& column = columns_[index];
  const absl::Status status = column.array
                                  ? ParseArrayCell(row[index], column.type, options_, value)
                                  : ParseCell(row[index], column.type, options_, value);
  return status.ok() ? status : Error(row, index, status.message());
}

absl::Status RowConverter::CheckSize(const Row& row, uint32_t number) {
  if (Weight(row) * kGrowthMax <= kRowBytesMax) return absl::OkStatus();
  v1::ElementOp op;
  GRAPHDB_RETURN_IF_ERROR(Convert(row, number, 0, &op));
  if (op.ByteSizeLong() <= kRowBytesMax) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(": the row's values take ", op.ByteSizeLong(),
                                          " bytes, which exceeds limit import.row_bytes_max (",
                                          kRowBytesMax, ")"));
}

absl::Status RowConverter::Check(const Row& row, uint32_t number) {
  GRAPHDB_RETURN_IF_ERROR(CheckWidth(row));
  for (size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    if (column.role == Role::kId) GRAPHDB_RETURN_IF_ERROR(AddId(row, i, number));
    if (column.role == Role::kLabel) GRAPHDB_RETURN_IF_ERROR(AddLabels(row, i, nullptr));
    if (column.role == Role::kType) GRAPHDB_RETURN_IF_ERROR(SetType(row, i, nullptr));
    if (column.role == Role::kStart || column.role == Role::kEnd) {
      GRAPHDB_RETURN_IF_ERROR(FindNode(row, i).status());
    }
    if (column.role == Role::kUnnamed && !IsBlank(row[i])) {
      return Error(row, i, "but the header has no name there; name the column, or call it :IGNORE");
    }
    if (column.property.empty() || !HasValue(row, i)) continue;
    GRAPHDB_RETURN_IF_ERROR(ParseValue(row, i, &scratch_[i]));
    if (column.inference.has_value() && !row[i].empty()) column.inference->Add(row[i], options_);
  }
  return CheckSize(row, number);
}

std::string RowConverter::FixTypes() {
  std::vector<std::string> inferred;
  for (Column& column : columns_) {
    if (!column.inference.has_value()) continue;
    column.type = column.inference->type();
    inferred.push_back(absl::StrCat(column.property, ": ", column.inference->ToString()));
    column.inference.reset();
  }
  scratch_.clear();
  return absl::StrJoin(inferred, ", ");
}

absl::Status RowConverter::Convert(const Row& row, uint32_t number, uint64_t first_id,
                                   v1::ElementOp* op) {
  GRAPHDB_RETURN_IF_ERROR(CheckWidth(row));
  v1::CreateNode* const node = kind_ == Kind::kNodes ? op->mutable_create_node() : nullptr;
  v1::CreateEdge* const edge = kind_ == Kind::kNodes ? nullptr : op->mutable_create_edge();
  if (node != nullptr) {
    node->set_id(first_id + number);
    for (const std::string& label : names_) node->add_labels(label);
  } else if (!names_.empty()) {
    edge->set_type(names_.front());
  }
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Role role = columns_[i].role;
    if (role == Role::kLabel) GRAPHDB_RETURN_IF_ERROR(AddLabels(row, i, node));
    if (role == Role::kType) GRAPHDB_RETURN_IF_ERROR(SetType(row, i, edge));
    if (edge == nullptr || (role != Role::kStart && role != Role::kEnd)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const uint32_t found, FindNode(row, i));
    (role == Role::kStart ? edge->mutable_start() : edge->mutable_end())->set_id(first_id + found);
  }
  for (const size_t i : stored_) {
    if (!HasValue(row, i)) continue;
    v1::MapEntry* const entry =
        (node != nullptr ? node->mutable_properties() : edge->mutable_properties())->add_entries();
    entry->set_key(columns_[i].property);
    GRAPHDB_RETURN_IF_ERROR(ParseValue(row, i, entry->mutable_value()));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cli::csv
