// What the operators that follow relationships share: Adjacency reads and caches the relationships
// of many nodes at once, and EdgeWalk visits them.
//
//   EdgeWalk walk(adjacency, nodes);
//   do {
//     while (const Edge* edge = walk.Next()) Visit(nodes[walk.index()], *edge);
//   } while (*co_await walk.Fill());
//
// Invariants:
//   1. An Adjacency holds about twice ExecutionContext::buffer_bytes. A longer list is read page
//      by page and is not kept.
//   2. The graph does not change while an Adjacency is in use, because writing clauses are eager.
//
// One thread at a time.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/lookup_map.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/runtime/execution.h"
#include "core/env/task.h"

namespace graphdb::cypher {

// A relationship as seen from one of its nodes.
struct Edge {
  RelationshipId id;
  ElementId other;
  RelationshipRef record;  // null below Use::kShape; from an image, below Use::kFull
  image::Number number = image::kNoNumber;
};
using EdgeList = std::shared_ptr<std::vector<Edge>>;

class Adjacency {
 public:
  Adjacency(ExecutionContext& context, graph::Direction direction,
            const std::vector<std::string>& types, Use use);

  // A read ends after so many relationships, and leaves the lists incomplete.
  void ReadAtMost(uint64_t relationships);

 private:
  friend class EdgeWalk;
  using Cursor = std::shared_ptr<txn::ExpandCursor>;
  struct Block;

  // Caches the lists of from[first] and of the following nodes that fit. If the first list is too
  // long, it returns only its beginning and sets `rest`.
  txn::AsyncOr<EdgeList> Load(const std::vector<ElementId>& from, size_t first, Cursor* rest);
  // The next page of a long list. It resets `rest` after the last one.
  txn::AsyncOr<EdgeList> ReadOn(ElementId id, Cursor* rest);
  // Whether to ask for so many pairs instead of reading the whole lists of their first nodes.
  bool PrefersPairs(size_t pairs) const;
  // Reads the relationships between the pairs from `first` on, as far as one call takes them.
  txn::AsyncOr<bool> LoadPairs(const std::vector<ElementId>& from, const std::vector<ElementId>& to,
                               size_t first);
  // Both return null if there are too many relationships.
  txn::AsyncOr<std::shared_ptr<Block>> ReadPairs(const std::vector<ElementId>& starts,
                                                 const std::vector<ElementId>& ends);
  txn::AsyncOr<std::shared_ptr<Block>> ReadShortSide(const std::vector<ElementId>& starts,
                                                     const std::vector<ElementId>& ends);
  const EdgeList* FindPair(ElementId from, ElementId to) const;
  std::vector<ElementId> Missing(const std::vector<ElementId>& from, size_t first) const;
  // One call. False if the lists of several nodes do not fit into the buffer.
  txn::AsyncOr<bool> Read(const std::vector<ElementId>& ids, Cursor cursor, Block& block);
  txn::ExpandSpec SpecOf(const std::vector<ElementId>& ids, Cursor cursor) const;
  txn::AsyncOr<bool> ReadShards(txn::ExpandSpec spec, Block& block);
  // The same from the image. Only the list of a single node is read in pages.
  absl::StatusOr<bool> ReadImage(const std::vector<ElementId>& ids, txn::ExpandCursor& cursor,
                                 Block& block, size_t* total);

  ExecutionContext& context_;
  const graph::Direction direction_;
  const std::vector<std::string>& types_;
  const Use use_;
  size_t enough_ = SIZE_MAX;
  size_t window_;        // nodes in one read
  bool sorted_ = false;  // the lists are kept in the order of Edge::other
  LookupMap<ElementId, EdgeList> cache_;
  size_t cached_bytes_ = 0;
  LookupMap<ElementId, bool> streamed_;
  // It asks for at most this many pairs before it reads whole lists.
  size_t pairs_left_ = 0;
  LookupMap<std::pair<ElementId, ElementId>, EdgeList> pairs_;  // of the last call
};

class EdgeWalk {
 public:
  // Visiting one relationship counts as `weight` rows of work.
  EdgeWalk(Adjacency& adjacency, std::vector<ElementId> from, size_t weight = 1)
      : adjacency_(adjacency), from_(std::move(from)), weight_(weight) {}

  // Visits only the relationships of from[i] that lead to to[i]. Either every walk of an Adjacency
  // calls this before it begins, or none does.
  void EndAt(std::vector<ElementId> to);

  // Valid until the next call. Null: Fill is due.
  const Edge* Next() {
    if (paused() || (edge_ == end_ && !NextList())) return nullptr;
    work_ += weight_;
    return edge_++;
  }
  size_t index() const { return next_ - 1; }  // in `from`, of the last edge
  // Next has stopped only so that the statement can yield.
  bool paused() const { return work_ >= kWorkPerPause(); }
  // Yields if that is due, and reads what is missing. False at the end of the walk.
  txn::AsyncOr<bool> Fill();

 private:
  static constexpr Threshold kWorkPerPause{"hop-pause-work", 1024};

  bool NextList();
  void Enter(EdgeList list);

  Adjacency& adjacency_;
  const std::vector<ElementId> from_;
  std::vector<ElementId> to_;
  const size_t weight_;
  size_t next_ = 0;
  size_t work_ = 0;
  EdgeList list_;
  const Edge* edge_ = nullptr;
  const Edge* end_ = nullptr;
  Adjacency::Cursor rest_;
};

// What a slot holds of a relationship.
inline Datum ValueOf(ExecutionContext& context, const Edge& edge, Use use) {
  if (use == Use::kNone) return Datum();
  if (use == Use::kIdentity) return Datum::Integer(static_cast<int64_t>(edge.id.value()));
  if (edge.record != nullptr) return Datum::Relationship(edge.record);
  return Datum::Relationship(
      context.Adopt(context.image()->RelationshipAt(edge.number, /*with_properties=*/false)));
}

graph::Direction Opposite(graph::Direction direction);
// TypeError unless it is a node or null.
absl::Status CheckNodeOrNull(const Datum& value);
// The numbers in the image; kNoNumber for a value that is no node of it.
std::vector<image::Number> NodesOf(const Column& column, size_t rows,
                                   const image::GraphImage& image);
// The same, but with the error of CheckNodeOrNull.
absl::StatusOr<std::vector<image::Number>> StartNodesOf(const Columns& rows, int slot,
                                                        const image::GraphImage& image);
// Is the relationship in one of these slots, alone or in a list?
bool UsedBefore(const Datum* row, const std::vector<int>& slots, RelationshipId id);
// "-[:A|B]->" for EXPLAIN.
std::string DescribeHop(graph::Direction direction, const std::vector<std::string>& types);

}  // namespace graphdb::cypher
