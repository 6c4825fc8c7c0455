#include "core/storage/image/node_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/storage/slots.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageLabelSets{"image-label-sets", kLabelSetsMax};

// It begins with the slot. The rest of a mixed id is often a counter, so it is mixed again.
uint64_t IndexHash(ElementId id) {
  const uint64_t mixed = storage::MixId(id.value());
  return (mixed & ~storage::kCounterMax) | (storage::MixId(mixed) & storage::kCounterMax);
}

void EnterByHash(uint64_t hash, Number node, PagedArray<Number>* table) {
  const size_t mask = table->size() - 1;
  while ((*table)[hash & mask] != kNoNumber) ++hash;
  table->Set(hash & mask, node);
}

}  // namespace

void AddColumns(const ColumnNumbers& more, ColumnNumbers* all) {
  ColumnNumbers both;
  std::set_union(more.begin(), more.end(), all->begin(), all->end(), std::back_inserter(both));
  *all = std::move(both);
}

NodeTable::NodeTable(int block_bits) : block_bits_(block_bits) {
  sets_.push_back(std::make_shared<LabelSet>());  // kDeleted
}

size_t NodeTable::PartOf(uint64_t hash) const {
  return hash >> (64 - std::min(block_bits_ + 1, storage::kSlotBits));
}

Number NodeTable::Find(ElementId id) const {
  uint64_t hash = IndexHash(id);
  const IndexPart* const part = index_.Find(PartOf(hash));
  if (part == nullptr) return kNoNumber;
  for (const size_t mask = part->nodes.size() - 1;; ++hash) {
    const Number node = part->nodes[hash & mask];
    if (node == kNoNumber || IdOf(node) == id) return node;
  }
}

std::vector<uint8_t> NodeTable::SetsWith(const std::vector<std::string>& labels) const {
  std::vector<uint8_t> passes(sets_.size());
  for (size_t number = kDeleted + 1; number < sets_.size(); ++number) {
    const std::vector<std::string>& own = sets_[number]->labels;
    passes[number] = std::all_of(labels.begin(), labels.end(), [&own](const std::string& label) {
      return std::binary_search(own.begin(), own.end(), label);
    });
  }
  return passes;
}

void NodeTable::AddTables(std::vector<const BlockTable*>* tables) const {
  tables->insert(tables->end(), {&blocks_, &index_});
}

void NodeTable::EditTables(TableTest wanted, std::vector<BlockTable*>* tables) {
  if (wanted(index_)) tables->push_back(&index_);
  if (wanted(blocks_)) tables->push_back(&blocks_);
}

absl::StatusOr<SetNumber> NodeTable::SetFor(absl::string_view encoded) {
  if (const auto known = names_->find(encoded); known != names_->end()) return known->second;
  if (sets_.size() > kImageLabelSets()) {
    return absl::ResourceExhaustedError(
        "the nodes have more combinations of labels than read_cache.label_sets_max");
  }
  LabelSet added;
  ByteReader in(encoded);
  GRAPHDB_ASSIGN_OR_RETURN(added.labels, graph::DecodeLabels(&in));
  const auto number = static_cast<SetNumber>(sets_.size());
  sets_.push_back(std::make_shared<LabelSet>(std::move(added)));
  Unshare(names_).emplace(encoded, number);
  return number;
}

absl::StatusOr<Number> NodeTable::Add(ElementId id, SetNumber set) {
  LabelSet& labels = Unshare(sets_[set]);
  const NodeBlock* const last = blocks_.Find(labels.last_block);
  if (last == nullptr || last->ids.size() == block_rows()) {
    if (blocks_.size() == kNoNumber >> block_bits_) {
      return absl::ResourceExhaustedError("the graph has too many nodes");
    }
    labels.last_block = blocks_.size();
    blocks_.Put(labels.last_block, NodeBlock());
  }
  GRAPHDB_ASSIGN_OR_RETURN(NodeBlock* const block, blocks_.Edit(labels.last_block));
  const auto node = static_cast<Number>(labels.last_block << block_bits_ | block->ids.size());
  block->uniform = block->uniform && (block->sets.empty() || block->sets[0] == set);
  block->ids.Append(id.value(), block_rows());
  block->sets.Append(set, block_rows());
  ++labels.nodes;
  ++numbered_;
  GRAPHDB_RETURN_IF_ERROR(Index(id, node));
  return node;
}

absl::Status NodeTable::Index(ElementId id, Number node) {
  const uint64_t hash = IndexHash(id);
  const size_t place = PartOf(hash);
  if (index_.Find(place) == nullptr) index_.Put(place, {});
  GRAPHDB_ASSIGN_OR_RETURN(IndexPart* const edited, index_.Edit(place));
  IndexPart& part = *edited;
  if (2 * ++part.used > part.nodes.size()) {
    PagedArray<Number> larger(std::max<size_t>(2 * part.nodes.size(), 2), kNoNumber);
    for (const Number old : part.nodes) {
      if (old != kNoNumber) EnterByHash(IndexHash(IdOf(old)), old, &larger);
    }
    part.nodes = std::move(larger);
  }
  EnterByHash(hash, node, &part.nodes);
  return absl::OkStatus();
}

absl::Status NodeTable::Move(Number node, SetNumber set) {
  GRAPHDB_ASSIGN_OR_RETURN(NodeBlock* const edited, blocks_.Edit(node >> block_bits_));
  NodeBlock& block = *edited;
  --Unshare(sets_[block.sets[RowOf(node)]]).nodes;
  ++Unshare(sets_[set]).nodes;
  block.sets.Set(RowOf(node), set);
  // A scan skips a block whole once all its nodes have been deleted.
  const auto is_same = [set](SetNumber other) { return other == set; };
  block.uniform = is_same(block.sets[block.sets.size() - 1]) &&
                  std::all_of(block.sets.begin(), block.sets.end(), is_same);
  return absl::OkStatus();
}

void NodeTable::UseColumns(SetNumber set, const ColumnNumbers& columns) {
  const ColumnNumbers& known = sets_[set]->columns;
  if (std::includes(known.begin(), known.end(), columns.begin(), columns.end())) return;
  AddColumns(columns, &Unshare(sets_[set]).columns);
}

}  // namespace graphdb::image
