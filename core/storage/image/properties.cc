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
  const Footprint used = column.blocks.footprint();
  return used.memory() + used.mapped;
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

void Properties::AddTables(std::vector<const BlockTable*>* tables) const {
  for (const auto& one : columns_) tables->push_back(&one->blocks);
}

void Properties::EditTables(TableTest wanted, std::vector<BlockTable*>* tables) {
  for (auto& one : columns_) {
    if (wanted(one->blocks)) tables->push_back(&Unshare(one).blocks);
  }
}

absl::Status Properties::Put(Number element, const ColumnNumbers& before, absl::string_view encoded,
                             const graph::NameSet& wanted, ColumnNumbers* after) {
  after->clear();
  absl::Status stored;
  const auto put = [&](absl::string_view key, absl::string_view value) {
    auto known = keys_->find(key);
    if (known == keys_->end()) {
      if (columns_.size() == kImageColumns()) takes_keys_ = complete_ = false;
      if (!takes_keys_) return;
      known = Unshare(keys_).emplace(key, static_cast<uint16_t>(columns_.size())).first;
      columns_.push_back(std::make_shared<PropertyColumn>(PropertyColumn{known->first, {}}));
      if (!wanted.Has(key)) Drop(known->second);
    }
    after->push_back(known->second);
    if (stored.ok() && !column(known->second).dropped)
      stored = Set(known->second, element, ViewOfEncoded(value));
  };
  if (!encoded.empty()) GRAPHDB_RETURN_IF_ERROR(graph::ForEachEncodedProperty(encoded, put));
  GRAPHDB_RETURN_IF_ERROR(stored);
  std::sort(after->begin(), after->end());
  if (before.empty() || GRAPHDB_MUTANT("rule-R2.removes-properties")) return absl::OkStatus();
  for (const uint16_t number : before) {
    if (std::binary_search(after->begin(), after->end(), number)) continue;
    GRAPHDB_RETURN_IF_ERROR(Set(number, element, {}));
  }
  return absl::OkStatus();
}

absl::Status Properties::Set(uint16_t number, Number element, const ValueView& value) {
  if (column(number).dropped || At(column(number), element) == value) return absl::OkStatus();
  if (value.bytes.size() > kImageValueBytes()) {
    Drop(number);
    return absl::OkStatus();
  }
  Blocks<ValueBlock>& blocks = Unshare(columns_[number]).blocks;
  const size_t place = element >> block_bits_;
  if (blocks.Find(place) == nullptr) blocks.Put(place, ValueBlock(size_t{1} << block_bits_));
  GRAPHDB_ASSIGN_OR_RETURN(ValueBlock* const block, blocks.Edit(place));
  block->Set(RowOf(element), value);
  return absl::OkStatus();
}

void Properties::Drop(size_t number) {
  columns_[number] =
      std::make_shared<PropertyColumn>(PropertyColumn{columns_[number]->key, {}, true});
  complete_ = false;
}

bool Properties::HasKeysBeyond(const graph::NameSet& held, const graph::NameSet& wider) const {
  return !held.Covers(wider) && std::ranges::any_of(columns_, [&](const auto& one) {
    return wider.Has(one->key) && !held.Has(one->key);
  });
}

void Properties::Widen(const graph::NameSet& held, const graph::NameSet& wider) {
  for (auto& one : columns_) {
    if (!wider.Has(one->key) || held.Has(one->key)) continue;
    one = std::make_shared<PropertyColumn>(PropertyColumn{one->key, {}});
  }
  complete_ = takes_keys_ && std::ranges::none_of(columns_, &PropertyColumn::dropped);
}

void Properties::DropAllBut(const graph::NameSet& kept) {
  for (size_t number = 0; number < columns_.size(); ++number) {
    if (!kept.Has(columns_[number]->key)) Drop(number);
  }
}

bool Properties::DropLargest() {
  const auto largest =
      std::max_element(columns_.begin(), columns_.end(),
                       [](const auto& a, const auto& b) { return BytesOf(*a) < BytesOf(*b); });
  if (largest == columns_.end() || BytesOf(**largest) == 0) return false;
  Drop(static_cast<size_t>(largest - columns_.begin()));
  return true;
}

void Properties::DropAll() {
  DropAllBut({});
  takes_keys_ = complete_ = false;
}

}  // namespace graphdb::image
