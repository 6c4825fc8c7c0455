// LogPacer: decides when the node's log begins its next block. A block costs a write and a sync
// whatever it holds, so one that waits for further appends saves processor time.
//
// Invariants:
//   1. A block begins in an event of its own, after those that were ready. It therefore holds all
//      appends that one frame of messages has caused.
//   2. After a block with kBusyAppends or more, the next one waits until `interval` has passed
//      since that one began. Otherwise it does not wait, so a lone client is not delayed.
//   3. A node without peers never waits. Its appends come only from its own clients, which are
//      waiting for the block.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "core/base/cover.h"
#include "core/base/threshold.h"
#include "core/env/env.h"
#include "core/raft/log/node_log.h"

namespace graphdb::cluster {

class LogPacer {
 public:
  static constexpr Threshold kBusyAppends{"busy-log-appends", 8};

  // With an interval of zero, every block begins at once.
  LogPacer(env::Env& env, raft::NodeLog& log, Duration interval)
      : env_(env), log_(log), interval_(interval) {}

  // As in raft::NodeLogHost.
  bool MayBeginBlock(bool has_peers) {
    if (interval_ == Duration() || std::exchange(released_, false)) return true;
    if (std::exchange(scheduled_, true)) return false;
    const Duration wait = next_block_ - env_.clock.Monotonic();
    if (has_peers && wait > Duration()) {
      GRAPHDB_COVER("cluster.log_paced");
      env_.scheduler.After(wait, "log.pace", [this] { Release(); });
    } else {
      env_.scheduler.Post("log.begin", [this] { Release(); });
    }
    return false;
  }

 private:
  void Release() {
    const uint64_t appends = log_.stats().appends - std::exchange(appends_, log_.stats().appends);
    next_block_ = env_.clock.Monotonic() + (appends >= kBusyAppends() ? interval_ : Duration());
    scheduled_ = false;
    released_ = true;
    log_.BeginBlock();
    released_ = false;
  }

  env::Env& env_;
  raft::NodeLog& log_;
  const Duration interval_;
  Instant next_block_;
  uint64_t appends_ = 0;  // of the log, at the last release
  bool scheduled_ = false;
  bool released_ = false;
};

}  // namespace graphdb::cluster
