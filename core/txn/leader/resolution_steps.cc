#include "core/txn/leader/resolution_steps.h"

#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/shard/records.h"
#include "core/shard/validation.h"

namespace graphdb::txn {

void ResolutionSteps::Continue() {
  if (!replica_.state().prepared.has_value() || replica_.state().prepared->in_pieces().empty())
    return;
  std::erase_if(steps_, [this](const auto& step) { return !proposals_.Contains(step.second); });
  for (const uint64_t number : replica_.state().prepared->in_pieces()) {
    const Timestamp start_ts(number);
    if (steps_.size() >= replica_.options().resolve_steps_max) return;
    if (steps_.contains(start_ts)) continue;
    const std::optional<v1::PreparedRecord> record = replica_.InPieces(start_ts);
    if (!record.has_value() || !shard::IsResolving(*record)) continue;
    GRAPHDB_COVER("txn.resolution_step");
    v1::ShardCommand command;
    command.mutable_resolve()->set_start_ts(number);
    // The dropped pieces may be late copies of a transaction that has committed.
    const bool commits = record->pieces().outcome() == v1::TXN_COMMITTED;
    GRAPHDB_CHECK_SIM(!commits || record->pieces().commit_ts() > number) << start_ts;
    command.mutable_resolve()->set_state(commits ? v1::TXN_COMMITTED : v1::TXN_RESOLVED);
    command.mutable_resolve()->set_commit_ts(record->pieces().commit_ts());
    steps_[start_ts] = proposals_.Propose(std::move(command), {});
  }
}

}  // namespace graphdb::txn
