// Hold: a hold on all shards, as the job that owns it sees it (docs/internals/migration.md).
//
//   auto hold = Hold::ForSnapshot(context);
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await hold->Take());
//   ... choose the timestamp, read, while the hold renews itself ...
//   status = co_await hold->Finish(timestamp);
//
// A hold that is neither finished nor released ends when its lease runs out, so a job may fail at
// any point. Renewals stop when the object is destroyed.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::control {

// One hold across the shards.
struct HoldView {
  v1::HoldInfo info;
  bool finished = true;  // on every shard
  uint64_t id_bound = 0;
  v1::IndexDefinitions indexes;
  std::vector<uint64_t> first_change;  // by shard; complete unless info.lost is set
};

// Oldest first. `replies` has one reply for each shard.
std::vector<HoldView> MergeHolds(const ControlReplies& replies);
// Null if there is none.
const HoldView* FindHold(const std::vector<HoldView>& holds, const std::string& id);

class Hold : public std::enable_shared_from_this<Hold> {
 public:
  static std::shared_ptr<Hold> ForSnapshot(const Context& context);
  static std::shared_ptr<Hold> ForDelta(const Context& context);
  // With `copied`, its timestamp is one of the other side of a live migration.
  static std::shared_ptr<Hold> ForReader(const Context& context, bool copied = false);
  // Takes over a hold that another job has left.
  static std::shared_ptr<Hold> Adopt(const Context& context, std::string id);
  Hold(const Context& context, v1::HoldKind kind);

  // A reader that has run for this long needs a hold.
  static Duration SlowAfter(const Context& context);
  // Call it before Take.
  void LimitLease(Duration lease_max);

  // Empty before Take.
  const std::string& id() const { return hold_.id(); }

  // A reader's hold keeps the versions from `timestamp` on. The others, and a reader's if it is 0,
  // cover every timestamp that is issued after the call.
  Task<absl::Status> Take(Timestamp timestamp = Timestamp());
  // For a reader that usually ends long before its versions would be collected.
  void TakeIfSlow(Timestamp timestamp);
  // Each returns kFailedPrecondition if the hold has ended.
  Task<absl::Status> Renew();
  Task<absl::Status> SetTimestamp(Timestamp timestamp, uint64_t id_bound,
                                  v1::IndexDefinitions indexes);
  // Keeps the changes above `timestamp` for holds.retention.
  Task<absl::Status> Finish(Timestamp timestamp);
  Task<absl::StatusOr<ControlReplies>> Release();
  void ReleaseInBackground();
  // Leaves the hold to its lease.
  void StopRenewing();

 private:
  Task<absl::Status> TryToTake(Timestamp timestamp);
  Task<absl::Status> SendRenewal(Duration duration, bool finish);
  void RenewLater();

  const Context& context_;
  Duration lease_;
  v1::ShardHold hold_;
  bool copied_ = false;
  bool stopped_ = false;
  env::TimerId timer_ = env::kNoTimer;
};

}  // namespace graphdb::cluster::control
