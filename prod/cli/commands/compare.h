// The `diff` and `validate-consistency` commands.
#pragma once

#include <string>

#include "core/migrate/transfer/comparison.h"
#include "prod/cli/command.h"
#include "prod/cli/invocation.h"

namespace graphdb::cli {

void AddCompareCommands(CommandSet* set);

// The message of each error begins with `side`.
migrate::AdminCall AdminCallOf(client::Client* client, const std::string& side);

// CompareGraphs and CompareIndexes, with a progress line on a terminal.
absl::StatusOr<migrate::Comparison> CompareWithProgress(const migrate::AdminCall& source,
                                                        const migrate::AdminCall& target,
                                                        migrate::ComparisonOptions options);

}  // namespace graphdb::cli
