// RunLoader: turns the staged pieces of a run into a sorted load, in steps (rule L8).
//
// The first pass checks the versions, sums them up, sorts their index entries, and writes those
// versions that no entry precedes. Then come the entries, and a second pass for the other versions.
//
// Invariants:
//   1. The summary depends only on the entry and on the shard's state, so all replicas agree.
//   2. The summary covers only the versions that the shard lacks.
//
// Created and destroyed on the deterministic thread. Step may run on a worker.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/live_digest.h"
#include "core/storage/packed_versions.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::cluster {

class RunLoader {
 public:
  // Requires shard::IsToBeIngested(state, run), for the state that `engine` has now.
  RunLoader(env::KvEngine& engine, ShardId shard, v1::ShardStateRecord state, v1::IngestRun run);

  bool done() const { return phase_ == Phase::kDone; }
  // Works on one piece, or on about as many index entries. A run that breaks the rules is no error.
  absl::Status Step();
  // Called between steps, on the deterministic thread. RocksDB later rewrites every file that it
  // ingests while a snapshot exists, and the shards of a node load at the same time.
  void DropSnapshotIfUnneeded();
  // The note is a RunSummary. Requires done().
  PreparedLoad Take();

 private:
  enum class Phase : uint8_t { kBegin, kCheck, kEntries, kRest, kDone };

  absl::Status Begin();
  absl::Status LookBeyondFirstKey();
  absl::Status CheckPiece();
  absl::Status CheckVersion(const storage::VersionView& version);
  absl::StatusOr<bool> IsStored(const storage::VersionView& version);
  absl::Status AddToSummary(const storage::VersionView& version);
  absl::Status EndCheck();
  absl::Status WritePiece();
  absl::Status WriteEntries();
  absl::Status WriteUnlessDeferred(const storage::VersionView& version);
  absl::Status WriteVersion(const storage::VersionView& version);
  absl::Status Write(absl::string_view key, absl::string_view value);
  bool IsOutdated(const storage::VersionView& version) const;

  const ShardId shard_;
  const v1::ShardStateRecord state_;
  const v1::IngestRun run_;
  storage::SlotSet slots_;
  std::unique_ptr<env::KvReader> snapshot_;
  const std::unique_ptr<env::Sorter> entries_;
  std::unique_ptr<env::SortedLoad> load_;

  Phase phase_ = Phase::kBegin;
  std::vector<std::string> pieces_;  // compressed
  uint32_t piece_ = 0;
  bool is_beyond_stored_ = false;  // the shard has no version from the first key of the run on
  std::string last_key_;           // logical
  std::unique_ptr<env::KvIterator> stored_;  // within a step, over the tag of `last_key_`
  bool indexes_edges_ = false;
  storage::EngineVersion version_;
  shard::EntryDeriver deriver_{shard_};
  shard::ElementCounter counts_;
  v1::RunSummary summary_;
  v1::ShardDigest digest_;
  shard::LiveDigest digester_;  // reads nothing
  bool has_entries_ = false;
  std::optional<uint32_t> deferred_piece_;  // where the second pass begins
  storage::Tag written_tag_ = storage::Tag::kEdge;
};

}  // namespace graphdb::cluster
