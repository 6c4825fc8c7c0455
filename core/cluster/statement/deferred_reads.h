// DeferredReads: the statements of an open transaction that have read an image instead of the
// shards (rule R3).
//
// Most such transactions never write, and then nothing needs to be validated. Before the first step
// that may write, the transaction learns what each statement has visited. One whose visits are not
// known is repeated on the shards, which records what it depends on.
//
// Deterministic thread only, except where noted.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/base/threshold.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/cypher/api/visits.h"
#include "core/txn/client/graph_transaction.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// txn.deferred_bytes_max: of the texts and encoded parameters of one transaction's statements.
// Visits count with a thirty-second of their memory.
inline constexpr Threshold kDeferredBytesMax{"deferred-bytes", 64u << 10};

class DeferredReads {
 public:
  // Repeats one statement as a part of the given step. The response has at most an error.
  using Read = absl::AnyInvocable<Task<v1::ClientResponse>(Statement&, txn::GraphTransaction&)>;

  bool HasRoomFor(size_t bytes) const { return bytes_ + bytes <= kDeferredBytesMax(); }
  void Add(Read read, size_t bytes);
  void AddVisits(cypher::Visits visits);
  Task<v1::ClientResponse> MakeAll(Statement& step, txn::GraphTransaction& transaction);
  size_t MemoryBytes() const;

 private:
  std::vector<Read> reads_;
  size_t bytes_ = 0;
};

// Passes rows on, and lists the nodes in them. Among equal sort keys, a LIMIT may keep other rows
// on the shards than on an image, so the repetition need not read these nodes.
//
// Called on the statement's own thread.
class ReturnedNodes final : public cypher::RowSink {
 public:
  explicit ReturnedNodes(cypher::RowSink& next) : next_(next) {}

  absl::Status OnRow(cypher::DatumList row) override;
  bool accounts_for_rows() const override { return next_.accounts_for_rows(); }
  Task<absl::Status> ReadFrom(txn::GraphTransaction& transaction);

 private:
  void Note(const cypher::Datum& value);

  cypher::RowSink& next_;
  std::vector<ElementId> ids_;
};

}  // namespace graphdb::cluster::statement
