// PieceChecksums: guards a temporary file that is only appended to and is never synced. It keeps a
// checksum of each piece in memory, so a read notices a changed byte, a lost write and a lost end.
//
// Invariant: Read succeeds only with exactly the bytes that Add was given at that offset.
//
// One thread calls Add. While it does not, any number of threads may read. Read blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace graphdb::prod {

class PieceChecksums {
 public:
  // A read costs at least a piece, and each piece takes four bytes of memory.
  explicit PieceChecksums(size_t piece_bytes = size_t{16} << 10) : piece_bytes_(piece_bytes) {}

  // Called with the bytes that are appended to the file.
  void Add(absl::string_view bytes);
  uint64_t size() const { return size_; }
  // The first boundary of a piece at or after `offset`, or the end of the file.
  uint64_t RoundUp(uint64_t offset) const;

  // Fills `out`. Requires a range within size(). It returns kUnavailable with the bare cause, to
  // which the caller adds the name of the file.
  absl::Status Read(int descriptor, uint64_t offset, std::span<char> out) const;

 private:
  absl::Status ReadPieces(int descriptor, uint64_t offset, std::span<char> out) const;

  size_t piece_bytes_;
  std::vector<uint32_t> checksums_;
  uint64_t size_ = 0;
};

}  // namespace graphdb::prod
