// ScanTurns: bounds the scans that one command runs on each node at the same time. The command
// does this itself, so the bound also holds for nodes of earlier releases.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <utility>

#include "core/base/ids.h"
#include "core/env/task.h"

namespace graphdb::cluster::admin {

class ScanTurns {
 public:
  explicit ScanTurns(size_t per_node) : per_node_(per_node) {}

  // In order of arrival. A caller has one turn at a time, and must give it back.
  Completion<void> Take(NodeId node) {
    Completion<void> turn;
    nodes_[node].waiting.push_back(turn);
    Admit(node);
    return turn;
  }
  void GiveBack(NodeId node) {
    --nodes_[node].taken;
    Admit(node);
  }

 private:
  struct Queue {
    size_t taken = 0;
    std::deque<Completion<void>> waiting;
    bool admitting = false;
  };

  // A waiter may give its turn back at once. The loop keeps that from nesting.
  void Admit(NodeId node) {
    Queue& queue = nodes_[node];
    if (std::exchange(queue.admitting, true)) return;
    while (queue.taken < per_node_ && !queue.waiting.empty()) {
      Completion<void> next = std::move(queue.waiting.front());
      queue.waiting.pop_front();
      ++queue.taken;
      next.Resolve();
    }
    queue.admitting = false;
  }

  const size_t per_node_;
  std::map<NodeId, Queue> nodes_;
};

}  // namespace graphdb::cluster::admin
