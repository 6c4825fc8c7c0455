#include "core/storage/image/properties.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageValueBytes{"image-value-bytes", kValueBytesMax};
constexpr Threshold kImageColumns{"image-columns", kColumnsMax};

size_t BytesOf(const PropertyColumn& column) {
  return column.block_bytes + column.blocks.table_bytes();
}

}  // namespace

const PropertyColumn* Properties::Find(absl::string_view key) const {
  const auto known = keys_->find(key);
  if (known == keys_->end()) return takes_keys_ ? &unused_ : nullptr;
  const PropertyColumn* const found = columns_[known->second].get();
  return found->dropped && !GRAPHDB_MUTANT("rule-R3.dropped-column") ? nullptr : found;
}

graph::PropertyMap Properties::All(Number element, const ColumnNumbers& used) const {
  graph::PropertyMap all;
  for (const uint16_t number : used) {
    const ValueView value = At(column(number), element);
    if (value.kind != ValueKind::kAbsent) all[column(number).key] = ValueOf(value);
  }
  return all;
}

size_t Properties::bytes() const {
  size_t total = 0;
  for (const auto& one : columns_) total += BytesOf(*one) + 2 * one->key.size();
  return total;
}

absl::Status Properties::Put(Number element, const ColumnNumbers& before, absl::string_view encoded,
                             ColumnNumbers* after) {
  after->clear();
  const auto put = [&](absl::string_view key, absl::string_view value) {
    auto known = keys_->find(key);
    if (known == keys_->end()) {
      if (columns_.size() == kImageColumns()) takes_keys_ = complete_ = false;
      if (!takes_keys_) return;
      known = Unshare(keys_).emplace(key, static_cast<uint16_t>(columns_.size())).first;
      columns_.push_back(std::make_shared<PropertyColumn>(PropertyColumn{known->first, {}}));
    }
    after->push_back(known->second);
    Set(known->second, element, ViewOfEncoded(value));
  };
  if (!encoded.empty()) GRAPHDB_RETURN_IF_ERROR(graph::ForEachEncodedProperty(encoded, put));
  std::sort(after->begin(), after->end());
  if (before.empty() || GRAPHDB_MUTANT("rule-R2.removes-properties")) return absl::OkStatus();
  for (const uint16_t number : before) {
    if (!std::binary_search(after->begin(), after->end(), number)) Set(number, element, {});
  }
  return absl::OkStatus();
}

void Properties::Set(uint16_t number, Number element, const ValueView& value) {
  if (column(number).dropped || At(column(number), element) == value) return;
  if (value.bytes.size() > kImageValueBytes()) return Drop(number);
  PropertyColumn& edited = Unshare(columns_[number]);
  const size_t place = element >> block_bits_;
  const ValueBlock* const old = edited.blocks.Find(place);
  if (old != nullptr) edited.block_bytes -= old->bytes();
  ValueBlock& block = old != nullptr
                          ? edited.blocks.Edit(place)
                          : edited.blocks.Put(place, ValueBlock(size_t{1} << block_bits_));
  block.Set(RowOf(element), value);
  edited.block_bytes += block.bytes();
}

void Properties::Drop(size_t number) {
  columns_[number] =
      std::make_shared<PropertyColumn>(PropertyColumn{columns_[number]->key, {}, 0, true});
  complete_ = false;
}

size_t Properties::DropLargest() {
  const auto largest =
      std::max_element(columns_.begin(), columns_.end(),
                       [](const auto& a, const auto& b) { return BytesOf(*a) < BytesOf(*b); });
  const size_t freed = largest == columns_.end() ? 0 : BytesOf(**largest);
  if (freed > 0) Drop(static_cast<size_t>(largest - columns_.begin()));
  return freed;
}

void Properties::DropAll() {
  for (size_t number = 0; number < columns_.size(); ++number) Drop(number);
  takes_keys_ = complete_ = false;
}

}  // namespace graphdb::image
