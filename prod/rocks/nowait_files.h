// Table files whose reads a thread can confine to the page cache of the operating system
// (ADR 0129). A read that would wait for the disk then fails, and ReadWatch reports it.
//
// It uses preadv2 with RWF_NOWAIT. Where the file system lacks that, reads wait as usual.
//
// Private to this package. Thread-safe; the mode belongs to the calling thread.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include <memory>

namespace graphdb::prod {

// `base` outlives the result; null stands for the system's.
std::unique_ptr<rocksdb::Env> NewNowaitEnv(rocksdb::Env* base);

// As env::KvEngine::AvoidDisk.
bool AvoidDiskOnThisThread(bool avoid);
bool IsRefusedDiskRead(const rocksdb::Status& status);

}  // namespace graphdb::prod
