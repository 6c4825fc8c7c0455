#include "core/cluster/record_cache.h"

#include "absl/strings/match.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"

namespace graphdb::cluster {
namespace {

bool IsCached(absl::string_view key) {
  constexpr size_t kShardHeadBytes = storage::kKeyHeadBytes + 2;
  if (key.size() < kShardHeadBytes) return false;
  switch (storage::TagOfKey(key)) {
    case storage::Tag::kShardMeta:
      return key.substr(kShardHeadBytes) == "state" ||
             absl::StartsWith(key.substr(kShardHeadBytes), "dropped/");
    case storage::Tag::kFilterIntent:
      return key.size() == kShardHeadBytes;
    case storage::Tag::kCount:
      return true;
    default:
      return false;
  }
}

}  // namespace

absl::StatusOr<std::optional<std::string>> RecordCache::Get(absl::string_view key) const {
  if (!IsCached(key)) return engine_.Get(key);
  if (const std::optional<std::string>* const known = records_.Find(key)) return *known;
  absl::StatusOr<std::optional<std::string>> value = engine_.Get(key);
  if (records_.size() == kRecordsMax) records_.Clear();
  if (value.ok()) records_.Insert(std::string(key), *value);
  return value;
}

absl::Status RecordCache::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      if (!GRAPHDB_MUTANT("storage.records-survive-range")) records_.Clear();
    } else if (auto* const known = IsCached(op.key) ? records_.Find(op.key) : nullptr) {
      *known = op.kind == env::KvBatch::Kind::kPut ? std::optional(op.value) : std::nullopt;
    }
  }
  absl::Status status = engine_.Write(shard, index, std::move(batch));
  if (!status.ok()) records_.Clear();
  return status;
}

}  // namespace graphdb::cluster
