#include "core/txn/leader/control_requests.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/shard/change_log.h"

namespace graphdb::txn {
namespace {

// A page is read on the event loop, so a reader that is far behind must not delay commits for long.
constexpr Threshold kPackedBytesMax{"change-page-bytes", 256u << 10};

}  // namespace

void StartControl(LocalReplica& replica, Proposals& proposals, ReadFloor& floor, uint64_t id,
                  const v1::ShardControl& control) {
  // An older program among the replicas would stop at the entry.
  if (!shard::FeaturesOf(replica.state()).migration) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  const bool of_indexes = control.has_schema() || control.has_build_step();
  if (of_indexes && !shard::FeaturesOf(replica.state()).indexes) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  const v1::HoldKind kind = control.take_hold().hold().kind();
  const bool stands =
      control.has_advance_hold() || kind == v1::HOLD_BACKUP || kind == v1::HOLD_FEED;
  if (stands && !shard::FeaturesOf(replica.state()).operations) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  if (control.has_recount() && !shard::FeaturesOf(replica.state()).integrity) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  // The shard would ignore the floors, and then let a late retry run again (rule M4).
  const bool of_floors = absl::c_any_of(
      control.apply_copy().retries(),
      [](const v1::RetryRecord& retry) { return retry.forgotten().sequence() != 0; });
  if (of_floors && !shard::FeaturesOf(replica.state()).forgotten_sessions) {
    return replica.outbox().Reply(
        id, v1::SHARD_OLD_VERSION,
        "the source has forgotten sessions, so the copy needs cluster version 11");
  }
  const bool of_runs = control.has_stage_run() || control.has_ingest_run();
  if (of_runs && !shard::FeaturesOf(replica.state()).sorted_runs) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  const bool of_keys = control.has_list_key_changes() || control.has_import_keys();
  if (of_keys && !shard::FeaturesOf(replica.state()).delta_counts) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  if (control.has_scan_mark() && !shard::FeaturesOf(replica.state()).sorted_builds) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  if (control.has_add_keys() && !shard::FeaturesOf(replica.state()).whole_builds) {
    return replica.outbox().Reply(id, v1::SHARD_OLD_VERSION);
  }
  // Commits that are proposed later take a higher timestamp instead of being refused at apply.
  if (control.has_close() && !GRAPHDB_MUTANT("rule-C2.close")) {
    floor.Raise(Timestamp(control.close()));
  }
  if (control.close_stream().close() != 0) floor.Raise(Timestamp(control.close_stream().close()));
  const bool ages = control.apply_copy().retries_size() > 0;
  if (ages && !floor.ready())
    return replica.outbox().Reply(id, v1::SHARD_BUSY, "the leader has no timestamp yet");
  v1::ShardCommand command;
  *command.mutable_control() = control;
  if (ages)
    command.mutable_control()->mutable_apply_copy()->set_age(replica.newest_issued().value());
  Proposal proposal;
  proposal.request = id;
  proposals.Propose(std::move(command), std::move(proposal));
}

// Records never change, so no ReadIndex round is needed. A deposed leader may lack some.
void ServeChanges(LocalReplica& replica, uint64_t id, const v1::ReadChanges& range) {
  if (range.first() < replica.state().first_change)
    return replica.outbox().Reply(id, v1::SHARD_TOO_OLD);
  const auto read = range.packed() ? shard::ReadPackedChanges : shard::ReadChanges;
  absl::StatusOr<v1::ChangePage> page = read(
      replica.options().shard, replica.engine(), range,
      {replica.options().read_entries_max,
       std::min(replica.options().read_bytes_max, range.packed() ? kPackedBytesMax() : SIZE_MAX)});
  if (absl::IsUnavailable(page.status()) ||
      (page.ok() && !range.packed() && page->records().empty()))
    return replica.outbox().Reply(id, v1::SHARD_BUSY, "the records are not applied here");
  if (!page.ok())
    return replica.outbox().Reply(id, v1::SHARD_INVALID, std::string(page.status().message()));
  v1::ShardResponse response;
  *response.mutable_changes() = *std::move(page);
  replica.outbox().Emit(shard_effect::Reply{id, std::move(response)});
}

}  // namespace graphdb::txn
