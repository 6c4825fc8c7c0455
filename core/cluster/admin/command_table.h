// The table of admin commands. Each row declares what its command needs and names the job that runs
// it, so no other code has to list commands.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/cluster/control/context.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::admin {

// How far the node must have come before a command can be answered.
enum class Requires : uint8_t { kNothing, kMembership, kFormedCluster };

struct Command {
  v1::AdminRequest::RequestCase kind;
  Requires requirement;
  v1::Role role;
  control::JobResult (*run)(control::JobRef);
  // Selects the forms of the command that any user may send, despite `role`. May be null.
  bool (*open_to_readers)(const v1::AdminRequest& request, const std::string& user) = nullptr;
  // Selects the forms that need free disk space (rule L7). May be null.
  bool (*adds_data)(const v1::AdminRequest& request) = nullptr;
};

// Returns null if this program does not know the command.
const Command* FindCommand(const v1::AdminRequest& request);

// An unknown command needs a formed cluster and the admin role, and adds no data.
Requires RequirementOf(const v1::AdminRequest& request);
v1::Role RequiredRole(const v1::AdminRequest& request, const std::string& user);
bool AddsData(const v1::AdminRequest& request);

}  // namespace graphdb::cluster::admin
