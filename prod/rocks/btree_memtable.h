// A memtable for RocksDB that keeps its entries in Abseil's B-tree.
//
// Most keys of a graph are written at random places. An insertion into RocksDB's skip list then
// misses the processor's cache at nearly every step, and Debian's build repeats each comparison in
// an assertion. The B-tree holds the first 16 bytes of each key, so a search seldom leaves its
// nodes. RocksDB's hash and vector memtables would sort all entries for each ordered scan.
//
// It requires the bytewise comparator and a single writer. It also depends on how RocksDB allocates
// and frees the iterators of a memtable. Check all three when RocksDB is upgraded. Readers may run
// on any thread.
#pragma once

#include <rocksdb/memtablerep.h>

#include <memory>

namespace graphdb::prod {

std::shared_ptr<rocksdb::MemTableRepFactory> NewBtreeMemtableFactory();

}  // namespace graphdb::prod
