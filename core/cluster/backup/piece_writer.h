// PieceWriter: stores one piece, part by part.
//
//   PieceWriter writer(store, workers, piece, options);
//   for (...) { writer.data()->append(...); GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Flush()); }
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Finish(manifest));
//
// Invariant: the manifest is written only after every part is durable (rule B2).
//
// Deterministic thread only, except that a worker may append to data() between two calls.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/cluster/backup/piece.h"
#include "core/env/object_store.h"
#include "core/env/task.h"
#include "core/env/workers.h"
#include "proto/backup.pb.h"

namespace graphdb::cluster::backup {

class PieceWriter {
 public:
  struct Options {
    size_t part_bytes = 0;
    // Waits after the given number of failed attempts to store an object. False: give up.
    std::function<Task<bool>(int failures)> pause;
  };

  // `store` outlives the writer, and `workers` may be null.
  PieceWriter(env::ObjectStore& store, env::Workers* workers, Piece piece, Options options);

  std::string* data() { return &data_; }
  uint32_t parts() const { return static_cast<uint32_t>(hashes_.size()); }
  uint64_t stored_bytes() const { return stored_bytes_; }
  const std::vector<std::string>& hashes() const { return hashes_; }

  // Takes over the parts that are already stored. Call it first.
  void Continue(std::vector<std::string> hashes, uint64_t stored_bytes);
  // Stores data() as a part if it is large enough for one.
  Task<absl::Status> Flush();
  Task<absl::Status> Finish(v1::BackupPiece manifest);
  // Removes the parts of a piece that has failed, unless its manifest may exist.
  Task<absl::Status> Discard();

 private:
  Task<absl::Status> Store(uint32_t part, std::string content);

  env::ObjectStore& store_;
  env::Workers* const workers_;
  const Piece piece_;
  const Options options_;
  std::string data_;
  std::vector<std::string> hashes_;
  uint64_t stored_bytes_ = 0;
  bool finishing_ = false;
};

}  // namespace graphdb::cluster::backup
