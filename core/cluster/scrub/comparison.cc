#include "core/cluster/scrub/comparison.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/cluster/scrub/findings.h"

namespace graphdb::cluster::scrub {
namespace {

using Digest = v1::ReplicaDigest;

constexpr Duration kFirstPollPause = Duration::Milliseconds(20);
constexpr Duration kPollPauseMax = Duration::Seconds(1);
constexpr int kUnansweredMax = 3;

class Comparison {
 public:
  Comparison(const control::Context& context, ComparisonPlan plan)
      : context_(context), plan_(std::move(plan)) {
    for (const auto& [replica, node] : plan_.replicas) {
      parties_.push_back({node, replica});
      parties_.back().digest.set_state(Digest::WORKING);
    }
  }

  Task<std::optional<v1::ReplicaCheck>> Run() {
    v1::NodeRequest request = NewRequest();
    request.mutable_scrub()->set_capture(plan_.index.value());
    co_await AskParties(request);
    if (Count(Digest::BUSY) > 0) co_return std::nullopt;
    request.mutable_scrub()->set_poll(true);
    // Ends because each digest is finite, and a party that is silent or behind fails.
    for (Duration pause = kFirstPollPause;
         Count(Digest::WORKING) > 0 && Count(Digest::WORKING) + Count(Digest::DONE) > 1;
         pause = std::min(pause * 2, kPollPauseMax)) {
      co_await context_.router.Sleep(pause);
      co_await AskParties(request);
    }
    v1::ReplicaCheck check = Conclude();
    // Those who are to blame hear it first, so that no report says "finished" before they know.
    for (const bool blamed : {true, false}) {
      for (const Party& party : parties_) {
        const std::string name = context_.NodeName(party.node);
        if (party.node == context_.options.self || party.digest.state() == Digest::FAILED ||
            absl::c_linear_search(check.differing(), name) != blamed) {
          continue;
        }
        const bool told = co_await Tell(party.node, check);
        if (!told && blamed) check.add_missing(name);
      }
    }
    co_return check;
  }

 private:
  struct Party {
    NodeId node;
    ReplicaId replica;
    Digest digest = {};
    int unanswered = 0;
  };

  v1::NodeRequest NewRequest() const {
    v1::NodeRequest request;
    request.mutable_scrub()->set_request(plan_.request);
    request.mutable_scrub()->set_group(plan_.group.value());
    request.mutable_scrub()->set_round(plan_.round);
    return request;
  }

  int64_t Count(Digest::State state) const {
    return absl::c_count_if(parties_,
                            [state](const Party& party) { return party.digest.state() == state; });
  }

  // Parties that have finished are asked too, so that they still accept the verdict.
  Task<void> AskParties(v1::NodeRequest request) {
    std::vector<std::pair<Party*, Completion<control::NodeAnswer>>> asked;
    for (Party& party : parties_) {
      if (party.digest.state() == Digest::FAILED) continue;
      Spawn(context_.AskNode(party.node, request, control::kAskNodeFor),
            [answer = asked.emplace_back(&party, Completion<control::NodeAnswer>()).second](
                control::NodeAnswer given) mutable { answer.Resolve(std::move(given)); });
    }
    for (auto& [party, pending] : asked) Take(co_await pending, party);
  }

  void Take(const control::NodeAnswer& answer, Party* party) const {
    if (party->digest.state() != Digest::WORKING) return;
    if (!answer.ok()) {
      const bool gone = party->node != context_.options.self && !context_.router.Hears(party->node);
      if (++party->unanswered == kUnansweredMax || gone) party->digest.set_state(Digest::FAILED);
      return;
    }
    party->unanswered = 0;
    party->digest = answer->replica_digest();
    const bool other_entry =
        party->digest.state() == Digest::DONE && party->digest.term() != plan_.term.value();
    if (other_entry || party->digest.store() != party->replica.value()) party->digest.Clear();
  }

  v1::ReplicaCheck Conclude() const {
    std::vector<Testimony> testimonies;
    bool worth_repeating = false;
    for (const Party& party : parties_) {
      Digest digest = party.digest;
      // Nothing was left to compare it with.
      if (digest.state() == Digest::WORKING) digest.set_state(Digest::DONE);
      testimonies.push_back({context_.NodeName(party.node), digest});
      worth_repeating |= digest.state() == Digest::FAILED &&
                         (party.node == context_.options.self || context_.router.Hears(party.node));
    }
    v1::ReplicaCheck check = Judge(testimonies);
    check.set_group(plan_.group.value());
    if (!worth_repeating || plan_.last_try) check.set_request(plan_.request);
    if (check.equal_size() > 1) GRAPHDB_COVER("scrub.replicas_agree");
    return check;
  }

  Task<bool> Tell(NodeId node, v1::ReplicaCheck check) const {
    v1::NodeRequest request = NewRequest();
    *request.mutable_scrub()->mutable_verdict() = std::move(check);
    for (int attempt = 0; attempt < kUnansweredMax; ++attempt) {
      const control::NodeAnswer answer =
          co_await context_.AskNode(node, request, control::kAskNodeFor);
      if (answer.ok()) co_return true;
    }
    co_return false;
  }

  const control::Context& context_;
  const ComparisonPlan plan_;
  std::vector<Party> parties_;
};

}  // namespace

Task<std::optional<v1::ReplicaCheck>> CompareReplicas(const control::Context& context,
                                                      ComparisonPlan plan) {
  Comparison comparison(context, std::move(plan));
  co_return co_await comparison.Run();
}

}  // namespace graphdb::cluster::scrub
