#include "prod/frontend/first_user.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::prod {
namespace {

constexpr Duration kAttemptPause = Duration::Milliseconds(500);
constexpr uint32_t kAttemptTimeoutMs = 10'000;
// A few failures are normal while a new cluster elects its leaders.
constexpr int kFailuresPerWarning = 20;

v1::AdminRequest AddRequest(const std::string& password_hash) {
  v1::AdminRequest request;
  request.mutable_user()->set_only_first(true);
  v1::UserChange* const add = request.mutable_user()->mutable_add();
  add->set_name(FirstUser::kName);
  add->set_role(v1::ROLE_ADMIN);
  add->set_password_hash(password_hash);
  return request;
}

}  // namespace

FirstUser::FirstUser(Options options)
    : options_(std::move(options)), next_attempt_(options_.clock->Monotonic()) {}

std::optional<std::string> FirstUser::PasswordHash(const std::string& user) const {
  if (user == kName && awaited()) return options_.password_hash;
  return options_.node->PasswordHash(user);
}

v1::ClientResponse FirstUser::Refusal(const v1::ClientRequest& request, bool anonymous) const {
  if (!anonymous) {
    return cluster::ErrorResponse(
        absl::StatusCode::kUnavailable, v1::FORMING,
        "this node has no users yet, and accepts only admin with the configured password");
  }
  // The container image's restore tells these two texts apart (graphdb-restore.sh). A refusal
  // settles nothing about the earlier attempts of a retried write.
  return cluster::ErrorResponse(
      absl::StatusCode::kUnauthenticated, request.retry() ? v1::OUTCOME_UNKNOWN : v1::NOT_LOGGED_IN,
      options_.node->member_store() == StoreId()
          ? "this node belongs to no cluster yet, and requires the password of admin"
          : "this database requires a user name and password, or a client certificate");
}

void FirstUser::Tick() {
  if (options_.password_hash.empty() || !awaited() || !options_.node->ready()) return;
  if (!next_attempt_.has_value() || options_.clock->Monotonic() < *next_attempt_) return;
  next_attempt_.reset();
  v1::ClientRequest request;
  request.set_timeout_ms(kAttemptTimeoutMs);
  *request.mutable_admin() = AddRequest(options_.password_hash);
  auto reply = [this](const v1::ClientResponse& response) {
    if (response.last()) Finish(response.error());
  };
  options_.node->HandleClient(std::move(request), std::move(reply), nullptr, {.trusted = true});
}

void FirstUser::Finish(const v1::ErrorInfo& error) {
  next_attempt_ = options_.clock->Monotonic() + kAttemptPause;
  // The salt makes the hash unique, so it tells which node's attempt has succeeded.
  if (options_.node->PasswordHash(kName) == options_.password_hash) {
    options_.audit->Write({"admin", "", "", AuditedAction(AddRequest("")).value_or(""), "done"});
    options_.log->Log(env::LogLevel::kInfo, "security", absl::StrCat("added the user ", kName));
  } else if (error.code() != 0 && ++failures_ % kFailuresPerWarning == 0) {
    options_.log->Log(env::LogLevel::kWarning, "security",
                      absl::StrCat("cannot add the user ", kName, " yet: ", error.message()));
  }
}

}  // namespace graphdb::prod
