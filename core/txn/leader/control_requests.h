// The requests that cluster version 2 adds: control entries and reads of the change log.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/read_floor.h"

namespace graphdb::txn {

void StartControl(LocalReplica& replica, Proposals& proposals, ReadFloor& floor, uint64_t id,
                  const v1::ShardControl& control);
void ServeChanges(LocalReplica& replica, uint64_t id, const v1::ReadChanges& range);

}  // namespace graphdb::txn
