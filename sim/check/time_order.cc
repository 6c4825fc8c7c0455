#include "sim/check/time_order.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

MaybeViolation CheckTimeOrder(std::vector<TimedAnswer> answers) {
  std::vector<TimedAnswer> by_end = answers;
  std::sort(answers.begin(), answers.end(),
            [](const TimedAnswer& a, const TimedAnswer& b) { return a.invoked < b.invoked; });
  std::sort(by_end.begin(), by_end.end(),
            [](const TimedAnswer& a, const TimedAnswer& b) { return a.completed < b.completed; });
  auto ended = by_end.begin();
  TimedAnswer latest;  // of those that ended before
  for (const TimedAnswer& answer : answers) {
    for (; ended != by_end.end() && ended->completed < answer.invoked; ++ended) {
      if (ended->at > latest.at) latest = *ended;
    }
    if (answer.at > latest.at) continue;
    return Violation{
        "time-order",
        absl::StrCat(OpName(answer.client, answer.invoked), " got timestamp ", answer.at.value(),
                     ", but ", OpName(latest.client, latest.completed),
                     " had finished before it started and got timestamp ", latest.at.value()),
        {.expected = absl::StrCat("a timestamp above ", latest.at.value()),
         .observed = absl::StrCat("timestamp ", answer.at.value())}};
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
