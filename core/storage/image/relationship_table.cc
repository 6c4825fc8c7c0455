#include "core/storage/image/relationship_table.h"

#include <algorithm>
#include <utility>

#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageTypes{"image-types", kTypesMax};

}  // namespace

void Adjacency::AddSet(SetNumber set) {
  if (std::ranges::find(sets, set) == sets.end()) sets.push_back(set);
}

std::optional<TypeNumber> RelationshipTable::FindType(absl::string_view name) const {
  const auto known = names_->find(name);
  return known == names_->end() ? std::nullopt : std::optional(known->second);
}

Number RelationshipTable::Find(TypeNumber type, Number start, Number end, RelationshipId id) const {
  const Neighbors list = types_[type]->sides[kStart].Of(start);
  const auto [first, last] = std::equal_range(list.nodes, list.nodes + list.size, end);
  for (const Number* at = first; at != last; ++at) {
    if (IdOf(list.relationships[at - list.nodes]) == id) return list.relationships[at - list.nodes];
  }
  return kNoNumber;
}

void RelationshipTable::AddTables(std::vector<const BlockTable*>* tables) const {
  tables->push_back(&blocks_);
  for (const auto& one : types_) {
    for (const Adjacency& side : one->sides) tables->push_back(&side.blocks);
  }
}

void RelationshipTable::EditTables(TableTest wanted, std::vector<BlockTable*>* tables) {
  if (wanted(blocks_)) tables->push_back(&blocks_);
  for (auto& one : types_) {
    for (const Side side : {kStart, kEnd}) {
      if (wanted(one->sides[side].blocks)) tables->push_back(&Unshare(one).sides[side].blocks);
    }
  }
}

absl::StatusOr<TypeNumber> RelationshipTable::TypeFor(absl::string_view name) {
  if (const std::optional<TypeNumber> known = FindType(name)) return *known;
  if (types_.size() == kImageTypes()) {
    return absl::ResourceExhaustedError(
        "the graph has more relationship types than read_cache.types_max");
  }
  RelationshipType added;
  added.name = std::string(name);
  for (Adjacency& side : added.sides) side.block_bits = block_bits_;
  const auto number = static_cast<TypeNumber>(types_.size());
  types_.push_back(std::make_shared<RelationshipType>(std::move(added)));
  Unshare(names_).emplace(name, number);
  return number;
}

absl::StatusOr<Number> RelationshipTable::Add(TypeNumber type, Number start, Number end,
                                              RelationshipId id) {
  const RelationshipBlock* const last = blocks_.Find(types_[type]->last_block);
  if (last == nullptr || last->ids.size() == block_rows()) {
    if (blocks_.size() == kNoNumber >> block_bits_) {
      return absl::ResourceExhaustedError("the graph has too many relationships");
    }
    Unshare(types_[type]).last_block = blocks_.size();
    blocks_.Put(blocks_.size(), RelationshipBlock{type, {}, {}});
  }
  if (start == end) Unshare(types_[type]).has_loops = true;
  const size_t place = types_[type]->last_block;
  GRAPHDB_ASSIGN_OR_RETURN(RelationshipBlock* const block, blocks_.Edit(place));
  const auto number = static_cast<Number>(place << block_bits_ | block->ids.size());
  block->ids.Append(id.value(), block_rows());
  block->nodes[kStart].Append(start, block_rows());
  block->nodes[kEnd].Append(end, block_rows());
  ++live_;
  ++numbered_;
  return number;
}

void RelationshipTable::NoteSet(Number node, SetNumber set) {
  for (std::shared_ptr<const RelationshipType>& one : types_) {
    for (const Side side : {kStart, kEnd}) {
      if (one->sides[side].Of(node).size > 0) Unshare(one).sides[side].AddSet(set);
    }
  }
}

void RelationshipTable::UseColumns(TypeNumber type, const ColumnNumbers& columns) {
  const ColumnNumbers& known = types_[type]->columns;
  if (std::includes(known.begin(), known.end(), columns.begin(), columns.end())) return;
  AddColumns(columns, &Unshare(types_[type]).columns);
}

}  // namespace graphdb::image
