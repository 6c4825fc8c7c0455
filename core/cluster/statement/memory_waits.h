// MemoryWaits: the statements of one loop that wait in the node's MemoryQueue.
//
// It belongs to that loop.
#pragma once

#include <cstddef>
#include <map>

#include "core/cluster/statement/memory_queue.h"
#include "core/cluster/statement/statement.h"
#include "core/env/loop_ref.h"

namespace graphdb::cluster::statement {

class MemoryWaits {
 public:
  MemoryWaits(env::Clock& clock, env::LoopRef<MemoryQueue> queue) : clock_(clock), queue_(queue) {}

  // Requires statement.memory().crowded_out(). Returns false if it got no reservation.
  Task<bool> AwaitRoom(Statement& statement);
  // Call it when a statement has ended.
  void OnMemoryFreed();
  // Call it regularly. It ends the waits of the statements that are stopped.
  void Sweep();
  // For a gateway loop: the node has just said that its queue is not empty.
  void NoteOthersWait();

  // Whether a statement of any loop waits, as far as this loop knows.
  bool AnyWaits() const;
  size_t size() const { return waiting_.size(); }

 private:
  env::Clock& clock_;
  const env::LoopRef<MemoryQueue> queue_;
  std::map<MemoryQueue::Place, const Statement*> waiting_;
  std::optional<Instant> others_wait_until_;
};

}  // namespace graphdb::cluster::statement
