// ProxyService: GraphService with health and reflection, on a completion queue that the caller
// runs. It applies the rules of a node's ClientService (prod/rpc/service_rules.h), but calls its
// handler on the thread that received the request.
//
// Invariants:
//   1. Each call ends exactly once, also if its client has gone.
//
// The queue's thread only, except for Drain.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/env/time.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/credentials.h"

namespace grpc {
class CompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class ProxyService {
 public:
  ProxyService(const std::string& address, const std::optional<ServerTls>& tls);
  ~ProxyService();

  // Its tags are QueueTags.
  grpc::CompletionQueue* queue();
  // The handler must give each request a last response. Returns kUnavailable if the address cannot
  // be listened on.
  absl::Status Start(ClientService::Handler handler, ClientService::Observer observer);
  // Refuses new calls, waits up to `grace` for the running ones, and cancels the rest. Call it on
  // another thread while the queue is being run.
  void Drain(Duration grace);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
