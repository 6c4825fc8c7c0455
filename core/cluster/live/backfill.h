// Backfill: copies the primary's graph at one timestamp, and then its retry records.
//
// If this cluster is the follower, it gathers the pages into sorted runs (run_sender.h). Otherwise,
// and below cluster version 10, each page is written by log entries, several pages at once. The
// progress covers only those pages that the follower has stored together with all before them, and
// after an error the copy continues from there.
//
// The copy is done only after the primary has checked its totals (checked_page.h).
//
// Errors are those of stream_calls.h, with kOutOfRange also if that check fails. One step runs at a
// time. Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/control/run_sender.h"
#include "core/cluster/live/pace.h"
#include "core/cluster/live/stream_calls.h"

namespace graphdb::cluster::live {

class Backfill {
 public:
  Backfill(const Context& context, StreamEnds ends, v1::LiveProgress* progress)
      : context_(context), ends_(std::move(ends)), progress_(*progress) {}

  // In keys per second; 0 is no limit.
  void SetThrottle(uint64_t throttle, bool paused);
  // Forgets the pages that are on their way. The next step begins at the progress.
  void Restart();

  // Copies a page of the graph or of the retry records. Returns how long to wait before the next.
  Task<absl::StatusOr<Duration>> Step();
  uint64_t RemainingMs(uint64_t keys_left) const;

 private:
  struct SentPage {
    v1::SideReply page;  // without its versions
    PendingReply stored;
  };

  // The pages that have been staged and not yet ingested.
  struct OpenRun {
    control::RunSender sender;
    Instant begun;
    uint64_t keys = 0;
  };

  bool UsesRuns() const;
  PendingReply Fetch(const std::string& after) const;
  void FetchAfter(const v1::SideReply& page, bool was_quick);
  Task<absl::StatusOr<Duration>> CopyPage();
  // Both fetch the next page, too.
  Task<absl::Status> WritePage(v1::SideReply page);
  Task<absl::Status> StagePage(v1::SideReply page, Instant asked);
  Task<absl::Status> AwaitOldest();
  void NoteStored(const v1::SideReply& last_page, uint64_t keys);
  Task<absl::Status> CopyRetries();
  Instant Now() const { return context_.env.clock.Monotonic(); }

  const Context& context_;
  const StreamEnds ends_;
  v1::LiveProgress& progress_;
  uint64_t throttle_ = 0;
  Pace pace_;
  std::optional<PendingReply> next_;  // the page after the last of `sent_` or `run_`
  std::deque<SentPage> sent_;
  std::optional<OpenRun> run_;
  int refused_runs_ = 0;
  // The primary's check of the pages up to `tally_after_`. It is no part of the checkpoint.
  v1::CopyTally tally_;
  std::string tally_after_;
  int failures_ = 0;  // in a row, while the primary verifies its files
};

}  // namespace graphdb::cluster::live
