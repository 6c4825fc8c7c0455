#include "core/cluster/node/admission.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/cluster/api/repair.h"
#include "core/cluster/node/bootstrap.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster {

Admission::Admission(const NodeOptions& options, env::Env& env, PeerLink& link,
                     const Identity& identity, AdmissionHost& host)
    : options_(options), env_(env), link_(link), identity_(identity), host_(host) {}

void Admission::Start() {
  if (options_.peers.size() > 1 || shard::Features{options_.newest_version}.membership) {
    Greet();
  }
}

void Admission::Greet() {
  bool all_known = true;
  for (const NodeId node : AllPeers(options_)) {
    // A member that has not confirmed the key may have missed its admission.
    const v1::MetaMember* const member = shard::FindMember(host_.Meta(), node);
    all_known =
        all_known && member != nullptr && (member->has_key() || !shard::HasTopology(host_.Meta()));
  }
  // The short period runs on, so that a node that has just been added or replaced waits little.
  env_.scheduler.After(kGreetEvery, "admission.greet", [this] { Greet(); });
  const Instant now = env_.clock.Monotonic();
  if (!host_.LeadsMeta() || (all_known && now < greet_members_at_)) return;
  greet_members_at_ = now + kGreetMembersEvery;
  GreetPeers();
}

void Admission::GreetPeers() {
  for (const NodeId node : OtherPeers(options_)) {
    v1::PeerMessage message;
    *message.mutable_hello()->mutable_identity() = ToProto(identity_, options_.bootstrap);
    link_.Send(node, std::move(message));
  }
}

bool Admission::MayJoin(NodeId from, const v1::Identity& theirs, uint32_t newest) const {
  const v1::MetaMember* const member = shard::FindMember(host_.Meta(), from);
  const bool of_another =
      !theirs.cluster_id().empty() && theirs.cluster_id() != identity_.cluster_id;
  return (member == nullptr || !member->has_key()) && !of_another && !theirs.restored() &&
         newest >= host_.ClusterVersion() && Objection(from, theirs).empty();
}

void Admission::OnHelloReply(NodeId from, const v1::Identity& theirs, uint32_t newest) {
  if (from.value() >= options_.peers.size() || options_.peers[from.value()].removed) return;
  const bool has_topology = shard::HasTopology(host_.Meta());
  // Any member does this, because an old config file may not list the leader.
  if (has_topology && MayJoin(from, theirs, newest)) host_.Admit(from, StoreId(theirs.store_id()));
  if (!host_.LeadsMeta()) return;
  // A store of this cluster that is not known here is newer than this node's view, or retired.
  const bool is_ours = has_topology && theirs.cluster_id() == identity_.cluster_id;
  if (is_ours && HasOtherStore(from, theirs)) return;
  if (theirs.restored()) {
    OnRestoredPeer(from, theirs);
    return;
  }
  const std::string objection = Objection(from, theirs);
  if (!objection.empty()) {
    Refuse(from, theirs, objection);
    return;
  }
  const bool of_another =
      !theirs.cluster_id().empty() && theirs.cluster_id() != identity_.cluster_id;
  if (!of_another && newest < host_.ClusterVersion() && !GRAPHDB_MUTANT("upgrade.admits-old")) {
    const absl::Status why = shard::CheckClusterVersion(
        absl::StrCat(theirs.node(), " is refused: the cluster"), host_.ClusterVersion(), newest);
    Refuse(from, theirs, why.message(), host_.ClusterVersion());
    return;
  }
  if (theirs.cluster_id().empty()) {
    if (has_topology) return;
    v1::PeerMessage message;
    v1::Admit* admit = message.mutable_admit();
    admit->set_cluster_id(identity_.cluster_id);
    admit->set_num_shards(identity_.num_shards);
    admit->set_store_id(theirs.store_id());
    link_.Send(from, std::move(message));
    return;
  }
  if (theirs.cluster_id() != identity_.cluster_id) {
    const std::string why = absl::StrCat(
        theirs.node(), " belongs to cluster ", absl::BytesToHexString(theirs.cluster_id()), ", ",
        identity_.node, " to cluster ", absl::BytesToHexString(identity_.cluster_id),
        "; keep the cluster that holds your data. A node that was never a member of it can join "
        "after you ",
        EmptyFoldersAdvice("that node"), " and start it again");
    Refuse(from, theirs, why);
    if (IsEmptyAndForming() && !GRAPHDB_MUTANT("rule-I1.stop-on-other-cluster")) {
      env_.process.Halt(absl::FailedPreconditionError(why));
    }
    return;
  }
  if (theirs.bootstrap()) {
    with_bootstrap_.insert(from);
  } else {
    with_bootstrap_.erase(from);
  }
  if (has_topology || host_.MemberStore(from).has_value()) return;
  host_.ProposeMember(from, StoreId(theirs.store_id()));
}

bool Admission::IsEmptyAndForming() const {
  return !host_.HasMajorityOfPeers() && !HoldsRestoredData(options_, env_.kv);
}

void Admission::OnRestoredPeer(NodeId from, const v1::Identity& theirs) {
  const std::string& node = theirs.node();
  if (IsEmptyAndForming()) {
    env_.process.Halt(absl::FailedPreconditionError(
        absl::StrCat(node, " holds a restored snapshot, but ", identity_.node,
                     " is in an empty cluster that was founded while ", node,
                     " was unreachable. That cluster has never accepted a write. To join ", node,
                     ", ", EmptyFoldersAdvice(identity_.node), " and start it again")));
    return;
  }
  const std::string keep =
      host_.MemberStore(from).has_value()
          ? absl::StrCat("start ", node, " with the folders it had as a member")
          : absl::StrCat(EmptyFoldersAdvice(node), " and start it again");
  Refuse(from, theirs,
         absl::StrCat(node, " holds a restored snapshot, but ", identity_.node,
                      " is already in a cluster that may hold other data. To keep that cluster, ",
                      keep, ". To discard that cluster and its data instead, stop all nodes, ",
                      EmptyFoldersAdvice(absl::StrCat("every node except ", node)),
                      " and start all nodes again"));
}

bool Admission::HasOtherStore(NodeId from, const v1::Identity& theirs) const {
  const std::optional<StoreId> known = host_.MemberStore(from);
  return known.has_value() && known->value() != theirs.store_id();
}

std::string Admission::Objection(NodeId from, const v1::Identity& theirs) const {
  const bool has_topology = shard::HasTopology(host_.Meta());
  const bool edited = host_.Meta().topology().edited();
  const bool agreed = has_topology && theirs.cluster_id() == identity_.cluster_id;
  const absl::Status agreement = CheckAgreement(identity_, theirs);
  if (!agreed && !agreement.ok()) return std::string(agreement.message());
  const std::optional<StoreId> known = host_.MemberStore(from);
  if (HasOtherStore(from, theirs) && !GRAPHDB_MUTANT("rule-I1.wiped-member")) {
    return absl::StrCat(theirs.node(), " has store ", theirs.store_id(),
                        ", but it joined the cluster with store ", known->value(),
                        ": its data folders were emptied or replaced. Start it with its original "
                        "folders. If they are lost: ",
                        has_topology ? ReplaceAdvice(theirs.node())
                                     : "a member can be replaced only at cluster version 4");
  }
  const bool founds = theirs.bootstrap() && theirs.cluster_id().empty() && !known.has_value();
  if (founds && !edited && !GRAPHDB_MUTANT("rule-I1.second-bootstrap")) {
    return absl::StrCat("raft.bootstrap is true on ", theirs.node(), OthersWithBootstrap(),
                        ", and ", identity_.node,
                        " is already in a cluster; set raft.bootstrap to false on ", theirs.node(),
                        " and start it again");
  }
  return "";
}

// Empty where the founder's config has lost the key meanwhile.
std::string Admission::OthersWithBootstrap() const {
  std::string names;
  if (options_.bootstrap) absl::StrAppend(&names, " and on ", identity_.node);
  for (const NodeId node : with_bootstrap_) {
    absl::StrAppend(&names, " and on ", options_.peers[node.value()].name);
  }
  return names;
}

void Admission::Refuse(NodeId from, const v1::Identity& theirs, absl::string_view why,
                       uint32_t version) {
  // Who belongs to another cluster stops only for one that may be the right one.
  if (theirs.cluster_id().empty() || host_.HasMajorityOfPeers()) {
    v1::PeerMessage message;
    message.mutable_refuse()->set_store_id(theirs.store_id());
    message.mutable_refuse()->set_reason(std::string(why));
    message.mutable_refuse()->set_cluster_id(identity_.cluster_id);
    message.mutable_refuse()->set_other_store(HasOtherStore(from, theirs));
    message.mutable_refuse()->set_cluster_version(version);
    link_.Send(from, std::move(message));
  }
  std::string& last = refused_[from];
  if (last == why) return;
  last = std::string(why);
  env_.log.Log(env::LogLevel::kError, "admission", absl::StrCat("refused: ", why));
}

}  // namespace graphdb::cluster
