#include "prod/server/disk_space.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "prod/server/data_folder.h"

namespace graphdb::prod {
namespace {

constexpr uint64_t kDefaultMinFreeMax = uint64_t{512} << 20;
constexpr uint64_t kReserveBytesMax = uint64_t{64} << 20;

struct Space {
  uint64_t total = UINT64_MAX;
  uint64_t free = UINT64_MAX;
};

Space SpaceOf(const std::string& folder) {
  struct statvfs disk{};
  // Some file systems do not count blocks.
  if (statvfs(folder.c_str(), &disk) != 0 || disk.f_blocks == 0) return {};
  return {disk.f_blocks * disk.f_frsize, disk.f_bavail * disk.f_frsize};
}

bool OnOneDevice(const std::string& a, const std::string& b) {
  struct stat first{};
  struct stat second{};
  return stat(a.c_str(), &first) == 0 && stat(b.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

std::string ReserveIn(const std::string& folder) { return absl::StrCat(folder, "/", kReserveName); }

}  // namespace

DiskSpace::DiskSpace(const config::Config& config)
    : data_(config.storage.data_dir),
      log_(config.LogFolder()),
      min_free_(config.storage.min_free_bytes.value_or(
          std::min({kDefaultMinFreeMax, SpaceOf(data_).total / 20, SpaceOf(log_).total / 20}))),
      reserve_bytes_(
          std::min({kReserveBytesMax, SpaceOf(data_).total / 8, SpaceOf(log_).total / 8})) {}

uint64_t DiskSpace::Free() const { return std::min(SpaceOf(data_).free, SpaceOf(log_).free); }

void DiskSpace::ReleaseIfLow() const {
  if (Free() >= min_free_ / 2) return;
  unlink(ReserveIn(data_).c_str());
  unlink(ReserveIn(log_).c_str());
}

void DiskSpace::Reserve(const std::string& folder) const {
  const int file = open(ReserveIn(folder).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return;
  // The size stays 0, so that a copy of the folder does not grow.
  if (fallocate(file, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(reserve_bytes_)) != 0)
    unlink(ReserveIn(folder).c_str());
  close(file);
}

uint64_t DiskSpace::Look() {
  uint64_t free = Free();
  if (free < min_free_ / 2) {
    ReleaseIfLow();
    reserved_ = false;
    return free;
  }
  if (reserved_) return free;
  const bool left_over = access(ReserveIn(data_).c_str(), F_OK) == 0;
  if (!left_over) free -= std::min(free, reserve_bytes_);
  if (left_over || free >= min_free_) {
    Reserve(data_);
    if (!OnOneDevice(data_, log_)) Reserve(log_);
    reserved_ = true;
  }
  return free;
}

}  // namespace graphdb::prod
