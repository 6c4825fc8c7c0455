// ExamplesWorkload: runs statements with known answers (docs/contributing/examples.md).
//
// Invariants:
//   1. One operation is one case. Which one depends only on the seed, the client and the number of
//      the operation, so that shrinking can leave the others out.
//   2. A case ends at its first step that has not passed.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/examples/case_file.h"
#include "sim/examples/trial.h"
#include "sim/scenario/run_options.h"
#include "sim/workload/workload.h"

namespace graphdb::sim {

class ExamplesWorkload final : public Workload {
 public:
  ExamplesWorkload(uint64_t first_id, uint32_t clients, const RunOptions& options, ExampleSet set);
  // The workloads `identities` and `plans`, which draw all their cases and have no recorded
  // answers.
  ExamplesWorkload(uint64_t first_id, bool plans);

  const char* name() const override {
    return plans_ ? "plans" : order_.empty() ? "identities" : "examples";
  }
  void PutFiles(SimCsvFiles& files) const override;
  std::vector<v1::BatchRequest> Setup() override;
  bool HasOperation(const PlanContext& context) const override;
  PlannedOp Plan(const PlanContext& context, Random& rng) override;
  void Done(const PlannedOp& op, const OpOutcome& outcome) override;
  std::optional<PlannedOp> FollowUp(const PlannedOp& op) override;
  std::optional<PlannedOp> NextFinal() override { return std::nullopt; }
  void FinalDone(uint32_t client, const OpOutcome& outcome) override {}
  Verdict Check() override;

  const std::vector<std::string>& mismatches() const { return mismatches_; }
  size_t cases_left() const { return order_.size() - cases_ended_; }

 private:
  struct Running {
    ExampleCase example;
    TrialSetting setting;
    Random rng;
    size_t step = 0;
    std::optional<ExampleTrial> trial = {};
  };

  size_t PositionOf(const PlanContext& context) const;
  ExampleCase CaseAt(size_t position, Random& rng) const;
  static PlannedOp StartStep(Running& running);

  const uint64_t first_id_;
  const uint32_t clients_;
  const bool calm_;
  const bool plans_ = false;
  const ExampleSet set_;
  const std::string anchor_;
  std::vector<size_t> order_;            // an index beyond the cases stands for a drawn case
  std::map<uint32_t, Running> running_;  // by client
  size_t cases_ended_ = 0;
  std::vector<std::string> mismatches_;
};

}  // namespace graphdb::sim
