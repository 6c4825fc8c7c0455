#include "core/storage/packed_versions.h"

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
