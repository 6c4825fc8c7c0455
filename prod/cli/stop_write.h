// Stops a write that the user has interrupted, and says whether it had committed.
#pragma once

#include <optional>
#include <string>

#include "core/client/request_id.h"
#include "prod/client/client.h"

namespace graphdb::cli {

// Returns a line for the user, or nothing if the outcome stays unknown. `text` is the statement.
// The attempt number must be above those made so far.
std::optional<std::string> StopWrite(client::Client* client, const client::ResumedWrite& write,
                                     const std::string& text);

}  // namespace graphdb::cli
