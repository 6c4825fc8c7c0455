#include "prod/frontend/frontend.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/frontend/saved_origin.h"
#include "prod/rpc/errors.h"

namespace graphdb::prod {
namespace {

bool HasCode(const v1::ErrorInfo& error, absl::StatusCode code) {
  return static_cast<absl::StatusCode>(error.code()) == code;
}

bool IsRefusal(const v1::ErrorInfo& error) {
  return HasCode(error, absl::StatusCode::kUnauthenticated) ||
         HasCode(error, absl::StatusCode::kPermissionDenied);
}

}  // namespace

Frontend::Frontend(Options options)
    : options_(std::move(options)), authenticator_(options_.logins) {}

void Frontend::Handle(v1::ClientRequest request, const Origin& origin, Reply reply,
                      Backlog backlog) {
  Identify({std::move(request), std::move(reply), std::move(backlog)}, origin);
}

void Frontend::LogIn(v1::ClientRequest request, const Origin& origin, Reply reply,
                     Backlog backlog) {
  Identify({std::move(request), std::move(reply), std::move(backlog), /*login_only=*/true}, origin);
}

bool Frontend::AwaitsFirstUser() const {
  return options_.first_user != nullptr && options_.first_user->awaited();
}

void Frontend::Identify(Call call, const Origin& origin) {
  if (!call.login_only) call.password_change = PasswordChanges::Of(call.request);
  const std::unique_ptr<v1::Credentials> credentials(call.request.release_credentials());
  const bool recovery = credentials != nullptr && authenticator_.IsRecovery(credentials->user());
  // Applications can be given their passwords before the first user is added.
  if (!recovery && !options_.has_users() && !AwaitsFirstUser())
    return Pass(std::move(call), origin, {});
  if (credentials == nullptr)
    return Pass(std::move(call), origin, {.user = origin.CertificateName()});
  // The write proxy sends these for a client that has none.
  if (credentials->user().empty()) return Pass(std::move(call), origin, {});
  if (const auto verdict = authenticator_.Recall(*credentials, origin)) {
    return Continue(std::move(call), origin, credentials->user(), *verdict);
  }
  const std::string peer = origin.Peer();
  Backlog backlog = call.backlog;
  auto done = [this, call = std::move(call), peer,
               user = credentials->user()](const Authenticator::Verdict& verdict) mutable {
    Continue(std::move(call), SavedOrigin(peer), user, verdict);
  };
  authenticator_.Verify(*credentials, peer, {std::move(done), std::move(backlog)});
}

void Frontend::Continue(Call call, const Origin& origin, const std::string& user,
                        const Authenticator::Verdict& verdict) {
  if (verdict.ok()) return Pass(std::move(call), origin, *verdict);
  const bool wrong = absl::IsUnauthenticated(verdict.status());
  if (wrong && options_.first_user != nullptr && !options_.has_users() &&
      !authenticator_.IsRecovery(user)) {
    return RefuseUntilFirstUser(std::move(call), {&origin, &user});
  }
  // A refusal settles nothing about the earlier attempts of a retried write.
  const v1::ErrorReason reason = call.request.retry() ? v1::OUTCOME_UNKNOWN : v1::NOT_LOGGED_IN;
  v1::ClientResponse response;
  response.set_last(true);
  *response.mutable_error() = MakeError(
      verdict.status().code(), wrong ? reason : v1::UNAVAILABLE_SHARD, verdict.status().message());
  if (wrong) NoteRefusal({&origin, &user}, response.error());
  call.reply(std::move(response));
}

void Frontend::RefuseUntilFirstUser(Call call, const Caller& caller) {
  v1::ClientResponse response = options_.first_user->Refusal(call.request, caller.user->empty());
  if (IsRefusal(response.error())) NoteRefusal(caller, response.error());
  call.reply(std::move(response));
}

void Frontend::Pass(Call call, const Origin& origin, const cluster::Principal& principal) {
  if (AwaitsFirstUser() && !principal.trusted && principal.user != FirstUser::kName) {
    return RefuseUntilFirstUser(std::move(call), {&origin, &principal.user});
  }
  if (call.password_change.has_value()) return ChangePassword(std::move(call), origin, principal);
  if (options_.first_user != nullptr && call.request.admin().user().has_remove()) {
    call.request.mutable_admin()->mutable_user()->set_keep_last(true);
  }
  if (call.login_only && (principal.trusted || options_.logins.hash_of(principal.user))) {
    v1::ClientResponse response;
    response.set_last(true);
    return call.reply(std::move(response));
  }
  if (options_.has_users()) {
    call.reply = [this, reply = std::move(call.reply)](v1::ClientResponse response) mutable {
      if (caller_.origin != nullptr && IsRefusal(response.error()))
        NoteRefusal(caller_, response.error());
      reply(std::move(response));
    };
  }
  if (call.request.admin().has_migrate() && !principal.user.empty()) {
    call.request.mutable_admin()->mutable_migrate()->set_actor(principal.user);
  }
  const std::optional<std::string> action =
      call.request.has_admin() ? AuditedAction(call.request.admin()) : std::nullopt;
  caller_ = {&origin, &principal.user};
  if (action.has_value()) {
    PassAudited(std::move(call), {"admin", principal.user, origin.Peer(), *action, "started"},
                principal);
  } else {
    options_.node(std::move(call.request), std::move(call.reply), std::move(call.backlog),
                  principal);
  }
  caller_ = {};
}

void Frontend::ChangePassword(Call call, const Origin& origin,
                              const cluster::Principal& principal) {
  auto change = *std::exchange(call.password_change, std::nullopt);
  if (options_.has_users() && !principal.trusted && !options_.logins.hash_of(principal.user)) {
    // The node refuses a stranger, who must not occupy the workers.
    call.request.mutable_query()->Clear();
    return Pass(std::move(call), origin, principal);
  }
  auto next = [this, peer = origin.Peer(), principal, backlog = std::move(call.backlog)](
                  v1::ClientRequest request, Reply reply) mutable {
    Pass({std::move(request), std::move(reply), std::move(backlog)}, SavedOrigin(peer), principal);
  };
  password_changes_.Run(std::move(change), std::move(call.request), std::move(call.reply),
                        std::move(next));
}

void Frontend::PassAudited(Call call, const AuditLog::Record& record,
                           const cluster::Principal& principal) {
  const auto ended = std::make_shared<bool>(false);
  auto reply = [this, result = record, ended,
                next = std::move(call.reply)](v1::ClientResponse response) mutable {
    *ended = response.last();
    if (response.last() && !IsRefusal(response.error())) {
      result.outcome = response.error().code() == 0
                           ? "done"
                           : absl::StrCat("failed: ", response.error().message());
      options_.audit->Write(result);
    }
    next(std::move(response));
  };
  options_.node(std::move(call.request), std::move(reply), std::move(call.backlog), principal);
  // The action may take effect although this process does not live to see its end.
  if (!*ended) options_.audit->Write(record);
}

void Frontend::NoteRefusal(const Caller& caller, const v1::ErrorInfo& error) {
  const bool login = HasCode(error, absl::StatusCode::kUnauthenticated);
  if (login) failed_logins_.fetch_add(1, std::memory_order_relaxed);
  // A name that does not exist may be a password that was typed into the wrong field.
  const bool known =
      options_.logins.hash_of(*caller.user).has_value() || authenticator_.IsRecovery(*caller.user);
  const std::string user = known || caller.user->empty() ? *caller.user : "(unknown)";
  options_.audit->WriteRefusal(
      {login ? "login_failed" : "denied", user, caller.origin->Peer(), "", error.message()});
}

}  // namespace graphdb::prod
