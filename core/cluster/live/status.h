// What `migrate status` shows, and the conditions for shifting reads and for switching the primary.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "core/cluster/live/driver.h"

namespace graphdb::cluster::live {

enum class Purpose { kReads, kSwitch };

std::vector<v1::MigrationCheck> ChecksOf(const Driver& driver, const v1::LiveState& state,
                                         Purpose purpose);
// Names each check that failed, with its remedy. Empty if all have passed.
std::string FailedChecks(const std::vector<v1::MigrationCheck>& checks);

v1::MigrationStatus StatusOf(const Driver& driver, const v1::LiveState& state);

}  // namespace graphdb::cluster::live
