// Random `node` and `shard` commands on a random topology (rules P1, P5 and H3). The model says
// whether a command must be refused, and what the topology must look like afterwards.
#include <algorithm>
#include <map>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/members/edits.h"
#include "core/shard/meta_members.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

template <typename Message>
bool Same(const Message& a, const Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

class EditsTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  // Whether a command must succeed. Unset if the rules allow both.
  using Verdict = std::optional<bool>;

  void Run() override {
    constexpr int kCommands = 5;
    if (OneIn(20)) return FillUp();
    const uint32_t some = Below(meta_.size());
    if (meta_.member(some).standing() == v1::Member::DRAINING && OneIn(2)) {
      meta_.topology().mutable_members(some)->set_drained_by_repair(true);
    }
    const NodeNumbers removed = meta_.Where([this](uint32_t node) { return !IsListed(node); });
    if (!removed.empty() && OneIn(2)) {
      const std::string address = meta_.member(Pick(removed)).raft_address();
      meta_.topology().mutable_members(0)->set_raft_address(address);
    }
    for (int command = 0; command < kCommands && ok(); ++command) {
      down_ = OneIn(2) ? NodeNumbers() : meta_.Where([this](uint32_t) { return OneIn(4); });
      // An operator repeats a drain if one of its destinations has failed.
      const int drained = status_.ok() ? cluster::FindNode(meta_.topology(), request_.drain()) : -1;
      if (drained >= 0) down_ = meta_.Where([this](uint32_t) { return OneIn(3); });
      request_.Clear();
      meta_.topology().clear_edited();
      after_ = meta_;
      if (drained >= 0 && OneIn(2)) {
        Drain(drained);
      } else if (!removed.empty() && OneIn(8)) {
        Add(Pick(removed));
      } else {
        Step(Below(meta_.size()));
      }
      if (status_.ok()) Store();
    }
  }

  void Step(uint32_t node) {
    const uint32_t dice = Below(16);
    if (dice < 2) return Add(OneIn(3) ? meta_.size() : node);
    if (dice < 3) return SetAddress(node);
    if (dice < 5) return Replace(node);
    if (dice < 8) return Drain(node);
    if (dice < 9) return CancelDrain(node);
    if (dice < 11) return Remove(node);
    if (dice < 13) return Move(node);
    return OneIn(6) ? SetRepair() : Balance();
  }

  std::string Situation() const override {
    return absl::StrCat(
        "request: ", request_.ShortDebugString(), "\n    down: ", absl::StrJoin(down_, ", "),
        "\n    before: ", meta_.state.ShortDebugString(), "\n    result: ", status_.ToString(), " ",
        after_.topology().ShortDebugString());
  }

  bool IsListed(uint32_t node) const { return meta_.Listed().contains(node); }
  NodeNumbers Able() const {
    return meta_.Where([this](uint32_t node) { return meta_.CanHold(node); });
  }
  bool IsDown(uint32_t node) const { return down_.contains(node) && meta_.CanHold(node); }

  absl::Status Edit(const MetaModel& meta, v1::Topology* topology) const {
    std::set<NodeId> down;
    for (const uint32_t node : down_) down.emplace(node);
    return cluster::EditTopology(request_, meta.state, topology, down);
  }

  // Returns whether the command has succeeded.
  bool Execute(Verdict verdict) {
    status_ = Edit(meta_, &after_.topology());
    Expect(status_.ok() == verdict.value_or(status_.ok()), "it is wrongly accepted or refused");
    return ok() && status_.ok();
  }

  void ExpectTopology(const v1::Topology& expected) {
    Expect(Same(after_.topology(), expected), "the command has the wrong effect");
  }

  void Store() {
    v1::PutTopology put;
    *put.mutable_topology() = after_.topology();
    put.mutable_topology()->set_revision(meta_.topology().revision() + 1);
    shard::ApplyTopology(put, &meta_.state);
    Expect(Same(meta_.topology(), put.topology()), "the meta group refuses the result");
    v1::Topology again = meta_.topology();
    Expect(!down_.empty() || (Edit(meta_, &again).ok() && Same(again, meta_.topology())),
           "a repeated command fails or changes something");
  }

  void FillUp() {
    for (uint32_t node = meta_.size(); meta_.Listed().size() + 1 < cluster::kMembersMax; ++node) {
      v1::Member& member = *meta_.topology().add_members();
      member.set_name(NameOfNode(node));
    }
    for (const bool fits : {true, false}) {
      request_.mutable_add()->set_name(fits ? "last" : "extra");
      request_.mutable_add()->set_raft_address(request_.add().name() + ":1");
      request_.mutable_add()->set_client_address(request_.add().name() + ":2");
      after_ = meta_;
      if (Execute(fits)) meta_ = after_;
    }
  }

  // Draws addresses for the member, and returns whether no other member has them.
  bool DrawAddresses(uint32_t node, v1::NodeChange* change) {
    change->set_name(NameOfNode(node));
    change->set_raft_address(NameOfNode(OneIn(2) ? node : Below(meta_.size() + 1)) + ":1");
    change->set_client_address(NameOfNode(node) + (OneIn(4) ? ":3" : ":2"));
    return absl::c_none_of(meta_.Listed(), [&](uint32_t other) {
      return other != node && meta_.member(other).raft_address() == change->raft_address();
    });
  }

  // Returns whether that changes them.
  static bool TakeAddresses(const v1::NodeChange& change, uint32_t node, v1::Topology* topology) {
    v1::Member& member = *topology->mutable_members(node);
    if (member.raft_address() == change.raft_address() &&
        member.client_address() == change.client_address()) {
      return false;
    }
    member.set_raft_address(change.raft_address());
    member.set_client_address(change.client_address());
    member.set_address_revision(member.address_revision() + 1);
    topology->set_edited(true);
    return true;
  }

  static void Activate(uint32_t node, v1::Topology* topology) {
    topology->mutable_members(node)->set_standing(v1::Member::ACTIVE);
    topology->mutable_members(node)->clear_drained_by_repair();
    if (topology->replication_factor() != 0) return;
    for (v1::Placement& placement : *topology->mutable_shards()) placement.add_nodes(node);
  }

  void Retire(uint32_t node, v1::Topology* topology) const {
    if (!meta_.HasJoined(node)) return;
    topology->mutable_members(node)->add_retired_stores(meta_.StoreOf(node));
    topology->set_edited(true);
  }

  void Add(uint32_t node) {
    const bool free = DrawAddresses(node, request_.mutable_add());
    v1::Topology expected = meta_.topology();
    if (node == meta_.size()) expected.add_members()->set_name(NameOfNode(node));
    const bool moves = TakeAddresses(request_.add(), node, &expected);
    if (!IsListed(node)) {
      Activate(node, &expected);
      expected.set_edited(true);
    }
    if (Execute(IsListed(node) ? !moves : free)) ExpectTopology(expected);
  }

  void SetAddress(uint32_t node) {
    const bool free = DrawAddresses(node, request_.mutable_set_address());
    v1::Topology expected = meta_.topology();
    TakeAddresses(request_.set_address(), node, &expected);
    if (Execute(IsListed(node) && free)) ExpectTopology(expected);
  }

  void Replace(uint32_t node) {
    const bool meant = !OneIn(4);
    request_.mutable_replace()->set_name(NameOfNode(node));
    request_.mutable_replace()->set_store_id(meant ? meta_.StoreOf(node) : 1);
    const auto survives = [&](const v1::ReplicaReport& shard) {
      const auto stays = [&](const v1::Replica& voter) {
        return voter.node() != node && voter.store() == meta_.StoreOf(voter.node());
      };
      return 2 * absl::c_count_if(shard.voters(), stays) > shard.voters_size();
    };
    const bool retires = meant && meta_.HasJoined(node);
    v1::Topology expected = meta_.topology();
    if (retires) Retire(node, &expected);
    const bool safe = !retires || absl::c_all_of(meta_.state.replicas(), survives);
    if (Execute(IsListed(node) && safe)) ExpectTopology(expected);
  }

  void CancelDrain(uint32_t node) {
    request_.set_cancel_drain(NameOfNode(node));
    v1::Topology expected = meta_.topology();
    if (!meta_.IsActive(node)) Activate(node, &expected);
    if (Execute(IsListed(node))) ExpectTopology(expected);
  }

  void Remove(uint32_t node) {
    request_.set_remove(NameOfNode(node));
    bool drained = !meta_.IsActive(node);
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      drained = drained && !meta_.Voters(shard).contains(node);
    }
    v1::Topology expected = meta_.topology();
    if (IsListed(node)) {
      Retire(node, &expected);
      expected.set_edited(true);
      expected.mutable_members(node)->set_standing(v1::Member::REMOVED);
      expected.mutable_members(node)->clear_zone();
      expected.mutable_members(node)->clear_drained_by_repair();
    }
    if (Execute(!IsListed(node) || drained)) ExpectTopology(expected);
  }

  void SetRepair() {
    constexpr uint64_t kMonthMs = uint64_t{30} * 24 * 3600 * 1000;
    const auto after_ms = OneOf<uint64_t>({0, 4999, 5000, kMonthMs, kMonthMs + 1});
    request_.set_repair_after_ms(after_ms);
    v1::Topology expected = meta_.topology();
    expected.set_repair_after_ms(after_ms);
    if (Execute(after_ms != 4999 && after_ms <= kMonthMs)) ExpectTopology(expected);
  }

  void Move(uint32_t to) {
    const uint32_t shard = Below(meta_.shards());
    const NodeNumbers placed = meta_.Placed(shard);
    const uint32_t from = OneIn(5) ? Below(meta_.size()) : Pick(placed);
    request_.mutable_move()->set_shard(shard);
    request_.mutable_move()->set_from(NameOfNode(from));
    request_.mutable_move()->set_to(NameOfNode(to));
    MetaModel expected = meta_;
    Verdict verdict =
        IsListed(from) && IsListed(to) && placed.contains(from) != placed.contains(to);
    if (*verdict && placed.contains(from)) {
      absl::c_replace(*expected.topology().mutable_shards(shard)->mutable_nodes(), from, to);
      const NodeNumbers takers = Those(Able(), [this](uint32_t node) { return !IsDown(node); });
      const auto is_spread = [&](const MetaModel& meta) {
        const auto counts = [this](uint32_t node) { return meta_.CanHold(node); };
        return meta.IsSpread(Those(meta.Placed(shard), counts), takers);
      };
      verdict = takers.contains(to) && (is_spread(expected) || !is_spread(meta_));
      // A node without a store ceases to count when its last replica leaves.
      if (takers.contains(to) && !meta_.HasJoined(from)) verdict.reset();
    }
    if (Execute(verdict)) ExpectTopology(expected.topology());
  }

  void Drain(uint32_t node) {
    request_.set_drain(NameOfNode(node));
    if (!IsListed(node)) return (void)Execute(false);
    if (!meta_.IsActive(node) && !meta_.member(node).drained_by_repair()) {
      if (Execute(true)) ExpectRedirected();
      return;
    }
    const uint32_t factor = meta_.topology().replication_factor();
    NodeNumbers others = Able();
    others.erase(node);
    NodeNumbers eligible = Eligible(factor);
    eligible.erase(node);
    const bool places = meta_.IsPlaced(node);
    Verdict verdict = !others.empty() && (!places || others.size() >= factor);
    if (*verdict && places) verdict = Suffice(eligible, factor);
    if (!Execute(verdict)) return;
    Expect(after_.member(node).standing() == v1::Member::DRAINING &&
               !after_.member(node).drained_by_repair() && !after_.IsPlaced(node),
           "the node is not being drained");
    if (!places) return;
    ExpectPlaced(eligible, factor);
    for (uint32_t shard = 0; shard < meta_.shards() && down_.empty(); ++shard) {
      const NodeNumbers kept =
          Those(meta_.Placed(shard), [&](uint32_t one) { return eligible.contains(one); });
      Expect(!meta_.IsSpread(kept, eligible) || absl::c_includes(after_.Placed(shard), kept),
             "a drain moves the replica of another node");
    }
  }

  void Balance() {
    if (Able().empty()) return SetRepair();
    v1::BalanceShards& balance = *request_.mutable_balance();
    balance.set_on_every_node(OneIn(5));
    if (!balance.on_every_node() && OneIn(2)) balance.set_replication_factor(1 + Below(5));
    const bool sets = balance.on_every_node() || balance.replication_factor() != 0;
    const uint32_t factor =
        sets ? balance.replication_factor() : meta_.topology().replication_factor();
    const NodeNumbers eligible = Eligible(factor);
    const bool too_high = balance.replication_factor() > Able().size();
    if (!Execute(too_high ? Verdict(false) : Suffice(eligible, factor))) return;
    ExpectPlaced(eligible, factor);
    ExpectEvenReplicas(eligible);
  }

  // A node that has never started takes part only if every node holds every shard.
  NodeNumbers Eligible(uint32_t factor) const {
    if (factor != 0) return Able();
    return meta_.Where([this](uint32_t node) { return meta_.IsActive(node); });
  }
  static size_t Copies(const NodeNumbers& eligible, uint32_t factor) {
    return factor == 0 ? eligible.size() : std::min<size_t>(factor, eligible.size());
  }
  NodeNumbers Takers(const NodeNumbers& eligible) const {
    return Those(eligible, [this](uint32_t node) { return !IsDown(node); });
  }

  // A node that is down may keep a replica. It may lose one that it has not received yet.
  Verdict Suffice(const NodeNumbers& eligible, uint32_t factor) const {
    Verdict verdict = true;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const NodeNumbers possible = Those(eligible, [&](uint32_t node) {
        return !IsDown(node) || meta_.Placed(shard).contains(node);
      });
      const NodeNumbers certain = Those(possible, [&](uint32_t node) {
        return !IsDown(node) || meta_.Voters(shard).contains(node);
      });
      if (possible.size() < Copies(eligible, factor)) return false;
      if (certain.size() < Copies(eligible, factor)) verdict.reset();
    }
    return verdict;
  }

  void ExpectRedirected() {
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const NodeNumbers before = meta_.Placed(shard);
      const NodeNumbers placed = after_.Placed(shard);
      const auto waits = [&](uint32_t node) {
        return down_.contains(node) && meta_.HasJoined(node) && !meta_.Voters(shard).contains(node);
      };
      const auto is_free = [&](uint32_t node) { return !placed.contains(node); };
      Expect(absl::c_none_of(placed, waits) || absl::c_none_of(Takers(Able()), is_free),
             "a replica keeps waiting for a node that is down");
      Expect(placed.size() == before.size() && absl::c_all_of(Those(before, is_free), waits),
             "a repeated drain moves a replica that does not wait for a node that is down");
    }
  }

  void ExpectPlaced(const NodeNumbers& eligible, uint32_t factor) {
    Expect(after_.topology().replication_factor() == factor, "the replication factor is wrong");
    std::map<uint32_t, int> led;
    for (const v1::Placement& placement : after_.topology().shards()) ++led[placement.nodes(0)];
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const auto& list = after_.topology().shards(shard).nodes();
      const NodeNumbers placed = after_.Placed(shard);
      Expect(placed.size() == Copies(eligible, factor) && absl::c_includes(eligible, placed) &&
                 placed.size() == static_cast<size_t>(list.size()),
             "a shard has the wrong number of replicas, or one on a node that may hold none");
      Expect(after_.IsSpread(placed, Takers(eligible)), "a shard is not spread over the zones");
      for (const uint32_t node : placed) {
        Expect(!IsDown(node) || meta_.Placed(shard).contains(node),
               "a node that is down receives a replica");
        Expect(led[list[0]] < led[node] + 2, "the preferred leaders are uneven");
      }
    }
  }

  void ExpectEvenReplicas(const NodeNumbers& eligible) {
    std::map<uint32_t, int> load;
    for (const v1::Placement& placement : after_.topology().shards()) {
      for (const uint32_t node : placement.nodes()) ++load[node];
    }
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const NodeNumbers placed = after_.Placed(shard);
      for (const uint32_t to : Takers(eligible)) {
        const auto could_give = [&](uint32_t from) {
          const bool keeps_spread = after_.InZoneOf(to, {from}) == 1 ||
                                    after_.InZoneOf(to, placed) < after_.InZoneOf(from, placed);
          return load[from] >= load[to] + 2 && keeps_spread;
        };
        Expect(placed.contains(to) || absl::c_none_of(placed, could_give),
               "the replicas are uneven");
      }
    }
  }

  MetaModel meta_{rng_};
  MetaModel after_ = meta_;
  NodeNumbers down_;
  v1::MembershipRequest request_;
  absl::Status status_;
};

}  // namespace

std::string TryTopologyEdits(Random& rng) { return ClusterTrial::Try<EditsTrial>(rng); }

}  // namespace graphdb::sim
