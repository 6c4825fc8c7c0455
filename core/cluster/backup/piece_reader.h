// PieceReader: reads and verifies a list of pieces in order, and fetches ahead.
//
// Every error names the object: kDataLoss if it is missing, damaged or belongs elsewhere. After an
// error, Next reads the same object again.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/piece.h"
#include "core/env/object_store.h"
#include "core/env/task.h"
#include "core/env/workers.h"
#include "proto/backup.pb.h"

namespace graphdb::cluster::backup {

absl::StatusOr<v1::BackupPiece> DecodeManifest(const std::string& name, absl::string_view object);
Task<absl::StatusOr<v1::BackupPiece>> ReadManifest(env::ObjectStore& store, Piece piece,
                                                   Retry retry);

class PieceReader {
 public:
  // `store` outlives the reader, and `workers` and `retry` may be null.
  PieceReader(env::ObjectStore& store, env::Workers* workers, std::vector<Piece> pieces,
              Retry retry);

  bool done() const { return position_ == pieces_.size(); }
  // The index of the piece that Next reads from.
  size_t position() const { return position_; }
  uint64_t fetched_bytes() const { return fetched_bytes_; }

  // The data of one part or manifest. Requires !done().
  Task<absl::StatusOr<std::string>> Next();
  void SkipPiece();

 private:
  using Fetch = Completion<absl::StatusOr<std::string>>;

  void FetchAhead();
  Task<absl::StatusOr<std::string>> Take(std::string name);

  env::ObjectStore& store_;
  env::Workers* const workers_;
  const std::vector<Piece> pieces_;
  const Retry retry_;
  size_t position_ = 0;
  std::optional<v1::BackupPiece> manifest_;  // of that piece, once it has been read
  int parts_read_ = 0;
  std::map<std::string, Fetch> fetches_;  // by the object's name
  uint64_t fetched_bytes_ = 0;
};

}  // namespace graphdb::cluster::backup
