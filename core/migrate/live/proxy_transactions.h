// ProxyTransactions: passes the steps of an open transaction to the node that began it. They are
// neither held nor repeated. If the primary changes, the transaction fails with CONFLICT, and the
// client runs it again.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>

#include "core/migrate/live/write_proxy.h"

namespace graphdb::migrate {

class ProxyTransactions {
 public:
  explicit ProxyTransactions(env::Remote& remote) : remote_(remote) {}

  void Begun(const std::string& id, const std::string& address) { addresses_[id] = address; }
  void Ended(const std::string& id) { addresses_.erase(id); }
  void Pass(const v1::ClientRequest& request, Duration timeout, WriteProxy::Reply reply,
            WriteProxy::Backlog backlog);

 private:
  env::Remote& remote_;
  std::map<std::string, std::string> addresses_;  // by the id of the transaction
};

}  // namespace graphdb::migrate
