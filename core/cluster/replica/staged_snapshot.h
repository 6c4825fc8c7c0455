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

#include "absl/functional/function_ref.h"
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
  std::string meta;         // encoded raft snapshot message
  bool compressed = false;  // the file is a sequence of frames, which hold the pairs
};

// A staged file holds every key of the group with its value, in the order of keys.
void PutStagedPair(std::string* file, absl::string_view key, absl::string_view value);
// Takes one off the front; false where the bytes end before it does.
bool TakeStagedPair(ByteReader* in, absl::string_view* key, absl::string_view* value);

// Appends a result of CompressPiece to a compressed file.
void PutStagedFrame(std::string* file, absl::string_view frame);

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

// Turns the bytes of a staged file into its pairs. It may be used on any thread, one at a time.
class StagedPairs {
 public:
  using Visit = absl::FunctionRef<absl::Status(absl::string_view key, absl::string_view value)>;

  // `staged` outlives it.
  explicit StagedPairs(const StagedSnapshot& staged) : staged_(staged) {}

  void Append(absl::string_view bytes);
  // Whether Take has a frame to work on without further bytes.
  bool has_frame() const;
  // Visits the whole pairs that it has, after decompressing at most one frame. kDataLoss.
  absl::Status Take(Visit visit);
  // False if the bytes so far end within a frame or a pair.
  bool empty() const { return frames_.empty() && pairs_.empty(); }

 private:
  const StagedSnapshot& staged_;
  std::string frames_;
  std::string pairs_;
};

// Reads the whole file, which takes long: while a node starts. kDataLoss.
absl::Status VerifyStaged(env::Disk& disk, const StagedSnapshot& staged);

// What is left of transfers that a crash cut off. Files that the log counts on stay.
void RemoveCutOffSnapshots(env::Disk& disk, const raft::RecoveredLog& log);

}  // namespace graphdb::cluster
