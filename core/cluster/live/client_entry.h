// ClientEntry: passes a client's query or batch to the gateway, and adds what a live migration
// needs: the follower's shifted reads (rule M5), and refusals that name the other side.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/loops/gateways.h"

namespace graphdb::cluster::live {

class ClientEntry {
 public:
  ClientEntry(const control::Context& context, Gateways& gateways);
  ~ClientEntry();

  // As Gateway::Run.
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr,
           std::string user = {});
  // Whether Run decides for each read which side answers it.
  bool ShiftsReads() const;
  // Adds the other side to an error that has a redirect.
  void ExplainRedirect(v1::ErrorInfo* error) const;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::cluster::live
