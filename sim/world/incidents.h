// Incidents: the failures in a world that oracles have yet to judge, and what may have caused them.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/cover.h"
#include "core/base/ids.h"
#include "core/shard/cluster_version.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

class Incidents {
 public:
  struct FailedCall {
    NodeId gateway;
    v1::ErrorInfo error;
  };
  // A node has stopped by itself, or has failed to start.
  struct Stop {
    NodeId node;
    absl::Status reason;
  };
  // The reason was that its program supports only this cluster version.
  struct TooOld {
    NodeId node;
    uint32_t version;
  };

  void NoteAnswer(NodeId gateway, const v1::ErrorInfo& error) {
    if (error.code() != 0) failed_calls_.push_back({gateway, error});
  }
  void NoteStop(NodeId node, uint32_t program_version, const absl::Status& reason) {
    stops_.push_back({node, reason});
    if (!shard::IsTooOld(reason)) return;
    GRAPHDB_COVER("world.old_program_stopped");
    too_old_.push_back({node, program_version});
  }
  // A node's folders, devices or config were changed in a way that may stop it.
  void NoteTampering() { tampered_ = true; }
  // Something has happened that may fail a request, such as a crash or an action of a fault plan.
  void NoteDisturbance() { disturbed_ = true; }

  // These return what has happened since their last call.
  std::vector<FailedCall> TakeFailedCalls() { return std::exchange(failed_calls_, {}); }
  std::vector<Stop> TakeStops() { return std::exchange(stops_, {}); }
  std::vector<TooOld> TakeTooOld() { return std::exchange(too_old_, {}); }

  bool tampered() const { return tampered_; }
  bool disturbed() const { return disturbed_; }

 private:
  std::vector<FailedCall> failed_calls_;
  std::vector<Stop> stops_;
  std::vector<TooOld> too_old_;
  bool tampered_ = false;
  bool disturbed_ = false;
};

}  // namespace graphdb::sim
