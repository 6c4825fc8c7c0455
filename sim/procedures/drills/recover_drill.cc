// `cluster recover` and `shard repair` after a majority was lost in the middle of writes, with
// crashes of the survivors during the command, and with lost nodes that return.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/graph/codec.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/stored_graph.h"

namespace graphdb::sim {
namespace {

class RecoverDrill {
 public:
  explicit RecoverDrill(Console& console) : console_(console), world_(console.world()) {}

  // Neither a refused recovery nor a plan may lose a write.
  void PlanOnly() {
    ChooseSurvivors();
    NoteVoters();
    console_.ExpectRefusal(Command(lost_, /*apply=*/true), v1::WRONG_STATE, "but it is running");
    console_.ExpectRefusal(AdminCommand("recover { lost: 'nobody' }"), v1::WRONG_STATE,
                           "no node is named");
    if (console_.rng().Chance(3, 4)) return;
    console_.Note("plan a recovery while a majority is down");
    for (const NodeId node : lost_) console_.Crash(node);
    console_.SetGateways(survivors_);
    CheckPlan(console_.Settle(Command(lost_, /*apply=*/false)));
  }

  void Run() {
    Prepare();
    const uint64_t backup = TakeFullSnapshot();
    ChooseSurvivors();
    AwaitWhole(console_);
    if (!console_.ok()) return;
    NoteVoters();
    LoseTheOthersDuringWrites();
    if (!Recover()) return;
    GRAPHDB_COVER("drill.recovered");
    if (console_.rng().Chance(1, 3)) console_.Reboot(console_.DrawGateway());
    writes_.WriteDurably(1);
    Repair();
    writes_.Check(console_.DrawGateway());
    if (console_.rng().Chance(1, 3)) CheckSchemaChanges();
    CheckNewHistory(backup);
    if (console_.rng().Chance(1, 2)) BringBackTheLost();
  }

 private:
  static v1::ClientRequest Command(const std::vector<NodeId>& lost, bool apply) {
    v1::ClientRequest request;
    v1::RecoverRequest* const recover = request.mutable_admin()->mutable_recover();
    for (const NodeId node : lost) recover->add_lost(NodeName(node));
    recover->set_apply(apply);
    return request;
  }

  void Prepare() {
    console_.Note("write before the loss");
    // Late requests of the run's clients end with the processes. They could change the graph.
    for (const NodeId node : console_.nodes()) {
      if (world_.options().clients.late_ppm > 0) console_.Reboot(node);
    }
    const size_t nodes = console_.nodes().size();
    if (console_.rng().Chance(1, nodes > 3 ? 2 : 6)) {
      ChangeMembers(console_,
                    absl::StrCat("balance { replication_factor: ", nodes > 3 ? 3 : 2, " }"));
    }
    for (int i = 0; i < 2; ++i) {
      console_.Insist(CypherCommand(
          "UNWIND [1, 2] AS i CREATE (:Doomed)-[:DOOMED]->(:Doomed)<-[:DOOMED]-(:Doomed)"));
    }
    writes_.WriteDurably(1);
  }

  void ChooseSurvivors() {
    lost_ = console_.nodes();
    while (survivors_.size() < console_.nodes().size() / 2) {
      survivors_.push_back(console_.Pick(lost_));
      std::erase(lost_, survivors_.back());
    }
    absl::c_sort(survivors_);
  }

  void NoteVoters() {
    for (const NodeId node : console_.nodes()) {
      stores_[node] = world_.program(node)->MemberStore();
      world_.VisitReplicas(node, [&](const ReplicaView& view) {
        if (view.is_voter) voters_[view.group].push_back(node);
      });
    }
  }

  std::vector<NodeId> SurvivingVoters(ShardId group) {
    std::vector<NodeId> voters = voters_[group];
    std::erase_if(voters, [this](NodeId node) { return absl::c_linear_search(lost_, node); });
    return voters;
  }

  v1::ClientRequest DrawDoomedWrite() {
    switch (console_.rng().Below(12)) {
      case 0:
      case 1:
        return CypherCommand("MATCH (d:Doomed) WITH d LIMIT 3 DETACH DELETE d");
      case 2:
      case 5:
        return CypherCommand("MATCH (:Doomed)-[r]->() WITH r LIMIT 3 DELETE r");
      case 3:
      case 6:
      case 7:
        return CypherCommand(
            "MATCH (a:Doomed), (b:Doomed) WITH a, b LIMIT 4 CREATE (a)-[:DOOMED]->(b)");
      case 4:
        return CypherCommand(absl::StrCat("CREATE INDEX FOR (d:Drill) ON (d.p", ++indexes_, ")"));
      default:
        return writes_.Next();
    }
  }

  void LoseTheOthersDuringWrites() {
    console_.Note("lose a majority during writes");
    std::vector<Console::Pending> calls;
    const auto write_for_a_while = [&](Duration pause_max) {
      for (int i = 0; i < 3; ++i) {
        const NodeId gateway = console_.DrawNode();
        calls.push_back(console_.Send(gateway, DrawDoomedWrite()));
        console_.RunFor(console_.rng().UniformDuration(pause_max));
      }
    };
    // The survivors fall behind in the groups that one node leads, and in no others.
    if (console_.rng().Chance(2, 3)) {
      for (const NodeId node : survivors_) console_.Cut(lost_.front(), node);
      write_for_a_while(Duration::Milliseconds(100));
      if (console_.rng().Chance(1, 3)) {
        console_.Call(lost_.front(),
                      CypherCommand("CREATE CONSTRAINT FOR (x:DrillX) REQUIRE x.drill IS UNIQUE"));
      }
      write_for_a_while(Duration::Milliseconds(100));
    }
    for (uint64_t faults = console_.rng().Below(3); faults > 0; --faults) {
      console_.Disturb();
      write_for_a_while(Duration::Milliseconds(400));
    }
    for (const NodeId node : lost_) {
      write_for_a_while(Duration::Milliseconds(3));
      console_.Crash(node);
    }
    console_.HealNetwork();
    console_.SetGateways(survivors_);
    for (const NodeId node : survivors_) console_.Restart(node);
    for (const Console::Pending& call : calls) writes_.NoteIds(console_.Await(call));
  }

  void CheckPlan(const CallResult& result) {
    const v1::RecoveryPlan& plan = result.response.admin().recovery();
    const auto is_named = [](NodeId node, const std::string& name) {
      return NodeName(node) == name;
    };
    bool right = Succeeded(result) && !plan.applied() &&
                 absl::c_equal(survivors_, plan.survivors(), is_named);
    for (const auto& [group, voters] : voters_) {
      const std::vector<NodeId> left = SurvivingVoters(group);
      const auto entry = absl::c_find_if(
          plan.groups(), [id = group](const auto& listed) { return listed.group() == id.value(); });
      const bool listed = entry != plan.groups().end();
      right = right && listed == (left.size() <= voters.size() / 2);
      if (!listed) continue;
      const auto is_source = [&](NodeId node) { return is_named(node, entry->source()); };
      // Every node has a replica of the meta group, and one that stands by may have the best log.
      const std::vector<NodeId>& sources = group == kMetaGroup ? survivors_ : left;
      right = right && entry->voters() == voters.size() &&
              entry->surviving_voters() == left.size() && entry->last_index() > 0 &&
              absl::c_any_of(sources, is_source);
    }
    console_.ExpectAnswer(right, "the plan does not list exactly the groups without a majority",
                          result);
  }

  // No statement deletes or changes these nodes, so a recovery must keep those that it finds.
  void NoteAppliedNodes() {
    StoredGraph stored;
    for (const NodeId node : survivors_) {
      for (uint16_t shard = 0; world_.Up(node) && shard < console_.shards(); ++shard) {
        stored.AddShard(*world_.engine(node), ShardId(shard), console_.shards());
      }
    }
    for (const auto& [id, bytes] : stored.nodes) {
      const absl::StatusOr<graph::Node> node = graph::DecodeNode(ElementId(id), bytes);
      if (node.ok() && node->HasLabel(DrillWrites::kLabel)) applied_.insert(id);
    }
  }

  // Returns false if there is nothing to go on with. An interrupted command is simply repeated.
  bool Recover() {
    console_.Note("cluster recover");
    world_.SetReshaping(true);
    for (const NodeId node : lost_)
      console_.deployment().observer(Side::kCluster).ExpectRecoveryWithout(node, stores_[node]);
    if (console_.rng().Chance(1, 3)) console_.Reboot(console_.DrawGateway());
    const CallResult plan = console_.Settle(Command(lost_, /*apply=*/false));
    const auto is_gone = [this](const auto& group) { return SurvivingVoters(group.first).empty(); };
    if (absl::c_any_of(voters_, is_gone)) {
      console_.ExpectError(plan, v1::WRONG_STATE, "no surviving node holds");
      return false;
    }
    CheckPlan(plan);
    if (console_.rng().Chance(1, 4)) {
      console_.ExpectRefusal(Command({lost_.begin() + 1, lost_.end()}, /*apply=*/true),
                             v1::WRONG_STATE,
                             absl::StrCat(NodeName(lost_.front()), " does not answer"));
    }
    const v1::ClientRequest request = Command(lost_, /*apply=*/true);
    const bool interrupted = console_.rng().Chance(1, 2);
    // A survivor that restarts forgets how much of its log is committed, so another may be chosen.
    if (!interrupted || survivors_.size() == 1) NoteAppliedNodes();
    CallResult result{.kind = CallResult::Kind::kBroken, .response = {}};
    if (interrupted) {
      const Console::Pending call = console_.Send(console_.DrawGateway(), request);
      const int64_t within_ms = int64_t{1} << console_.rng().Below(12);
      console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(within_ms)));
      console_.Reboot(console_.DrawGateway());
      result = console_.Await(call);
    }
    if (!Succeeded(result)) result = console_.Settle(request);
    const v1::RecoveryPlan& done = result.response.admin().recovery();
    return console_.ExpectAnswer(done.applied() && !done.history().empty(), "the recovery failed",
                                 result);
  }

  // Waits until every shard has a leader that has applied its log and holds no intents.
  StoredGraph ReadLeaders() {
    StoredGraph stored;
    console_.Eventually([&]() -> MaybeViolation {
      stored = StoredGraph();
      for (uint32_t number = 0; number < console_.shards(); ++number) {
        const ShardId shard(static_cast<uint16_t>(number));
        bool read = false;
        for (const NodeId node : survivors_) {
          world_.VisitReplicas(node, [&](const ReplicaView& view) {
            if (view.group != shard || !view.is_leader || view.applied != view.last) return;
            stored.AddShard(*world_.engine(node), shard, console_.shards());
            read = true;
          });
        }
        if (read && !stored.has_intents) continue;
        return Violation{"",
                         GroupName(shard) + " has no leader, or still holds a prepared transaction",
                         {.groups = {shard}}};
      }
      return std::nullopt;
    });
    return stored;
  }

  // Compares `shard validate` with the stored keys.
  void Validate(const StoredGraph& stored) {
    const CallResult result = console_.Settle(AdminCommand("stats { structure: true }"));
    const v1::Stats& stats = result.response.admin().stats();
    uint64_t edges = 0;
    uint64_t dangling = 0;
    bool halves_equal = true;
    for (const auto& [id, parts] : stored.relationships) {
      edges += parts.out ? 1 : 0;
      dangling += parts.out && !stored.nodes.contains(parts.start) ? 1 : 0;
      dangling += parts.in && !stored.nodes.contains(parts.end) ? 1 : 0;
      halves_equal = halves_equal && parts.out && parts.in && parts.record;
    }
    for (const v1::ShardStats& shard : stats.shards()) dangling -= shard.dangling();
    console_.ExpectAnswer(stats.nodes() == stored.nodes.size() && stats.edges() == edges &&
                              dangling == 0 && stats.halves_equal() == halves_equal,
                          "`shard validate` differs from the stored keys", result);
  }

  void RunRepair(const StoredGraph& stored, bool apply) {
    const CallResult result =
        console_.Settle(AdminCommand(apply ? "repair { apply: true }" : "repair {}"));
    console_.ExpectAnswer(Succeeded(result), "the repair failed", result);
    if (apply && console_.repeated()) return;
    const v1::RepairReport& report = result.response.admin().repair();
    const StoredGraph::Damage damage = stored.FindDamage();
    StoredGraph::Damage named;
    for (const v1::RepairedRelationship& example : report.examples()) {
      const auto parts = stored.relationships.find(example.id());
      if (parts == stored.relationships.end() || parts->second.type != example.type() ||
          parts->second.start != example.start() || parts->second.end != example.end()) {
        continue;
      }
      (example.deleted() ? named.to_delete : named.to_complete).insert(example.id());
    }
    console_.ExpectAnswer(report.completed() == damage.to_complete.size() &&
                              report.deleted() == damage.to_delete.size() &&
                              named.to_complete == damage.to_complete &&
                              named.to_delete == damage.to_delete,
                          absl::StrCat("`shard repair` should complete ", damage.to_complete.size(),
                                       " relationships and delete ", damage.to_delete.size()),
                          result);
  }

  void Repair() {
    console_.Note("shard repair");
    const StoredGraph before = ReadLeaders();
    for (const uint64_t id : applied_) {
      console_.Expect(before.nodes.contains(id),
                      absl::StrCat("the recovery lost node ", id, ", which a survivor had applied"),
                      {.nodes = survivors_, .elements = {id}});
    }
    const StoredGraph::Damage damage = before.FindDamage();
    if (!damage.to_complete.empty()) GRAPHDB_COVER("drill.repair_completes");
    if (!damage.to_delete.empty()) GRAPHDB_COVER("drill.repair_deletes");
    Validate(before);
    if (console_.rng().Chance(1, 2)) RunRepair(before, /*apply=*/false);
    RunRepair(before, /*apply=*/true);
    const StoredGraph after = ReadLeaders();
    console_.Expect(after.nodes == before.nodes, "`shard repair` changed a node");
    console_.Expect(after.FindDamage().empty(), "`shard repair` left a relationship incomplete");
    for (const auto& [id, parts] : before.relationships) {
      console_.Expect(after.relationships.contains(id) != damage.to_delete.contains(id),
                      absl::StrCat("`shard repair` wrongly kept or deleted relationship ", id),
                      {.elements = {id}});
    }
    if (!damage.empty()) Validate(after);
    const CallResult counted = console_.Settle(AdminCommand("stats { counts_only: true }"));
    const v1::Stats& stats = counted.response.admin().stats();
    console_.ExpectAnswer(
        stats.nodes() == after.nodes.size() && stats.edges() == after.relationships.size(),
        "the maintained counts differ from the stored keys", counted);
  }

  // The meta group may have lost a change of the schema that the shards have, or the reverse.
  void CheckSchemaChanges() {
    console_.Note("create a constraint after the recovery");
    console_.Insist(
        CypherCommand("CREATE CONSTRAINT IF NOT EXISTS FOR (u:DrillU) REQUIRE u.drill IS UNIQUE"));
    console_.Insist(CypherCommand("MERGE (:DrillU {drill: 1})"));
    console_.ExpectRefusal(CypherCommand("CREATE (:DrillU {drill: 1})"), v1::CONSTRAINT, "");
  }

  // Returns its timestamp.
  uint64_t TakeFullSnapshot() {
    return console_.Insist(AdminCommand("snapshot {}")).commit_timestamp();
  }

  // A delta can continue only a snapshot from after the recovery.
  void CheckNewHistory(uint64_t earlier_backup) {
    console_.Note("create deltas after the recovery");
    const auto delta = [](uint64_t base) {
      return AdminCommand(
          absl::StrCat("snapshot { incremental: true base_timestamp: ", base, " }"));
    };
    const CallResult holds = console_.Settle(AdminCommand("hold { list: true }"));
    const auto keeps_changes = [](const v1::HoldInfo& hold) {
      return hold.keeps_changes() && hold.lost().empty();
    };
    console_.ExpectAnswer(absl::c_none_of(holds.response.admin().holds().holds(), keeps_changes),
                          "a backup's hold has outlived the recovery", holds);
    console_.ExpectRefusal(delta(earlier_backup), v1::WRONG_STATE, "`cluster recover` began");
    if (console_.rng().Chance(1, 3)) console_.Insist(delta(TakeFullSnapshot()));
  }

  // Some return with their data, and together they may be a majority of the old groups.
  void BringBackTheLost() {
    console_.Note("start the lost nodes again");
    for (const NodeId node : lost_) {
      if (console_.rng().Chance(1, 2)) {
        world_.Wipe(node);
      } else {
        console_.Restart(node);
      }
    }
    writes_.WriteDurably(1);
    AwaitWhole(console_);
    for (const NodeId node : lost_) {
      if (!console_.ok()) return;
      console_.Expect(world_.program(node)->MemberStore() != stores_[node],
                      NodeName(node) + " was named as lost, but has rejoined with its old data",
                      {.nodes = {node}});
    }
    writes_.Check(console_.Pick(lost_));
    if (!world_.reshaping()) console_.deployment().CheckReplicas(Side::kCluster);
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
  std::vector<NodeId> survivors_;
  std::vector<NodeId> lost_;
  std::map<NodeId, StoreId> stores_;               // before the loss
  std::map<ShardId, std::vector<NodeId>> voters_;  // likewise
  std::set<uint64_t> applied_;
  uint32_t indexes_ = 0;
};

}  // namespace

void DrillRecoveryPlan(Console& console) { RecoverDrill(console).PlanOnly(); }

void DrillRecover(Console& console) { RecoverDrill(console).Run(); }

}  // namespace graphdb::sim
