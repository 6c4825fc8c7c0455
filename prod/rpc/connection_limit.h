// Limits the connections of a listening port, so that clients cannot use up the file descriptors
// that the log and the engine need. A connection beyond the limit is closed as soon as it arrives.
#pragma once

#include <cstddef>

namespace grpc {
class ServerBuilder;
}

namespace graphdb::prod {

// The limit is `most`, or the process's limit of open files divided by `share` if that is less.
void LimitConnections(size_t most, size_t share, grpc::ServerBuilder* builder);

}  // namespace graphdb::prod
