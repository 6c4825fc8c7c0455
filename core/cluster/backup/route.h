// Which moments a target can restore, and which pieces lead to one of them (rule B4).
//
// Pieces of different chains are never combined. Neither are the branches of one chain
// (branches.h).
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/cluster/api/moment.h"
#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/piece.h"
#include "core/env/object_store.h"
#include "core/env/task.h"

namespace graphdb::cluster::backup {

// The pieces that have a manifest, each list in the order of their timestamps.
struct Chain {
  std::vector<Piece> fulls;
  std::vector<Piece> logs;
  bool moved = false;  // its database has since become the follower of a live migration
};

// A full snapshot and as much of the log as continues it without a hole.
struct Stretch {
  const Piece& last() const { return logs.empty() ? full : logs.back(); }

  Piece full;
  std::vector<Piece> logs;
  absl::Status hole;  // names the piece that is missing after them, if the log goes on
};

// By history, and then from the oldest to the newest. `prefix` is a history, or empty for all.
// `notes` may be null.
Task<absl::StatusOr<std::vector<Chain>>> ListChains(env::ObjectStore& store, Retry retry,
                                                    std::string prefix, Notes* notes = nullptr);

// Oldest first. Every moment that the chain can restore lies in exactly one.
std::vector<Stretch> StretchesOf(const Chain& chain);

struct Wish {
  std::optional<NamedMoment> moment;  // unset: the newest
  std::string history;                // may be empty if only one history has the moment
};

struct Route {
  Stretch pieces;  // no more than are needed
  Timestamp at;
  std::optional<int64_t> unix_ms;  // if it is known
  std::string warning;
};

// kDataLoss if a piece is missing, and kFailedPrecondition if the target never had the moment.
Task<absl::StatusOr<Route>> PlanRoute(env::ObjectStore& store, Wish wish, Retry retry = nullptr);

}  // namespace graphdb::cluster::backup
