#include "prod/milestone2/scratch_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/milestone2/options.h"

namespace graphdb::milestone2 {
namespace {

namespace fs = std::filesystem;

constexpr char kPrefix[] = "graphdb-milestone2-tmp.";
// Created once the folder is locked, so that a folder that is being set up is not removed.
constexpr char kMarker[] = "GRAPHDB-SCRATCH";

// Returns a descriptor that holds the folder's lock, or -1.
int Lock(const std::string& folder, int operation) {
  const int descriptor = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0 || flock(descriptor, operation) == 0) return descriptor;
  close(descriptor);
  return -1;
}

void RemoveAbandoned(const std::string& parent) {
  std::error_code error;
  for (fs::directory_iterator entry(parent, error), end; !error && entry != end;
       entry.increment(error)) {
    if (!absl::StartsWith(entry->path().filename().string(), kPrefix)) continue;
    const int lock = Lock(entry->path(), LOCK_EX | LOCK_NB);
    if (lock < 0) continue;
    struct stat info{};
    std::error_code ignored;
    if (fstat(lock, &info) == 0 && info.st_uid == geteuid() &&
        faccessat(lock, kMarker, F_OK, 0) == 0) {
      fs::remove_all(entry->path(), ignored);
    }
    close(lock);
  }
}

}  // namespace

absl::Status ScratchError(absl::string_view path, absl::string_view why) {
  return absl::ResourceExhaustedError(absl::StrCat("cannot write temporary files in ", path, ": ",
                                                   why, "; choose another folder with ",
                                                   kTempDirFlag));
}

absl::StatusOr<std::unique_ptr<ScratchFolder>> ScratchFolder::Create(std::string parent) {
  std::error_code error;
  if (parent.empty()) parent = fs::temp_directory_path(error);
  if (error) parent = "/tmp";
  RemoveAbandoned(parent);
  std::string path = absl::StrCat(parent, "/", kPrefix, "XXXXXX");
  if (mkdtemp(path.data()) == nullptr) {
    return absl::FailedPreconditionError(ScratchError(parent, std::strerror(errno)).message());
  }
  std::unique_ptr<ScratchFolder> folder(new ScratchFolder(path, Lock(path, LOCK_EX)));
  const int marker = openat(folder->lock_, kMarker, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (marker < 0) return ScratchError(parent, std::strerror(errno));
  close(marker);
  return folder;
}

ScratchFolder::~ScratchFolder() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
  if (lock_ >= 0) close(lock_);
}

std::string ScratchFolder::PathOf(absl::string_view name) const {
  return absl::StrCat(path_, "/", name);
}

}  // namespace graphdb::milestone2
