#include "prod/frontend/authenticator.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/password_hash.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

// Longer than any valid name.
constexpr size_t kUserBytesMax = 256;

std::string HostOf(const std::string& peer) { return peer.substr(0, peer.rfind(':')); }

absl::Status Wrong() { return absl::UnauthenticatedError("wrong user name or password"); }

// It is checked for an unknown user, so that the time of the answer does not tell who exists.
std::string HashOfNobody() {
  return PasswordHash{.salt = std::string(PasswordHash::kSaltBytes, '\0'),
                      .key = std::string(PasswordHash::kKeyBytes, '\0')}
      .ToString();
}

}  // namespace

Authenticator::Authenticator(Options options)
    : options_(std::move(options)),
      salt_(security::RandomBytes(PasswordHash::kSaltBytes)),
      recovery_hash_(options_.recovery_password.empty()
                         ? ""
                         : security::HashPassword(options_.recovery_password)) {}

bool Authenticator::IsRecovery(const std::string& user) const {
  return !recovery_hash_.empty() && user == kRecoveryUser;
}

std::string Authenticator::HashOf(const std::string& user) const {
  return IsRecovery(user) ? recovery_hash_ : options_.hash_of(user).value_or("");
}

std::string Authenticator::Guess(const v1::Credentials& credentials,
                                 const std::string& hash) const {
  return security::Sha256(absl::StrCat(salt_, hash, "\n", credentials.user().size(), "\n",
                                       credentials.user(), credentials.password()));
}

cluster::Principal Authenticator::PrincipalOf(const std::string& user) const {
  return {.user = user, .trusted = IsRecovery(user)};
}

std::optional<Authenticator::Verdict> Authenticator::Recall(const v1::Credentials& credentials,
                                                            const ClientService::Origin& origin) {
  const std::string& user = credentials.user();
  if (user.size() > kUserBytesMax || credentials.password().size() > security::kSecretBytesMax) {
    return Wrong();
  }
  const std::string guess = Guess(credentials, HashOf(user));
  if (!throttle_.empty()) {
    const LoginThrottle::Key key(HostOf(origin.Peer()), user);
    if (checks_.contains({key.first, guess})) return std::nullopt;
    const Duration pause = throttle_.Pause(key, options_.clock->Monotonic());
    if (pause > Duration()) {
      return absl::UnauthenticatedError(
          absl::StrCat("too many failed logins for this user from this host; try again in ",
                       (pause.milliseconds() + 999) / 1000, " s"));
    }
    if (throttle_.Repeats(key, guess)) return Wrong();
  }
  const auto known = verified_.find(user);
  if (known != verified_.end() && security::SecretsEqual(known->second, guess))
    return PrincipalOf(user);
  return std::nullopt;
}

void Authenticator::Verify(const v1::Credentials& credentials, const std::string& peer, Done done) {
  const LoginThrottle::Key key(HostOf(peer), credentials.user());
  const std::string hash = HashOf(credentials.user());
  const std::string guess = Guess(credentials, hash);
  if (const auto running = checks_.find({key.first, guess}); running != checks_.end()) {
    return running->second.push_back(std::move(done));
  }
  // Also counted if it cannot be checked now: Recall has already revealed that it is not the
  // password that was verified before.
  throttle_.Begin(key, options_.clock->Monotonic());
  const auto of_host = [&key](const auto& check) { return check.first.first == key.first; };
  if (checks_.size() >= kChecksMax ||
      static_cast<size_t>(std::count_if(checks_.begin(), checks_.end(), of_host)) >=
          kChecksPerHostMax) {
    return done(absl::UnavailableError("too many logins are being checked; try again"));
  }
  checks_[{key.first, guess}].push_back(std::move(done));
  const auto right = std::make_shared<bool>(false);
  options_.workers->Run(
      env::Workers::Lane::kRead, "login.check",
      [right, hash, password = credentials.password()] {
        *right = security::PasswordMatches(password, hash.empty() ? HashOfNobody() : hash) &&
                 !hash.empty();
      },
      [this, right, key, guess, hash] { Finish(key, guess, hash, *right); });
}

void Authenticator::Finish(const LoginThrottle::Key& key, const std::string& guess,
                           const std::string& hash, bool right) {
  const std::string& user = key.second;
  throttle_.End(key, guess, right);
  const bool valid = right && HashOf(user) == hash;
  if (valid) verified_[user] = guess;
  auto check = checks_.extract({key.first, guess});
  for (Done& done : check.mapped()) done(valid ? Verdict(PrincipalOf(user)) : Wrong());
}

}  // namespace graphdb::prod
