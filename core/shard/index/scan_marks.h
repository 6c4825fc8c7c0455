// Where the scans of new constraints and of unique keys stand. The first shard stores the marks, so
// that progress changes neither the schema nor its revision.
//
// Invariants (rule X5):
//   1. A mark exists only while the shard's schema has the work that it belongs to.
//   2. Copied versions may land behind a cursor, so a scan counts only while the CopyStamp stays
//      the same. A stored cursor begins with the stamp, because a mark may be applied late.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

inline bool IsSameScan(const v1::ScanMark& a, const v1::ScanMark& b) {
  return a.name() == b.name() && a.created() == b.created() && a.generation() == b.generation();
}

// `schema` is the shard's. Returns false, without a change, if it has no such work.
bool PutScanMark(const v1::Schema& schema, const v1::ScanMark& mark, v1::IndexState* state);
void DropEndedScanMarks(const v1::Schema& schema, v1::IndexState* state);

// 8 bytes that change with each step of an import and each switch of a migration, on any shard.
std::string CopyStamp(absl::Span<const v1::ShardControlReply> shards);
v1::ScanMark Stamped(v1::ScanMark mark, absl::string_view stamp);
// The mark of the same scan as `scan`, without its stamp. Unset if it has another stamp.
std::optional<v1::ScanMark> FindScanMark(const v1::ShardControlReply& first_shard,
                                         const v1::ScanMark& scan, absl::string_view stamp);

}  // namespace graphdb::shard
