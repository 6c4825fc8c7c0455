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

}  // namespace

void AddColumns(const ColumnNumbers& more, ColumnNumbers* all) {
  ColumnNumbers both;
  std::set_union(more.begin(), more.end(), all->begin(), all->end(), std::back_inserter(both));
  *all = std::move(both);
}

NodeTable::NodeTable(int block_bits) : block_bits_(block_bits) {
  sets_.push_back(std::make_shared<LabelSet>());  // kDeleted
  index_.Put(0, std::vector<Number>(block_rows(), kNoNumber));
}

size_t NodeTable::SlotOf(ElementId id) const {
  const size_t mask = index_.size() * block_rows() - 1;
  for (size_t slot = storage::MixId(id.value()) & mask;; slot = (slot + 1) & mask) {
    const Number node = index_[slot >> block_bits_][RowOf(slot)];
    if (node == kNoNumber || IdOf(node) == id) return slot;
  }
}

Number NodeTable::Find(ElementId id) const {
  const size_t slot = SlotOf(id);
  return index_[slot >> block_bits_][RowOf(slot)];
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

size_t NodeTable::bytes() const {
  return block_rows() *
         (blocks_.size() * (sizeof(uint64_t) + sizeof(SetNumber)) + index_.size() * sizeof(Number));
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
  if (2 * (numbered_ + 1) > index_.size() * block_rows()) GrowIndex();
  NodeBlock& block = blocks_.Edit(labels.last_block);
  const auto node = static_cast<Number>(labels.last_block << block_bits_ | block.ids.size());
  block.uniform = block.uniform && (block.sets.empty() || block.sets[0] == set);
  block.ids.reserve(block_rows());
  block.sets.reserve(block_rows());
  block.ids.push_back(id.value());
  block.sets.push_back(set);
  ++labels.nodes;
  ++numbered_;
  Index(id, node);
  return node;
}

void NodeTable::Index(ElementId id, Number node) {
  const size_t slot = SlotOf(id);
  index_.Edit(slot >> block_bits_)[RowOf(slot)] = node;
}

void NodeTable::GrowIndex() {
  const size_t pages = 2 * index_.size();
  for (size_t i = 0; i < pages; ++i) index_.Put(i, std::vector<Number>(block_rows(), kNoNumber));
  for (size_t i = 0; i < blocks_.size(); ++i) {
    for (size_t row = 0; row < blocks_[i].ids.size(); ++row) {
      Index(ElementId(blocks_[i].ids[row]), static_cast<Number>(i << block_bits_ | row));
    }
  }
}

void NodeTable::Move(Number node, SetNumber set) {
  NodeBlock& block = blocks_.Edit(node >> block_bits_);
  --Unshare(sets_[block.sets[RowOf(node)]]).nodes;
  ++Unshare(sets_[set]).nodes;
  block.sets[RowOf(node)] = set;
  // A scan skips a block whole once all its nodes have been deleted.
  const auto is_same = [set](SetNumber other) { return other == set; };
  block.uniform =
      is_same(block.sets.back()) && std::all_of(block.sets.begin(), block.sets.end(), is_same);
}

void NodeTable::UseColumns(SetNumber set, const ColumnNumbers& columns) {
  const ColumnNumbers& known = sets_[set]->columns;
  if (std::includes(known.begin(), known.end(), columns.begin(), columns.end())) return;
  AddColumns(columns, &Unshare(sets_[set]).columns);
}

}  // namespace graphdb::image
