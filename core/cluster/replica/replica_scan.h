// ReplicaScan: counts and digest of one replica of a shard at a timestamp.
//
//   ReplicaScan scan(options, env, router, group, ts);
//   status = co_await scan.SettleOnLeader();      // or WaitApplied(leader's index)
//   stats = co_await scan.Run([] { return true; });
//
// Invariants:
//   1. After SettleOnLeader nothing can be committed at or below the timestamp
//      on this shard any more: the read floor is above it, and every intent
//      that could have been is resolved.
//   2. A replica that has applied at least what the settled leader had shows
//      the same state at the timestamp.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "core/cluster/replica/counting_reader.h"
#include "core/cluster/replica/group_host.h"
#include "core/cluster/topology/router.h"
#include "core/env/task.h"
#include "core/storage/slots.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

// 32 hex digits, as Hash128::ToHex writes them.
bool ParseHash128(absl::string_view hex, Hash128* out);

class ReplicaScan {
 public:
  static constexpr Duration kPoll = Duration::Milliseconds(20);
  static constexpr int kPollsMax = 500;
  // For a replica that is behind. Where two are, whoever asks still waits.
  static constexpr int kPollsBehindMax = 250;

  // At kMaxTimestamp it scans the newest versions, including those of an unfinished import.
  ReplicaScan(const NodeOptions& options, env::Env& env, Router& router, const GroupHost& group,
              Timestamp ts);

  // `copied` is as in ReadRequest.
  Task<absl::Status> SettleOnLeader(bool copied);
  Task<absl::Status> WaitApplied(LogIndex index);
  // kCancelled as soon as nobody waits for it. `structure` is as in StatsRequest. If the scan
  // contradicts the maintained counts, the group's host is told and the result is kDataLoss. A scan
  // for a `recount` only reports the numbers.
  Task<absl::StatusOr<v1::ShardStats>> Run(std::function<bool()> awaited, bool structure = false,
                                           bool recount = false);

 private:
  absl::Status CheckCounts(const CountingReader& reader, bool recount, v1::ShardStats* stats) const;
  // Of transactions that may still commit at or below the timestamp.
  absl::StatusOr<bool> HasIntents() const;
  // The timestamp to scan at, given the shard's state.
  absl::StatusOr<Timestamp> VisibleAt(const env::KvReader& reader) const;
  Task<absl::StatusOr<uint64_t>> CountDangling(const env::KvReader& reader, Timestamp ts,
                                               std::function<bool()> awaited);

  env::Env& env_;
  Router& router_;
  const GroupHost& group_;
  const std::string node_;
  const Timestamp ts_;
  const uint32_t step_entries_;
  storage::SlotSet slots_;
};

}  // namespace graphdb::cluster
