// LoopFrontend: receives the requests of one gateway loop. It runs a request there if the sender is
// already known and the loop takes it, and passes any other to the Frontend on the node's loop.
//
// Invariant: it neither refuses a request nor checks a password that has not been verified before,
// so the throttle and the audit log see every wrong password and every missing role.
//
// That loop's thread only.
#pragma once

#include <functional>
#include <optional>

#include "core/cluster/api/client_loop.h"
#include "prod/frontend/frontend.h"

namespace graphdb::prod {

class LoopFrontend {
 public:
  struct Options {
    cluster::ClientLoop* loop = nullptr;
    Frontend* frontend = nullptr;
    bool has_first_user = false;  // the node then serves no anonymous request
    // Whether the server program answers the request in place of the node.
    std::function<bool(const v1::ClientRequest&)> is_for_program;
  };

  explicit LoopFrontend(Options options) : options_(std::move(options)) {}

  // These two are as in Frontend.
  void Handle(v1::ClientRequest request, const Frontend::Origin& origin, Frontend::Reply reply,
              Frontend::Backlog backlog) const;
  void LogIn(v1::ClientRequest request, const Frontend::Origin& origin, Frontend::Reply reply,
             Frontend::Backlog backlog) const;
  bool ServesEverybody() const;

 private:
  using Method = decltype(&Frontend::Handle);

  std::optional<cluster::Principal> Recognize(const v1::ClientRequest& request,
                                              const Frontend::Origin& origin) const;
  void PassOn(Method method, v1::ClientRequest request, const Frontend::Origin& origin,
              Frontend::Reply reply, Frontend::Backlog backlog) const;

  const Options options_;
};

}  // namespace graphdb::prod
