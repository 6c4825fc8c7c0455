#include "sim/oracles/answer_watch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

// Of a second, and of twenty parts one for a clock that is slow.
constexpr Duration kSlack = Duration::Seconds(1);
// A node that is awake ticks sooner. Where nothing happened for longer all of them slept, even
// one that is awake by now.
constexpr Duration kBetweenLooksMax = Duration::Milliseconds(250);

}  // namespace

MaybeViolation AnswerWatch::Look() {
  const Duration now = world_.loop().now();
  const Duration passed = std::min(now - std::exchange(last_look_, now), kBetweenLooksMax);
  std::map<uint64_t, Duration> waited;
  MaybeViolation violation;
  for (const World::WaitingCall& call : world_.TakeDeserted()) {
    violation = Violation{
        "answers",
        absl::StrCat(NodeName(call.gateway),
                     " shut down gracefully with time to spare, but did not answer client",
                     call.client)};
  }
  world_.VisitWaiting([&](const World::WaitingCall& call) {
    const auto before = waited_.find(call.id);
    Duration& time = waited[call.id];
    if (before == waited_.end()) return;
    time = before->second;
    if (world_.Awake(call.gateway)) time = time + passed;
    if (time <= call.timeout + call.timeout / 20 + kSlack) return;
    violation = Mismatch(
        "answers", absl::StrCat(NodeName(call.gateway), " has not answered client", call.client),
        "an answer within " + DurationText(call.timeout), "none after " + DurationText(time),
        {.nodes = {call.gateway}});
  });
  waited_ = std::move(waited);
  return violation;
}

}  // namespace graphdb::sim
