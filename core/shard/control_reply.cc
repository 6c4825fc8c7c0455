#include "core/shard/control_reply.h"

#include <algorithm>
#include <memory>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/hold_table.h"
#include "core/shard/index/follow.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/shard/validation.h"

namespace graphdb::shard {

absl::StatusOr<v1::ShardControlReply> ReadControlReply(ShardId shard, const env::KvReader& reader) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state,
                           GetRecord<v1::ShardStateRecord>(reader, "shard state", StateKey(shard)));
  if (!state.has_value()) return absl::DataLossError("the shard has no state record");
  v1::ShardControlReply reply;
  GRAPHDB_ASSIGN_OR_RETURN(const HoldTable table, HoldTable::Load(shard, reader));
  for (const v1::ShardHold& hold : table.holds()) *reply.add_holds() = hold;
  reply.set_hold_clock_ms(state->changes().clock_ms());
  reply.set_next_change(state->changes().next());
  reply.set_change_bytes(state->changes().bytes());
  *reply.mutable_write_fence() = state->write_fence();
  *reply.mutable_import() = state->import();
  reply.set_written(state->written());
  if (state->has_live()) *reply.mutable_live() = state->live();
  *reply.mutable_key_generations() = state->indexes().key_generations();
  *reply.mutable_key_loads() = state->indexes().key_loads();
  reply.set_cluster_version(state->cluster_version());
  GRAPHDB_RETURN_IF_ERROR(ReportSchema(reader, shard, *state, &reply));

  // A prepared transaction takes its commit timestamp after the prepare was applied, so that
  // timestamp is above the closed timestamp of that moment, but perhaps not above the present one.
  reply.set_resolved(state->closed());
  const storage::KeyRange prepared = PreparedRange(shard);
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(prepared.begin, prepared.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                             DecodeRecord<v1::PreparedRecord>("prepared", it->value()));
    if (reply.prepared() == 0) reply.set_oldest_prepared(record.txn().start_ts());
    reply.set_prepared(reply.prepared() + 1);
    if (LacksPieces(record)) continue;  // its last piece will note the closed timestamp
    if (IsResolving(record) && GRAPHDB_MUTANT("rule-C2.steps-hold-back")) continue;
    if (!GRAPHDB_MUTANT("rule-C2.prepares-hold-back")) {
      reply.set_resolved(std::min(reply.resolved(), record.closed()));
    }
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return reply;
}

}  // namespace graphdb::shard
