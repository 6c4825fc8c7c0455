#include "core/cluster/live/audit.h"

#include <utility>

#include "core/base/sha256.h"

namespace graphdb::cluster::live {

uint64_t LastAuditNumber(const v1::LiveState& state) {
  return state.audit().empty() ? 0 : state.audit().rbegin()->number();
}

void AppendAudit(AuditEvent event, v1::LiveState* state) {
  v1::MigrationAuditEntry entry;
  entry.set_number(LastAuditNumber(*state) + 1);
  entry.set_unix_ms(event.unix_ms);
  entry.set_actor(std::move(event.actor));
  entry.set_event(std::move(event.event));
  entry.set_detail(std::move(event.detail));
  entry.set_migration_id(state->migration_id());
  entry.set_phase(state->phase());
  entry.set_cluster_is_primary(state->cluster_is_primary());
  entry.set_epoch(state->epoch());
  const std::string previous = state->audit().empty() ? "" : state->audit().rbegin()->hash();
  entry.set_hash(Sha256Of(previous + entry.SerializeAsString()).ToHex());
  *state->add_audit() = std::move(entry);
  if (state->audit_size() <= kAuditEntriesMax) return;
  state->set_audit_base_hash(state->audit(0).hash());
  state->mutable_audit()->DeleteSubrange(0, 1);
}

}  // namespace graphdb::cluster::live
