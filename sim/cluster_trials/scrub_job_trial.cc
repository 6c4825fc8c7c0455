// The jobs behind `node rebuild` (rule D3) and `cluster scrub`, on random records of the nodes.
#include <algorithm>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/cluster/admin/rebuild.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

// Every node reports its replicas and its damage.
class ScrubbedNodes : public JobTrial {
 public:
  explicit ScrubbedNodes(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 protected:
  void DrawNodes(uint64_t rarity) {
    DrawDownNodes(rarity);
    nodes_.resize(meta_.size());
    for (uint32_t node = 0; node < meta_.size(); ++node) {
      v1::NodeScrub& scrub = nodes_[node];
      scrub.set_name(NameOfNode(node));
      scrub.set_store(meta_.StoreOf(node));
      v1::Damage& damage = *scrub.mutable_record()->mutable_damage();
      if (OneIn(rarity)) damage.set_files("bad checksum");
      if (OneIn(rarity)) damage.add_groups(Pick(meta_.Groups()).value());
      for (const ShardId group : meta_.Groups()) {
        if (!VotersOf(group).contains(node) || OneIn(4 * rarity)) continue;
        v1::NodeScrub::Held& held = *scrub.add_replicas();
        held.set_group(group.value());
        held.set_disputed(OneIn(4 * rarity));
        for (const uint32_t voter : VotersOf(group)) held.add_voters(meta_.StoreOf(voter));
      }
    }
  }

  NodeNumbers VotersOf(ShardId group) const {
    return group == kMetaGroup ? meta_.Listed() : meta_.Voters(group.value());
  }
  // Null unless the node answers that it has a replica.
  const v1::NodeScrub::Held* HeldBy(uint32_t node, ShardId group) const {
    for (const v1::NodeScrub::Held& held : nodes_[node].replicas()) {
      if (held.group() == group.value() && !down_.contains(node)) return &held;
    }
    return nullptr;
  }
  bool IsDamaged(uint32_t node, ShardId group) const {
    const v1::Damage& damage = nodes_[node].record().damage();
    return !damage.files().empty() ||
           absl::c_linear_search(damage.groups(), uint32_t{group.value()});
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    v1::ScrubRecord& record = *nodes_[node].mutable_record();
    if (takes_requests_) record.set_request(std::max(record.request(), request.scrub().request()));
    v1::NodeResponse response;
    *response.mutable_scrub() = nodes_[node];
    return response;
  }

  std::string Situation() const override {
    std::string text = JobTrial::Situation();
    for (const v1::NodeScrub& node : nodes_) text += "\n    " + node.ShortDebugString();
    return text;
  }

  std::vector<v1::NodeScrub> nodes_;
  bool takes_requests_ = true;
};

class RebuildJobTrial final : public ScrubbedNodes {
 public:
  using ScrubbedNodes::ScrubbedNodes;

 private:
  void Run() override {
    DrawNodes(20);
    bool safe = true;
    for (const ShardId group : meta_.Groups()) {
      const NodeNumbers voters = VotersOf(group);
      const auto holds = [&](uint32_t node) { return HeldBy(node, group) != nullptr; };
      // Only its replicas know the voters of the meta group.
      const bool known = group != kMetaGroup || absl::c_any_of(voters, holds);
      safe = safe && (!known || HasSources(group, voters));
    }
    if (OneIn(4) && !AddOtherView()) safe = false;
    const uint64_t store = meta_.StoreOf(victim_);
    const bool meant = !OneIn(6);
    const bool automatic = OneIn(2);
    if (automatic) {
      RebuildAutomatically(/*enabled=*/meant, /*refused=*/!safe || has_rival_);
    } else {
      Execute(absl::StrCat("membership { rebuild { name: '", NameOfNode(victim_),
                           "' store_id: ", meant ? OneOf<uint64_t>({0, store}) : 3, " } }"));
      Expect(status_.ok() == (!meant || (safe && !has_rival_)),
             "it is wrongly accepted or refused");
    }
    const bool rebuilt = meant && safe && !has_rival_;
    Expect((meta_.StoreOf(victim_) != store) == rebuilt, "it wrongly gives up or keeps a store");
    Expect(meta_.member(victim_).has_repaired() == (rebuilt && automatic),
           "the finding is not kept exactly for an automatic rebuild");
  }

  bool HasSources(ShardId group, const NodeNumbers& voters) const {
    return !voters.contains(victim_) || AreMost(voters, [&](uint32_t node) {
      const v1::NodeScrub::Held* const held = HeldBy(node, group);
      return node != victim_ && held != nullptr && !held->disputed() && !IsDamaged(node, group);
    });
  }

  // Node 0 knows another config of shard 0. Returns whether the rebuild is safe under it.
  bool AddOtherView() {
    if (HeldBy(0, ShardId(0)) == nullptr) return true;
    const NodeNumbers voters = meta_.Where([this](uint32_t node) { return node == 0 || OneIn(2); });
    for (v1::NodeScrub::Held& held : *nodes_[0].mutable_replicas()) {
      if (held.group() != 0) continue;
      held.clear_voters();
      for (const uint32_t node : voters) held.add_voters(meta_.StoreOf(node));
    }
    return HasSources(ShardId(0), voters);
  }

  void RebuildAutomatically(bool enabled, bool refused) {
    command_ = "automatic repair of " + NameOfNode(victim_);
    meta_.topology().set_repair_after_ms(enabled ? 5000 : 0);
    cluster::admin::AutoRebuild rebuild(context_);
    rebuild.Tick();
    Expect(node_.Settle(), "it does not end");
    Expect(rebuild.note().empty() != (enabled && refused), "it does not say why it waits");
  }

  v1::Damage DamageOf(NodeId node) const override {
    v1::Damage damage;
    if (node.value() == victim_) damage.set_files("bad checksum");
    return damage;
  }

  // Another rebuild may have taken one of the replicas that were counted.
  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    if (request.has_put_topology() && has_rival_ && !std::exchange(rival_has_run_, true)) {
      meta_.topology().set_revision(meta_.topology().revision() + 1);
    }
    return JobTrial::AnswerAsMeta(request);
  }

  const uint32_t victim_ = Below(meta_.size());
  const bool has_rival_ = OneIn(5);
  bool rival_has_run_ = false;
};

// Scrub 5 has been requested. The report must say "running" as long as a result can still come.
class ScrubJobTrial final : public ScrubbedNodes {
 public:
  using ScrubbedNodes::ScrubbedNodes;

 private:
  static constexpr uint64_t kRequest = 5;

  void Run() override {
    DrawNodes(OneOf<uint64_t>({2, 4, 10}));
    bool running = false;
    for (const uint32_t node : Running()) {
      v1::ScrubRecord& record = *nodes_[node].mutable_record();
      record.set_request(node == 0 ? kRequest : kRequest - Below(2));
      record.mutable_files()->set_request(OneIn(16) ? kRequest - 1 : kRequest);
      running = running || record.files().request() < kRequest;
    }
    for (const ShardId group : meta_.Groups()) running = DrawChecks(group) || running;
    meta_.topology().mutable_members(0)->mutable_repaired()->set_node(NameOfNode(0));
    const bool starts = OneIn(5);
    const bool acknowledges = OneIn(4);
    takes_requests_ = !OneIn(3);
    Execute(absl::StrCat("scrub { start: ", starts, " acknowledge: ", acknowledges, " }"));
    if (!Expect(status_.ok() == (!starts || takes_requests_), "it misreports whether it started") ||
        !status_.ok()) {
      return;
    }
    const v1::ScrubReport& report = answer_.scrub();
    Expect(report.running() == (running || starts), "it misjudges whether the scrub has ended");
    Expect(report.repaired().empty() == acknowledges, "a repaired finding is lost or kept wrongly");
    const auto is_latest = [](const auto& group, const v1::ReplicaCheck& shown) {
      return group.first == shown.group() && group.second == shown.ended_unix_ms();
    };
    Expect(absl::c_equal(latest_ms_, report.groups(), is_latest), "it shows an outdated result");
    const auto fits = [this](uint32_t node, const v1::NodeScrub& shown) {
      return shown.store() == meta_.StoreOf(node) &&
             shown.error().empty() != down_.contains(node) &&
             shown.record().damage().files() == nodes_[node].record().damage().files();
    };
    Expect(absl::c_equal(meta_.Listed(), report.nodes(), fits), "it reports a node wrongly");
  }

  v1::Damage DamageOf(NodeId node) const override { return nodes_[node.value()].record().damage(); }

  v1::ReplicaCheck& AddCheck(uint32_t node, ShardId group, uint64_t request, int64_t ended_ms) {
    v1::ReplicaCheck& check = *nodes_[node].mutable_record()->add_groups();
    check.set_group(group.value());
    check.set_request(request);
    check.set_ended_unix_ms(ended_ms);
    return check;
  }

  // Returns whether the scrub still waits for the group.
  bool DrawChecks(ShardId group) {
    const NodeNumbers holders =
        meta_.Where([&](uint32_t n) { return HeldBy(n, group) != nullptr; });
    latest_ms_[group.value()] = holders.empty() ? 0 : 100;
    if (holders.empty()) return false;
    const uint32_t first = Pick(holders);
    const uint32_t second = Pick(holders);
    const bool compared = !OneIn(4);
    v1::ReplicaCheck& latest = AddCheck(first, group, compared ? kRequest : kRequest - 1, 100);
    bool awaits_verdict = false;
    if (second != first) {
      // Its clock may be ahead. It may have answered just before it was told that it differs.
      const bool blamed = OneIn(3);
      const uint32_t reading = Below(2);
      if (blamed) latest.add_differing(NameOfNode(second));
      const uint64_t request = latest.request() - Below(2);
      AddCheck(second, group, request, request < latest.request() ? 200 : 50)
          .set_interrupted(reading);
      awaits_verdict = blamed && reading != 0 && request < latest.request();
    }
    const NodeNumbers damaged = Those(holders, [&](uint32_t n) { return IsDamaged(n, group); });
    const bool has_leader = 2 * holders.size() > VotersOf(group).size() &&
                            (damaged != holders || damaged == VotersOf(group));
    return awaits_verdict || (!compared && has_leader);
  }

  std::map<uint32_t, int64_t> latest_ms_;  // by group
};

}  // namespace

std::string TryRebuildJob(Random& rng) { return ClusterTrial::Try<RebuildJobTrial>(rng); }
std::string TryScrubJob(Random& rng) { return ClusterTrial::Try<ScrubJobTrial>(rng); }

}  // namespace graphdb::sim
