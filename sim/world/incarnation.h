// World::Incarnation: the ports and the program of one life of a node. Private to World.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "sim/env/sim_cache_files.h"
#include "sim/env/sim_loops.h"
#include "sim/env/sim_workers.h"
#include "sim/world/world.h"
#include "sim/world/write_back_engine.h"

namespace graphdb::sim {

// All that hangs off one life of a node. The program is last: it is destroyed
// first, while its ports are still there.
struct World::Incarnation {
  Incarnation(World& world, Slot& slot, Life its_life, const ClockModel& clock_model)
      : life(its_life),
        clock(world.loop_, clock_model),
        scheduler(world.loop_, clock, life),
        network(world.fabric_, world.loop_, life),
        streams(world.loop_.seed(), life),
        disk(scheduler, slot.disk_state, streams.Stream("sim.disk", 0), slot.disk_faults),
        log(world.trace_, life.actor),
        process(world.loop_, life),
        kv(OpenEngine(slot, world.options_.knobs.write_back_keys)),
        workers(scheduler, streams.Stream("sim.workers", 0), world.options_.worker_delay_max),
        stores(scheduler, world.bucket(), streams.Stream("sim.bucket", 0)),
        cache_files(slot.saved_cache, slot.disk_faults, workers,
                    streams.Stream("sim.cache_files", 0)),
        env{clock,   scheduler, network,           disk,    *kv,         streams, log, process,
            nullptr, &workers,  &world.csv_files_, &stores, &cache_files} {
    const RunOptions& options = world.options_;
    if (options.knobs.gateway_loops == 0) return;
    env.loops = &loops.emplace(scheduler, env.OfNodeLoop(), options.knobs.gateway_loops,
                               options.worker_delay_max);
  }

  std::unique_ptr<SimEngine> OpenEngine(Slot& slot, size_t write_back_keys) {
    auto engine = slot.engine_store->Open(scheduler, streams.Stream("sim.kv", 0), slot.kv_faults);
    if (write_back_keys == 0) return engine;
    return std::make_unique<WriteBackEngine>(std::move(engine), scheduler, process,
                                             storage::WriteBackLimits{.keys = write_back_keys});
  }

  const Life life;
  SimClock clock;
  SimScheduler scheduler;
  SimNetwork network;
  SimRandomSource streams;
  SimDisk disk;
  SimEventLog log;
  SimProcess process;
  std::unique_ptr<SimEngine> kv;
  SimWorkers workers;
  SimObjectStores stores;
  SimCacheFiles cache_files;
  std::optional<SimLoops> loops;
  env::Env env;
  std::unique_ptr<Program> program;
};

}  // namespace graphdb::sim
