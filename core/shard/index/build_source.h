// BuildSource: the versions that the build of an index has yet to read, in the order of their keys.
//
// From cluster version 10 it reads only the versions of the index's labels or types, if the shard
// has built an index of each. Such an index lists every stored version (rule X1), including those
// that only a read of the past sees. Otherwise it reads all versions of nodes or of edges.
//
// Not synchronized; the reader outlives it and must not change meanwhile.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

class BuildSource {
 public:
  // It begins before the version at the cursor of `index`, which outlives it. If it `scans`, it
  // finds the same versions without reading the indexes of the labels, and one call of Next may
  // pass any number of others.
  BuildSource(const env::KvReader& reader, ShardId shard, const v1::ShardStateRecord& state,
              const v1::ShardIndex& index, bool scans = false);

  // Returns false at the end.
  absl::StatusOr<bool> Next();
  // Of the engine; valid until the next call.
  absl::string_view key() const { return versions_->key(); }
  absl::string_view value() const { return versions_->value(); }

 private:
  // The entries of one label or type.
  struct List {
    absl::string_view position() const { return entries->key().substr(prefix_bytes); }

    size_t prefix_bytes = 0;
    std::unique_ptr<env::KvIterator> entries;
  };

  absl::StatusOr<bool> NextListed();
  absl::StatusOr<bool> NextStored();
  absl::StatusOr<bool> NextLabeled();

  const env::KvReader& reader_;
  const v1::ShardIndex* labels_ = nullptr;  // set if it tests each version for these
  std::vector<List> lists_;
  std::string wanted_;                     // with lists: the key that one of them names
  std::vector<storage::KeyRange> ranges_;  // without lists: what is left, last first
  std::unique_ptr<env::KvIterator> versions_;
};

}  // namespace graphdb::shard
