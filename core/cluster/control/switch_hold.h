// The hold that a side of a live migration takes for its continuous backup when it becomes the
// primary (rule B11). It keeps the graph of that moment and every later change.
//
// With a hold, the pause in writes at a switch does not depend on the backup's target. A follower
// that logged what it applies could keep one chain throughout, but every commit would be stored
// twice, and it has neither the primary's time marks nor the timestamps of its schema changes.
//
// Invariants:
//   1. Its id names the backup, so a backup that was started later does not use it.
//   2. It expires unless the backup renews it, so no hold lasts that nobody knows of.
//   3. The shard keeps a mark of its last one, and each one has the mark of the one before it. A
//      hold that ends before the backup has seen it is therefore noticed.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

inline constexpr uint64_t kSwitchHoldMs = 86'400'000;

// Adds the hold to the entry that lets a follower serve clients, if a backup is running. No version
// of the follower is above `copied_through`.
void AddSwitchHold(const Context& context, const v1::MetaStateView& meta, Timestamp copied_through,
                   v1::SetLiveRole* set);

// Whether the hold was taken at a switch for the backup that `meta` describes.
bool IsSwitchHoldOf(const v1::MetaStateView& meta, const v1::ShardHold& hold);
bool IsSwitchHoldOf(const v1::MetaStateView& meta, const v1::SwitchHoldMark& mark);

}  // namespace graphdb::cluster::control
