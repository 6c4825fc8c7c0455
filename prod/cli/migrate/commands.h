// The `migrate` group. Each of the other functions adds some of its commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

// Adds the group and all of its commands.
void AddMigrateCommands(CommandSet* set);

void AddMigrateStatusCommand(CommandSet* set);
void AddMigrateVerifyCommand(CommandSet* set);
void AddMigrateAuditCommand(CommandSet* set);
void AddPreflightCommand(CommandSet* set);
void AddPostflightCommand(CommandSet* set);

}  // namespace graphdb::cli
