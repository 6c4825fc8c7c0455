#include "core/shard/imported_keys.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/elements.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

// Named limit "import.key_page_bytes": of the nodes that one page of key changes reads.
constexpr Threshold kKeyPageBytesMax{"imported-key-page-bytes", size_t{1} << 20};

storage::KeyRange ImportedNodeKeys(ShardId shard) {
  return storage::PrefixRange(storage::ShardKey(storage::Tag::kShardMeta, shard, "imported/"));
}

bool IsSealedFor(const v1::ShardStateRecord& state, uint64_t token) {
  return FeaturesOf(state).delta_counts && state.import().copying() &&
         state.import().token() == token && state.import().step() == v1::IMPORT_SEAL;
}

// Unset if the node has no constrained value.
absl::StatusOr<std::optional<Hash128>> HashInSet(const v1::KeySet& set, absl::string_view key,
                                                 std::optional<absl::string_view> record) {
  if (!record.has_value()) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(const bool applies, ElementHasLabel(key, *record, set.label()));
  if (!applies) return std::nullopt;
  return HashOfValues(*record, set.properties());
}

absl::StatusOr<std::optional<std::string>> LiveValueAt(const env::KvReader& reader,
                                                       absl::string_view key, Timestamp ts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<storage::Versioned> version,
                           storage::ReadAt(reader, key, ts));
  if (!version.has_value() || version->tombstone) return std::nullopt;
  return std::move(version->value);
}

}  // namespace

absl::Status ForEachKeyChange(const KeySets& sets, const NodeChange& node,
                              absl::FunctionRef<void(std::string key, bool taken)> visit) {
  for (const v1::KeySet& set : sets) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto before, HashInSet(set, node.key, node.before));
    GRAPHDB_ASSIGN_OR_RETURN(const auto after, HashInSet(set, node.key, node.after));
    if (before == after) continue;
    if (before.has_value() && !GRAPHDB_MUTANT("rule-X12.releases-keys")) {
      visit(storage::UniqueKey(*before, set.generation()), /*taken=*/false);
    }
    if (after.has_value()) visit(storage::UniqueKey(*after, set.generation()), /*taken=*/true);
  }
  return absl::OkStatus();
}

bool ExtendsCopy(const v1::ShardStateRecord& state, const env::KvBatch& batch) {
  const auto clears = [](const env::KvBatch::Op& op) {
    return op.kind == env::KvBatch::Kind::kDeleteRange &&
           storage::TagOfKey(op.key) == storage::Tag::kNode;
  };
  return FeaturesOf(state).delta_counts && state.import().copying() &&
         !GRAPHDB_MUTANT("rule-X12.keeps-derived") && absl::c_none_of(batch.ops(), clears);
}

void ListImportedNodes(ShardId shard, env::KvBatch* batch) {
  const std::string prefix = ImportedNodeKeys(shard).begin;
  for (size_t i = 0, count = batch->ops().size(); i < count; ++i) {
    const env::KvBatch::Op& op = batch->ops()[i];
    if (op.kind != env::KvBatch::Kind::kPut || storage::TagOfKey(op.key) != storage::Tag::kNode) {
      continue;
    }
    batch->Put(absl::StrCat(prefix, PositionOfKey(op.key).substr(0, kNodePositionBytes)),
               std::string(1, kRecordFormat));
  }
}

absl::Status ForgetImportedNodes(const env::KvReader& reader, ShardId shard, env::KvBatch* batch) {
  const storage::KeyRange listed = ImportedNodeKeys(shard);
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(listed.begin, listed.end);
  if (it->Valid()) batch->DeleteRange(listed.begin, listed.end);
  return it->status();
}

absl::Status ListKeyChanges(const env::KvReader& reader, ShardId shard,
                            const v1::ListKeyChanges& page, v1::ShardControlReply* reply) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state,
                           GetRecord<v1::ShardStateRecord>(reader, "shard state", StateKey(shard)));
  reply->set_refused(!state.has_value() || !IsSealedFor(*state, page.token()));
  if (!state.has_value() || reply->refused()) return absl::OkStatus();
  const Timestamp through(state->import().visible_through());
  const storage::KeyRange listed = ImportedNodeKeys(shard);
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(listed.begin + page.from(), listed.end);
  const uint32_t entries_max = std::max(page.entries_max(), 1u);
  size_t bytes = 0;
  for (uint32_t nodes = 0; it->Valid(); it->Next(), ++nodes) {
    const absl::string_view position = it->key().substr(listed.begin.size());
    if (position.size() != kNodePositionBytes) {
      return absl::DataLossError("the list of imported nodes is malformed");
    }
    if (std::max(nodes, static_cast<uint32_t>(reply->key_changes_size())) >= entries_max ||
        bytes >= kKeyPageBytesMax()) {
      reply->set_key_changes_next(std::string(position));
      break;
    }
    const std::string key = KeyAt(/*relationships=*/false, position);
    GRAPHDB_ASSIGN_OR_RETURN(const auto before, LiveValueAt(reader, key, through));
    GRAPHDB_ASSIGN_OR_RETURN(const auto after, LiveValueAt(reader, key, kMaxTimestamp));
    bytes += (before.has_value() ? before->size() : 0) + (after.has_value() ? after->size() : 0);
    GRAPHDB_RETURN_IF_ERROR(
        ForEachKeyChange(page.sets(), {key, before, after}, [&](std::string unique, bool taken) {
          if (taken != page.taken()) return;
          v1::KeyChange* const change = reply->add_key_changes();
          change->set_key(std::move(unique));
          change->set_node(IdAt(position).value());
        }));
  }
  return it->status();
}

absl::StatusOr<std::optional<KeyWrites>> PlanKeyWrites(const env::KvReader& reader,
                                                       const v1::ShardStateRecord& state,
                                                       const v1::ImportKeys& request) {
  if (!IsSealedFor(state, request.token())) return std::nullopt;
  KeyWrites writes;
  std::map<absl::string_view, std::string> taken;  // by this request, with their holders
  for (const v1::KeyChange& change : request.changes()) {
    if (!CheckKey(change.key()).ok() || !storage::IsUniqueKey(change.key())) return std::nullopt;
    const uint64_t set = GenerationOfKey(change.key());
    if (!absl::c_linear_search(state.indexes().key_generations(), set)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<std::string> holder,
                             LiveValueAt(reader, change.key(), kMaxTimestamp));
    if (const auto earlier = taken.find(change.key()); earlier != taken.end()) {
      holder = earlier->second;
    }
    const std::string node = EncodeHolder(ElementId(change.node()));
    if (!request.taken()) {
      if (holder == node) writes.changes.push_back(&change);
    } else if (!holder.has_value()) {
      writes.changes.push_back(&change);
      taken.emplace(change.key(), node);
    } else if (holder != node && !absl::c_linear_search(writes.duplicate_sets, set)) {
      writes.duplicate_sets.push_back(set);
    }
  }
  return writes;
}

}  // namespace graphdb::shard
