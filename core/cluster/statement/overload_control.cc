#include "core/cluster/statement/overload_control.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/check.h"

namespace graphdb::cluster::statement {
namespace {

// Only a statement whose deadline is so many times nearer displaces a preferred one.
constexpr int64_t kDisplacementFactor = 4;
constexpr int64_t kNeededDecay = 8;  // statements

}  // namespace

int64_t OverloadControl::PartOf(Duration time, const TimeLimit& limit) {
  GRAPHDB_CHECK(limit.timeout > Duration());
  return time.milliseconds() * kWhole / std::max<int64_t>(limit.timeout.milliseconds(), 1);
}

env::Workers::Priorities OverloadControl::Choose(std::vector<Heavy> statements, size_t threads,
                                                 Instant now) {
  // One more job than threads is ready while another one passes through the event loop.
  const size_t jobs_wanted = threads + 1;
  size_t computing = 0;
  bool is_late = false;
  for (const Heavy& one : statements) {
    if (one.jobs == 0) continue;
    ++computing;
    is_late |= PartOf(one.limit.deadline - now, one.limit) < kWhole - kWhole / 4;
  }
  const std::map<env::Workers::Owner, Instant> before = std::exchange(preferred_since_, {});
  if (computing <= jobs_wanted || !is_late) return {};

  // Those that can still end in time come first, by their deadlines. The others follow by the part
  // of their timeout that is left.
  const auto rank = [&](const Heavy& one) {
    const Duration left = one.limit.deadline - now;
    if (before.contains(one.owner)) {
      return std::tuple(0, left.milliseconds() / kDisplacementFactor, one.owner);
    }
    const int64_t part = PartOf(left, one.limit);
    return part >= needed_ ? std::tuple(0, left.milliseconds(), one.owner)
                           : std::tuple(1, -part, one.owner);
  };
  std::ranges::sort(statements, {}, rank);
  env::Workers::Priorities priorities;
  size_t jobs = 0;
  for (const Heavy& one : statements) {
    if (jobs >= jobs_wanted) {
      priorities.deferred.push_back(one.owner);
      continue;
    }
    jobs += one.jobs;
    priorities.preferred.push_back(one.owner);
    const auto earlier = before.find(one.owner);
    preferred_since_.emplace(one.owner, earlier != before.end() ? earlier->second : now);
  }
  GRAPHDB_CHECK_GE(jobs, jobs_wanted);
  std::ranges::sort(priorities.preferred);
  std::ranges::sort(priorities.deferred);
  return priorities;
}

// The estimate follows a rise at once and a fall slowly. A preferred statement that times out has
// used all that it had left, and so raises it.
void OverloadControl::NoteEnd(env::Workers::Owner owner, const TimeLimit& limit, Instant now) {
  const auto preferred = preferred_since_.extract(owner);
  if (preferred.empty()) return;
  const int64_t took = PartOf(now - preferred.mapped(), limit);
  const int64_t needed = std::min(took + took / 2, kWhole - kWhole / 8);
  needed_ = std::max(needed, needed_ - (needed_ - needed) / kNeededDecay);
}

}  // namespace graphdb::cluster::statement
