#include "core/storage/image/relationship_table.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "absl/types/span.h"
#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageTypes{"image-types", kTypesMax};

// A relationship that enters or leaves the list of `node`.
struct Change {
  Number node;
  Number other;
  Number relationship;
  bool removes;

  friend bool operator<(const Change& a, const Change& b) {
    return std::tie(a.node, a.other, a.relationship) < std::tie(b.node, b.other, b.relationship);
  }
};

// The position of the first entry in [begin, end) that is not before `change`.
size_t PlaceOf(const AdjacencyBlock& block, size_t begin, size_t end, const Change& change) {
  while (begin < end) {
    const size_t middle = begin + (end - begin) / 2;
    if (std::pair(block.nodes[middle], block.relationships[middle]) <
        std::pair(change.other, change.relationship)) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin;
}

// `changes` are sorted.
AdjacencyBlock Merge(const AdjacencyBlock& old, absl::Span<const Change> changes) {
  const size_t rows = old.offsets.size() - 1;
  AdjacencyBlock merged;
  merged.offsets.resize(rows + 1);
  merged.nodes.reserve(old.nodes.size() + changes.size());
  merged.relationships.reserve(old.nodes.size() + changes.size());
  size_t copied = 0;
  const auto copy_to = [&](size_t end) {
    if (end == copied) return;
    merged.nodes.insert(merged.nodes.end(), old.nodes.data() + copied, old.nodes.data() + end);
    merged.relationships.insert(merged.relationships.end(), old.relationships.data() + copied,
                                old.relationships.data() + end);
    copied = end;
  };
  for (const Change& change : changes) {
    const size_t row = change.node & (rows - 1);
    copy_to(PlaceOf(old, old.offsets[row], old.offsets[row + 1], change));
    if (change.removes) {
      ++copied;
      --merged.offsets[row + 1];  // wraps around; the sums below do not
      continue;
    }
    merged.nodes.push_back(change.other);
    merged.relationships.push_back(change.relationship);
    ++merged.offsets[row + 1];
  }
  copy_to(old.nodes.size());
  std::partial_sum(merged.offsets.begin(), merged.offsets.end(), merged.offsets.begin());
  for (size_t row = 0; row <= rows; ++row) merged.offsets[row] += old.offsets[row];
  return merged;
}

void AddSet(SetNumber set, std::vector<SetNumber>* sets) {
  if (std::find(sets->begin(), sets->end(), set) == sets->end()) sets->push_back(set);
}

}  // namespace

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

size_t RelationshipTable::bytes() const {
  size_t total = blocks_.size() * block_rows() * (sizeof(uint64_t) + 2 * sizeof(Number));
  for (const auto& one : types_) {
    for (const Adjacency& side : one->sides) total += side.block_bytes + side.blocks.table_bytes();
  }
  return total;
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
  RelationshipBlock& block = blocks_.Edit(place);
  const auto number = static_cast<Number>(place << block_bits_ | block.ids.size());
  block.ids.reserve(block_rows());
  for (std::vector<Number>& side : block.nodes) side.reserve(block_rows());
  block.ids.push_back(id.value());
  block.nodes[kStart].push_back(start);
  block.nodes[kEnd].push_back(end);
  ++numbered_;
  return number;
}

void RelationshipTable::Link(TypeNumber type, Side side, const std::vector<Number>& added,
                             const std::vector<Number>& removed, const NodeTable& nodes) {
  if (side == kStart) live_ += added.size() - removed.size();
  // A counting sort by block comes first, so that each block is sorted within the CPU's cache.
  std::vector<size_t> begins(nodes.blocks().size() + 1);
  for (const std::vector<Number>* numbers : {&added, &removed}) {
    for (const Number number : *numbers) ++begins[NodeOf(number, side) >> block_bits_];
  }
  std::partial_sum(begins.begin(), begins.end(), begins.begin());
  std::vector<Change> changes(begins.back());
  for (const std::vector<Number>* numbers : {&added, &removed}) {
    for (const Number number : *numbers) {
      const Number node = NodeOf(number, side);
      changes[--begins[node >> block_bits_]] = {node, NodeOf(number, OtherSide(side)), number,
                                                numbers == &removed};
    }
  }
  Adjacency& lists = Unshare(types_[type]).sides[side];
  const AdjacencyBlock empty{std::vector<uint32_t>(block_rows() + 1), {}, {}};
  for (size_t place = 0; place + 1 < begins.size(); ++place) {
    const absl::Span<Change> own(changes.data() + begins[place], begins[place + 1] - begins[place]);
    if (own.empty()) continue;
    std::sort(own.begin(), own.end());
    for (const Change& change : own) {
      if (!change.removes) AddSet(nodes.SetOf(change.node), &lists.sets);
    }
    const AdjacencyBlock* const old = lists.blocks.Find(place);
    if (old != nullptr) lists.block_bytes -= old->bytes();
    lists.block_bytes += lists.blocks.Put(place, Merge(old != nullptr ? *old : empty, own)).bytes();
  }
}

void RelationshipTable::NoteSet(Number node, SetNumber set) {
  for (std::shared_ptr<const RelationshipType>& one : types_) {
    for (const Side side : {kStart, kEnd}) {
      if (one->sides[side].Of(node).size > 0) AddSet(set, &Unshare(one).sides[side].sets);
    }
  }
}

void RelationshipTable::UseColumns(TypeNumber type, const ColumnNumbers& columns) {
  const ColumnNumbers& known = types_[type]->columns;
  if (std::includes(known.begin(), known.end(), columns.begin(), columns.end())) return;
  AddColumns(columns, &Unshare(types_[type]).columns);
}

}  // namespace graphdb::image
