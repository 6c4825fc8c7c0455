// MarkRecorder: notes when the oracle on this node issues which timestamps, and has the meta group
// store these time marks once a second (rule B5).
//
// The marks of the last second are lost if the node loses its leadership without a transfer. A time
// in that second then stands for the last stored mark, which is earlier.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/replica/step_detector.h"
#include "core/env/clock.h"
#include "core/env/kv_engine.h"
#include "core/shard/time_marks.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class MarkRecorder {
 public:
  // `meta` is this node's view. All outlive the recorder.
  MarkRecorder(const NodeOptions& options, env::Clock& clock, const env::KvReader& engine,
               const v1::MetaStateView& meta)
      : options_(options), clock_(clock), engine_(engine), meta_(meta) {}

  void BecameLeader();
  void NoteIssued(Timestamp first, Timestamp last);
  // The request that stores the unsaved marks, if one is due. A former leader sends it, too.
  std::optional<v1::MetaRequest> TakeDueRequest(bool leads);
  // The same for a leader that cannot wait. Unset if there is nothing to store.
  std::optional<v1::MetaRequest> TakeUnsaved();
  // A search from a timestamp finds only stored marks.
  absl::StatusOr<v1::FoundMarks> Find(const v1::FindMarks& request);
  // Whether the timestamps that are issued now get stored marks.
  bool stores() const;

 private:
  bool IsWanted() const;
  bool KeepsVersions() const;
  v1::MetaRequest TakeRequest(bool leads);
  uint64_t ClockMs() const;
  void ForgetStored();
  void WatchClocks(bool leads);
  // One mark for each occurrence of the time.
  absl::StatusOr<std::vector<shard::TimeMark>> FindTime(int64_t unix_ms) const;

  const NodeOptions& options_;
  env::Clock& clock_;
  const env::KvReader& engine_;
  const v1::MetaStateView& meta_;
  std::vector<shard::TimeMark> unsaved_;
  std::vector<v1::ClockStep> unsaved_steps_;
  StepDetector steps_{clock_};
  uint64_t last_stored_ = 0;  // PastState.last_timestamp, and when this node saw it change
  std::optional<Instant> last_stored_at_;
  // PastState.clock_ms when this node became the leader.
  uint64_t clock_base_ms_ = 0;
  Instant leads_since_;
  std::optional<Instant> sent_at_;
  bool sent_as_leader_ = true;
};

}  // namespace graphdb::cluster
