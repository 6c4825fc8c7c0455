// Frontend: establishes who has sent a request, passes it to the node, and keeps the audit log.
//
// Invariants:
//   1. The node never sees a password.
//   2. With a FirstUser, the node gets no anonymous request that it would serve.
//
// The loop's thread only, except failed_logins and authenticator.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/cluster/node/node.h"
#include "prod/frontend/audit_log.h"
#include "prod/frontend/authenticator.h"
#include "prod/frontend/first_user.h"
#include "prod/frontend/password_changes.h"
#include "prod/rpc/client_service.h"

namespace graphdb::prod {

class Frontend {
 public:
  using Reply = ClientService::Reply;
  using Backlog = ClientService::Backlog;
  using Origin = ClientService::Origin;

  struct Options {
    Authenticator::Options logins;
    AuditLog* audit = nullptr;
    std::function<bool()> has_users;
    std::function<void(v1::ClientRequest, Reply, Backlog, const cluster::Principal&)> node;
    const FirstUser* first_user = nullptr;  // may be null
  };

  explicit Frontend(Options options);

  void Handle(v1::ClientRequest request, const Origin& origin, Reply reply, Backlog backlog);
  // Answers without an error if Handle would accept the sender. The node gets the request only if
  // it has to refuse it.
  void LogIn(v1::ClientRequest request, const Origin& origin, Reply reply, Backlog backlog);
  const Authenticator& authenticator() const { return authenticator_; }
  uint64_t failed_logins() const { return failed_logins_.load(std::memory_order_relaxed); }

 private:
  struct Call {
    v1::ClientRequest request;
    Reply reply;
    Backlog backlog;
    bool login_only = false;
    std::optional<absl::StatusOr<PasswordChanges::Change>> password_change = std::nullopt;
  };
  struct Caller {
    const Origin* origin = nullptr;
    const std::string* user = nullptr;
  };

  bool AwaitsFirstUser() const;
  void Identify(Call call, const Origin& origin);
  void Continue(Call call, const Origin& origin, const std::string& user,
                const Authenticator::Verdict& verdict);
  void Pass(Call call, const Origin& origin, const cluster::Principal& principal);
  void ChangePassword(Call call, const Origin& origin, const cluster::Principal& principal);
  void RefuseUntilFirstUser(Call call, const Caller& caller);
  void PassAudited(Call call, const AuditLog::Record& record, const cluster::Principal& principal);
  void NoteRefusal(const Caller& caller, const v1::ErrorInfo& error);

  const Options options_;
  Authenticator authenticator_;
  PasswordChanges password_changes_{options_.logins.workers};
  Caller caller_;  // set while the node is being called, which is when it refuses access
  std::atomic<uint64_t> failed_logins_{0};
};

}  // namespace graphdb::prod
