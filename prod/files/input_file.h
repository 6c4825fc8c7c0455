// InputFile: reads a file or standard input from start to end, and decompresses gzip and zstd. The
// compression is recognised by the first bytes, not by the name.
//
//   GRAPHDB_ASSIGN_OR_RETURN(auto file, InputFile::Open(path));
//   for (;;) {
//     GRAPHDB_ASSIGN_OR_RETURN(absl::string_view bytes, file->Next());
//     if (bytes.empty()) break;
//   }
//
// Errors: kDataLoss for a file that cannot be opened, or whose compressed data is damaged or
// incomplete; kUnavailable for a failed read. Only the messages of Open name the file.
// Calls block. Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::prod {

class Decompressor;
class PieceChecksums;

class InputFile {
 public:
  // The path "-" stands for standard input. `written` is null, or describes a temporary file of
  // this process and outlives the result.
  static absl::StatusOr<std::unique_ptr<InputFile>> Open(const std::string& path,
                                                         const PieceChecksums* written = nullptr);
  InputFile(const InputFile&) = delete;
  InputFile& operator=(const InputFile&) = delete;
  ~InputFile();

  // Returns the next decompressed bytes, which stay valid until the next call; none at the end.
  absl::StatusOr<absl::string_view> Next();
  // Starts again at the first byte. kFailedPrecondition unless rewindable().
  absl::Status Rewind();

  // True for a regular file, false for a pipe.
  bool rewindable() const { return size_.has_value(); }
  // The path, or "standard input".
  const std::string& name() const { return name_; }
  // For progress reports. Both count bytes as they are stored; a pipe has no size.
  uint64_t position() const { return position_; }
  std::optional<uint64_t> size() const { return size_; }

 private:
  InputFile(std::string name, int descriptor);
  // Replaces `pending_` with at least `bytes_min` bytes, or with fewer at the end of the file.
  absl::Status Fill(size_t bytes_min);
  absl::Status FillVerified();

  const std::string name_;
  const int descriptor_;
  const PieceChecksums* written_ = nullptr;
  std::optional<uint64_t> size_;
  uint64_t origin_ = 0;  // standard input may have been read before
  uint64_t position_ = 0;
  bool started_ = false;
  std::string buffer_;
  absl::string_view pending_;                   // the part of `buffer_` that is not yet used
  std::unique_ptr<Decompressor> decompressor_;  // null for a plain file
};

}  // namespace graphdb::prod
