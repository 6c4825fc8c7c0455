// What the engine and the bulk load share. Private to this package, and the only header in it
// that includes RocksDB.
//
// Thread-safe.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "prod/rocks/rocks_kv.h"

namespace graphdb::prod {

inline rocksdb::Slice ToSlice(absl::string_view s) { return {s.data(), s.size()}; }
inline absl::string_view ToView(const rocksdb::Slice& s) { return {s.data(), s.size()}; }

absl::Status ToStatus(const rocksdb::Status& status);

// The options of the engine, which also determine the format of its table files.
rocksdb::Options EngineOptions(const RocksKv::Options& options);

}  // namespace graphdb::prod
