#include "prod/files/compression.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"

namespace graphdb::prod {
namespace {

constexpr size_t kBufferBytes = 256u << 10;
constexpr int kGzipWindowBits = MAX_WBITS + 16;  // zlib's way to ask for the gzip wrapper
// On snapshots, level 1 is faster than the default level and compresses about as well.
constexpr int kZstdLevel = 1;

absl::Status Damaged(const char* format, const char* why) {
  return absl::DataLossError(absl::StrCat("cannot decompress the ", format, " data: ", why));
}

absl::Status Ended(const char* format, bool inside_stream) {
  if (!inside_stream) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("the ", format, " data ends too early; the file is cut short"));
}

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor() { GRAPHDB_CHECK(inflateInit2(&stream_, kGzipWindowBits) == Z_OK); }
  ~GzipDecompressor() override { inflateEnd(&stream_); }

  absl::StatusOr<absl::string_view> Step(absl::string_view* input) override {
    if (!inside_stream_) {
      if (input->empty()) return absl::string_view();
      inflateReset(&stream_);
    }
    const size_t offered = std::min(input->size(), kBufferBytes);
    stream_.next_in = reinterpret_cast<const Bytef*>(input->data());
    stream_.avail_in = static_cast<uInt>(offered);
    stream_.next_out = reinterpret_cast<Bytef*>(buffer_.data());
    stream_.avail_out = kBufferBytes;
    const int result = inflate(&stream_, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
      return Damaged("gzip", stream_.msg != nullptr ? stream_.msg : zError(result));
    }
    inside_stream_ = result != Z_STREAM_END;
    input->remove_prefix(offered - stream_.avail_in);
    return absl::string_view(buffer_.data(), kBufferBytes - stream_.avail_out);
  }
  absl::Status Finish() const override { return Ended("gzip", inside_stream_); }

 private:
  z_stream stream_{};
  bool inside_stream_ = false;
  std::string buffer_ = std::string(kBufferBytes, '\0');
};

class ZstdDecompressor final : public Decompressor {
 public:
  ZstdDecompressor() { GRAPHDB_CHECK(context_ != nullptr); }
  ~ZstdDecompressor() override { ZSTD_freeDCtx(context_); }

  absl::StatusOr<absl::string_view> Step(absl::string_view* input) override {
    if (!inside_stream_ && input->empty()) return absl::string_view();
    ZSTD_inBuffer in{input->data(), input->size(), 0};
    ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
    const size_t result = ZSTD_decompressStream(context_, &out, &in);
    if (ZSTD_isError(result) != 0) return Damaged("zstd", ZSTD_getErrorName(result));
    inside_stream_ = result != 0;
    input->remove_prefix(in.pos);
    return absl::string_view(buffer_.data(), out.pos);
  }
  absl::Status Finish() const override { return Ended("zstd", inside_stream_); }

 private:
  ZSTD_DCtx* const context_ = ZSTD_createDCtx();
  bool inside_stream_ = false;
  std::string buffer_ = std::string(kBufferBytes, '\0');
};

}  // namespace

std::unique_ptr<Decompressor> Decompressor::For(absl::string_view head) {
  if (absl::StartsWith(head, "\x1f\x8b")) return std::make_unique<GzipDecompressor>();
  if (head.size() < kSignatureBytes) return nullptr;
  const uint32_t magic = LoadFixed32(head.data());
  // pzstd begins its output with a skippable frame.
  const bool skippable = (magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START;
  if (magic == ZSTD_MAGICNUMBER || skippable) return std::make_unique<ZstdDecompressor>();
  return nullptr;
}

ZstdCompressor::ZstdCompressor() : context_(ZSTD_createCCtx()), buffer_(kBufferBytes, '\0') {
  GRAPHDB_CHECK(context_ != nullptr);
  ZSTD_CCtx_setParameter(context_, ZSTD_c_compressionLevel, kZstdLevel);
  ZSTD_CCtx_setParameter(context_, ZSTD_c_checksumFlag, 1);
}

ZstdCompressor::~ZstdCompressor() { ZSTD_freeCCtx(context_); }

absl::Status ZstdCompressor::Add(absl::string_view bytes, std::string* out) {
  return Compress(bytes, /*last=*/false, out);
}

absl::Status ZstdCompressor::Finish(std::string* out) { return Compress({}, /*last=*/true, out); }

absl::Status ZstdCompressor::Compress(absl::string_view bytes, bool last, std::string* out) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (bool done = false; !done;) {
    ZSTD_outBuffer piece{buffer_.data(), buffer_.size(), 0};
    const size_t left =
        ZSTD_compressStream2(context_, &piece, &in, last ? ZSTD_e_end : ZSTD_e_continue);
    if (ZSTD_isError(left) != 0) {
      return absl::InternalError(absl::StrCat("cannot compress: ", ZSTD_getErrorName(left)));
    }
    out->append(buffer_.data(), piece.pos);
    done = last ? left == 0 : in.pos == in.size;
  }
  return absl::OkStatus();
}

}  // namespace graphdb::prod
