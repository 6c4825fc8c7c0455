// Stream: moves the primary's graph and changes to the follower, one bounded step at a time, and
// knows how far the follower has come (rules M4 and M5).
//
// Invariants:
//   1. `progress` claims only what is durable on the follower.
//   2. The primary may drop only what a checkpoint in the meta group covers.
//   3. A fresh timestamp comes from a round that began after it was asked for.
//
// Errors of the steps: kOutOfRange if the primary has dropped what the follower needs, and kAborted
// if a side has another role. Any other error is transient.
//
// One step runs at a time. Deterministic thread only.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/cluster/live/link.h"

namespace graphdb::cluster::live {

// Raises each part of `progress` to that of `other`. Returns whether any has risen.
bool MergeProgress(const v1::LiveProgress& other, v1::LiveProgress* progress);

class Stream : public std::enable_shared_from_this<Stream> {
 public:
  struct Fenced {
    uint64_t timestamp = 0;
    uint64_t id_bound = 0;
    v1::SideState primary;
    v1::SideState follower;
  };

  Stream(const Context& context, Link& link, const v1::LiveState& state);

  uint64_t id() const { return id_; }
  const v1::LiveProgress& progress() const { return progress_; }
  // Adopts the settings and the checkpoint of a newer state with the same stream.
  void Follow(const v1::LiveState& state);
  // Fails the waiting readers and stops the digest scans.
  void End();

  // Copies a page of the graph or of the retry records. Returns how long to wait before the next.
  Task<absl::StatusOr<Duration>> CopyStep();
  // Pulls and applies changes. Returns how long to wait unless a reader arrives.
  Task<absl::StatusOr<Duration>> Round();
  // Fences the primary and applies everything that it has.
  Task<absl::StatusOr<Fenced>> Drain(v1::AssignRole fence);
  // Starts the scan that computes a side's digest, unless it is running or complete.
  void ComputeDigest(Side side);

  // Resolves with a timestamp as in DriverRequest.fresh, or with 0 after LiveOptions::read_wait.
  Completion<uint64_t> AwaitFresh();
  bool HasReaders() const { return !arrived_.empty() || !readers_.empty(); }

  // The age of the last state of the primary that the follower has completely. Unset: none yet.
  std::optional<Duration> Lag() const;
  bool DigestsReady() const { return primary_.digest_ready && follower_.digest_ready; }
  bool FollowerIsReadOnly() const { return follower_.read_only && !primary_.read_only; }
  void Describe(v1::MigrationStatus* status) const;

 private:
  struct SideFacts {
    Side side;
    bool digest_running = false;
    bool digest_ready = false;
    bool read_only = false;
  };
  struct Reader {
    Completion<uint64_t> fresh;
    uint64_t timestamp = 0;
  };
  // What a pull found in the primary's logs, until all of it is applied.
  struct Target {
    v1::LogPosition end;
    uint64_t resolved = 0;
    Instant begun;
  };
  // A rate since the first sample.
  struct Pace {
    std::optional<std::pair<Instant, uint64_t>> first;
    uint64_t RemainingMs(Instant now, uint64_t done, uint64_t remaining) const;
  };

  Task<absl::StatusOr<v1::SideReply>> CallPrimary(v1::SideRequest request);
  Completion<absl::StatusOr<v1::SideReply>> FetchPage(const std::string& after);
  Task<absl::StatusOr<Duration>> CopyPage();
  Task<absl::Status> CopyRetries();
  // Takes the versions and retry records out of `read`.
  Task<absl::StatusOr<v1::SideState>> Apply(v1::SideReply* read, bool every_shard);
  void Advance(const v1::SideReply& pulled, Instant begun);
  void ServeReaders();
  void Note(const v1::SideState& state, SideFacts* facts);
  Task<bool> RunDigest(SideFacts* facts);
  uint64_t CollectBelow();
  Instant Now() const { return context_.env.clock.Monotonic(); }

  const Context& context_;
  Link& link_;
  const SourceName source_;
  const uint64_t id_;
  SideFacts primary_;
  SideFacts follower_;
  bool ended_ = false;
  bool paused_ = false;
  uint64_t throttle_ = 0;

  v1::LiveProgress progress_;
  v1::LiveProgress checkpoint_;
  std::optional<Completion<absl::StatusOr<v1::SideReply>>> next_page_;
  std::optional<Target> target_;
  std::optional<Instant> complete_at_;
  std::optional<Instant> announced_at_;  // when all the follower's shards were told `through`
  bool unannounced_ = false;             // they have received versions since
  uint64_t id_bound_ = 0;
  std::deque<std::pair<Instant, uint64_t>> history_;  // of `through`

  std::vector<Completion<uint64_t>> arrived_;  // since the last round began
  std::vector<Reader> readers_;

  uint64_t keys_total_ = 0;
  uint64_t lag_records_ = 0;
  uint64_t records_shipped_ = 0;
  Pace copy_pace_;
  Pace stream_pace_;
};

}  // namespace graphdb::cluster::live
