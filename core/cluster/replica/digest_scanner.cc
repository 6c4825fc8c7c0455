#include "core/cluster/replica/digest_scanner.h"

#include <utility>

#include "core/base/cover.h"
#include "core/cluster/replica/applied_record.h"
#include "core/shard/live_digest.h"
#include "core/shard/records.h"

namespace graphdb::cluster {

struct DigestScanner::Scan {
  uint64_t stream = 0;
  std::unique_ptr<env::KvReader> snapshot;
  v1::ShardDigest maintained;  // in the snapshot
  bool running = false;
  // A worker owns these two while a step is running.
  v1::ShardDigest scanned;
  absl::Status status;
};

std::optional<v1::ShardDigest> DigestScanner::Awaiting(uint64_t stream) const {
  // There is no such record while a Raft snapshot replaces the shard's keys.
  if (!ReadApplied(kv_, shard_).value_or(std::nullopt).has_value()) return std::nullopt;
  const auto state =
      shard::GetRecord<v1::ShardStateRecord>(kv_, "shard state", shard::StateKey(shard_))
          .value_or(std::nullopt);
  if (!state.has_value() || state->live().role().stream() != stream) return std::nullopt;
  if (!state->live().digest().awaits_scan()) return std::nullopt;
  return state->live().digest();
}

void DigestScanner::Step(const v1::DigestStep& step, const storage::SlotSet& slots, Done done) {
  std::optional<v1::ShardDigest> maintained = Awaiting(step.stream());
  if (!maintained.has_value()) return done(std::nullopt);
  if (scan_ == nullptr || scan_->stream != step.stream()) {
    scan_ = std::make_shared<Scan>(step.stream(), kv_.Snapshot(), *std::move(maintained));
  }
  if (std::exchange(scan_->running, true)) return done(std::nullopt);
  auto work = [scan = scan_, slots, keys = step.scan_keys_max()] {
    scan->status = shard::LiveDigest(*scan->snapshot, &scan->scanned).Extend(slots, keys);
  };
  auto finish = [this, scan = scan_, done = std::move(done)]() mutable {
    scan->running = false;
    if (!scan->status.ok()) {
      if (scan_ == scan) scan_.reset();
      return done(scan->status);
    }
    if (!scan->scanned.complete()) return done(std::nullopt);
    GRAPHDB_COVER("live.digest_scanned");
    done(shard::DigestDifference(scan->scanned, scan->maintained));
  };
  if (workers_ != nullptr) {
    return workers_->Run(env::Workers::Lane::kBackground, "live.digest", std::move(work),
                         std::move(finish));
  }
  work();
  finish();
}

void DigestScanner::Tick() {
  if (scan_ != nullptr && !Awaiting(scan_->stream).has_value()) scan_.reset();
}

}  // namespace graphdb::cluster
