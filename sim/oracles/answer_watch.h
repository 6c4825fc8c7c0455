// AnswerWatch: an oracle over gateways: one that is awake answers each request within the
// time that the request gives it, and one that is shut down in order answers before it goes,
// as far as its own time allows.
//
// What it does not see: requests of operators, which have no time; whether an answer could
// have come sooner.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>

#include "sim/world/world.h"

namespace graphdb::sim {

class AnswerWatch {
 public:
  explicit AnswerWatch(World& world) : world_(world) {}

  // Now and then; the sooner, the more exact.
  MaybeViolation Look();

 private:
  World& world_;
  Duration last_look_;
  std::map<uint64_t, Duration> waited_;  // by call, while its gateway was awake
};

}  // namespace graphdb::sim
