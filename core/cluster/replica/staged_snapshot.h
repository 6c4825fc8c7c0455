// StagedSnapshot: a whole-shard snapshot as a file beside the log, complete and durable, which
// is to replace what the engine has of its group (rule L6). docs/formats/engine-records.md.
//
//   StagedReader reader(disk, staged);
//   while (!reader.done()) bytes = reader.Next(piece_bytes);  // an error: don't believe the rest
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/coding.h"
#include "core/env/disk.h"
#include "core/raft/log/node_log.h"

namespace graphdb::cluster {

inline constexpr char kStagedPrefix[] = "stage-";  // of the files' names

// What the log's `installing` record carries, so that a start can redo it.
struct StagedSnapshot {
  std::string file;
  uint64_t bytes = 0;
  uint32_t crc32c = 0;
  std::string meta;  // encoded raft snapshot message
};

// A staged file holds every key of the group with its value, in the order of keys.
void PutStagedPair(std::string* file, absl::string_view key, absl::string_view value);
// Takes one off the front; false where the bytes end before it does.
bool TakeStagedPair(ByteReader* in, absl::string_view* key, absl::string_view* value);

std::string EncodeManifest(const StagedSnapshot& staged);
absl::StatusOr<StagedSnapshot> DecodeManifest(absl::string_view bytes);

// Reads a staged file once, from its beginning to its end, by pieces.
class StagedReader {
 public:
  // Both outlive it.
  StagedReader(env::Disk& disk, const StagedSnapshot& staged) : disk_(disk), staged_(staged) {}

  bool done() const { return offset_ == staged_.bytes; }
  // What follows, `bytes_max` at most. kDataLoss: the file is missing or too short, or, with its
  // last piece, what was read since its beginning has another checksum. REQUIRES: !done().
  absl::StatusOr<std::string> Next(uint64_t bytes_max);

 private:
  env::Disk& disk_;
  const StagedSnapshot& staged_;
  uint64_t offset_ = 0;
  uint32_t crc_ = 0;  // of the file up to offset_
};

// Reads the whole file, which takes long: while a node starts. kDataLoss.
absl::Status VerifyStaged(env::Disk& disk, const StagedSnapshot& staged);

// What is left of transfers that a crash cut off. Files that the log counts on stay.
void RemoveCutOffSnapshots(env::Disk& disk, const raft::RecoveredLog& log);

}  // namespace graphdb::cluster
