// PartWriter: derives the entries of the open part of an index from a snapshot, sorts them, and
// adds them to a load (ADR 0130).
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
#include "core/shard/index/load_writer.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

class PartWriter final : public LoadWriter {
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

  absl::StatusOr<bool> Continue(absl::FunctionRef<bool()> should_pause) override;
  std::string position() const override { return position_; }
  std::string end() const override { return end_; }
  std::unique_ptr<env::SortedLoad> TakeLoad() override;

 private:
  struct Size {
    size_t versions = 0;
    size_t bytes = 0;  // of the versions
    size_t entries = 0;
  };

  static Size LargestPart(const v1::ShardStateRecord& state);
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
  EntryDeriver deriver_;
  std::optional<BuildSource> source_;  // of the snapshot, so it is destroyed first
  const Size most_;
  Size size_;
  std::string position_;
  bool sorted_ = false;
};

}  // namespace graphdb::shard
