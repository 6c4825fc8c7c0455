// The `stats` command.
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "prod/cli/command.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

void AddStatsCommand(CommandSet* set);

// True if some replica's digest differs from that of its shard's leader.
bool ReplicasDiffer(const v1::Stats& stats);
// `status` lists all nodes. `digest` is true if every replica was scanned.
std::string StatsText(const v1::Stats& stats, const v1::ClusterStatus& status, bool digest);
nlohmann::ordered_json StatsJson(const v1::Stats& stats, const v1::ClusterStatus& status,
                                 bool digest);

}  // namespace graphdb::cli
