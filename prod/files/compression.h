// Streaming decompression of gzip and zstd, and compression with zstd.
//
// Not synchronised.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

struct ZSTD_CCtx_s;

namespace graphdb::prod {

// Accepts several streams in a row, as the command-line tools do. Errors are kDataLoss.
class Decompressor {
 public:
  static constexpr size_t kSignatureBytes = 4;
  // `head` is the start of a file. Returns null if the file is neither gzip nor zstd.
  static std::unique_ptr<Decompressor> For(absl::string_view head);

  virtual ~Decompressor() = default;
  // Consumes a prefix of `input`. The result is valid until the next call. If both the result and
  // `input` are empty, more input is needed.
  virtual absl::StatusOr<absl::string_view> Step(absl::string_view* input) = 0;
  // Fails if the input has ended inside a stream.
  virtual absl::Status Finish() const = 0;
};

// Writes one zstd frame with a checksum.
class ZstdCompressor {
 public:
  ZstdCompressor();
  ZstdCompressor(const ZstdCompressor&) = delete;
  ZstdCompressor& operator=(const ZstdCompressor&) = delete;
  ~ZstdCompressor();

  // Each appends the compressed bytes that are ready to `out`.
  absl::Status Add(absl::string_view bytes, std::string* out);
  absl::Status Finish(std::string* out);

 private:
  absl::Status Compress(absl::string_view bytes, bool last, std::string* out);

  ZSTD_CCtx_s* const context_;
  std::string buffer_;
};

}  // namespace graphdb::prod
