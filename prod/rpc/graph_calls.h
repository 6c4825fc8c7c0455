// The calls of GraphService. Each becomes one ClientRequest for the handler of a ClientService, and
// the handler's responses become the call's.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <cstddef>

#include "prod/rpc/client_service.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {

// What all calls share. It outlives them.
struct GraphPort {
  ClientService::Options options;
  v1::GraphService::AsyncService service;
  size_t in_flight = 0;  // calls that have begun and have not ended
  size_t calls = 0;      // objects, also those that wait for a client
};

// Requires a started server.
void WaitForGraphCalls(GraphPort* port);

}  // namespace graphdb::prod
