// Scrubs of an intact cluster under load and faults, and then of engines in which the drill has
// omitted or altered keys. The drill knows what it has damaged, and reads the engines itself.
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/cluster/api/scrub_verdict.h"
#include "core/cluster/node/node.h"
#include "core/graph/codec.h"
#include "core/shard/cluster_version.h"
#include "core/storage/element_keys.h"
#include "sim/model/snapshot_graph.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/full_scrub.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/stored_graph.h"

namespace graphdb::sim {
namespace {

constexpr char kMarkedLabel[] = "Scrubbed";
constexpr char kMarkedValue[] = "intact-";  // followed by one digit
constexpr size_t kMarkedNodes = 9;

class DamageDrill {
 public:
  explicit DamageDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    if (!WriteMarkedNodes()) return;
    const uint64_t dice = console_.rng().Below(10);
    if (dice == 0) {
      DamageTheLastCopy();
    } else if (dice == 1) {
      DamageAMajority();
    } else if (dice <= 3 && console_.nodes().size() == 3) {
      DamageOneOfTwo();
    } else if (dice != 4 || !CanRecount()) {
      DamageAndHealOne();
    }
    if (console_.ok() && CanRecount() && (dice == 4 || console_.rng().Chance(1, 4))) {
      MiscountEverywhere();
    }
  }

 private:
  using Keys = std::map<std::string, std::string>;
  enum class Harm : uint8_t { kAlter, kOmit, kOmitDerived, kUnreadable };

  bool CanRecount() const { return shard::Features{world_.options().version}.integrity; }

  // ---- the truth ----

  // The keys with that tag that contain the text in key or value.
  Keys Find(NodeId node, storage::Tag tag, absl::string_view text) const {
    Keys keys;
    if (!world_.Up(node)) return keys;
    for (auto it = world_.engine(node)->Iterate("", "\xff"); it->Valid(); it->Next()) {
      if (storage::TagOfKey(it->key()) != tag) continue;
      if (absl::StrContains(it->value(), text) || absl::StrContains(it->key(), text))
        keys.emplace(it->key(), it->value());
    }
    return keys;
  }

  Keys MarkedOn(NodeId node) const { return Find(node, storage::Tag::kNode, kMarkedValue); }

  Keys OfShard(Keys keys) const {
    std::erase_if(keys, [this](const auto& entry) {
      return ShardOfStoredKey(entry.first, console_.shards()) != shard_;
    });
    return keys;
  }

  bool WriteMarkedNodes() {
    console_.Note("write the nodes that will be damaged");
    for (size_t i = 0; i < kMarkedNodes; ++i) {
      console_.Insist(
          CypherCommand(absl::StrCat("CREATE (:", kMarkedLabel, " {v: '", kMarkedValue, i, "'})")));
    }
    console_.Eventually([this]() -> MaybeViolation {
      for (const NodeId node : console_.nodes()) {
        marked_ = MarkedOn(node);
        if (marked_.size() != kMarkedNodes) return Violation{"", "a replica lacks written nodes"};
      }
      return std::nullopt;
    });
    CompactLogs(console_);
    if (!console_.ok()) return false;
    shard_ = ShardOfStoredKey(std::next(marked_.begin(), console_.rng().Between(0, 8))->first,
                              console_.shards());
    return true;
  }

  void Plant(NodeId node, Harm harm, bool fails_checksum) {
    console_.Note(absl::StrCat("damage ", GroupName(shard_), " on ", NodeName(node), ", kind ",
                               static_cast<int>(harm), fails_checksum ? "" : ", silently"));
    const Keys keys = OfShard(marked_);
    const auto& [first, value] = *keys.begin();
    const std::string& last = keys.rbegin()->first;
    const Keys derived = OfShard(Find(node, storage::Tag::kLabelIndex, kMarkedLabel));
    Corruption corruption{.changes = {}, .fails_checksum = fails_checksum};
    if (harm == Harm::kAlter) {
      const std::string other = absl::StrCat("broke", node.value(), "-");
      corruption.changes.Put(first, absl::StrReplaceAll(value, {{kMarkedValue, other}}));
    } else if (harm == Harm::kUnreadable) {
      corruption.unreadable_first = first;
      corruption.unreadable_last = last;
    } else if (harm == Harm::kOmitDerived && !derived.empty()) {
      corruption.changes.Delete(derived.begin()->first);
    } else {
      corruption.changes.DeleteRange(first, last + '\0');
    }
    console_.Expect(world_.Corrupt(node, std::move(corruption)), "this engine cannot be damaged");
    damaged_[node] = fails_checksum;
  }

  // As when an operator puts the right file back. Only altered values can be restored.
  void UndoDamage() {
    console_.Note("undo the damage");
    for (const auto& [node, fails_checksum] : std::exchange(damaged_, {})) {
      Corruption undo;
      for (const auto& [key, value] : OfShard(marked_)) undo.changes.Put(key, value);
      world_.Corrupt(node, std::move(undo));
    }
  }

  // ---- expectations ----

  void ExpectIntact(NodeId node) {
    console_.Expect(MarkedOn(node) == marked_, "damage has reached " + NodeName(node),
                    {.nodes = {node}, .groups = {shard_}});
  }

  bool IsTrue(const v1::Damage& reported, NodeId node) const {
    const auto planted = damaged_.find(node);
    if (planted == damaged_.end()) return reported.ByteSizeLong() == 0;
    const auto is_shard = [this](uint32_t group) { return group == shard_.value(); };
    return reported.files().empty() != planted->second &&
           absl::c_all_of(reported.groups(), is_shard) &&
           (planted->second || !reported.groups().empty());
  }

  // A node that keeps stopping may need a few starts to make itself heard.
  void ExpectFindings() {
    console_.Eventually([this]() -> MaybeViolation {
      const v1::ScrubReport report = ScrubFully(console_);
      const v1::ClusterStatus status =
          console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
      if (!console_.ok()) return std::nullopt;
      for (const NodeId node : console_.nodes()) {
        const auto i = static_cast<int>(node.value());
        const bool advised = absl::StrContains(status.nodes(i).note(), "node rebuild");
        const auto relies_on_it = [&](const v1::GroupHealth& group) {
          return group.group() == shard_.value() &&
                 absl::c_linear_search(group.current(), NodeName(node));
        };
        if (damaged_.contains(node) && absl::c_any_of(status.health().groups(), relies_on_it)) {
          return Violation{
              "", "a damaged replica is called current", {.nodes = {node}, .groups = {shard_}}};
        }
        if (IsTrue(report.nodes(i).record().damage(), node) && advised == damaged_.contains(node))
          continue;
        return Violation{"",
                         absl::StrCat("the findings are not the damage that was planted: ",
                                      report.nodes(i).ShortDebugString(),
                                      "\n    status: ", status.nodes(i).ShortDebugString()),
                         {.nodes = {node}, .groups = {shard_}}};
      }
      return std::nullopt;
    });
  }

  // A replica that has contradicted its own counts is compared without a request (rule D2).
  void ExpectScrubAfterRead(NodeId victim) {
    console_.Note("stats --digest");
    const CallResult result = console_.Call(victim, AdminCommand("stats { digest: true }"));
    console_.ExpectAnswer(!result.response.admin().stats().replicas_equal(),
                          "a replica that lacks nodes is called equal", result);
    if (result.response.error().reason() != v1::WRONG_STATE) return;
    console_.Eventually([&]() -> MaybeViolation {
      Program* const program = world_.program(victim);
      if (program != nullptr &&
          program->cluster_node()->scrub().record().damage().ByteSizeLong() != 0) {
        return std::nullopt;
      }
      return Violation{"", "a replica with wrong counts is not compared", {.nodes = {victim}}};
    });
  }

  // A follower that lacks a node refuses a relationship to it, which its leader has accepted. It
  // then has the replicas compared without a request (rule T13).
  void ExpectScrubAfterDisagreement(NodeId victim) {
    console_.Note("relate the nodes that a follower lacks");
    console_.Reboot(victim);  // it has cached them
    console_.RunFor(Duration::Seconds(1));
    console_.Call(
        console_.DrawGateway(),
        CypherCommand(absl::StrCat("MATCH (n:", kMarkedLabel, ") CREATE (n)-[:Scrubbed]->(n)")));
    console_.RunFor(Duration::Milliseconds(500));
    console_.Eventually([&]() -> MaybeViolation {
      Program* const program = world_.program(victim);
      if (program == nullptr) return std::nullopt;
      uint64_t disagreements = 0;
      program->cluster_node()->VisitGroups(
          [&](const cluster::GroupView& view) { disagreements += view.disagreements; });
      if (disagreements == 0) return std::nullopt;
      GRAPHDB_COVER("drill.damage_refuses_entry");
      if (program->cluster_node()->scrub().record().damage().ByteSizeLong() != 0) {
        return std::nullopt;
      }
      return Violation{"", "a replica that refuses an entry is not compared", {.nodes = {victim}}};
    });
  }

  // With one of three nodes down, a comparison cannot judge a replica that was found to differ.
  void ExpectBlameWithoutVerdict(NodeId victim) {
    console_.Note("scrub while an intact node is down");
    console_.Eventually([&]() -> MaybeViolation {
      if (world_.LeaderOf(shard_) != victim) return std::nullopt;
      return Violation{"", "a damaged replica keeps leading", {.nodes = {victim}}};
    });
    const NodeId down = console_.Pick(console_.AllBut(victim));
    console_.Crash(down);
    console_.SetGateways({NodeId(3 - victim.value() - down.value())});
    const v1::ScrubReport report = ScrubFully(console_);
    if (!console_.ok()) return;
    const auto is_disputed = [](const auto& check) { return !check.disputed().empty(); };
    console_.Expect(
        IsTrue(report.nodes(static_cast<int>(victim.value())).record().damage(), victim) &&
            absl::c_none_of(report.groups(), is_disputed),
        "a scrub without a verdict has changed the findings: " + report.ShortDebugString(),
        {.nodes = {victim}, .groups = {shard_}});
    console_.Restart(down);
    console_.SetGateways(console_.AllBut(victim));
  }

  void ExpectExactSnapshotOrError() {
    console_.Note("snapshot create");
    const CallResult result = console_.Call(console_.DrawGateway(), AdminCommand("snapshot {}"));
    if (!Succeeded(result)) return;
    const absl::StatusOr<SnapshotGraph> file =
        ReadSnapshot(result.response.admin().snapshot().data());
    if (!console_.Expect(file.ok(), "a snapshot is unreadable: " + file.status().ToString()))
      return;
    std::set<std::string> values;
    for (const auto& [id, node] : file->graph.nodes) {
      if (!node.element.HasLabel(kMarkedLabel)) continue;
      std::string bytes;
      graph::EncodeProperties(&bytes, node.element.properties);
      if (absl::StrContains(bytes, kMarkedValue)) values.insert(bytes);
    }
    console_.ExpectEqual("the intact nodes in a snapshot that succeeded", kMarkedNodes,
                         values.size(), {.groups = {shard_}});
  }

  // If the run has a read cache, this loads it.
  CallResult CountIntactThrough(NodeId gateway) {
    return console_.Call(
        gateway, CypherCommand(absl::StrCat("MATCH (n) WHERE n.v + '' STARTS WITH '", kMarkedValue,
                                            "' RETURN count(n)")));
  }

  void ExpectIntactAnswers() {
    for (const NodeId node : console_.nodes()) {
      const CallResult result = CountIntactThrough(node);
      if (!Succeeded(result)) continue;
      console_.ExpectEqual("the intact nodes that a statement finds", kMarkedNodes,
                           result.response.rows().rows(0).values(0).int_value(), {.nodes = {node}});
    }
  }

  StoreId StoreOf(NodeId node) {
    const Program* const program = world_.program(node);
    return program == nullptr ? StoreId() : program->MemberStore();
  }

  static v1::ClientRequest Rebuild(NodeId node, StoreId store) {
    return MembersCommand(
        absl::StrCat("rebuild { name: '", NodeName(node), "' store_id: ", store.value(), " }"));
  }

  void SetAutomaticRepair(bool enabled) {
    console_.Insist(MembersCommand(enabled ? "repair_after_ms: 3600000" : "repair_after_ms: 0"));
  }

  void ExpectNoRebuild(NodeId node, absl::string_view why) {
    console_.Note(absl::StrCat("try to rebuild ", NodeName(node)));
    const StoreId store = StoreOf(node);
    console_.ExpectRefusal(Rebuild(node, store), v1::WRONG_STATE, why);
    SetAutomaticRepair(true);
    console_.RunFor(Duration::Seconds(1));
    SetAutomaticRepair(false);
    console_.Expect(StoreOf(node) == store, NodeName(node) + " has lost a copy that was needed",
                    {.nodes = {node}});
  }

  void Recover() {
    UndoDamage();
    console_.Calm();
    ExpectFindings();
    RegainShape(console_);
    ExpectAllEqual(console_);
  }

  // ---- the cases ----

  void DamageAndHealOne() {
    const NodeId leader = world_.LeaderOf(shard_).value_or(NodeId(0));
    const bool diverges = world_.options().knobs.verdict_sample == 1 && console_.rng().Chance(1, 2);
    const NodeId victim = diverges                      ? console_.Pick(console_.AllBut(leader))
                          : console_.rng().Chance(1, 2) ? leader
                                                        : console_.DrawNode();
    const StoreId store = StoreOf(victim);
    const Harm harm = diverges ? Harm::kOmit : static_cast<Harm>(console_.rng().Below(4));
    console_.SetGateways(console_.AllBut(victim));
    Plant(victim, harm, harm == Harm::kUnreadable || (!diverges && console_.rng().Chance(1, 3)));
    if (diverges) ExpectScrubAfterDisagreement(victim);
    // Before a scrub, nothing can tell an altered value from a true one.
    if (harm != Harm::kAlter) ExpectExactSnapshotOrError();
    if (harm == Harm::kAlter) CountIntactThrough(console_.DrawGateway());
    if (harm == Harm::kOmit && !damaged_[victim]) ExpectScrubAfterRead(victim);
    if (console_.rng().Chance(1, 2)) writes_.WriteDurably(1);
    ExpectFindings();
    console_.Expect(!WhyNotReady(world_, victim).empty(),
                    NodeName(victim) + " is damaged, but ready", {.nodes = {victim}});
    if (console_.rng().Chance(1, 3)) console_.Reboot(victim);
    ExpectExactSnapshotOrError();
    if (console_.nodes().size() == 3 && harm != Harm::kUnreadable && console_.rng().Chance(1, 2)) {
      MakeItTheOnlySource(victim);
    }
    if (console_.nodes().size() == 3 && !damaged_[victim]) ExpectBlameWithoutVerdict(victim);
    for (const NodeId node : console_.AllBut(victim)) ExpectIntact(node);
    world_.SetReshaping(true);
    console_.Note("rebuild " + NodeName(victim));
    const bool automatic = console_.rng().Chance(1, 2);
    const v1::ScrubReport first = console_.Insist(AdminCommand("scrub {}")).admin().scrub();
    if (automatic) SetAutomaticRepair(true);
    console_.Eventually([&]() -> MaybeViolation {
      if (!world_.Corrupted(victim)) return std::nullopt;
      // It is refused while a node that has just been restarted runs no replicas yet.
      const std::string answer = automatic ? "" : Describe(console_.Settle(Rebuild(victim, store)));
      return Violation{"", absl::StrCat(NodeName(victim), " has not been rebuilt ", answer)};
    });
    damaged_.clear();
    writes_.WriteDurably(1);
    AwaitWhole(console_);
    if (automatic) SetAutomaticRepair(false);
    if (automatic) ExpectRepairedUntilAcknowledged(first);
    console_.Expect(StoreOf(victim) != store, NodeName(victim) + " has kept its identity");
    for (const NodeId node : console_.nodes()) ExpectIntact(node);
    ExpectAllEqual(console_);
    ExpectIntactAnswers();
    writes_.Check(victim);
    GRAPHDB_COVER("drill.damage_healed");
  }

  // An operator whose command had begun with the report `first` must still learn of the damage.
  void ExpectRepairedUntilAcknowledged(const v1::ScrubReport& first) {
    if (!shard::Features{world_.options().version}.repair_records) return;
    v1::ScrubReport report = console_.Insist(AdminCommand("scrub {}")).admin().scrub();
    report.set_running(false);
    console_.Expect(cluster::JudgeScrub(first, report) == cluster::ScrubVerdict::kDamaged,
                    "automatic repair has hidden the damage: " + report.ShortDebugString());
    report = console_.Insist(AdminCommand("scrub { acknowledge: true }")).admin().scrub();
    console_.Expect(report.repaired().empty(), "an acknowledged finding is still reported");
  }

  // Of the two running nodes, only the victim can be elected, and the other needs a snapshot.
  void MakeItTheOnlySource(NodeId victim) {
    console_.Note("leave the damaged node as the only source of a snapshot");
    const NodeId behind = console_.Pick(console_.AllBut(victim));
    const NodeId current(3 - victim.value() - behind.value());
    console_.Crash(behind);
    console_.SetGateways({current});
    console_.ExpectRefusal(Rebuild(victim, StoreId()), v1::WRONG_STATE, "intact replicas");
    writes_.WriteDurably(2);
    console_.RunFor(Duration::Seconds(1));
    CompactLogs(console_);
    console_.Crash(current);
    console_.Restart(behind);
    console_.RunFor(Duration::Seconds(4));
    ExpectIntact(behind);
    console_.Restart(current);
    console_.SetGateways(console_.AllBut(victim));
    console_.Eventually([&]() -> MaybeViolation {
      if (MarkedOn(behind) == marked_ && HasCaughtUp(behind, current)) return std::nullopt;
      return Violation{"", NodeName(behind) + " does not catch up with an intact replica"};
    });
    GRAPHDB_COVER("drill.damage_contained");
  }

  bool HasCaughtUp(NodeId node, NodeId with) const {
    std::map<NodeId, LogIndex> applied;
    for (const NodeId one : {node, with}) {
      world_.VisitReplicas(one, [&](const ReplicaView& view) {
        if (view.group == shard_) applied[one] = view.applied;
      });
    }
    return applied.size() == 2 && applied[node] >= applied[with];
  }

  // Starts the node. Returns whether it needs entries of the shard that the leader has dropped.
  bool ReturnsBehindTheLog(NodeId node) {
    if (console_.rng().Chance(1, 3)) CompactLogs(console_);
    console_.Restart(node);
    bool is_behind = false;
    console_.Eventually([&]() -> MaybeViolation {
      const NodeId leader = world_.LeaderOf(shard_).value_or(node);
      std::map<NodeId, std::pair<LogIndex, LogIndex>> logs;
      for (const NodeId one : {node, leader}) {
        world_.VisitReplicas(one, [&](const ReplicaView& view) {
          if (view.group == shard_) logs[one] = {view.first, view.last};
        });
      }
      is_behind = logs.size() == 2 && logs[node].second.value() + 1 < logs[leader].first.value();
      if (is_behind || world_.LeaderOf(shard_) == node || HasCaughtUp(node, leader))
        return std::nullopt;
      return Violation{"", NodeName(node) + " does not catch up from the log"};
    });
    return is_behind;
  }

  // A copy of either replica would outvote the other, so only the operator can decide.
  void SettleByReplacing(NodeId victim, NodeId behind) {
    console_.Note("replace the distrusted " + NodeName(victim));
    console_.RunFor(Duration::Seconds(2));
    ExpectIntact(behind);
    const v1::ScrubReport report = console_.Insist(AdminCommand("scrub {}")).admin().scrub();
    if (!console_.ok()) return;
    console_.Expect(
        absl::StrContains(report.nodes(static_cast<int>(victim.value())).finding(), "replace"),
        "the finding names no remedy that can work: " + report.ShortDebugString());
    world_.SetReshaping(true);
    world_.config_changes(victim).clears_bootstrap = true;
    world_.Renew(victim);
    console_.Crash(victim);
    console_.SetGateways(console_.AllBut(victim));
    damaged_.clear();
    RetireStoreOf(console_, victim);
    console_.Restart(victim);
    AwaitWhole(console_);
    for (const NodeId node : console_.nodes()) ExpectIntact(node);
    GRAPHDB_COVER("drill.dispute_settled_by_operator");
  }

  void DamageOneOfTwo() {
    const NodeId down = console_.DrawNode();
    const std::vector<NodeId> running = console_.AllBut(down);
    console_.Crash(down);
    console_.SetGateways(running);
    const NodeId victim = console_.Pick(running);
    Plant(victim, Harm::kAlter, /*fails_checksum=*/false);
    const v1::ScrubReport report = ScrubFully(console_);
    for (const v1::ReplicaCheck& check : report.groups()) {
      const int disputed = check.group() == shard_.value() ? 2 : 0;
      console_.Expect(check.disputed_size() == disputed && check.differing().empty(),
                      "a wrong verdict on two replicas: " + check.ShortDebugString());
    }
    ExpectNoRebuild(console_.Pick(running), "cannot be rebuilt");
    console_.ExpectRefusal(Rebuild(down, StoreId()), v1::WRONG_STATE, "disagrees");
    if (console_.rng().Chance(1, 4)) {
      UndoDamage();
      ScrubFully(console_);
    } else if (ReturnsBehindTheLog(down)) {
      SettleByReplacing(victim, down);
    } else {
      ExpectFindings();
      ExpectBlameWithoutVerdict(victim);
    }
    GRAPHDB_COVER("drill.damage_disputed");
    Recover();
  }

  void DamageAMajority() {
    std::vector<NodeId> intact = console_.nodes();
    while (intact.size() > console_.nodes().size() / 2) {
      const NodeId node = console_.Pick(intact);
      std::erase(intact, node);
      Plant(node, Harm::kAlter, /*fails_checksum=*/true);
    }
    ExpectFindings();
    ExpectExactSnapshotOrError();
    ExpectNoRebuild(damaged_.begin()->first, "is damaged");
    for (const NodeId node : intact) ExpectIntact(node);
    GRAPHDB_COVER("drill.damage_on_majority");
    Recover();
  }

  void DamageTheLastCopy() {
    ChangeMembers(console_, "balance { replication_factor: 1 }");
    AwaitWhole(console_);
    const NodeId holder = world_.LeaderOf(shard_).value_or(NodeId(0));
    if (!console_.ok()) return;
    Plant(holder, Harm::kAlter, /*fails_checksum=*/true);
    ExpectFindings();
    ExpectNoRebuild(holder, "the only copy");
    writes_.WriteDurably(2);  // it still serves
    GRAPHDB_COVER("drill.damage_on_last_copy");
    Recover();
  }

  // As if all replicas had been copied from one that had lost nodes.
  void MiscountEverywhere() {
    constexpr uint64_t kLostNodes = 3;
    console_.Note("raise the count of " + GroupName(shard_) + " on every node");
    const std::string key = storage::ShardKey(storage::Tag::kCount, shard_, "n");
    for (const NodeId node : console_.nodes()) {
      const std::string count = world_.engine(node)->Get(key).value().value_or("");
      if (!console_.ExpectEqual("the bytes of a count", sizeof(uint64_t), count.size())) return;
      std::string raised;
      PutFixed64(&raised, LoadFixed64(count.data()) + kLostNodes);
      Corruption corruption;
      corruption.changes.Put(key, std::move(raised));
      world_.Corrupt(node, std::move(corruption));
      console_.Reboot(node);  // it may have cached the count
    }
    RegainShape(console_);
    const v1::ClientRequest digest = AdminCommand("stats { digest: true }");
    for (size_t round = 0; round < console_.nodes().size(); ++round) {
      console_.ExpectRefusal(digest, v1::WRONG_STATE, "shard repair --recount");
      const auto has_stopped = [this] {
        return !absl::c_all_of(console_.nodes(), [this](NodeId node) { return world_.Up(node); });
      };
      console_.Expect(!console_.RunUntil(Duration::Milliseconds(400), has_stopped),
                      "a command that only reads has stopped a node");
    }
    const v1::RepairReport report =
        console_.Insist(AdminCommand("repair { recount: true }")).admin().repair();
    if (!console_.ExpectEqual("the shards with wrong counts", 1, report.miscounts_size())) return;
    console_.ExpectEqual("the lost nodes", kLostNodes,
                         report.miscounts(0).counted_nodes() - report.miscounts(0).found_nodes());
    console_.Insist(AdminCommand("repair { recount: true apply: true }"));
    console_.Insist(digest);
    ScrubFully(console_);
    ExpectAllEqual(console_);
    GRAPHDB_COVER("drill.damage_recounted");
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
  Keys marked_;  // as every intact replica holds them
  ShardId shard_;
  std::map<NodeId, bool> damaged_;  // whether a checksum fails there
};

}  // namespace

void DrillScrub(Console& console) {
  console.Insist(AdminCommand("scrub { start: true }"));
  for (int64_t left = console.rng().Between(0, 3); left > 0; --left) {
    console.RunFor(console.rng().UniformDuration(Duration::Milliseconds(400)));
    console.Disturb();
  }
  RegainShape(console);
  console.Eventually([&console]() -> MaybeViolation {
    if (!console.Insist(AdminCommand("scrub {}")).admin().scrub().running()) return std::nullopt;
    return Violation{"", "a scrub that was disturbed does not end"};
  });
  ExpectAllEqual(console);
}

void DrillDamage(Console& console) { DamageDrill(console).Run(); }

}  // namespace graphdb::sim
