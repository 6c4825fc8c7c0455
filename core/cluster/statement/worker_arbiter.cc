#include "core/cluster/statement/worker_arbiter.h"

#include <algorithm>

namespace graphdb::cluster::statement {

env::Workers::Priorities WorkerArbiter::Update(env::LoopId loop, Report report) {
  const Instant now = clock_.Monotonic();
  for (const auto& [owner, limit] : report.ended) overload_.NoteEnd(owner, limit, now);
  reports_[loop] = std::move(report);
  std::vector<OverloadControl::Heavy> heavy;
  for (const auto& [id, one] : reports_)
    heavy.insert(heavy.end(), one.heavy.begin(), one.heavy.end());
  env::Workers::Priorities chosen = overload_.Choose(std::move(heavy), workers_->threads(), now);
  const bool was_overloaded = std::exchange(is_overloaded_, !chosen.preferred.empty());
  if (!was_overloaded && !is_overloaded_) return chosen;
  env::Workers::Priorities of_jobs = chosen;
  std::erase_if(of_jobs.deferred, [this](env::Workers::Owner owner) {
    return std::ranges::any_of(reports_, [owner](const auto& one) {
      return std::ranges::binary_search(one.second.at_gate, owner);
    });
  });
  workers_->SetPriorities(std::move(of_jobs));
  return chosen;
}

}  // namespace graphdb::cluster::statement
