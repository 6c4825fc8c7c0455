// The target of a file: URL. A file is written under a temporary name, synced, and then renamed.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/backup/blocking_store.h"
#include "prod/security/secrets.h"

namespace graphdb::backup {
namespace {

namespace fs = std::filesystem;

constexpr char kPartialFolder[] = ".partial";
constexpr auto kAbandonedAfter = std::chrono::hours(1);
// Each page reads its folders anew, so pages are large.
constexpr size_t kPageObjects = 20'000;
constexpr int kDepthMax = 2;  // of the folders in which objects lie

using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

// Never kNotFound, which would say that the target lacks an object.
absl::Status Failed(absl::string_view what, const fs::path& path, int error = errno) {
  const bool full = error == ENOSPC || error == EDQUOT;
  return {full ? absl::StatusCode::kResourceExhausted : absl::StatusCode::kUnavailable,
          absl::StrCat("cannot ", what, " ", path.string(), ": ",
                       std::generic_category().message(error))};
}

absl::Status SyncFolder(const fs::path& folder) {
  const int descriptor = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return Failed("open", folder);
  // Some network file systems cannot sync a folder, and need not.
  absl::Status status =
      fsync(descriptor) == 0 || errno == EINVAL ? absl::OkStatus() : Failed("sync", folder);
  close(descriptor);
  return status;
}

absl::Status MakeFolders(const fs::path& folder) {
  fs::path made;
  for (const fs::path& part : folder) {
    made /= part;
    if (access(made.c_str(), F_OK) == 0) continue;
    if (mkdir(made.c_str(), 0750) != 0 && errno != EEXIST) return Failed("create", made);
    GRAPHDB_RETURN_IF_ERROR(SyncFolder(made.parent_path()));
  }
  return absl::OkStatus();
}

absl::Status WriteDurably(const fs::path& path, const std::string& bytes) {
  const File file(std::fopen(path.c_str(), "wxe"), std::fclose);
  if (file == nullptr) return Failed("write to", path.parent_path());
  (void)fchmod(fileno(file.get()), 0640);  // Not every file system has permissions.
  const bool written = std::fwrite(bytes.data(), 1, bytes.size(), file.get()) == bytes.size() &&
                       std::fflush(file.get()) == 0 && fsync(fileno(file.get())) == 0;
  return written ? absl::OkStatus() : Failed("write to", path.parent_path());
}

// A process that was killed leaves its temporary file behind.
void RemoveAbandoned(const fs::path& folder) {
  std::error_code error;
  for (fs::directory_iterator file(folder, error), end; file != end; file.increment(error)) {
    const fs::file_time_type written = file->last_write_time(error);
    if (!error && fs::file_time_type::clock::now() - written > kAbandonedAfter)
      unlink(file->path().c_str());
  }
}

class FolderStore final : public BlockingStore {
 public:
  explicit FolderStore(std::string root) : root_(std::move(root)) {}

  absl::Status Put(const std::string& name, const std::string& bytes) const override {
    const fs::path path = root_ / name;
    const fs::path partial =
        root_ / kPartialFolder / absl::BytesToHexString(security::RandomBytes(12));
    GRAPHDB_RETURN_IF_ERROR(MakeFolders(partial.parent_path()));
    RemoveAbandoned(partial.parent_path());
    absl::Status status = WriteDurably(partial, bytes);
    if (status.ok()) status = MakeFolders(path.parent_path());
    if (status.ok() && rename(partial.c_str(), path.c_str()) != 0) status = Failed("create", path);
    if (status.ok()) return SyncFolder(path.parent_path());
    unlink(partial.c_str());
    return status;
  }

  absl::StatusOr<std::string> Get(const std::string& name) const override {
    const fs::path path = root_ / name;
    const File file(std::fopen(path.c_str(), "re"), std::fclose);
    if (file == nullptr && errno == ENOENT) return absl::NotFoundError("no such file");
    struct stat info{};
    if (file == nullptr || fstat(fileno(file.get()), &info) != 0) return Failed("read", path);
    if (static_cast<size_t>(info.st_size) > env::kObjectBytesMax)
      return absl::DataLossError("backup.object_bytes_max: it is larger than any piece");
    std::string bytes(static_cast<size_t>(info.st_size), '\0');
    bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file.get()));
    if (std::ferror(file.get()) != 0) return Failed("read", path);
    return bytes;
  }

  absl::StatusOr<env::ObjectPage> List(const std::string& after) const override {
    env::ObjectPage page;
    GRAPHDB_RETURN_IF_ERROR(ListFolder("", after, &page));
    return page;
  }

  absl::Status Remove(const std::string& name) const override {
    const fs::path path = root_ / name;
    if (unlink(path.c_str()) != 0 && errno != ENOENT) return Failed("remove", path);
    // This succeeds only for empty folders.
    for (fs::path folder = fs::path(name).parent_path();
         !folder.empty() && rmdir((root_ / folder).c_str()) == 0;) {
      folder = folder.parent_path();
    }
    return absl::OkStatus();
  }

 private:
  // The name of a folder ends with a slash, so that it sorts like the names below it.
  absl::StatusOr<std::vector<std::string>> NamesIn(const std::string& folder) const {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator entry(root_ / folder, error), end; entry != end;
         entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (name.front() == '.' || name == "lost+found") continue;
      names.push_back(absl::StrCat(folder, name, entry->is_directory(error) ? "/" : ""));
    }
    const bool pruned = !folder.empty() && error == std::errc::no_such_file_or_directory;
    if (error && !pruned) return Failed("list", root_ / folder, error.value());
    std::sort(names.begin(), names.end());
    return names;
  }

  // NOLINTNEXTLINE(misc-no-recursion): bounded by kDepthMax
  absl::Status ListFolder(const std::string& folder, const std::string& after,
                          env::ObjectPage* page) const {
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(folder));
    for (const std::string& name : names) {
      page->more = page->objects.size() >= kPageObjects;
      if (page->more) break;
      struct stat info{};
      if (name.back() == '/') {
        const bool is_due = name > after || absl::StartsWith(after, name);
        if (is_due && std::count(name.begin(), name.end(), '/') <= kDepthMax)
          GRAPHDB_RETURN_IF_ERROR(ListFolder(name, after, page));
      } else if (name <= after) {
        continue;
      } else if (stat((root_ / name).c_str(), &info) == 0) {
        page->objects.push_back({name, static_cast<uint64_t>(info.st_size)});
      } else if (errno != ENOENT) {
        return Failed("examine", root_ / name);
      }
    }
    return absl::OkStatus();
  }

  const fs::path root_;
};

}  // namespace

StorePtr MakeFolderStore(std::string root) {
  return std::make_shared<FolderStore>(std::move(root));
}

}  // namespace graphdb::backup
