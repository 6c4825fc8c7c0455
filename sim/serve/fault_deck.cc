#include "sim/serve/fault_deck.h"

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {
namespace {

constexpr std::array kFaultNames = {"lost-answer",     "lost-request", "leader-crash", "cutover",
                                    "leader-isolated", "power-loss",   "conflict"};

}  // namespace

const char* CommitFaultName(CommitFault fault) { return kFaultNames[static_cast<size_t>(fault)]; }

std::optional<CommitFault> ParseCommitFault(absl::string_view name) {
  const auto* const found = absl::c_find(kFaultNames, name);
  if (found == kFaultNames.end()) return std::nullopt;
  return static_cast<CommitFault>(found - kFaultNames.begin());
}

std::string CommitFaultNames() { return absl::StrJoin(kFaultNames, ", "); }

FaultDeck::FaultDeck(uint64_t seed, FaultLevel level)
    : level_(level), random_(StreamSeed(seed, "serve.deck", 0)), commits_to_skip_(DrawGap()) {}

std::optional<CommitFault> FaultDeck::Deal(bool calm) {
  if (level_ == FaultLevel::kNone || commits_to_skip_-- > 0) return std::nullopt;
  commits_to_skip_ = DrawGap();
  const auto playable = [calm](CommitFault fault) {
    return calm || fault == CommitFault::kLostAnswer || fault == CommitFault::kLostRequest;
  };
  if (absl::c_none_of(cards_, playable)) AddMissingKinds();
  const auto card = absl::c_find_if(cards_, playable);
  const CommitFault fault = *card;
  cards_.erase(card);
  return fault;
}

void FaultDeck::PutBack(CommitFault fault) {
  std::erase(cards_, fault);
  cards_.insert(cards_.begin(), fault);
}

// They are shuffled behind the cards that are still waiting.
void FaultDeck::AddMissingKinds() {
  const CommitFault last =
      level_ == FaultLevel::kHarsh ? CommitFault::kPowerLoss : CommitFault::kCutover;
  const size_t waiting = cards_.size();
  for (int kind = 0; kind <= static_cast<int>(last); ++kind) {
    if (absl::c_linear_search(cards_, static_cast<CommitFault>(kind))) continue;
    cards_.push_back(static_cast<CommitFault>(kind));
    std::swap(cards_.back(), cards_[waiting + random_.Below(cards_.size() - waiting)]);
  }
}

int64_t FaultDeck::DrawGap() {
  return level_ == FaultLevel::kHarsh ? random_.Between(1, 3) : random_.Between(4, 9);
}

}  // namespace graphdb::sim
