#include "sim/oracles/garbage_check.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/records.h"
#include "core/shard/shard_state_machine.h"
#include "core/shard/unique_keys.h"
#include "core/storage/dead_spans.h"
#include "core/storage/keys.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/former_keys.h"
#include "sim/oracles/key_elements.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kDrainStepItems = 16;

// Engine keys. The live versions leave out unique keys, whose set may have been retired.
struct SortedVersions {
  std::set<std::string> live;
  std::vector<std::string> garbage;
};

SortedVersions SortOutVersions(const env::KvReader& engine, const storage::SlotSet& slots,
                               const FormerKeys& former) {
  using storage::Tag;
  SortedVersions sorted;
  std::string last;
  for (const Tag tag : {Tag::kEdge, Tag::kNode, Tag::kRelationship, Tag::kUniqueKey}) {
    for (const storage::SlotRange& span : slots.ranges()) {
      const storage::KeyRange range = storage::LogicalRange(tag, span);
      for (auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
        absl::string_view logical;
        Timestamp ts;
        if (!storage::SplitVersionedKey(it->key(), &logical, &ts) || former.Includes(it->key()))
          continue;
        if (logical == last || storage::IsTombstone(it->key(), it->value()).value_or(false)) {
          sorted.garbage.emplace_back(it->key());
        } else if (tag != Tag::kUniqueKey) {
          sorted.live.emplace(it->key());
        }
        last = std::string(logical);
      }
    }
  }
  return sorted;
}

// Collection waits for the build of a set of unique keys, which the shard may not know yet.
absl::Status CompleteKeySets(ShardId shard, storage::MemoryKv* copy) {
  const auto stored =
      copy->mutable_map().find(storage::ShardKey(storage::Tag::kShardMeta, shard, "schema"));
  if (stored == copy->mutable_map().end()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(auto schema, shard::DecodeRecord<v1::Schema>("schema", stored->second));
  const storage::KeyRange keys = shard::AllKeysOf(storage::Tag::kUniqueKey);
  for (auto it = copy->Iterate(keys.begin, keys.end); it->Valid(); it->Next()) {
    const uint64_t generation = shard::GenerationOfKey(storage::WithoutTimestamp(it->key()));
    if (generation >= shard::KeyGeneration(schema.revision() + 1, 0)) {
      schema.add_key_sets()->set_generation(generation);
    }
  }
  for (v1::KeySet& set : *schema.mutable_key_sets()) {
    if (set.complete_from() == 0) set.set_complete_from(kMaxTimestamp.value() - 1);
  }
  stored->second = shard::EncodeRecord(schema);
  return absl::OkStatus();
}

// Proposes steps for as long as a leader would, once nothing holds the floor back.
absl::Status DrainGarbage(ShardId shard, storage::MemoryKv* copy) {
  std::string& stored = copy->mutable_map()[shard::StateKey(shard)];
  GRAPHDB_ASSIGN_OR_RETURN(auto record, shard::DecodeRecord<v1::ShardStateRecord>("state", stored));
  record.set_read_floor(kMaxTimestamp.value());
  record.clear_import();
  stored = shard::EncodeRecord(record);
  GRAPHDB_RETURN_IF_ERROR(CompleteKeySets(shard, copy));
  const shard::ShardStateMachine machine(shard, {}, shard::kTestClusterVersion);
  const size_t steps_max = 2 * copy->map().size() + 2;
  for (size_t step = 1; step <= steps_max; ++step) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::LoadShardState(shard, *copy));
    if (state.collect_due == Timestamp() && !state.walking) return absl::OkStatus();
    v1::ShardCommand command;
    command.set_version(shard::kShardCommandVersion);
    command.set_epoch(record.epoch());
    command.mutable_collect()->set_after_key(state.collect_after);
    command.mutable_collect()->set_entries_max(kDrainStepItems);
    env::KvBatch batch;
    const LogIndex index(step);
    GRAPHDB_RETURN_IF_ERROR(
        machine.Apply(Term(1), index, command.SerializeAsString(), *copy, &batch).status());
    GRAPHDB_RETURN_IF_ERROR(copy->Write(shard, index, std::move(batch)));
  }
  return absl::InternalError("it does not end");
}

Violation GarbageViolation(ShardId shard, absl::string_view verb, const std::string& key,
                           bool is_needed) {
  return Violation{"collection",
                   absl::StrCat(GroupName(shard), " ", verb, " ", storage::DescribeKey(key)),
                   WithValues(is_needed ? "kept" : "removed", is_needed ? "removed" : "kept",
                              {.groups = {shard}, .elements = ElementsOfKey(key)})};
}

}  // namespace

MaybeViolation CheckGarbageGoes(const env::KvReader& engine, ShardId shard) {
  const absl::StatusOr<shard::ShardStateView> state = shard::LoadShardState(shard, engine);
  if (!state.ok()) return std::nullopt;
  const FormerKeys former(engine);
  const SortedVersions before = SortOutVersions(engine, state->slots, former);
  if (before.garbage.empty()) return std::nullopt;
  storage::MemoryKv copy;
  for (const storage::KeyRange& range : storage::OwnedRanges(shard, state->slots)) {
    for (auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      copy.mutable_map().emplace(it->key(), it->value());
    }
  }
  if (const absl::Status drained = DrainGarbage(shard, &copy); !drained.ok()) {
    return Violation{"collection",
                     absl::StrCat("the collection of ", GroupName(shard), " would fail"),
                     WithValues("an end", std::string(drained.message()), {.groups = {shard}})};
  }
  const SortedVersions after = SortOutVersions(copy, state->slots, former);
  if (!after.garbage.empty()) {
    return GarbageViolation(shard, "never collects", after.garbage.front(), /*is_needed=*/false);
  }
  for (const std::string& key : before.live) {
    if (!after.live.contains(key)) return GarbageViolation(shard, "would remove", key, true);
  }
  for (const std::string& key : after.live) {
    if (!before.live.contains(key)) return GarbageViolation(shard, "would uncover", key, false);
  }
  const storage::KeyRange queue = shard::GarbageRange(shard);
  if (const auto it = copy.Iterate(queue.begin, queue.end); it->Valid()) {
    return Violation{
        "collection", absl::StrCat(GroupName(shard), " never removes a record of its queue"),
        WithValues("an empty queue", storage::DescribeKey(it->key()), {.groups = {shard}})};
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
