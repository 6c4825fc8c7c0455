#include "core/cluster/node/client_gate.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/command_table.h"
#include "core/cluster/node/past_read.h"
#include "core/cluster/node/write_room.h"
#include "core/cluster/statement/access.h"

namespace graphdb::cluster {

ClientGate::ClientGate(const Parts& parts)
    : context_(parts.admin.context()),
      roster_(parts.roster),
      groups_(parts.groups),
      bootstrap_(parts.bootstrap),
      presence_(parts.presence),
      gateways_(parts.gateways),
      admin_(parts.admin),
      drainer_(parts.drainer),
      clients_(context_, gateways_) {}

void ClientGate::ExpectUsers(uint64_t revision) {
  users_expected_ = std::max(users_expected_, revision);
  gateways_.Refresh();
}

bool ClientGate::KnowsUsers() const {
  return groups_.meta().users().revision() >=
         std::max({users_expected_, roster_.record().users_revision(), presence_.users_revision(),
                   context_.router.users_revision()});
}

Gateways::Admission ClientGate::Admission() const {
  const bool is_formed =
      groups_.started() && groups_.HasMajorityOfPeers() && !groups_.map().empty();
  const bool knows_users = KnowsUsers();
  return {knows_users, knows_users && is_formed && !presence_.IsAnyDiskLow() &&
                           !drainer_.started() && !clients_.ShiftsReads()};
}

void ClientGate::CheckLoops() const {
  if (!gateways_.CheckView()) return;
  GRAPHDB_CHECK(KnowsUsers()) << "the gateway loops go by an outdated list of users";
  GRAPHDB_CHECK(groups_.started() && groups_.HasMajorityOfPeers());
  GRAPHDB_CHECK(!presence_.IsAnyDiskLow());
  GRAPHDB_CHECK(!drainer_.started());
  GRAPHDB_CHECK(!clients_.ShiftsReads());
}

v1::ClientResponse ClientGate::Forming() const {
  return ErrorResponse(absl::StatusCode::kUnavailable, v1::FORMING,
                       absl::StrCat("the cluster is forming (", groups_.MetaVoters(), " of ",
                                    AllPeers(context_.options).size(), " configured peers vote)"));
}

bool ClientGate::NeedsMore(const v1::AdminRequest& request, bool forming) const {
  const admin::Requires requirement = admin::RequirementOf(request);
  if (requirement == admin::Requires::kNothing) return false;
  if (!groups_.started()) return true;
  // A member that knows of no voter yet may have joined a cluster that others have formed.
  return forming && requirement == admin::Requires::kFormedCluster && groups_.MetaVoters() > 0;
}

void ClientGate::Handle(v1::ClientRequest request, Reply reply, Backlog backlog,
                        const Principal& principal) {
  if (!principal.trusted && !KnowsUsers()) {
    return reply(ErrorResponse(absl::StatusCode::kUnavailable, v1::DRAINING,
                               absl::StrCat(context_.identity.node, " is catching up; try again")));
  }
  if (auto refusal = CheckAccess(groups_.meta().users(), principal, request, gateways_.own(),
                                 &admin::RequiredRole)) {
    return reply(*std::move(refusal));
  }
  if (presence_.IsAnyDiskLow() && !GRAPHDB_MUTANT("rule-L7.refuses-writes")) {
    if (auto refusal = CheckRoom(context_, presence_, request, gateways_.own())) {
      return reply(*std::move(refusal));
    }
  }
  const bool forming = !groups_.HasMajorityOfPeers() && !GRAPHDB_MUTANT("rule-I1.forming");
  if (request.has_admin() && request.at().empty()) {
    if (NeedsMore(request.admin(), forming)) return reply(Forming());
    if (!groups_.started()) reply = bootstrap_.AddReasonForWaiting(std::move(reply));
    admin_.Run(std::move(request), std::move(reply), std::move(backlog));
    return;
  }
  if (drainer_.started() && (!request.has_transaction() || request.retry())) {
    reply(
        ErrorResponse(absl::StatusCode::kUnavailable, v1::DRAINING,
                      absl::StrCat(context_.identity.node, " is shutting down; try another node")));
    return;
  }
  // A member that has just started is not forming; it is only checking its store. With DRAINING,
  // every client retries and the write proxy holds the request.
  if (!groups_.started() && roster_.has_key()) {
    return reply(ErrorResponse(absl::StatusCode::kUnavailable, v1::DRAINING,
                               absl::StrCat(context_.identity.node, " is starting; try again")));
  }
  if (!groups_.started() || !groups_.Find(kMetaGroup) || forming || groups_.map().empty())
    return reply(Forming());
  if (request.at().empty()) {
    return clients_.Run(std::move(request), std::move(reply), std::move(backlog), principal.user);
  }
  // An open transaction does not delay a drain, so only its first response is awaited.
  ++past_reads_;
  Reply counted = [this, reply = std::move(reply),
                   first = true](v1::ClientResponse response) mutable {
    if (std::exchange(first, false)) --past_reads_;
    reply(std::move(response));
  };
  ResolvePastRead(context_, std::move(request), std::move(counted),
                  [this, backlog, user = principal.user](v1::ClientRequest read, Reply answer) {
                    clients_.Run(std::move(read), std::move(answer), backlog, user);
                  });
}

}  // namespace graphdb::cluster
