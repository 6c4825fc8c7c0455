// Properties: the property columns of all nodes, or of all relationships, of an image.
//
// A column that is not wanted, or for which there is no space, is dropped. Its values are then read
// from the shards.
//
// Value type whose copies share their blocks; thread-safe while it is not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/graph/read_scope.h"
#include "core/graph/value.h"
#include "core/storage/image/blocks.h"
#include "core/storage/image/value_block.h"

namespace graphdb::image {

inline constexpr size_t kColumnsMax = 4096;  // read_cache.columns_max

struct PropertyColumn {
  std::string key;
  Blocks<ValueBlock> blocks;
  bool dropped = false;

  void Transfer(Archive& archive) { archive(key, blocks, dropped); }
};

// The columns in which some group of elements may have values, ascending.
using ColumnNumbers = std::vector<uint16_t>;

class Properties {
 public:
  explicit Properties(int block_bits) : block_bits_(block_bits) {}

  // Null if the values are not here. A key that no element has gives a column without blocks.
  const PropertyColumn* Find(absl::string_view key) const;
  size_t column_count() const { return columns_.size(); }
  const PropertyColumn& column(uint16_t number) const { return *columns_[number]; }
  ValueView At(const PropertyColumn& column, Number element) const {
    const ValueBlock* const block = column.blocks.Find(element >> block_bits_);
    return block == nullptr ? ValueView() : block->At(RowOf(element));
  }
  // Whether every property of every element is here.
  bool complete() const { return complete_; }
  // Requires complete().
  graph::PropertyMap All(Number element, const ColumnNumbers& used) const;

  // Replaces the values of an element, which had none outside `before`. `encoded` is as
  // graph::EncodeProperties writes it, or empty. Returns the columns that it has values in.
  // A key that is new and not `wanted` gets a dropped column.
  absl::Status Put(Number element, const ColumnNumbers& before, absl::string_view encoded,
                   const graph::NameSet& wanted, ColumnNumbers* after);
  // Whether some element has had a key of `wider` that is not in `held`.
  bool HasKeysBeyond(const graph::NameSet& held, const graph::NameSet& wider) const;
  // Gives those keys empty columns. Put must follow for every element.
  void Widen(const graph::NameSet& held, const graph::NameSet& wider);
  void DropAllBut(const graph::NameSet& kept);
  // Returns false if no column is left.
  bool DropLargest();
  void DropAll();

  // As in GraphImage.
  void AddTables(std::vector<const BlockTable*>* tables) const;
  void EditTables(TableTest wanted, std::vector<BlockTable*>* tables);
  BlockTable& EditColumn(size_t number) { return Unshare(columns_[number]).blocks; }
  void Transfer(Archive& archive) { archive(keys_, columns_, complete_, takes_keys_); }

 private:
  using Keys = std::map<std::string, uint16_t, std::less<>>;

  size_t RowOf(Number element) const { return element & ((Number{1} << block_bits_) - 1); }
  absl::Status Set(uint16_t number, Number element, const ValueView& value);
  void Drop(size_t number);

  int block_bits_;
  std::shared_ptr<const Keys> keys_ = std::make_shared<Keys>();
  std::vector<std::shared_ptr<const PropertyColumn>> columns_;
  PropertyColumn unused_;
  bool complete_ = true;
  bool takes_keys_ = true;  // otherwise elements may have keys that have no column
};

}  // namespace graphdb::image
