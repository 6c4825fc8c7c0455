// The two ends of a job's request that a node verify files of its engine (rule K1).
//
// Only the files with elements of the shards that the job has read are verified, at full speed, so
// the cost is about that of the job's own reads. That may still be hours, so the job polls. Its
// whole state is a message, which a client may carry from one request to the next.
//
// Invariants:
//   1. A ticket stands for a verification that began after the ticket was asked for. It therefore
//      covers the files that the job has read.
//   2. Requests that arrive during one verification share the next.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "proto/client.pb.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::control {

// Named limit "copy.verification_silences_max": failed polls of one node in a row.
inline constexpr uint32_t kVerificationSilencesMax = 10;

using PendingVerifications = google::protobuf::RepeatedPtrField<v1::PendingVerification>;

// Each node is listed once, with all its shards. Call it before the first poll.
void AddVerification(NodeId node, ShardId shard, PendingVerifications* pending);
// Asks each node once, which takes less than a second, and removes those whose files are intact.
// kDataLoss if a node has found damage, and kUnavailable if one has failed to answer too often.
Task<absl::Status> PollVerifications(const Context& context, PendingVerifications* pending);

// The node's end. It stops the node if a file is damaged.
class FileVerifier {
 public:
  explicit FileVerifier(const Context& context) : context_(context) {}

  // Waits briefly for the verification. A ticket that this process has not issued is replaced.
  Task<absl::StatusOr<v1::VerifyFiles>> Poll(v1::VerifyFiles request);

 private:
  void StartIfWanted();

  const Context& context_;
  // Verifications are numbered from 1.
  uint32_t wanted_ = 0;
  std::set<ShardId> wanted_shards_;  // of the next one
  uint32_t started_ = 0;
  uint32_t finished_ = 0;
  absl::Status result_;  // of the last one; damage is never forgotten
};

}  // namespace graphdb::cluster::control
