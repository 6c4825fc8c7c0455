// RelationshipTable: the relationships of an image, by number and as packed adjacency lists.
//
// Invariants:
//   1. A list is sorted by the number of the other node, and then by that of the relationship.
//   2. The lists have exactly the live relationships. A deleted one keeps its row.
//
// Value type whose copies share their blocks; thread-safe while it is not changed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/storage/image/blocks.h"
#include "core/storage/image/node_table.h"

namespace graphdb::image {

using TypeNumber = uint16_t;
inline constexpr size_t kTypesMax = 4096;  // read_cache.types_max

// The end of a relationship that a list belongs to.
enum Side : uint8_t { kStart, kEnd };
inline Side OtherSide(Side side) { return side == kStart ? kEnd : kStart; }

// The relationships of one node, type and side.
struct Neighbors {
  const Number* nodes = nullptr;
  const Number* relationships = nullptr;
  size_t size = 0;
};

struct AdjacencyBlock {
  PagedArray<uint32_t> offsets;  // one more than the block has rows
  PagedArray<Number> nodes;
  PagedArray<Number> relationships;

  auto arrays() { return std::tie(offsets, nodes, relationships); }
  static auto summary() { return std::tie(); }
};

// The lists of all nodes for one type and side.
struct Adjacency {
  Neighbors Of(Number node) const {
    const AdjacencyBlock* const block = blocks.Find(node >> block_bits);
    if (block == nullptr) return {};
    const uint32_t* const range = &block->offsets[node & ((Number{1} << block_bits) - 1)];
    return {block->nodes.data() + range[0], block->relationships.data() + range[0],
            range[1] - range[0]};
  }

  // Has the processor load the position of the node's list.
  void Prefetch(Number node) const {
    const AdjacencyBlock* const block = blocks.Find(node >> block_bits);
    if (block != nullptr)
      __builtin_prefetch(&block->offsets[node & ((Number{1} << block_bits) - 1)]);
  }

  void AddSet(SetNumber set);
  void Transfer(Archive& archive) { archive(block_bits, blocks, sets); }

  int block_bits = 0;
  Blocks<AdjacencyBlock> blocks;
  std::vector<SetNumber> sets;  // every node with a list has one of these
};

struct RelationshipType {
  std::string name;
  std::array<Adjacency, 2> sides;
  bool has_loops = false;  // or has had
  ColumnNumbers columns;
  size_t last_block = SIZE_MAX;

  void Transfer(Archive& archive) {
    archive(name, sides[kStart], sides[kEnd], has_loops, columns, last_block);
  }
};

struct RelationshipBlock {
  TypeNumber type = 0;
  PagedArray<uint64_t> ids;
  std::array<PagedArray<Number>, 2> nodes;  // by side

  auto arrays() { return std::tie(ids, nodes[kStart], nodes[kEnd]); }
  auto summary() { return std::tie(type); }
};

class RelationshipTable {
 public:
  explicit RelationshipTable(int block_bits) : block_bits_(block_bits) {}

  std::optional<TypeNumber> FindType(absl::string_view name) const;
  size_t type_count() const { return types_.size(); }
  const RelationshipType& type(TypeNumber number) const { return *types_[number]; }
  // kNoNumber unless it is in the lists.
  Number Find(TypeNumber type, Number start, Number end, RelationshipId id) const;
  RelationshipId IdOf(Number number) const {
    return RelationshipId(BlockOf(number).ids[RowOf(number)]);
  }
  TypeNumber TypeOf(Number number) const { return BlockOf(number).type; }
  Number NodeOf(Number number, Side side) const {
    return BlockOf(number).nodes[side][RowOf(number)];
  }
  uint64_t numbered() const { return numbered_; }  // with the deleted ones
  uint64_t live() const { return live_; }

  // kResourceExhausted above kTypesMax.
  absl::StatusOr<TypeNumber> TypeFor(absl::string_view name);
  // Gives it a number. It is in no list until a Linker has entered it.
  absl::StatusOr<Number> Add(TypeNumber type, Number start, Number end, RelationshipId id);
  void CountRemoval() { --live_; }
  Adjacency& EditLists(TypeNumber type, Side side) { return Unshare(types_[type]).sides[side]; }
  // The node has moved to another label set.
  void NoteSet(Number node, SetNumber set);
  void UseColumns(TypeNumber type, const ColumnNumbers& columns);
  void ClearColumns() {
    for (auto& one : types_) Unshare(one).columns.clear();
  }

  // As in GraphImage.
  void AddTables(std::vector<const BlockTable*>* tables) const;
  void EditTables(TableTest wanted, std::vector<BlockTable*>* tables);
  void Transfer(Archive& archive) { archive(blocks_, names_, types_, numbered_, live_); }

 private:
  using TypeNames = std::map<std::string, TypeNumber, std::less<>>;

  size_t block_rows() const { return size_t{1} << block_bits_; }
  size_t RowOf(Number number) const { return number & (block_rows() - 1); }
  const RelationshipBlock& BlockOf(Number number) const { return blocks_[number >> block_bits_]; }

  int block_bits_;
  Blocks<RelationshipBlock> blocks_;
  std::shared_ptr<const TypeNames> names_ = std::make_shared<TypeNames>();
  std::vector<std::shared_ptr<const RelationshipType>> types_;
  uint64_t numbered_ = 0;
  uint64_t live_ = 0;
};

}  // namespace graphdb::image
