// Columns: a batch of rows, stored slot by slot.
//
// A column whose values have one simple type holds a word for each row: the value itself, the place
// of a text, or the number of a node or relationship in the statement's image of the graph. Any
// other column holds Datums. The type of a slot may differ from one batch to the next.
//
// Invariants:
//   1. The text behind a word belongs to the image, the plan or the parameters, and so outlives the
//      statement's rows.
//   2. The word of a null is arbitrary.
//
// Value types.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/cypher/value/datum.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {

class Batch;

// Row numbers, in any order and with repeats.
using Picks = std::vector<uint32_t>;
Picks RowRange(size_t begin, size_t end);

// The word of a text is its address, above its length of at most image::kValueBytesMax.
inline uint64_t TextWord(const char* address, size_t length) {
  // LINT-OK(pointer): the word is only ever turned back into the text
  return reinterpret_cast<uintptr_t>(address) << image::kLengthBits | length;
}

struct Column {
  enum class Type : uint8_t {
    kNull,  // every value is null, and nothing is stored
    kBoolean,
    kInteger,
    kFloat,
    kText,
    kNode,
    kRelationship,
    kDatum,
  };

  // The words are 0, or the Datums null.
  static Column Of(Type type, size_t rows, const image::GraphImage* image = nullptr);

  bool has_words() const { return type != Type::kNull && type != Type::kDatum; }
  bool IsNull(size_t row) const {
    if (type == Type::kDatum) return datums[row].is_null();
    return type == Type::kNull || (!nulls.empty() && nulls[row] != 0);
  }
  int64_t Integer(size_t row) const { return static_cast<int64_t>(words[row]); }
  double Float(size_t row) const { return std::bit_cast<double>(words[row]); }
  image::Number Number(size_t row) const { return static_cast<image::Number>(words[row]); }
  absl::string_view Text(size_t row) const {
    return {reinterpret_cast<const char*>(words[row] >> image::kLengthBits),
            words[row] & image::kValueBytesMax};
  }
  Datum At(size_t row) const;
  void SetNull(size_t row) {
    nulls.resize(words.size());
    nulls[row] = 1;
  }

  // Adds the picked rows of `from` behind its own `rows`.
  void Append(size_t rows, const Column& from, const Picks& picks);
  void ToDatums(size_t rows);
  // Turns Datums into words if their types allow it. Elements need an image.
  void Pack(const image::GraphImage* of_elements);
  size_t CellBytes() const {
    return words.size() * sizeof(uint64_t) + nulls.size() + datums.size() * sizeof(Datum);
  }
  // What the Datums hold besides.
  size_t ValueBytes() const;

  Type type = Type::kNull;
  std::vector<uint64_t> words;
  std::vector<uint8_t> nulls;  // beside `words`; may be empty if there is no null
  DatumList datums;
  const image::GraphImage* image = nullptr;  // of nodes and relationships
};

// As OrderCompare.
int OrderCells(const Column& a, size_t row_of_a, const Column& b, size_t row_of_b);
// kNoNumber if the image lacks the node.
image::Number NumberOf(const NodeRecord& node, const image::GraphImage& image);

// The slots that later operators read. Null stands for all.
using KeptSlots = const std::vector<int>*;

struct Columns {
  void Reset(size_t width);
  // Adds the picked rows of `from`, which is as wide.
  void Append(const Columns& from, const Picks& picks, KeptSlots kept = nullptr);
  void Keep(const Picks& picks, KeptSlots kept = nullptr);
  Column& operator[](int slot) { return slots[static_cast<size_t>(slot)]; }
  const Column& operator[](int slot) const { return slots[static_cast<size_t>(slot)]; }
  int64_t WeightOf(size_t row) const { return weights.empty() ? 1 : weights[row]; }
  size_t CellBytes() const;
  size_t MemoryBytes() const;

  size_t rows = 0;
  std::vector<Column> slots;
  // How many equal rows each one stands for. Empty: one each. The planner lets an operator give
  // weights only if those that follow it take them.
  std::vector<int64_t> weights;
};

// Both leave their argument without its values. There must be no weights.
void MoveToRows(Columns& columns, Batch* rows);
void MoveToColumns(Batch& rows, const image::GraphImage* image, Columns* columns);

// The error of a weight or a count that needs more than 64 bits.
absl::Status TooManyRows();

}  // namespace graphdb::cypher
