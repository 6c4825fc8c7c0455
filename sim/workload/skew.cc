#include "sim/workload/skew.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/workload/generators.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kPairs = 3;  // of nodes
constexpr Duration kWindow = Duration::Milliseconds(700);
constexpr uint64_t kNoRace = ~uint64_t{0};
constexpr char kSpare[] = "Spare";

std::string Mark(uint64_t pair) { return absl::StrCat("p", pair); }

// Where the mark is a name, a look that finds it anywhere has seen the other side.
bool HasMark(const v1::ElementResult& look, const std::string& mark) {
  if (IntProperty(look.node().properties(), mark).has_value()) return true;
  if (IntProperty(look.edge().properties(), mark).has_value()) return true;
  for (const v1::RelationshipValue& edge : look.edges().edges()) {
    if (edge.type() == mark || IntProperty(edge.properties(), mark).has_value()) return true;
  }
  return false;
}

bool Lists(const v1::EdgeList& list, uint64_t edge) {
  return std::any_of(list.edges().begin(), list.edges().end(),
                     [edge](const v1::RelationshipValue& each) { return each.id() == edge; });
}

// Of a type that there is none of. A transaction that has read several ranges may have to
// be told of a change in each.
void AddIdleLooks(uint64_t node, v1::BatchRequest* batch) {
  for (const v1::Direction direction : {v1::OUTGOING, v1::INCOMING}) {
    AddExpand(batch, node, direction);
    batch->mutable_ops(batch->ops_size() - 1)->mutable_expand()->set_type("~");
  }
}

}  // namespace

std::vector<v1::BatchRequest> SkewWorkload::Setup() {
  v1::BatchRequest batch;
  for (uint64_t i = 0; i < 2 * kPairs; ++i) AddCreateNode(&batch, first_ + i, "Side");
  return {batch};
}

uint64_t SkewWorkload::NodeOf(uint64_t pair, uint64_t side) const {
  if (LookOf(pair) == Look::kAbsentNode) return first_ + kLaterIdsFrom + 2 * pair + side;
  return first_ + 2 * (pair % kPairs) + side;
}

void SkewWorkload::AddLook(uint64_t pair, uint64_t side, v1::BatchRequest* batch) const {
  const uint64_t node = NodeOf(pair, side);
  switch (LookOf(pair)) {
    case Look::kProperty:
    case Look::kAbsentNode:
      return AddGetNode(batch, node);
    case Look::kOutgoing:
    case Look::kGone:
      return AddExpand(batch, node, v1::OUTGOING);
    case Look::kIncoming:
    case Look::kPropertyOfIncoming:
      return AddExpand(batch, node, v1::INCOMING);
    case Look::kOfType:
      AddExpand(batch, node, v1::OUTGOING);
      return batch->mutable_ops(0)->mutable_expand()->set_type(Mark(pair));
    case Look::kRelationship:
      return batch->add_ops()->mutable_get_edge()->set_id(relationships_.at(node));
  }
}

void SkewWorkload::AddMark(uint64_t pair, uint64_t side, v1::BatchRequest* batch) const {
  const uint64_t node = NodeOf(pair, side);
  switch (LookOf(pair)) {
    case Look::kProperty:
      return AddSetInt(batch, node, Mark(pair), 1);
    case Look::kAbsentNode:
      return AddCreateNode(batch, node, "Side", Mark(pair), 1);
    case Look::kOutgoing:
    case Look::kIncoming:
    case Look::kOfType:
      // From the node to itself: it is in both lists.
      return AddCreateEdge(batch, node, node, Mark(pair), 1);
    case Look::kRelationship:
    case Look::kPropertyOfIncoming: {
      v1::UpdateElement* update = batch->add_ops()->mutable_update_edge();
      update->set_id(relationships_.at(node));
      v1::MapEntry* entry = update->mutable_set()->add_entries();
      entry->set_key(Mark(pair));
      entry->mutable_value()->set_int_value(1);
      return;
    }
    case Look::kGone:
      return AddDeleteEdge(batch, leaving_.at(2 * pair + side));
  }
}

bool SkewWorkload::SawOther(uint64_t pair, uint64_t side, const v1::ElementResult& look) const {
  if (LookOf(pair) != Look::kGone) return HasMark(look, Mark(pair));
  return !Lists(look.edges(), leaving_.at(2 * pair + 1 - side));
}

bool SkewWorkload::Ready(uint64_t pair) {
  const uint64_t nodes[] = {NodeOf(pair, 0), NodeOf(pair, 1)};
  const auto both_in = [&nodes](const std::map<uint64_t, uint64_t>& edges) {
    return edges.count(nodes[0]) > 0 && edges.count(nodes[1]) > 0;
  };
  const Look look = LookOf(pair);
  if (look == Look::kRelationship || look == Look::kPropertyOfIncoming) {
    return both_in(relationships_);
  }
  if (look != Look::kGone || leaving_.count(2 * pair) > 0) return true;
  if (!both_in(spares_)) return false;
  for (const uint64_t side : {0, 1}) {
    leaving_[2 * pair + side] = spares_.at(nodes[side]);
    spares_.erase(nodes[side]);
  }
  return true;
}

PlannedOp SkewWorkload::Plan(const PlanContext& context, Random&) {
  PlannedOp op;
  const auto pair = static_cast<uint64_t>(context.now.nanoseconds() / kWindow.nanoseconds());
  const uint64_t side = context.place % 2;
  op.write = true;
  if (!Ready(pair)) {
    op.detail = kNoRace;
    const uint64_t node = NodeOf(pair, side);
    AddCreateEdge(&op.batch, node, node, kSpare, 1);
    return op;
  }
  op.detail = 2 * pair + side;
  AddLook(pair, 1 - side, &op.batch);
  AddMark(pair, side, &op.batch);
  if (pair / kLooks % 2 == 1) AddIdleLooks(NodeOf(pair, 1 - side), &op.batch);
  return op;
}

void SkewWorkload::Done(const PlannedOp& op, const OpOutcome& outcome) {
  if (outcome.outcome != Outcome::kOk) return;
  for (const v1::ElementResult& result : outcome.result.results()) {
    const v1::RelationshipValue& made = result.edge();
    if (made.id() == 0) continue;
    const auto first = relationships_.emplace(made.start(), made.id()).first;
    // A mark stays: whoever is late may still look for it.
    const bool spare = first->second != made.id() && made.type() == kSpare;
    if (spare) spares_[made.start()] = made.id();
  }
  if (op.detail == kNoRace) return;
  const uint64_t pair = op.detail / 2;
  const uint64_t side = op.detail % 2;
  const bool saw_other = SawOther(pair, side, ResultAt(outcome.result, 0));
  sides_.push_back({pair, static_cast<uint32_t>(side), op.client, outcome.completed, saw_other});
}

}  // namespace graphdb::sim
