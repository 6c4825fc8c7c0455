// The system reports a failed read of a mapped file with SIGBUS, which ends the process without a
// word. The server maps the blocks of the read cache, and its own program.
#pragma once

#include "absl/strings/string_view.h"

namespace graphdb::prod {

// From now on, SIGBUS writes a log line to stderr before it ends the process. Call it once, before
// any thread is started.
void LogBusErrors(absl::string_view node);

}  // namespace graphdb::prod
