#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/migrate/restore.h"
#include "core/shard/records.h"
#include "core/storage/mvcc.h"
#include "sim/env/sim_bulk_load.h"
#include "sim/env/sim_kv.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/source_files.h"

namespace graphdb::sim {
namespace {

using Marker = storage::RestoreMarker;
using Result = migrate::Restore::Outcome;

struct RestoreCommand final : env::ImportSource {
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    return file.bytes.substr(offset, bytes);
  }

  SourceFiles::File file;
  migrate::Restore::Options options;
  bool damaged = false;
};

// What a command must do.
struct Effect {
  std::optional<Result> result;      // unset: it is refused
  std::optional<Marker> after;       // the marker once it has ended
  std::optional<Marker> unfinished;  // the marker while it writes
};

std::string MarkerText(const std::optional<Marker>& marker) {
  if (!marker) return "no marker";
  return absl::StrCat("state ", static_cast<int>(marker->state), " of file ", marker->snapshot_id,
                      " through ", marker->to_seq.value(), ", pending ",
                      marker->pending_through.value(), ", ids from ", marker->id_bound, ", digest ",
                      marker->digest, ", ", marker->indexes.size(), " indexes, user ",
                      marker->users.empty() ? "none" : marker->users[0].name);
}

class FolderTrial {
 public:
  FolderTrial(const SourceFiles& files, Random& rng) : files_(files), rng_(rng) { Reboot(); }

  MaybeViolation Step() {
    if (marker_ && marker_->state == Marker::State::kComplete && rng_.Chance(1, 5)) Disturb();
    RestoreCommand command = Draw();
    const Effect effect = Expect(command);
    const auto before = Dump();
    SimBulkLoad load(*engine_, *scheduler_, 1 + rng_.Below(12));
    std::optional<absl::StatusOr<Marker>> answer;
    const auto restore = std::make_shared<migrate::Restore>(
        migrate::Restore::Ports{command, *engine_, load, *scheduler_}, command.options,
        [&answer](absl::StatusOr<Marker> result) { answer = std::move(result); });
    restore->Start();
    // Only a crash after the first write leaves anything behind.
    for (uint64_t left = rng_.Chance(2, 5) ? rng_.Below(10) : UINT64_MAX; !answer;) {
      if (!loop_.RunOne()) return Violation{"restore", "a restore did not finish"};
      if (storage::ReadRestoreMarker(*engine_).value() != marker_ && left-- == 0) break;
    }
    Reboot();
    const std::optional<Marker> found = storage::ReadRestoreMarker(*engine_).value();
    const bool refused = answer && !answer->ok();
    const std::string what = absl::StrCat(
        answer ? "restore" : "an interrupted restore", " of ", command.file.header.snapshot_id,
        command.options.force_consistency ? " with --force-consistency" : "", " onto ",
        MarkerText(marker_));
    if (answer && (refused ? effect.result.has_value()
                           : restore->outcome() != effect.result || **answer != found)) {
      const auto text = [](Result one) { return absl::StrCat("outcome ", static_cast<int>(one)); };
      return Mismatch("restore", what, effect.result ? text(*effect.result) : "a refusal",
                      refused ? answer->status().ToString() : text(restore->outcome()));
    }
    if (refused) {
      return Dump() == before ? MaybeViolation()
                              : Violation{"restore", "a refused " + what + " wrote"};
    }
    if (found != effect.after && (answer || (found != marker_ && found != effect.unfinished))) {
      return Mismatch("restore", what, MarkerText(effect.after), MarkerText(found));
    }
    if (found != marker_) source_ = command.file.source;
    damaged_ = damaged_ && !answer && found == marker_;
    marker_ = found;
    if (effect.result == Result::kRepaired) GRAPHDB_COVER("run.restore_repaired");
    if (damaged_ || !HasBase()) return std::nullopt;
    const Timestamp to = marker_->to_seq;
    const bool complete = marker_->state == Marker::State::kComplete;
    return CompareStates("restore", what, StoredAt(*engine_, complete ? kMaxTimestamp : to),
                         files_.At(source_, to));
  }

 private:
  bool HasBase() const { return marker_ && marker_->state != Marker::State::kInProgress; }

  void Reboot() {
    if (engine_) loop_.End(NodeActor(NodeId(0)));
    engine_.reset();
    store_.Crash(rng_);
    scheduler_.emplace(loop_, clock_, loop_.Begin(NodeActor(NodeId(0))));
    engine_.emplace(*scheduler_, store_, Random(rng_.Next()), faults_);
  }

  std::map<std::string, std::string> Dump() const {
    std::map<std::string, std::string> all;
    for (const auto it = engine_->Iterate("", "\xff\xff\xff"); it->Valid(); it->Next()) {
      all.emplace_hint(all.end(), it->key(), it->value());
    }
    return all;
  }

  // Damages the graph, removes the marker, or lets a node run.
  void Disturb() {
    if (damaged_ || node_has_run_) return;
    const VersionHistory::State& graph = files_.At(source_, marker_->to_seq);
    const auto& [key, version] = *std::next(graph.begin(), rng_.Below(graph.size()));
    env::KvBatch batch;
    const uint64_t dice = rng_.Below(6);
    if (dice == 0) batch.Put(storage::VersionedKey(key, version.at), "damaged");
    if (dice == 1) storage::PutTombstone(&batch, key, version.at);
    if (dice == 2) storage::PutTombstone(&batch, key, marker_->to_seq.Next());
    if (dice == 3) batch.Delete(storage::VersionedKey(key, version.at));
    if (dice == 4) {
      env::KvBatch put;
      storage::PutRestoreMarker(&put, *std::exchange(marker_, std::nullopt));
      batch.Delete(put.ops()[0].key);
    }
    if (dice == 5) batch.Put(shard::StateKey(ShardId(0)), "");
    (dice == 5 ? node_has_run_ : damaged_) = true;
    GRAPHDB_CHECK_OK(engine_->Write(kMetaGroup, LogIndex(1), std::move(batch)));
    engine_->RequestFlush([](const absl::Status&) {});
    while (loop_.RunOne()) {
    }
  }

  RestoreCommand Draw() {
    RestoreCommand command;
    // Only a repair has a defined effect on a damaged graph.
    const bool repairs = damaged_ && marker_;
    const bool full = repairs || rng_.Chance(HasBase() ? 2 : 5, 6);
    command.file = files_.Draw(source_, marker_ ? marker_->to_seq : Timestamp(2), full, rng_);
    command.options.incremental = full == rng_.Chance(1, 20);
    command.options.force_consistency = repairs || rng_.Chance(full && HasBase() ? 2 : 1, 3);
    command.options.without_users = rng_.Chance(1, 6);
    command.options.limits = {uint64_t{64} << rng_.Below(8), size_t{1} << rng_.Below(7)};
    command.damaged = rng_.Chance(1, 12);
    if (!command.damaged) return command;
    std::string& bytes = command.file.bytes;
    const size_t at = rng_.Chance(1, 4) ? bytes.size() - 2 : rng_.Below(bytes.size() - 1);
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng_.Below(8)));
    if (rng_.Chance(1, 2)) bytes.resize(at == 0 ? 0 : bytes.rfind('\n', at - 1) + 1);
    return command;
  }

  // The marker of a folder that has the graph of the command's file.
  Marker MarkerOf(const RestoreCommand& command) const {
    const snapshot::SnapshotHeader& header = command.file.header;
    const auto digest = files_.Write(command.file.source, {}, header.to_seq, false).digest;
    Marker marker{Marker::State::kComplete,
                  header.snapshot_id,
                  header.cluster,
                  header.to_seq,
                  header.id_bound,
                  digest.nodes,
                  digest.edges,
                  digest.exact.ToHex(),
                  Timestamp(),
                  header.indexes,
                  header.history.id};
    if (marker_ && marker_->source_cluster == header.cluster) marker.users = marker_->users;
    marker.users = header.users.value_or(marker.users);
    if (command.options.without_users) marker.users.clear();
    if (!marker_ || source_ != command.file.source) return marker;
    const Timestamp had =
        std::max(marker_->pending_through, HasBase() ? marker_->to_seq : Timestamp());
    if (had <= header.to_seq) return marker;
    marker.state = Marker::State::kDeltaPending;
    marker.pending_through = had;
    return marker;
  }

  Effect Expect(const RestoreCommand& command) const {
    const snapshot::SnapshotHeader& header = command.file.header;
    const bool force = command.options.force_consistency;
    if (command.damaged || header.delta != command.options.incremental) return {};
    const Marker after = MarkerOf(command);
    Marker unfinished = after;
    unfinished.state = Marker::State::kInProgress;
    if (!HasBase()) {
      if (header.delta || (damaged_ && !force)) return {};
      return {damaged_ ? Result::kRepaired : Result::kWritten, after, unfinished};
    }
    const bool repeated = header.snapshot_id == marker_->snapshot_id;
    if (source_ != command.file.source || header.from_seq > marker_->to_seq) return {};
    Marker same = *marker_;
    if (command.options.without_users || header.to_seq == same.to_seq) same.users = after.users;
    Effect unchanged{Result::kUnchanged, same, same};
    if (node_has_run_) {
      if (force || !repeated || (command.options.without_users && same != marker_)) return {};
      return {Result::kUnchanged, marker_, marker_};
    }
    if (header.delta) {
      if (header.to_seq <= marker_->to_seq) return unchanged;
      unfinished = *marker_;
      unfinished.state = Marker::State::kDeltaPending;
      unfinished.pending_through = std::max(unfinished.pending_through, header.to_seq);
      return {Result::kWritten, after, unfinished};
    }
    if (!force) return repeated ? unchanged : Effect();
    if (damaged_ || header.to_seq > marker_->to_seq) return {Result::kRepaired, after, unfinished};
    // An older snapshot is accepted if the folder still has its versions.
    const bool has = StoredAt(*engine_, header.to_seq) == files_.At(source_, header.to_seq);
    return has ? unchanged : Effect();
  }

  const SourceFiles& files_;
  Random& rng_;
  EventLoop loop_{1};
  const SimClock clock_{loop_, ClockModel()};
  const KvFaults faults_;
  SimKvState store_;
  std::optional<SimScheduler> scheduler_;
  std::optional<SimKv> engine_;
  std::optional<Marker> marker_;
  uint32_t source_ = 0;
  bool damaged_ = false;  // the graph is damaged, or the marker is lost
  bool node_has_run_ = false;
};

}  // namespace

MaybeViolation TryFolders(int commands, Random& rng) {
  constexpr int kCommandsPerFolder = 10;
  const SourceFiles files(rng);
  std::optional<FolderTrial> folder;
  for (int i = 0; i < commands; ++i) {
    if (i % kCommandsPerFolder == 0) folder.emplace(files, rng);
    if (auto violation = folder->Step()) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
