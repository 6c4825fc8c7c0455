#include "core/cluster/statement/transaction_steps.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kMemoryPerRecordedByte = 8;
constexpr int kShapeOpsMax = 16;

Task<absl::Status> AttemptBatch(txn::GraphTransaction& transaction,
                                const txn::TransactionLimits& limits, const v1::BatchRequest& batch,
                                v1::ClientResponse* response) {
  *response = co_await txn::ExecuteBatchStep(transaction, limits, batch);
  co_return absl::Status(static_cast<absl::StatusCode>(response->error().code()), "");
}

txn::AsyncOr<std::string> ReplayBatch(txn::GraphTransaction& transaction,
                                      const txn::TransactionLimits& limits,
                                      const v1::BatchRequest& batch) {
  v1::ClientResponse response;
  const absl::Status status = co_await AttemptBatch(transaction, limits, batch, &response);
  if (!status.ok()) co_return status;
  co_return response.SerializeAsString();
}

}  // namespace

void TransactionSteps::Attach(txn::InteractiveTransaction& interactive) {
  interactive_ = &interactive;
  interactive.SetEarlierSteps(*this);
}

txn::GraphTransaction& TransactionSteps::transaction() const {
  return interactive_ != nullptr ? interactive_->current() : *read_only_;
}

size_t TransactionSteps::MemoryBytes() const {
  return transaction().MemoryBytes() + deferred_.MemoryBytes() + kMemoryPerRecordedByte * bytes_;
}

// A step that may take a turn may also move the transaction, which needs all of its reads for that.
Task<v1::ClientResponse> TransactionSteps::Begin(Statement& step, uint64_t shape) {
  step_ = &step;
  shape_ = shape;
  contended_ = interactive_ != nullptr && interactive_->IsContended(shape, step.may_write());
  if (!step.may_write() && !contended_) co_return v1::ClientResponse();
  co_return co_await deferred_.MakeAll(step, transaction());
}

void TransactionSteps::End() {
  step_ = nullptr;
  is_first_ = false;
}

void TransactionSteps::Identify(const google::protobuf::MessageLite& request) {
  if (interactive_ == nullptr || !is_first_) return;
  const bool is_small = request.ByteSizeLong() <= kFingerprintBytesMax;
  interactive_->SetFingerprint(is_small ? txn::FingerprintOf(request.SerializeAsString()) : shape_);
  // It may now be known as a retry. A first step has no deferred reads before it.
  contended_ = interactive_->IsContended(shape_, step_->may_write());
}

Task<absl::Status> TransactionSteps::Run(txn::InteractiveStep step) {
  if (interactive_ == nullptr) co_return co_await step.run(*read_only_);
  step.shape = shape_;
  step.writes = step_->may_write();
  step.contended = contended_;
  step.control = step_->control().get();
  co_return co_await interactive_->Run(std::move(step));
}

void TransactionSteps::Record(Again again, std::string result, size_t request_bytes) {
  bytes_ += request_bytes + result.size();
  recorded_.push_back({std::move(again), std::move(result)});
}

void TransactionSteps::ForbidReplay() {
  replay_forbidden_ = true;
  recorded_.clear();
  bytes_ = 0;
}

Task<bool> TransactionSteps::Replay(size_t number, txn::GraphTransaction& transaction) {
  Statement& host = step_ != nullptr ? *step_ : holder_;
  Recorded& step = recorded_[number];
  const absl::StatusOr<std::string> result = co_await step.again(host, transaction);
  if (!result.ok()) co_return false;
  if (*result == step.result || GRAPHDB_MUTANT("rule-T11.same-results")) co_return true;
  GRAPHDB_COVER("txn.replay_differs");
  co_return false;
}

uint64_t ShapeOfBatch(const v1::BatchRequest& batch) {
  std::string kinds;
  for (int i = 0; i < std::min(batch.ops_size(), kShapeOpsMax); ++i) {
    kinds.push_back(static_cast<char>(batch.ops(i).op_case()));
  }
  return txn::FingerprintOf(kinds);
}

Task<v1::ClientResponse> RunBatchStep(TransactionSteps& steps, const txn::TransactionLimits& limits,
                                      v1::BatchRequest batch) {
  steps.Identify(batch);
  v1::ClientResponse response;
  txn::InteractiveStep step;
  step.run = [&](txn::GraphTransaction& transaction) {
    return AttemptBatch(transaction, limits, batch, &response);
  };
  step.may_repeat = [] { return true; };
  const absl::Status status = co_await steps.Run(std::move(step));
  if (!status.ok() && response.error().code() == 0) {  // the check of constraints has failed
    response.clear_batch();
    *response.mutable_error() = txn::ToErrorInfo(status);
  }
  if (!status.ok()) co_return response;
  const size_t request_bytes = batch.ByteSizeLong();
  if (!steps.HasRoomFor(request_bytes + response.ByteSizeLong())) {
    steps.ForbidReplay();
    co_return response;
  }
  auto again = [&limits, kept = std::move(batch)](Statement&, txn::GraphTransaction& transaction) {
    return ReplayBatch(transaction, limits, kept);
  };
  steps.Record(std::move(again), response.SerializeAsString(), request_bytes);
  co_return response;
}

}  // namespace graphdb::cluster::statement
