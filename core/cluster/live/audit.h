// The audit log of a live migration: one entry for each change of its state other than progress.
// Each entry's hash covers the entry before it.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "proto/live.pb.h"

namespace graphdb::cluster::live {

// Named limit "migration.audit_entries_max". Older entries are dropped.
inline constexpr int kAuditEntriesMax = 256;

struct AuditEvent {
  int64_t unix_ms = 0;
  std::string actor;  // empty for what the driver does by itself
  std::string event;
  std::string detail;
};

// Call it after the change, because the entry records the new state.
void AppendAudit(AuditEvent event, v1::LiveState* state);
// 0 if there is no entry.
uint64_t LastAuditNumber(const v1::LiveState& state);

}  // namespace graphdb::cluster::live
