#include "core/cluster/backup/piece.h"

#include <zstd.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/env/object_store.h"

namespace graphdb::cluster::backup {
namespace {

constexpr absl::string_view kMagic = "GDBPIECE";
constexpr char kFormat = 1;
constexpr size_t kHistoryBytes = 32;
constexpr int kCompressionLevel = 1;

}  // namespace

std::string Piece::ObjectName(uint32_t part) const {
  return absl::StrFormat(
      "%s/%020d/%s-%020d-%020d-%d%s", history, chain.value(), full ? "full" : "log", from.value(),
      to.value(), std::max<int64_t>(unix_ms, 0), part == 0 ? "" : absl::StrFormat(".%08d", part));
}

v1::Moment Piece::End() const {
  v1::Moment moment;
  moment.set_timestamp(to.value());
  moment.set_unix_ms(unix_ms);
  return moment;
}

std::string ClaimName(absl::string_view history, absl::string_view token) {
  return absl::StrCat(history, "/writer-", token);
}

bool IsHistoryId(absl::string_view text) {
  return text.size() == kHistoryBytes &&
         text.find_first_not_of("0123456789abcdef") == absl::string_view::npos;
}

std::optional<PieceObject> ParseObjectName(absl::string_view name) {
  const std::vector<absl::string_view> words = absl::StrSplit(name, absl::ByAnyChar("/-."));
  if (words.size() < 6 || !IsHistoryId(words[0])) return std::nullopt;
  PieceObject object;
  uint64_t chain = 0;
  uint64_t from = 0;
  uint64_t to = 0;
  int64_t unix_ms = 0;
  if (!absl::SimpleAtoi(words[1], &chain) || !absl::SimpleAtoi(words[3], &from) ||
      !absl::SimpleAtoi(words[4], &to) || !absl::SimpleAtoi(words[5], &unix_ms) || from >= to ||
      (words.size() > 6 && !absl::SimpleAtoi(words[6], &object.part))) {
    return std::nullopt;
  }
  object.piece = {std::string(words[0]), Timestamp(chain), words[2] == "full",
                  Timestamp(from),       Timestamp(to),    unix_ms};
  return object.piece.ObjectName(object.part) == name ? std::optional(object) : std::nullopt;
}

uint32_t EncoderVersion() { return ZSTD_versionNumber(); }

std::string EncodeObject(absl::string_view content) {
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(),
                                                                   ZSTD_freeCCtx);
  GRAPHDB_CHECK(context != nullptr) << "out of memory";
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kCompressionLevel);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  std::string object(kMagic);
  object.push_back(kFormat);
  const size_t head = object.size();
  object.resize(head + ZSTD_compressBound(content.size()));
  const size_t size = ZSTD_compress2(context.get(), object.data() + head, object.size() - head,
                                     content.data(), content.size());
  GRAPHDB_CHECK(ZSTD_isError(size) == 0) << ZSTD_getErrorName(size);
  object.resize(head + size);
  return object;
}

absl::StatusOr<std::string> DecodeObject(absl::string_view object) {
  if (!absl::ConsumePrefix(&object, kMagic) || object.empty()) {
    return absl::DataLossError("it is damaged: it does not begin like an object of a backup");
  }
  if (object[0] != kFormat) {
    return absl::FailedPreconditionError(
        absl::StrCat("it has format ", static_cast<unsigned char>(object[0]) + 0,
                     ", so it is damaged or was written by a later release"));
  }
  object.remove_prefix(1);
  // The values for an unknown size and for an error are above the limit, too.
  const uint64_t size = ZSTD_getFrameContentSize(object.data(), object.size());
  if (size > env::kObjectBytesMax) return absl::DataLossError("it is damaged: its size is wrong");
  std::string content(size, '\0');
  const size_t result = ZSTD_decompress(content.data(), size, object.data(), object.size());
  if (result == size) return content;
  return absl::DataLossError(absl::StrCat("it is damaged: ", ZSTD_getErrorName(result)));
}

bool IsDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
}

absl::Status AboutObject(absl::string_view name, const absl::Status& status) {
  if (status.ok()) return status;
  if (absl::IsNotFound(status)) return absl::DataLossError(absl::StrCat(name, " is missing"));
  return {status.code(), absl::StrCat(name, ": ", status.message())};
}

}  // namespace graphdb::cluster::backup
