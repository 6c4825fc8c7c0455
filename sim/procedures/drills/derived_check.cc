#include "sim/procedures/drills/derived_check.h"

#include <map>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

struct DerivedRows {
  std::set<shard::RestoredRow> entries;
  std::map<Slot, shard::CountMap> counts;
  bool has_garbage = false;
};

DerivedRows RowsOfVersions(const env::KvReader& engine, const v1::IndexState& indexes) {
  DerivedRows rows;
  for (const storage::Tag tag : {storage::Tag::kNode, storage::Tag::kEdge}) {
    const storage::KeyRange range = shard::AllKeysOf(tag);
    std::string last;
    for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      absl::string_view key;
      Timestamp ts;
      GRAPHDB_CHECK(storage::SplitVersionedKey(it->key(), &key, &ts));
      const bool live = std::exchange(last, std::string(key)) != key &&
                        !storage::IsTombstone(it->key(), it->value()).value();
      rows.has_garbage = rows.has_garbage || !live;
      if (!storage::IsElementKey(key)) continue;
      const Slot slot = storage::SlotOfKey(key);
      const auto add = [&](absl::string_view entry, absl::string_view value) {
        shard::RestoredRow row;
        shard::MakeRowOfEntry(slot, entry, value, &row);
        rows.entries.insert(std::move(row));
      };
      GRAPHDB_CHECK_OK(shard::EntryDeriver(ShardId(0))
                           .ForEachEntry(indexes.indexes(), it->key(), it->value(), add));
      if (!live) continue;
      GRAPHDB_CHECK_OK(
          shard::CountElement(indexes, key, it->value().substr(1), 1, &rows.counts[slot]));
    }
  }
  return rows;
}

DerivedRows StoredRows(const env::KvReader& engine) {
  DerivedRows rows;
  const storage::KeyRange range = shard::RestoredRows();
  for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
    const auto row = shard::ParseRestoredRow(it->key(), it->value());
    if (row.ok() && row->tag == storage::Tag::kCount) {
      shard::AddRowToCounts(*row, &rows.counts[row->slot]);
    } else {
      rows.entries.emplace(it->key(), it->value());
    }
  }
  for (auto& [slot, counts] : rows.counts) {
    std::erase_if(counts, [](const auto& count) { return count.second == 0; });
  }
  std::erase_if(rows.counts, [](const auto& of_slot) { return of_slot.second.empty(); });
  return rows;
}

// A value that two nodes share is in `due` twice, and so differs from any stored keys.
bool HasRightKeys(const env::KvReader& engine, const v1::KeySet& set) {
  std::multimap<std::string, std::string> due;
  const auto add_due = [&](const storage::VersionView& one) {
    if (one.tombstone) return;
    const graph::Node node = graph::DecodeNode(shard::IdAt(one.key), one.value).value();
    const std::optional<std::string> exact =
        graph::ExactKeyOf(node.properties, {set.properties().begin(), set.properties().end()});
    if (!node.HasLabel(set.label()) || !exact) return;
    due.emplace(shard::UniqueKeyOf(*exact, set.generation()), shard::EncodeHolder(node.id));
  };
  ForEachNewest(engine, shard::AllKeysOf(storage::Tag::kNode), kMaxTimestamp, add_due);
  std::multimap<std::string, std::string> stored;
  const auto add_stored = [&](const storage::VersionView& one) {
    if (one.tombstone || shard::GenerationOfKey(one.key) != set.generation()) return;
    stored.emplace(one.key, one.value);
  };
  ForEachNewest(engine, shard::AllKeysOf(storage::Tag::kUniqueKey), kMaxTimestamp, add_stored);
  return stored == due;
}

}  // namespace

std::string WrongDerivedData(const env::KvReader& engine, const storage::RestoreMarker& marker,
                             const shard::RestoredData& data, bool had_duplicates) {
  const shard::RestoredData plan = shard::PlanRestoredData(marker);
  if (shard::EncodeRecord(data.indexes) != shard::EncodeRecord(plan.indexes)) {
    return "is that of other indexes";
  }
  const DerivedRows due = RowsOfVersions(engine, plan.indexes);
  const DerivedRows stored = StoredRows(engine);
  if (stored.entries != due.entries) return "has the wrong index entries";
  if (stored.counts != due.counts) return "has the wrong counts";
  if (due.has_garbage && !data.has_garbage) return "does not say that there is garbage";
  if (!had_duplicates && data.schema.key_sets_size() != plan.schema.key_sets_size()) {
    return "lacks the unique keys of a constraint that holds";
  }
  for (const v1::KeySet& set : data.schema.key_sets()) {
    if (set.complete_from() <= marker.to_seq.value()) return "vouches for unique keys in the past";
    if (!HasRightKeys(engine, set)) return "has the wrong unique keys";
  }
  return "";
}

}  // namespace graphdb::sim
