// The step that automatic repair takes for a random topology and random silences (rules P5, P6 and
// H3).
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/members/self_repair.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kOutageMs = 1000;
constexpr int64_t kRepairAfterMs = 5000;

class RepairTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    Draw();
    step_ = cluster::NextRepairStep(meta_.state, [this](NodeId node) {
      return Duration::Milliseconds(silence_ms_[node.value()]);
    });
    if (step_.next.has_value()) after_.topology() = *step_.next;
    const NodeNumbers returned = meta_.Where([this](uint32_t node) {
      return meta_.member(node).drained_by_repair() && silence_ms_[node] == 0;
    });
    if (returned.empty()) return missing_.empty() ? JudgeSpreading() : JudgeRepair();
    Expect(absl::c_any_of(returned, [this](uint32_t node) { return after_.IsActive(node); }),
           "a node that has returned is not active again");
  }

  void Draw() {
    if (!OneIn(5)) meta_.topology().set_repair_after_ms(kRepairAfterMs);
    const uint32_t victim = OneIn(5) ? 0 : Pick(meta_.Placed(0));
    silence_ms_.assign(meta_.size(), 0);
    for (uint32_t node = 1; node < meta_.size(); ++node) {
      if (node == victim || OneIn(10)) {
        silence_ms_[node] = OneOf<int64_t>({500, kOutageMs, kRepairAfterMs - 1, kRepairAfterMs});
      }
      if (!meta_.HasJoined(node)) silence_ms_[node] = 2 * kRepairAfterMs;
    }
    if (victim != 0 && meta_.HasJoined(victim) && Factor() != 0 && OneIn(2)) {
      meta_.topology().mutable_members(victim)->set_standing(v1::Member::DRAINING);
      meta_.topology().mutable_members(victim)->set_drained_by_repair(true);
      if (OneIn(8)) silence_ms_[victim] = 0;
      BeginMovesFrom(victim);
    }
    const auto is_heard = [this](uint32_t node) { return silence_ms_[node] < kOutageMs; };
    available_ = meta_.Where([&](uint32_t node) { return meta_.IsActive(node) && is_heard(node); });
    missing_ = meta_.Where([&](uint32_t node) {
      return !is_heard(node) &&
             (meta_.IsPlaced(node) || (meta_.IsActive(node) && meta_.HasJoined(node)));
    });
    after_ = meta_;
  }

  void BeginMovesFrom(uint32_t victim) {
    for (uint32_t shard = 1; shard < meta_.shards(); ++shard) {
      const NodeNumbers others = meta_.Where([&](uint32_t node) {
        return meta_.CanHold(node) && !meta_.Placed(shard).contains(node);
      });
      if (others.empty() || OneIn(4)) continue;
      const uint32_t to = Pick(others);
      absl::c_replace(*meta_.topology().mutable_shards(shard)->mutable_nodes(), victim, to);
    }
  }

  std::string Situation() const override {
    return absl::StrCat("silences in ms: ", absl::StrJoin(silence_ms_, ", "),
                        "\n    before: ", meta_.state.ShortDebugString(),
                        "\n    step: ", step_.note, " ",
                        step_.next.value_or(v1::Topology()).ShortDebugString());
  }

  uint32_t Factor() const { return meta_.topology().replication_factor(); }
  bool AllAnswer() const {
    return absl::c_all_of(available_, [this](uint32_t node) { return silence_ms_[node] == 0; });
  }
  bool AllSpread(const MetaModel& meta) const {
    for (uint32_t shard = 0; shard < meta.shards(); ++shard) {
      if (!meta.IsSpread(meta.Placed(shard), available_)) return false;
    }
    return true;
  }

  void JudgeSpreading() {
    const auto empties = [this](uint32_t node) {
      return !meta_.IsActive(node) && meta_.IsPlaced(node);
    };
    const auto has_zone = [this](uint32_t node) { return !meta_.member(node).zone().empty(); };
    const bool due = Factor() != 0 && meta_.Where(empties).empty() && AllAnswer() &&
                     absl::c_all_of(available_, has_zone) && !AllSpread(meta_);
    Expect(step_.next.has_value() == due && (!due || AllSpread(after_)),
           "the replicas are not spread over the zones exactly when that is due");
    Expect(due || step_.note.empty(), "there is a note although no node is missing");
  }

  void JudgeRepair() {
    const bool enabled = meta_.topology().repair_after_ms() != 0;
    const bool few = missing_.size() == 1;  // of fewer than ten nodes
    if (!enabled || !few || Factor() == 0 || available_.size() < Factor()) {
      Expect(!step_.next.has_value(), "it acts although it may not");
      Expect(step_.note.empty() != enabled, "it does not say why a missing node is left alone");
      return;
    }
    const uint32_t node = *missing_.begin();
    if (silence_ms_[node] < kRepairAfterMs && !meta_.member(node).drained_by_repair()) {
      Expect(!step_.next.has_value(), "it has not waited");
    } else if (meta_.IsActive(node)) {
      Expect(!after_.IsActive(node) && after_.member(node).drained_by_repair(),
             "a node that stays down is not drained");
    } else {
      JudgeMove(node);
    }
  }

  void JudgeMove(uint32_t from) {
    int moving = 0;
    int moved = 0;
    bool possible = false;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      NodeNumbers staying = meta_.Placed(shard);
      const bool held = staying.erase(from) != 0;
      const bool works = AreMost(meta_.Voters(shard), [from](uint32_t n) { return n != from; });
      if (works && !absl::c_includes(meta_.Voters(shard), staying)) ++moving;
      possible = possible || (works && held);
      if (after_.Placed(shard) == meta_.Placed(shard)) continue;
      ++moved;
      const NodeNumbers added =
          Those(after_.Placed(shard), [&](uint32_t node) { return !staying.contains(node); });
      Expect(works && held && after_.Placed(shard).size() == staying.size() + 1 &&
                 added.size() == 1 && available_.contains(*added.begin()) &&
                 silence_ms_[*added.begin()] == 0,
             "it moves the wrong replica, or moves it to a node that is leaving or silent");
    }
    const bool allowed = possible && moving < 2;
    Expect(moved <= (allowed ? 1 : 0), "it moves too many replicas");
    Expect(moved == 1 || !allowed || !AllAnswer(), "it moves no replica");
  }

  MetaModel meta_{rng_};
  MetaModel after_ = meta_;
  std::vector<int64_t> silence_ms_;
  NodeNumbers available_;
  NodeNumbers missing_;
  cluster::RepairStep step_;
};

}  // namespace

std::string TryAutomaticRepair(Random& rng) { return ClusterTrial::Try<RepairTrial>(rng); }

}  // namespace graphdb::sim
