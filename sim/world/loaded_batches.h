// LoadedBatches: joins the sorted load of a log entry with the entry's own batch (rule L8), so that
// the oracles see one batch for each entry.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"

namespace graphdb::sim {

class LoadedBatches {
 public:
  // `loading_key` is the key of the group's loading record. Returns null for the batch that puts
  // that record and for the load after it. The result lasts until the next call.
  const env::KvBatch* OnWrite(NodeId node, ShardId group, const env::KvBatch& batch,
                              const std::string& loading_key) {
    if (batch.ops().size() == 1 && batch.ops()[0].kind == env::KvBatch::Kind::kPut &&
        batch.ops()[0].key == loading_key) {
      loads_[{node, group}].reset();
      return nullptr;
    }
    const auto load = loads_.find({node, group});
    if (load == loads_.end()) return &batch;
    if (!load->second.has_value()) {
      load->second = batch;
      return nullptr;
    }
    joined_ = *std::move(load->second);
    loads_.erase(load);
    for (const env::KvBatch::Op& op : batch.ops()) {
      if (op.kind == env::KvBatch::Kind::kPut) joined_.Put(op.key, op.value);
      if (op.kind == env::KvBatch::Kind::kDelete) joined_.Delete(op.key);
      if (op.kind == env::KvBatch::Kind::kDeleteRange) joined_.DeleteRange(op.key, op.value);
    }
    return &joined_;
  }
  // A load that a crash has cut off is made again.
  void OnStart(NodeId node) {
    std::erase_if(loads_, [node](const auto& load) { return load.first.first == node; });
  }

 private:
  std::map<std::pair<NodeId, ShardId>, std::optional<env::KvBatch>> loads_;
  env::KvBatch joined_;
};

}  // namespace graphdb::sim
