#include "prod/frontend/loop_frontend.h"

#include <algorithm>
#include <string>
#include <utility>

#include "prod/frontend/saved_origin.h"

namespace graphdb::prod {

bool LoopFrontend::ServesEverybody() const {
  const v1::Users* const users = options_.loop->users();
  return users != nullptr && users->users().empty() && !options_.has_first_user;
}

std::optional<cluster::Principal> LoopFrontend::Recognize(const v1::ClientRequest& request,
                                                          const Frontend::Origin& origin) const {
  const v1::Credentials& credentials = request.credentials();
  const Authenticator& logins = options_.frontend->authenticator();
  if (logins.IsRecovery(credentials.user())) return std::nullopt;
  if (ServesEverybody()) return cluster::Principal();
  const v1::Users* const users = options_.loop->users();
  if (users == nullptr) return std::nullopt;
  std::string name = request.has_credentials() ? credentials.user() : origin.CertificateName();
  const auto user = std::ranges::lower_bound(users->users(), name, {}, &v1::User::name);
  if (user == users->users().end() || user->name() != name) return std::nullopt;
  if (request.has_credentials() && !logins.Knows(credentials, user->password_hash(), origin)) {
    return std::nullopt;
  }
  return cluster::Principal{.user = std::move(name)};
}

void LoopFrontend::Handle(v1::ClientRequest request, const Frontend::Origin& origin,
                          Frontend::Reply reply, Frontend::Backlog backlog) const {
  std::optional<cluster::Principal> principal = Recognize(request, origin);
  if (!principal.has_value() || PasswordChanges::Of(request).has_value() ||
      options_.is_for_program(request) || !options_.loop->Takes(request, *principal)) {
    return PassOn(&Frontend::Handle, std::move(request), origin, std::move(reply),
                  std::move(backlog));
  }
  request.clear_credentials();
  options_.loop->Run(std::move(request), std::move(reply), std::move(backlog),
                     std::move(principal->user));
}

void LoopFrontend::LogIn(v1::ClientRequest request, const Frontend::Origin& origin,
                         Frontend::Reply reply, Frontend::Backlog backlog) const {
  PassOn(&Frontend::LogIn, std::move(request), origin, std::move(reply), std::move(backlog));
}

void LoopFrontend::PassOn(Method method, v1::ClientRequest request, const Frontend::Origin& origin,
                          Frontend::Reply reply, Frontend::Backlog backlog) const {
  auto handle = [frontend = options_.frontend, method, request = std::move(request),
                 saved = SavedOrigin(origin.Peer(), origin.CertificateName())](
                    Frontend::Reply back, Frontend::Backlog unread) mutable {
    (frontend->*method)(std::move(request), saved, std::move(back), std::move(unread));
  };
  options_.loop->PassOn(std::move(reply), std::move(backlog), std::move(handle));
}

}  // namespace graphdb::prod
