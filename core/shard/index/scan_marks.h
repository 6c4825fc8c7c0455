// Where the scans of new constraints and of unique keys stand. The first shard stores the marks, so
// that progress changes neither the schema nor its revision.
//
// Invariant: a mark exists only while the shard's schema has the work that it belongs to, and the
// shard has taken no copied versions since (rule X5).
//
// Pure functions; thread-safe.
#pragma once

#include "proto/records.pb.h"

namespace graphdb::shard {

inline bool IsSameScan(const v1::ScanMark& a, const v1::ScanMark& b) {
  return a.name() == b.name() && a.created() == b.created() && a.generation() == b.generation();
}

// `schema` is the shard's. Returns false, without a change, if it has no such work.
bool PutScanMark(const v1::Schema& schema, const v1::ScanMark& mark, v1::IndexState* state);
void DropEndedScanMarks(const v1::Schema& schema, v1::IndexState* state);

}  // namespace graphdb::shard
