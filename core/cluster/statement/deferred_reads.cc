#include "core/cluster/statement/deferred_reads.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/statement/query_error.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kMemoryPerByte = 32;  // of a plan or of decoded parameters
constexpr size_t kEmptyVisitsBytes = 8;
constexpr Threshold kNodesPerRead{"deferred-read-nodes", 1024};

Task<v1::ClientResponse> NoteVisits(txn::GraphTransaction& transaction, txn::Visited visited) {
  const absl::Status status = co_await transaction.NoteVisited(std::move(visited));
  v1::ClientResponse response;
  if (!status.ok()) response = QueryError(status, "");
  co_return response;
}

}  // namespace

void DeferredReads::Add(Read read, size_t bytes) {
  if (GRAPHDB_MUTANT("rule-R3.repeats-reads")) return;
  reads_.push_back(std::move(read));
  bytes_ += bytes;
}

void DeferredReads::AddVisits(cypher::Visits visits) {
  if (GRAPHDB_MUTANT("rule-R3.visits-before-writes")) return;
  // Even a statement without visits takes some memory.
  bytes_ += visits.MemoryBytes() / kMemoryPerByte + kEmptyVisitsBytes;
  reads_.emplace_back(
      [visited = std::move(visits).Take()](Statement&, txn::GraphTransaction& later) mutable {
        return NoteVisits(later, std::move(visited));
      });
}

Task<v1::ClientResponse> DeferredReads::MakeAll(Statement& step,
                                                txn::GraphTransaction& transaction) {
  std::vector<Read> reads = std::exchange(reads_, {});
  bytes_ = 0;
  for (Read& read : reads) {
    v1::ClientResponse response = co_await read(step, transaction);
    if (response.error().code() != 0) co_return response;
  }
  co_return v1::ClientResponse();
}

size_t DeferredReads::MemoryBytes() const { return kMemoryPerByte * bytes_; }

absl::Status ReturnedNodes::OnRow(cypher::DatumList row) {
  for (const cypher::Datum& value : row) Note(value);
  return next_.OnRow(std::move(row));
}

void ReturnedNodes::Note(const cypher::Datum& value) {
  if (!value.HoldsElements()) return;
  if (value.is_node()) {
    ids_.push_back(value.node()->node.id);
  } else if (value.is_path()) {
    for (const cypher::NodeRef& node : value.path().nodes) ids_.push_back(node->node.id);
  } else if (value.is_list()) {
    for (const cypher::Datum& item : value.list()) Note(item);
  } else if (value.is_map()) {
    for (const auto& [key, item] : value.map()) Note(item);
  }
}

Task<absl::Status> ReturnedNodes::ReadFrom(txn::GraphTransaction& transaction) {
  while (!ids_.empty()) {
    const auto first = ids_.end() - static_cast<ptrdiff_t>(std::min(ids_.size(), kNodesPerRead()));
    std::vector<ElementId> some(first, ids_.end());
    ids_.erase(first, ids_.end());
    GRAPHDB_CO_RETURN_IF_ERROR((co_await transaction.GetNodeRecords(std::move(some))).status());
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::statement
