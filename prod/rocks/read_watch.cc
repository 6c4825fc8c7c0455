#include "prod/rocks/read_watch.h"

#include <rocksdb/write_batch.h>

#include <cstdio>
#include <utility>

#include "core/base/check.h"
#include "prod/rocks/observed_env.h"

// rocksdb::Status::Status(Code, SubCode, const Slice&, const Slice&, Severity). BUILD.bazel passes
// the same name to --wrap.
#define GRAPHDB_STATUS_SYMBOL \
  "_ZN7rocksdb6StatusC1ENS0_4CodeENS0_7SubCodeERKNS_5SliceES5_NS0_8SeverityE"

namespace graphdb::prod {
namespace {

constexpr size_t kErrorTextBytesMax = 1024;

// It has no destructor, because RocksDB may make a status while a thread ends.
struct LatestError {
  bool corruption;
  char text[kErrorTextBytesMax];
};
constinit thread_local LatestError latest_error{};

// Lets the library make a Corruption of its own.
bool SeesErrorsOfTheLibrary() {
  const ReadWatch watch;
  rocksdb::WriteBatch::Handler handler;
  return rocksdb::WriteBatch(std::string("short")).Iterate(&handler).IsCorruption() &&
         watch.failed();
}

}  // namespace

using StatusConstructor = void(rocksdb::Status*, rocksdb::Status::Code, rocksdb::Status::SubCode,
                               const rocksdb::Slice&, const rocksdb::Slice&,
                               rocksdb::Status::Severity);
StatusConstructor ConstructStatus __asm__("__real_" GRAPHDB_STATUS_SYMBOL);
StatusConstructor ConstructAndNoteStatus __asm__("__wrap_" GRAPHDB_STATUS_SYMBOL);

void ConstructAndNoteStatus(rocksdb::Status* status, rocksdb::Status::Code code,
                            rocksdb::Status::SubCode subcode, const rocksdb::Slice& text,
                            const rocksdb::Slice& more_text, rocksdb::Status::Severity severity) {
  ConstructStatus(status, code, subcode, text, more_text, severity);
  ReadWatch::Note(*status);
}

void ReadWatch::Note(const rocksdb::Status& status) {
  if (!status.IsCorruption() && !status.IsIOError()) return;
  ++errors_;
  latest_error.corruption = status.IsCorruption();
  std::snprintf(latest_error.text, sizeof(latest_error.text), "%s",
                status.getState() != nullptr ? status.getState() : "");
}

rocksdb::Status ReadWatch::Or(rocksdb::Status reported) const {
  if (!failed()) return reported;
  const std::string text = latest_error.text;
  return latest_error.corruption ? rocksdb::Status::Corruption(text)
                                 : rocksdb::Status::IOError(text);
}

std::unique_ptr<rocksdb::Env> NewWatchedEnv(rocksdb::Env* base) {
  GRAPHDB_CHECK(SeesErrorsOfTheLibrary()) << "RocksDB must be linked statically, with --wrap";
  return std::make_unique<ObservedEnv>(base, [](rocksdb::IOStatus status, size_t) {
    ReadWatch::Note(status);
    return status;
  });
}

rocksdb::Status WatchedGet(rocksdb::DB& db, const rocksdb::ReadOptions& options,
                           const rocksdb::Slice& key, std::string* value) {
  const ReadWatch watch;
  return watch.Or(db.Get(options, key, value));
}

}  // namespace graphdb::prod
