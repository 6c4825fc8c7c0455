#include "core/cluster/statement/patient_client.h"

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::statement {

Task<absl::StatusOr<v1::ShardResponse>> PatientClient::Send(ShardId shard,
                                                            v1::ShardRequest request) {
  const Timestamp ts(request.read().read_ts());
  for (;;) {  // ends when the statement is stopped
    absl::StatusOr<v1::ShardResponse> response = co_await inner_.Send(shard, request);
    if (response.ok() || !IsAwaited(ts) || GRAPHDB_MUTANT("rule-J3.read-waits")) {
      co_return response;
    }
    GRAPHDB_COVER("statement.driving_read_waits");
    co_await inner_.Sleep(kOutagePause);
  }
}

void PatientClient::BeginReads(Timestamp ts, const absl::Status* stop) {
  readers_.emplace_back(ts, stop);
  inner_.BeginReads(ts, stop);
}

void PatientClient::EndReads(Timestamp ts, const absl::Status* stop) {
  const auto found = absl::c_find(readers_, std::pair(ts, stop));
  if (found != readers_.end()) readers_.erase(found);
  inner_.EndReads(ts, stop);
}

bool PatientClient::IsAwaited(Timestamp ts) const {
  return absl::c_any_of(readers_,
                        [ts](const auto& one) { return one.first == ts && one.second->ok(); });
}

}  // namespace graphdb::cluster::statement
