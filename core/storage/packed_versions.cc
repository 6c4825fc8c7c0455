#include "core/storage/packed_versions.h"

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/storage/keys.h"

namespace graphdb::storage {

void PackVersion(const VersionView& version, std::string* packed) {
  PutBytes(packed, version.key);
  PutVarint64(packed, version.ts.value());
  packed->push_back(version.tombstone ? 1 : 0);
  if (!version.tombstone) PutBytes(packed, version.value);
}

void EngineVersion::Assign(const VersionView& version) {
  const absl::string_view record = version.tombstone ? absl::string_view() : version.value;
  key_bytes_ = version.key.size() + sizeof(uint64_t);
  value_bytes_ = 1 + record.size();
  if (bytes_.size() < key_bytes_ + value_bytes_) bytes_.resize(key_bytes_ + value_bytes_);
  char* const value = StoreBig(absl::c_copy(version.key, bytes_.data()), ~version.ts.value());
  *value = version.tombstone ? 0 : 1;
  absl::c_copy(record, value + 1);
}

absl::Status ForEachVersion(absl::string_view packed,
                            absl::FunctionRef<absl::Status(const VersionView&)> visit) {
  ByteReader in(packed);
  while (!in.empty()) {
    VersionView version;
    uint64_t ts = 0;
    uint8_t tombstone = 0;
    if (!in.Bytes(&version.key) || !in.Varint64(&ts) || ts == 0 || !in.Fixed8(&tombstone) ||
        tombstone > 1 || (tombstone == 0 && !in.Bytes(&version.value))) {
      return absl::InvalidArgumentError("the packed versions are malformed");
    }
    const absl::StatusOr<size_t> length = LogicalKeyLength(version.key);
    if (!length.ok() || *length != version.key.size()) {
      return absl::InvalidArgumentError("a packed version has a malformed key");
    }
    version.ts = Timestamp(ts);
    version.tombstone = tombstone == 1;
    GRAPHDB_RETURN_IF_ERROR(visit(version));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::storage
