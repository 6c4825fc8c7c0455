#include "sim/serve/fault_deck.h"

#include <array>
#include <utility>

#include "absl/algorithm/container.h"

namespace graphdb::sim {

const char* CommitFaultName(CommitFault fault) {
  constexpr std::array kNames = {"lost-answer", "lost-request",    "leader-crash",
                                 "cutover",     "leader-isolated", "power-loss"};
  return kNames[static_cast<size_t>(fault)];
}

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
