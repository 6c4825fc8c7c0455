// NodeTable: the ids and labels of the nodes of an image.
//
// A node is first put into a block of nodes with the same labels, so a scan skips or takes most
// blocks whole. It keeps its number if its labels change or if it is deleted.
//
// Value type whose copies share their blocks; thread-safe while it is not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/storage/image/blocks.h"
#include "core/storage/image/properties.h"

namespace graphdb::image {

using SetNumber = uint16_t;
inline constexpr SetNumber kDeleted = 0;
inline constexpr size_t kLabelSetsMax = 4096;  // read_cache.label_sets_max

// A combination of labels.
struct LabelSet {
  std::vector<std::string> labels;  // sorted
  ColumnNumbers columns;
  uint64_t nodes = 0;
  size_t last_block = SIZE_MAX;
};

struct NodeBlock {
  std::vector<uint64_t> ids;
  std::vector<SetNumber> sets;
  bool uniform = true;  // all of `sets` are equal
};

class NodeTable {
 public:
  explicit NodeTable(int block_bits);

  // kNoNumber for an id that the table has never had. The node may be deleted.
  Number Find(ElementId id) const;
  ElementId IdOf(Number node) const { return ElementId(BlockOf(node).ids[RowOf(node)]); }
  SetNumber SetOf(Number node) const { return BlockOf(node).sets[RowOf(node)]; }
  const Blocks<NodeBlock>& blocks() const { return blocks_; }
  size_t set_count() const { return sets_.size(); }
  const LabelSet& set(SetNumber number) const { return *sets_[number]; }
  // Whether the nodes of each set have all of `labels`. Deleted nodes never pass.
  std::vector<uint8_t> SetsWith(const std::vector<std::string>& labels) const;
  uint64_t numbered() const { return numbered_; }  // with the deleted ones
  uint64_t live() const { return numbered_ - set(kDeleted).nodes; }
  size_t bytes() const;

  // `encoded` is as graph::EncodeLabels writes it. kResourceExhausted above kLabelSetsMax.
  absl::StatusOr<SetNumber> SetFor(absl::string_view encoded);
  // Requires a new id.
  absl::StatusOr<Number> Add(ElementId id, SetNumber set);
  void Move(Number node, SetNumber set);
  void UseColumns(SetNumber set, const ColumnNumbers& columns);

 private:
  using SetNames = std::map<std::string, SetNumber, std::less<>>;

  size_t block_rows() const { return size_t{1} << block_bits_; }
  size_t RowOf(size_t number) const { return number & (block_rows() - 1); }
  const NodeBlock& BlockOf(Number node) const { return blocks_[node >> block_bits_]; }
  // The slot of the index that has the id, or the empty one where it belongs.
  size_t SlotOf(ElementId id) const;
  void Index(ElementId id, Number node);
  void GrowIndex();

  int block_bits_;
  Blocks<NodeBlock> blocks_;
  Blocks<std::vector<Number>> index_;  // a hash table from ids, with open addressing
  std::shared_ptr<const SetNames> names_ = std::make_shared<SetNames>();
  std::vector<std::shared_ptr<const LabelSet>> sets_;
  uint64_t numbered_ = 0;
};

// Adds the items of `more` to `all`. Both are sorted.
void AddColumns(const ColumnNumbers& more, ColumnNumbers* all);

}  // namespace graphdb::image
