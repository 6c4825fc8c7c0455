// DigestScanner: finds what a shard's digest lacks while it awaits a scan (rule M3,
// core/shard/live_digest.h).
//
// It reads one snapshot of the engine on workers, a step for each request of the migration's
// driver, so the driver's throttle and pauses apply. A restarted node or another leader begins
// again.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/env/workers.h"
#include "core/storage/slots.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class DigestScanner {
 public:
  // DigestStep.missing if the scan has ended. After an error, the next step begins again.
  using Result = absl::StatusOr<std::optional<v1::ShardDigest>>;
  using Done = absl::AnyInvocable<void(Result)>;

  // `workers` may be null, as in env::Env.
  DigestScanner(env::KvEngine& kv, env::Workers* workers, ShardId shard)
      : kv_(kv), workers_(workers), shard_(shard) {}

  // `done` runs at once if the digest awaits no scan for this stream, or if a step is under way.
  void Step(const v1::DigestStep& step, const storage::SlotSet& slots, Done done);
  // Releases the snapshot if it is no longer needed. Called periodically.
  void Tick();

 private:
  struct Scan;

  // The digest of `stream` in the engine, if it awaits a scan.
  std::optional<v1::ShardDigest> Awaiting(uint64_t stream) const;

  env::KvEngine& kv_;
  env::Workers* const workers_;
  const ShardId shard_;
  std::shared_ptr<Scan> scan_;
};

}  // namespace graphdb::cluster
