#include "prod/files/temp_scratch_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::prod {

TempScratchFile::TempScratchFile(std::string directory)
    : directory_(std::move(directory)), is_default_(directory_.empty()) {
  if (!is_default_) return;
  const char* const named = std::getenv("TMPDIR");
  directory_ = named != nullptr && *named != '\0' ? named : "/var/tmp";
}

TempScratchFile::~TempScratchFile() {
  if (descriptor_ >= 0) close(descriptor_);
}

absl::Status TempScratchFile::Failed(const char* action, absl::string_view cause) const {
  return absl::ResourceExhaustedError(
      absl::StrCat("cannot ", action, " a temporary file in ", directory_, ": ", cause,
                   is_default_ ? "; set TMPDIR to another directory" : ""));
}

absl::StatusOr<uint64_t> TempScratchFile::Append(absl::string_view bytes) {
  if (descriptor_ < 0) {
    std::string path = directory_ + "/graphdb-scratch.XXXXXX";
    descriptor_ = mkostemp(path.data(), O_CLOEXEC);
    if (descriptor_ < 0) return Failed("create", std::strerror(errno));
    unlink(path.c_str());
  }
  const uint64_t offset = written_.size();
  while (!bytes.empty()) {
    const ssize_t n = write(descriptor_, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return Failed("write", std::strerror(errno));
    written_.Add(bytes.substr(0, static_cast<size_t>(n)));
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return offset;
}

absl::StatusOr<std::string> TempScratchFile::Read(uint64_t offset, uint64_t bytes) {
  std::string out(bytes, '\0');
  const absl::Status read = written_.Read(descriptor_, offset, out);
  if (!read.ok()) return Failed("read", read.message());
  return out;
}

}  // namespace graphdb::prod
