// PasswordChanges: turns the statements that change a password into the request that
// `graphdb-cli user passwd` sends, so that the same roles and audit records apply.
//
// The loop's thread only.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/env/workers.h"
#include "prod/rpc/client_service.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

class PasswordChanges {
 public:
  // Hashes are computed by the workers that check logins, which must not wait long for them.
  static constexpr size_t kWaitingMax = 8;

  struct Change {
    std::string user;
    std::string password;
    bool if_exists = false;
  };
  using Reply = ClientService::Reply;
  using Next = absl::AnyInvocable<void(v1::ClientRequest, Reply)>;

  explicit PasswordChanges(env::Workers* workers) : workers_(workers) {}

  // Unset unless `request` is such a statement, may write, and is not part of a transaction. An
  // error may be shown only after the request's credentials have been verified.
  static std::optional<absl::StatusOr<Change>> Of(const v1::ClientRequest& request);
  // Answers with an error, or passes the request that replaces `statement` to `next`.
  void Run(absl::StatusOr<Change> change, v1::ClientRequest statement, Reply reply, Next next);

 private:
  env::Workers* const workers_;
  size_t waiting_ = 0;
};

}  // namespace graphdb::prod
