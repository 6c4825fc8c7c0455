// Rules D1 and K1: who is blamed for differing replicas, how a comparison collects and spreads its
// verdict, and when wrong counts may be accepted.
#include <algorithm>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/admin/recount.h"
#include "core/cluster/scrub/comparison.h"
#include "core/cluster/scrub/findings.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

using Digest = v1::ReplicaDigest;

// Rule D1, for the digests of the nodes in order.
v1::ReplicaCheck ExpectedVerdict(const std::vector<Digest>& digests) {
  const auto is_done = [](const Digest& one) { return one.state() == Digest::DONE; };
  const auto is_doubted = [&](const std::string& hash) {
    return absl::c_any_of(digests, [&](const Digest& one) {
      return is_done(one) && one.doubted() && one.hash() == hash;
    });
  };
  const bool has_better = absl::c_any_of(digests, [&](const Digest& one) {
    return is_done(one) && !one.blamed() && !is_doubted(one.hash());
  });
  const auto has_say = [&](const Digest& one) {
    return !one.blamed() && !(has_better && is_doubted(one.hash()));
  };
  std::map<std::string, int> votes;
  for (const Digest& one : digests) {
    if (is_done(one) && has_say(one)) ++votes[one.hash()];
  }
  const auto winner = absl::c_find_if(votes, [&votes](const auto& version) {
    const auto is_rival = [&version](const auto& other) { return other.second >= version.second; };
    return version.second >= 2 && absl::c_count_if(votes, is_rival) == 1;
  });
  v1::ReplicaCheck check;
  for (uint32_t node = 0; node < digests.size(); ++node) {
    const Digest& one = digests[node];
    auto* list = votes.size() > 1 ? check.mutable_disputed() : check.mutable_equal();
    if (winner != votes.end()) {
      list = one.hash() == winner->first ? check.mutable_equal() : check.mutable_differing();
    }
    if (!is_done(one)) list = check.mutable_missing();
    if (one.state() == Digest::DAMAGED || (winner == votes.end() && !has_say(one))) {
      list = check.mutable_excluded();
    }
    list->Add(NameOfNode(node));
    if (list == check.mutable_disputed()) check.add_disputed_stores(one.store());
  }
  return check;
}

class VerdictTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    std::vector<Digest> digests(1 + Below(6));
    for (uint32_t node = 0; node < digests.size(); ++node) {
      Digest& digest = digests[node];
      digest.set_store(100 + node);
      digest.set_state(OneIn(5) ? OneOf({Digest::FAILED, Digest::DAMAGED}) : Digest::DONE);
      if (digest.state() == Digest::DONE) digest.set_hash(OneOf({"a", "a", "a", "b", "b", "c"}));
      digest.set_blamed(OneIn(6));
      digest.set_doubted(OneIn(8));
      testimonies_.push_back({NameOfNode(node), digest});
    }
    verdict_ = cluster::scrub::Judge(testimonies_);
    Expect(verdict_.SerializeAsString() == ExpectedVerdict(digests).SerializeAsString(),
           "it blames or clears the wrong replicas");
    // A dispute ends when one of its stores has been given up.
    v1::MetaStateView meta;
    const uint64_t gone = 100 + Below(6);
    for (const Digest& one : digests) {
      if (one.store() != gone) meta.add_members()->set_store_id(one.store());
    }
    Expect(cluster::scrub::IsDisputed(verdict_, meta) ==
               (!verdict_.disputed().empty() &&
                !absl::c_linear_search(verdict_.disputed_stores(), gone)),
           "it misjudges whether a dispute lasts");
  }

  std::string Situation() const override {
    std::string text = "verdict: " + verdict_.ShortDebugString();
    for (const auto& one : testimonies_) text += "\n    " + one.digest.ShortDebugString();
    return text;
  }

  std::vector<cluster::scrub::Testimony> testimonies_;
  v1::ReplicaCheck verdict_;
};

class ComparisonTrial final : public JobTrial {
 public:
  explicit ComparisonTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  enum Quirk : uint8_t {
    kDown,
    kMute,  // it is heard, but does not answer
    kOtherStore,
    kOtherTerm,
    kBusy,
    kLosesRequests,
    kRefusesVerdict,
    kNone,
  };

  struct Party {
    Quirk quirk = kNone;
    Digest digest;
    uint32_t polls_left = 0;
    uint32_t asked = 0;
    bool told = false;
  };

  void Run() override {
    cluster::scrub::ComparisonPlan plan{ShardId(0), {}, LogIndex(30), Term(4), 1, 6, OneIn(3)};
    std::vector<Digest> usable;
    for (uint32_t node = 0; node < meta_.size(); ++node) {
      plan.replicas[ReplicaId(meta_.StoreOf(node))] = NodeId(node);
      usable.push_back(DrawParty(node));
    }
    const std::optional<v1::ReplicaCheck> check =
        Finish(cluster::scrub::CompareReplicas(context_, plan)).value_or(std::nullopt);
    command_ = check.value_or(v1::ReplicaCheck()).ShortDebugString();
    if (!Expect(check.has_value() != Has(kBusy), "it does not wait exactly for a busy node") ||
        !check.has_value()) {
      return;
    }
    const auto is_done = [](const Digest& one) { return one.state() == Digest::DONE; };
    if (absl::c_count_if(usable, is_done) < 2) {
      Expect(check->differing().empty() && check->equal_size() < 2, "a single replica is judged");
      return;
    }
    Judge(*check, ExpectedVerdict(usable));
    const bool is_worth_repeating = Has(kMute) || Has(kOtherStore) || Has(kOtherTerm);
    Expect(check->request() == (is_worth_repeating && !plan.last_try ? 0 : plan.request),
           "it misjudges whether the request is answered");
  }

  // Returns the digest that counts.
  Digest DrawParty(uint32_t node) {
    Party& party = parties_.emplace_back();
    if (node != 0 && OneIn(2)) party.quirk = static_cast<Quirk>(Below(kNone));
    if (party.quirk == kDown) down_.insert(node);
    party.polls_left = Below(5);
    party.digest.set_state(party.quirk == kBusy ? Digest::BUSY : Digest::DONE);
    party.digest.set_store(party.quirk == kOtherStore ? 7 : meta_.StoreOf(node));
    party.digest.set_term(party.quirk == kOtherTerm ? 5 : 4);
    party.digest.set_hash(OneIn(party.quirk == kRefusesVerdict ? 2 : 4) ? "b" : "a");
    return party.quirk > kBusy ? party.digest : Digest();
  }

  bool Has(Quirk quirk) const {
    return absl::c_any_of(parties_, [quirk](const Party& party) { return party.quirk == quirk; });
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    Party& party = parties_[node];
    if (party.quirk == kMute || (party.quirk == kLosesRequests && ++party.asked % 3 != 1)) {
      return std::nullopt;
    }
    v1::NodeResponse response;
    Digest& digest = *response.mutable_replica_digest() = party.digest;
    const v1::NodeScrubRequest& scrub = request.scrub();
    if (scrub.has_verdict()) {
      const bool blamed = absl::c_linear_search(scrub.verdict().differing(), NameOfNode(node));
      Expect(!blamed || !innocent_told_, "a blamed replica is not the first to be told");
      innocent_told_ = innocent_told_ || !blamed;
      party.told = party.quirk != kRefusesVerdict;
      if (!party.told) response.set_refusal("no");
    } else if (party.quirk != kBusy && (scrub.has_capture() || party.polls_left > 0)) {
      if (scrub.has_poll()) --party.polls_left;
      digest.set_state(Digest::WORKING);
      digest.clear_hash();
    }
    return response;
  }

  // A blamed replica that has not taken the verdict counts as missing, so that it is tried again.
  void Judge(const v1::ReplicaCheck& check, v1::ReplicaCheck expected) {
    for (uint32_t node = 1; node < parties_.size(); ++node) {
      const Party& party = parties_[node];
      Expect(party.told == (party.quirk > kBusy && party.quirk != kRefusesVerdict),
             "the verdict does not reach the replicas that took part");
      if (!party.told && absl::c_linear_search(expected.differing(), NameOfNode(node))) {
        expected.add_missing(NameOfNode(node));
      }
    }
    expected.set_request(check.request());
    Expect(check.SerializeAsString() == expected.SerializeAsString(),
           "the verdict is not " + expected.ShortDebugString());
  }

  std::vector<Party> parties_;
  bool innocent_told_ = false;
};

// A loss is accepted only if a majority of the replicas was scanned and all of those share it.
class RecountTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    std::vector<uint32_t> miscounted;
    bool shared = true;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const int64_t loss = Below(2);
      const NodeNumbers voters = meta_.Voters(shard);
      const NodeNumbers scanned = Those(voters, [this](uint32_t) { return !OneIn(5); });
      std::set<std::pair<int64_t, uint32_t>> versions;
      bool wrong = false;
      for (const uint32_t node : scanned) {
        const uint32_t oddity = std::min(Below(40), 4U);
        const int64_t lost = oddity == 0 ? 1 - loss : loss;
        AddScan(shard, node, lost, oddity);
        versions.emplace(lost, oddity == 0 ? 4 : oddity);
        wrong = wrong || lost != 0 || oddity == 1;
      }
      if (!wrong) continue;
      miscounted.push_back(shard);
      shared = shared && versions.size() == 1 && 2 * scanned.size() > voters.size();
    }
    const auto result = cluster::admin::SharedMiscounts(scans_, meta_.state);
    const auto is_of = [](uint32_t shard, const v1::Miscount& one) { return one.shard() == shard; };
    Expect(result.ok() == shared && (!shared || absl::c_equal(miscounted, *result, is_of)),
           "it wrongly accepts or refuses a loss");
  }

  void AddScan(uint32_t shard, uint32_t node, int64_t lost_nodes, uint32_t oddity) {
    v1::ShardStats& scan = *scans_.add_shards();
    scan.set_shard(shard);
    scan.set_digest(oddity == 2 ? "b" : "a");
    scan.set_in_ends(oddity == 3 ? "b" : "a");
    if (lost_nodes == 0 && oddity != 1) return;
    // The replicas were scanned at different log indexes.
    v1::Miscount& wrong = *scan.mutable_miscount();
    wrong.set_shard(shard);
    wrong.set_found_nodes(node);
    wrong.set_counted_nodes(node + lost_nodes);
    wrong.set_counted_relationships(oddity == 1 ? 1 : 0);
  }

  std::string Situation() const override {
    return scans_.ShortDebugString() + "\n    meta: " + meta_.state.ShortDebugString();
  }

  MetaModel meta_{rng_, /*plain=*/true};
  v1::Stats scans_;
};

}  // namespace

std::string TryVerdict(Random& rng) { return ClusterTrial::Try<VerdictTrial>(rng); }
std::string TryComparison(Random& rng) { return ClusterTrial::Try<ComparisonTrial>(rng); }
std::string TryRecount(Random& rng) { return ClusterTrial::Try<RecountTrial>(rng); }

}  // namespace graphdb::sim
