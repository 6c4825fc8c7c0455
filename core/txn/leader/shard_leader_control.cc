// Requests of ShardLeader that cluster version 2 adds: control entries and reads of the change log.
#include <utility>

#include "core/base/mutant.h"
#include "core/shard/change_log.h"
#include "core/shard/control_reply.h"
#include "core/shard/retry_records.h"
#include "core/txn/leader/shard_leader_impl.h"

namespace graphdb::txn {

void ShardLeader::Impl::StartControl(uint64_t id, const v1::ShardControl& control) {
  // An older program among the replicas would stop at the entry.
  if (state_.cluster_version < shard::kMigrationClusterVersion) {
    return Reply(id, v1::SHARD_OLD_VERSION);
  }
  const bool of_indexes = control.has_schema() || control.has_build_step();
  if (of_indexes && state_.cluster_version < shard::kIndexClusterVersion) {
    return Reply(id, v1::SHARD_OLD_VERSION);
  }
  // Commits that are proposed later take a higher timestamp instead of being refused at apply.
  if (control.has_close() && !GRAPHDB_MUTANT("rule-C2.close")) {
    RaiseFloor(Timestamp(control.close()));
  }
  if (control.close_stream().close() != 0) RaiseFloor(Timestamp(control.close_stream().close()));
  const bool ages = control.apply_copy().retries_size() > 0;
  if (ages && !floor_ready_) return Reply(id, v1::SHARD_BUSY, "the leader has no timestamp yet");
  v1::ShardCommand command;
  *command.mutable_control() = control;
  if (ages) command.mutable_control()->mutable_apply_copy()->set_age(seen_.value());
  Proposal proposal;
  proposal.request = id;
  Propose(std::move(command), std::move(proposal));
}

void ShardLeader::Impl::ReplyControl(uint64_t id, const shard::ApplyResult& result) {
  absl::StatusOr<v1::ShardControlReply> reply = shard::ReadControlReply(options_.shard, engine_);
  if (!reply.ok()) return Reply(id, v1::SHARD_INVALID, std::string(reply.status().message()));
  if (result.list_retries.has_value()) {
    const absl::Status listed =
        shard::ListRetryRecords(options_.shard, engine_, *result.list_retries, &*reply);
    if (!listed.ok()) return Reply(id, v1::SHARD_INVALID, std::string(listed.message()));
  }
  reply->set_refused(result.control_refused);
  reply->set_undo_after(result.undo_after);
  reply->set_applied_index(applied_.value());
  v1::ShardResponse response;
  *response.mutable_control() = *std::move(reply);
  Emit(shard_effect::Reply{id, std::move(response)});
}

// Records never change, so no ReadIndex round is needed. A deposed leader may lack some.
void ShardLeader::Impl::ServeChanges(uint64_t id, const v1::ReadChanges& range) {
  if (range.first() < state_.first_change) return Reply(id, v1::SHARD_TOO_OLD);
  absl::StatusOr<v1::ChangePage> page = shard::ReadChanges(
      options_.shard, engine_, range, {options_.read_entries_max, options_.read_bytes_max});
  if (!page.ok()) return Reply(id, v1::SHARD_INVALID, std::string(page.status().message()));
  if (page->records().empty()) return Reply(id, v1::SHARD_BUSY, "the records are not applied here");
  v1::ShardResponse response;
  *response.mutable_changes() = *std::move(page);
  Emit(shard_effect::Reply{id, std::move(response)});
}

}  // namespace graphdb::txn
