#include "prod/cli/csv_import/row_converter.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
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

// For the texts with which R, MySQL, Python and spreadsheets write a missing value.
std::string NullAdvice(absl::string_view text) {
  for (const char* usual : {"NA", "n/a", "#N/A", "null", "none", "nan", "\\N", "-"}) {
    if (!absl::EqualsIgnoreCase(text, usual)) continue;
    return absl::StrCat("; if it stands for no value, pass --null '", text, "'");
  }
  return "";
}

std::string SpaceText(const std::string& space) {
  return space.empty() ? "" : absl::StrCat(" in the id space '", space, "'");
}

absl::InlinedVector<absl::string_view, 2> CellsAt(const Row& row,
                                                  const std::vector<size_t>& indexes) {
  absl::InlinedVector<absl::string_view, 2> cells;
  for (const size_t i : indexes) cells.push_back(row[i]);
  return cells;
}

}  // namespace

RowConverter::RowConverter(Kind kind, std::vector<std::string> names, std::vector<Column> columns,
                           const CellOptions& options)
    : kind_(kind),
      names_(std::move(names)),
      columns_(std::move(columns)),
      options_(columns_.size(), options),
      marks_(columns_.size()),
      scratch_(columns_.size()) {
  for (const std::string& name : names_) names_bytes_ += name.size();
  for (size_t i = 0; i < columns_.size(); ++i) {
    options_[i].defaults = columns_[i].defaults;
    if (IdColumns* const id = IdColumnsOf(columns_[i].role)) id->indexes.push_back(i);
    if (columns_[i].role != Role::kUnnamed) width_min_ = i + 1;
    if (columns_[i].property.empty()) continue;
    stored_.push_back(i);
    names_bytes_ += columns_[i].property.size() + kGrowthMax;
  }
  absl::c_sort(stored_,
               [this](size_t a, size_t b) { return columns_[a].property < columns_[b].property; });
}

RowConverter::IdColumns* RowConverter::IdColumnsOf(Role role) {
  if (role == Role::kId) return &id_;
  if (role == Role::kStart) return &start_;
  return role == Role::kEnd ? &end_ : nullptr;
}

absl::Status RowConverter::Bind(NodeNumbers* numbers) {
  numbers_ = numbers;
  for (IdColumns* const id : {&id_, &start_, &end_}) {
    if (id->indexes.empty()) continue;
    const size_t i = id->indexes.front();
    const Column& column = columns_[i];
    if (id == &id_) {
      // The parts of an id are compared as text.
      numbers->DeclareSpace(column.id_space,
                            id->indexes.size() == 1 && column.type == Type::kInteger);
    }
    if (const std::optional<NodeNumbers::Space> found = numbers->FindSpace(column.id_space)) {
      id->space = *found;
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

absl::Status RowConverter::Error(const Row& row, const IdColumns& id,
                                 absl::string_view problem) const {
  std::string others;
  for (size_t k = 1; k < id.indexes.size(); ++k) {
    absl::StrAppend(&others, "with '", Excerpt(row[id.indexes[k]]), "', ");
  }
  return Error(row, id.indexes.front(), absl::StrCat(others, problem));
}

absl::Status RowConverter::CheckWidth(const Row& row) const {
  if (row.size() < width_min_) {
    return absl::DataLossError(
        absl::StrCat(", column ", row.size() + 1, " (", Excerpt(columns_[row.size()].title),
                     "): the row ends after '", Excerpt(row[row.size() - 1]), "'; it has ",
                     terminal::Counted(row.size(), "value"), " and the header has ", width_min_));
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

absl::Status RowConverter::AddIds(const Row& row, uint32_t number) {
  if (!id_.indexes.empty()) {
    GRAPHDB_RETURN_IF_ERROR(
        IdError(row, numbers_->AddNode(id_.space, CellsAt(row, id_.indexes), number)));
  }
  if (kind_ == Kind::kNodes) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(
      IdError(row, numbers_->AddEnd(start_.space, CellsAt(row, start_.indexes))));
  return IdError(row, numbers_->AddEnd(end_.space, CellsAt(row, end_.indexes)), /*at_end=*/true);
}

absl::Status RowConverter::IdError(const Row& row, NodeNumbers::Fault fault, bool at_end) const {
  if (fault == NodeNumbers::Fault::kNone) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(CheckWidth(row));
  if (fault == NodeNumbers::Fault::kTaken) {
    const std::string& space = columns_[id_.indexes.front()].id_space;
    return Error(row, id_,
                 absl::StrCat("but an earlier node", SpaceText(space), " has the same id",
                              space.empty() ? "; if files number their nodes separately, give each "
                                              "an id space, as in id:ID(Person)"
                                            : ""));
  }
  const IdColumns& id = at_end ? end_ : start_;
  if (fault == NodeNumbers::Fault::kAmbiguous) {
    return Error(row, id,
                 "which fits the ids of several nodes; write it as the node has it, and give each "
                 "part of the id its own column");
  }
  return Error(row, id,
               absl::StrCat("but no node", SpaceText(columns_[id.indexes.front()].id_space),
                            " of this import has that id"));
}

absl::Status RowConverter::AddLabels(const Row& row, size_t index, v1::CreateNode* node) const {
  const char separator = columns_[index].from_apoc ? ':' : options_[index].array_delimiter;
  for (absl::string_view label : absl::StrSplit(row[index], separator, absl::SkipWhitespace())) {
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
  const std::string& null_text = options_[index].null_text;
  if (row[index].empty() ? column.from_apoc : row[index] == null_text) return false;
  return row.has(index) && (column.type == Type::kString || column.array || !IsBlank(row[index]));
}

absl::Status RowConverter::ParseValue(const Row& row, size_t index, v1::Value* value) const {
  const Column& column = columns_[index];
  const bool json = column.from_apoc && (column.array || column.type != Type::kString) &&
                    absl::StartsWith(row[index], "[");
  const auto parse = column.array && !json ? ParseArrayCell : ParseCell;
  absl::Status status = parse(row[index], json ? Type::kList : column.type, options_[index], value);
  if (status.ok()) return status;
  return Error(row, index, absl::StrCat(status.message(), NullAdvice(row[index])));
}

absl::Status RowConverter::CheckSize(const Row& row) const {
  if (Weight(row) * kGrowthMax <= prod::csv::kRowBytesMax) return absl::OkStatus();
  v1::ElementOp op;
  GRAPHDB_RETURN_IF_ERROR(Convert(row, {}, &op));
  if (op.ByteSizeLong() <= prod::csv::kRowBytesMax) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(": the row's values take ", op.ByteSizeLong(),
                                          " bytes, which exceeds limit import.row_bytes_max (",
                                          prod::csv::kRowBytesMax, ")"));
}

absl::Status RowConverter::CheckCell(const Row& row, size_t index) {
  Column& column = columns_[index];
  const absl::string_view text = row[index];
  if (column.role == Role::kId) {
    if (IsBlank(text)) return Error(row, index, "expected the node's id");
    if (column.type == Type::kInteger) {
      GRAPHDB_RETURN_IF_ERROR(ParseValue(row, index, &scratch_[index]));
    }
  }
  if (column.role == Role::kLabel) return AddLabels(row, index, nullptr);
  if (column.role == Role::kType) return SetType(row, index, nullptr);
  if (column.role == Role::kUnnamed && !IsBlank(text)) skipped_columns_.insert(index + 1);
  if (column.role == Role::kOfOtherKind && !IsBlank(text)) {
    return Error(row, index,
                 kind_ == Kind::kNodes
                     ? "but the row is a node, and the column is for relationships"
                     : "but the row is a relationship, and the column is for nodes");
  }
  if (column.property.empty() || !HasValue(row, index)) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(ParseValue(row, index, &scratch_[index]));
  if (column.inference.has_value() && !text.empty()) column.inference->Add(text, options_[index]);
  if (!scratch_[index].has_float_value()) return absl::OkStatus();
  const absl::Status status = marks_[index].Add(text);
  return status.ok() ? status : Error(row, index, status.message());
}

absl::Status RowConverter::Check(const Row& row, uint32_t number) {
  GRAPHDB_RETURN_IF_ERROR(CheckWidth(row));
  for (const IdColumns* const id : {&id_, &start_, &end_}) {
    if (!id->indexes.empty()) numbers_->Prefetch(id->space, CellsAt(row, id->indexes));
  }
  const size_t width = std::min(row.size(), columns_.size());
  for (size_t i = 0; i < width; ++i) GRAPHDB_RETURN_IF_ERROR(CheckCell(row, i));
  GRAPHDB_RETURN_IF_ERROR(AddIds(row, number));
  return CheckSize(row);
}

std::string RowConverter::FixTypes() {
  std::vector<std::string> inferred;
  for (Column& column : columns_) {
    if (!column.inference.has_value()) continue;
    column.type = column.inference->type();
    // In an export of APOC, the columns without values are those of the other kind of element.
    if (!column.from_apoc || !column.inference->empty()) {
      inferred.push_back(absl::StrCat(column.property, ": ", column.inference->ToString()));
    }
    column.inference.reset();
  }
  scratch_.clear();
  return absl::StrJoin(inferred, ", ");
}

absl::Status RowConverter::Convert(const Row& row, const RowIds& ids, v1::ElementOp* op) const {
  GRAPHDB_RETURN_IF_ERROR(CheckWidth(row));
  v1::CreateNode* const node = kind_ == Kind::kNodes ? op->mutable_create_node() : nullptr;
  v1::CreateEdge* const edge = kind_ == Kind::kNodes ? nullptr : op->mutable_create_edge();
  if (node != nullptr) {
    node->set_id(ids.node);
    for (const std::string& label : names_) node->add_labels(label);
  } else {
    if (!names_.empty()) edge->set_type(names_.front());
    edge->mutable_start()->set_id(ids.start);
    edge->mutable_end()->set_id(ids.end);
  }
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Role role = columns_[i].role;
    if (role == Role::kLabel) GRAPHDB_RETURN_IF_ERROR(AddLabels(row, i, node));
    if (role == Role::kType) GRAPHDB_RETURN_IF_ERROR(SetType(row, i, edge));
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
