#include "core/migrate/backup_source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_proto.h"
#include "core/shard/change_log.h"

namespace graphdb::migrate {

using cluster::backup::Piece;
using cluster::backup::Route;

BackupSource::BackupSource(env::ObjectStore& store, Route route, Pump pump,
                           const cluster::backup::Retry& retry)
    : route_(std::move(route)),
      pump_(std::move(pump)),
      full_(store, nullptr, {route_.pieces.full}, retry),
      log_(store, nullptr, route_.pieces.logs, retry),
      total_bytes_(route_.pieces.full.bytes) {
  for (const Piece& piece : route_.pieces.logs) total_bytes_ += piece.bytes;
}

absl::StatusOr<std::unique_ptr<BackupSource>> BackupSource::Open(
    env::ObjectStore& store, cluster::backup::Wish wish, Pump pump,
    const cluster::backup::Retry& retry) {
  GRAPHDB_ASSIGN_OR_RETURN(Route route,
                           env::RunBlocking(PlanRoute(store, std::move(wish), retry), pump));
  std::unique_ptr<BackupSource> source(new BackupSource(store, std::move(route), pump, retry));
  const cluster::backup::Stretch& pieces = source->route_.pieces;
  if (pieces.logs.empty()) return source;
  GRAPHDB_ASSIGN_OR_RETURN(source->last_manifest_,
                           env::RunBlocking(ReadManifest(store, pieces.last(), retry), pump));
  source->last_manifest_.clear_data();
  if (!source->last_manifest_.catalogs().empty()) return source;
  return absl::DataLossError(pieces.last().ObjectName() + " lacks the schema and the users");
}

absl::StatusOr<std::string> BackupSource::NextData(cluster::backup::PieceReader& reader) {
  absl::StatusOr<std::string> data = env::RunBlocking(reader.Next(), pump_);
  if (on_progress_) on_progress_(full_.fetched_bytes() + log_.fetched_bytes(), total_bytes_);
  return data;
}

absl::StatusOr<std::string> BackupSource::Read(uint64_t /*offset*/, uint64_t bytes) {
  while (text_read_ == text_.size() && !full_.done()) {
    GRAPHDB_ASSIGN_OR_RETURN(text_, NextData(full_));
    text_read_ = 0;
  }
  std::string text = text_.substr(text_read_, bytes);
  text_read_ += text.size();
  return text;
}

absl::Status BackupSource::Advance(snapshot::SnapshotHeader* header) const {
  const Piece& full = route_.pieces.full;
  if (snapshot::HistoryId(*header) != full.history || header->to_seq != full.to) {
    return absl::DataLossError(absl::StrCat(full.ObjectName(), " does not belong here; it has ",
                                            "timestamp ", header->to_seq.value(), " of history ",
                                            snapshot::HistoryId(*header)));
  }
  // The same moment has the same id, whichever pieces lead to it.
  header->snapshot_id = Sha256Of(absl::StrCat(full.history, route_.at.value()))
                            .ToHex()
                            .substr(0, full.history.size());
  if (route_.pieces.logs.empty()) return absl::OkStatus();
  header->to_seq = route_.at;
  header->id_bound = std::max(header->id_bound, last_manifest_.id_bound());
  const v1::BackupCatalog* catalog = &last_manifest_.catalogs(0);
  for (const v1::BackupCatalog& later : last_manifest_.catalogs()) {
    if (later.timestamp() <= route_.at.value() || GRAPHDB_MUTANT("rule-B4.catalog-of-moment")) {
      catalog = &later;
    }
  }
  header->indexes = graph::FromProto(catalog->indexes());
  header->users.emplace();
  for (const v1::User& user : catalog->users()) {
    const auto role = static_cast<graph::UserRecord::Role>(user.role());
    header->users->push_back({user.name(), role, user.password_hash()});
  }
  return absl::OkStatus();
}

absl::Status BackupSource::Next(
    absl::FunctionRef<absl::Status(const snapshot::SnapshotRecord&)> add) {
  const size_t index = log_.position();
  const Piece& piece = route_.pieces.logs[index];
  const Timestamp from = index == 0 ? route_.pieces.full.to : route_.pieces.logs[index - 1].to;
  const Timestamp to = std::min(piece.to, route_.at);
  GRAPHDB_CHECK_SIM(full_.done() && piece.from <= from && from < to)
      << piece.ObjectName() << " does not continue timestamp " << from.value();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string data, NextData(log_));
  const auto add_record = [&](const v1::ChangeRecord& record) -> absl::Status {
    const Timestamp at(record.commit_ts());
    if (at <= from || (at > to && !GRAPHDB_MUTANT("rule-B4.stops-at-moment")))
      return absl::OkStatus();
    for (const v1::TxnWrite& write : record.writes()) {
      GRAPHDB_RETURN_IF_ERROR(snapshot::ParseElementKey(write.key()).status());
      GRAPHDB_RETURN_IF_ERROR(add({write.key(), at, write.value(), write.tombstone()}));
    }
    return absl::OkStatus();
  };
  return cluster::backup::AboutObject(piece.ObjectName(),
                                      shard::ForEachPackedChange(data, add_record));
}

}  // namespace graphdb::migrate
