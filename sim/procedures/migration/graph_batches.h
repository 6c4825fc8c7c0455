// GraphBatches: draws batches that change a graph in every way that the API has. They use a small
// set of ids, so that elements are often created, deleted and created again.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/env/random.h"
#include "proto/client.pb.h"
#include "sim/model/graph_ledger.h"

namespace graphdb::sim {

// The twins are two nodes with this label and the same value of this property.
inline constexpr char kTwinLabel[] = "Twin";
inline constexpr char kTwinProperty[] = "key";

class GraphBatches {
 public:
  // `ids` and `plain_ids` are as in GraphClientsOptions. `base` is the graph at the beginning.
  // With `twins`, many batches create or delete a twin, so a constraint on them often fails.
  // With `shared`, it avoids the ids that the database may give to the nodes of workloads.
  GraphBatches(uint32_t ids, bool plain_ids, bool twins, bool shared, const LedgerGraph& base);

  v1::BatchRequest Draw(Random& rng) const;
  uint64_t DrawNode(Random& rng) const;
  // Later batches may refer to the elements that this one created.
  void Note(const v1::BatchResult& acknowledged);
  // Every node id that was ever in use or asked for.
  std::vector<uint64_t> NodeIds() const;

 private:
  void AddOp(Random& rng, v1::BatchRequest* batch) const;
  void AddEdgeOp(Random& rng, v1::BatchRequest* batch) const;
  uint64_t ChosenId(uint64_t number) const;

  const uint32_t ids_;
  const bool plain_ids_;
  const bool twins_;
  const uint64_t first_counter_;
  std::vector<uint64_t> drawn_ids_;
  std::vector<uint64_t> edges_;
};

// Batches that together read the nodes and both of their adjacency lists.
std::vector<v1::BatchRequest> ReadsOf(const std::vector<uint64_t>& ids, size_t nodes_per_batch);

}  // namespace graphdb::sim
