// ChangeRecorder: turns the writes of one log entry into records of the shard's change log, and
// charges them to the budgets of the holds (rules C1, B7 and B8).
//
// A deleted value is copied into the record from the shard's own versions, also on the follower of
// a live migration. If the feed read it later, every overwritten version would have to be kept for
// history.changes_retention, which slows down reads.
//
// Invariants:
//   1. A record has the writes of one transaction.
//   2. While the feed has an intact hold, a logged tombstone has the value that it replaces.
//
// Lives for one log entry. Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/packed_versions.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

class ChangeRecorder {
 public:
  ChangeRecorder(ShardId shard, const env::KvReader& reader, v1::ShardStateRecord* state,
                 env::KvBatch* batch)
      : shard_(shard), reader_(reader), state_(state), batch_(batch) {}

  // A version that a client's transaction writes.
  absl::Status AddWrite(const storage::VersionView& version);
  // A version that a follower stores, after all earlier ones of its key. It is logged only for the
  // feed. The bytes that it refers to must outlive the recorder.
  absl::Status AddCopy(const storage::VersionView& version);
  // What was decided about a client's request.
  void AddRetry(v1::RetryRecord retry);
  void Charge(uint64_t bytes) { bytes_ += bytes; }

  // Returns whether the caller has to store the state.
  absl::StatusOr<bool> Finish();

 private:
  // Whether the feed has a hold whose budget this entry has not exceeded yet.
  absl::StatusOr<bool> ServesFeed();
  // Whether a follower keeps old versions for a backup, so that its budget has to limit them.
  absl::StatusOr<bool> ChargesCopies();
  absl::StatusOr<std::string> ValueBefore(const storage::VersionView& tombstone) const;
  absl::Status Log(const storage::VersionView& version);
  void EndRecord();

  const ShardId shard_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
  v1::ChangeRecord record_;
  uint64_t bytes_ = 0;  // that `record_` adds to the budgets
  bool charged_ = false;
  std::optional<uint64_t> feed_limit_;  // as in HoldTable::FeedBytesLimit
  std::optional<bool> charges_copies_;
  // The newest copy of each key in this entry, which `reader_` does not see.
  std::map<absl::string_view, storage::VersionView> copies_;
};

}  // namespace graphdb::shard
