// The kernels that read the image of the graph.
#include <algorithm>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/runtime/columns/kernels.h"

namespace graphdb::cypher::kernels {
namespace {

using image::ValueKind;

// Evaluate decodes a larger value, because it accounts for the memory.
constexpr Threshold kDecodedBytesMax{"column-decoded-bytes", 256};

Result DecodeValues(const image::Properties& properties, const image::PropertyColumn& stored,
                    const Column& elements, size_t rows) {
  Column out = Column::Of(Column::Type::kDatum, rows);
  for (size_t row = 0; row < rows; ++row) {
    if (elements.IsNull(row)) continue;
    const image::ValueView value = properties.At(stored, elements.Number(row));
    if (value.bytes.size() > kDecodedBytesMax()) return {};
    out.datums[row] = FromGraphValue(image::ValueOf(value));
  }
  out.Pack(nullptr);
  return out;
}

// The end of the rows from `row` on whose numbers are consecutive and in one block.
size_t EndOfRun(const uint64_t* numbers, size_t row, size_t rows, uint64_t mask) {
  const size_t most = std::min<size_t>(rows, row + (mask - (numbers[row] & mask)) + 1);
  const uint64_t offset = numbers[row] - row;
  size_t end = row + 1;
  while (end < most && numbers[end] == offset + end) ++end;
  return end;
}

// Unset unless the values of all the blocks that it meets are of one simple kind.
Result CopyWords(const image::PropertyColumn& stored, const Column& elements, size_t rows) {
  static_assert(static_cast<int>(ValueKind::kText) == static_cast<int>(Column::Type::kText));
  constexpr size_t kRowsAhead = 16;
  Column out = Column::Of(Column::Type::kInteger, rows);
  uint64_t* const words = out.words.data();
  const uint64_t* const numbers = elements.words.data();
  const int bits = elements.image->block_bits;
  const uint64_t mask = (uint64_t{1} << bits) - 1;
  ValueKind kind = ValueKind::kAbsent;
  for (size_t row = 0, end = 0; row < rows; row = end) {
    end = elements.nulls.empty() ? EndOfRun(numbers, row, rows, mask) : row + 1;
    if (row + kRowsAhead < rows) {
      const uint64_t later = numbers[row + kRowsAhead];
      if (const auto* const ahead = stored.blocks.Find(later >> bits))
        ahead->Prefetch(later & mask);
    }
    const image::ValueBlock* const block = stored.blocks.Find(numbers[row] >> bits);
    if (block == nullptr || block->kind() == ValueKind::kAbsent || elements.IsNull(row)) {
      out.nulls.resize(rows);
      std::fill(out.nulls.data() + row, out.nulls.data() + end, 1);
      continue;
    }
    if (kind == ValueKind::kAbsent) kind = block->kind();
    if (kind != block->kind() || kind == ValueKind::kEncoded) return {};
    const uint64_t base = kind == ValueKind::kText ? TextWord(block->arena(), 0) : 0;
    const size_t first = numbers[row] & mask;
    const uint64_t* const values = block->words() + first;
    for (size_t i = 0; i < end - row; ++i) words[row + i] = base + values[i];
    if (!block->has_gaps()) continue;
    out.nulls.resize(rows);
    uint8_t* const nulls = out.nulls.data() + row;
    const ValueKind* const kinds = block->kinds() + first;
    for (size_t i = 0; i < end - row; ++i) nulls[i] = kinds[i] == ValueKind::kAbsent;
  }
  if (kind == ValueKind::kAbsent) return Column();
  out.type = static_cast<Column::Type>(kind);
  if (std::find(out.nulls.begin(), out.nulls.end(), 1) == out.nulls.end()) out.nulls.clear();
  return out;
}

template <typename F>
Column MapElements(Column::Type type, const Column& elements, size_t rows, F f) {
  Column out = Column::Of(type, rows, elements.image);
  out.nulls = elements.nulls;
  for (size_t row = 0; row < rows; ++row) {
    if (out.nulls.empty() || out.nulls[row] == 0) out.words[row] = f(elements.Number(row));
  }
  return out;
}

}  // namespace

Result Property(const Column& elements, absl::string_view key, size_t rows) {
  if (elements.type == Column::Type::kNull) return Column();
  const bool of_nodes = elements.type == Column::Type::kNode;
  if (!of_nodes && elements.type != Column::Type::kRelationship) return {};
  const image::Properties& properties =
      of_nodes ? elements.image->node_properties : elements.image->relationship_properties;
  const image::PropertyColumn* const stored = properties.Find(key);
  if (stored == nullptr) return {};
  Result words = CopyWords(*stored, elements, rows);
  if (words.has_value()) return words;
  return DecodeValues(properties, *stored, elements, rows);
}

Result HasLabels(const Expr& test, const Column& nodes, size_t rows) {
  if (nodes.type == Column::Type::kNull) return Column();
  if (nodes.type != Column::Type::kNode) return {};
  constexpr uint8_t kUntested = 2;
  const image::NodeTable& table = nodes.image->nodes;
  std::vector<uint8_t> passes(table.set_count(), kUntested);
  return MapElements(Column::Type::kBoolean, nodes, rows, [&](image::Number node) -> uint64_t {
    const image::SetNumber set = table.SetOf(node);
    if (passes[set] == kUntested) passes[set] = PassesLabelTest(test, table.set(set).labels);
    return passes[set];
  });
}

Result OfElement(absl::string_view function, const Column& elements, size_t rows) {
  using image::Number;
  if (elements.type == Column::Type::kNode && function == "id") {
    return MapElements(Column::Type::kInteger, elements, rows,
                       [&](Number node) { return elements.image->nodes.IdOf(node).value(); });
  }
  if (elements.type != Column::Type::kRelationship) return {};
  const image::RelationshipTable& table = elements.image->relationships;
  if (function == "id") {
    return MapElements(Column::Type::kInteger, elements, rows,
                       [&](Number number) { return table.IdOf(number).value(); });
  }
  if (function == "type") {
    return MapElements(Column::Type::kText, elements, rows, [&](Number number) {
      const std::string& name = table.type(table.TypeOf(number)).name;
      return TextWord(name.data(), name.size());
    });
  }
  if (function != "startNode" && function != "endNode") return {};
  const image::Side side = function == "startNode" ? image::kStart : image::kEnd;
  return MapElements(Column::Type::kNode, elements, rows,
                     [&](Number number) { return table.NodeOf(number, side); });
}

}  // namespace graphdb::cypher::kernels
