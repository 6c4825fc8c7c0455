// Requests that no workload sends: batches at their limits, builds of unique keys that meet
// duplicates or a void set, transactions that end in rare ways, and repairs of relationships that
// have lost some of their keys.
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/proto_convert.h"
#include "core/graph/schema_proto.h"
#include "core/shard/unique_keys.h"
#include "core/storage/keys.h"
#include "core/txn/client/batch_executor.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/key_build.h"
#include "core/txn/client/relationship_repair.h"
#include "sim/workload/trials/local_shards.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using KeyOutcome = txn::KeyBuildStep::Outcome;

constexpr uint64_t kHubNode = 1'000'000;
constexpr uint64_t kSpokes = 13;

v1::CreateNode& AddNodeOp(v1::BatchRequest* batch, const graph::PropertyMap& properties = {}) {
  v1::CreateNode& create = *batch->add_ops()->mutable_create_node();
  create.add_labels("A");
  graph::ToProto(properties, create.mutable_properties());
  return create;
}

v1::CreateEdge& AddLoopOp(v1::BatchRequest* batch) {
  v1::CreateEdge& create = *batch->add_ops()->mutable_create_edge();
  create.set_type("R");
  create.mutable_start()->set_id(kHubNode);
  create.mutable_end()->set_id(kHubNode);
  return create;
}

v1::BatchRequest BatchThatAdds(const std::string& property, int64_t delta, int64_t minimum) {
  v1::BatchRequest batch;
  v1::AddInteger& add = *batch.add_ops()->mutable_add_integer();
  add.set_id(kHubNode);
  add.set_property(property);
  add.set_delta(delta);
  add.set_minimum(minimum);
  return batch;
}

v1::Schema SchemaWithConstraint() {
  v1::Schema schema;
  v1::SchemaIndex& index = *schema.add_indexes();
  *index.mutable_definition() = graph::ToProto(graph::IndexDefinition{"one", "A", {"n"}, true});
  index.set_phase(v1::INDEX_ONLINE);
  return schema;
}

txn::TransactionLimits SmallBatchLimits(Random& rng) {
  txn::TransactionLimits limits = DrawPageLimits(rng);
  limits.write_keys_max = 12;
  limits.result_bytes_max = 500;
  limits.batch_result_bytes_max = 2'000;
  return limits;
}

class RequestTrial {
 public:
  RequestTrial(Random& rng, TrialReport& report, const txn::TransactionLimits& limits)
      : rng_(rng), report_(report), shards_(rng, limits) {}

  void Run(Task<absl::Status> (RequestTrial::*scene)()) { shards_.Run(Play(scene), report_); }

  Task<absl::Status> Batches() {
    report_.BeginCase("batches at their limits");
    v1::BatchRequest batch;
    AddNodeOp(&batch, {{"n", graph::Value::Integer(1)}, {"s", graph::Value::String("a")}})
        .set_id(kHubNode);
    co_await ExpectBatch("a node", batch, "");
    co_await WrongOperations();
    co_await Sums();
    co_await LargeResults();
    co_await WrongRequests();
    for (uint64_t i = 0; i < kSpokes; ++i) {
      batch.Clear();
      AddLoopOp(&batch);
      co_await ExpectBatch("a relationship", batch, "");
    }
    batch.Clear();
    v1::DeleteNode& detach = *batch.add_ops()->mutable_delete_node();
    detach.set_id(kHubNode);
    detach.set_detach(true);
    co_await ExpectBatch("too many relationships", batch, "LIMIT", "txn.write_keys_max");
    co_return absl::OkStatus();
  }

  Task<absl::Status> UniqueKeys() {
    report_.BeginCase("a build of unique keys");
    const bool has_duplicate = rng_.Below(3) == 0;
    const bool is_void = !has_duplicate && rng_.Below(2) == 0;
    v1::BatchRequest batch;
    for (int64_t i = 0; i < 6; ++i) AddNodeOp(&batch, {{"n", graph::Value::Integer(i)}});
    AddNodeOp(&batch);
    if (has_duplicate) AddNodeOp(&batch, {{"n", graph::Value::Float(3)}});
    co_await ExpectBatch("the first nodes", batch, "");

    // A shard vouches only for a set that came with the revision in its generation.
    co_await shards_.Publish(v1::Schema());
    v1::Schema schema = SchemaWithConstraint();
    v1::KeySet& set = *schema.add_key_sets();
    set.set_generation(shard::KeyGeneration(is_void ? 1 : 2, 0));
    set.set_label("A");
    set.add_properties("n");
    co_await shards_.Publish(schema);
    co_await shards_.FinishBuilds();
    KeyOutcome expected = has_duplicate ? KeyOutcome::kDuplicate : KeyOutcome::kDone;
    if (is_void) expected = KeyOutcome::kVoid;
    for (int pass = 0; pass < 2; ++pass) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyOutcome outcome, co_await BuildAllKeys(set));
      report_.ExpectEqual("the outcome", static_cast<int>(expected), static_cast<int>(outcome));
    }
    if (has_duplicate) co_return absl::OkStatus();
    set.set_complete_from(shards_.NewTimestamp().value());
    co_await shards_.Publish(schema);
    co_return co_await UseConstraint();
  }

  Task<absl::Status> Repairs() {
    const uint64_t lost = rng_.Below(7);  // one bit for each of the keys
    report_.BeginCase(absl::StrCat("a repair after the loss of the keys ", lost));
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto writer, co_await shards_.manager().Begin());
    graph::Relationship one{RelationshipId(), "R", {}, {}, {}};
    GRAPHDB_CO_ASSIGN_OR_RETURN(one.start, co_await writer->CreateNode({}));
    GRAPHDB_CO_ASSIGN_OR_RETURN(one.end, co_await writer->CreateNode({}));
    GRAPHDB_CO_ASSIGN_OR_RETURN(one.id, co_await writer->CreateRelationship(one));
    GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->Commit()).status());
    const std::vector<std::string> keys = {storage::OutKey(one), storage::InKey(one),
                                           storage::RelationshipKey(one.id)};
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string whole, co_await ValuesOf(keys));

    GRAPHDB_CO_ASSIGN_OR_RETURN(writer, co_await shards_.manager().Begin());
    std::vector<txn::StoredPart> parts;
    for (size_t i = 0; i < keys.size(); ++i) {
      parts.push_back({keys[i], one});
      if ((lost >> i & 1) == 0) continue;
      GRAPHDB_CO_RETURN_IF_ERROR(writer->view().writes.Put(keys[i], std::nullopt, false));
    }
    GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->Commit()).status());

    GRAPHDB_CO_ASSIGN_OR_RETURN(writer, co_await shards_.manager().Begin());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto repaired,
                                co_await txn::RepairRelationships(writer->view(), parts));
    GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->Commit()).status());
    const bool kept = (lost & 1) == 0;
    report_.ExpectEqual("the repairs", lost == 0 ? 0 : 1, repaired.size());
    for (const txn::Repaired& repair : repaired) report_.Expect(repair.kept == kept, "its report");
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string after, co_await ValuesOf(keys));
    report_.Expect(after == (kept ? whole : "---"), "the keys are wrong afterwards");
    co_return absl::OkStatus();
  }

  Task<absl::Status> Endings() {
    v1::BatchRequest batch;
    AddNodeOp(&batch, {{"n", graph::Value::Integer(1)}}).set_id(kHubNode);
    co_await ExpectBatch("a node", batch, "");
    co_await shards_.FinishBuilds();
    co_await LoseEveryConflict();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeBackRelationship());
    co_return co_await (rng_.Below(2) == 0 ? CommitTooLate() : MeetNewConstraint());
  }

 private:
  Task<void> Play(Task<absl::Status> (RequestTrial::*scene)()) {
    const absl::Status status = co_await (this->*scene)();
    report_.Expect(status.ok(), status.ToString());
  }

  // ---- batches ----

  v1::ClientRequest NextRequest(const v1::BatchRequest& batch) {
    v1::ClientRequest request;
    request.set_session(1);
    request.set_sequence(++sequence_);
    *request.mutable_batch() = batch;
    return request;
  }

  // `reason` is empty for a success.
  Task<v1::ClientResponse> ExpectOutcome(std::string subject, v1::ClientRequest request,
                                         std::string reason, std::string text = "") {
    v1::ClientResponse response = co_await txn::ExecuteBatch(shards_.manager(), std::move(request));
    const v1::ErrorInfo& error = response.error();
    report_.ExpectEqual(absl::StrCat(subject, " (", error.message(), ")"), reason,
                        error.code() == 0 ? "" : v1::ErrorReason_Name(error.reason()));
    report_.Expect(absl::StrContains(error.message(), text), absl::StrCat(subject, ": no ", text));
    co_return response;
  }

  Task<v1::ClientResponse> ExpectBatch(std::string subject, const v1::BatchRequest& batch,
                                       std::string reason, std::string text = "") {
    return ExpectOutcome(std::move(subject), NextRequest(batch), std::move(reason),
                         std::move(text));
  }

  Task<void> WrongOperations() {
    v1::BatchRequest batch;
    batch.add_ops();
    co_await ExpectBatch("an empty operation", batch, "SEMANTIC");
    for (uint32_t op = 0; op < 4; ++op) {
      batch.Clear();
      AddNodeOp(&batch);
      batch.add_ops()->mutable_get_node()->set_id(kHubNode);
      AddLoopOp(&batch).mutable_end()->set_created_by_op(op == 3 ? 1'000'000 : op);
      co_await ExpectBatch("a reference to an operation", batch, op == 0 ? "" : "SEMANTIC");
    }
    for (const uint64_t id : {kHubNode, kHubNode + 1}) {
      batch.Clear();
      v1::AppendToList& append = *batch.add_ops()->mutable_append_to_list();
      append.set_id(id);
      append.set_property("s");
      graph::ToProto(graph::Value::Integer(1), append.mutable_item());
      co_await ExpectBatch("an append", batch, id == kHubNode ? "SEMANTIC" : "NO_SUCH_ELEMENT");
    }
  }

  Task<void> Sums() {
    co_await ExpectBatch("a sum with a string", BatchThatAdds("s", 1, 0), "SEMANTIC");
    co_await ExpectBatch("an overflow", BatchThatAdds("n", INT64_MAX, INT64_MIN), "CONSTRAINT");
    co_await ExpectBatch("a sum below its minimum", BatchThatAdds("n", 1, 3), "CONSTRAINT");
    co_await ExpectBatch("a sum at its minimum", BatchThatAdds("n", 1, 2), "");
  }

  Task<void> LargeResults() {
    v1::BatchRequest batch;
    AddNodeOp(&batch, {{"s", graph::Value::String(std::string(800, 'x'))}}).set_id(kHubNode + 2);
    v1::ClientRequest request = NextRequest(batch);
    const v1::ClientResponse first = co_await ExpectOutcome("a large result", request, "");
    report_.ExpectEqual("its results", 1, first.batch().results_size());
    request.set_retry(true);
    request.set_attempt(1);
    const v1::ClientResponse again =
        co_await ExpectOutcome("its retry", request, "PARTIALLY_APPLIED");
    report_.ExpectEqual("the timestamp", first.commit_timestamp(), again.commit_timestamp());
    batch.Clear();
    for (int reads = 1; reads <= 3; ++reads) {
      batch.add_ops()->mutable_get_node()->set_id(kHubNode + 2);
      co_await ExpectBatch("reads of a large node", batch, reads == 3 ? "LIMIT" : "");
    }
  }

  Task<void> WrongRequests() {
    v1::ClientRequest request = NextRequest(BatchThatAdds("n", 1, 0));
    const uint64_t now = shards_.NewTimestamp().value();
    const uint64_t kind = rng_.Below(3);
    if (kind == 0) request.set_sequence(0);
    if (kind == 1) request.set_at(absl::StrCat(now));
    if (kind == 2) request.mutable_routing()->set_read_at(now);
    co_await ExpectOutcome("a write without a number, or in the past", request, "SEMANTIC");
    if (rng_.Below(4) != 0) co_return;
    v1::BatchRequest batch;
    while (batch.ops_size() < 10'000) batch.add_ops();
    co_await ExpectBatch("10,000 empty operations", batch, "SEMANTIC");
    batch.add_ops();
    co_await ExpectBatch("10,001 operations", batch, "LIMIT", "batch.ops_max");
    const auto reader = shards_.ReaderAt(Timestamp(now));
    const v1::ClientResponse step =
        co_await txn::ExecuteBatchStep(*reader, shards_.manager().limits(), batch);
    report_.Expect(step.error().reason() == v1::LIMIT, "a step may have 10,001 operations");
  }

  // ---- unique keys ----

  txn::AsyncOr<KeyOutcome> BuildAllKeys(v1::KeySet set) {
    txn::KeyBuildStep step;
    do {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const auto builder, co_await shards_.manager().Begin());
      GRAPHDB_CO_ASSIGN_OR_RETURN(step, co_await txn::BuildKeys(*builder, set, step.next));
      if (step.outcome != KeyOutcome::kDone) break;
      GRAPHDB_CO_RETURN_IF_ERROR((co_await builder->Commit()).status());
    } while (step.next.has_value());
    co_return step.outcome;
  }

  // The values from 0 to 5 are taken. The gateway may have to learn again that the set is void.
  Task<absl::Status> UseConstraint() {
    std::set<int64_t> taken = {0, 1, 2, 3, 4, 5};
    for (int round = 0; round < 6; ++round) {
      if (rng_.Below(2) == 0) shards_.manager().void_key_sets().clear();
      const int64_t number = rng_.Between(3, 8);
      const graph::Value value = graph::Value::Integer(number);
      if (rng_.Below(2) == 0) {
        v1::BatchRequest batch;
        AddNodeOp(&batch, {{"n", value}});
        co_await ExpectBatch("a node", batch, taken.insert(number).second ? "" : "CONSTRAINT");
        continue;
      }
      txn::ElementSearch search;
      search.label = "A";
      search.properties = {"n"};
      txn::SetValues({graph::ExactValueOf({value})}, &search);
      const auto reader = shards_.ReaderAt(shards_.NewTimestamp());
      size_t found = 0;
      txn::ElementPage page;
      do {
        GRAPHDB_CO_ASSIGN_OR_RETURN(page, co_await reader->FindElements(search, page.next));
        found += page.nodes.size();
      } while (page.next.has_value());
      report_.ExpectEqual("the nodes with a value", taken.count(number), found);
    }
    co_return absl::OkStatus();
  }

  // ---- endings ----

  void ExpectCode(absl::StatusCode expected, const absl::Status& status) {
    report_.ExpectEqual(status.message(), absl::StatusCodeToString(expected),
                        absl::StatusCodeToString(status.code()));
  }

  static txn::AsyncOr<std::string> Lose(uint32_t* attempts) {
    ++*attempts;
    co_return absl::AbortedError("conflict: always");
  }

  Task<void> LoseEveryConflict() {
    report_.BeginCase("a request without a deadline that loses every conflict");
    uint32_t attempts = 0;
    const txn::TransactionManager::Body body = [&attempts](txn::GraphTransaction&) {
      return Lose(&attempts);
    };
    ExpectCode(absl::StatusCode::kAborted, (co_await shards_.manager().Run({}, body)).status());
    report_.ExpectEqual("its attempts", 10, attempts);
  }

  // No shard sees it, so the gateway must check that its nodes existed when it was created.
  Task<absl::Status> TakeBackRelationship() {
    enum : uint8_t { kExists, kIsUpdated, kIsDeletedLater, kWasDeleted, kNeverExisted, kFates };
    const uint64_t fate = rng_.Below(kFates);
    report_.BeginCase(absl::StrCat("a relationship that is taken back, in case ", fate));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto writer, co_await shards_.manager().Begin());
    const graph::Node node{ElementId(kHubNode + (fate == kNeverExisted ? 1 : 0)), {}, {}};
    if (fate == kIsUpdated)
      GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->UpdateNode(node)).status());
    if (fate == kWasDeleted)
      GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->DeleteNode(node.id)).status());
    graph::Relationship one{RelationshipId(), "R", node.id, node.id, {}};
    GRAPHDB_CO_ASSIGN_OR_RETURN(one.id, co_await writer->CreateRelationship(one));
    if (fate == kIsDeletedLater) {
      GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->DeleteNode(node.id)).status());
    }
    ExpectCode(fate < kWasDeleted ? absl::StatusCode::kOk : absl::StatusCode::kFailedPrecondition,
               (co_await writer->DeleteRelationship(one)).status());
    co_return absl::OkStatus();
  }

  Task<absl::Status> CommitTooLate() {
    report_.BeginCase("a commit that the shards no longer accept");
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto writer, co_await shards_.manager().Begin());
    const graph::Node node{ElementId(kHubNode), {}, {}};
    GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->UpdateNode(node)).status());
    co_await ExpectBatch("a later write", BatchThatAdds("n", 1, 0), "");
    co_await shards_.Sleep(LocalShards::kCollectedAfter);
    const bool outlived = shards_.manager().limits().kept_life < LocalShards::kCollectedAfter;
    ExpectCode(outlived ? absl::StatusCode::kResourceExhausted : absl::StatusCode::kAborted,
               (co_await writer->Commit()).status());
    co_return absl::OkStatus();
  }

  // A duplicate that was gone before the constraint came is no violation of it.
  Task<absl::Status> MeetNewConstraint() {
    const bool is_gone = rng_.Below(2) == 0;
    report_.BeginCase("a step under a constraint that is younger than its transaction");
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto writer, co_await shards_.manager().Begin());
    if (is_gone) co_await ExpectBatch("a later write", BatchThatAdds("n", 1, 0), "");
    v1::Schema schema = SchemaWithConstraint();
    schema.set_enforced_since(1);
    co_await shards_.Publish(schema);
    writer->SetSavepoint();
    const graph::Node twin{ElementId(), {"A"}, {{"n", graph::Value::Integer(1)}}};
    GRAPHDB_CO_RETURN_IF_ERROR((co_await writer->CreateNode(twin)).status());
    ExpectCode(is_gone ? absl::StatusCode::kAborted : absl::StatusCode::kFailedPrecondition,
               co_await writer->CheckStep(/*schema_at_begin=*/0));
    co_return absl::OkStatus();
  }

  // ---- repairs ----

  // A dash stands for a key that is absent.
  txn::AsyncOr<std::string> ValuesOf(std::vector<std::string> keys) {
    const auto reader = shards_.ReaderAt(shards_.NewTimestamp());
    std::vector<std::string> sorted = keys;
    absl::c_sort(sorted);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto found, co_await reader->view().Fetch(sorted));
    std::string values;
    for (const std::string& key : keys)
      values += found.Find(key) == nullptr ? "-" : *found.Find(key);
    co_return values;
  }

  Random& rng_;
  TrialReport& report_;
  LocalShards shards_;
  uint64_t sequence_ = 0;
};

}  // namespace

void TryBatchLimits(Random& rng, TrialReport& report) {
  RequestTrial(rng, report, SmallBatchLimits(rng)).Run(&RequestTrial::Batches);
}

void TryKeyBuilds(Random& rng, TrialReport& report) {
  RequestTrial(rng, report, DrawPageLimits(rng)).Run(&RequestTrial::UniqueKeys);
}

void TryRareEndings(Random& rng, TrialReport& report) {
  txn::TransactionLimits limits = DrawPageLimits(rng);
  if (rng.Below(2) == 0) limits.kept_life = LocalShards::kCollectedAfter / 2;
  RequestTrial(rng, report, limits).Run(&RequestTrial::Endings);
}

void TryRepairs(Random& rng, TrialReport& report) {
  RequestTrial(rng, report, DrawPageLimits(rng)).Run(&RequestTrial::Repairs);
}

}  // namespace graphdb::sim
