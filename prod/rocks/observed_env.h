// ObservedEnv: a rocksdb::Env that tells a function how each read of a table file has ended. A
// read of bytes that the file has lost since it was opened ends with a Corruption.
//
// Private to this package. Thread-safe if the function is; it runs on the thread that reads.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/io_status.h>

#include <cstddef>
#include <functional>

namespace graphdb::prod {

class ObservedEnv final : public rocksdb::EnvWrapper {
 public:
  // Returns the status that RocksDB is to see. Opening a file counts as a read of no bytes.
  using Observer = std::function<rocksdb::IOStatus(rocksdb::IOStatus status, size_t bytes)>;

  // `base` outlives this object; null stands for the system's.
  ObservedEnv(rocksdb::Env* base, Observer observer);
};

}  // namespace graphdb::prod
