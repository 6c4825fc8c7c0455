#include "core/cluster/replica/staged_snapshot.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/replica/piece_codec.h"

namespace graphdb::cluster {
namespace {

constexpr uint8_t kPlainFormat = 1;
constexpr uint8_t kCompressedFormat = 2;
constexpr Threshold kReadBytes{"snapshot-read-bytes", 1u << 20};

}  // namespace

void PutStagedPair(std::string* file, absl::string_view key, absl::string_view value) {
  PutBytes(file, key);
  PutBytes(file, value);
}

bool TakeStagedPair(ByteReader* in, absl::string_view* key, absl::string_view* value) {
  return in->Bytes(key) && in->Bytes(value);
}

void PutStagedFrame(std::string* file, absl::string_view frame) { PutBytes(file, frame); }

std::string EncodeManifest(const StagedSnapshot& staged) {
  std::string out;
  out.push_back(static_cast<char>(staged.compressed ? kCompressedFormat : kPlainFormat));
  PutBytes(&out, staged.file);
  PutFixed64(&out, staged.bytes);
  PutFixed32(&out, staged.crc32c);
  PutBytes(&out, staged.meta);
  return out;
}

absl::StatusOr<StagedSnapshot> DecodeManifest(absl::string_view bytes) {
  ByteReader in(bytes);
  StagedSnapshot staged;
  uint8_t format = 0;
  absl::string_view file, meta;
  if (!in.Fixed8(&format) || format < kPlainFormat || format > kCompressedFormat) {
    return absl::FailedPreconditionError(absl::StrCat("snapshot manifest of format ", +format,
                                                      ", this program reads formats up to ",
                                                      +kCompressedFormat));
  }
  if (!in.Bytes(&file) || !in.Fixed64(&staged.bytes) || !in.Fixed32(&staged.crc32c) ||
      !in.Bytes(&meta) || !in.empty()) {
    return absl::DataLossError("snapshot manifest is not whole");
  }
  staged.file = std::string(file);
  staged.meta = std::string(meta);
  staged.compressed = format == kCompressedFormat;
  return staged;
}

absl::StatusOr<std::string> StagedReader::Next(uint64_t bytes_max) {
  absl::StatusOr<std::string> bytes =
      disk_.Read(staged_.file, offset_, std::min(bytes_max, staged_.bytes - offset_));
  // The log counts on it.
  if (absl::IsNotFound(bytes.status())) {
    return absl::DataLossError(
        absl::StrCat("file ", staged_.file, " is missing, expected ", staged_.bytes, " bytes"));
  }
  if (!bytes.ok()) return bytes;
  crc_ = Crc32c(*bytes, crc_);
  offset_ += bytes->size();
  if (bytes->empty() || (done() && crc_ != staged_.crc32c)) {
    return absl::DataLossError(
        absl::StrFormat("file %s: %d bytes with crc32c %08x, expected %d bytes with %08x",
                        staged_.file, offset_, crc_, staged_.bytes, staged_.crc32c));
  }
  return bytes;
}

void StagedPairs::Append(absl::string_view bytes) {
  (staged_.compressed ? frames_ : pairs_).append(bytes.data(), bytes.size());
}

bool StagedPairs::has_frame() const {
  absl::string_view frame;
  return ByteReader(frames_).Bytes(&frame);
}

absl::Status StagedPairs::Take(Visit visit) {
  ByteReader frames(frames_);
  if (absl::string_view frame; frames.Bytes(&frame)) {
    const std::optional<std::string> data = DecompressPiece(frame);
    if (!data.has_value()) {
      return absl::DataLossError(absl::StrCat("file ", staged_.file, " has a damaged frame"));
    }
    pairs_.append(*data);
    frames_.erase(0, frames_.size() - frames.rest().size());
  }
  ByteReader in(pairs_);
  size_t used = 0;
  for (absl::string_view key, value; TakeStagedPair(&in, &key, &value);) {
    used = pairs_.size() - in.rest().size();
    GRAPHDB_RETURN_IF_ERROR(visit(key, value));
  }
  pairs_.erase(0, used);
  return absl::OkStatus();
}

absl::Status VerifyStaged(env::Disk& disk, const StagedSnapshot& staged) {
  StagedReader reader(disk, staged);
  while (!reader.done()) GRAPHDB_RETURN_IF_ERROR(reader.Next(kReadBytes()).status());
  return absl::OkStatus();
}

void RemoveCutOffSnapshots(env::Disk& disk, const raft::RecoveredLog& log) {
  std::set<std::string> needed;
  for (const auto& [shard, group] : log.groups) {
    if (!group.installing.has_value()) continue;
    const absl::StatusOr<StagedSnapshot> staged = DecodeManifest(group.installing->manifest);
    if (!staged.ok()) return;  // the group's start says so
    needed.insert(staged->file);
  }
  const absl::StatusOr<std::vector<std::string>> names = disk.List();
  if (!names.ok()) return;  // at the next start
  for (const std::string& name : *names) {
    if (!absl::StartsWith(name, kStagedPrefix) || needed.count(name) > 0) continue;
    disk.Remove(name, [](absl::Status) {});
  }
}

}  // namespace graphdb::cluster
