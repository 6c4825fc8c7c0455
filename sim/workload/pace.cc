#include "sim/workload/pace.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kOwners = 8;  // further clients only read
constexpr uint64_t kNodesEach = 3;
constexpr Duration kWarmUp = Duration::Milliseconds(2'500);
constexpr Duration kHandoverMax = Duration::Milliseconds(450);
constexpr size_t kSamplesForMedian = 9;

enum RequestKind : uint8_t { kReadOne, kReadAll, kSearch, kWriteOne, kWriteAll, kLink, kKinds };

struct Limits {
  const char* what;
  int64_t median_ms;
  int64_t longest_ms;
};
// A median is allowed about 1.6 times its usual value. The timers that a lost message would wait
// for take 20 to 100 ms.
constexpr Limits kLimits[kKinds] = {
    {"a read of one node", 7, 45},
    {"a read of all nodes", 45, 95},
    {"a search", 9, 45},
    {"a write of one node", 12, 45},
    {"a write of several nodes", 24, 60},
    {"a statement that replaces a relationship", 24, 60},
};

class PaceWorkload final : public Workload {
 public:
  PaceWorkload(uint64_t first_id, bool handovers, bool has_limits)
      : first_(first_id),
        handovers_(handovers),
        has_limits_(has_limits),
        label_(absl::StrCat("Paced", first_id)) {}

  const char* name() const override { return handovers_ ? "pace-handover" : "pace"; }
  bool never_wrong() const override { return true; }
  std::optional<PlannedOp> NextFinal() override { return std::nullopt; }
  void FinalDone(uint32_t client, const OpOutcome& outcome) override {}

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (uint64_t i = 0; i < kOwners * kNodesEach; ++i) {
      AddCreateNode(&batch, first_ + i, label_, "value", 0);
    }
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    if (!judged_from_) judged_from_ = context.now + kWarmUp;
    PlannedOp op;
    op.detail = rng.Below(context.place < kOwners ? kKinds : kWriteOne);
    op.write = op.detail >= kWriteOne;
    const uint64_t own = first_ + context.place * kNodesEach;
    switch (op.detail) {
      case kReadOne:
        AddGetNode(&op.batch, first_ + rng.Below(kOwners * kNodesEach));
        break;
      case kReadAll:
        for (uint64_t i = 0; i < kOwners * kNodesEach; ++i) AddGetNode(&op.batch, first_ + i);
        break;
      case kSearch:
        op.query.set_text(absl::StrCat("MATCH (n:", label_, ") RETURN ",
                                       rng.Chance(1, 2) ? "count(n)" : "n.value"));
        break;
      case kLink:
        op.query.set_text(
            absl::StrCat("MATCH (a), (b) WHERE id(a) = ", own, " AND id(b) = ", own + 1,
                         " OPTIONAL MATCH (a)-[r]->(b) DELETE r CREATE (a)-[:PACED]->(b)"));
        break;
      default:
        for (uint64_t i = 0; i < (op.detail == kWriteOne ? 1 : kNodesEach); ++i) {
          AddDelta(&op.batch, own + i, "value", 1);
        }
    }
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    if (violation_ || !has_limits_ || outcome.invoked < *judged_from_) return;
    const Limits& limits = kLimits[op.detail];
    const Duration took = outcome.completed - outcome.invoked;
    const Duration longest = handovers_ ? kHandoverMax : Duration::Milliseconds(limits.longest_ms);
    latencies_[op.detail].push_back(took);
    const std::string request = absl::StrCat(OpName(op.client, outcome.invoked), ", ", limits.what);
    if (outcome.outcome != Outcome::kOk) {
      Fail(request, "success", v1::ErrorReason_Name(outcome.reason));
    } else if (took > longest) {
      Fail(request, AtMost(DurationText(longest)), DurationText(took));
    }
  }

  Verdict Check() override {
    for (size_t kind = 0; kind < kKinds && !violation_; ++kind) {
      std::vector<Duration>& all = latencies_[kind];
      if (all.size() < kSamplesForMedian) continue;
      std::sort(all.begin(), all.end());
      const Duration median = all[all.size() / 2];
      const Duration limit = Duration::Milliseconds(kLimits[kind].median_ms);
      if (handovers_ || median <= limit) continue;
      Fail(absl::StrCat("the median time of ", kLimits[kind].what), AtMost(DurationText(limit)),
           DurationText(median));
    }
    return {violation_, false};
  }

 private:
  void Fail(const std::string& what, absl::string_view expected, absl::string_view observed) {
    violation_ = Mismatch("pace", "in a run without faults, " + what, expected, observed);
  }

  const uint64_t first_;
  const bool handovers_;
  const bool has_limits_;
  const std::string label_;
  std::optional<Duration> judged_from_;
  std::array<std::vector<Duration>, kKinds> latencies_;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakePaceWorkload(uint64_t first_id, bool handovers, bool has_limits) {
  return std::make_unique<PaceWorkload>(first_id, handovers, has_limits);
}

}  // namespace graphdb::sim
