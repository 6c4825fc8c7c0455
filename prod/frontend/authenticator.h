// Authenticator: verifies the passwords of requests.
//
// Every request carries its password, and scrypt takes a tenth of a second. So a salted digest of
// each user's verified password is kept in memory for as long as the stored hash stays the same.
//
// Passwords that need scrypt wait in one queue for each client host, and the hosts take turns.
// Logins of one host with the same password share a check.
//
// The node's loop only, except for IsRecovery and Knows.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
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
  // These count the checks that wait and the one that runs.
  static constexpr size_t kChecksMax = 4096;
  static constexpr size_t kChecksPerHostMax = 1024;

  struct Options {
    env::Clock* clock = nullptr;
    env::Workers* workers = nullptr;  // they run scrypt
    std::function<std::optional<std::string>(const std::string& user)> hash_of;
    std::string recovery_password;  // of kRecoveryUser; may be empty
  };
  // kUnauthenticated, or kUnavailable if the password was not checked and may be right.
  using Verdict = absl::StatusOr<cluster::Principal>;
  struct Waiter {
    absl::AnyInvocable<void(Verdict)> done;
    ClientService::Backlog backlog;  // tells whether the client has gone; may be empty
  };

  explicit Authenticator(Options options);

  bool IsRecovery(const std::string& user) const;
  // Unset if the password has to be checked with Verify.
  std::optional<Verdict> Recall(const v1::Credentials& credentials,
                                const ClientService::Origin& origin);
  // Whether Recall would accept a user other than kRecoveryUser, whose stored hash is `hash`.
  bool Knows(const v1::Credentials& credentials, const std::string& hash,
             const ClientService::Origin& origin) const;
  void Verify(const v1::Credentials& credentials, const std::string& peer, Waiter waiter);

 private:
  struct Check {
    v1::Credentials credentials;
    std::string hash;  // when the check was queued
    std::vector<Waiter> waiters;
  };
  using CheckKey = std::pair<std::string, std::string>;  // host and guess

  // The hash is empty for a user who cannot log in with a password.
  std::string HashOf(const std::string& user) const;
  // Identifies the triple of user, stored hash and password.
  std::string Guess(const v1::Credentials& credentials, const std::string& hash) const;
  cluster::Principal PrincipalOf(const std::string& user) const;
  // Whether the guess is the user's verified password. Unset if none is known for this hash.
  std::optional<bool> Remembered(const std::string& user, const std::string& hash,
                                 const std::string& guess) const;
  void CheckNext();
  void Finish(const CheckKey& key, bool right);

  const Options options_;
  const std::string salt_;
  const std::string recovery_hash_;
  // The node's loop holds it to change the next two, and other threads to read them.
  mutable std::mutex mutex_;
  LoginThrottle throttle_;
  // The hash and the guess of each user's last successful check.
  std::map<std::string, std::pair<std::string, std::string>> verified_;
  std::map<CheckKey, Check> checks_;
  std::map<std::string, std::deque<std::string>> queues_;  // the guesses of each host
  std::deque<std::string> turns_;  // the keys of `queues_`; the first one's check is running
};

}  // namespace graphdb::prod
