// HealthService: gRPC's health checking protocol, served on the loop.
//
// The service that gRPC provides starts threads that poll every socket of the process. They then
// read most requests and wake the loop for each, which costs a third of its CPU time.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "prod/rpc/server_call.h"
#include "proto/health.pb.h"

namespace graphdb::prod {

inline constexpr char kHealthServiceName[] = "grpc.health.v1.Health";

class HealthService {
 public:
  // `is_responsive` is as in ClientService::Options.
  HealthService(CallPort* port, std::function<bool()> is_responsive);

  // Requires a started server.
  void Start();
  void SetServing(bool serving);
  // Reports NOT_SERVING from now on, and ends the watches.
  void Stop();

 private:
  class Check;
  class Watch;

  grpc::health::v1::HealthCheckResponse StatusOf(const std::string& service) const;

  CallPort* const port_;
  const std::function<bool()> is_responsive_;
  const int check_;
  const int watch_;
  std::set<Watch*> watches_;
  bool serving_ = false;
  bool stopped_ = false;
};

}  // namespace graphdb::prod
