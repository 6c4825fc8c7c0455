// PatientClient: a ShardClient whose reads outlast a shard without a leader (rule J3).
//
// A statement that runs in batches cannot begin again, so its own reads go through this client.
// Between BeginReads and EndReads, a read without an answer is sent again until it is stopped.
//
// Deterministic thread only. Outlives its calls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::statement {

// Between two attempts of a read or a batch that has found a shard unavailable.
inline constexpr Duration kOutagePause = Duration::Milliseconds(100);

class PatientClient final : public txn::ShardClient {
 public:
  explicit PatientClient(txn::ShardClient& inner) : inner_(inner) {}

  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId shard, v1::ShardRequest request) override;
  ShardClient& Lasting() override { return inner_.Lasting(); }
  void BeginReads(Timestamp ts, const absl::Status* stop) override;
  void EndReads(Timestamp ts, const absl::Status* stop) override;

  Task<absl::StatusOr<Timestamp>> GetTimestamp() override { return inner_.GetTimestamp(); }
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t count) override {
    return inner_.AllocateIds(count);
  }
  uint64_t IdFloor() const override { return inner_.IdFloor(); }
  uint32_t ClusterVersion() const override { return inner_.ClusterVersion(); }
  Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Schema() override {
    return inner_.Schema();
  }
  bool HoldsVersion() const override { return inner_.HoldsVersion(); }
  absl::StatusOr<std::string> RunProgram(absl::string_view program,
                                         std::vector<graph::Node> nodes) override {
    return inner_.RunProgram(program, std::move(nodes));
  }
  Task<void> Sleep(Duration duration) override { return inner_.Sleep(duration); }
  Instant Now() const override { return inner_.Now(); }
  const shard::ShardMap& map() const override { return inner_.map(); }

 private:
  bool IsAwaited(Timestamp ts) const;

  txn::ShardClient& inner_;
  std::vector<std::pair<Timestamp, const absl::Status*>> readers_;
};

}  // namespace graphdb::cluster::statement
