#include "core/cluster/members/edits.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {
namespace {

constexpr size_t kNameBytesMax = 64;
constexpr size_t kAddressBytesMax = 262;
constexpr uint32_t kPortMax = 65535;
constexpr uint64_t kRepairAfterMsMin = 5000;
constexpr uint64_t kRepairAfterMsMax = uint64_t{30} * 86'400'000;

using Member = v1::Member;

std::string Quoted(const std::string& text) {
  return absl::StrCat("'", absl::Utf8SafeCHexEscape(text.substr(0, kAddressBytesMax)), "'");
}

bool ConsistsOf(absl::string_view text, absl::string_view punctuation) {
  return absl::c_all_of(text, [punctuation](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains(punctuation, c);
  });
}

absl::Status CheckAddress(const char* what, const std::string& address) {
  const size_t colon = address.rfind(':');
  uint32_t port = 0;
  if (colon != std::string::npos && colon > 0 && address.size() <= kAddressBytesMax &&
      ConsistsOf(address, ".-_:[]%") && absl::SimpleAtoi(address.substr(colon + 1), &port) &&
      port >= 1 && port <= kPortMax) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat(what, ": got ", Quoted(address), ", expected host:port"));
}

bool Holds(const v1::Placement& placement, int node) {
  return absl::c_linear_search(placement.nodes(), static_cast<uint32_t>(node));
}

bool IsOn(const google::protobuf::RepeatedPtrField<v1::Replica>& replicas, int node) {
  return absl::c_any_of(replicas, [node](const v1::Replica& replica) {
    return replica.node() == static_cast<uint32_t>(node);
  });
}

class Editor {
 public:
  Editor(const v1::MetaStateView& meta, v1::Topology* topology, const std::set<NodeId>& down)
      : meta_(meta), next_(*topology), down_(down) {}

  absl::Status Add(const v1::NodeChange& change) {
    const std::string& name = change.name();
    if (name.empty() || name.size() > kNameBytesMax || !ConsistsOf(name, ".-_")) {
      return absl::InvalidArgumentError(absl::StrCat(
          "node name: got ", Quoted(name), ", expected 1 to 64 letters, digits, '.', '-' and '_'"));
    }
    GRAPHDB_RETURN_IF_ERROR(CheckAddress("Raft address", change.raft_address()));
    GRAPHDB_RETURN_IF_ERROR(CheckAddress("client address", change.client_address()));
    if (const int known = FindNode(next_, name); known >= 0) {
      const Member& member = next_.members(known);
      if (member.raft_address() == change.raft_address() &&
          member.client_address() == change.client_address()) {
        return absl::OkStatus();
      }
      return absl::FailedPreconditionError(
          absl::StrCat(name, " is already a member, at ", member.raft_address(),
                       "; use `node set-address` to change its addresses"));
    }
    const auto named = [&name](const Member& member) { return member.name() == name; };
    const auto node =
        static_cast<int>(absl::c_find_if(next_.members(), named) - next_.members().begin());
    const auto stays = [](const Member& member) { return member.standing() != Member::REMOVED; };
    if (absl::c_count_if(next_.members(), stays) >= kMembersMax || node >= kMemberNamesMax) {
      return absl::FailedPreconditionError(
          absl::StrCat("cluster.members_max: a cluster has at most ", kMembersMax,
                       " nodes at a time, and ", kMemberNamesMax, " different names in all"));
    }
    if (node == next_.members_size()) next_.add_members()->set_name(name);
    next_.set_edited(true);
    Activate(node);
    GRAPHDB_RETURN_IF_ERROR(SetAddresses(node, change));
    // A removed node may return with its old addresses, which another node may have taken since.
    return CheckAddressesAreFree(next_.members(node));
  }

  absl::Status Replace(const v1::NodeChange& change) {
    GRAPHDB_ASSIGN_OR_RETURN(const int node, Find(change.name()));
    const v1::MetaMember* const member = shard::FindMember(meta_, NodeId(node));
    if (member != nullptr && member->store_id() == change.store_id()) {
      GRAPHDB_RETURN_IF_ERROR(CheckOthersSuffice(node));
      RetireStore(meta_, node, &next_);
    }
    return SetAddresses(node, change);
  }

  absl::Status SetAddress(const v1::NodeChange& change) {
    GRAPHDB_ASSIGN_OR_RETURN(const int node, Find(change.name()));
    return SetAddresses(node, change);
  }

  absl::Status Drain(const std::string& name) {
    GRAPHDB_ASSIGN_OR_RETURN(const int node, Find(name));
    const Member& member = next_.members(node);
    if (member.standing() == Member::DRAINING && !member.drained_by_repair()) {
      Redirect();
      return absl::OkStatus();
    }
    next_.mutable_members(node)->clear_drained_by_repair();
    next_.mutable_members(node)->set_standing(Member::DRAINING);
    const auto holds = [node](const v1::Placement& placement) { return Holds(placement, node); };
    const size_t started = Active(/*only_started=*/true).size();
    const uint32_t factor = next_.replication_factor();
    if (started == 0) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " is the last node that can hold data; add and start another first"));
    }
    if (absl::c_none_of(next_.shards(), holds)) return absl::OkStatus();
    if (started < factor) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the replication factor is ", factor, ", but without ", name, " only ", started,
          " would be left to hold replicas; add and start a node first, or run `shard balance ",
          "--replication-factor ", started, "`"));
    }
    return Place(/*even_out=*/false);
  }

  absl::Status CancelDrain(const std::string& name) {
    GRAPHDB_ASSIGN_OR_RETURN(const int node, Find(name));
    if (next_.members(node).standing() == Member::DRAINING) Activate(node);
    return absl::OkStatus();
  }

  absl::Status Remove(const std::string& name) {
    const auto named = [&name](const Member& member) { return member.name() == name; };
    if (FindNode(next_, name) < 0 && absl::c_any_of(next_.members(), named))
      return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const int node, Find(name));
    const auto votes = [node](const v1::ReplicaReport& shard) {
      return IsOn(shard.voters(), node);
    };
    const bool drained =
        next_.members(node).standing() == Member::DRAINING &&
        (absl::c_none_of(meta_.replicas(), votes) || GRAPHDB_MUTANT("rule-P1.remove-when-drained"));
    if (!drained) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " has not been drained; run `node drain ", name, "` first"));
    }
    RetireStore(meta_, node, &next_);
    next_.mutable_members(node)->set_standing(Member::REMOVED);
    next_.mutable_members(node)->clear_drained_by_repair();
    next_.mutable_members(node)->clear_zone();
    next_.set_edited(true);
    return absl::OkStatus();
  }

  absl::Status Move(const v1::ReplicaMove& move) {
    if (move.shard() >= static_cast<uint32_t>(next_.shards_size())) {
      return absl::InvalidArgumentError(
          absl::StrCat("shard: got ", move.shard(), ", expected 0 to ", next_.shards_size() - 1));
    }
    GRAPHDB_ASSIGN_OR_RETURN(const int from, Find(move.from()));
    GRAPHDB_ASSIGN_OR_RETURN(const int to, Find(move.to()));
    v1::Placement& placement = *next_.mutable_shards(static_cast<int>(move.shard()));
    if (Holds(placement, to) && !Holds(placement, from)) return absl::OkStatus();
    if (Holds(placement, to)) {
      return absl::FailedPreconditionError(absl::StrCat(
          move.to(), " already holds shard ", move.shard(),
          next_.replication_factor() == 0
              ? ", as every node does; run `shard balance --replication-factor N` first"
              : ""));
    }
    if (!Holds(placement, from)) {
      return absl::FailedPreconditionError(absl::StrCat(
          move.from(), " does not hold shard ", move.shard(), "; `shard map` shows who does"));
    }
    if (!absl::c_linear_search(Active(/*only_started=*/true), NodeId(to))) {
      return absl::FailedPreconditionError(absl::StrCat(
          move.to(), " cannot receive replicas: it is draining, or has not started yet"));
    }
    if (down_.contains(NodeId(to))) {
      return absl::FailedPreconditionError(absl::StrCat(
          move.to(), " cannot receive replicas: it is down; start it, or choose another node"));
    }
    const size_t crowded = CountCrowded(Active(/*only_started=*/true), next_, down_);
    absl::c_replace(*placement.mutable_nodes(), static_cast<uint32_t>(from),
                    static_cast<uint32_t>(to));
    if (CountCrowded(Active(/*only_started=*/true), next_, down_) <= crowded)
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("zone ", next_.members(to).zone(), " of ", move.to(),
                     " already has its share of the replicas of shard ", move.shard(),
                     "; choose a node in another zone"));
  }

  absl::Status SetRepair(uint64_t after_ms) {
    if (after_ms != 0 && (after_ms < kRepairAfterMsMin || after_ms > kRepairAfterMsMax)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the time before a repair: got ", after_ms, " ms, expected 5 s to 30 days"));
    }
    next_.set_repair_after_ms(after_ms);
    return absl::OkStatus();
  }

  absl::Status Balance(const v1::BalanceShards& balance) {
    const std::vector<NodeId> started = Active(/*only_started=*/true);
    if (balance.replication_factor() > started.size()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the replication factor ", balance.replication_factor(),
          " is above the number of nodes that can hold replicas, which is ", started.size()));
    }
    if (balance.on_every_node() || balance.replication_factor() != 0) {
      next_.set_replication_factor(balance.replication_factor());
    }
    return Place(/*even_out=*/true);
  }

 private:
  absl::Status Place(bool even_out) {
    Redirect();
    const std::vector<NodeId> eligible = Active(/*only_started=*/next_.replication_factor() != 0);
    // A node that has never started takes part only if every node holds every shard.
    std::set<NodeId> down;
    std::vector<std::string> names;
    for (const NodeId node : Active(/*only_started=*/true)) {
      if (!down_.contains(node)) continue;
      down.insert(node);
      names.push_back(next_.members(static_cast<int>(node.value())).name());
    }
    if (RebalanceAround(down, eligible, even_out, &next_)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "too few running nodes can take the replicas (down: ", absl::StrJoin(names, ", "),
        "); start those, add a node, or run `shard balance` with a lower --replication-factor"));
  }

  // Chooses other destinations for the replicas that wait for a node that has gone down since.
  void Redirect() {
    std::vector<NodeId> running = Active(/*only_started=*/true);
    std::erase_if(running, [this](NodeId node) { return down_.contains(node); });
    for (int shard = 0; shard < next_.shards_size() && shard < meta_.replicas_size(); ++shard) {
      const auto& voters = meta_.replicas(shard).voters();
      for (uint32_t& node : *next_.mutable_shards(shard)->mutable_nodes()) {
        if (!down_.contains(NodeId(node)) || shard::FindMember(meta_, NodeId(node)) == nullptr ||
            voters.empty() || IsOn(voters, static_cast<int>(node))) {
          continue;
        }
        const NodeId other = NextNodeFor(running, next_, shard);
        if (other != kNoNode) node = other.value();
      }
    }
  }

  absl::StatusOr<int> Find(const std::string& name) const {
    const int node = FindNode(next_, name);
    if (node < 0) return NoSuchNode(next_, name);
    return node;
  }

  // A node that waits to be replaced counts as started.
  std::vector<NodeId> Active(bool only_started) const {
    std::vector<NodeId> nodes;
    for (int i = 0; i < next_.members_size(); ++i) {
      const NodeId node(i);
      const auto holds = [i](const v1::Placement& placement) { return Holds(placement, i); };
      const bool started =
          shard::FindMember(meta_, node) != nullptr ||
          (AwaitsReplacement(meta_, node) && absl::c_any_of(next_.shards(), holds));
      if (next_.members(i).standing() == Member::ACTIVE && (started || !only_started)) {
        nodes.push_back(node);
      }
    }
    return nodes;
  }

  void Activate(int node) {
    next_.mutable_members(node)->set_standing(Member::ACTIVE);
    next_.mutable_members(node)->clear_drained_by_repair();
    if (next_.replication_factor() != 0) return;
    for (v1::Placement& placement : *next_.mutable_shards()) placement.add_nodes(node);
  }

  absl::Status SetAddresses(int node, const v1::NodeChange& change) {
    Member& member = *next_.mutable_members(node);
    const Member before = member;
    if (!change.raft_address().empty()) member.set_raft_address(change.raft_address());
    if (!change.client_address().empty()) member.set_client_address(change.client_address());
    if (member.raft_address() == before.raft_address() &&
        member.client_address() == before.client_address()) {
      return absl::OkStatus();
    }
    GRAPHDB_RETURN_IF_ERROR(CheckAddress("Raft address", member.raft_address()));
    GRAPHDB_RETURN_IF_ERROR(CheckAddress("client address", member.client_address()));
    if (member.raft_address() == member.client_address()) {
      return absl::InvalidArgumentError("the Raft address and the client address must differ");
    }
    GRAPHDB_RETURN_IF_ERROR(CheckAddressesAreFree(member));
    member.set_address_revision(member.address_revision() + 1);
    next_.set_edited(true);
    return absl::OkStatus();
  }

  absl::Status CheckAddressesAreFree(const Member& member) const {
    for (const Member& other : next_.members()) {
      if (&other == &member || other.standing() == Member::REMOVED) continue;
      for (const std::string& address : {member.raft_address(), member.client_address()}) {
        if (address != other.raft_address() && address != other.client_address()) continue;
        return absl::FailedPreconditionError(
            absl::StrCat(address, " is already an address of ", other.name()));
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckOthersSuffice(int node) const {
    for (const v1::ReplicaReport& shard : meta_.replicas()) {
      const auto stays = [&](const v1::Replica& voter) {
        return voter.node() != static_cast<uint32_t>(node) &&
               !IsRetired(meta_, NodeId(voter.node()), ReplicaId(voter.store()));
      };
      const auto left = static_cast<size_t>(absl::c_count_if(shard.voters(), stays));
      if (left >= MajorityOf(static_cast<size_t>(shard.voters_size()))) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "shard ", shard.shard(), " has no majority without ", next_.members(node).name(),
          "; if its data is lost for good, run `cluster recover`"));
    }
    return absl::OkStatus();
  }

  const v1::MetaStateView& meta_;
  v1::Topology& next_;
  const std::set<NodeId>& down_;
};

}  // namespace

absl::Status EditTopology(const v1::MembershipRequest& request, const v1::MetaStateView& meta,
                          v1::Topology* topology, const std::set<NodeId>& down) {
  Editor editor(meta, topology, down);
  switch (request.action_case()) {
    case v1::MembershipRequest::kList:
      return absl::OkStatus();
    case v1::MembershipRequest::kAdd:
      return editor.Add(request.add());
    case v1::MembershipRequest::kReplace:
      return editor.Replace(request.replace());
    case v1::MembershipRequest::kRebuild:
      return editor.Replace(request.rebuild());
    case v1::MembershipRequest::kSetAddress:
      return editor.SetAddress(request.set_address());
    case v1::MembershipRequest::kDrain:
      return editor.Drain(request.drain());
    case v1::MembershipRequest::kCancelDrain:
      return editor.CancelDrain(request.cancel_drain());
    case v1::MembershipRequest::kRemove:
      return editor.Remove(request.remove());
    case v1::MembershipRequest::kMove:
      return editor.Move(request.move());
    case v1::MembershipRequest::kBalance:
      return editor.Balance(request.balance());
    case v1::MembershipRequest::kRepairAfterMs:
      return editor.SetRepair(request.repair_after_ms());
    case v1::MembershipRequest::ACTION_NOT_SET:
      break;
  }
  return absl::InvalidArgumentError("this server does not know the membership request");
}

void RetireStore(const v1::MetaStateView& meta, int node, v1::Topology* topology) {
  const v1::MetaMember* const member = shard::FindMember(meta, NodeId(node));
  if (member == nullptr) return;
  topology->mutable_members(node)->add_retired_stores(member->store_id());
  topology->set_edited(true);
}

int FindNode(const v1::Topology& topology, const std::string& name) {
  for (int i = 0; i < topology.members_size(); ++i) {
    const Member& member = topology.members(i);
    if (member.name() == name && member.standing() != Member::REMOVED) return i;
  }
  return -1;
}

absl::Status NoSuchNode(const v1::Topology& topology, const std::string& name) {
  std::vector<std::string> names;
  for (const Member& member : topology.members()) {
    if (member.standing() != Member::REMOVED) names.push_back(member.name());
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "no node is named ", Quoted(name), "; the nodes are ", absl::StrJoin(names, ", ")));
}

}  // namespace graphdb::cluster
