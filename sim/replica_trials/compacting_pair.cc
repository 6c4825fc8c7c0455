#include "sim/replica_trials/compacting_pair.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/shard/stored_key_sets.h"
#include "core/storage/keys.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

class LoadIntoBatch final : public env::SortedLoad {
 public:
  explicit LoadIntoBatch(env::KvBatch* batch) : batch_(batch) {}

  absl::Status Add(absl::string_view key, absl::string_view value) override {
    GRAPHDB_CHECK(batch_->empty() || batch_->ops().back().key < key);
    batch_->Put(std::string(key), std::string(value));
    return absl::OkStatus();
  }
  absl::Status EndRun() override { return absl::OkStatus(); }

 private:
  env::KvBatch* const batch_;
};

shard::ApplyResult ApplyAndRecord(LoneShard& replica, const v1::ShardCommand& command,
                                  env::KvBatch* written) {
  replica.SetListener([written](const env::KvBatch& batch) { *written = batch; });
  shard::ApplyResult result = replica.Apply(command);
  replica.SetListener(nullptr);
  return result;
}

std::string KeysOfBatch(const env::KvBatch& batch) {
  std::string keys;
  for (const env::KvBatch::Op& op : batch.ops()) {
    absl::StrAppend(&keys, keys.empty() ? "" : ", ", storage::DescribeKey(op.key));
  }
  return keys;
}

}  // namespace

CompactingPair::CompactingPair(uint32_t cluster_version)
    : compacted_(cluster_version), whole_(cluster_version) {}

shard::ApplyResult CompactingPair::Apply(const v1::ShardCommand& command) {
  env::KvBatch of_whole;
  env::KvBatch of_compacted;
  ApplyAndRecord(whole_, command, &of_whole);
  shard::ApplyResult result = ApplyAndRecord(compacted_, command, &of_compacted);
  const auto is_same = [](const env::KvBatch::Op& a, const env::KvBatch::Op& b) {
    return a.kind == b.kind && a.key == b.key && a.value == b.value;
  };
  if (!difference_ && !std::ranges::equal(of_whole.ops(), of_compacted.ops(), is_same)) {
    difference_ = Mismatch("collection", "the batch of an entry after a compaction",
                           KeysOfBatch(of_whole), KeysOfBatch(of_compacted));
  }
  return result;
}

void CompactingPair::Ingest(MakeWriter make_writer) {
  env::KvBatch load;
  const auto writer = make_writer(compacted_.Snapshot(), std::make_unique<LoadIntoBatch>(&load));
  GRAPHDB_CHECK(writer->Continue([] { return false; }).value());
  whole_.Write(load);
  compacted_.Write(std::move(load));
}

void CompactingPair::Compact() {
  const auto sets = shard::StoredKeySets::Load(compacted(), LoneShard::kId).value();
  const storage::KeyRange keys = KeysOfSlots(storage::Tag::kUniqueKey, 0, kSlotCount - 1);
  env::KvBatch dropped;
  for (const auto it = compacted().Iterate(keys.begin, keys.end); it->Valid(); it->Next()) {
    if (sets.IsDropped(it->key())) dropped.Delete(std::string(it->key()));
  }
  whole_.Write({});  // so that their indexes stay equal
  compacted_.Write(std::move(dropped));
}

}  // namespace graphdb::sim
