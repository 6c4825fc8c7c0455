#include "sim/oracles/collect_watch.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"
#include "core/shard/shard_state_machine.h"
#include "core/shard/unique_keys.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/garbage_check.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim {
namespace {

using KvOp = env::KvBatch::Op;

constexpr storage::Tag kVersioned[] = {storage::Tag::kEdge, storage::Tag::kNode,
                                       storage::Tag::kRelationship, storage::Tag::kUniqueKey};

bool TakesAVersion(const KvOp& op) {
  if (op.kind != env::KvBatch::Kind::kDelete || op.key.size() < storage::kKeyHeadBytes) {
    return false;
  }
  const char tag = op.key[storage::kKeyHeadBytes - 1];
  return std::any_of(std::begin(kVersioned), std::end(kVersioned),
                     [tag](storage::Tag one) { return tag == static_cast<char>(one); });
}

// No read sees the versions of an unfinished import, so an abort may remove them.
bool IsHiddenByImport(const shard::ShardStateView& state, const std::string& key) {
  absl::string_view logical;
  Timestamp ts;
  return state.import.copying() && storage::SplitVersionedKey(key, &logical, &ts) &&
         ts.value() > state.import.visible_through();
}

// `readonly disable --arbiter-lost` removes the versions of a follower above the timestamp through
// which it is complete, before any client can read them.
bool IsUndoneCopy(const env::KvReader& engine, ShardId shard, const std::string& key) {
  const auto state =
      shard::GetRecord<v1::ShardStateRecord>(engine, "shard state", shard::StateKey(shard));
  if (!state.ok() || !state->has_value()) return false;
  const v1::LiveShard& live = (*state)->live();
  absl::string_view logical;
  Timestamp ts;
  return live.role().abandoned() && live.role().mode() == v1::LIVE_FOLLOWER &&
         storage::SplitVersionedKey(key, &logical, &ts) && ts.value() > live.through();
}

// A shard answers for such a key with a blank, whatever it has stored.
bool IsOfVoidKeySet(const shard::ShardStateView& state, const std::string& key) {
  const absl::StatusOr<storage::LogicalKey> logical =
      storage::ParseLogicalKey(absl::string_view(key).substr(0, key.size() - sizeof(Timestamp)));
  return logical.ok() && logical->tag == storage::Tag::kUniqueKey && state.indexes.has_value() &&
         !shard::VouchesFor(*state.indexes, logical->generation);
}

// It has to stay even in a void set, because it makes the shard refuse a late copy of its prepare.
bool IsRecentBlank(const shard::ShardStateView& state, const std::string& key,
                   const std::optional<std::string>& value) {
  absl::string_view logical;
  Timestamp ts;
  return shard::FeaturesOf(state).garbage_queue && value == storage::VersionValue("") &&
         storage::SplitVersionedKey(key, &logical, &ts) && ts > state.read_floor;
}

// Whether the batch leaves a version older than that of `key`.
bool LeavesOlder(const env::KvReader& before, const env::KvBatch& batch, const std::string& key,
                 const std::string& logical) {
  const std::string last = storage::VersionedKey(logical, Timestamp());
  for (auto it = before.Iterate(key + '\0', last + '\0'); it->Valid(); it->Next()) {
    const bool goes = std::any_of(batch.ops().begin(), batch.ops().end(), [&it](const KvOp& op) {
      return TakesAVersion(op) && op.key == it->key();
    });
    if (!goes) return true;
  }
  return false;
}

// What a read at or above the floor loses with the version; empty: nothing.
std::string Loss(const env::KvReader& before, const env::KvBatch& batch, const std::string& key,
                 Timestamp floor) {
  absl::string_view logical;
  Timestamp ts;
  if (!storage::SplitVersionedKey(key, &logical, &ts)) return "the key is not a version";
  if (ts > floor) return "the version is newer than the floor";
  const auto seen = storage::ReadAt(before, logical, floor);
  if (!seen.ok() || !seen->has_value()) return "the version did not exist";
  if ((*seen)->ts > ts) return "";
  if (!(*seen)->tombstone) return "a read at the floor needs that version";
  return LeavesOlder(before, batch, key, std::string(logical))
             ? "that uncovers an older version of a deleted element"
             : "";
}

// The key of a version that may go at a floor below `due`, and that floor.
std::optional<std::pair<std::string, Timestamp>> GoesBefore(const env::KvReader& engine,
                                                            const storage::KeyRange& range,
                                                            Timestamp due) {
  std::string key;
  Timestamp newer;  // the version of `key` before this one
  for (auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
    absl::string_view logical;
    Timestamp ts;
    if (!storage::SplitVersionedKey(it->key(), &logical, &ts)) continue;
    const absl::StatusOr<bool> tombstone = storage::IsTombstone(it->key(), it->value());
    const bool hidden = logical == key;
    const bool goes = hidden || (tombstone.ok() && *tombstone);
    const Timestamp floor = hidden ? newer : ts;
    if (goes && floor < due) return std::pair(std::string(it->key()), floor);
    key.assign(logical.data(), logical.size());
    newer = ts;
  }
  return std::nullopt;
}

// A retry record is removed through its entry in the table of ages. Returns the key of a record
// that has no such entry, or nothing.
std::string RecordWithoutAge(const env::KvReader& engine, ShardId shard) {
  const auto first_without = [&](const storage::KeyRange& ages, auto key_of) {
    std::set<std::string> aged;
    for (auto it = engine.Iterate(ages.begin, ages.end); it->Valid(); it->Next()) {
      const absl::StatusOr<shard::RequestAge> age = shard::ParseAgeKey(it->key());
      if (age.ok()) aged.insert(key_of(shard, age->session, age->sequence));
    }
    const std::string end = key_of(shard, UINT64_MAX, UINT64_MAX);
    for (auto it = engine.Iterate(key_of(shard, 0, 0), end); it->Valid(); it->Next()) {
      if (aged.count(std::string(it->key())) == 0) return std::string(it->key());
    }
    return std::string();
  };
  const std::string result = first_without(shard::DedupeAgeRange(shard), shard::DedupeKey);
  return result.empty() ? first_without(shard::FenceAgeRange(shard), shard::FenceKey) : result;
}

}  // namespace

void CollectWatch::OnWrite(NodeId node, ShardId group, const env::KvReader& before,
                           const env::KvBatch& batch) {
  std::optional<shard::ShardStateView> state;
  for (const KvOp& op : batch.ops()) {
    if (!TakesAVersion(op)) continue;
    if (!state) state = shard::LoadShardState(group, before).value_or(shard::ShardStateView());
    if (IsHiddenByImport(*state, op.key)) continue;
    if (state->live_mode == v1::LIVE_FOLLOWER && IsUndoneCopy(before, group, op.key)) continue;
    const absl::StatusOr<std::optional<std::string>> value = before.Get(op.key);
    const bool there = value.ok() && value->has_value();
    // The replicas are held against each other elsewhere: the first one is judged.
    if (!versions_.emplace(op.key, there ? **value : "").second || violation_) continue;
    if (IsOfVoidKeySet(*state, op.key) && !(there && IsRecentBlank(*state, op.key, *value)))
      continue;
    const std::string loss = Loss(before, batch, op.key, state->read_floor);
    if (loss.empty()) continue;
    violation_ = Violation{
        "collection",
        absl::StrCat(NodeName(node), " removed ", storage::DescribeKey(op.key), " from ",
                     GroupName(group), " at read floor ", state->read_floor.value(), ", but ",
                     loss),
        WithValues(storage::DescribeKey(op.key) + " is kept",
                   absl::StrCat("removed at read floor ", state->read_floor.value()),
                   {.nodes = {node}, .groups = {group}, .elements = ElementsOfKey(op.key)})};
  }
}

MaybeViolation CheckCollectDue(const env::KvReader& engine, uint32_t shards) {
  for (uint32_t s = 0; s < shards; ++s) {
    const ShardId shard(static_cast<uint16_t>(s));
    if (const std::string record = RecordWithoutAge(engine, shard); !record.empty()) {
      return Violation{
          "collection",
          absl::StrCat(GroupName(shard), " never removes the retry record ",
                       storage::DescribeKey(record)),
          WithValues("an entry in the table of ages", "no entry", {.groups = {shard}})};
    }
    const auto state = shard::LoadShardState(shard, engine);
    if (state.ok() && shard::FeaturesOf(*state).garbage_queue) {
      if (MaybeViolation violation = CheckGarbageGoes(engine, shard)) return violation;
      continue;
    }
    // A pass that is under way finds the rest itself.
    if (!state.ok() || !state->collect_after.empty()) continue;
    const bool none = state->collect_due == Timestamp();
    const Timestamp due = none ? kMaxTimestamp : state->collect_due;
    for (const storage::Tag tag : kVersioned) {
      for (const storage::SlotRange& span : state->slots.ranges()) {
        const auto left = GoesBefore(engine, storage::LogicalRange(tag, span), due);
        if (!left) continue;
        return Violation{
            "collection",
            absl::StrCat(
                GroupName(shard), " never collects ", storage::DescribeKey(left->first), ": ",
                none
                    ? "no collection is scheduled"
                    : absl::StrCat("the next collection is scheduled for timestamp ", due.value())),
            WithValues("a collection at " + TimestampText(left->second) + " or earlier",
                       none ? "none" : TimestampText(due),
                       {.groups = {shard}, .elements = ElementsOfKey(left->first)})};
      }
    }
  }
  return std::nullopt;
}

uint64_t CountVersions(const env::KvReader& engine) {
  uint64_t count = 0;
  for (const storage::Tag tag : kVersioned) {
    const storage::KeyRange all =
        storage::LogicalRange(tag, storage::SlotSet::All().ranges().front());
    for (auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) ++count;
  }
  return count;
}

}  // namespace graphdb::sim
