// KeySender: sends the sorted keys of a set to the shards (core/shard/key_load.h).
//
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await sender.Begin());
//   ... for each shard in turn, with its keys above sender.LastOf(shard):
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await sender.Add(shard, keys, is_last));
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await sender.Finish());
//
// Errors: kAborted if a shard takes no keys now, or has taken some from another sender meanwhile;
// any other code is transient. After an error the sender is useless.
//
// One call runs at a time. The sender may be destroyed between calls. Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::schema {

class KeySender {
 public:
  // The keys are those of the nodes at `ts`.
  KeySender(const control::Context& context, uint64_t generation, Timestamp ts)
      : context_(context), generation_(generation), ts_(ts) {}

  Task<absl::Status> Begin();
  // The position of the last key that the shard has, or is being sent.
  const std::string& LastOf(ShardId shard) const { return loads_[shard.value()].last(); }
  // Returns while the keys are on their way, so the next call may report their error.
  Task<absl::Status> Add(ShardId shard, std::string keys, bool is_last);
  // Waits until the shards have ingested all keys.
  Task<absl::Status> Finish();

 private:
  Task<absl::Status> Ask();  // fills `loads_`
  Task<absl::Status> AwaitSent();

  const control::Context& context_;
  const uint64_t generation_;
  const Timestamp ts_;
  std::vector<v1::KeyLoad> loads_;  // by shard; only `last` and `ended` are kept up to date
  size_t run_bytes_ = 0;            // sent since the last run ended
  std::optional<Completion<absl::Status>> in_flight_;
};

}  // namespace graphdb::cluster::schema
