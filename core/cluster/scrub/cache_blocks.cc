#include "core/cluster/scrub/cache_blocks.h"

#include <algorithm>

#include "core/base/cover.h"
#include "core/cluster/scrub/throttle.h"
#include "core/env/cache_files.h"

namespace graphdb::cluster::scrub {
namespace {

constexpr uint64_t kCacheBytesPerStep = uint64_t{1} << 20;

}  // namespace

Task<uint64_t> VerifyCacheBlocks(env::Env* env, BackgroundBudget* budget,
                                 uint64_t bytes_per_second) {
  env::CacheFiles* const files = env->cache_files;
  // Blocks beyond this end are new, and wait for the next scrub.
  const uint64_t end = files == nullptr ? 0 : files->mapped_bytes();
  Throttle throttle;
  for (uint64_t offset = 0; offset < end; offset += kCacheBytesPerStep) {
    GRAPHDB_COVER("scrub.cache_verified");
    const uint64_t bytes = std::min(kCacheBytesPerStep, end - offset);
    const auto verify = [files, offset, bytes] {
      files->VerifyBlocks(offset, bytes);
      return true;
    };
    (void)co_await budget->StepOnWorker("scrub.cache", verify);
    Completion<void> paused;
    env->scheduler.After(throttle.AfterStep(bytes, bytes_per_second, env->clock.Monotonic()),
                         "scrub.cache", [paused]() mutable { paused.Resolve(); });
    co_await paused;
  }
  co_return end;
}

}  // namespace graphdb::cluster::scrub
