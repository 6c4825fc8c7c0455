// FirstUser: adds the user `admin` to a database that has no users. A node has one if it was
// started with an admin password, and its Frontend then accepts no anonymous request.
//
// Invariants:
//   1. The user is added only to an empty list of users, which the meta group decides. Any number
//      of nodes may try at once, and none changes a password or brings back a removed user.
//   2. The password counts only while the node knows of no user.
//
// The loop's thread only.
#pragma once

#include <optional>
#include <string>

#include "core/cluster/node/node.h"
#include "core/env/clock.h"
#include "core/env/event_log.h"
#include "prod/frontend/audit_log.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

class FirstUser {
 public:
  static constexpr char kName[] = "admin";

  struct Options {
    std::string password_hash;  // if it is empty, no user is added
    cluster::Node* node = nullptr;
    env::Clock* clock = nullptr;
    AuditLog* audit = nullptr;
    env::EventLog* log = nullptr;
  };

  explicit FirstUser(Options options);

  // Whether the node would serve anybody, because it knows of no user.
  bool awaited() const { return options_.node->serves_everybody(); }
  // Like Node::PasswordHash, but it includes the awaited user.
  std::optional<std::string> PasswordHash(const std::string& user) const;
  // The answer to a request that has not logged in as the awaited user. `anonymous` is false if
  // it has credentials, which may be valid in the cluster that this node is about to join.
  v1::ClientResponse Refusal(const v1::ClientRequest& request, bool anonymous) const;
  // Starts an attempt to add the user if one is due. Call this periodically.
  void Tick();

 private:
  void Finish(const v1::ErrorInfo& error);

  const Options options_;
  std::optional<Instant> next_attempt_;  // unset during an attempt
  int failures_ = 0;
};

}  // namespace graphdb::prod
