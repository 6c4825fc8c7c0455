// HealthService: gRPC's health checking protocol, served on the loop.
//
// The service that gRPC provides starts threads that poll every socket of the process. They then
// read most requests and wake the loop for each, which costs a third of its CPU time.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <cstddef>
#include <set>

#include "proto/health.grpc.pb.h"

namespace graphdb::prod {

class HealthService {
 public:
  grpc::Service* service() { return &service_; }
  // Requires a started server.
  void Start(grpc::ServerCompletionQueue* queue);
  void SetServing(bool serving);
  // Reports NOT_SERVING from now on, and ends the watches.
  void Stop();
  size_t calls() const { return calls_; }

 private:
  class Check;
  class Watch;

  grpc::health::v1::HealthCheckResponse StatusOf(const std::string& service) const;

  grpc::health::v1::Health::AsyncService service_;
  grpc::ServerCompletionQueue* queue_ = nullptr;
  std::set<Watch*> watches_;
  size_t calls_ = 0;
  bool serving_ = false;
  bool stopped_ = false;
};

}  // namespace graphdb::prod
