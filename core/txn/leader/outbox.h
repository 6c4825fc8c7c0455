// Outbox: collects the effects of one step of a ShardLeader, and numbers them.
//
// Invariant: no id is repeated, so an answer to an effect of a past leadership matches nothing.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/leader/shard_leader.h"

namespace graphdb::txn {

class Outbox {
 public:
  // Effects go to `effects` until the next call. It is null between steps.
  void CollectIn(std::vector<ShardEffect>* effects) { effects_ = effects; }

  uint64_t NextId() { return ++last_id_; }

  template <typename Effect>
  void Emit(Effect effect) {
    effects_->push_back(std::move(effect));
  }

  void Reply(uint64_t id, v1::ShardStatus status, std::string message = {}) {
    v1::ShardResponse response;
    response.set_status(status);
    response.set_message(std::move(message));
    Emit(shard_effect::Reply{id, std::move(response)});
  }

  void ReplyState(uint64_t id, v1::TxnState state, Timestamp commit_ts) {
    v1::ShardResponse response;
    response.mutable_state()->set_state(state);
    response.mutable_state()->set_commit_ts(commit_ts.value());
    Emit(shard_effect::Reply{id, std::move(response)});
  }

 private:
  std::vector<ShardEffect>* effects_ = nullptr;
  uint64_t last_id_ = 0;
};

}  // namespace graphdb::txn
