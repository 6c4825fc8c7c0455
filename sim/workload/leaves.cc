#include "sim/workload/leaves.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/check/ledger.h"
#include "sim/model/batches.h"
#include "sim/workload/generators.h"

namespace graphdb::sim {

std::vector<v1::BatchRequest> LeavesWorkload::Setup() {
  v1::BatchRequest batch;
  for (uint64_t i = 0; i < kHubs; ++i) AddCreateNode(&batch, first_ + i, "Hub");
  return {batch};
}

PlannedOp LeavesWorkload::Plan(const PlanContext& context, Random& rng) {
  PlannedOp op;
  const uint64_t hub = first_ + rng.Below(kHubs);
  op.write = rng.Chance(4, 5);
  if (!op.write) {
    AddExpand(&op.batch, hub, v1::OUTGOING);
    return op;
  }
  const int64_t tag = UniqueValue(context.client, context.number, 0);
  op.detail = static_cast<uint64_t>(tag);
  AddCreateNode(&op.batch, /*id=*/0, "Leaf");
  AddCreateEdge(&op.batch, hub, /*end=*/0, "BEARS", tag);
  op.batch.mutable_ops(1)->mutable_create_edge()->mutable_end()->set_created_by_op(0);
  leaves_[op.detail].hub = hub;
  return op;
}

void LeavesWorkload::Done(const PlannedOp& op, const OpOutcome& outcome) {
  if (op.write) {
    leaves_[op.detail].created = outcome.outcome;
    leaves_[op.detail].completed = outcome.completed;
    leaves_[op.detail].commit = outcome.commit;
    return;
  }
  if (outcome.outcome != Outcome::kOk) return;
  Look(op.client, op.batch.ops(0).expand().id(), outcome);
}

void LeavesWorkload::Look(uint32_t client, uint64_t hub, const OpOutcome& outcome) {
  const Duration invoked = outcome.invoked;
  const std::string reader = OpName(client, invoked);
  std::set<uint64_t> seen;
  const auto bad = [&](uint64_t tag, absl::string_view what) {
    if (look_violation_) return;
    look_violation_ = Violation{"leaves",
                                absl::StrCat(reader, " read the relationships of node ", hub,
                                             ", and the one with tag ", tag, " ", what),
                                {.elements = {hub}, .tag = tag}};
  };
  for (const v1::RelationshipValue& edge : ResultAt(outcome.result, 0).edges().edges()) {
    const auto tag = static_cast<uint64_t>(IntProperty(edge.properties(), "tag").value_or(0));
    if (!seen.insert(tag).second) bad(tag, "appears twice");
    const auto leaf = leaves_.find(tag);
    if (leaf == leaves_.end()) {
      bad(tag, "was never created");
    } else if (leaf->second.created == Outcome::kFail && leaf->second.completed < invoked) {
      bad(tag, "appears although its write was refused");
    }
  }
  for (const auto& [tag, leaf] : leaves_) {
    const bool due = leaf.hub == hub && leaf.created == Outcome::kOk && leaf.completed < invoked;
    if (due && seen.count(tag) == 0) bad(tag, "is missing although its write was acknowledged");
  }
  // A toy tells no timestamps.
  if (outcome.commit != Timestamp())
    snapshots_.push_back({hub, outcome.commit, std::move(seen), reader});
}

// In the end: a leaf may be acknowledged long after it was seen.
MaybeViolation LeavesWorkload::CheckSnapshots() const {
  for (const Snapshot& snapshot : snapshots_) {
    for (const auto& [tag, leaf] : leaves_) {
      if (leaf.hub != snapshot.hub || leaf.created != Outcome::kOk) continue;
      const bool seen = snapshot.tags.count(tag) > 0;
      if (seen == (leaf.commit <= snapshot.at)) continue;
      return Mismatch("time-travel",
                      absl::StrCat(snapshot.reader, " read node ", leaf.hub, " at timestamp ",
                                   snapshot.at.value(), "; its relationship with tag ", tag,
                                   ", committed at ", leaf.commit.value()),
                      seen ? "absent" : "present", seen ? "present" : "absent",
                      {.elements = {leaf.hub}, .tag = tag});
    }
  }
  return std::nullopt;
}

std::optional<PlannedOp> LeavesWorkload::NextFinal() {
  if (std::exchange(final_asked_, true)) return std::nullopt;
  PlannedOp op;
  for (uint64_t i = 0; i < kHubs; ++i) AddExpand(&op.batch, first_ + i, v1::OUTGOING);
  return op;
}

void LeavesWorkload::FinalDone(uint32_t, const OpOutcome& outcome) {
  if (outcome.outcome != Outcome::kOk) return;
  final_read_ = true;
  for (uint64_t i = 0; i < kHubs; ++i) {
    for (const v1::RelationshipValue& edge :
         ResultAt(outcome.result, static_cast<int>(i)).edges().edges()) {
      const auto tag = IntProperty(edge.properties(), "tag");
      present_.push_back(static_cast<uint64_t>(tag.value_or(0)));
    }
  }
}

Workload::Verdict LeavesWorkload::Check() {
  if (look_violation_) return {look_violation_, false};
  if (auto violation = CheckSnapshots()) return {violation, false};
  if (!final_read_) return {std::nullopt, true};
  Ledger ledger("leaves");
  for (const auto& [tag, leaf] : leaves_) {
    if (leaf.created == Outcome::kOk) {
      ledger.Acknowledged(tag);
    } else if (leaf.created == Outcome::kFail) {
      ledger.Refused(tag);
    } else {
      ledger.Unknown(tag);
    }
  }
  MaybeViolation violation = ledger.CheckFinal(present_);
  if (!violation) return {violation, false};
  // The ledger's ids are tags.
  const uint64_t tag = violation->clue.elements.front();
  violation->clue = {.tag = tag};
  const auto leaf = leaves_.find(tag);
  if (leaf != leaves_.end()) violation->clue.elements = {leaf->second.hub};
  return {violation, false};
}

}  // namespace graphdb::sim
