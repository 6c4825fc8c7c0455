// Backfill: copies the primary's graph at one timestamp, and then its retry records.
//
// Several pages are on their way at once. The progress covers only those pages that the follower
// has stored together with all before them, and after an error the copy continues from there.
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

  PendingReply Fetch(const std::string& after) const;
  Task<absl::StatusOr<Duration>> CopyPage();
  Task<absl::Status> AwaitOldest();
  Task<absl::Status> CopyRetries();
  Instant Now() const { return context_.env.clock.Monotonic(); }

  const Context& context_;
  const StreamEnds ends_;
  v1::LiveProgress& progress_;
  uint64_t throttle_ = 0;
  Pace pace_;
  std::optional<PendingReply> next_;  // the page after the last of `sent_`
  std::deque<SentPage> sent_;
  // The primary's check of the pages up to `tally_after_`. It is no part of the checkpoint.
  v1::CopyTally tally_;
  std::string tally_after_;
  int failures_ = 0;  // in a row, while the primary verifies its files
};

}  // namespace graphdb::cluster::live
