// TransactionView: the graph as one transaction sees it, which is the snapshot with its own writes
// on top. Searches, constraints and the commit work on its parts.
//
// Invariant: whatever its methods take from the snapshot is in the read set.
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/txn/client/read_set.h"
#include "core/txn/client/snapshot_reader.h"
#include "core/txn/client/write_buffer.h"

namespace graphdb::txn {

struct TransactionView {
  TransactionView(TransactionManager& owner, Timestamp start, bool read_only);

  ShardClient& client() const { return manager.client(); }
  const TransactionLimits& limits() const { return manager.limits(); }
  // The keys and ranges that it has touched.
  size_t items() const {
    return writes.entries().size() + reads.keys().size() + reads.ranges().size();
  }

  // The live ones among `keys`.
  AsyncOr<KeyValues> Fetch(std::vector<std::string> keys);
  // Leaves the keys that neither buffer nor cache answers for. Notes all but the buffer's as read.
  absl::Status TakeKnown(std::vector<std::string>* keys, KeyValues* found);

  // As in GraphTransaction.
  AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId> ids);
  AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids);
  AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids);
  AsyncOr<ElementPage> ScanNodes(std::string label, std::optional<std::string> cursor);

  // Frees the buffer and the read set in bounded steps.
  Task<void> Discard();

  TransactionManager& manager;
  Pacer pacer;
  SnapshotReader snapshot;
  WriteBuffer writes;
  ReadSet reads;
};

}  // namespace graphdb::txn
