// The indexes of a shard with a large schema (rule X14). Every log entry reads the shard's state,
// so the state then lists only the indexes that are being built and those that no single label
// owns. The others are in one record for each label or type, which is read when it is needed.
//
// Invariant: the record of a label has all of its indexes. One that the state does not list is
// built.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/node_filter.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// A shard's index state, with the indexes of the labels that have been loaded. Without `by_label`
// it has all indexes from the start, and loading does nothing.
class LoadedIndexes {
 public:
  // `reader` and `state` outlive it.
  LoadedIndexes(const env::KvReader& reader, ShardId shard, const v1::IndexState& state);

  // Its indexes are sorted by number. The reference stays valid.
  const v1::IndexState& state() const { return extended_.has_value() ? *extended_ : stored_; }

  absl::Status LoadLabel(bool relationships, absl::string_view label);
  // `key` is the logical key of a node or an out edge, and `record` is its encoding.
  absl::Status LoadForElement(absl::string_view key, absl::string_view record);
  // `key` and `value` are those of a version of a node or an edge in the engine.
  absl::Status LoadForVersion(absl::string_view key, absl::string_view value);
  absl::Status LoadForFilters(const NodeFilters& filters);
  absl::Status LoadAll();

 private:
  absl::Status Add(absl::string_view record);
  void Sort();

  const env::KvReader& reader_;
  const ShardId shard_;
  const v1::IndexState& stored_;
  std::optional<v1::IndexState> extended_;
  std::set<std::string> loaded_keys_;
};

// Adds all indexes to a state that will not be stored.
absl::Status LoadAllIndexes(const env::KvReader& reader, ShardId shard,
                            v1::ShardStateRecord* state);

// Whether it is a relationship type, and its name.
using LabelName = std::pair<bool, std::string>;

// Rewrites the records of `labels`, whose indexes `state` has in full.
void StoreLabelRecords(ShardId shard, const std::set<LabelName>& labels,
                       const v1::IndexState& state, env::KvBatch* batch);
// Removes from the list what a stored state leaves to the records of labels.
void UnloadIndexes(v1::IndexState* state);

}  // namespace graphdb::shard
