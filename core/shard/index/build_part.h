// PartWriter: derives the entries of the open part of an index from a snapshot, sorts them, and
// adds them to a load (ADR 0102).
//
// Invariant: every snapshot in which the part is open leads to the same index. No version is
// removed while it is open, and one that is added gets its entries at once (rule X1).
//
// Not synchronized. Continue may run on a worker.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/env/sorter.h"
#include "core/shard/index/build_source.h"
#include "core/shard/index/entries.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

class PartWriter {
 public:
  struct Tools {
    std::unique_ptr<env::KvReader> snapshot;
    std::unique_ptr<env::Sorter> sorter;
    std::unique_ptr<env::SortedLoad> load;
  };

  // `state` is that of the snapshot, and has an open part. Without `end`, the part ends at a size,
  // and so at the same key on all replicas whose snapshots are of one log index.
  PartWriter(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end,
             Tools tools);

  // Works until `should_pause` returns true. Returns whether the load is complete.
  absl::StatusOr<bool> Continue(absl::FunctionRef<bool()> should_pause);

  // These require a complete load.
  const std::string& end() const { return end_; }  // as in v1::IndexPart
  std::unique_ptr<env::SortedLoad> TakeLoad();     // null if the part has no entries

 private:
  bool EndsAt(absl::string_view key) const;
  // Each returns false when it has nothing more to do.
  absl::StatusOr<bool> DeriveNext();
  absl::StatusOr<bool> LoadNext();

  const ShardId shard_;
  const v1::ShardStateRecord state_;
  const bool end_given_;
  std::string end_;
  Tools tools_;
  Indexes only_;
  std::optional<BuildSource> source_;  // of the snapshot, so it is destroyed first
  bool sorted_ = false;
  size_t versions_ = 0;
  size_t bytes_ = 0;
  size_t entries_ = 0;
};

}  // namespace graphdb::shard
