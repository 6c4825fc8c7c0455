#include "sim/workload/elements.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

using ::testing::HasSubstr;

// Returns the violation, if any, after the oracle has seen this one answer.
std::string Judged(const v1::BatchRequest& batch, const OpOutcome& outcome, uint64_t keys_max) {
  ElementsWorkload workload(/*first_id=*/1, keys_max);
  PlannedOp op;
  op.batch = batch;
  op.write = true;
  workload.Done(op, outcome);
  const MaybeViolation violation = workload.Check().violation;
  return violation.has_value() ? violation->message : "";
}

TEST(ElementsTest, ARefusalForSizeIsRightOnlyBeyondTheLimit) {
  v1::BatchRequest batch;  // two nodes and two relationships: eight keys
  AddCreateNode(&batch, 1, "A");
  AddCreateNode(&batch, 2, "A");
  AddCreateEdge(&batch, 1, 2, "R", 0);
  AddCreateEdge(&batch, 2, 1, "R", 0);
  AddSetInt(&batch, 2, "a", 1);
  AddDeleteNode(&batch, 1, /*detach=*/true);
  OpOutcome refused;
  refused.outcome = Outcome::kFail;
  refused.reason = v1::LIMIT;
  EXPECT_EQ(Judged(batch, refused, 7), "");
  EXPECT_THAT(Judged(batch, refused, 8), HasSubstr("a valid batch was refused (LIMIT)"));
  refused.reason = v1::CONSTRAINT;
  EXPECT_THAT(Judged(batch, refused, 7), HasSubstr("a valid batch was refused (CONSTRAINT)"));
}

TEST(ElementsTest, ABatchBeyondTheLimitMustBeRefused) {
  v1::BatchRequest batch;
  OpOutcome accepted;
  accepted.outcome = Outcome::kOk;
  for (uint64_t id = 1; id <= 2; ++id) {
    batch.add_ops()->mutable_create_node()->set_id(id);
    v1::NodeValue* const node = accepted.result.add_results()->mutable_node();
    node->set_id(id);
    node->mutable_properties();
  }
  EXPECT_EQ(Judged(batch, accepted, 2), "");
  EXPECT_THAT(Judged(batch, accepted, 1), HasSubstr("a batch that writes 2 keys was accepted"));
}

}  // namespace
}  // namespace graphdb::sim
