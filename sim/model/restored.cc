#include "sim/model/restored.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/migrate/backup_source.h"
#include "sim/env/sim_bulk_load.h"
#include "sim/env/sim_kv.h"

namespace graphdb::sim {
namespace {

constexpr size_t kEntriesPerBatch = 4096;

}  // namespace

absl::StatusOr<Restored> RestoreMoment(env::MemoryObjectStore& store, Timestamp at) {
  cluster::backup::Wish wish;
  if (at != Timestamp()) wish.moment = cluster::NamedMoment{at};
  GRAPHDB_ASSIGN_OR_RETURN(const auto source, migrate::BackupSource::Open(store, wish, nullptr));
  EventLoop loop(at.value());
  const SimClock clock(loop, ClockModel());
  SimScheduler scheduler(loop, clock, loop.Begin(NodeActor(NodeId(0))));
  SimKvState state;
  const KvFaults no_faults;
  SimKv engine(scheduler, state, Random(1), no_faults);
  SimBulkLoad load(engine, scheduler, kEntriesPerBatch);
  std::optional<absl::StatusOr<storage::RestoreMarker>> marker;
  std::make_shared<migrate::Restore>(
      migrate::Restore::Ports{*source, engine, load, scheduler, source.get()},
      migrate::Restore::Options(),
      [&marker](absl::StatusOr<storage::RestoreMarker> result) { marker = std::move(result); })
      ->Start();
  while (loop.RunOne()) {
  }
  if (!marker.has_value()) return absl::InternalError("the restore did not finish");
  if (!marker->ok() && engine.Iterate("", "\xff\xff\xff\xff")->Valid()) {
    return absl::InternalError(
        absl::StrCat("a failed restore has changed the engine: ", marker->status().message()));
  }
  GRAPHDB_RETURN_IF_ERROR(marker->status());
  VersionHistory versions;
  versions.AddEngine(engine);
  return Restored{**marker, versions.At(Timestamp(UINT64_MAX))};
}

absl::StatusOr<Timestamp> TimestampOfTime(env::MemoryObjectStore& store, int64_t unix_ms) {
  cluster::backup::Wish wish;
  wish.moment = cluster::NamedMoment{Timestamp(), unix_ms};
  GRAPHDB_ASSIGN_OR_RETURN(const cluster::backup::Route route,
                           env::RunBlocking(PlanRoute(store, wish), nullptr));
  return route.at;
}

}  // namespace graphdb::sim
