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
constexpr Duration kRetryPause = Duration::Milliseconds(100);

}  // namespace

void DigestScan::Start() {
  if (running_ || complete_) return;
  running_ = true;
  Spawn(Run(), [self = shared_from_this()](bool) { self->running_ = false; });
}

void DigestScan::Note(const v1::ShardDigest& digest) {
  if (!digest.complete()) return;
  complete_ = true;
  keys_ = digest.nodes() + 3 * digest.relationships();
}

// One shard at a time, because a single node applies the entries of all its shards on one thread.
Task<bool> DigestScan::Run() {
  uint32_t shard = 1;
  while (!stopped_ && !complete_) {
    const uint64_t per_second = std::min(throttle_, uint64_t{1} << 40) * kSpeedup;
    const uint32_t keys = KeysPerStep(context_.options.live.digest_keys * kEntriesPerCall,
                                      per_second, kThrottledStepsPerSecond);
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
    }
    (void)co_await context_.router.Sleep(stepped ? TimeFor(keys, per_second) : kRetryPause);
  }
  co_return true;
}

}  // namespace graphdb::cluster::live
