// SessionMarks: what a shard remembers of the requests whose results and fences it has dropped
// (rule T7, docs/internals/safe-retry.md). Each session has a mark with its highest such sequence.
// From cluster version 11, the marks that are removed to bound their number leave two floors.
//
// The floors are of the sequence and of the client's time of issue, and a retry below both gets
// "outcome unknown". They come from the requests themselves, as in the at-most-once messages of
// Liskov, Shrira and Wroclawski, so a wrong or missing time cannot repeat a write. Refusing a retry
// by its age would need clocks that agree, and a Bloom filter of the removed marks would fill up.
//
// Invariants, from cluster version 11:
//   1. A dropped result is covered by the mark of its session, or by both floors.
//   2. The floors never decrease.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/env/time.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

using MarksBySession = std::map<uint64_t, v1::DroppedRecord>;

// Makes `mark` cover what `other` covers. A mark without a sequence covers nothing.
void MergeMark(const v1::DroppedRecord& other, v1::DroppedRecord* mark);

// What the shard has forgotten, including what cluster version 10 has removed without a record.
v1::ForgottenSessions ForgottenBy(const v1::ShardStateRecord& state);

// Whether a retry says that it is at least this old. Every release of the CLI numbers the attempts
// of `--request-id` by the time since the first one. Other clients stay far below such numbers.
bool AttemptShowsAge(uint32_t attempt, Duration age);

class SessionMarks {
 public:
  // The arguments outlive it. The caller stores `state`.
  SessionMarks(ShardId shard, const env::KvReader& reader, v1::ShardStateRecord* state,
               env::KvBatch* batch)
      : shard_(shard), reader_(reader), state_(state), batch_(batch) {}

  // Whether the result of this request may have had a mark that is gone.
  bool MayHaveForgotten(const v1::Fence& retry) const;

  void SetLimits(const v1::MarkLimits& limits);
  // Adds the marks of dropped records. From cluster version 10, it also examines a proportionate
  // number of other marks for removal.
  absl::Status Update(const MarksBySession& dropped);

  // These add what the other side of a live migration knows.
  absl::Status Import(const MarksBySession& marks);
  void Import(const v1::ForgottenSessions& forgotten);

 private:
  bool RecordsRemovals() const;
  absl::StatusOr<v1::DroppedRecord> Stored(uint64_t session) const;
  void Store(uint64_t session, v1::DroppedRecord mark);
  absl::Status Examine(const MarksBySession& renewed);
  // Counts an expired mark against its limit, and returns whether it stays.
  bool Keeps(const v1::DroppedRecord& mark);
  void Forget(const v1::DroppedRecord& mark);

  const ShardId shard_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
};

}  // namespace graphdb::shard
