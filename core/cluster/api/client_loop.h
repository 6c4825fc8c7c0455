// ClientLoop: a gateway loop as the server program sees it (core/env/loops.h).
//
//   if (loop.Takes(request, principal)) return loop.Run(std::move(request), ...);
//   loop.PassOn(std::move(reply), std::move(backlog), [...](Reply reply, Backlog backlog) {
//     node.HandleClient(...);
//   });
//
// Invariant: it refuses no request that the node would admit, and admits none that the node would
// refuse. Only the node's loop refuses.
//
// It belongs to that loop, and calls Reply and Backlog there.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "core/cluster/api/client_call.h"
#include "proto/client.pb.h"
#include "proto/membership.pb.h"

namespace graphdb::cluster {

class ClientLoop {
 public:
  using Handler = absl::AnyInvocable<void(Reply, Backlog)>;

  virtual ~ClientLoop() = default;
  virtual bool Takes(const v1::ClientRequest& request, const Principal& principal) = 0;
  // Requires that Takes has accepted the request in this event.
  virtual void Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) = 0;
  // Calls `handler` on the node's loop, with a Reply and a Backlog that lead back to these.
  virtual void PassOn(Reply reply, Backlog backlog, Handler handler) = 0;
  // Null while the node cannot tell who they are. Valid during this event.
  virtual const v1::Users* users() const = 0;
};

}  // namespace graphdb::cluster
