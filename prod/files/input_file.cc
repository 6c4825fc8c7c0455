#include "prod/files/input_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/files/compression.h"
#include "prod/files/piece_checksums.h"

namespace graphdb::prod {
namespace {

constexpr size_t kBufferBytes = 256u << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<InputFile>> InputFile::Open(const std::string& path,
                                                           const PieceChecksums* written) {
  const bool standard = path == "-";
  const std::string name = standard ? "standard input" : path;
  const int descriptor =
      standard ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) {
    return absl::DataLossError(absl::StrCat(name, ": cannot be opened: ", std::strerror(errno),
                                            "; expected a readable file"));
  }
  std::unique_ptr<InputFile> file(new InputFile(name, descriptor));
  file->written_ = written;
  struct stat info{};
  if (fstat(descriptor, &info) != 0) {
    return absl::UnavailableError(absl::StrCat(name, ": cannot be read: ", std::strerror(errno)));
  }
  if (S_ISDIR(info.st_mode)) {
    return absl::DataLossError(absl::StrCat(name, ": is a directory; expected a file"));
  }
  const off_t origin = lseek(descriptor, 0, SEEK_CUR);
  if (S_ISREG(info.st_mode) && origin >= 0 && origin <= info.st_size) {
    file->origin_ = static_cast<uint64_t>(origin);
    file->size_ = static_cast<uint64_t>(info.st_size - origin);
  }
  return file;
}

InputFile::InputFile(std::string name, int descriptor)
    : name_(std::move(name)), descriptor_(descriptor), buffer_(kBufferBytes, '\0') {}

InputFile::~InputFile() { close(descriptor_); }

absl::Status InputFile::FillVerified() {
  const size_t bytes = std::min(buffer_.size(), written_->size() - position_);
  GRAPHDB_RETURN_IF_ERROR(written_->Read(descriptor_, position_, {buffer_.data(), bytes}));
  position_ += bytes;
  pending_ = absl::string_view(buffer_.data(), bytes);
  return absl::OkStatus();
}

absl::Status InputFile::Fill(size_t bytes_min) {
  if (written_ != nullptr) return FillVerified();
  size_t filled = 0;
  while (filled < bytes_min) {
    const ssize_t n = read(descriptor_, buffer_.data() + filled, buffer_.size() - filled);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) {
      return absl::UnavailableError(
          absl::StrCat("cannot read at byte ", position_, ": ", std::strerror(errno)));
    }
    if (n == 0) break;
    filled += static_cast<size_t>(n);
    position_ += static_cast<uint64_t>(n);
  }
  pending_ = absl::string_view(buffer_.data(), filled);
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> InputFile::Next() {
  if (!started_) {
    GRAPHDB_RETURN_IF_ERROR(Fill(Decompressor::kSignatureBytes));
    decompressor_ = Decompressor::For(pending_);
    started_ = true;
  }
  if (decompressor_ == nullptr) {
    if (pending_.empty()) GRAPHDB_RETURN_IF_ERROR(Fill(1));
    return std::exchange(pending_, {});
  }
  for (;;) {  // each round consumes input
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, decompressor_->Step(&pending_));
    if (!bytes.empty()) return bytes;
    if (!pending_.empty()) continue;
    GRAPHDB_RETURN_IF_ERROR(Fill(1));
    if (!pending_.empty()) continue;
    GRAPHDB_RETURN_IF_ERROR(decompressor_->Finish());
    return absl::string_view();
  }
}

absl::Status InputFile::Rewind() {
  if (!rewindable() || lseek(descriptor_, static_cast<off_t>(origin_), SEEK_SET) < 0) {
    return absl::FailedPreconditionError("a pipe cannot be read twice; save it to a file first");
  }
  position_ = 0;
  started_ = false;
  return absl::OkStatus();
}

}  // namespace graphdb::prod
