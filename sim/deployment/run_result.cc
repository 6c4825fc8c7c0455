#include "sim/deployment/run_result.h"

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

PresentRun* g_present = nullptr;  // LINT-OK(mutable-global): for the text of a failed check alone

}  // namespace

uint64_t RunResult::fault_count() const {
  uint64_t count = 0;
  for (const auto& [kind, times] : faults) {
    if (kind != "heal" && kind != "restart") count += times;
  }
  return count;
}

void RunResult::AddClients(const SessionCounters& more) {
  using C = SessionCounters;
  for (const auto counter : {&C::requests, &C::acknowledged, &C::failed, &C::unknown, &C::conflicts,
                             &C::attempts, &C::retried, &C::multi_shard}) {
    clients.*counter += more.*counter;
  }
  operations.push_back(more.requests);
}

void SetPresentRun(PresentRun* run) { g_present = run; }

std::optional<uint64_t> EventUnderWay() {
  return g_present == nullptr ? std::nullopt : g_present->event_under_way();
}

RunResult PresentResult() { return g_present == nullptr ? RunResult() : g_present->SoFar(); }

std::string DescribePresentRun() {
  if (g_present == nullptr) return "outside a run";
  EventLoop& loop = g_present->loop();
  return absl::StrCat("seed ", g_present->seed(), ", ", ActorName(loop.running()), " at ",
                      FormatTime(loop.now()), ", event ", loop.events_dispatched());
}

}  // namespace graphdb::sim
