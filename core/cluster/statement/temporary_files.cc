#include "core/cluster/statement/temporary_files.h"

#include "absl/strings/str_cat.h"

namespace graphdb::cluster::statement {

absl::StatusOr<std::unique_ptr<env::Sorter>> TemporaryFiles::NewSorter(size_t memory_bytes) const {
  if (absl::Status room = CheckDisk(0); !room.ok()) return room;
  std::unique_ptr<env::Sorter> sorter = env_.kv.NewSorter(memory_bytes);
  if (sorter == nullptr) return absl::UnimplementedError("this node has no temporary files");
  return sorter;
}

// Temporary files must never bring the node to the point at which it refuses writes. A statement
// also leaves as much of the remaining space to others as it takes.
absl::Status TemporaryFiles::CheckDisk(uint64_t bytes) const {
  if (bytes >= options_.statement_disk_bytes) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "the temporary files of the statement exceed query.statement_disk (",
        options_.statement_disk_bytes, " bytes); narrow the statement, or raise the limit"));
  }
  const uint64_t free = env_.disk.FreeBytes();
  const uint64_t kept = 2 * options_.min_free_bytes;
  if (free <= kept) {
    return absl::UnavailableError(absl::StrCat(
        "the disk has no room for temporary files: ", free >> 20,
        " MiB are free, and they must leave twice storage.min_free; free some disk space"));
  }
  if (bytes <= free - kept) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "limit query.spill_bytes_max (half of the spare disk space) is exceeded by ", bytes >> 20,
      " MiB of temporary files; narrow the statement, or free some disk space"));
}

}  // namespace graphdb::cluster::statement
