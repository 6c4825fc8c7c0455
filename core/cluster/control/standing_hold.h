// A standing hold keeps the change log for a reader that goes on for good: the continuous backup or
// the change feed (rule B1).
//
//   hold = co_await TakeStandingHold(...);  ... record it in the meta group ...
//   log = co_await CloseLog(context, hold); ... read every shard through log.at ...
//   co_await AdvanceHold(context, hold, log, log.at);
//
// Invariants:
//   1. A hold expires soon unless it is advanced, and it is advanced only after it was recorded. It
//      is released before its record is removed. So no hold lasts that nobody knows of.
//   2. After CloseLog, the returned ranges have every commit in (changes_above, at].
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

struct ClosedLog {
  Timestamp at;
  Timestamp changes_above;
  std::vector<v1::ReadChanges> ranges;  // by shard
  uint64_t budget_used_percent = 0;     // on the fullest shard
  bool expires = false;                 // the hold has not been advanced on every shard yet
  // Set if a switch of a live migration has ended the log for good. Its timestamp is `at`.
  std::optional<v1::Moment> end;
};

// kFailedPrecondition if this database is not the primary of its live migration. With
// `follows_stream`, it must be the follower in that stream instead, and the caller sets `begin`.
Task<absl::StatusOr<v1::StandingHold>> TakeStandingHold(const Context& context, v1::HoldKind kind,
                                                        std::string history,
                                                        uint64_t follows_stream = 0);
Task<absl::Status> ReleaseStandingHold(const Context& context, v1::StandingHold hold);

// Closes every shard at a new timestamp, or finds the log ended. kDataLoss says why the hold is
// lost for good. `shards` receives their replies, also if these are the reason for an error.
Task<absl::StatusOr<ClosedLog>> CloseLog(const Context& context, v1::StandingHold hold,
                                         std::vector<v1::ShardControlReply>* shards = nullptr);

// Lets the shards drop the changes through `through`, which must not be above `log.at`.
Task<absl::Status> AdvanceHold(const Context& context, v1::StandingHold hold, const ClosedLog& log,
                               Timestamp through);

// Returns the next records of `*range` as in ChangePage.packed, and removes them from the range.
Task<absl::StatusOr<std::string>> ReadChangePage(const Context& context, ShardId shard,
                                                 v1::ReadChanges* range);

// A recovery may lose commits while they are read. So what was read counts only if this succeeds
// for a state of the meta group that is read afterwards. Errors are kDataLoss.
absl::Status CheckHistoryOf(const v1::StandingHold& hold, const v1::MetaStateView& meta);

}  // namespace graphdb::cluster::control
