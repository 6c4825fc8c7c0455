// IndexFollower: the part of the driver that passes the primary's indexes and constraints to the
// follower, beside the steps of one stream. The calls are served by side_indexes.h.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/live/stream_calls.h"

namespace graphdb::cluster::live {

class IndexFollower : public std::enable_shared_from_this<IndexFollower> {
 public:
  IndexFollower(const Context& context, StreamEnds ends)
      : context_(context), ends_(std::move(ends)) {}

  // Whether the last comparison left nothing to wait for.
  bool settled() const { return state_ == State::kReady || state_ == State::kUnsupported; }
  bool was_ever_settled() const { return was_ever_settled_; }

  // Starts a comparison if one is due.
  void Poll();
  // Whether a comparison that began after `instant` has ended. If not, one becomes due.
  bool ComparedSince(Instant instant);

  // The condition of a cutover or rollback. `indexes` is null if no driver runs the stream.
  static v1::MigrationCheck Check(const IndexFollower* indexes);

 private:
  enum class State : uint8_t {
    kUnknown,
    kDifferent,
    kUnsupported,  // the primary has definitions, and the follower is below cluster version 3
    kBuilding,
    kReady,
  };

  Task<absl::Status> Compare();
  SideResult Call(Side side, v1::SideRequest request);

  const Context& context_;
  const StreamEnds ends_;
  State state_ = State::kUnknown;
  v1::SideState primary_;
  std::string error_;  // of the last comparison
  bool was_ever_settled_ = false;
  bool running_ = false;
  Instant due_;
  std::optional<Instant> compared_at_;  // when the last comparison that has ended began
};

}  // namespace graphdb::cluster::live
