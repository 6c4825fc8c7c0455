// Goal: a bulk load sends exactly the keys of its rows, in order and once, and refuses rows that
// violate a constraint before it touches the cluster.
#include "core/migrate/transfer/row_load.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/env/memory_sorter.h"
#include "core/graph/codec.h"
#include "core/storage/keys.h"

namespace graphdb::migrate {
namespace {

using ::testing::HasSubstr;
using LoadOutcome = RowLoadResult::Outcome;

constexpr uint64_t kLoadTimestamp = 77;
constexpr uint64_t kLoadedNodes = 20;

v1::ElementOp PersonOp(uint64_t id, const char* label, int64_t key) {
  v1::ElementOp op;
  op.mutable_create_node()->set_id(id);
  op.mutable_create_node()->add_labels(label);
  v1::MapEntry* const entry = op.mutable_create_node()->mutable_properties()->add_entries();
  entry->set_key("k");
  entry->mutable_value()->set_int_value(key);
  return op;
}

v1::ElementOp LinkOp(uint64_t start, uint64_t end) {
  v1::ElementOp op;
  op.mutable_create_edge()->set_type("T");
  op.mutable_create_edge()->mutable_start()->set_id(start);
  op.mutable_create_edge()->mutable_end()->set_id(end);
  return op;
}

class RowLoadTest : public ::testing::Test {
 protected:
  absl::Status TakeBatch(const v1::ImportBatch& batch) {
    if (batches_left_-- == 0) return failure_;
    EXPECT_EQ(batch.versions_before(), stored_.size());
    std::string last;
    for (const std::string& page : batch.pages()) {
      GRAPHDB_RETURN_IF_ERROR(storage::ForEachVersion(page, [&](const storage::VersionView& one) {
        EXPECT_LT(last, one.key);
        EXPECT_EQ(one.ts.value(), kLoadTimestamp);
        last = std::string(one.key);
        EXPECT_TRUE(stored_.emplace(one.key, one.value).second);
        return absl::OkStatus();
      }));
    }
    EXPECT_EQ(batch.versions_done(), stored_.size());
    records_ = batch.records_done();
    return absl::OkStatus();
  }

  absl::StatusOr<v1::AdminResponse> Answer(const v1::ImportRequest& request) {
    steps_.push_back(request.step_case());
    if (request.has_batch()) GRAPHDB_RETURN_IF_ERROR(TakeBatch(request.batch()));
    if (request.has_finish()) {
      EXPECT_EQ(request.finish().versions(), stored_.size());
      EXPECT_GT(request.finish().id_bound(), kLoadedNodes);
    }
    v1::AdminResponse response;
    response.mutable_import()->set_versions_done(stored_.size());
    response.mutable_import()->set_rows_timestamp(kLoadTimestamp);
    return response;
  }

  // The first operation is on line 2.
  RowLoadResult Load(const std::vector<v1::ElementOp>& ops) {
    RowLoad load([this](const v1::AdminRequest& request) { return Answer(request.import()); },
                 {"rows", {1, 2}, kLoadedNodes}, constraints_,
                 {.new_sorter = [] { return std::make_unique<env::MemorySorter>(); },
                  .first_batch_versions = 3,
                  .batch_bytes = 400});
    EncodedRows rows;
    rows.file = "f.csv";
    absl::Status status;
    uint64_t relationships = 0;
    for (size_t i = 0; i < ops.size(); ++i) {
      if (ops[i].has_create_edge()) ++relationships;
      status.Update(load.encoder().Add(ops[i], RelationshipId(relationships), i + 2, &rows));
    }
    if (status.ok()) status = load.Add(rows);
    if (status.ok()) status = load.Sort();
    return status.ok() ? load.Store() : RowLoadResult{LoadOutcome::kFailed, status};
  }

  // A ring of nodes. Its keys and values are added to `expected_`.
  std::vector<v1::ElementOp> Ring() {
    std::vector<v1::ElementOp> ops;
    for (uint64_t id = 1; id <= kLoadedNodes; ++id) {
      ops.push_back(PersonOp(id, "P", 5));
      const graph::Node node{ElementId(id), {"P"}, {{"k", graph::Value::Integer(5)}}};
      expected_[storage::NodeKey(node.id)] = graph::EncodeNode(node);
    }
    for (uint64_t id = 1; id <= kLoadedNodes; ++id) {
      const graph::Relationship link{
          RelationshipId(id), "T", ElementId(id), ElementId(id % kLoadedNodes + 1), {}};
      ops.push_back(LinkOp(link.start.value(), link.end.value()));
      expected_[storage::OutKey(link)] = graph::EncodeRelationshipProperties({});
      expected_[storage::InKey(link)] = "";
      expected_[storage::RelationshipKey(link.id)] = graph::EncodeEnds({"T", link.start, link.end});
    }
    return ops;
  }

  v1::IndexDefinition* AddConstraint(const char* property) {
    v1::IndexDefinition* const constraint = constraints_.add_indexes();
    constraint->set_name("c");
    constraint->set_label("P");
    constraint->add_properties(property);
    return constraint;
  }

  v1::IndexDefinitions constraints_;
  std::map<std::string, std::string> expected_;
  std::map<std::string, std::string> stored_;
  uint64_t records_ = 0;
  std::vector<v1::ImportRequest::StepCase> steps_;
  int batches_left_ = -1;
  absl::Status failure_ = absl::UnavailableError("down");
};

TEST_F(RowLoadTest, ResumesAfterAnyBatch) {
  const std::vector<v1::ElementOp> ring = Ring();
  for (int attempt = 0; attempt < 100; ++attempt) {
    const uint64_t records_before = records_;
    batches_left_ = 1;
    const RowLoadResult result = Load(ring);
    if (result.outcome == LoadOutcome::kUnfinished) continue;
    EXPECT_EQ(result.outcome, LoadOutcome::kLoaded) << result.status;
    EXPECT_EQ(result.skipped, records_before);
    break;
  }
  EXPECT_EQ(stored_, expected_);
  EXPECT_EQ(steps_.back(), v1::ImportRequest::kFinish);
}

// The cluster records a batch only after those before it, and gets each second one first.
TEST(VersionUploadTest, ABatchThatOvertookAnotherIsSentAgain) {
  uint64_t recorded = 0;
  int early = 0;
  const AdminCall call = [&](const v1::AdminRequest& request) {
    const v1::ImportBatch& batch = request.import().batch();
    early += batch.versions_before() > recorded ? 1 : 0;
    if (batch.versions_before() == recorded) recorded = batch.versions_done();
    v1::AdminResponse response;
    response.mutable_import()->set_versions_done(recorded);
    return response;
  };
  int started = 0;
  const Background background = [&](std::function<void()> work) -> std::function<void()> {
    if (++started % 2 == 1) return work;
    work();
    return [] {};
  };
  VersionUpload upload(call, 1,
                       {.background = background,
                        .second_call = call,
                        .first_batch_versions = 2,
                        .batch_versions_max = 2},
                       {});
  for (uint64_t id = 1; id <= 12; ++id) {
    EXPECT_TRUE(
        upload.Add({.key = storage::NodeKey(ElementId(id)), .ts = Timestamp(1), .value = ""}).ok());
  }
  EXPECT_TRUE(upload.Flush().ok());
  EXPECT_EQ(recorded, 12U);
  EXPECT_EQ(early, 3);
}

TEST_F(RowLoadTest, ALoadThatCannotContinueIsRemoved) {
  batches_left_ = 2;
  failure_ = absl::InvalidArgumentError("refused");
  EXPECT_EQ(Load(Ring()).outcome, LoadOutcome::kFailed);
  // The last request only asks whether a client's write was the cause.
  ASSERT_GE(steps_.size(), 2u);
  EXPECT_EQ(steps_[steps_.size() - 2], v1::ImportRequest::kAbortRun);
  EXPECT_EQ(steps_.back(), v1::ImportRequest::kInspect);
}

TEST_F(RowLoadTest, TheFirstRepeatedValueIsNamed) {
  AddConstraint("k")->set_unique(true);
  const RowLoadResult result = Load({PersonOp(1, "P", 9), PersonOp(2, "P", 1), PersonOp(3, "Q", 9),
                                     PersonOp(4, "P", 9), PersonOp(5, "P", 1)});
  EXPECT_THAT(result.status.message(), HasSubstr("f.csv: line 5: Node(1) already exists"));
  EXPECT_THAT(result.status.message(), HasSubstr("the earlier row is line 2 of f.csv"));
  EXPECT_TRUE(steps_.empty());
}

TEST_F(RowLoadTest, AMissingPropertyIsNamed) {
  AddConstraint("name")->set_kind(v1::IndexDefinition::EXISTENCE);
  const RowLoadResult result = Load({PersonOp(1, "Q", 1), PersonOp(2, "P", 2)});
  EXPECT_THAT(result.status.message(), HasSubstr("f.csv: line 3: Node(2)"));
  EXPECT_TRUE(steps_.empty());
}

}  // namespace
}  // namespace graphdb::migrate
