// LeaderVerdicts: the entries of one shard that a leader has found valid and this replica has not
// applied yet (rule T13, ADR 0125). Validation depends only on the log before an entry, so the
// replica can skip it for those. It still validates a sample, which exposes a damaged replica.
//
// Invariants:
//   1. A verdict counts only for the entry with its index and its term.
//   2. The sample is chosen by index, so all followers validate the same entries.
//   3. After a disagreement, the replica validates all further entries of that term.
//   4. It holds at most kRunsMax runs of entries, in the order of their indexes.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/fifo.h"
#include "core/base/ids.h"

namespace graphdb::cluster {

class LeaderVerdicts {
 public:
  static constexpr size_t kRunsMax = 4096;

  enum class Use : uint8_t { kUnknown, kTrust, kCompare };

  // `sample` is as Tuning::verdict_sample.
  explicit LeaderVerdicts(uint32_t sample) : sample_(sample) {}

  void Add(Term term, LogIndex first, uint32_t count);
  // Forgets the verdicts of earlier entries.
  Use Take(Term term, LogIndex index);
  // The replica has refused an entry for which Take returned kCompare.
  void NoteDisagreement(Term term);
  uint64_t disagreements() const { return disagreements_; }

 private:
  struct Run {
    Term term;
    uint64_t first;
    uint64_t end;
  };

  const uint32_t sample_;
  Fifo<Run> runs_;
  Term distrusted_through_;
  uint64_t disagreements_ = 0;
};

}  // namespace graphdb::cluster
