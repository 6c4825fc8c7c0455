#include "prod/rocks/manifest_guard.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {
namespace {

constexpr absl::string_view kExtentMagic = "GDBEXTNT";
constexpr uint32_t kExtentVersion = 1;
constexpr absl::string_view kManifestPrefix = "MANIFEST-";

// RocksDB's log format: a record has a masked checksum (4 bytes), a length (2) and a type (1). It
// does not cross the end of a block, where less space than a header is left unused.
constexpr size_t kManifestBlockBytes = 32 << 10;
constexpr size_t kRecordHeaderBytes = 7;
constexpr uint32_t kChecksumMask = 0xa282ead8;
constexpr int kChecksumRotation = 15;

std::optional<ManifestExtent> DecodeManifestExtent(absl::string_view bytes) {
  constexpr size_t kNameOffset = 20;
  constexpr size_t kChecksumBytes = 4;
  if (bytes.size() < kNameOffset + kChecksumBytes) return std::nullopt;
  ManifestExtent extent{
      .name = std::string(bytes.substr(kNameOffset, bytes.size() - kNameOffset - kChecksumBytes)),
      .bytes = LoadFixed64(bytes.data() + kNameOffset - sizeof(uint64_t))};
  if (EncodeManifestExtent(extent) != bytes) return std::nullopt;
  return extent;
}

// Returns the number of bytes at the start of the block that are intact records.
size_t IntactBytes(absl::string_view block) {
  size_t offset = 0;
  while (block.size() - offset >= kRecordHeaderBytes) {
    ByteReader in(block.substr(offset));
    uint32_t checksum = 0;
    uint16_t length = 0;
    absl::string_view covered;  // the type and the payload
    if (!in.Fixed32(&checksum) || !in.Fixed16(&length) || !in.Raw(size_t{1} + length, &covered) ||
        std::rotr(Crc32c(covered), kChecksumRotation) + kChecksumMask != checksum) {
      return offset;
    }
    offset += kRecordHeaderBytes + length;
  }
  return kManifestBlockBytes - offset < kRecordHeaderBytes ? block.size() : offset;
}

absl::Status CheckRecords(rocksdb::FileSystem& files, const std::string& path, uint64_t bytes) {
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  GRAPHDB_RETURN_IF_ERROR(ToStatus(files.NewRandomAccessFile(path, {}, &file, nullptr)));
  std::string buffer(kManifestBlockBytes, '\0');
  for (uint64_t offset = 0; offset < bytes; offset += kManifestBlockBytes) {
    const size_t wanted = std::min<uint64_t>(kManifestBlockBytes, bytes - offset);
    rocksdb::Slice block;
    GRAPHDB_RETURN_IF_ERROR(
        ToStatus(file->Read(offset, wanted, {}, &block, buffer.data(), nullptr)));
    const size_t intact = IntactBytes(ToView(block));
    if (intact == wanted) continue;
    return absl::DataLossError(absl::StrCat("engine: ", path, " is damaged or truncated at byte ",
                                            offset + intact, " of ", bytes));
  }
  return absl::OkStatus();
}

}  // namespace

std::string EncodeManifestExtent(const ManifestExtent& extent) {
  std::string out(kExtentMagic);
  PutFixed32(&out, kExtentVersion);
  PutFixed64(&out, extent.bytes);
  out += extent.name;
  PutFixed32(&out, Crc32c(out));
  return out;
}

std::optional<ManifestExtent> SyncedExtent(rocksdb::DB& db) {
  std::vector<std::string> names;
  uint64_t bytes = 0;
  if (!db.GetLiveFiles(names, &bytes, /*flush_memtable=*/false).ok()) return std::nullopt;
  for (const std::string& path : names) {
    const absl::string_view name = absl::StripPrefix(path, "/");
    if (absl::StartsWith(name, kManifestPrefix)) return ManifestExtent{std::string(name), bytes};
  }
  return std::nullopt;
}

absl::Status CheckManifest(rocksdb::Env& env, const std::string& folder,
                           const ManifestExtent& extent) {
  const std::string current = folder + "/CURRENT";
  if (env.FileExists(current).IsNotFound()) {
    return absl::DataLossError(absl::StrCat("engine: ", current, " is missing"));
  }
  std::string text;
  GRAPHDB_RETURN_IF_ERROR(ToStatus(rocksdb::ReadFileToString(&env, current, &text)));
  absl::string_view name = text;
  const bool well_formed =
      absl::ConsumeSuffix(&name, "\n") && absl::StartsWith(name, kManifestPrefix) &&
      name.find_first_not_of("0123456789", kManifestPrefix.size()) == name.npos;
  if (!well_formed) return absl::DataLossError(absl::StrCat("engine: ", current, " is damaged"));
  const std::string path = absl::StrCat(folder, "/", name);
  if (env.FileExists(path).IsNotFound()) {
    return absl::DataLossError(
        absl::StrCat("engine: ", current, " names ", name, ", which is missing"));
  }
  return name == extent.name ? CheckRecords(*env.GetFileSystem(), path, extent.bytes)
                             : absl::OkStatus();
}

absl::Status ManifestGuard::Check(rocksdb::Env& env, const std::string& folder) {
  std::string bytes;
  const std::string path = absl::StrCat(folder, "/", kManifestExtentName);
  if (!rocksdb::ReadFileToString(&env, path, &bytes).ok()) return absl::OkStatus();
  const std::optional<ManifestExtent> extent = DecodeManifestExtent(bytes);
  return extent.has_value() ? CheckManifest(env, folder, *extent) : absl::OkStatus();
}

void ManifestGuard::Record(rocksdb::DB& db) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const std::optional<ManifestExtent> extent = SyncedExtent(db);
  if (!extent.has_value()) return;
  std::string bytes = EncodeManifestExtent(*extent);
  if (bytes == recorded_) return;
  const std::string path = absl::StrCat(db.GetName(), "/", kManifestExtentName);
  const std::string temporary = path + ".tmp";
  if (rocksdb::WriteStringToFile(db.GetEnv(), bytes, temporary).ok() &&
      db.GetEnv()->RenameFile(temporary, path).ok()) {
    recorded_ = std::move(bytes);
  }
}

}  // namespace graphdb::prod
