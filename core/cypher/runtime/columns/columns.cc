#include "core/cypher/runtime/columns/columns.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/cypher/runtime/execution.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Type = Column::Type;

template <typename T>
void AppendPicked(const std::vector<T>& from, const Picks& picks, size_t rows, std::vector<T>* to) {
  to->resize(rows + picks.size());
  T* const out = to->data() + rows;
  const T* const in = from.data();
  const uint32_t* const places = picks.data();
  for (size_t i = 0, count = picks.size(); i < count; ++i) out[i] = in[places[i]];
}

Type TypeFor(const Datum& value, const image::GraphImage* image) {
  switch (value.kind()) {
    case Datum::Kind::kNull:
      return Type::kNull;
    case Datum::Kind::kBoolean:
      return Type::kBoolean;
    case Datum::Kind::kInteger:
      return Type::kInteger;
    case Datum::Kind::kFloat:
      return Type::kFloat;
    case Datum::Kind::kNode:
      return image != nullptr ? Type::kNode : Type::kDatum;
    case Datum::Kind::kRelationship:
      return image != nullptr ? Type::kRelationship : Type::kDatum;
    default:
      return Type::kDatum;
  }
}

std::optional<uint64_t> WordFor(const Datum& value, const image::GraphImage* image) {
  if (value.is_boolean()) return value.boolean() ? 1 : 0;
  if (value.is_integer()) return static_cast<uint64_t>(value.integer());
  if (value.is_float()) return std::bit_cast<uint64_t>(value.float_value());
  const image::Number number = value.is_node() ? NumberOf(*value.node(), *image)
                                               : image->Find(value.relationship()->relationship);
  return number == image::kNoNumber ? std::nullopt : std::optional<uint64_t>(number);
}

}  // namespace

Picks RowRange(size_t begin, size_t end) {
  Picks picks(end - begin);
  std::iota(picks.begin(), picks.end(), static_cast<uint32_t>(begin));
  return picks;
}

image::Number NumberOf(const NodeRecord& node, const image::GraphImage& image) {
  return node.number != image::kNoNumber ? node.number : image.Find(node.node.id);
}

Column Column::Of(Type type, size_t rows, const image::GraphImage* image) {
  Column column;
  column.type = type;
  column.image = image;
  if (type == Type::kDatum) column.datums.resize(rows);
  if (column.has_words()) column.words.resize(rows);
  return column;
}

Datum Column::At(size_t row) const {
  if (type == Type::kDatum) return datums[row];
  if (IsNull(row)) return Datum();
  switch (type) {
    case Type::kBoolean:
      return Datum::Boolean(words[row] != 0);
    case Type::kInteger:
      return Datum::Integer(Integer(row));
    case Type::kFloat:
      return Datum::Float(Float(row));
    case Type::kText:
      return Datum::String(std::string(Text(row)));
    case Type::kNode: {
      auto record = std::make_shared<NodeRecord>();
      record->node.id = image->nodes.IdOf(Number(row));
      record->number = Number(row);
      record->fetched = false;
      return Datum::Node(std::move(record));
    }
    default:
      return Datum::Relationship(std::make_shared<RelationshipRecord>(
          RelationshipRecord{image->RelationshipAt(Number(row), /*with_properties=*/true)}));
  }
}

void Column::Append(size_t rows, const Column& from, const Picks& picks) {
  if (picks.empty() || (type == Type::kNull && from.type == Type::kNull)) return;
  if (type == Type::kNull) {
    *this = Of(from.type, rows, from.image);
    if (has_words()) nulls.assign(rows, 1);
  }
  if (from.type != Type::kNull && from.type != type) ToDatums(rows);
  if (type == Type::kDatum) {
    if (rows == 0) datums.reserve(picks.size());
    for (const uint32_t row : picks) datums.push_back(from.At(row));
    return;
  }
  if (from.type == Type::kNull) {
    words.resize(rows + picks.size());
    nulls.resize(rows);
    nulls.resize(rows + picks.size(), 1);
    return;
  }
  AppendPicked(from.words, picks, rows, &words);
  if (!from.nulls.empty()) AppendPicked(from.nulls, picks, rows, &nulls);
  if (!nulls.empty()) nulls.resize(words.size());
}

void Column::ToDatums(size_t rows) {
  if (type == Type::kDatum) return;
  Column generic = Of(Type::kDatum, rows);
  const bool shares = type >= Type::kText && nulls.empty();
  for (size_t row = 0; row < rows; ++row) {
    const bool repeats = shares && row > 0 && words[row] == words[row - 1];
    generic.datums[row] = repeats ? generic.datums[row - 1] : At(row);
  }
  *this = std::move(generic);
}

void Column::Pack(const image::GraphImage* of_elements) {
  if (type != Type::kDatum) return;
  Type common = Type::kNull;
  for (const Datum& value : datums) {
    const Type own = TypeFor(value, of_elements);
    if (own == Type::kNull) continue;
    if (own == Type::kDatum || (common != Type::kNull && own != common)) return;
    common = own;
  }
  Column packed = Of(common, datums.size(), of_elements);
  for (size_t row = 0; row < packed.words.size(); ++row) {
    if (datums[row].is_null()) {
      packed.SetNull(row);
      continue;
    }
    const std::optional<uint64_t> word = WordFor(datums[row], of_elements);
    if (!word.has_value()) return;
    packed.words[row] = *word;
  }
  *this = std::move(packed);
}

size_t Column::ValueBytes() const {
  size_t bytes = 0;
  for (size_t row = 0; row < datums.size(); ++row) {
    if (row == 0 || !datums[row].SharesWith(datums[row - 1])) bytes += datums[row].HeldBytes();
  }
  return bytes;
}

int OrderCells(const Column& a, size_t row_of_a, const Column& b, size_t row_of_b) {
  if (a.type == Type::kDatum && b.type == Type::kDatum) {
    return OrderCompare(a.datums[row_of_a], b.datums[row_of_b]);
  }
  const bool a_is_null = a.IsNull(row_of_a);
  const bool b_is_null = b.IsNull(row_of_b);
  if (a_is_null || b_is_null) return int{a_is_null} - int{b_is_null};
  const auto order = [](auto x, auto y) { return int{x > y} - int{x < y}; };
  switch (a.type == b.type ? a.type : Type::kDatum) {
    case Type::kBoolean:
    case Type::kInteger:
      return order(a.Integer(row_of_a), b.Integer(row_of_b));
    case Type::kFloat: {
      const double x = a.Float(row_of_a);
      const double y = b.Float(row_of_b);
      return std::isnan(x) || std::isnan(y) ? order(std::isnan(x), std::isnan(y)) : order(x, y);
    }
    case Type::kText:
      return order(a.Text(row_of_a).compare(b.Text(row_of_b)), 0);
    case Type::kNode:
      return order(a.image->nodes.IdOf(a.Number(row_of_a)),
                   b.image->nodes.IdOf(b.Number(row_of_b)));
    default:
      return OrderCompare(a.At(row_of_a), b.At(row_of_b));
  }
}

void Columns::Reset(size_t width) {
  rows = 0;
  slots.clear();
  slots.resize(width);
  weights.clear();
}

void Columns::Append(const Columns& from, const Picks& picks, KeptSlots kept) {
  if (kept == nullptr) {
    for (size_t i = 0; i < from.slots.size(); ++i) slots[i].Append(rows, from.slots[i], picks);
  } else {
    for (const int slot : *kept) (*this)[slot].Append(rows, from[slot], picks);
  }
  if (!from.weights.empty()) {
    weights.resize(rows, 1);
    AppendPicked(from.weights, picks, rows, &weights);
  }
  rows += picks.size();
  if (!weights.empty()) weights.resize(rows, 1);
}

void Columns::Keep(const Picks& picks, KeptSlots kept) {
  Columns picked;
  picked.Reset(slots.size());
  picked.Append(*this, picks, kept);
  *this = std::move(picked);
}

size_t Columns::CellBytes() const {
  size_t bytes = slots.size() * sizeof(Column) + weights.size() * sizeof(int64_t);
  for (const Column& column : slots) bytes += column.CellBytes();
  return bytes;
}

size_t Columns::MemoryBytes() const {
  size_t bytes = CellBytes();
  for (const Column& column : slots) bytes += column.ValueBytes();
  return bytes;
}

void MoveToRows(Columns& columns, Batch* rows) {
  GRAPHDB_CHECK(columns.weights.empty()) << "an operator on rows was given weights";
  rows->Reset(columns.slots.size());
  rows->AddNulls(columns.rows);
  for (size_t slot = 0; slot < columns.slots.size(); ++slot) {
    Column& column = columns.slots[slot];
    if (column.type == Type::kNull) continue;
    column.ToDatums(columns.rows);
    for (size_t i = 0; i < columns.rows; ++i) rows->row(i)[slot] = std::move(column.datums[i]);
  }
}

void MoveToColumns(Batch& rows, const image::GraphImage* image, Columns* columns) {
  columns->Reset(rows.width());
  columns->rows = rows.rows();
  for (size_t i = 0; i < rows.rows(); ++i) {
    for (size_t slot = 0; slot < rows.width(); ++slot) {
      Datum& value = rows.row(i)[slot];
      if (value.is_null()) continue;
      Column& column = columns->slots[slot];
      if (column.type == Type::kNull) column = Column::Of(Type::kDatum, rows.rows());
      column.datums[i] = std::move(value);
    }
  }
  if (image == nullptr) return;
  for (Column& column : columns->slots) column.Pack(image);
}

absl::Status TooManyRows() {
  return RuntimeError("ArithmeticError", "IntegerOverflow",
                      "the number of matches needs more than 64 bits");
}

}  // namespace graphdb::cypher
