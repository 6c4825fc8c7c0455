// HealthService: gRPC's health checking protocol for the write proxy.
//
// The service that gRPC provides starts threads that poll every socket of the process. They then
// read most requests and wake the proxy's thread for each, which costs a third of its CPU time.
//
// Thread-safe.
#pragma once

#include <condition_variable>
#include <mutex>

#include "proto/health.grpc.pb.h"

namespace graphdb::prod {

class HealthService final : public grpc::health::v1::Health::Service {
 public:
  using Request = grpc::health::v1::HealthCheckRequest;
  using Response = grpc::health::v1::HealthCheckResponse;

  grpc::Status Check(grpc::ServerContext* context, const Request* request,
                     Response* response) override;
  // Occupies a thread until the client leaves or StopServing is called.
  grpc::Status Watch(grpc::ServerContext* context, const Request* request,
                     grpc::ServerWriter<Response>* writer) override;

  // Reports NOT_SERVING from now on, and ends the watches.
  void StopServing();

 private:
  Response StatusOf(const Request& request);

  std::mutex mutex_;
  std::condition_variable stopped_;
  bool serving_ = true;  // guarded by mutex_
  int watches_ = 0;      // guarded by mutex_
};

}  // namespace graphdb::prod
