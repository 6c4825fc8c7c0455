// The range scan that comparisons use. It shares no code with ScanAt or the adjacency cache, so a
// fault in the scan that copied a graph cannot hide itself from the check of that copy.
//
// Not synchronised: as its reader.
#pragma once

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::storage {

// Returns what ScanAt returns, although pages may end elsewhere and `newest` is not set.
absl::StatusOr<ScanPage> ScanPlainly(const env::KvReader& reader, const KeyRange& range,
                                     const ScanOptions& options);

}  // namespace graphdb::storage
