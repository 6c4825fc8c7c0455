// The jobs that put the answers of all nodes together, while some are silent, slow or removed.
#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

class StatusJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  void Run() override {
    DrawDownNodes(10);
    slow_ = Those(Running(), [this](uint32_t node) { return node != 0 && OneIn(10); });
    const bool fenced = OneIn(2);
    for (const ShardId group : meta_.Groups()) {
      leaders_[group] = NodeId(OneIn(8) ? Below(meta_.size()) : Preferred(group));
      if (group != kMetaGroup) fences_.push_back(fenced != OneIn(8) ? (OneIn(8) ? 41 : 40) : 0);
    }
    v1::CopyState& copy = *meta_.state.mutable_copy();
    if (OneIn(3)) copy.set_source("source");
    if (OneIn(3)) copy.set_phase(v1::COPY_RUNNING);
    copy.set_through(12);
    copy.set_records_done(34);
    const bool skips = OneIn(3);
    Execute(absl::StrCat("cluster_status { outages: true skip_silent: ", skips, " }"));
    answering_ = Those(Running(), [&](uint32_t node) { return !skips || !slow_.contains(node); });
    const v1::ClusterStatus& status = answer_.cluster_status();
    JudgeNodes(status);
    JudgeFences(status.read_only());
    const bool importing = copy.phase() == v1::COPY_RUNNING;
    Expect(status.has_origin() == (importing || !copy.source().empty()) &&
               status.origin().importing() == importing &&
               status.origin().through() == (status.has_origin() ? 12U : 0U) &&
               status.origin().records_done() == (importing ? 34U : 0U),
           "the origin of the graph is wrong");
    OneIn(2) ? AskEveryNode() : CompactEveryLog();
  }

  // Rule I2.
  uint32_t Preferred(ShardId group) const {
    if (group != kMetaGroup) return meta_.topology().shards(group.value()).nodes(0);
    const auto is_active = [this](const v1::MetaMember& one) { return meta_.IsActive(one.node()); };
    return absl::c_find_if(meta_.state.members(), is_active)->node();
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    if (slow_.contains(node)) answer_delay_ = Duration::Milliseconds(400);
    NodeAnswer answer = JobTrial::AnswerAsNode(node, request);
    if (request.has_question()) answer->set_answer(NameOfNode(node));
    if (request.has_compact_log()) answer->mutable_compacted_log()->set_entries_before(node + 1);
    if (!request.has_status()) return answer;
    answer->mutable_replicas();
    v1::NodeStatus& status = *answer->mutable_status();
    if (request.status().outages()) status.add_outages();
    status.set_meta_leader(LeaderOf(kMetaGroup).value() == node);
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      if (LeaderOfShard(shard) != node) continue;
      status.add_shards_led(shard);
      if (fences_[shard] == 0) continue;
      status.add_shards_read_only(shard);
      // A node reports one timestamp for all its shards.
      if (status.fence_timestamp() != 0) fences_[shard] = status.fence_timestamp();
      status.set_fence_timestamp(fences_[shard]);
    }
    return answer;
  }

  uint32_t LeaderOfShard(uint32_t shard) const {
    return LeaderOf(ShardId(static_cast<uint16_t>(shard))).value();
  }

  void JudgeNodes(const v1::ClusterStatus& status) {
    const auto fits = [this](uint32_t node, const v1::NodeStatus& shown) {
      const bool answers = answering_.contains(node);
      return shown.name() == NameOfNode(node) && (shown.health() != v1::UNREACHABLE) == answers &&
             shown.outages().empty() != answers &&
             (answers || shown.zone() == meta_.member(node).zone());
    };
    Expect(absl::c_equal(meta_.Listed(), status.nodes(), fits), "a node is reported wrongly");
    Expect(
        status.configured() == meta_.Where([this](uint32_t n) { return meta_.IsActive(n); }).size(),
        "it counts the nodes wrongly");
    const auto is_preferred = [this](ShardId group) {
      return LeaderOf(group).value() == Preferred(group) && answering_.contains(Preferred(group));
    };
    Expect(status.preferred_leaders() == absl::c_all_of(meta_.Groups(), is_preferred),
           "it misjudges whether the preferred nodes lead");
  }

  void JudgeFences(const v1::ReadOnlyState& shown) {
    std::vector<uint64_t> known;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      if (fences_[shard] != 0 && answering_.contains(LeaderOfShard(shard))) {
        known.push_back(fences_[shard]);
      }
    }
    const bool agreed = static_cast<uint32_t>(absl::c_count(known, fences_[0])) == meta_.shards();
    Expect(shown.shards_read_only() == known.size() &&
               shown.num_shards() == (known.empty() ? 0 : meta_.shards()) &&
               shown.fence_timestamp() == (agreed ? fences_[0] : 0),
           "the fences are reported wrongly");
  }

  void AskEveryNode() {
    const bool hurried = OneIn(2);
    Execute(absl::StrCat("ask_nodes { question: 'q' timeout_ms: ", hurried ? 100 : 0, " }"));
    const auto fits = [&](uint32_t node, const v1::NodeAnswer& shown) {
      const bool answers = !down_.contains(node) && !(hurried && slow_.contains(node));
      return shown.node() == NameOfNode(node) && shown.error().empty() == answers &&
             shown.answer() == (answers ? shown.node() : "");
    };
    Expect(absl::c_equal(meta_.Listed(), answer_.node_answers().nodes(), fits),
           "an answer is missing or belongs to another node");
  }

  void CompactEveryLog() {
    Execute("compact_log {}");
    const auto fits = [this](uint32_t node, const v1::CompactedLog& shown) {
      return shown.node() == NameOfNode(node) && shown.error().empty() != down_.contains(node) &&
             shown.entries_before() == (down_.contains(node) ? 0 : node + 1);
    };
    Expect(absl::c_equal(meta_.Listed(), answer_.compact_log().nodes(), fits),
           "an answer is missing or belongs to another node");
  }

  NodeNumbers slow_;
  NodeNumbers answering_;
  std::vector<uint64_t> fences_;  // the timestamp of each shard's fence, or 0
};

// `shard map validate` must report each flaw that the trial plants, and nothing else.
class ShardMapJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  void Run() override {
    DrawDownNodes(8);
    shard::ShardMap::Equal(meta_.shards()).ToProto(meta_.state.mutable_map());
    if (OneIn(6)) {
      meta_.state.mutable_map()->mutable_shards(0)->mutable_slots(0)->set_first(1);
      ++flaws_;
    }
    if (OneIn(6)) {
      leaders_[ShardId(0)] = kNoNode;
      ++flaws_;
    }
    Execute("check_shard_map {}");
    const v1::ShardMapCheck& check = answer_.shard_map_check();
    Expect(status_.ok() && check.problems_size() == flaws_, "it misses or invents a problem");
    const auto is_down = [this](uint32_t node) { return down_.contains(node); };
    Expect(AreNamesOf(check.nodes_checked(), Running()) &&
               AreNamesOf(check.nodes_unreachable(), Those(meta_.Listed(), is_down)),
           "it reports wrongly which nodes it has checked");
    for (const v1::ShardInfo& shard : check.map().shards()) {
      Expect(AreNamesOf(shard.replicas(), meta_.Voters(shard.shard())),
             "a node without a replica names other replicas than the meta group");
    }
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest&) override {
    v1::NodeResponse response;
    for (const v1::MetaShard& shard : meta_.state.map().shards()) {
      Copy(shard, response.mutable_shard_map()->mutable_meta());
      if (meta_.Voters(shard.shard()).contains(node)) {
        Copy(shard, response.mutable_shard_map()->mutable_replicas());
      }
    }
    return response;
  }

  void Copy(const v1::MetaShard& shard, v1::ShardMap* map) {
    const uint32_t dice = Below(60);
    if (dice < 3) ++flaws_;
    if (dice == 0) return;
    v1::ShardInfo& info = *map->add_shards();
    info.set_shard(shard.shard());
    info.set_epoch(shard.epoch() + (dice == 1 ? 1 : 0));
    *info.mutable_slots() = shard.slots();
    if (dice == 2) info.mutable_slots(0)->set_last(info.slots(0).last() - 1);
  }

  int flaws_ = 0;
};

}  // namespace

std::string TryStatusJob(Random& rng) { return ClusterTrial::Try<StatusJobTrial>(rng); }
std::string TryShardMapJob(Random& rng) { return ClusterTrial::Try<ShardMapJobTrial>(rng); }

}  // namespace graphdb::sim
