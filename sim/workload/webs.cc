#include "sim/workload/webs.h"

#include <optional>
#include <vector>

#include "sim/model/batches.h"
#include "sim/workload/generators.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kWebNodes = 8;

class WebsWorkload final : public Workload {
 public:
  explicit WebsWorkload(uint64_t first_id) : first_(first_id) {}

  const char* name() const override { return "webs"; }
  void Done(const PlannedOp&, const OpOutcome&) override {}
  std::optional<PlannedOp> NextFinal() override { return std::nullopt; }
  void FinalDone(uint32_t, const OpOutcome&) override {}
  Verdict Check() override { return {}; }

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (uint64_t i = 0; i < kWebNodes; ++i) AddCreateNode(&batch, first_ + i, "Web");
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    const auto any = [&] { return first_ + rng.Below(kWebNodes); };
    const int64_t tag = UniqueValue(context.client, context.number, 0);
    PlannedOp op;
    op.write = true;
    if (rng.Chance(1, 2)) {
      const uint64_t hub = any();
      for (int64_t left = rng.Between(2, 3); left > 0; --left) {
        const uint64_t start = rng.Chance(3, 4) ? hub : any();
        AddCreateEdge(&op.batch, start, any(), left % 2 == 0 ? "WEB" : "THREAD", tag);
      }
      return op;
    }
    for (int64_t left = rng.Between(1, 2); left > 0; --left) {
      const uint64_t node = any();
      const uint64_t dice = rng.Below(8);
      if (dice == 0) AddSetInt(&op.batch, node, "v", tag);
      if (dice == 1) AddGetNode(&op.batch, node);
      if (dice > 1) AddExpand(&op.batch, node, dice % 2 == 0 ? v1::OUTGOING : v1::INCOMING);
    }
    // Nobody else touches these. They mostly lie on another shard, so the reads are prepared.
    const uint64_t note =
        first_ + kLaterIdsFrom + context.place * uint64_t{50'000} + context.number * 2;
    for (const uint64_t id : {note, note + 1}) AddCreateNode(&op.batch, id, "WebNote");
    return op;
  }

 private:
  const uint64_t first_;
};

}  // namespace

std::unique_ptr<Workload> MakeWebsWorkload(uint64_t first_id) {
  return std::make_unique<WebsWorkload>(first_id);
}

}  // namespace graphdb::sim
