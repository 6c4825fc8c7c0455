#include "sim/procedures/migration/graph_batches.h"

#include <set>
#include <string>

#include "core/graph/proto_convert.h"
#include "core/graph/random_element.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kOpsMax = 3;
constexpr uint64_t kUnusedCounter = 800'000'000;

v1::MapValue RandomProperties(Random& rng) {
  v1::MapValue out;
  graph::ToProto(graph::RandomNode(&rng, ElementId(1)).properties, &out);
  return out;
}

}  // namespace

GraphBatches::GraphBatches(uint32_t ids, bool plain_ids, bool twins, bool shared,
                           const LedgerGraph& base)
    : ids_(ids),
      plain_ids_(plain_ids && !shared),
      twins_(twins),
      first_counter_(shared ? kUnusedCounter : 1) {
  for (const auto& [id, node] : base.nodes) drawn_ids_.push_back(id);
  for (const auto& [id, r] : base.relationships) edges_.push_back(id);
}

void GraphBatches::Note(const v1::BatchResult& acknowledged) {
  for (const v1::ElementResult& result : acknowledged.results()) {
    if (result.has_node()) drawn_ids_.push_back(result.node().id());
    if (result.has_edge()) edges_.push_back(result.edge().id());
  }
}

// Some ids are placed ones, far above the plain.
uint64_t GraphBatches::ChosenId(uint64_t number) const {
  if (plain_ids_ && number % 3 != 2) return number + 1;
  uint64_t counter = number + first_counter_;
  return storage::NextPlacedId(Slot(static_cast<uint16_t>(number * 997 % kSlotCount)), &counter);
}

uint64_t GraphBatches::DrawNode(Random& rng) const {
  if (!drawn_ids_.empty() && rng.Chance(2, 3)) return drawn_ids_[rng.Below(drawn_ids_.size())];
  return ChosenId(rng.Below(ids_));
}

v1::BatchRequest GraphBatches::Draw(Random& rng) const {
  v1::BatchRequest batch;
  if (twins_ && rng.Chance(1, 2)) {
    const uint64_t id = ChosenId(3 * (ids_ + rng.Below(2)) + 2);
    if (rng.Chance(1, 2)) {
      AddCreateNode(&batch, id, kTwinLabel, kTwinProperty, 1);
    } else {
      AddDeleteNode(&batch, id, /*detach=*/true);
    }
    return batch;
  }
  if (rng.Chance(1, 6)) {
    batch.add_ops()->mutable_create_node();
    return batch;
  }
  const uint64_t count = 1 + rng.Below(kOpsMax);
  for (uint64_t i = 0; i < count; ++i) {
    if (rng.Chance(1, 2)) {
      AddOp(rng, &batch);
    } else {
      AddEdgeOp(rng, &batch);
    }
  }
  return batch;
}

void GraphBatches::AddOp(Random& rng, v1::BatchRequest* batch) const {
  v1::ElementOp* op = batch->add_ops();
  const uint64_t dice = rng.Below(10);
  if (dice < 4) {
    v1::CreateNode* create = op->mutable_create_node();
    // A part of the ids is the cluster's choice.
    if (rng.Chance(2, 3)) create->set_id(ChosenId(rng.Below(ids_)));
    const graph::Node node = graph::RandomNode(&rng, ElementId(1));
    for (const std::string& label : node.labels) create->add_labels(label);
    graph::ToProto(node.properties, create->mutable_properties());
  } else if (dice < 8) {
    v1::UpdateElement* update = op->mutable_update_node();
    update->set_id(DrawNode(rng));
    *update->mutable_set() = RandomProperties(rng);
    if (rng.Chance(1, 3)) update->add_add_labels("Seen");
    if (rng.Chance(1, 3)) update->add_remove_labels("Person");
  } else {
    v1::DeleteNode* del = op->mutable_delete_node();
    del->set_id(DrawNode(rng));
    del->set_detach(rng.Chance(2, 3));
  }
}

void GraphBatches::AddEdgeOp(Random& rng, v1::BatchRequest* batch) const {
  v1::ElementOp* op = batch->add_ops();
  const uint64_t dice = rng.Below(10);
  if (edges_.empty() || dice < 6) {
    v1::CreateEdge* create = op->mutable_create_edge();
    create->set_type(rng.Chance(1, 2) ? "KNOWS" : "\xc3\xa9t\xc3\xa9");
    create->mutable_start()->set_id(DrawNode(rng));
    create->mutable_end()->set_id(DrawNode(rng));
    *create->mutable_properties() = RandomProperties(rng);
  } else if (dice < 8) {
    v1::UpdateElement* update = op->mutable_update_edge();
    update->set_id(edges_[rng.Below(edges_.size())]);
    *update->mutable_set() = RandomProperties(rng);
  } else {
    op->mutable_delete_edge()->set_id(edges_[rng.Below(edges_.size())]);
  }
}

std::vector<uint64_t> GraphBatches::NodeIds() const {
  std::set<uint64_t> ids(drawn_ids_.begin(), drawn_ids_.end());
  for (uint64_t i = 0; i < ids_; ++i) ids.insert(ChosenId(i));
  return std::vector<uint64_t>(ids.begin(), ids.end());
}

std::vector<v1::BatchRequest> ReadsOf(const std::vector<uint64_t>& ids, size_t nodes_per_batch) {
  std::vector<v1::BatchRequest> batches;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i % nodes_per_batch == 0) batches.emplace_back();
    AddGetNode(&batches.back(), ids[i]);
    AddExpand(&batches.back(), ids[i], v1::OUTGOING);
    AddExpand(&batches.back(), ids[i], v1::INCOMING);
  }
  return batches;
}

}  // namespace graphdb::sim
