#include "sim/trial/retry_check.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "sim/trial/remedies.h"
#include "sim/trial/second_effect.h"
#include "sim/trial/surviving_state.h"

namespace graphdb::sim::trial {
namespace {

// A transient error without a fault comes from the timing of the run.
bool IsAttempt(const Observed& one) {
  return one.sent->end != ClientTransaction::End::kTransient || one.sent->fault.has_value();
}

// The transactions of a run that begin like a given one.
struct Siblings {
  Siblings(const ObservedRun& run, const Observed& like) {
    std::map<std::vector<std::string>, int64_t> by_arguments;
    for (const Observed& one : run) {
      if (one.opening != like.opening || !IsAttempt(one)) continue;
      ++attempts;
      twins = std::max(twins, ++by_arguments[one.arguments]);
      AddEffects(one.changes, &effects);
    }
    if (by_arguments.contains(like.arguments)) twins = by_arguments[like.arguments];
  }

  int64_t attempts = 0;
  // With its parameters or, if those vary between runs, the most with equal ones.
  int64_t twins = 0;
  Tally effects;
};

class ReactionJudge {
 public:
  ReactionJudge(const ObservedRun& run, const Observed& hit, const Circumstances& given,
                StoredHistory& history)
      : run_(run),
        hit_(hit),
        later_(absl::MakeConstSpan(run).subspan(hit.sent->first_later)),
        given_(given),
        history_(history) {}

  Reaction Run() {
    const Observed* const retry = RetryOf(hit_);
    const Observed* const unusual = retry == nullptr ? FindUnusualWrite() : nullptr;
    reaction_.attempts = hit_.Describe("the transaction");
    if (retry != nullptr) reaction_.attempts += retry->Describe("its retry");
    if (retry == nullptr) reaction_.attempts += "  no retry began with the same statement\n";
    if (unusual != nullptr)
      reaction_.attempts += unusual->Describe("a write that only this run made");
    const bool is_unknown = hit_.sent->fault == CommitFault::kLostAnswer ||
                            hit_.sent->fault == CommitFault::kLostRequest;
    reaction_.was_retried = retry != nullptr;
    reaction_.left_unknown = is_unknown && retry == nullptr && unusual == nullptr;
    if (hit_.sent->fault == CommitFault::kLostAnswer) Compare(hit_, retry);
    if (reference_ == nullptr) return reaction_;
    CompareEarlierWrites();
    if (retry != nullptr && reaction_.findings.empty()) {
      const std::optional<Finding> state = FindSurvivingState(run_, hit_, *retry, given_, history_);
      if (state.has_value()) reaction_.findings.push_back(*state);
    }
    if (retry == nullptr && given_.completed && !hit_.committed() && hit_.sent->writes()) {
      reaction_.findings.push_back({false, "dropped-write",
                                    "a write failed and was not retried, but the command succeeded",
                                    reaction_.attempts, RetryRemedy(*hit_.sent)});
    }
    return reaction_;
  }

 private:
  // Concurrent clients may send others of the kind first, so it takes the most similar one.
  const Observed* RetryOf(const Observed& first) const {
    const Observed* best = nullptr;
    size_t most = 0;
    for (const Observed& one : later_) {
      if (one.opening != first.opening || !IsAttempt(one)) continue;
      std::vector<std::string> shared;
      absl::c_set_intersection(first.arguments, one.arguments, std::back_inserter(shared));
      if (best != nullptr && shared.size() <= most) continue;
      best = &one;
      most = shared.size();
      if (one.arguments == first.arguments) break;
    }
    if (best == nullptr) return nullptr;
    if (reference_ == nullptr) return best->arguments == first.arguments ? best : nullptr;
    const Siblings now(run_, first);
    const Siblings usual(*reference_, first);
    return now.attempts > usual.attempts || now.twins > usual.twins ? best : nullptr;
  }

  const Observed* FindUnusualWrite() const {
    if (reference_ == nullptr) return nullptr;
    std::set<std::string> known;
    for (const Observed& one : *reference_) known.insert(one.opening);
    const auto* const found = absl::c_find_if(later_, [&](const Observed& one) {
      return !one.changes.empty() && !known.contains(one.opening);
    });
    return found == later_.end() ? nullptr : found;
  }

  // The code that is repeated may contain further transactions.
  void CompareEarlierWrites() {
    constexpr size_t kOpeningsMax = 8;
    std::set<std::string> seen;
    if (hit_.sent->fault == CommitFault::kLostAnswer) seen.insert(hit_.opening);
    for (size_t i = hit_.sent->first_later; i-- > 0 && seen.size() < kOpeningsMax;) {
      const Observed& one = run_[i];
      if (!one.changes.empty() && seen.insert(one.opening).second) Compare(one, RetryOf(one));
    }
  }

  void Compare(const Observed& first, const Observed* retry) {
    if (retry == nullptr || first.changes.empty() || retry->changes.empty()) return;
    const bool was_lost = first.sent->fault == CommitFault::kLostAnswer;
    const bool is_twin = first.arguments == retry->arguments;
    Effects effects = SecondEffects(first, *retry, given_.ignored_properties, history_);
    bool is_sure = false;
    if (reference_ != nullptr) {
      Siblings now(run_, first);
      Siblings usual(*reference_, first);
      // A command that has failed may have left out later transactions.
      const bool is_extra = !given_.completed && is_twin && now.twins > usual.twins;
      std::erase_if(effects, [&](const auto& one) {
        return !is_extra && now.effects[one.first] <= usual.effects[one.first];
      });
      is_sure = was_lost || is_twin || usual.attempts == 1;
    }
    if (effects.empty()) return;
    is_sure &=
        absl::c_any_of(effects, [](const auto& one) { return one.second == Evidence::kStrong; });
    reaction_.findings.push_back(
        {is_sure, "applied-twice",
         (is_sure ? "a retry took effect twice: it " : "a retry may have taken effect twice: it ") +
             EffectsText(effects),
         first.Describe("the transaction") +
             (&first == &hit_ ? "" : hit_.Describe("the one that met the fault")) +
             retry->Describe("its retry"),
         (was_lost ? KeyRemedy : OneTransactionRemedy)(*first.sent, PropertiesOf(effects))});
  }

  const ObservedRun& run_;
  const Observed& hit_;
  const absl::Span<const Observed> later_;
  const Circumstances& given_;
  const ObservedRun* const reference_ = given_.reference;
  StoredHistory& history_;
  Reaction reaction_;
};

}  // namespace

Reaction JudgeReaction(const ObservedRun& run, const Observed& hit, const Circumstances& given,
                       StoredHistory& history) {
  return ReactionJudge(run, hit, given, history).Run();
}

}  // namespace graphdb::sim::trial
