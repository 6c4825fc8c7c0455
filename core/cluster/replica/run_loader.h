// RunLoader: turns the staged pieces of a run into a sorted load, in steps (rule L8).
//
// The first pass checks the versions, sums them up and sorts their index entries. The second writes
// versions and entries in key order.
//
// Invariants:
//   1. The summary depends only on the entry and on the shard's state, so all replicas agree.
//   2. The summary covers only the versions that the shard lacks.
//
// Created and destroyed on the deterministic thread. Step may run on a worker.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/counts.h"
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
  // The note is a RunSummary. Requires done().
  PreparedLoad Take();

 private:
  enum class Phase : uint8_t { kCheck, kEdges, kEntries, kRest, kDone };

  absl::Status CheckPiece();
  absl::Status CheckVersion(const storage::VersionView& version);
  absl::StatusOr<bool> IsStored(const storage::VersionView& version);
  absl::Status AddToSummary(const storage::VersionView& version);
  absl::Status EndCheck();
  absl::Status WritePiece();
  absl::Status WriteEntries();
  absl::Status Write(absl::string_view key, absl::string_view value);
  bool IsOutdated(const storage::VersionView& version) const;

  const ShardId shard_;
  const v1::ShardStateRecord state_;
  const v1::IngestRun run_;
  storage::SlotSet slots_;
  const std::unique_ptr<env::KvReader> snapshot_;
  const std::unique_ptr<env::Sorter> entries_;
  std::unique_ptr<env::SortedLoad> load_;

  Phase phase_ = Phase::kCheck;
  uint32_t piece_ = 0;
  uint32_t crc_ = 0;
  std::string last_key_;                     // logical
  std::unique_ptr<env::KvIterator> stored_;  // within a step, over the tag of `last_key_`
  bool indexes_edges_ = false;
  shard::CountMap counts_;
  v1::RunSummary summary_;
  storage::Tag written_tag_ = storage::Tag::kEdge;
};

}  // namespace graphdb::cluster
