// HostLoop: the event loop that a gateway runs on.
//
// Immutable.
#pragma once

#include <cstdint>

#include "core/env/env.h"
#include "core/env/loop_ref.h"

namespace graphdb::cluster::statement {

struct HostLoop {
  static HostLoop Of(const env::Env& node, env::LoopId id = env::kNodeLoop) {
    return {id == env::kNodeLoop ? node.OfNodeLoop() : node.loops->EnvOf(id), id, node.loops};
  }

  // The loops of the node, including its own.
  uint32_t count() const { return 1 + (loops != nullptr ? loops->gateway_loops() : 0); }

  template <typename T>
  env::LoopRef<T> ToNodeLoop(T& object) const {
    if (id == env::kNodeLoop) return env::LoopRef<T>(object);
    return env::LoopRef<T>(object, env::kNodeLoop, id, *loops);
  }

  env::LoopEnv env;
  env::LoopId id;
  env::Loops* loops = nullptr;  // null if the node has one loop
};

}  // namespace graphdb::cluster::statement
