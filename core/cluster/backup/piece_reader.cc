#include "core/cluster/backup/piece_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::cluster::backup {
namespace {

constexpr Threshold kManifestsAhead{"backup-manifests-ahead", 8};
constexpr int kPartsAhead = 3;
constexpr size_t kNameBytesShown = 160;

absl::StatusOr<std::string> DecodePart(const std::string& name, absl::string_view object,
                                       const std::string& sha256) {
  const Sha256Digest hash = Sha256Of(object);
  if (std::string(hash.bytes.begin(), hash.bytes.end()) != sha256) {
    return absl::DataLossError(name + " is damaged or belongs elsewhere: its checksum is wrong");
  }
  absl::StatusOr<std::string> content = DecodeObject(object);
  GRAPHDB_RETURN_IF_ERROR(AboutObject(name, content.status()));
  return content;
}

}  // namespace

absl::StatusOr<v1::BackupPiece> DecodeManifest(const std::string& name, absl::string_view object) {
  const absl::StatusOr<std::string> content = DecodeObject(object);
  GRAPHDB_RETURN_IF_ERROR(AboutObject(name, content.status()));
  v1::BackupPiece manifest;
  if (!manifest.ParseFromString(*content)) {
    return AboutObject(name, absl::DataLossError("it is damaged: it is not a manifest"));
  }
  if (manifest.name() == name || GRAPHDB_MUTANT("rule-B4.own-name")) return manifest;
  return absl::DataLossError(
      absl::StrCat(name, " does not belong here; it was written as '",
                   absl::CHexEscape(manifest.name().substr(0, kNameBytesShown)), "'"));
}

Task<absl::StatusOr<v1::BackupPiece>> ReadManifest(env::ObjectStore& store, Piece piece,
                                                   Retry retry) {
  const std::string name = piece.ObjectName();
  for (int failures = 1;; ++failures) {  // ends when `retry` says so
    auto fetch = store.Get(name);
    const absl::StatusOr<std::string> object = co_await fetch;
    if (object.ok()) co_return DecodeManifest(name, *object);
    const bool again = co_await ShouldRepeat(retry, failures, object.status());
    if (!again) co_return AboutObject(name, object.status());
  }
}

PieceReader::PieceReader(env::ObjectStore& store, env::Workers* workers, std::vector<Piece> pieces,
                         Retry retry)
    : store_(store), workers_(workers), pieces_(std::move(pieces)), retry_(std::move(retry)) {}

void PieceReader::FetchAhead() {
  const auto fetch = [this](const std::string& name) {
    if (!fetches_.contains(name)) fetches_.emplace(name, store_.Get(name));
  };
  if (manifest_.has_value()) {
    const int last = std::min(parts_read_ + kPartsAhead, manifest_->part_sha256_size());
    for (int part = parts_read_ + 1; part <= last; ++part) {
      fetch(pieces_[position_].ObjectName(static_cast<uint32_t>(part)));
    }
    return;
  }
  for (size_t i = position_; i < std::min(position_ + kManifestsAhead(), pieces_.size()); ++i) {
    fetch(pieces_[i].ObjectName());
  }
}

Task<absl::StatusOr<std::string>> PieceReader::Take(std::string name) {
  for (int failures = 1;; ++failures) {  // ends when `retry_` says so
    FetchAhead();
    Fetch fetch = fetches_.at(name);
    fetches_.erase(name);
    absl::StatusOr<std::string> object = co_await fetch;
    if (object.ok()) {
      fetched_bytes_ += object->size();
      co_return object;
    }
    const bool again = co_await ShouldRepeat(retry_, failures, object.status());
    if (!again) co_return AboutObject(name, object.status());
  }
}

Task<absl::StatusOr<std::string>> PieceReader::Next() {
  constexpr auto kLane = env::Workers::Lane::kBackground;
  GRAPHDB_CHECK(!done());
  GRAPHDB_CHECK_SIM(manifest_.has_value() ? manifest_->name() == pieces_[position_].ObjectName()
                                          : parts_read_ == 0)
      << "the reader has kept the state of an earlier piece";
  const Piece& piece = pieces_[position_];
  if (!manifest_.has_value()) {
    const std::string name = piece.ObjectName();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string object, co_await Take(name));
    auto decoded =
        OnWorker(workers_, kLane, "backup.decode", [&] { return DecodeManifest(name, object); });
    GRAPHDB_CO_ASSIGN_OR_RETURN(manifest_, co_await decoded);
  }
  if (parts_read_ == manifest_->part_sha256_size()) {
    std::string data = std::move(*manifest_->mutable_data());
    SkipPiece();
    co_return data;
  }
  const std::string name = piece.ObjectName(static_cast<uint32_t>(parts_read_ + 1));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string object, co_await Take(name));
  const std::string& sha256 = manifest_->part_sha256(parts_read_);
  auto decoded =
      OnWorker(workers_, kLane, "backup.decode", [&] { return DecodePart(name, object, sha256); });
  absl::StatusOr<std::string> data = co_await decoded;
  if (data.ok()) ++parts_read_;
  co_return data;
}

void PieceReader::SkipPiece() {
  for (int part = parts_read_ + 1; part <= parts_read_ + kPartsAhead; ++part) {
    fetches_.erase(pieces_[position_].ObjectName(static_cast<uint32_t>(part)));
  }
  ++position_;
  manifest_.reset();
  parts_read_ = 0;
}

}  // namespace graphdb::cluster::backup
