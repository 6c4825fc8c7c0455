// GraphLedger: the graph as the acknowledged transactions made it, from the
// clients' side alone: what was asked, what was answered, in the order of commit
// timestamps. The oracle of migration: no key, codec or engine is in it. Only the
// version of an element that a transaction has left unchanged follows the RewriteLog.
//
//   ledger.Commit(Timestamp(12), batch, result);
//   auto graph = ledger.At(Timestamp(40));      // an error: the answers contradict
//   if (graph->digest() != ...)
//
// What it does not see: transactions whose outcome no client ever learned.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/graph/element.h"
#include "core/storage/digest.h"
#include "core/storage/elements.h"
#include "proto/client.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// Elements by id, each with the timestamp of its last change.
struct LedgerGraph {
  std::map<uint64_t, storage::At<graph::Node>> nodes;
  std::map<uint64_t, storage::At<graph::Relationship>> relationships;

  storage::GraphDigest Digest() const;
};

// Empty where they are equal; else the first element that differs. Its id and both of its states
// are stored in `clue`.
std::string Difference(const LedgerGraph& found, const LedgerGraph& expected, Clue* clue = nullptr);

// Compares the counts and the digest that `stats` reports with those of the graph.
MaybeViolation CompareStats(absl::string_view oracle, absl::string_view subject,
                            const v1::Stats& stats, const storage::GraphDigest& expected);

// What GetNode and Expand answered against the graph; empty: equal. The ids of the elements that
// differ are added to `clue`, and both answers are stored there.
std::string CompareReads(const v1::BatchRequest& batch, const v1::BatchResult& result,
                         const LedgerGraph& expected, Clue* clue = nullptr);

// Applies the stored versions whose timestamps `takes` accepts. It completes a ledger's graph with
// the elements of other clients, whose own oracles judge their values.
void AddVersions(const std::map<std::string, std::string>& versions,
                 absl::FunctionRef<bool(Timestamp)> takes, LedgerGraph* graph);

class GraphLedger {
 public:
  GraphLedger() = default;
  // Begins with a graph; every transaction is later.
  explicit GraphLedger(LedgerGraph base) : base_(std::move(base)) {}

  void Commit(Timestamp ts, const v1::BatchRequest& batch, const v1::BatchResult& result);
  // kDataLoss names the transaction that can't have been.
  absl::StatusOr<LedgerGraph> At(Timestamp at) const;

  bool Has(Timestamp ts) const { return transactions_.contains(ts); }
  size_t size() const { return transactions_.size(); }

 private:
  struct Transaction {
    v1::BatchRequest batch;
    v1::BatchResult result;
  };

  LedgerGraph base_;
  std::multimap<Timestamp, Transaction> transactions_;
};

}  // namespace graphdb::sim
