#include "prod/milestone2/backup_archive.h"

#include <archive.h>
#include <archive_entry.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/milestone2/json_fields.h"
#include "prod/milestone2/messages.h"
#include "prod/milestone2/scratch_folder.h"
#include "prod/milestone2/snapshot_forms.h"

namespace graphdb::milestone2 {
namespace {

constexpr char kManifestName[] = "manifest.json";
constexpr size_t kManifestBytesMax = 64 << 20;

struct Member {
  uint64_t size = 0;
  std::string sha256;
};

struct Contents {
  std::map<std::string, Member> members;
  std::string manifest;
};

bool IsUnpacked(const std::string& name) {
  return name == kSnapshotName || name == kLogName || name == kSnappyLogName;
}

std::string Normalized(absl::string_view path) {
  return std::string(absl::StripPrefix(path, "./"));
}

absl::Status Damaged(archive* reader) {
  const char* const why = archive_error_string(reader);
  return absl::DataLossError(
      absl::StrCat("the archive is damaged or truncated", why ? ": " : "", why ? why : ""));
}

absl::Status ReadMember(archive* reader, const std::string& name, const std::string& folder,
                        Contents* contents) {
  if (contents->members.contains(name)) {
    return absl::DataLossError(absl::StrCat("the archive holds ", Quote(name), " twice"));
  }
  Member& member = contents->members[name];
  std::ofstream file;
  if (IsUnpacked(name)) file.open(absl::StrCat(folder, "/", name), std::ios::binary);
  Sha256 hash;
  std::string buffer(Input::kBufferBytes, '\0');
  while (const la_ssize_t count = archive_read_data(reader, buffer.data(), buffer.size())) {
    if (count < 0) return Damaged(reader);
    const absl::string_view bytes(buffer.data(), static_cast<size_t>(count));
    hash.Update(bytes);
    member.size += bytes.size();
    if (file.is_open()) file.write(bytes.data(), count);
    if (name != kManifestName) continue;
    if (member.size > kManifestBytesMax) return absl::DataLossError("manifest.json is too large");
    absl::StrAppend(&contents->manifest, bytes);
  }
  member.sha256 = hash.Finish().ToHex();
  if (file.is_open()) file.close();
  return file.fail() ? ScratchError(folder, std::strerror(errno)) : absl::OkStatus();
}

absl::StatusOr<Contents> ReadArchive(const std::string& path, const std::string& folder) {
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_format_tar(reader.get());
  if (archive_read_open_filename(reader.get(), path.c_str(), Input::kBufferBytes) != ARCHIVE_OK) {
    return Damaged(reader.get());
  }
  Contents contents;
  archive_entry* entry = nullptr;
  for (int next = 0; (next = archive_read_next_header(reader.get(), &entry)) != ARCHIVE_EOF;) {
    // A warning is about a name that the locale cannot show; its bytes are still there.
    if (next != ARCHIVE_OK && next != ARCHIVE_WARN) return Damaged(reader.get());
    const char* const name = archive_entry_pathname(entry);
    if (name == nullptr || archive_entry_filetype(entry) != AE_IFREG) continue;
    GRAPHDB_RETURN_IF_ERROR(ReadMember(reader.get(), Normalized(name), folder, &contents));
  }
  return contents;
}

absl::Status CheckFiles(const nlohmann::json& files, std::map<std::string, Member> unlisted) {
  for (const nlohmann::json& file : files) {
    JsonFields fields(file);
    const std::string name = Normalized(fields.Text("path"));
    const Member expected{fields.Unsigned("size_bytes"),
                          absl::AsciiStrToLower(fields.Text("sha256"))};
    GRAPHDB_RETURN_IF_ERROR(fields.status());
    const auto member = unlisted.find(name);
    if (member == unlisted.end()) {
      return absl::DataLossError(absl::StrCat(Quote(name), " is missing from the archive"));
    }
    if (member->second.size != expected.size || member->second.sha256 != expected.sha256) {
      return absl::DataLossError(
          absl::StrCat(Quote(name), " is damaged: its size or SHA-256 is not the listed one"));
    }
    unlisted.erase(member);
  }
  for (const auto& [name, member] : unlisted) {
    if (IsUnpacked(name)) return absl::DataLossError(absl::StrCat(Quote(name), " is not listed"));
  }
  return absl::OkStatus();
}

absl::Status CheckManifest(const Contents& contents) {
  const absl::StatusOr<nlohmann::json> manifest = ParseJson(contents.manifest);
  GRAPHDB_RETURN_IF_ERROR(manifest.status());
  JsonFields fields(*manifest);
  const uint64_t version = fields.Unsigned("manifest_version");
  const std::string mode = fields.Text("snapshot_mode");
  GRAPHDB_RETURN_IF_ERROR(fields.status());
  if (version != 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("manifest_version is ", version, "; expected 1"));
  }
  if (mode == "mmap") return MmapNotSupported();
  if (mode != "json" && mode != "none") {
    return absl::InvalidArgumentError(
        absl::StrCat("snapshot_mode is ", Quote(mode), "; expected json or none"));
  }
  if (mode == "json" && !contents.members.contains(kSnapshotName)) {
    return absl::DataLossError("snapshot_mode is json, but the archive has no snapshot.json");
  }
  if (mode == "none" && contents.members.contains(kMmapSnapshotName)) return MmapNotSupported();
  const auto files = manifest->find("files");
  if (files == manifest->end()) return absl::DataLossError("the list of files is missing");
  return CheckFiles(*files, contents.members);
}

absl::Status CheckUnpacked(const Contents& contents, const std::string& folder) {
  for (const auto& [name, member] : contents.members) {
    if (!IsUnpacked(name)) continue;
    std::ifstream file(absl::StrCat(folder, "/", name), std::ios::binary);
    Sha256 hash;
    std::string buffer(Input::kBufferBytes, '\0');
    while (file.read(buffer.data(), Input::kBufferBytes).gcount() > 0) {
      hash.Update({buffer.data(), static_cast<size_t>(file.gcount())});
    }
    if (hash.Finish().ToHex() == member.sha256) continue;
    return absl::UnavailableError(
        absl::StrCat("the temporary file ", folder, "/", name, " is damaged; check the disk"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status UnpackBackup(const std::string& archive_file, const std::string& folder,
                          absl::FunctionRef<absl::Status()> load) {
  std::error_code error;
  std::filesystem::create_directories(folder + "/wal", error);
  if (error) return ScratchError(folder, error.message());
  GRAPHDB_ASSIGN_OR_RETURN(const Contents contents, ReadArchive(archive_file, folder));
  if (!contents.members.contains(kManifestName)) {
    return absl::DataLossError(
        "the file is a tar archive without manifest.json, so it is not a complete Milestone 2 "
        "backup; extract the snapshot or data folder from it first");
  }
  GRAPHDB_RETURN_IF_ERROR(At(kManifestName, CheckManifest(contents)));
  absl::Status loaded = load();
  GRAPHDB_RETURN_IF_ERROR(CheckUnpacked(contents, folder));
  return loaded;
}

}  // namespace graphdb::milestone2
