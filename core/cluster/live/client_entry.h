// ClientEntry: passes a client's query or batch to the gateway, and adds what a live migration
// needs: the follower's shifted reads (rule M5), and refusals that name the other side.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/statement/gateway.h"

namespace graphdb::cluster::live {

class ClientEntry {
 public:
  ClientEntry(const control::Context& context, Gateway& gateway);
  ~ClientEntry();

  // As Gateway::Run.
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr,
           std::string user = {});

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::cluster::live
