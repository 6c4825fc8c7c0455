// ReferenceCheck and VerifySnapshot: check in one pass that a snapshot holds together.
//
//   ReferenceCheck check(&scratch, &sink);  // in front of another sink, or of none
//   SnapshotReader reader(&check);
//   ... reader.Feed(bytes) ... reader.Finish();
//
// In addition to what SnapshotReader checks, every relationship's start and end must be nodes of
// the file, and no relationship id may occur twice. A delta passes through unchecked, because it
// refers to elements of its base and may hold several versions of one element.
//
// Invariants:
//   1. Memory is bounded by `id_words_max`. Ids that do not fit go to the scratch file, divided by
//      a hash into parts, and each part is checked by itself when the file ends.
//   2. A fault may therefore be reported only by SnapshotReader::Finish, after the next sink has
//      received the record. The next sink's OnEnd is called only if there was no fault.
//
// Errors: kDataLoss "line N: relationship ..."; those of the scratch file and of the next sink.
// Not synchronised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/scratch_file.h"
#include "core/snapshot/snapshot_reader.h"

namespace graphdb::snapshot {

// A word holds up to 64 neighbouring ids. Nodes and relationships have this many words each; a
// table of them takes 34 MiB.
inline constexpr size_t kVerifyIdWordsMax = 1'750'000;

class ReferenceCheck final : public SnapshotSink {
 public:
  // `scratch` and `next` outlive this object; `next` may be null. `id_words_max` is at least 1.
  explicit ReferenceCheck(env::ScratchFile* scratch, SnapshotSink* next = nullptr,
                          size_t id_words_max = kVerifyIdWordsMax);
  ~ReferenceCheck() override;

  absl::Status OnHeader(const SnapshotHeader& header) override;
  absl::Status OnRecord(const SnapshotRecord& record) override;
  absl::Status OnEnd(const SnapshotSummary& summary) override;

 private:
  class Ids;

  SnapshotSink* const next_;
  std::unique_ptr<Ids> ids_;  // null for a delta
  uint64_t last_start_ = 0;
};

// Returns up to `bytes_max` bytes from `offset`, and none at the end of the file.
using ReadPiece = std::function<absl::StatusOr<std::string>(uint64_t offset, uint64_t bytes_max)>;

// Reads a file once, in order. Without a scratch file, the ids that do not fit stay in memory.
absl::StatusOr<SnapshotSummary> VerifySnapshot(const ReadPiece& read,
                                               size_t id_words_max = kVerifyIdWordsMax,
                                               env::ScratchFile* scratch = nullptr);

}  // namespace graphdb::snapshot
