// ChosenIds: the ids that a transaction has chosen for new elements. A statement that runs again
// gets the same ids, so that its results can equal those that its client has seen.
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/txn/client/unique_keys.h"

namespace graphdb::txn {

class ChosenIds {
 public:
  ChosenIds(TransactionView& view, UniqueKeys& keys) : view_(view), keys_(keys) {}

  // On the shard of the node's first unique key, if it has one.
  AsyncOr<ElementId> ForNode(const graph::Node& node);
  // Its record lies with the start node, so that it adds no shard to the commit.
  AsyncOr<RelationshipId> ForRelationship(ElementId start);
  // kAborted if a client had named one of the ids. The transaction has then mistaken one element
  // for the other, so a violated constraint means nothing.
  Task<absl::Status> CheckUnused();

  void SetSavepoint() { savepoint_ = {nodes_.used, relationships_.used, chosen_keys_.size()}; }
  void UndoStep();
  // `earlier` must never commit if this transaction does.
  void ReuseThoseOf(const ChosenIds& earlier);

 private:
  // The first ids of one kind, in the order of their use.
  struct Drawn {
    // The next id of an earlier run, or 0 if a new one has to be drawn and passed to Add.
    uint64_t Reuse() { return used < ids.size() ? ids[used++] : 0; }
    void Add(uint64_t id);

    std::vector<uint64_t> ids;
    size_t used = 0;
  };
  struct Savepoint {
    size_t nodes = 0;
    size_t relationships = 0;
    size_t chosen_keys = 0;
  };

  // Requires the schema.
  AsyncOr<uint64_t> DrawNodeId(const graph::Node& node);
  // False if the transaction has written the key, because a client has named that id.
  bool Take(std::string key);

  TransactionView& view_;
  UniqueKeys& keys_;
  Drawn nodes_;
  Drawn relationships_;
  std::vector<std::string> chosen_keys_;
  Savepoint savepoint_;
};

}  // namespace graphdb::txn
