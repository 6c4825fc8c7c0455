// The engine's diagnostic log, the file LOG in its folder.
//
// RocksDB's own logger aborts the process in an assertion when it writes again after a failed
// write, which happens on a full disk. This one drops the lines that it cannot write.
//
// Thread-safe.
#pragma once

#include <memory>
#include <string>

namespace rocksdb {
class Logger;
}  // namespace rocksdb

namespace graphdb::prod {

// Appends to LOG. At 10 MiB the file is renamed to LOG.old, replacing the previous one.
std::shared_ptr<rocksdb::Logger> OpenInfoLog(const std::string& folder);

}  // namespace graphdb::prod
