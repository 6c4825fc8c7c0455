#include "core/cluster/members/self_repair.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/members/outage_watch.h"
#include "core/cluster/topology/placement.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster {
namespace {

// More than one in so many nodes, and more than one, is a failure of a network or a zone.
constexpr size_t kNodesPerMissingNode = 5;

class Repairer {
 public:
  Repairer(const v1::MetaStateView& meta, absl::FunctionRef<Duration(NodeId)> silence)
      : meta_(meta), topology_(meta.topology()), silence_(silence) {
    std::set<uint32_t> holders;
    for (const v1::Placement& placement : topology_.shards()) {
      holders.insert(placement.nodes().begin(), placement.nodes().end());
    }
    for (int i = 0; i < topology_.members_size(); ++i) {
      const NodeId node(i);
      const bool joined = shard::FindMember(meta, node) != nullptr;
      const bool active = MemberAt(node).standing() == v1::Member::ACTIVE;
      const bool holds = holders.contains(node.value());
      const bool heard = joined && silence(node) < OutageWatch::kOutageAfter;
      if (active && heard) available_.push_back(node);
      if (!heard && (holds || (active && joined))) missing_.push_back(node);
      if (!active && holds) is_emptying_ = true;
    }
  }

  RepairStep Next() const {
    for (const v1::MetaMember& joined : meta_.members()) {
      const NodeId node(joined.node());
      if (MemberAt(node).drained_by_repair() && silence_(node) == Duration()) return Readmit(node);
    }
    if (topology_.replication_factor() == 0) {
      return Leave("every node holds every shard; set a replication factor with `shard balance`");
    }
    if (missing_.empty()) return is_emptying_ ? RepairStep() : Spread();
    const size_t nodes = missing_.size() + available_.size();
    if (missing_.size() > std::max<size_t>(1, nodes / kNodesPerMissingNode) &&
        !GRAPHDB_MUTANT("rule-P6.few-missing")) {
      return Leave(absl::StrCat(missing_.size(), " of ", nodes, " nodes are down together"));
    }
    if (available_.size() < topology_.replication_factor()) {
      return Leave("no other node can take the replicas; add one with `node add`");
    }
    for (const NodeId node : missing_) {
      if (!IsDue(node)) continue;
      if (MemberAt(node).standing() == v1::Member::ACTIVE) return Drain(node);
      if (RepairStep step = MoveOneFrom(node); step.next.has_value()) return step;
    }
    return {};
  }

 private:
  const v1::Member& MemberAt(NodeId node) const {
    return topology_.members(static_cast<int>(node.value()));
  }

  bool IsDue(NodeId node) const {
    const auto after = Duration::Milliseconds(static_cast<int64_t>(topology_.repair_after_ms()));
    const bool waited = silence_(node) >= after || GRAPHDB_MUTANT("rule-P6.waits");
    return after > Duration() && (waited || MemberAt(node).drained_by_repair());
  }

  RepairStep Leave(absl::string_view why) const {
    if (topology_.repair_after_ms() == 0 || missing_.empty()) return {};
    return {std::nullopt, std::string(why)};
  }

  RepairStep Readmit(NodeId node) const {
    RepairStep step{topology_, MemberAt(node).name() + " has returned and may receive replicas"};
    v1::MembershipRequest request;
    request.set_cancel_drain(MemberAt(node).name());
    return EditTopology(request, meta_, &*step.next).ok() ? step : RepairStep();
  }

  // Waits for the zones of all nodes, so that a rolling change of the configs moves replicas once.
  RepairStep Spread() const {
    const auto has_zone = [this](NodeId node) { return !MemberAt(node).zone().empty(); };
    if (!absl::c_all_of(available_, has_zone) || CountCrowded(available_, topology_) == 0)
      return {};
    if (absl::c_any_of(available_, [this](NodeId node) { return MayBeDown(node); })) return {};
    RepairStep step{topology_, "spreading the replicas over the zones"};
    Rebalance(available_, /*even_out=*/true, &*step.next);
    return step;
  }

  RepairStep Drain(NodeId node) const {
    RepairStep step{topology_, MemberAt(node).name() + " stays down; rebuilding its replicas"};
    v1::Member& member = *step.next->mutable_members(static_cast<int>(node.value()));
    member.set_standing(v1::Member::DRAINING);
    member.set_drained_by_repair(true);
    return step;
  }

  // A node gets no replica even during a silence that is still too short to be an outage.
  bool MayBeDown(NodeId node) const { return silence_(node) > Duration(); }

  bool IsMissing(uint32_t node) const { return absl::c_linear_search(missing_, NodeId(node)); }

  bool IsMoving(int shard) const {
    return absl::c_any_of(topology_.shards(shard).nodes(), [&](uint32_t node) {
      const auto is_on_node = [node](const v1::Replica& voter) { return voter.node() == node; };
      return !IsMissing(node) && absl::c_none_of(meta_.replicas(shard).voters(), is_on_node);
    });
  }

  bool HasMajority(int shard) const {
    const auto& voters = meta_.replicas(shard).voters();
    const auto is_up = [this](const v1::Replica& voter) { return !IsMissing(voter.node()); };
    return static_cast<size_t>(absl::c_count_if(voters, is_up)) >=
           MajorityOf(static_cast<size_t>(voters.size()));
  }

  RepairStep MoveOneFrom(NodeId node) const {
    int moving = 0;
    std::optional<int> chosen;
    for (int shard = topology_.shards_size(); shard-- > 0;) {
      if (!HasMajority(shard)) continue;
      moving += IsMoving(shard) ? 1 : 0;
      if (absl::c_linear_search(topology_.shards(shard).nodes(), node.value())) chosen = shard;
    }
    if (!chosen.has_value() ||
        (moving >= kRepairMovesMax && !GRAPHDB_MUTANT("rule-P6.few-moves"))) {
      return {};
    }
    const NodeId to = NextNodeFor(available_, topology_, *chosen);
    if (to == kNoNode || MayBeDown(to)) return {};
    RepairStep step{topology_, absl::StrCat("moving shard ", *chosen, " from ",
                                            MemberAt(node).name(), " to ", MemberAt(to).name())};
    absl::c_replace(*step.next->mutable_shards(*chosen)->mutable_nodes(), node.value(), to.value());
    return step;
  }

  const v1::MetaStateView& meta_;
  const v1::Topology& topology_;
  const absl::FunctionRef<Duration(NodeId)> silence_;
  std::vector<NodeId> available_;  // active and heard
  std::vector<NodeId> missing_;    // silent, and still counted on
  bool is_emptying_ = false;       // a draining node is still in a placement
};

}  // namespace

RepairStep NextRepairStep(const v1::MetaStateView& meta,
                          absl::FunctionRef<Duration(NodeId)> silence) {
  const auto is_special = [](const v1::Member& member) {
    return !member.zone().empty() || member.drained_by_repair();
  };
  const v1::Topology& topology = meta.topology();
  if (topology.repair_after_ms() == 0 && absl::c_none_of(topology.members(), is_special)) return {};
  return Repairer(meta, silence).Next();
}

}  // namespace graphdb::cluster
