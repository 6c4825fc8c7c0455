// Stream: moves the primary's graph and changes to the follower, one bounded step at a time, and
// knows how far the follower has come (rules M4 and M5). It runs the rounds of streaming itself,
// and leaves the first copy to Backfill and the digests to DigestScan.
//
// Invariants:
//   1. `progress` claims only what is durable on the follower.
//   2. The primary may drop only what a checkpoint in the meta group covers.
//   3. A fresh timestamp comes from a round that began after it was asked for.
//
// Errors are those of stream_calls.h. One step runs at a time. Deterministic thread only.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/cluster/live/backfill.h"
#include "core/cluster/live/digest_scan.h"
#include "core/cluster/live/feed_follower.h"
#include "core/cluster/live/index_follower.h"
#include "core/cluster/live/pace.h"
#include "core/cluster/live/stream_calls.h"

namespace graphdb::cluster::live {

// Raises each part of `progress` to that of `other`. Returns whether any has risen.
bool MergeProgress(const v1::LiveProgress& other, v1::LiveProgress* progress);

class Stream {
 public:
  struct Fenced {
    uint64_t timestamp = 0;
    uint64_t id_bound = 0;
    v1::SideState primary;
    v1::SideState follower;
    std::optional<v1::FeedLoss> feed_loss;
  };

  Stream(const Context& context, Link& link, const v1::LiveState& state);
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  uint64_t id() const { return ends_.stream; }
  const v1::LiveProgress& progress() const { return progress_; }
  // Adopts the settings and the checkpoint of a newer state with the same stream.
  void Follow(const v1::LiveState& state);
  // Fails the waiting readers and stops the digest scans.
  void End();

  // Copies a page of the graph or of the retry records. Returns how long to wait before the next.
  Task<absl::StatusOr<Duration>> CopyStep() { return backfill_.Step(); }
  // Pulls and applies changes. Returns how long to wait unless a reader arrives.
  Task<absl::StatusOr<Duration>> Round();
  // Fences the primary and applies everything that it has.
  Task<absl::StatusOr<Fenced>> Drain(v1::AssignRole fence);
  // Starts the scan that computes a side's digest, unless it is running or complete.
  void ComputeDigest(Side side);

  const std::shared_ptr<IndexFollower>& indexes() const { return indexes_; }

  // Resolves with a timestamp as in DriverRequest.fresh, or with 0 after LiveOptions::read_wait.
  // It is 0 at once until the follower has built its indexes, without which a lookup is a scan.
  Completion<uint64_t> AwaitFresh();
  bool HasReaders() const { return !arrived_.empty() || !readers_.empty(); }

  // The age of the last state of the primary that the follower has completely. Unset: none yet.
  std::optional<Duration> Lag() const;
  bool DigestsReady() const { return primary_.digest->complete() && follower_.digest->complete(); }
  bool FollowerIsReadOnly() const { return follower_.read_only && !primary_.read_only; }
  void Describe(const v1::LiveState& state, v1::MigrationStatus* status) const;

 private:
  struct SideFacts {
    std::shared_ptr<DigestScan> digest;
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

  // Takes the versions and retry records out of `read`.
  Task<absl::StatusOr<v1::SideState>> Apply(v1::SideReply* read, bool every_shard);
  void Advance(const v1::SideReply& pulled, Instant begun);
  void ServeReaders();
  static void Note(const v1::SideState& state, SideFacts* facts);
  uint64_t CollectBelow();
  Instant Now() const { return context_.env.clock.Monotonic(); }

  const Context& context_;
  const StreamEnds ends_;
  SideFacts primary_;
  SideFacts follower_;
  const std::shared_ptr<IndexFollower> indexes_ = std::make_shared<IndexFollower>(context_, ends_);
  FeedFollower feed_{context_, ends_};

  v1::LiveProgress progress_;
  v1::LiveProgress checkpoint_;
  Backfill backfill_;
  std::optional<Target> target_;
  std::optional<Instant> complete_at_;
  std::optional<Instant> announced_at_;  // when all the follower's shards were told `through`
  bool unannounced_ = false;             // they have received versions since
  uint64_t id_bound_ = 0;
  std::deque<std::pair<Instant, uint64_t>> history_;  // of `through`

  std::vector<Completion<uint64_t>> arrived_;  // since the last round began
  std::vector<Reader> readers_;

  uint64_t lag_records_ = 0;
  uint64_t records_shipped_ = 0;
  Pace pace_;
};

}  // namespace graphdb::cluster::live
