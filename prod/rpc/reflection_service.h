// ReflectionService: gRPC's server reflection protocol, version v1alpha, served on the loop.
//
// The service that gRPC provides needs no login either, but it starts a thread for each call and
// parses and echoes requests of any size.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include "prod/rpc/server_call.h"

namespace graphdb::prod {

class ReflectionService {
 public:
  explicit ReflectionService(CallPort* port);

  // Requires a started server.
  void Start();

 private:
  class Call;

  CallPort* const port_;
  const int method_;
};

}  // namespace graphdb::prod
