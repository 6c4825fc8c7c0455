// Direct conversion between the stored bytes of a record and its canonical line. Nearly all lines
// of a file take this path; snapshot_lines.h defines the format and handles everything else.
//
// Invariants:
//   1. AppendRecordLine writes what AppendLine writes for the decoded element.
//   2. ParseRecordLine accepts only lines that ParseLine accepts, with the same result. It
//      declines all others, and ParseLine then reads them or explains what is wrong.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/snapshot/snapshot_record.h"

namespace graphdb::snapshot {

// Describes a key and a record that follow each other in a buffer.
struct RecordShape {
  Timestamp timestamp;
  size_t key_bytes = 0;
  size_t record_bytes = 0;  // 0 for a tombstone

  SnapshotRecord At(const char* bytes) const {
    return {{bytes, key_bytes}, timestamp, {bytes + key_bytes, record_bytes}, record_bytes == 0};
  }
};

// Appends the line with its LF. Requires a valid key. Fails, with `out` unchanged, if the record is
// damaged or is not a valid element.
absl::Status AppendRecordLine(std::string* out, const SnapshotRecord& record, Epoch epoch);

// `line` has no line ending. Appends the key and the record to `out`, or returns false and leaves
// `out` unchanged.
bool ParseRecordLine(absl::string_view line, std::string* out, RecordShape* shape);

}  // namespace graphdb::snapshot
