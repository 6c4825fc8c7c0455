// Keeps RocksDB from aborting when a compaction leaves no keys and cannot sync its empty output,
// for example on a full disk (ADR 0094). RocksDB then copies the first and the last key of that
// output into CompactionJobStats, and fails an assertion because there are none.
//
// The linker replaces the two functions that return those keys. Their only use is for
// CompactionJobStats::smallest_output_key_prefix and largest_output_key_prefix, which stay empty.
#include <rocksdb/slice.h>

namespace graphdb::prod {

// These stand for methods of rocksdb::CompactionState. BUILD.bazel passes their names to --wrap.
using OutputKey = rocksdb::Slice(const void* state);
OutputKey SmallestOutputKey __asm__("__wrap__ZN7rocksdb15CompactionState15SmallestUserKeyEv");
OutputKey LargestOutputKey __asm__("__wrap__ZN7rocksdb15CompactionState14LargestUserKeyEv");

rocksdb::Slice SmallestOutputKey(const void* /*state*/) { return {}; }
rocksdb::Slice LargestOutputKey(const void* /*state*/) { return {}; }

}  // namespace graphdb::prod
