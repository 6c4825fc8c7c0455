#include "core/cypher/library/text_chunks.h"

#include <unicode/uchar.h>

#include <algorithm>
#include <cstdint>

#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/cypher/library/unicode_text.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kTextChunkBytes = 4096;
// ICU takes quadratic time to order a run of combining marks.
constexpr size_t kTextRunBytesMax = 4096;  // text_run_bytes_max

// The lower case of a sigma depends on the letters around it, whatever punctuation lies between.
bool AffectsSigma(uint32_t point) {
  return point == U'\u03a3' ||
         u_hasBinaryProperty(static_cast<UChar32>(point), UCHAR_CASE_IGNORABLE) != 0;
}

size_t FirstChunkBytes(absl::string_view text) {
  size_t at = std::min(kTextChunkBytes, text.size());
  for (bool may_end = false; at < text.size();) {
    const CodePoint point = DecodeUtf8(text.substr(at));
    const bool plain = point.bytes > 0 && !AffectsSigma(point.value);
    if (plain && may_end && BeginsNormalizationUnit(point.value)) break;
    if (at >= kTextChunkBytes + kTextRunBytesMax) break;
    may_end = plain;
    at += std::max(point.bytes, 1u);
  }
  return at;
}

}  // namespace

absl::Status ForEachChunk(EvalContext& context, absl::string_view text,
                          absl::FunctionRef<absl::Status(absl::string_view)> visit) {
  for (;;) {
    const absl::string_view chunk = text.substr(0, FirstChunkBytes(text));
    GRAPHDB_RETURN_IF_ERROR(visit(chunk));
    text.remove_prefix(chunk.size());
    if (text.empty()) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, chunk.size()));
  }
}

absl::StatusOr<std::string> MapChunks(EvalContext& context, absl::string_view text,
                                      absl::FunctionRef<std::string(absl::string_view)> map) {
  std::string out;
  GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context, text, [&](absl::string_view chunk) {
    out += map(chunk);
    return absl::OkStatus();
  }));
  return out;
}

absl::Status ForEachCodePoint(EvalContext& context, absl::string_view text,
                              absl::FunctionRef<absl::Status(char32_t)> visit) {
  return ForEachChunk(context, text, [visit](absl::string_view chunk) {
    for (const char32_t point : CodePointsOf(chunk)) GRAPHDB_RETURN_IF_ERROR(visit(point));
    return absl::OkStatus();
  });
}

absl::StatusOr<size_t> CountCodePoints(EvalContext& context, absl::string_view text) {
  size_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context, text, [&count](absl::string_view chunk) {
    count += CodePointsOf(chunk).size();
    return absl::OkStatus();
  }));
  return count;
}

}  // namespace graphdb::cypher
