#include "core/bolt/memory.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::bolt {

MemoryHold& MemoryHold::operator=(MemoryHold&& other) noexcept {
  if (this == &other) return *this;
  Release();
  pool_ = std::move(other.pool_);
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

absl::Status MemoryHold::Resize(size_t bytes) {
  if (bytes == bytes_) return absl::OkStatus();
  if (pool_ != nullptr) {
    GRAPHDB_RETURN_IF_ERROR(pool_->Resize(bytes_, bytes));
  } else if (bytes > kUnpooledBytesMax) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "a message or the unread results need more than ", kUnpooledBytesMax, " bytes of memory"));
  }
  bytes_ = bytes;
  return absl::OkStatus();
}

void MemoryHold::Release() {
  const absl::Status shrunk = Resize(0);
  GRAPHDB_CHECK(shrunk.ok());
}

}  // namespace graphdb::bolt
