// Stops a write that the user has interrupted, and finds out whether it had committed.
//
// It repeats the write's request with a statement that changes nothing. The cluster then either
// returns the result of the write, or makes sure that the write never commits (rule T7).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "prod/client/client.h"

namespace graphdb::cli {

struct InterruptedWrite {
  uint64_t session = 0;
  uint64_t sequence = 0;
  uint32_t attempt = 0;  // above those made so far
  uint64_t issued_unix_s = 0;
};

// Returns a line for the user, or nothing if the outcome stays unknown. `text` is the statement.
std::optional<std::string> StopWrite(client::Client* client, const InterruptedWrite& write,
                                     const std::string& text);

}  // namespace graphdb::cli
