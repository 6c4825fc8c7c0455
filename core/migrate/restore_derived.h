// Derivation: stages the index entries, counts and unique keys of a restore in a bulk load of their
// own, in the form of core/shard/restored_data.h (rule M8).
//
//   Derivation derivation(engine, shard::PlanRestoredData(marker), load);
//   while (!derivation.done()) GRAPHDB_RETURN_IF_ERROR(derivation.Step(4096));
//   load.Ingest(...);  // then store derivation.result()
//
// It reads each version once, and holds only the counts of one slot in memory. For a delta it also
// reads the versions that the delta supersedes.
//
// Deriving them later would make every replica scan the whole graph just as applications arrive.
//
// The readers outlive it and do not change meanwhile. Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/env/bulk_load.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/restored_data.h"
#include "core/storage/packed_versions.h"
#include "core/storage/restore_marker.h"

namespace graphdb::migrate {

class Derivation {
 public:
  // For a graph with one version of each element, which are given to Add before the first Step.
  // They should come slot by slot.
  Derivation(const storage::RestoreMarker& marker, env::BulkLoad& load);
  // For all of `graph`, which `marker` describes. It must have no derived data.
  Derivation(const env::KvReader& graph, const storage::RestoreMarker& marker, env::BulkLoad& load);
  // For the versions of `delta`, which take `base` and its derived data `before` to `marker`.
  Derivation(const env::KvReader& delta, const env::KvReader& base, shard::RestoredData before,
             const storage::RestoreMarker& marker, env::BulkLoad& load);

  // Of a node or an out edge.
  absl::Status Add(const storage::VersionView& version);
  // Reads about `entries_max` more entries.
  absl::Status Step(size_t entries_max);
  // The load is then sealed.
  bool done() const { return sealed_ != nullptr && unchecked_keys_.empty(); }

  // It lacks the key set of a constraint that the data violates.
  const shard::RestoredData& result() const { return result_; }
  // By how much the numbers of all nodes and all relationships have risen.
  int64_t nodes() const { return nodes_; }
  int64_t relationships() const { return relationships_; }

 private:
  absl::Status DeriveStep(size_t entries_max);
  absl::Status EnterSlotOf(absl::string_view key);
  absl::Status AddEntries(absl::string_view engine_key, absl::string_view value);
  // `record` is that of the element's newest version, and is unset for a tombstone.
  absl::Status AddElement(absl::string_view key, std::optional<absl::string_view> record,
                          shard::VersionReader* base);
  absl::Status EndSlot();
  absl::Status CheckKeysStep(size_t entries_max);

  const env::KvReader* const versions_ = nullptr;
  const env::KvReader* const base_ = nullptr;
  const Timestamp base_through_;
  env::BulkLoad& load_;
  shard::RestoredData result_;

  std::vector<storage::KeyRange> unread_;  // the last one is next
  Slot slot_;
  storage::EngineVersion version_;
  shard::EntryDeriver deriver_{ShardId(0)};
  shard::RestoredRow row_;
  shard::ElementCounter counts_;  // of `slot_`
  uint64_t count_rows_ = 0;
  int64_t nodes_ = 0;
  int64_t relationships_ = 0;

  const env::KvReader* sealed_ = nullptr;
  std::vector<storage::KeyRange> unchecked_keys_;
  // By generation: the rise in nodes with a value, less the rise in keys. It ends above 0 if two
  // nodes share a value, because the load keeps only one of their keys.
  std::map<uint64_t, int64_t> nodes_without_key_;
};

}  // namespace graphdb::migrate
