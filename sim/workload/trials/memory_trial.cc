#include <array>
#include <cstdint>
#include <numeric>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/statement/memory_budget.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using cluster::statement::MemoryBudget;
using cluster::statement::Reservation;

constexpr uint64_t kTrialBudget = 64 * Reservation::kStepBytes;

uint64_t InWholeSteps(uint64_t bytes) {
  return (bytes + Reservation::kStepBytes - 1) / Reservation::kStepBytes * Reservation::kStepBytes;
}

struct ModeledRequest {
  Reservation real;
  std::array<uint64_t, 4> parts = {};

  uint64_t held() const { return std::accumulate(parts.begin(), parts.end(), uint64_t{0}); }
};

// Large requests leave an eighth of the budget to small ones.
bool FitsBeside(uint64_t others, uint64_t bytes) {
  const uint64_t size = InWholeSteps(bytes);
  return others + size <= (size <= kTrialBudget / 8 ? kTrialBudget : kTrialBudget / 8 * 7);
}

void HoldDrawnPart(Random& rng, uint64_t others, ModeledRequest& request, TrialReport& report) {
  const size_t part = rng.Below(request.parts.size());
  const uint64_t bytes = rng.Below(kTrialBudget / OneOf<uint64_t>(rng, {1, 4, 16}));
  const uint64_t wanted = request.held() - request.parts[part] + bytes;
  const bool fits = wanted <= request.real.bytes() || FitsBeside(others, wanted);
  const absl::Status status = request.real.Hold(static_cast<Reservation::Part>(part), bytes);
  report.Expect(status.ok() == fits,
                absl::StrCat(wanted, " beside ", others, ": ", status.ToString()));
  if (status.ok()) request.parts[part] = bytes;
  if (status.ok()) return;
  // In between, a margin decides.
  if (!FitsBeside(0, wanted))
    report.Expect(absl::IsResourceExhausted(status), "it is told to retry");
  if (wanted <= kTrialBudget / 4 * 3) report.Expect(absl::IsUnavailable(status), "it is too large");
  if (!request.real.crowded_out() || rng.Below(2) == 0) return;
  report.Expect(!request.real.ReserveAhead(/*takes_the_rest=*/rng.Below(2) == 0),
                "it reserves memory that others hold");
}

// A request that was crowded out gets room for its next execution once the other has ended.
void CheckReserveAhead(Random& rng, TrialReport& report) {
  MemoryBudget budget(kTrialBudget, nullptr);
  Reservation other(budget);
  Reservation waiting(budget);
  constexpr Reservation::Part kPart = Reservation::Part::kOperators;
  const uint64_t needed = kTrialBudget / 4 + rng.Below(kTrialBudget / 4);
  report.Expect(other.Hold(kPart, kTrialBudget / 4 * 3).ok() && !waiting.Hold(kPart, needed).ok(),
                "two large requests fit");
  report.Expect(other.Hold(kPart, kTrialBudget / 8 * 7 - InWholeSteps(needed)).ok() &&
                    waiting.crowded_out() && !waiting.ReserveAhead(/*takes_the_rest=*/false),
                "it runs again without room to grow");
  const bool takes_the_rest = rng.Below(2) == 0;
  if (!takes_the_rest) other.ReleaseAll();
  if (!report.ok()) return;
  report.Expect(waiting.ReserveAhead(takes_the_rest) && !waiting.refused(), "it goes on waiting");
  report.Expect(waiting.Hold(kPart, 1).ok() && waiting.bytes() >= needed, "it loses its room");
  waiting.ReleaseAhead();
  report.ExpectEqual("what it keeps", Reservation::kStepBytes, waiting.bytes());
}

}  // namespace

void TryMemoryBudget(Random& rng, TrialReport& report) {
  report.BeginCase("the memory budget");
  MemoryBudget budget(kTrialBudget, nullptr);
  std::vector<ModeledRequest> requests(3, ModeledRequest{Reservation(budget)});
  for (int step = 0; step < 100 && report.ok(); ++step) {
    ModeledRequest& request = requests[rng.Below(requests.size())];
    const uint64_t others = budget.reserved() - request.real.bytes();
    if (rng.Below(5) == 0) {
      request.real.ReleaseAll();
      request.parts = {};
    } else {
      HoldDrawnPart(rng, others, request, report);
    }
    report.ExpectEqual("all reservations", others + request.real.bytes(), budget.reserved());
    report.Expect(
        request.real.bytes() >= request.held() &&
            request.real.bytes() <= InWholeSteps(request.held()) + Reservation::kStepBytes,
        "a reservation differs from what its request holds");
  }
  CheckReserveAhead(rng, report);
}

}  // namespace graphdb::sim
