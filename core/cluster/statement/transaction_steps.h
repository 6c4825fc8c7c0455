// TransactionSteps: what the steps of one open transaction work on, and the record of those that
// have been answered.
//
// A transaction that cannot commit at its timestamp may be *replayed* at a later one: its steps run
// again without a client, and it goes on only if each has the result that was sent (rule T11).
//
// Invariant: every step that succeeds is either recorded or forbids a replay.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/threshold.h"
#include "core/cluster/statement/deferred_reads.h"
#include "core/cluster/statement/statement.h"
#include "core/txn/client/interactive_transaction.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// txn.replay_bytes_max: of the requests and results of one transaction.
inline constexpr Threshold kReplayBytesMax{"replay-bytes", 64u << 10};
// The parameters of a larger request do not identify its transaction.
inline constexpr size_t kFingerprintBytesMax = 4u << 10;

class TransactionSteps final : public txn::EarlierSteps {
 public:
  // Runs a step again as a part of the given request, and returns its encoded result.
  using Again = absl::AnyInvocable<txn::AsyncOr<std::string>(Statement&, txn::GraphTransaction&)>;

  // `holder` is the request that keeps the transaction open.
  explicit TransactionSteps(Statement& holder) : holder_(holder) {}

  // One of them is called before the first step.
  void Attach(txn::GraphTransaction& read_only) { read_only_ = &read_only; }
  void Attach(txn::InteractiveTransaction& interactive);

  // These enclose each step. The response has at most an error.
  Task<v1::ClientResponse> Begin(Statement& step, uint64_t shape);
  void End();

  // For the running step.
  bool contended() const { return contended_; }
  // Has an effect only in the first step.
  void Identify(const google::protobuf::MessageLite& request);
  // Takes `run` and `may_repeat`, and fills in the other fields.
  Task<absl::Status> Run(txn::InteractiveStep step);
  bool HasRoomFor(size_t bytes) const { return CanReplay() && bytes_ + bytes <= kReplayBytesMax(); }
  void Record(Again again, std::string result, size_t request_bytes);
  void ForbidReplay();

  txn::GraphTransaction& transaction() const;
  DeferredReads& deferred() { return deferred_; }
  size_t MemoryBytes() const;

  bool CanReplay() const override { return interactive_ != nullptr && !replay_forbidden_; }
  size_t count() const override { return recorded_.size(); }
  Task<bool> Replay(size_t number, txn::GraphTransaction& transaction) override;

 private:
  struct Recorded {
    Again again;
    std::string result;
  };

  Statement& holder_;
  txn::GraphTransaction* read_only_ = nullptr;
  txn::InteractiveTransaction* interactive_ = nullptr;
  DeferredReads deferred_;
  std::vector<Recorded> recorded_;
  size_t bytes_ = 0;  // of their requests and results
  bool replay_forbidden_ = false;
  bool is_first_ = true;

  Statement* step_ = nullptr;  // that is running
  uint64_t shape_ = 0;
  bool contended_ = false;
};

uint64_t ShapeOfBatch(const v1::BatchRequest& batch);
// `limits` outlives the transaction.
Task<v1::ClientResponse> RunBatchStep(TransactionSteps& steps, const txn::TransactionLimits& limits,
                                      v1::BatchRequest batch);

}  // namespace graphdb::cluster::statement
