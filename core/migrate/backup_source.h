// BackupSource: one moment of a continuous backup, as the input of a Restore (rule B4).
//
//   GRAPHDB_ASSIGN_OR_RETURN(auto source, BackupSource::Open(store, wish, pump));
//   Restore::Ports ports{*source, engine, load, scheduler, source.get()};
//
// Errors name the object that is missing, damaged or foreign. Calls block.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/cluster/backup/piece_reader.h"
#include "core/cluster/backup/route.h"
#include "core/env/import_source.h"
#include "core/migrate/restore.h"

namespace graphdb::migrate {

class BackupSource final : public env::ImportSource, public LaterChanges {
 public:
  using Pump = std::function<void()>;  // as in env::RunBlocking
  using OnProgress = std::function<void(uint64_t bytes_done, uint64_t bytes)>;

  // `store` outlives the source. Without `retry`, a call to it is not repeated.
  static absl::StatusOr<std::unique_ptr<BackupSource>> Open(
      env::ObjectStore& store, cluster::backup::Wish wish, Pump pump,
      const cluster::backup::Retry& retry = nullptr);

  const cluster::backup::Route& route() const { return route_; }
  void set_on_progress(OnProgress on_progress) { on_progress_ = std::move(on_progress); }

  // The text of the full snapshot. `offset` must follow the bytes of the last call.
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override;

  absl::Status Advance(snapshot::SnapshotHeader* header) const override;
  bool done() const override { return log_.done(); }
  absl::Status Next(absl::FunctionRef<absl::Status(const snapshot::SnapshotRecord&)> add) override;

 private:
  BackupSource(env::ObjectStore& store, cluster::backup::Route route, Pump pump,
               const cluster::backup::Retry& retry);

  absl::StatusOr<std::string> NextData(cluster::backup::PieceReader& reader);

  const cluster::backup::Route route_;
  const Pump pump_;
  cluster::backup::PieceReader full_;
  cluster::backup::PieceReader log_;
  v1::BackupPiece last_manifest_;  // of the log, without its data
  std::string text_;               // of the full snapshot
  size_t text_read_ = 0;
  uint64_t total_bytes_ = 0;
  OnProgress on_progress_;
};

}  // namespace graphdb::migrate
