#include "sim/workload/contention.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kContendedNodes = 24;
// Until then the cluster adds replicas, spreads its leaders and switches to its newest version.
constexpr Duration kSettledAfter = Duration::Milliseconds(2'500);
constexpr Duration kCommitsWithin = Duration::Milliseconds(1'000);

class ContentionWorkload final : public Workload {
 public:
  explicit ContentionWorkload(uint64_t first_id)
      : first_(first_id), label_(absl::StrCat("Contended", first_id)) {}

  const char* name() const override { return "contention"; }
  bool never_wrong() const override { return true; }
  Verdict Check() override { return {violation_, false}; }

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (uint64_t i = 0; i < kContendedNodes; ++i) {
      AddCreateNode(&batch, first_ + i, label_, "hits", 0);
    }
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    if (!begun_.has_value()) begun_ = context.now;
    const std::string all = absl::StrCat("MATCH (n:", label_, ") ");
    const uint64_t node = first_ + (rng.Chance(1, 2) ? 0 : rng.Below(kContendedNodes));
    PlannedOp op;
    op.write = context.now >= *begun_ + kSettledAfter;
    op.detail = context.place < 2 ? kContendedNodes : 1;
    if (!op.write) {
      AddGetNode(&op.batch, node);
    } else if (context.place == 0) {
      op.query.set_text(all + "SET n.hits = n.hits + 1");
    } else if (context.place == 1) {
      op.verbatim = true;
      op.query.set_text(all +
                        "CALL (n) { SET n.hits = n.hits + 1 } "
                        "IN 3 CONCURRENT TRANSACTIONS OF 5 ROWS");
    } else if (rng.Chance(1, 2)) {
      AddDelta(&op.batch, node, "hits", 1);
    } else {
      op.query.set_text(absl::StrCat("MATCH (n) WHERE id(n) = ", node, " SET n.hits = n.hits + 1"));
    }
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    if (violation_ || !op.write) return;
    hits_ += static_cast<int64_t>(op.detail);
    const Duration took = outcome.completed - outcome.invoked;
    const Duration limit = op.verbatim ? kCommitsWithin * 2 : kCommitsWithin;
    if (outcome.outcome == Outcome::kOk && took <= limit) return;
    violation_ =
        Mismatch("starvation",
                 absl::StrCat("in a run without faults, ", OpName(op.client, outcome.invoked),
                              ", an update of ", op.detail, " nodes"),
                 "a commit within " + DurationText(limit),
                 absl::StrCat(v1::ErrorReason_Name(outcome.reason), " after ", DurationText(took)));
  }

  std::optional<PlannedOp> NextFinal() override {
    if (std::exchange(final_asked_, true)) return std::nullopt;
    PlannedOp op;
    op.query.set_text(absl::StrCat("MATCH (n:", label_, ") RETURN sum(n.hits)"));
    return op;
  }

  void FinalDone(uint32_t client, const OpOutcome& outcome) override {
    if (violation_ || outcome.rows.rows_size() != 1) return;
    const int64_t stored = outcome.rows.rows(0).values(0).int_value();
    if (stored == hits_) return;
    violation_ = Mismatch("starvation", "the count of acknowledged updates", hits_, stored);
  }

 private:
  const uint64_t first_;
  const std::string label_;
  std::optional<Duration> begun_;
  int64_t hits_ = 0;
  bool final_asked_ = false;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakeContentionWorkload(uint64_t first_id) {
  return std::make_unique<ContentionWorkload>(first_id);
}

}  // namespace graphdb::sim
