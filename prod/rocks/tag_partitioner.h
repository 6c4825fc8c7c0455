// Makes compactions end a table file where the tag of the keys changes, or a large index ends.
//
// The tags of a shard's own records lie between those of its data. A file with both would be
// rewritten whenever such a record changes, and would keep ingested files out of its level. So
// would a file that spans the place of a new index.
//
// Thread-safe.
#pragma once

#include <rocksdb/sst_partitioner.h>

#include <memory>

namespace graphdb::prod {

std::shared_ptr<rocksdb::SstPartitionerFactory> NewTagPartitionerFactory();

}  // namespace graphdb::prod
