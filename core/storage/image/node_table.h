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

  void Transfer(Archive& archive) { archive(labels, columns, nodes, last_block); }
};

struct NodeBlock {
  PagedArray<uint64_t> ids;
  PagedArray<SetNumber> sets;
  bool uniform = true;  // all of `sets` are equal

  auto arrays() { return std::tie(ids, sets); }
  auto summary() { return std::tie(uniform); }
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

  // `encoded` is as graph::EncodeLabels writes it. kResourceExhausted above kLabelSetsMax.
  absl::StatusOr<SetNumber> SetFor(absl::string_view encoded);
  // Requires a new id.
  absl::StatusOr<Number> Add(ElementId id, SetNumber set);
  absl::Status Move(Number node, SetNumber set);
  void UseColumns(SetNumber set, const ColumnNumbers& columns);

  // As in GraphImage.
  void AddTables(std::vector<const BlockTable*>* tables) const;
  void EditTables(TableTest wanted, std::vector<BlockTable*>* tables);
  void Transfer(Archive& archive) { archive(blocks_, index_, names_, sets_, numbered_); }

 private:
  using SetNames = std::map<std::string, SetNumber, std::less<>>;
  // A hash table, with open addressing, for the ids of some neighboring slots. A load reads the
  // nodes slot by slot, and so changes few of these at a time.
  struct IndexPart {
    PagedArray<Number> nodes;
    size_t used = 0;

    auto arrays() { return std::tie(nodes); }
    auto summary() { return std::tie(used); }
  };

  size_t block_rows() const { return size_t{1} << block_bits_; }
  size_t RowOf(size_t number) const { return number & (block_rows() - 1); }
  const NodeBlock& BlockOf(Number node) const { return blocks_[node >> block_bits_]; }
  size_t PartOf(uint64_t hash) const;
  absl::Status Index(ElementId id, Number node);

  int block_bits_;
  Blocks<NodeBlock> blocks_;
  Blocks<IndexPart> index_;
  std::shared_ptr<const SetNames> names_ = std::make_shared<SetNames>();
  std::vector<std::shared_ptr<const LabelSet>> sets_;
  uint64_t numbered_ = 0;
};

// Adds the items of `more` to `all`. Both are sorted.
void AddColumns(const ColumnNumbers& more, ColumnNumbers* all);

}  // namespace graphdb::image
