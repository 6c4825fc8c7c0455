// LiveTransaction: one explicit transaction of a live migration's client, sent step by step to a
// proxy or a node. During the faults it pauses between steps for long enough to span a cutover, and
// is sometimes rolled back or abandoned.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/deployment/remote_network.h"

namespace graphdb::sim {

class LiveTransaction : public std::enable_shared_from_this<LiveTransaction> {
 public:
  struct Plan {
    Host client;
    Host host;
    v1::ClientRequest request;  // a batch or statement, with its session and timeout
    bool write = false;
    v1::BatchRequest first_read;  // precedes the request; may be empty
    Random random;
  };
  // Exactly one of the two is called.
  struct Listener {
    // Every step has succeeded. The owner sends `commit`.
    std::function<void(v1::ClientRequest commit)> on_ready;
    // The transaction can never commit.
    std::function<void(v1::ClientResponse)> on_failure;
  };

  LiveTransaction(Deployment& deployment, RemoteNetwork& network, Plan plan, Listener listener);

  void Start();
  const v1::BatchResult& first_result() const { return first_result_; }
  // The rows or element results of the request's steps.
  const v1::ClientResponse& result() const { return result_; }

 private:
  using Handler = void (LiveTransaction::*)(v1::ClientResponse);

  void Split();
  void OnBegin(const v1::ClientResponse& response);
  v1::ClientRequest Numbered(v1::ClientRequest request);
  void Send(v1::ClientRequest request, Handler handler);
  void Pause();
  void Continue();
  void OnStep(v1::ClientResponse response);
  void OnRollback(v1::ClientResponse response);
  void Fail(v1::ClientResponse response);

  Deployment& deployment_;
  RemoteNetwork& network_;
  Plan plan_;
  Listener listener_;
  std::string id_;
  std::vector<v1::ClientRequest> steps_;
  size_t sent_ = 0;
  bool ended_ = false;
  v1::BatchResult first_result_;
  v1::ClientResponse result_;
};

}  // namespace graphdb::sim
