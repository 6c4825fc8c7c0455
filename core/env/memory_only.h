// MemoryOnly: a scope in which the event loop reads the engine without waiting for the disk
// (rule L11). A caller whose reads were refused discards its result, and repeats them on a worker.
//
//   MemoryOnly memory(engine);
//   absl::StatusOr<Answer> answer = Read(engine);
//   if (memory.End()) return ReadOnWorker();
//
// Invariant: the scope contains only reads, and no other scope.
//
// Deterministic thread only.
#pragma once

#include <utility>

#include "core/env/kv_engine.h"

namespace graphdb::env {

class MemoryOnly {
 public:
  explicit MemoryOnly(const KvEngine& engine, bool enabled = true)
      : engine_(enabled ? &engine : nullptr) {
    if (enabled) engine.AvoidDisk(true);
  }
  ~MemoryOnly() { (void)End(); }
  MemoryOnly(const MemoryOnly&) = delete;
  MemoryOnly& operator=(const MemoryOnly&) = delete;

  // Returns whether a read was refused. The status of the work does not tell, because some
  // readers leave errors to the engine's guard.
  [[nodiscard]] bool End() {
    const KvEngine* const engine = std::exchange(engine_, nullptr);
    return engine != nullptr && engine->AvoidDisk(false);
  }

 private:
  const KvEngine* engine_;  // null once the scope has ended
};

}  // namespace graphdb::env
