// GraphService: each call becomes one ClientRequest for the handler of a ClientService, and the
// handler's responses become the call's.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <cstddef>
#include <vector>

#include "prod/rpc/client_service.h"
#include "prod/rpc/login_gate.h"
#include "prod/rpc/server_call.h"

namespace graphdb::prod {

// It outlives its calls, as do the arguments of its constructor.
class GraphService {
 public:
  GraphService(const ClientService::Options* options, CallPort* port, const LoginGate* gate);

  // Requires a started server.
  void Start();

 private:
  class Call;

  const ClientService::Options& options_;
  CallPort* const port_;
  const LoginGate* const gate_;
  std::vector<int> numbers_;  // of the methods
  size_t in_flight_ = 0;      // calls whose request has been parsed and that have not ended
};

}  // namespace graphdb::prod
