#include "core/cluster/live/digest_scan.h"

#include <algorithm>

#include "core/cluster/live/pace.h"

namespace graphdb::cluster::live {
namespace {

// A digest only reads, so a throttle allows it this many times the keys of a backfill.
constexpr uint64_t kSpeedup = 3;
// Each step is a log entry, whose sync delays the writes of clients.
constexpr uint64_t kThrottledStepsPerSecond = 50;
constexpr uint32_t kEntriesPerCall = 16;
// A step runs on the event loop. On a side without a budget it is short, and a pause follows it.
constexpr uint32_t kUnpacedKeys = 1'000;
constexpr Duration kUnpacedPause = Duration::Milliseconds(4);
constexpr Duration kRetryPause = Duration::Milliseconds(100);

}  // namespace

void DigestScan::Start() {
  if (running_ || complete_) return;
  running_ = true;
  Spawn(Run(), [self = shared_from_this()] { self->running_ = false; });
}

void DigestScan::Note(const v1::ShardDigest& digest) {
  if (!digest.complete()) return;
  complete_ = true;
  keys_ = digest.nodes() + 3 * digest.relationships();
}

// One shard at a time, because a single node applies the entries of all its shards on one thread.
Task<void> DigestScan::Run() {
  uint32_t shard = 1;
  while (!stopped_ && !complete_) {
    const uint64_t per_second = std::min(throttle_, uint64_t{1} << 40) * kSpeedup;
    uint32_t keys = KeysPerStep(context_.options.live.digest_keys * kEntriesPerCall, per_second,
                                kThrottledStepsPerSecond);
    const Instant begun = context_.router.Now();
    const bool yields = keys > kUnpacedKeys && !side_paces_;
    if (yields) keys = kUnpacedKeys;
    v1::SideRequest request;
    request.mutable_digest()->set_stream(ends_.stream);
    request.mutable_digest()->set_entries_max(keys);
    request.set_digest_shard(shard);
    const absl::StatusOr<v1::SideReply> reply =
        co_await ends_.link->Call(ends_.source, side_, std::move(request));
    const bool stepped = reply.ok() && !reply->refused();
    if (stepped) {
      Note(reply->state().digest());
      shard = reply->digest_shard();
      side_paces_ = reply->digest_is_paced();
    }
    Duration pause = stepped ? TimeFor(keys, per_second) : kRetryPause;
    if (yields) pause = std::max(pause, std::min(context_.router.Now() - begun, kUnpacedPause));
    co_await context_.router.Sleep(pause);
  }
}

}  // namespace graphdb::cluster::live
