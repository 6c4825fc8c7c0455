#include "core/cluster/admin/spare_holds.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/holds.h"

namespace graphdb::cluster::admin {
namespace {

using control::HoldView;

// Bounds the delay of one delta after an upgrade from a release that kept every hold.
constexpr size_t kReleasesPerDeltaMax = 64;

bool IsOfDelta(const HoldView& hold) { return hold.info.kind() == v1::HOLD_DELTA; }

bool IsIntact(const HoldView& hold) {
  return hold.info.keeps_changes() && hold.info.lost().empty();
}

// For how long before their time the changes after a file may end if `holds[index]` is released.
// Unset if no other hold has those changes.
std::optional<uint64_t> LossMs(const std::vector<HoldView>& holds, size_t index) {
  if (!IsIntact(holds[index])) return 0;
  const v1::HoldInfo& next = holds[index + 1].info;
  for (size_t i = index; i-- > 0;) {
    const v1::HoldInfo& older = holds[i].info;
    if (!IsIntact(holds[i]) || older.timestamp() > holds[index].info.timestamp()) continue;
    const uint64_t until = std::max(next.remaining_ms(), holds[index].info.remaining_ms());
    return 1 + until - std::min(until, older.remaining_ms());
  }
  if (GRAPHDB_MUTANT("rule-C5.covered")) return 0;
  return std::nullopt;
}

// The hold whose release costs least. `deltas` is the number of holds of deltas.
std::optional<size_t> Cheapest(const std::vector<HoldView>& holds, size_t deltas,
                               const std::string& base_id) {
  std::optional<size_t> best;
  uint64_t least = std::numeric_limits<uint64_t>::max();
  for (size_t i = 0; deltas > kLatestDeltaHolds; ++i) {
    if (!IsOfDelta(holds[i])) continue;
    --deltas;
    const std::optional<uint64_t> loss = LossMs(holds, i);
    if (holds[i].info.id() == base_id || !loss.has_value() || *loss >= least) continue;
    best = i;
    least = *loss;
  }
  return best;
}

}  // namespace

std::vector<std::string> ChooseSpareHolds(std::vector<HoldView> holds, const std::string& base_id) {
  // What remains are the holds of complete files.
  std::erase_if(holds, [](const HoldView& hold) {
    return !hold.finished || (!IsOfDelta(hold) && hold.info.kind() != v1::HOLD_SNAPSHOT);
  });
  std::vector<std::string> spare;
  auto deltas = static_cast<size_t>(std::count_if(holds.begin(), holds.end(), IsOfDelta));
  for (; deltas >= kDeltaHoldsMax && spare.size() < kReleasesPerDeltaMax; --deltas) {
    const std::optional<size_t> index = Cheapest(holds, deltas, base_id);
    if (!index.has_value()) break;
    const auto later = holds.begin() + static_cast<std::ptrdiff_t>(*index) + 1;
    GRAPHDB_CHECK_SIM(IsOfDelta(holds[*index]) && holds[*index].info.id() != base_id &&
                      static_cast<size_t>(std::count_if(later, holds.end(), IsOfDelta)) >=
                          kLatestDeltaHolds)
        << "hold " << holds[*index].info.id() << " is not spare";
    spare.push_back(holds[*index].info.id());
    holds.erase(holds.begin() + static_cast<std::ptrdiff_t>(*index));
  }
  return spare;
}

Task<absl::Status> ReleaseSpareHolds(const control::Context& context, std::string base_id) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<HoldView> holds, co_await ListHolds(context));
  const std::vector<std::string> spare = ChooseSpareHolds(std::move(holds), base_id);
  for (const std::string& id : spare) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await ReleaseHold(context, id)).status());
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::admin
