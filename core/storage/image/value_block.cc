#include "core/storage/image/value_block.h"

#include <bit>
#include <utility>

#include "core/base/coding.h"
#include "core/graph/codec.h"

namespace graphdb::image {

ValueView ViewOfEncoded(absl::string_view encoded) {
  ByteReader in(encoded.substr(1));
  ValueView view;
  switch (static_cast<graph::Value::Kind>(encoded[0])) {
    case graph::Value::Kind::kBoolean:
      return {ValueKind::kBoolean, encoded[1] != 0 ? 1u : 0u, {}};
    case graph::Value::Kind::kInteger:
      return {ValueKind::kInteger, LoadFixed64(encoded.data() + 1), {}};
    case graph::Value::Kind::kFloat:
      return {ValueKind::kFloat, LoadFixed64(encoded.data() + 1), {}};
    case graph::Value::Kind::kString:
      view.kind = ValueKind::kText;
      in.Bytes(&view.bytes);
      return view;
    default:
      return {ValueKind::kEncoded, 0, encoded};
  }
}

graph::Value ValueOf(const ValueView& view) {
  switch (view.kind) {
    case ValueKind::kAbsent:
      return graph::Value::Null();
    case ValueKind::kBoolean:
      return graph::Value::Boolean(view.word != 0);
    case ValueKind::kInteger:
      return graph::Value::Integer(static_cast<int64_t>(view.word));
    case ValueKind::kFloat:
      return graph::Value::Float(std::bit_cast<double>(view.word));
    case ValueKind::kText:
      return graph::Value::String(std::string(view.bytes));
    case ValueKind::kEncoded:
      break;
  }
  ByteReader in(view.bytes);
  return graph::DecodeValue(&in).value_or(graph::Value::Null());  // checked when it was stored
}

ValueBlock::ValueBlock(size_t rows) : words_(rows, 0), kinds_(rows, ValueKind::kAbsent) {
  counts_[0] = static_cast<uint32_t>(rows);
}

void ValueBlock::Set(size_t row, const ValueView& value) {
  unused_bytes_ += At(row).bytes.size();
  --counts_[static_cast<size_t>(kinds_[row])];
  ++counts_[static_cast<size_t>(value.kind)];
  kinds_.Set(row, value.kind);
  words_.Set(row, value.word);
  if (value.kind >= ValueKind::kText) {
    if (arena_.empty()) arena_.Append(0);  // so that an empty text has an address
    words_.Set(row, arena_.size() << kLengthBits | value.bytes.size());
    arena_.AppendAll({value.bytes.data(), value.bytes.size()});
  }
  kind_ = ValueKind::kAbsent;
  for (size_t kind = 1; kind < counts_.size(); ++kind) {
    if (counts_[kind] == 0) continue;
    kind_ = kind_ == ValueKind::kAbsent ? static_cast<ValueKind>(kind) : ValueKind::kEncoded;
  }
  if (unused_bytes_ > arena_.size() / 2) Compact();
  if (row + 1 == kinds_.size()) arena_.ShrinkToFit();
}

void ValueBlock::Compact() {
  std::vector<char> arena(1);
  arena.reserve(arena_.size() - unused_bytes_);
  for (size_t row = 0; row < kinds_.size(); ++row) {
    if (kinds_[row] < ValueKind::kText) continue;
    const absl::string_view bytes = At(row).bytes;
    words_.Set(row, arena.size() << kLengthBits | bytes.size());
    arena.insert(arena.end(), bytes.begin(), bytes.end());
  }
  arena_ = env::PagedArray<char>(std::move(arena));
  unused_bytes_ = 0;
}

}  // namespace graphdb::image
