#include "core/cluster/replica/piece_codec.h"

#include <zstd.h>

#include "core/base/check.h"
#include "core/env/network.h"

namespace graphdb::cluster {
namespace {

std::string CompressAtLevel(absl::string_view data, int level) {
  std::string frame(ZSTD_compressBound(data.size()), '\0');
  const size_t size = ZSTD_compress(frame.data(), frame.size(), data.data(), data.size(), level);
  GRAPHDB_CHECK(ZSTD_isError(size) == 0) << ZSTD_getErrorName(size);
  frame.resize(size);
  return frame;
}

}  // namespace

std::string CompressPiece(absl::string_view data) { return CompressAtLevel(data, 1); }

// A negative level leaves out the entropy coding of literals.
std::string CompressPieceQuickly(absl::string_view data) { return CompressAtLevel(data, -1); }

std::optional<std::string> DecompressPiece(absl::string_view frame) {
  // The values for an unknown size and for an error are above the limit, too.
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > env::kNetworkMessageBytesMax) return std::nullopt;
  std::string data(size, '\0');
  if (ZSTD_decompress(data.data(), data.size(), frame.data(), frame.size()) != size) {
    return std::nullopt;
  }
  return data;
}

}  // namespace graphdb::cluster
