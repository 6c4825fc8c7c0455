#include "core/cypher/operators/hops.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/hop_visits.h"
#include "core/cypher/operators/image_hop.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kBatchesPerRead = 4;
constexpr size_t kWindowDivisor = 8;
constexpr size_t kListBytes = 64;
constexpr size_t kChargeStepBytes = 16u << 10;
// Above it, a LIMIT is served by reading page by page.
constexpr Threshold kReadAtOnceMax{"hop-read-at-once", 16'384};
// A join with more pairs is cheaper by whole lists, which it uses many times.
constexpr Threshold kPairsMax{"hop-pairs", 200'000};
constexpr size_t kFewPairs = 16;
constexpr size_t kShortListEdges = 64;

bool ByOther(const Edge& a, const Edge& b) { return a.other < b.other; }

}  // namespace

graph::Direction Opposite(graph::Direction direction) {
  if (direction == graph::Direction::kBoth) return direction;
  return direction == graph::Direction::kOutgoing ? graph::Direction::kIncoming
                                                  : graph::Direction::kOutgoing;
}

std::vector<image::Number> NodesOf(const Column& column, size_t rows,
                                   const image::GraphImage& image) {
  std::vector<image::Number> nodes(rows, image::kNoNumber);
  if (column.type == Column::Type::kNode) {
    for (size_t row = 0; row < rows; ++row) nodes[row] = column.Number(row);
    for (size_t row = 0; row < column.nulls.size(); ++row) {
      if (column.nulls[row] != 0) nodes[row] = image::kNoNumber;
    }
  }
  for (size_t row = 0; row < column.datums.size(); ++row) {
    if (column.datums[row].is_node()) nodes[row] = NumberOf(*column.datums[row].node(), image);
  }
  return nodes;
}

absl::StatusOr<std::vector<image::Number>> StartNodesOf(const Columns& rows, int slot,
                                                        const image::GraphImage& image) {
  const Column& from = rows[slot];
  for (size_t row = 0; from.type != Column::Type::kNode && row < rows.rows; ++row) {
    GRAPHDB_RETURN_IF_ERROR(CheckNodeOrNull(from.At(row)));
  }
  return NodesOf(from, rows.rows, image);
}

// The lists of one read. They stay in memory while any of them is cached or being visited.
struct Adjacency::Block {
  Block(ExecutionContext& context, size_t nodes) : lists(nodes), charge(context) {}

  static EdgeList Share(const std::shared_ptr<Block>& block, size_t i, bool sorted) {
    std::vector<Edge>& list = block->lists[i];
    if (sorted) std::stable_sort(list.begin(), list.end(), ByOther);
    return EdgeList(block, &list);
  }

  std::vector<std::vector<Edge>> lists;
  MemoryCharge charge;
};

Adjacency::Adjacency(ExecutionContext& context, graph::Direction direction,
                     const std::vector<std::string>& types, Use use)
    : context_(context),
      direction_(direction),
      types_(types),
      use_(use),
      window_(kBatchesPerRead * context.limits().batch_rows),
      pairs_left_(context.image() == nullptr ? kPairsMax() : 0) {}

void Adjacency::ReadAtMost(uint64_t relationships) {
  if (relationships <= kReadAtOnceMax()) enough_ = relationships;
}

std::vector<ElementId> Adjacency::Missing(const std::vector<ElementId>& from, size_t first) const {
  std::vector<ElementId> ids;
  LookupMap<ElementId, bool> taken;
  for (size_t i = first; i < from.size() && ids.size() < window_; ++i) {
    if (cache_.Contains(from[i])) continue;
    // A node that is known to have many relationships is read alone.
    const bool alone = streamed_.Contains(from[i]);
    if (alone && ids.empty()) return {from[i]};
    if (!alone && taken.Insert(from[i], true)) ids.push_back(from[i]);
  }
  return ids;
}

txn::AsyncOr<bool> Adjacency::Read(const std::vector<ElementId>& ids, Cursor cursor, Block& block) {
  if (context_.image() != nullptr) {
    size_t read = 0;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool fit, ReadImage(ids, *cursor, block, &read));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(read));
    co_return fit;
  }
  txn::ExpandSpec spec = SpecOf(ids, std::move(cursor));
  co_return co_await ReadShards(std::move(spec), block);
}

txn::ExpandSpec Adjacency::SpecOf(const std::vector<ElementId>& ids, Cursor cursor) const {
  txn::ExpandSpec spec;
  spec.from = ids;
  spec.direction = direction_;
  spec.types = types_;
  spec.enough = enough_;
  spec.properties = use_ == Use::kFull;
  if (enough_ == SIZE_MAX) spec.cursor = std::move(cursor);
  return spec;
}

txn::AsyncOr<bool> Adjacency::ReadShards(txn::ExpandSpec spec, Block& block) {
  const std::vector<ElementId> ids = spec.from;
  size_t total = 0;
  size_t bytes = block.charge.bytes() == 0 ? ids.size() * kListBytes : 0;  // not charged yet
  bool fits = true;
  const txn::RelationshipSink take = [&](size_t i, graph::Relationship relationship) {
    if (i >= ids.size()) return absl::InternalError("Expand: a relationship of no node");
    ++total;
    Edge& edge = block.lists[i].emplace_back();
    edge.id = relationship.id;
    edge.other = relationship.start == ids[i] ? relationship.end : relationship.start;
    bytes += sizeof(Edge);
    if (use_ >= Use::kShape) {
      edge.record = context_.Adopt(std::move(relationship));
      bytes += context_.BytesOf(edge.record);
    }
    fits = ids.size() == 1 || block.charge.bytes() + bytes <= context_.buffer_bytes();
    if (!fits) return absl::CancelledError("");
    return bytes < kChargeStepBytes ? absl::OkStatus() : block.charge.Add(std::exchange(bytes, 0));
  };
  const absl::StatusOr<bool> read = co_await context_.transaction().Expand(std::move(spec), take);
  if (fits) {
    GRAPHDB_CO_RETURN_IF_ERROR(read.status());
    GRAPHDB_CO_RETURN_IF_ERROR(block.charge.Add(bytes));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(total));
  co_return fits;
}

absl::StatusOr<bool> Adjacency::ReadImage(const std::vector<ElementId>& ids,
                                          txn::ExpandCursor& cursor, Block& block, size_t* total) {
  const image::GraphImage& image = *context_.image();
  const ImageHop hop(image, direction_, types_, {});
  HopVisits visits(context_, direction_, types_, {.properties = use_ == Use::kFull});
  const size_t page_end = cursor.given + kBatchesPerRead * context_.limits().batch_rows;
  size_t bytes = block.charge.bytes() == 0 ? ids.size() * kListBytes : 0;
  cursor.more = false;
  for (size_t i = 0; i < ids.size(); ++i) {
    const image::Number from = image.Find(ids[i]);
    if (cursor.given == 0) visits.Add(from);
    size_t before = 0;  // entries in the node's earlier lists
    for (size_t k = 0; k < hop.lists().size() && from != image::kNoNumber; ++k) {
      const image::Neighbors list = hop.lists()[k].adjacency->Of(from);
      const size_t begin = std::max(cursor.given, before) - before;
      const size_t end =
          ids.size() > 1 ? list.size : std::min(list.size, std::max(page_end, before) - before);
      cursor.more = cursor.more || end < list.size;
      before += list.size;
      if (begin < end) block.lists[i].reserve(block.lists[i].size() + end - begin);
      for (size_t at = begin; at < end; ++at, ++*total) {
        if (!hop.Admits(hop.lists()[k], from, list.nodes[at])) continue;
        Edge& edge = block.lists[i].emplace_back();
        edge.id = image.relationships.IdOf(list.relationships[at]);
        edge.other = image.nodes.IdOf(list.nodes[at]);
        bytes += sizeof(Edge);
        edge.number = list.relationships[at];
        if (use_ == Use::kFull) {
          edge.record = context_.Adopt(image.RelationshipAt(edge.number, /*with_properties=*/true));
          bytes += context_.BytesOf(edge.record);
        }
        if (ids.size() > 1 && bytes > context_.buffer_bytes()) return false;
      }
    }
  }
  cursor.given = page_end;
  GRAPHDB_RETURN_IF_ERROR(block.charge.Add(bytes));
  return true;
}

txn::AsyncOr<EdgeList> Adjacency::Load(const std::vector<ElementId>& from, size_t first,
                                       Cursor* rest) {
  if (cached_bytes_ > context_.buffer_bytes()) {
    cache_.Clear();
    cached_bytes_ = 0;
  }
  while (true) {
    const std::vector<ElementId> ids = Missing(from, first);
    const auto block = std::make_shared<Block>(context_, ids.size());
    const auto cursor = std::make_shared<txn::ExpandCursor>();
    bool fits = true;
    do {
      GRAPHDB_CO_ASSIGN_OR_RETURN(fits, co_await Read(ids, cursor, *block));
      if (ids.size() > 1 || !cursor->more) continue;
      // A long list is collected only when it is asked for a second time.
      if (streamed_.Insert(ids[0], true) || block->charge.bytes() > context_.buffer_bytes()) {
        *rest = cursor;
        co_return Block::Share(block, 0, sorted_);
      }
    } while (fits && cursor->more);
    if (!fits) {
      window_ = std::max<size_t>(1, ids.size() / kWindowDivisor);
      continue;
    }
    if (block->charge.bytes() < context_.buffer_bytes() / 4) {
      window_ = std::min(2 * window_, kBatchesPerRead * context_.limits().batch_rows);
    }
    for (size_t i = 0; i < ids.size(); ++i) cache_.Insert(ids[i], Block::Share(block, i, sorted_));
    cached_bytes_ += block->charge.bytes();
    co_return *cache_.Find(ids[0]);
  }
}

const EdgeList* Adjacency::FindPair(ElementId from, ElementId to) const {
  return pairs_.Find(std::pair(from, to));
}

// Pairs keep a transaction from conflicting with writers of the other relationships. A few are
// asked for in any case, because their first node may be a hub.
bool Adjacency::PrefersPairs(size_t pairs) const {
  return pairs_left_ > 0 && (pairs <= kFewPairs || (context_.validates_reads() && !types_.empty()));
}

txn::AsyncOr<std::shared_ptr<Adjacency::Block>> Adjacency::ReadPairs(
    const std::vector<ElementId>& starts, const std::vector<ElementId>& ends) {
  auto block = std::make_shared<Block>(context_, starts.size());
  const auto cursor = std::make_shared<txn::ExpandCursor>();
  txn::ExpandSpec spec = SpecOf(starts, cursor);
  spec.to = ends;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool fits, co_await ReadShards(spec, *block));
    if (!fits || block->charge.bytes() > context_.buffer_bytes()) co_return nullptr;
  } while (cursor->more);
  co_return block;
}

// Without a type, the relationships of a pair are not adjacent in either list. So it reads the
// lists of the first nodes if those are short, and otherwise tries the second nodes.
txn::AsyncOr<std::shared_ptr<Adjacency::Block>> Adjacency::ReadShortSide(
    const std::vector<ElementId>& starts, const std::vector<ElementId>& ends) {
  for (const bool from_ends : {false, true}) {
    auto block = std::make_shared<Block>(context_, starts.size());
    const auto cursor = std::make_shared<txn::ExpandCursor>();
    txn::ExpandSpec spec = SpecOf(from_ends ? ends : starts, cursor);
    if (from_ends) spec.direction = Opposite(direction_);
    spec.enough = std::min(kShortListEdges * starts.size(), kReadAtOnceMax());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool fits, co_await ReadShards(std::move(spec), *block));
    if (!fits || cursor->more) continue;
    for (size_t i = 0; from_ends && i < starts.size(); ++i) {
      GRAPHDB_COVER("query.read_from_far_end");
      std::erase_if(block->lists[i], [&](const Edge& edge) { return edge.other != starts[i]; });
      for (Edge& edge : block->lists[i]) edge.other = ends[i];
    }
    co_return block;
  }
  co_return nullptr;
}

txn::AsyncOr<bool> Adjacency::LoadPairs(const std::vector<ElementId>& from,
                                        const std::vector<ElementId>& to, size_t first) {
  pairs_.Clear();
  std::vector<ElementId> starts;
  std::vector<ElementId> ends;
  LookupMap<std::pair<ElementId, ElementId>, bool> taken;
  for (size_t i = first; i < from.size() && starts.size() < window_; ++i) {
    if (!taken.Insert({from[i], to[i]}, true)) continue;
    starts.push_back(from[i]);
    ends.push_back(to[i]);
  }
  auto read = types_.empty() ? ReadShortSide(starts, ends) : ReadPairs(starts, ends);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Block> block, co_await read);
  const bool fits = block != nullptr;
  pairs_left_ -= fits ? std::min(pairs_left_, starts.size()) : pairs_left_;
  for (size_t i = 0; fits && i < starts.size(); ++i) {
    pairs_.Insert({starts[i], ends[i]}, Block::Share(block, i, sorted_));
  }
  co_return fits;
}

txn::AsyncOr<EdgeList> Adjacency::ReadOn(ElementId id, Cursor* rest) {
  const std::vector<ElementId> ids(1, id);
  const auto block = std::make_shared<Block>(context_, 1);
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Read(ids, *rest, *block)).status());
  if (!(*rest)->more) rest->reset();
  co_return Block::Share(block, 0, sorted_);
}

void EdgeWalk::EndAt(std::vector<ElementId> to) {
  to_ = std::move(to);
  adjacency_.sorted_ = true;
}

void EdgeWalk::Enter(EdgeList list) {
  list_ = std::move(list);
  edge_ = list_->data();
  end_ = edge_ + list_->size();
  ++work_;
  if (to_.empty()) return;
  const Edge wanted{RelationshipId(), to_[index()], nullptr};
  std::tie(edge_, end_) = std::equal_range(edge_, end_, wanted, ByOther);
}

bool EdgeWalk::NextList() {
  while (edge_ == end_) {
    if (rest_ != nullptr || next_ == from_.size() || paused()) return false;
    const EdgeList* list = adjacency_.cache_.Find(from_[next_]);
    if (list == nullptr && !to_.empty()) list = adjacency_.FindPair(from_[next_], to_[next_]);
    if (list == nullptr) return false;
    ++next_;
    Enter(*list);
  }
  return true;
}

txn::AsyncOr<bool> EdgeWalk::Fill() {
  const bool was_paused = paused();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await adjacency_.context_.Work(std::exchange(work_, 0)));
  if (was_paused || NextList() || paused()) co_return true;
  list_.reset();
  if (rest_ == nullptr && next_ < to_.size() && adjacency_.PrefersPairs(to_.size())) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await adjacency_.LoadPairs(from_, to_, next_)).status());
    co_return true;
  }
  EdgeList list;
  if (rest_ != nullptr) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(list, co_await adjacency_.ReadOn(from_[index()], &rest_));
  } else if (next_ < from_.size()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(list, co_await adjacency_.Load(from_, next_++, &rest_));
  } else {
    co_return false;
  }
  Enter(std::move(list));
  co_return true;
}

}  // namespace graphdb::cypher
