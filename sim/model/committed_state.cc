#include "sim/model/committed_state.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {

using Kind = env::KvBatch::Kind;

bool IsVersionKey(absl::string_view key) {
  const storage::Tag tag = storage::TagOfKey(key);
  return tag == storage::Tag::kNode || tag == storage::Tag::kEdge ||
         tag == storage::Tag::kRelationship;
}

bool CommittedState::Apply(ShardId group, LogIndex index, const env::KvBatch& batch) {
  LogIndex& applied = applied_[group];
  if (index <= applied) return false;
  applied = index;
  const std::string state_key = shard::StateKey(group);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == Kind::kPut && op.key == state_key) {
      google::protobuf::MessageLite* state = &meta_;
      if (group != kMetaGroup) state = &states_[group.value()];
      GRAPHDB_CHECK(shard::ParseRecord("state", op.value, state).ok());
    }
    if (group == kMetaGroup) continue;
    std::map<std::string, std::string>& versions = versions_[group.value()];
    if (op.kind == Kind::kDeleteRange) {
      versions.erase(versions.lower_bound(op.key), versions.lower_bound(op.value));
    } else if (op.kind == Kind::kDelete) {
      versions.erase(op.key);
      records_.erase(op.key);
    } else if (IsVersionKey(op.key)) {
      versions[op.key] = op.value;
    } else if (storage::TagOfKey(op.key) == storage::Tag::kShardMeta) {
      records_[op.key] = op.value;
    }
  }
  return true;
}

const std::string* CommittedState::Record(const std::string& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? nullptr : &found->second;
}

Timestamp CommittedState::ReadFloor() const {
  uint64_t floor = 0;
  for (const v1::ShardStateRecord& state : states_) floor = std::max(floor, state.read_floor());
  return Timestamp(floor);
}

void CommittedState::AddContent(ShardId shard, Timestamp at, Content* content) const {
  absl::string_view decided;
  // The versions of a key are stored newest first.
  for (const auto& [key, value] : versions_[shard.value()]) {
    absl::string_view logical;
    Timestamp ts;
    GRAPHDB_CHECK(storage::SplitVersionedKey(key, &logical, &ts));
    if (ts > at || logical == decided) continue;
    decided = logical;
    if (storage::IsTombstone(key, value).value_or(true)) continue;
    content->emplace(logical, absl::string_view(value).substr(1));
  }
}

CommittedState::Content CommittedState::ContentAt(Timestamp at) const {
  Content content;
  for (size_t shard = 0; shard < versions_.size(); ++shard) {
    AddContent(ShardId(static_cast<uint16_t>(shard)), at, &content);
  }
  return content;
}

std::vector<std::string> DifferingKeys(const CommittedState::Content& one,
                                       const CommittedState::Content& other) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : one) {
    const auto found = other.find(key);
    if (found == other.end() || found->second != value) keys.emplace_back(key);
  }
  for (const auto& [key, value] : other) {
    if (!one.contains(key)) keys.emplace_back(key);
  }
  return keys;
}

}  // namespace graphdb::sim
