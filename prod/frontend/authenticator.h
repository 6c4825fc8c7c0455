// Authenticator: verifies the passwords of requests.
//
// Every request carries its password, and scrypt takes a tenth of a second. So a salted digest of
// each user's verified password is kept in memory for as long as the stored hash stays the same.
//
// The loop's thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/cluster/node/node.h"
#include "core/env/clock.h"
#include "core/env/workers.h"
#include "prod/frontend/login_throttle.h"
#include "prod/rpc/client_service.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

inline constexpr char kRecoveryUser[] = "recovery";

class Authenticator {
 public:
  static constexpr size_t kChecksMax = 32;
  static constexpr size_t kChecksPerHostMax = 16;

  struct Options {
    env::Clock* clock = nullptr;
    env::Workers* workers = nullptr;  // they run scrypt
    std::function<std::optional<std::string>(const std::string& user)> hash_of;
    std::string recovery_password;  // of kRecoveryUser; may be empty
  };
  // kUnauthenticated, or kUnavailable if too many passwords are being checked.
  using Verdict = absl::StatusOr<cluster::Principal>;
  using Done = absl::AnyInvocable<void(Verdict)>;

  explicit Authenticator(Options options);

  bool IsRecovery(const std::string& user) const;
  // Unset if the password has to be checked with Verify.
  std::optional<Verdict> Recall(const v1::Credentials& credentials,
                                const ClientService::Origin& origin);
  void Verify(const v1::Credentials& credentials, const std::string& peer, Done done);

 private:
  // The hash is empty for a user who cannot log in with a password.
  std::string HashOf(const std::string& user) const;
  // Identifies the triple of user, stored hash and password.
  std::string Guess(const v1::Credentials& credentials, const std::string& hash) const;
  cluster::Principal PrincipalOf(const std::string& user) const;
  void Finish(const LoginThrottle::Key& key, const std::string& guess, const std::string& hash,
              bool right);

  const Options options_;
  const std::string salt_;
  const std::string recovery_hash_;
  LoginThrottle throttle_;
  std::map<std::string, std::string> verified_;  // user to guess
  // By host and guess.
  std::map<std::pair<std::string, std::string>, std::vector<Done>> checks_;
};

}  // namespace graphdb::prod
