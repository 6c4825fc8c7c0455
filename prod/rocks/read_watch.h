// ReadWatch: notices every error that RocksDB meets during a read, whether or not RocksDB reports
// it. The iterators of RocksDB 7.8 drop some errors, and then skip the rest of a level (ADR 0094).
//
// Errors are recorded where they arise, for the thread on which they arise:
//   1. The linker routes the constructor of rocksdb::Status through this file, which sees each
//      Corruption: a wrong checksum, or bytes that cannot be decoded.
//   2. The Env of NewWatchedEnv sees each failure to open or read a table file, and truncation.
//
// Every database is opened with that Env and read through WatchedGet and WatchedIterator.
//
// A ReadWatch belongs to the thread that made it. An iterator may change threads between calls.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <cstdint>
#include <memory>
#include <string>

namespace graphdb::prod {

// `base` outlives the result; null stands for the system's. It fails a check in a program that was
// linked without the route of point 1, so that such a program cannot open a database.
std::unique_ptr<rocksdb::Env> NewWatchedEnv(rocksdb::Env* base);

class ReadWatch {
 public:
  // Whether an error has arisen since the construction.
  bool failed() const { return errors_ != errors_before_; }
  // The latest such error, or else `reported`.
  rocksdb::Status Or(rocksdb::Status reported) const;

  // Records the status if it is a Corruption or an IOError.
  static void Note(const rocksdb::Status& status);

 private:
  static inline constinit thread_local uint64_t errors_ = 0;
  const uint64_t errors_before_ = errors_;
};

rocksdb::Status WatchedGet(rocksdb::DB& db, const rocksdb::ReadOptions& options,
                           const rocksdb::Slice& key, std::string* value);

// After an error it stays invalid, because RocksDB may keep the error without raising it again.
class WatchedIterator {
 public:
  WatchedIterator(rocksdb::DB& db, const rocksdb::ReadOptions& options) {
    Watch([&] { iterator_.reset(db.NewIterator(options)); });
  }

  void Seek(const rocksdb::Slice& key) {
    Watch([&] { iterator_->Seek(key); });
  }
  void Next() {
    Watch([&] { iterator_->Next(); });
  }
  bool Valid() const { return failure_.ok() && iterator_->Valid(); }
  rocksdb::Slice key() const { return iterator_->key(); }
  rocksdb::Slice value() const { return iterator_->value(); }
  rocksdb::Status status() const { return failure_.ok() ? iterator_->status() : failure_; }

 private:
  template <typename Step>
  void Watch(Step step) {
    const ReadWatch watch;
    step();
    if (watch.failed()) failure_ = watch.Or(failure_);
  }

  std::unique_ptr<rocksdb::Iterator> iterator_;
  rocksdb::Status failure_;
};

}  // namespace graphdb::prod
