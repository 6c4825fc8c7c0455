// SimRandomSource: the random streams of one incarnation of a node. A stream
// depends on (seed, node, incarnation, name, id) alone.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/env/random.h"
#include "sim/env/event_loop.h"

namespace graphdb::sim {

class SimRandomSource final : public env::RandomSource {
 public:
  SimRandomSource(uint64_t seed, Life life)
      : seed_(StreamSeed(seed, "node", (uint64_t{life.actor.value()} << 32) | life.incarnation)) {}

  Random Stream(absl::string_view name, uint64_t id) override {
    return Random(StreamSeed(seed_, name, id));
  }
  std::string Secret(size_t bytes) override {
    Random rng = Stream("secret", secrets_++);
    std::string secret(bytes, '\0');
    for (char& byte : secret) byte = static_cast<char>(rng.Next());
    return secret;
  }

 private:
  uint64_t secrets_ = 0;
  const uint64_t seed_;
};

}  // namespace graphdb::sim
