#include "prod/files/piece_checksums.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {
namespace {

absl::Status DamagedPiece(uint64_t offset) {
  return absl::UnavailableError(
      absl::StrCat("the temporary file is damaged near byte ", offset, "; check the disk"));
}

}  // namespace

void PieceChecksums::Add(absl::string_view bytes) {
  while (!bytes.empty()) {
    const size_t used = size_ % piece_bytes_;
    if (used == 0) checksums_.push_back(0);
    const absl::string_view part = bytes.substr(0, piece_bytes_ - used);
    checksums_.back() = Crc32c(part, checksums_.back());
    size_ += part.size();
    bytes.remove_prefix(part.size());
  }
}

uint64_t PieceChecksums::RoundUp(uint64_t offset) const {
  return std::min(size_, (offset + piece_bytes_ - 1) / piece_bytes_ * piece_bytes_);
}

absl::Status PieceChecksums::Read(int descriptor, uint64_t offset, std::span<char> out) const {
  GRAPHDB_CHECK(offset + out.size() <= size_);
  if (out.empty()) return absl::OkStatus();
  const uint64_t first = offset - offset % piece_bytes_;
  const uint64_t bytes = RoundUp(offset + out.size()) - first;
  if (bytes == out.size()) return ReadPieces(descriptor, first, out);
  std::vector<char> pieces(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadPieces(descriptor, first, pieces));
  std::copy_n(pieces.data() + (offset - first), out.size(), out.data());
  return absl::OkStatus();
}

absl::Status PieceChecksums::ReadPieces(int descriptor, uint64_t offset,
                                        std::span<char> out) const {
  for (size_t filled = 0; filled < out.size();) {
    const ssize_t n = pread(descriptor, out.data() + filled, out.size() - filled,
                            static_cast<off_t>(offset + filled));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return absl::UnavailableError(std::generic_category().message(errno));
    if (n == 0) return DamagedPiece(offset + filled);
    filled += static_cast<size_t>(n);
  }
  const absl::string_view bytes(out.data(), out.size());
  for (size_t at = 0; at < bytes.size(); at += piece_bytes_) {
    const uint32_t expected = checksums_[(offset + at) / piece_bytes_];
    if (Crc32c(bytes.substr(at, piece_bytes_)) != expected) return DamagedPiece(offset + at);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::prod
