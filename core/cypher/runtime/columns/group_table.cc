#include "core/cypher/runtime/columns/group_table.h"

#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace {

using Type = Column::Type;

constexpr Threshold kFirstSlots{"group-slots", 16};
constexpr size_t kRowsAhead = 8;  // whose slots are prefetched

enum Kind : uint64_t { kNull, kBoolean, kInteger, kFloat, kText, kNode, kRelationship, kOther };

struct Cell {
  Kind kind = kNull;
  uint64_t word = 0;
};

// A float that is an integer is the same as that integer.
Cell CellOfFloat(double value) {
  constexpr double kTwo63 = 9223372036854775808.0;
  if (value >= -kTwo63 && value < kTwo63 && std::trunc(value) == value) {
    return {kInteger, static_cast<uint64_t>(static_cast<int64_t>(value))};
  }
  const double canonical = std::isnan(value) ? std::numeric_limits<double>::quiet_NaN() : value;
  return {kFloat, std::bit_cast<uint64_t>(canonical)};
}

template <typename Numbering>
Cell CellOfDatum(const Datum& value, const image::GraphImage* image, Numbering& number) {
  if (value.is_null()) return {};
  if (value.is_boolean()) return {kBoolean, value.boolean() ? 1u : 0u};
  if (value.is_integer()) return {kInteger, static_cast<uint64_t>(value.integer())};
  if (value.is_float()) return CellOfFloat(value.float_value());
  if (value.is_string()) return {kText, number(value.string(), /*stays=*/false)};
  if (value.is_relationship())
    return {kRelationship, value.relationship()->relationship.id.value()};
  if (value.is_node()) {
    const NodeRecord& node = *value.node();
    return {kNode, image == nullptr ? node.node.id.value() : NumberOf(node, *image)};
  }
  std::string key;
  AppendGroupKey(value, key);
  return {kOther, number(key, /*stays=*/false)};
}

inline uint64_t HashOfWords(const uint64_t* key, size_t words) {
  uint64_t hash = 0;
  for (size_t i = 0; i < words; ++i) hash = MixWord(hash, key[i]);
  return hash;
}

}  // namespace

Columns PickedColumns(KeyColumns columns, const Picks& picks) {
  Columns picked;
  picked.Reset(columns.size());
  picked.rows = picks.size();
  for (size_t i = 0; i < columns.size(); ++i) picked.slots[i].Append(0, *columns[i], picks);
  return picked;
}

std::vector<const Column*> FirstColumns(const Columns& rows, size_t count) {
  std::vector<const Column*> columns;
  for (size_t i = 0; i < count; ++i) columns.push_back(&rows.slots[i]);
  return columns;
}

GroupTable::GroupTable(size_t keys, const image::GraphImage* image)
    : stride_(keys + (keys + 7) / 8),
      image_(image),
      slots_(std::bit_ceil(kFirstSlots()), kNoGroup) {}

template <typename Numbering>
std::vector<uint64_t> GroupTable::Encode(KeyColumns keys, size_t rows, Numbering number) const {
  const size_t stride = stride_;
  std::vector<uint64_t> encoded(rows * stride);
  for (size_t k = 0; k < keys.size(); ++k) {
    const Column& column = *keys[k];
    const auto put = [&, kinds = keys.size() + k / 8, shift = k % 8 * 8](auto cell_of) {
      const uint8_t* const nulls = column.nulls.empty() ? nullptr : column.nulls.data();
      uint64_t* key = encoded.data();
      for (size_t row = 0; row < rows; ++row, key += stride) {
        if (nulls != nullptr && nulls[row] != 0) continue;
        const Cell cell = cell_of(row);
        key[k] = cell.word;
        key[kinds] |= cell.kind << shift;
      }
    };
    const uint64_t* const words = column.words.data();
    const Kind plain = column.type == Type::kNode      ? kNode
                       : column.type == Type::kInteger ? kInteger
                                                       : kBoolean;
    if (column.type == Type::kDatum) {
      // Many rows may share one large value.
      put([&, last = static_cast<const Datum*>(nullptr), cell = Cell()](size_t row) mutable {
        const Datum& value = column.datums[row];
        if (last == nullptr || !value.SharesWith(*last)) cell = CellOfDatum(value, image_, number);
        last = &value;
        return cell;
      });
    } else if (column.type == Type::kFloat) {
      put([&](size_t row) { return CellOfFloat(column.Float(row)); });
    } else if (column.type == Type::kText) {
      put([&](size_t row) {
        if (row + kRowsAhead < rows) __builtin_prefetch(column.Text(row + kRowsAhead).data());
        return Cell{kText, number(column.Text(row), /*stays=*/true)};
      });
    } else if (column.type == Type::kRelationship) {
      put([&](size_t row) {
        return Cell{kRelationship, image_->relationships.IdOf(column.Number(row)).value()};
      });
    } else if (column.type != Type::kNull) {
      put([&](size_t row) { return Cell{plain, words[row]}; });
    }
  }
  return encoded;
}

template <size_t kStride>
inline size_t GroupTable::SlotOf(const uint64_t* key, uint64_t hash) const {
  const size_t stride = kStride != 0 ? kStride : stride_;
  const size_t mask = slots_.size() - 1;
  for (size_t slot = hash & mask;; slot = (slot + 1) & mask) {
    if (slots_[slot] == kNoGroup) return slot;
    const uint64_t* const known = keys_.data() + slots_[slot] * stride;
    uint64_t difference = 0;
    for (size_t i = 0; i < stride; ++i) difference |= known[i] ^ key[i];
    if (difference == 0) return slot;
  }
}

template <size_t kStride>
void GroupTable::InsertEncoded(const uint64_t* encoded, size_t rows, Picks* groups,
                               Picks* first_rows) {
  const size_t stride = kStride != 0 ? kStride : stride_;
  std::vector<uint64_t> hashes(rows + kRowsAhead);
  for (size_t row = 0; row < rows; ++row) hashes[row] = HashOfWords(encoded + row * stride, stride);
  uint32_t* const out = groups->data();
  for (size_t row = 0; row < rows; ++row) {
    __builtin_prefetch(&slots_[hashes[row + kRowsAhead] & (slots_.size() - 1)]);
    const uint64_t* const key = encoded + row * stride;
    uint32_t& group = slots_[SlotOf<kStride>(key, hashes[row])];
    out[row] = group;
    if (group != kNoGroup) continue;
    out[row] = group = static_cast<uint32_t>(size_++);
    for (size_t i = 0; i < stride; ++i) keys_.push_back(key[i]);
    first_rows->push_back(static_cast<uint32_t>(row));
    if (2 * size_ > slots_.size()) Grow();
  }
}

void GroupTable::Insert(KeyColumns keys, size_t rows, Picks* groups, Picks* first_rows) {
  const std::vector<uint64_t> encoded = Encode(
      keys, rows, [this](absl::string_view text, bool stays) { return texts_.Add(text, stays); });
  groups->resize(rows);
  first_rows->clear();
  if (stride_ == 2) return InsertEncoded<2>(encoded.data(), rows, groups, first_rows);
  if (stride_ == 3) return InsertEncoded<3>(encoded.data(), rows, groups, first_rows);
  InsertEncoded<0>(encoded.data(), rows, groups, first_rows);
}

void GroupTable::Find(KeyColumns keys, size_t rows, Picks* groups) const {
  const std::vector<uint64_t> encoded =
      Encode(keys, rows, [this](absl::string_view text, bool) { return texts_.Find(text); });
  groups->resize(rows);
  for (size_t row = 0; row < rows; ++row) {
    const uint64_t* const key = encoded.data() + row * stride_;
    (*groups)[row] = slots_[SlotOf<0>(key, HashOfWords(key, stride_))];
  }
}

void GroupTable::Grow() {
  slots_.assign(4 * slots_.size(), kNoGroup);
  const size_t mask = slots_.size() - 1;
  for (uint32_t group = 0; group < size_; ++group) {
    size_t slot = HashOfWords(keys_.data() + group * stride_, stride_) & mask;
    while (slots_[slot] != kNoGroup) slot = (slot + 1) & mask;
    slots_[slot] = group;
  }
}

size_t GroupTable::GrowthFor(size_t groups, const GroupTable& sample) const {
  const size_t size = size_ + groups;
  return (SlotsFor(size, slots_.size()) - slots_.size()) * sizeof(uint32_t) +
         GrowthOf(keys_, size * stride_) +
         (sample.texts_.bytes() > 0 ? texts_.GrowthFor(groups) : 0);
}

size_t GroupTable::bytes() const {
  return keys_.capacity() * sizeof(uint64_t) + slots_.size() * sizeof(uint32_t) + texts_.bytes();
}

}  // namespace graphdb::cypher
