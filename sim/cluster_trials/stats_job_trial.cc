// The job behind `stats` and `shard validate`, among replicas that differ, are damaged, are slow or
// lose a request (rule K1).
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

enum Quirk : uint8_t {
  kNone,
  kDown,
  kRefuses,
  kDamaged,
  kBadFiles,  // it has no counts, and the verification of its files fails
  kUncounted,
  kLosesRequest,
  kNewLeader,  // it refuses its first scan as a leader
  kSlow,
  kOldRelease,
  kOtherDigest,
  kOtherInEnds,
  kOtherRecords,
  kQuirks,
};

std::string DigestText(uint64_t number) { return absl::StrFormat("%032x", number); }

class StatsJobTrial final : public JobTrial {
 public:
  explicit StatsJobTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  static constexpr uint64_t kApplied = 77;

  void Run() override {
    for (uint32_t node = 0; node < meta_.size(); ++node) {
      quirks_.push_back(node == 0 || OneIn(2) ? kNone : static_cast<Quirk>(Below(kQuirks)));
      if (quirks_.back() == kDown) down_.insert(node);
    }
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      leading_.push_back(Pick(meta_.Placed(shard)));
      const bool known = counts_only_ || !OneIn(4);
      leaders_[ShardId(static_cast<uint16_t>(shard))] = known ? NodeId(leading_.back()) : kNoNode;
    }
    const bool impatient = IsScanned(kSlow) && OneIn(3);
    if (impatient) caller_end_ = node_.clock.Monotonic() + Duration::Seconds(2);
    Execute(absl::StrCat("stats { digest: ", digest_, " structure: ", structure_,
                         " counts_only: ", counts_only_, " }"));
    const auto is_unusable = [this](uint32_t node) {
      return quirks_[node] == kDown || (quirks_[node] == kRefuses && !IsCounted()) ||
             (quirks_[node] == kOldRelease && structure_);
    };
    const bool damaged = IsScanned(kDamaged) || IsScanned(kBadFiles);
    if (impatient || absl::c_any_of(leading_, is_unusable)) {
      Expect(!status_.ok() && (damaged || !absl::IsDataLoss(status_)),
             "it does not report that it could not scan a shard");
    } else if (damaged) {
      Expect(absl::IsDataLoss(status_), "it does not report damage");
    } else if (Expect(status_.ok(), "it fails although every leader can be scanned")) {
      JudgeTotals(answer_.stats());
      JudgeReplicas(answer_.stats());
    }
  }

  std::string Situation() const override {
    return absl::StrCat("quirks: ", absl::StrJoin(quirks_, ", "),
                        "; leaders: ", absl::StrJoin(leading_, ", "), "\n    ",
                        JobTrial::Situation());
  }

  bool IsCounted() const { return counts_only_ && !digest_ && !structure_ && has_counts_; }
  bool IsScanned(Quirk quirk) const {
    const auto is_scanned = [&](uint32_t node) {
      return quirks_[node] == quirk &&
             (absl::c_linear_search(leading_, node) || (digest_ && meta_.IsPlaced(node)));
    };
    return !IsCounted() && !meta_.Where(is_scanned).empty();
  }

  v1::ShardStats ContentOf(uint32_t node, uint32_t shard) const {
    const Quirk quirk = shard == 0 ? quirks_[node] : kNone;
    v1::ShardStats stats;
    stats.set_shard(shard);
    stats.set_node(NameOfNode(node));
    stats.set_nodes(10 + shard);
    stats.set_edges(100 + shard);
    stats.set_applied_index(kApplied + shard);
    stats.set_digest(DigestText(quirk == kOtherDigest ? 2 : 1));
    stats.set_uncounted(quirks_[node] == kUncounted || quirks_[node] == kBadFiles);
    if (!structure_ || quirks_[node] == kOldRelease) return stats;
    stats.set_out_ends(DigestText(3));
    stats.set_in_ends(DigestText(quirk == kOtherInEnds ? 4 : 3));
    stats.set_record_ends(DigestText(quirk == kOtherRecords ? 5 : 3));
    return stats;
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    if (request.has_scan()) return Scan(node, request.scan());
    v1::NodeResponse response;
    if (request.has_verify_files()) {
      const bool done = request.verify_files().ticket() != 0;
      response.mutable_verified_files()->set_ticket(1);
      response.mutable_verified_files()->set_done(done);
      response.set_damaged(done && quirks_[node] == kBadFiles);
      return response;
    }
    response.mutable_status();
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      if (leading_[shard] == node) response.mutable_status()->add_shards_led(shard);
    }
    return response;
  }

  NodeAnswer Scan(uint32_t node, const v1::ReplicaScanRequest& scan) {
    Expect(scan.applied() == (leading_[scan.shard()] == node ? 0 : kApplied + scan.shard()) &&
               scan.timestamp() == 1001 && scan.structure() == structure_,
           "a replica is asked for the wrong scan");
    if (quirks_[node] == kLosesRequest && lost_.insert(node).second) return std::nullopt;
    if (quirks_[node] == kSlow) answer_delay_ = Duration::Seconds(5);
    v1::NodeResponse response;
    *response.mutable_scan() = ContentOf(node, scan.shard());
    const bool too_early =
        quirks_[node] == kNewLeader && scan.applied() == 0 && lost_.insert(node).second;
    if (too_early || quirks_[node] == kRefuses || quirks_[node] == kDamaged)
      response.set_refusal("no");
    response.set_damaged(quirks_[node] == kDamaged);
    return response;
  }

  v1::ShardResponse AnswerAsShard(uint32_t node, const v1::ShardRequest& request) override {
    v1::ShardResponse response = JobTrial::AnswerAsShard(node, request);
    if (!request.has_read() || !has_counts_) return response;
    response.mutable_read()->add_counts(10 + request.shard());
    response.mutable_read()->add_counts(100 + request.shard());
    return response;
  }

  void JudgeTotals(const v1::Stats& stats) {
    const uint64_t shards = meta_.shards();
    const uint64_t offsets = shards * (shards - 1) / 2;
    Expect(stats.nodes() == 10 * shards + offsets && stats.edges() == 100 * shards + offsets,
           "the totals are wrong");
    const Quirk first = quirks_[leading_[0]];
    const bool has_digest = !counts_only_ || digest_ || structure_;
    Expect(
        stats.digest() == (has_digest ? DigestText(shards + (first == kOtherDigest ? 1 : 0)) : ""),
        "the digest is wrong");
    Expect(stats.halves_equal() == (structure_ && first != kOtherInEnds && first != kOtherRecords),
           "it misjudges whether the relationships are whole");
  }

  void JudgeReplicas(const v1::Stats& stats) {
    std::vector<std::string> scanned;
    std::vector<std::string> skipped;
    bool equal = digest_;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const v1::ShardStats leader = ContentOf(leading_[shard], shard);
      scanned.push_back(leader.node());
      for (const uint32_t node : digest_ ? meta_.Placed(shard) : NodeNumbers()) {
        if (node == leading_[shard]) continue;
        const v1::ShardStats own = ContentOf(node, shard);
        (quirks_[node] == kDown || quirks_[node] == kRefuses ? skipped : scanned)
            .push_back(own.node());
        equal = equal && own.digest() == leader.digest() &&
                (own.in_ends().empty() ||
                 own.in_ends() + own.record_ends() == leader.in_ends() + leader.record_ends());
      }
    }
    const auto is_named = [](const std::string& name, const auto& one) {
      return one.node() == name;
    };
    Expect(absl::c_equal(scanned, stats.shards(), is_named) &&
               absl::c_equal(skipped, stats.skipped(), is_named),
           "it lists the wrong replicas as scanned or skipped");
    Expect(stats.replicas_equal() == (equal && skipped.empty()),
           "it misjudges whether the replicas are equal");
  }

  const bool digest_ = !OneIn(3);
  const bool structure_ = OneIn(2);
  const bool counts_only_ = OneIn(digest_ || structure_ ? 6 : 2);
  const bool has_counts_ = !OneIn(3);
  std::vector<Quirk> quirks_;      // by node
  std::vector<uint32_t> leading_;  // by shard
  NodeNumbers lost_;
};

}  // namespace

std::string TryStatsJob(Random& rng) { return ClusterTrial::Try<StatsJobTrial>(rng); }

}  // namespace graphdb::sim
