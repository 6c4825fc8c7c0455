#include "prod/install/account.h"

#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/install/file_descriptor.h"
#include "prod/install/system_program.h"

namespace graphdb::install {
namespace {

namespace fs = std::filesystem;

// A data folder has three levels.
constexpr int kDepthMax = 16;

absl::Status CannotHandOver(const fs::path& path) {
  const int error = errno;
  return absl::InternalError(absl::StrCat("cannot change the owner of ",
                                          absl::Utf8SafeCHexEscape(path.string()), ": ",
                                          std::strerror(error)));
}

// `fd` was opened with O_PATH, so the checks and the change apply to the same file.
absl::Status HandOverOpened(int fd, const fs::path& path, Owner owner, int depth) {
  struct stat status{};
  if (fd < 0 || fstat(fd, &status) != 0) return CannotHandOver(path);
  const bool is_folder = S_ISDIR(status.st_mode);
  if (!is_folder && !(S_ISREG(status.st_mode) && status.st_nlink == 1)) return absl::OkStatus();
  if (status.st_uid == 0 && fchownat(fd, "", owner.user, owner.group, AT_EMPTY_PATH) != 0) {
    return CannotHandOver(path);
  }
  if (!is_folder || depth == kDepthMax) return absl::OkStatus();
  const auto close_folder = [](DIR* folder) { closedir(folder); };
  const std::unique_ptr<DIR, decltype(close_folder)> folder(
      fdopendir(openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)), close_folder);
  if (folder == nullptr) return CannotHandOver(path);
  while (const dirent* entry = readdir(folder.get())) {
    const std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    const FileDescriptor child(openat(fd, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!child.valid() && errno == ENOENT) continue;  // A running node has deleted it.
    GRAPHDB_RETURN_IF_ERROR(HandOverOpened(child.get(), path / name, owner, depth + 1));
  }
  return absl::OkStatus();
}

}  // namespace

std::optional<Owner> FindServiceUser(const fs::path& root) {
  const passwd* user = nullptr;
  if (root == "/") {
    user = getpwnam(kServiceUser);
  } else if (std::FILE* const users = std::fopen((root / "etc/passwd").c_str(), "re")) {
    do {
      user = fgetpwent(users);
    } while (user != nullptr && std::strcmp(user->pw_name, kServiceUser) != 0);
    std::fclose(users);
  }
  if (user == nullptr) return std::nullopt;
  return Owner{user->pw_uid, user->pw_gid};
}

absl::StatusOr<Owner> CreateServiceUser(const fs::path& root) {
  std::vector<std::string> arguments = {"--system",          "--user-group",     "--no-create-home",
                                        "--home-dir",        "/var/lib/graphdb", "--shell",
                                        "/usr/sbin/nologin", kServiceUser};
  if (root != "/") {
    arguments.insert(arguments.begin(), {"--prefix", root.string()});
    // useradd needs these files, and an empty root folder does not have them yet.
    for (const char* name : {"etc/passwd", "etc/group"}) {
      const std::ofstream created(root / name, std::ios::app);
    }
  }
  GRAPHDB_RETURN_IF_ERROR(RunSystemProgram("/usr/sbin/useradd", arguments));
  const std::optional<Owner> user = FindServiceUser(root);
  if (!user.has_value()) return absl::InternalError("useradd did not create the user graphdb");
  return *user;
}

std::optional<Owner> UnprivilegedOwnerOf(const fs::path& folder) {
  std::error_code error;
  fs::path path = fs::weakly_canonical(fs::absolute(folder, error), error);
  if (!path.has_filename()) path = path.parent_path();
  struct stat status{};
  if (stat(path.c_str(), &status) == 0 && status.st_uid != 0) {
    return Owner{status.st_uid, status.st_gid};
  }
  const std::optional<Owner> service = FindServiceUser("/");
  const bool in_service_folder = service.has_value() &&
                                 stat(path.parent_path().c_str(), &status) == 0 &&
                                 status.st_uid == service->user;
  return in_service_folder ? service : std::nullopt;
}

absl::Status HandOver(const fs::path& folder, Owner owner) {
  const FileDescriptor top(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  return HandOverOpened(top.get(), folder, owner, 0);
}

}  // namespace graphdb::install
