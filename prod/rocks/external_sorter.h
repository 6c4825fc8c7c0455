// ExternalSorter: sorts more key-value entries than fit in memory.
//
//   GRAPHDB_ASSIGN_OR_RETURN(auto sorter, ExternalSorter::Create(file, {}));
//   GRAPHDB_RETURN_IF_ERROR(sorter->Add(key, value));
//   GRAPHDB_RETURN_IF_ERROR(sorter->Finish());
//   GRAPHDB_RETURN_IF_ERROR(sorter->Merge(lower, upper, visit));
//
// Add fills a buffer. A second thread sorts each full buffer and appends it to a temporary file as
// a run, while Add fills the other buffer. Merge reads one key range of all runs.
//
// Invariants:
//   1. Memory use is two buffers, 48 bytes for each entry of one of them, one read buffer per run
//   and running Merge, and one index key
//      for every `index_step_bytes` of entries, and one checksum for every read buffer of them.
//   2. The temporary file has no name once Create has returned, so no exit leaves it behind.
//   3. No byte of the file is used before it has been compared with its checksum.
//
// Errors: kResourceExhausted for a full disk, kUnavailable for other I/O errors and for damage.
// One thread calls Add and Finish. After Finish, any number of threads may call the const methods.
#pragma once

#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/files/piece_checksums.h"

namespace graphdb::prod {

class ExternalSorter {
  class RunReader;

 public:
  struct Limits {
    // Runs start small, so that the second thread has work early, and grow with the input, so
    // that there are few to merge.
    size_t first_run_bytes = size_t{8} << 20;
    size_t run_bytes_max = size_t{64} << 20;
    size_t index_step_bytes = size_t{256} << 10;
    size_t read_buffer_bytes = size_t{32} << 10;
  };
  using Visit = absl::FunctionRef<absl::Status(absl::string_view key, absl::string_view value)>;

  // Shows each key of a finished sorter once, in order, with its greatest value.
  class Cursor {
   public:
    explicit Cursor(const ExternalSorter& sorter);
    ~Cursor();
    Cursor(const Cursor&) = delete;
    Cursor& operator=(const Cursor&) = delete;

    // Moves to the first key at or after `lower`. It is called once, before the other methods.
    absl::Status Begin(absl::string_view lower);
    bool Valid() const { return !heap_.empty(); }
    absl::string_view key() const;
    absl::string_view value() const;
    absl::Status Next();

   private:
    const ExternalSorter& sorter_;
    std::vector<RunReader> readers_;
    std::vector<RunReader*> heap_;
    std::string last_key_;
  };

  static absl::StatusOr<std::unique_ptr<ExternalSorter>> Create(const std::string& file,
                                                                const Limits& limits);
  ~ExternalSorter();
  ExternalSorter(const ExternalSorter&) = delete;
  ExternalSorter& operator=(const ExternalSorter&) = delete;

  absl::Status Add(absl::string_view key, absl::string_view value);
  absl::Status Finish();

  // The size of all entries, after Finish.
  uint64_t bytes() const { return written_.size(); }
  // Fewer than `parts` ascending keys that divide the entries into ranges of similar size.
  std::vector<std::string> SplitKeys(size_t parts) const;
  // Visits each key in [lower, upper) once, in order, with its greatest value. Without `upper`
  // the range has no end.
  absl::Status Merge(absl::string_view lower, const std::optional<std::string>& upper,
                     Visit visit) const;

 private:
  struct Buffer;
  struct Workspace;
  struct IndexEntry {
    std::string key;
    uint64_t offset = 0;
  };
  struct Run {
    std::vector<IndexEntry> index;  // the first one is the run's first entry
    uint64_t end = 0;
  };

  ExternalSorter(std::string file, int descriptor, const Limits& limits);
  absl::Status StartRun();
  absl::Status AwaitRun();
  absl::Status WriteRun(Buffer* buffer);
  absl::Status Append(absl::string_view bytes);

  const std::string file_;
  const int descriptor_;
  const Limits limits_;
  size_t run_bytes_;
  std::unique_ptr<Buffer> filling_;
  // These four belong to the second thread while `writer_` is valid.
  std::unique_ptr<Buffer> writing_;
  std::unique_ptr<Workspace> workspace_;
  std::vector<Run> runs_;
  PieceChecksums written_;
  std::future<absl::Status> writer_;
};

}  // namespace graphdb::prod
