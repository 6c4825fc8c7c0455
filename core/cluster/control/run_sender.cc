#include "core/cluster/control/run_sender.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/base/threshold.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/env/workers.h"
#include "core/shard/cluster_version.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::cluster::control {
namespace {

// Before compression. The allocator reuses blocks below 1 MiB. The size of a run bounds the pause
// of its shard.
constexpr Threshold kRunPieceBytes{"run-piece-bytes", 768u << 10};
constexpr Threshold kRunBytes{"run-bytes", 32u << 20};
constexpr uint64_t kFullRunsTogether = 8;
constexpr size_t kRunPiecesInFlight = 8;
// Named limit "copy.run_wait". A shard does not answer while it ingests.
constexpr Duration kRunEntryWait = Duration::Seconds(30);

struct RunPiece {
  ShardId shard;
  size_t plain_bytes = 0;
  std::string data;
};

// The pieces of each shard are in order.
absl::StatusOr<std::vector<RunPiece>> CutIntoPieces(const shard::ShardMap& map,
                                                    absl::string_view versions) {
  std::vector<RunPiece> pieces;
  std::vector<std::string> open(map.shards().size());
  const auto close = [&](ShardId shard) {
    std::string& plain = open[shard.value()];
    if (!plain.empty()) pieces.push_back({shard, plain.size(), CompressPieceQuickly(plain)});
    plain.clear();
  };
  const size_t bytes_max = kRunPieceBytes();
  GRAPHDB_RETURN_IF_ERROR(
      storage::ForEachVersion(versions, [&](const storage::VersionView& version) {
        const ShardId shard = map.ShardOf(storage::SlotOfKey(version.key));
        std::string& plain = open[shard.value()];
        if (plain.size() + version.key.size() + version.value.size() > bytes_max) close(shard);
        storage::PackVersion(version, &plain);
        return absl::OkStatus();
      }));
  for (const shard::ShardEntry& entry : map.shards()) close(entry.shard);
  return pieces;
}

// Both entries of a run may be applied more than once.
Task<absl::Status> ApplyRunEntry(const Context& context, ShardId shard, v1::ShardControl control) {
  const Instant end = context.env.clock.Monotonic() + kRunEntryWait;
  for (;;) {  // ends after kRunEntryWait
    ShardControls controls;
    controls.emplace_back(shard, control);
    const absl::StatusOr<ControlReplies> replies = co_await Control(context, std::move(controls));
    if (replies.ok() && AnyRefused(*replies)) {
      co_return absl::AbortedError(
          absl::StrCat("shard ", shard.value(), " has refused sorted data: the copy has ended or ",
                       "was taken over, or the shard already has other data for the same keys"));
    }
    if (!absl::IsUnavailable(replies.status()) || context.env.clock.Monotonic() >= end) {
      co_return replies.status();
    }
  }
}

Completion<absl::Status> BeginRunEntry(const Context& context, ShardId shard,
                                       v1::ShardControl control) {
  Completion<absl::Status> applied;
  Spawn(ApplyRunEntry(context, shard, std::move(control)),
        [applied](absl::Status status) mutable { applied.Resolve(std::move(status)); });
  return applied;
}

}  // namespace

bool TakesRuns(const Context& context) {
  return context.options.tuning.sends_runs && shard::FeaturesOf(context.host.Meta()).sorted_runs;
}

RunSender::RunSender(const Context& context, v1::RunOwner owner)
    : context_(context), owner_(std::move(owner)) {}

Task<absl::Status> RunSender::Add(std::string versions) {
  if (versions.empty()) co_return absl::OkStatus();
  if (context_.router.map().empty()) {
    co_return absl::UnavailableError("this node does not know the shard map yet");
  }
  auto cut = env::OnWorker(context_.env.workers, env::Workers::Lane::kBackground, "run.compress",
                           [map = context_.router.map(), versions = std::move(versions)] {
                             return CutIntoPieces(map, versions);
                           });
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<RunPiece> pieces, co_await cut);
  if (runs_.empty()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp unique, co_await context_.router.GetTimestamp());
    run_id_ = unique.value();
  }
  for (RunPiece& piece : pieces) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitEntries(kRunPiecesInFlight - 1));
    Run& run = runs_[piece.shard];
    run.bytes += piece.plain_bytes;
    run.crc32c = Crc32c(piece.data, run.crc32c);
    v1::ShardControl control;
    v1::StageRun* const stage = control.mutable_stage_run();
    *stage->mutable_owner() = owner_;
    stage->set_run(run_id_);
    stage->set_piece(run.pieces++);
    stage->set_data(std::move(piece.data));
    in_flight_.push_back(BeginRunEntry(context_, piece.shard, std::move(control)));
  }
  co_return absl::OkStatus();
}

bool RunSender::full() const {
  uint64_t largest = 0;
  uint64_t all = 0;
  for (const auto& [shard, run] : runs_) {
    largest = std::max(largest, run.bytes);
    all += run.bytes;
  }
  return largest >= kRunBytes() || all >= kRunBytes() * kFullRunsTogether;
}

Task<absl::Status> RunSender::Ingest() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitEntries(0));
  for (const auto& [shard, run] : runs_) {
    v1::ShardControl control;
    v1::IngestRun* const ingest = control.mutable_ingest_run();
    *ingest->mutable_owner() = owner_;
    ingest->set_run(run_id_);
    ingest->set_pieces(run.pieces);
    ingest->set_crc32c(run.crc32c);
    in_flight_.push_back(BeginRunEntry(context_, shard, std::move(control)));
  }
  runs_.clear();
  co_return co_await AwaitEntries(0);
}

Task<absl::Status> RunSender::AwaitEntries(size_t left) {
  while (in_flight_.size() > left) {
    Completion<absl::Status> oldest = std::move(in_flight_.front());
    in_flight_.pop_front();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await oldest);
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::control
