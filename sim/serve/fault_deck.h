// FaultDeck: chooses the commits of an application that meet a fault, and the faults. It deals
// every kind once before it repeats one, so that a short test suite meets them all.
//
// Invariant: two commits in a row never both meet a fault, so a lone client's retry succeeds.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "sim/serve/input.h"

namespace graphdb::sim {

enum class CommitFault : uint8_t {
  kLostAnswer,
  kLostRequest,
  kLeaderCrash,
  kCutover,
  // Only at FaultLevel::kHarsh.
  kLeaderIsolated,
  kPowerLoss,
  kConflict,  // The deck never deals it.
};
const char* CommitFaultName(CommitFault fault);
std::optional<CommitFault> ParseCommitFault(absl::string_view name);
// For a message.
std::string CommitFaultNames();

class FaultDeck {
 public:
  FaultDeck(uint64_t seed, FaultLevel level);

  // Call this for each commit. While the cluster is not `calm`, its own faults stay in the deck.
  std::optional<CommitFault> Deal(bool calm);
  // The fault did not come about, and is dealt next.
  void PutBack(CommitFault fault);

 private:
  void AddMissingKinds();
  int64_t DrawGap();

  const FaultLevel level_;
  Random random_;
  int64_t commits_to_skip_;
  std::vector<CommitFault> cards_;
};

}  // namespace graphdb::sim
