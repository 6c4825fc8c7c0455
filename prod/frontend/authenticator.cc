#include "prod/frontend/authenticator.h"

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

// The limits of the ports bound the clients that wait, but not those that have come and gone.
void Join(Authenticator::Waiter waiter, std::vector<Authenticator::Waiter>* waiters) {
  if (waiters->size() == waiters->capacity()) {
    std::erase_if(*waiters, [](const Authenticator::Waiter& other) {
      return other.backlog && !other.backlog().has_value();
    });
  }
  waiters->push_back(std::move(waiter));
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
  const std::string hash = HashOf(user);
  const std::string guess = Guess(credentials, hash);
  if (!throttle_.empty()) {
    const LoginThrottle::Key key(HostOf(origin.Peer()), user);
    if (checks_.contains({key.first, guess})) return std::nullopt;
    const Instant now = options_.clock->Monotonic();
    const Duration pause = throttle_.Pause(key, now);
    if (const std::lock_guard<std::mutex> lock(mutex_); pause == Duration()) {
      throttle_.ForgetIfOld(key, now);
    }
    if (pause > Duration()) {
      return absl::UnauthenticatedError(
          absl::StrCat("too many failed logins for this user from this host; try again in ",
                       (pause.milliseconds() + 999) / 1000, " s"));
    }
    if (throttle_.Repeats(key, guess)) return Wrong();
  }
  if (Remembered(user, hash, guess).value_or(false)) return PrincipalOf(user);
  return std::nullopt;
}

bool Authenticator::Knows(const v1::Credentials& credentials, const std::string& hash,
                          const ClientService::Origin& origin) const {
  const std::string& user = credentials.user();
  if (credentials.password().size() > security::kSecretBytesMax) return false;
  const std::string guess = Guess(credentials, hash);
  const std::lock_guard<std::mutex> lock(mutex_);
  // The right password must not pass where the node's loop would refuse every password.
  if (!throttle_.empty() &&
      throttle_.Pause({HostOf(origin.Peer()), user}, options_.clock->Monotonic()) > Duration()) {
    return false;
  }
  return Remembered(user, hash, guess).value_or(false);
}

std::optional<bool> Authenticator::Remembered(const std::string& user, const std::string& hash,
                                              const std::string& guess) const {
  const auto known = verified_.find(user);
  if (known == verified_.end() || known->second.first != hash) return std::nullopt;
  return security::SecretsEqual(known->second.second, guess);
}

void Authenticator::Verify(const v1::Credentials& credentials, const std::string& peer,
                           Waiter waiter) {
  const std::string& user = credentials.user();
  const std::string host = HostOf(peer);
  const std::string hash = HashOf(user);
  const std::string guess = Guess(credentials, hash);
  if (const auto queued = checks_.find({host, guess}); queued != checks_.end()) {
    return Join(std::move(waiter), &queued->second.waiters);
  }
  const auto queue = queues_.find(host);
  const bool full = checks_.size() >= kChecksMax ||
                    (queue != queues_.end() && queue->second.size() >= kChecksPerHostMax);
  // A refused guess counts only if another password is known to be the right one. Recall would have
  // accepted that one, so the refusal tells the client that this one is wrong.
  if (!full || Remembered(user, hash, guess) == false) {
    const std::lock_guard<std::mutex> lock(mutex_);
    throttle_.Begin({host, user}, options_.clock->Monotonic());
  }
  if (full) {
    return waiter.done(absl::UnavailableError(
        "security.login_queue_max: too many logins are waiting for their check; try again"));
  }
  if (queue == queues_.end()) turns_.push_back(host);
  queues_[host].push_back(guess);
  Check& check = checks_[{host, guess}];
  check.credentials.set_user(user);
  check.credentials.set_password(credentials.password());
  check.hash = hash;
  check.waiters.push_back(std::move(waiter));
  if (checks_.size() == 1) CheckNext();
}

void Authenticator::CheckNext() {
  const CheckKey key(turns_.front(), queues_.at(turns_.front()).front());
  const Check& check = checks_.at(key);
  // Another host may have had the same password verified in the meantime.
  const auto right = std::make_shared<bool>(
      Remembered(check.credentials.user(), check.hash, key.second).value_or(false));
  options_.workers->Run(
      env::Workers::Lane::kRead, "login.check",
      [right, hash = check.hash, password = check.credentials.password()] {
        if (*right) return;
        *right = security::PasswordMatches(password, hash.empty() ? HashOfNobody() : hash) &&
                 !hash.empty();
      },
      [this, right, key] { Finish(key, *right); });
}

void Authenticator::Finish(const CheckKey& key, bool right) {
  const auto& [host, guess] = key;
  Check check = std::move(checks_.extract(key).mapped());
  turns_.pop_front();
  queues_.at(host).pop_front();
  if (queues_.at(host).empty()) {
    queues_.erase(host);
  } else {
    turns_.push_back(host);
  }
  const std::string& user = check.credentials.user();
  const std::string hash = HashOf(user);
  // The password may be right for a hash that was stored during the wait.
  const bool outdated = hash != check.hash && !hash.empty();
  std::unique_lock<std::mutex> lock(mutex_);
  throttle_.End({host, user}, guess, right || outdated);
  Verdict verdict = Wrong();
  if (outdated) {
    verdict = absl::UnavailableError("the user was changed during the login; try again");
  } else if (right && hash == check.hash) {
    verified_[user] = {hash, guess};
    verdict = PrincipalOf(user);
  }
  lock.unlock();
  if (!checks_.empty()) CheckNext();
  for (Waiter& waiter : check.waiters) waiter.done(verdict);
}

}  // namespace graphdb::prod
