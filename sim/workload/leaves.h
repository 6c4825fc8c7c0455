// LeavesWorkload: nodes whose ids the cluster chooses, each hung on a hub by a
// relationship. Every attempt of such a request writes other keys, often on
// other shards with another home: nothing but the fence of a retry (rule T7)
// keeps it from happening twice.
//
// Judged by: a look at a hub shows each leaf at most once, every leaf that was
// acknowledged before the look began, and none that was refused. Of those that were
// acknowledged it shows what was committed up to its own timestamp, and nothing newer.
//
// Not seen: a leaf that was made a second time without its relationship.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/workload/workload.h"

namespace graphdb::sim {

class LeavesWorkload final : public Workload {
 public:
  explicit LeavesWorkload(uint64_t first_id) : first_(first_id) {}

  const char* name() const override { return "leaves"; }
  bool never_wrong() const override { return true; }
  std::vector<v1::BatchRequest> Setup() override;
  PlannedOp Plan(const PlanContext& context, Random& rng) override;
  void Done(const PlannedOp& op, const OpOutcome& outcome) override;
  std::optional<PlannedOp> NextFinal() override;
  void FinalDone(uint32_t client, const OpOutcome& outcome) override;
  Verdict Check() override;

 private:
  static constexpr uint64_t kHubs = 3;

  struct Leaf {
    uint64_t hub = 0;
    Outcome created = Outcome::kInfo;
    Duration completed;
    Timestamp commit;
  };
  struct Snapshot {
    uint64_t hub = 0;
    Timestamp at;
    std::set<uint64_t> tags;
    std::string reader;
  };

  // What a look at `hub` has shown.
  void Look(uint32_t client, uint64_t hub, const OpOutcome& outcome);
  MaybeViolation CheckSnapshots() const;

  const uint64_t first_;
  std::map<uint64_t, Leaf> leaves_;  // by tag
  std::vector<Snapshot> snapshots_;
  std::vector<uint64_t> present_;  // tags, at the end
  bool final_asked_ = false;
  bool final_read_ = false;
  MaybeViolation look_violation_;
};

}  // namespace graphdb::sim
