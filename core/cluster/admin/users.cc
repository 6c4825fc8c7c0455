// The job behind the `user` commands.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/topology_store.h"
#include "core/graph/user_rules.h"

namespace graphdb::cluster::admin {
namespace {

constexpr int kOffersMax = 20;
constexpr Duration kStoreUsersWithin = Duration::Seconds(4);
constexpr Duration kPollUsersEvery = Duration::Milliseconds(10);

absl::Status Check(const v1::UserRequest& request) {
  if (request.has_list()) return absl::OkStatus();
  if (request.has_remove()) return graph::ValidateUserName(request.remove());
  const v1::UserChange& change = request.has_add() ? request.add() : request.set_password();
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateUserName(change.name()));
  if (request.has_add() && (change.role() < v1::ROLE_READER || change.role() > v1::ROLE_ADMIN)) {
    return absl::InvalidArgumentError("role: expected reader, writer or admin");
  }
  return graph::ValidatePasswordHash(change.password_hash());
}

// Leaves `users` as it is if the request has already taken effect.
absl::Status Edit(const v1::UserRequest& request, bool removed_before, v1::Users* users) {
  if (request.has_list()) return absl::OkStatus();
  const v1::UserChange& change = request.has_add() ? request.add() : request.set_password();
  const std::string& name = request.has_remove() ? request.remove() : change.name();
  auto& all = *users->mutable_users();
  if (request.has_add() && request.only_first() && !all.empty()) return absl::OkStatus();
  const auto known =
      absl::c_find_if(all, [&](const v1::User& user) { return user.name() == name; });
  if (known == all.end() && !request.has_add()) {
    if (removed_before) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("no user is named ", name));
  }
  if (request.has_remove()) {
    if (request.keep_last() && all.size() == 1) {
      return absl::FailedPreconditionError(absl::StrCat(
          name, " is the last user, and this node serves no anonymous clients; add another admin, ",
          "or restart the nodes without an admin password"));
    }
    all.erase(known);
  } else if (request.has_set_password()) {
    known->set_password_hash(change.password_hash());
  } else if (known != all.end()) {
    // The salt makes the hash unique, so an equal one belongs to a repeated request.
    if (known->role() == change.role() && known->password_hash() == change.password_hash()) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        absl::StrCat("user ", name, " already exists; use `user passwd` to change the password"));
  } else if (static_cast<size_t>(all.size()) >= graph::kUsersMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("security.users_max: there are already ", graph::kUsersMax, " users"));
  } else {
    v1::User* const user = all.Add();
    user->set_name(name);
    user->set_role(change.role());
    user->set_password_hash(change.password_hash());
    absl::c_sort(all, [](const v1::User& a, const v1::User& b) { return a.name() < b.name(); });
  }
  const auto is_admin = [](const v1::User& user) { return user.role() == v1::ROLE_ADMIN; };
  if (all.empty() || absl::c_any_of(all, is_admin)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      request.has_add()
          ? "the first user must have the role admin"
          : name + " is the last admin; add another, or remove the other users first");
}

// From its answer on, a node admits no client under the older list of users, even after a crash.
Task<void> TellNodes(const control::Context& context, uint64_t revision, v1::UserList* list) {
  v1::NodeRequest request;
  request.mutable_status()->set_users_revision(revision);
  const std::vector<NodeId> nodes = AllPeers(context.options);
  std::vector<Completion<control::NodeAnswer>> answers(context.options.peers.size());
  for (const NodeId node : nodes) {
    const bool is_up = node == context.options.self || context.router.Hears(node);
    const Duration timeout = control::kAskNodeFor + (is_up ? kStoreUsersWithin : Duration());
    Spawn(context.AskNode(node, request, timeout),
          [answer = answers[node.value()]](control::NodeAnswer given) mutable {
            answer.Resolve(std::move(given));
          });
  }
  for (const NodeId node : nodes) {
    const control::NodeAnswer answer = co_await answers[node.value()];
    if (!answer.ok()) list->add_nodes_not_reached(context.NodeName(node));
  }
}

}  // namespace

Task<absl::Status> AwaitOwnUsers(const control::Context& context, uint64_t revision) {
  context.host.ExpectUsers(revision);
  const Instant end = context.env.clock.Monotonic() + kStoreUsersWithin;
  while (context.host.stored_users() < revision && !GRAPHDB_MUTANT("rule-A3.users-stored")) {
    if (context.env.clock.Monotonic() >= end) {
      co_return absl::UnavailableError("the node has not stored the change of users yet");
    }
    co_await context.router.Sleep(kPollUsersEvery);
  }
  co_return absl::OkStatus();
}

control::JobResult Users(control::JobRef job) {
  const control::Context& context = job->context;
  const v1::UserRequest& request = job->request.user();
  GRAPHDB_CO_RETURN_IF_ERROR(Check(request));
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await MetaWithTopology(context));
  v1::ClientResponse response;
  v1::UserList* const list = response.mutable_admin()->mutable_users();
  for (int offer = 0;; ++offer) {
    v1::MetaRequest put;
    v1::Users& next = *put.mutable_put_users() = meta.users();
    GRAPHDB_CO_RETURN_IF_ERROR(Edit(request, offer > 0 && request.has_remove(), &next));
    if (next.SerializeAsString() == meta.users().SerializeAsString()) break;
    if (offer == kOffersMax) {
      co_return absl::UnavailableError("other commands keep changing the users; try again");
    }
    next.set_revision(next.revision() + 1);
    list->set_changed(true);
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaResponse answer,
                                co_await context.router.AskMeta(std::move(put)));
    meta = std::move(*answer.mutable_state());
  }
  if (!request.has_list()) co_await TellNodes(context, meta.users().revision(), list);
  // Any user may change their own password, but only an admin sees the others.
  if (request.has_set_password()) co_return response;
  for (const v1::User& user : meta.users().users()) {
    v1::UserInfo* const info = list->add_users();
    info->set_name(user.name());
    info->set_role(user.role());
    info->set_has_password(!user.password_hash().empty());
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
