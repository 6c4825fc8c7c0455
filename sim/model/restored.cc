#include "sim/model/restored.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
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

absl::Status CheckPromisedPeriod(env::MemoryObjectStore& store, const v1::BackupStatus& status) {
  if (!status.has_oldest()) return absl::OkStatus();
  const uint64_t oldest = status.oldest().timestamp();
  const uint64_t newest = status.newest().timestamp();
  // A gap of the log ends at a full snapshot.
  const uint64_t before_full = std::clamp(status.last_full().timestamp() - 1, oldest, newest);
  for (const uint64_t at : std::set{oldest, (oldest + newest) / 2, before_full, newest}) {
    cluster::backup::Wish wish;
    wish.moment = cluster::NamedMoment{Timestamp(at)};
    const absl::Status found = at == oldest
                                   ? RestoreMoment(store, Timestamp(at)).status()
                                   : env::RunBlocking(PlanRoute(store, wish), nullptr).status();
    if (found.ok()) continue;
    return absl::DataLossError(absl::StrCat("the status promises the timestamps ", oldest, " to ",
                                            newest, ", but ", at,
                                            " cannot be restored: ", found.message()));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::sim
