#include "core/txn/leader/local_replica.h"

#include <algorithm>
#include <utility>

#include "core/shard/records.h"
#include "core/shard/validation.h"

namespace graphdb::txn {

absl::Status LocalReplica::LoadState() {
  absl::StatusOr<shard::ShardStateView> state = shard::LoadShardState(options_.shard, engine_);
  if (!state.ok()) return state.status();
  state_ = *std::move(state);
  if (state_.indexes.has_value()) searches_->FollowSchema(state_.indexes->schema_revision());
  // The floors of a follower rise with the timestamps that it applies.
  seen_ = std::max(seen_, state_.highest_copied);
  return absl::OkStatus();
}

shard::IntentFinder LocalReplica::Intents() const {
  return {engine_, options_.shard, state_.slots,
          state_.prepared.has_value() ? &*state_.prepared : nullptr,
          state_.indexes.has_value() ? &*state_.indexes : nullptr};
}

std::optional<v1::PreparedRecord> LocalReplica::InPieces(Timestamp start_ts) const {
  if (!state_.prepared.has_value()) return std::nullopt;
  const auto& list = state_.prepared->in_pieces();
  if (!std::binary_search(list.begin(), list.end(), start_ts.value())) return std::nullopt;
  auto record = shard::GetRecord<v1::PreparedRecord>(engine_, "prepared",
                                                     shard::PreparedKey(options_.shard, start_ts));
  return record.ok() ? *std::move(record) : std::nullopt;
}

bool LocalReplica::IsResolving(Timestamp start_ts) const {
  const std::optional<v1::PreparedRecord> record = InPieces(start_ts);
  return record.has_value() && shard::IsResolving(*record);
}

}  // namespace graphdb::txn
