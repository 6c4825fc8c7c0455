#include "core/cluster/backup/piece_writer.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"

namespace graphdb::cluster::backup {

PieceWriter::PieceWriter(env::ObjectStore& store, env::Workers* workers, Piece piece,
                         Options options)
    : store_(store), workers_(workers), piece_(std::move(piece)), options_(std::move(options)) {}

void PieceWriter::Continue(std::vector<std::string> hashes, uint64_t stored_bytes) {
  GRAPHDB_CHECK(hashes_.empty()) << "parts have been stored already";
  hashes_ = std::move(hashes);
  stored_bytes_ = stored_bytes;
}

Task<absl::Status> PieceWriter::Store(uint32_t part, std::string content) {
  GRAPHDB_CHECK_SIM(finishing_ ? part == 0 : part == hashes_.size() + 1)
      << piece_.ObjectName(part) << " is out of turn";
  const auto encode = [&content, part] {
    content = EncodeObject(content);
    const Sha256Digest hash = part == 0 ? Sha256Digest() : Sha256Of(content);
    return std::string(hash.bytes.begin(), hash.bytes.end());
  };
  auto encoded = OnWorker(workers_, env::Workers::Lane::kBackground, "backup.compress", encode);
  std::string hash = co_await encoded;
  if (part != 0) hashes_.push_back(std::move(hash));
  const std::string name = piece_.ObjectName(part);
  for (int failures = 1;; ++failures) {  // ends when `pause` says so
    auto put = store_.Put(name, content);
    const absl::Status status = co_await put;
    if (status.ok() || GRAPHDB_MUTANT("rule-B2.upload-confirmed")) break;
    const bool again = co_await options_.pause(failures);
    if (!again) co_return AboutObject(name, status);
  }
  stored_bytes_ += content.size();
  co_return absl::OkStatus();
}

Task<absl::Status> PieceWriter::Flush() {
  if (data_.size() < options_.part_bytes) co_return absl::OkStatus();
  std::string content = std::exchange(data_, std::string());
  co_return co_await Store(static_cast<uint32_t>(hashes_.size() + 1), std::move(content));
}

Task<absl::Status> PieceWriter::Finish(v1::BackupPiece manifest) {
  manifest.set_name(piece_.ObjectName());
  for (const std::string& hash : hashes_) manifest.add_part_sha256(hash);
  manifest.set_data(std::move(data_));
  GRAPHDB_CHECK_SIM(static_cast<uint32_t>(manifest.part_sha256_size()) == parts());
  finishing_ = true;
  std::string content = manifest.SerializeAsString();
  co_return co_await Store(0, std::move(content));
}

Task<absl::Status> PieceWriter::Discard() {
  if (finishing_ && !GRAPHDB_MUTANT("rule-B2.parts-outlive-manifest")) co_return absl::OkStatus();
  for (uint32_t part = 1; part <= hashes_.size(); ++part) {
    auto removed = store_.Remove(piece_.ObjectName(part));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await removed);
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::backup
