// SimBucket: the one backup target of a world, and SimObjectStores: a node's access to it.
//
// A call takes effect in an event of the world, so it may do so after its node has died or has
// been told of an error.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/env/memory_object_store.h"
#include "core/env/random.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

inline constexpr char kBucketUrl[] = "s3://simulated/graph";

struct SimBucket {
  env::MemoryObjectStore store;
  uint32_t fault_ppm = 0;  // of calls
  Duration down_until;     // every call fails
  Duration full_until;     // every Put fails
  Duration calm_from;      // no call that has met a fault takes effect after it
  bool refuses_list = false;
  bool refuses_remove = false;
  // For each name, the number of further Puts that take effect but report an error.
  std::map<std::string, int> unconfirmed;
};

class SimObjectStores final : public env::ObjectStores {
 public:
  // `scheduler` and `bucket` outlive it, and it outlives the stores' calls.
  SimObjectStores(SimScheduler& scheduler, SimBucket& bucket, Random random)
      : scheduler_(scheduler), bucket_(bucket), random_(random) {}

  // Accepts only kBucketUrl.
  absl::StatusOr<std::shared_ptr<env::ObjectStore>> Open(const std::string& url) override;

 private:
  class Store;

  SimScheduler& scheduler_;
  SimBucket& bucket_;
  Random random_;
};

}  // namespace graphdb::sim
