// The status of a live migration as text and as JSON.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>

#include "nlohmann/json_fwd.hpp"
#include "proto/client.pb.h"

namespace graphdb::cli {

// For example "streaming".
std::string PhaseText(v1::MigrationPhase phase);
// For example "250 ms", "12 s" or "2 h 5 min".
std::string ElapsedText(uint64_t ms);
// One line without its end, for example "backfilling, 10 of 40 keys (25.0%)".
std::string MigrationSummary(const v1::MigrationStatus& status);

std::string MigrationText(const v1::MigrationStatus& status);
// The conditions of a cutover or rollback, as a table.
std::string SwitchChecksText(const v1::MigrationStatus& status);
nlohmann::ordered_json MigrationJson(const v1::MigrationStatus& status);

}  // namespace graphdb::cli
