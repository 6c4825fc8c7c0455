// ShrinkRun: a failing run made small, its candidates judged in worker processes.
//
// One thread; forks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/run/run.h"
#include "sim/shrink/shrink.h"

namespace graphdb::sim {

// A run that takes longer (wall time) counts as one that doesn't fail. The hang watch
// needs 20 s of processor time, and the machine has other work.
inline constexpr uint32_t kShrinkRunSecondsMax = 120;

struct ShrinkLimits {
  uint32_t seconds = 60;  // 0: until nothing can be cut
  uint32_t jobs = 1;
};

struct Shrunk {
  ShrinkState first;
  ShrinkState smallest;
  std::string oracle;
  std::string message;  // of the smallest run
  double seconds = 0;
  uint64_t runs = 0;
};

// What has to be the same for a failure to be the same: the oracle and, of a
// failed check, which one.
std::string SignatureOf(const std::string& oracle, const std::string& message);

// None where `options` don't fail in time. Each step that succeeds is told on standard
// error where `tell` is set. Once StopAsked, time is up.
std::optional<Shrunk> ShrinkRun(const RunOptions& options, const ShrinkLimits& limits,
                                const ProgramFactory& factory, bool tell);

// The scenario file: its head names oracle, mutant and what it was made of (`found`:
// "seed 7 at COMMIT"), and it runs clean without the mutant. `name` empty: from mutant
// and oracle. `file`: as the replay line in it calls the file; empty: the name with .txt.
std::string ShrunkFile(const Shrunk& shrunk, std::string found, std::string name, std::string file);

}  // namespace graphdb::sim
