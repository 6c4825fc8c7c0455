// Visits: what a statement reads of an image, so that its transaction can validate it (rule R3).
//
// A commit validates keys, ranges and searches, and an image has none of those. The visits become
// the keys and ranges that the same reads would have on the shards. Repeating the statement there
// would cost as much as having no cache. The gateway cannot check the visits against the journals
// itself, because a prepared transaction needs intents on what it has read.
//
// Invariant: while it is complete, the statement would have the same result on any graph that
// differs only in elements which are not listed, and which no search of the transaction finds.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

class Visits {
 public:
  // It gives up beyond `most` entries. If it `drops_repeats`, only different ones count.
  Visits(size_t most, bool drops_repeats) : most_(most), drops_repeats_(drops_repeats) {}

  bool complete() const { return complete_; }
  void GiveUp();
  // Gives up early if so many more entries would be too many.
  void Expect(size_t entries) {
    if (!drops_repeats_ && entries > most_) GiveUp();
  }

  // The node's labels or properties, or whether it exists.
  void AddNode(ElementId id) {
    if (MakeRoom()) visited_.nodes.push_back(id);
  }
  // The properties of a relationship that was found at its end node.
  void AddRelationship(graph::Relationship relationship);
  // The result is the first argument of AddList.
  size_t AddHop(graph::Direction direction, const std::vector<std::string>& types);
  // As in txn::Visited::Lists.
  void AddList(size_t hop, ElementId from, ElementId to = ElementId()) {
    if (MakeRoom()) visited_.lists[hop].ends.emplace_back(from, to);
  }

  // For a parallel task, whose visits are joined with those of the statement afterwards.
  Visits NewPart() const;
  void Join(Visits part);

  size_t MemoryBytes() const;
  // Requires complete().
  txn::Visited Take() &&;

 private:
  // For one entry. Returns false if it has given up.
  bool MakeRoom() {
    if (room_ == 0 && !CountRoom()) return false;
    --room_;
    return true;
  }
  bool CountRoom();
  size_t entries() const;
  void DropRepeats();

  size_t most_;
  bool drops_repeats_;
  bool complete_ = true;
  size_t room_ = 0;  // for entries, before they are counted again
  txn::Visited visited_;
};

}  // namespace graphdb::cypher
