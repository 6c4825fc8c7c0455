#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/migrate/restore.h"
#include "core/shard/records.h"
#include "core/storage/mvcc.h"
#include "sim/env/sim_bulk_load.h"
#include "sim/env/sim_kv.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/derived_check.h"
#include "sim/procedures/drills/faulty_ports.h"
#include "sim/procedures/drills/source_files.h"

namespace graphdb::sim {
namespace {

using Marker = storage::RestoreMarker;
using Result = migrate::Restore::Outcome;

struct RestoreCommand final : env::ImportSource, migrate::LaterChanges {
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    GRAPHDB_RETURN_IF_ERROR(faults.On(PortFaults::Call::kFile));
    return file.bytes.substr(offset, bytes);
  }
  absl::Status Advance(snapshot::SnapshotHeader* header) const override {
    *header = file.header;
    return absl::OkStatus();
  }
  bool done() const override { return changes->versions.empty(); }
  absl::Status Next(absl::FunctionRef<absl::Status(const snapshot::SnapshotRecord&)> add) override {
    GRAPHDB_RETURN_IF_ERROR(faults.On(PortFaults::Call::kFile));
    const auto [key, version] = changes->versions.back();
    changes->versions.pop_back();
    return add({key, version.at, version.record.value_or(""), !version.record});
  }

  SourceFiles::File file;
  // As from a backup: `file.bytes` is an earlier snapshot, and this leads to `file.header`.
  std::optional<SourceFiles::File> changes;
  migrate::Restore::Options options;
  PortFaults faults;
  bool derives = false;
  bool damaged = false;
};

// How a command has ended.
struct RestoreEnd {
  std::optional<absl::StatusOr<Marker>> answer;  // unset after a crash
  Result result = Result::kWritten;
  bool file_at_fault = false;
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
    if (marker_ && marker_->state == Marker::State::kComplete && rng_.Chance(1, 6)) Disturb();
    RestoreCommand command = Draw();
    const Effect effect = Expect(command);
    const auto before = Dump();
    RestoreEnd end = Run(command, /*may_crash=*/true);
    const std::optional<Marker> found = StoredMarker();
    const std::string what = absl::StrCat(
        end.answer ? "restore" : "an interrupted restore", " of ", command.file.header.snapshot_id,
        command.options.force_consistency ? " with --force-consistency" : "", " onto ",
        MarkerText(marker_));
    if (auto violation = ExcuseFault(command.faults, what, &end)) return violation;
    const auto& answer = end.answer;
    const bool refused = answer && !answer->ok();
    if (answer &&
        (refused ? effect.result.has_value() : end.result != effect.result || **answer != found)) {
      const auto text = [](Result one) { return absl::StrCat("outcome ", static_cast<int>(one)); };
      return Mismatch("restore", what, effect.result ? text(*effect.result) : "a refusal",
                      refused ? answer->status().ToString() : text(end.result));
    }
    if (refused || !effect.result) {
      return Dump() == before ? MaybeViolation()
                              : Violation{"restore", "a refused " + what + " wrote"};
    }
    if (found != effect.after && (answer || (found != marker_ && found != effect.unfinished))) {
      return Mismatch("restore", what, MarkerText(effect.after), MarkerText(found));
    }
    if (found != marker_) source_ = command.file.source;
    damaged_ = damaged_ && !answer && Dump() == before;
    marker_ = found;
    if (effect.result == Result::kRepaired) GRAPHDB_COVER("run.restore_repaired");
    if (damaged_ || !HasBase()) return std::nullopt;
    return CheckFolder(what, answer && command.derives && effect.result != Result::kUnchanged);
  }

  // The folder's last command, whose outcome the model does not know. A delta may supersede or
  // repair damage, but with --force-consistency it never succeeds on a wrong graph.
  MaybeViolation ApplyADeltaToDamage() {
    if (!marker_ || marker_->state != Marker::State::kComplete) return std::nullopt;
    Disturb();
    RestoreCommand command;
    command.file = files_.Draw(source_, marker_ ? marker_->to_seq : Timestamp(2), false, rng_);
    command.options.incremental = command.options.force_consistency = true;
    const RestoreEnd end = Run(command, /*may_crash=*/false);
    if (!end.answer->ok()) return std::nullopt;
    const Timestamp to = end.answer->value().to_seq;
    return CompareStates("restore", "a delta with --force-consistency on a damaged graph",
                         StoredAt(*engine_, kMaxTimestamp), files_.At(source_, to));
  }

 private:
  bool HasBase() const { return marker_ && marker_->state != Marker::State::kInProgress; }

  std::optional<Marker> StoredMarker() const {
    return storage::ReadRestoreMarker(*engine_).value_or(std::nullopt);
  }

  // The machine loses power afterwards.
  RestoreEnd Run(RestoreCommand& command, bool may_crash) {
    constexpr uint64_t kEventsMax = 100'000;
    FaultyEngine engine(*engine_, command.faults);
    const auto new_load = [&] {
      return FaultyLoad(std::make_unique<SimBulkLoad>(*engine_, *scheduler_, 1 + rng_.Below(12)),
                        command.faults);
    };
    FaultyLoad load = new_load();
    FaultyLoad derived_load = new_load();
    RestoreEnd end;
    const auto restore = std::make_shared<migrate::Restore>(
        migrate::Restore::Ports{command, engine, load, *scheduler_,
                                command.changes ? &command : nullptr,
                                command.derives ? &derived_load : nullptr},
        command.options, [&end](absl::StatusOr<Marker> result) { end.answer = std::move(result); });
    restore->Start();
    uint64_t left = UINT64_MAX;
    if (may_crash && rng_.Chance(1, 3)) left = rng_.Below(uint64_t{6} << rng_.Below(4));
    // Only a crash after the first write leaves anything behind.
    for (uint64_t events = 0; !end.answer; ++events) {
      GRAPHDB_CHECK(events < kEventsMax && loop_.RunOne()) << "a restore did not finish";
      if (engine.written() && left-- == 0) break;
    }
    end.result = restore->outcome();
    end.file_at_fault = restore->file_at_fault();
    Reboot();
    return end;
  }

  // A command that ends with an injected error counts as interrupted. Only a read may fail without
  // ending the command, because a cursor reads ahead.
  static MaybeViolation ExcuseFault(const PortFaults& faults, const std::string& what,
                                    RestoreEnd* end) {
    const absl::Status& fault = faults.final_error();
    if (fault.ok() || !end->answer) return std::nullopt;
    const absl::Status status = end->answer->status();
    if (status.code() != fault.code()) {
      if (faults.call() == PortFaults::Call::kRead) return std::nullopt;
      return Mismatch("restore", what, fault.ToString(), status.ToString());
    }
    end->answer.reset();
    if (end->file_at_fault == (faults.call() == PortFaults::Call::kFile)) return std::nullopt;
    return Violation{"restore",
                     "a failed " + what + " does not tell whether its file is the cause"};
  }

  MaybeViolation CheckFolder(const std::string& what, bool derived) const {
    const Timestamp to = marker_->to_seq;
    const bool complete = marker_->state == Marker::State::kComplete;
    if (auto violation =
            CompareStates("restore", what, StoredAt(*engine_, complete ? kMaxTimestamp : to),
                          files_.At(source_, to))) {
      return violation;
    }
    const std::optional<shard::RestoredData> data = shard::ReadRestoredData(*engine_).value();
    std::string wrong = derived && complete ? "is missing" : "";
    if (data && shard::Describes(*data, *marker_)) {
      wrong = WrongDerivedData(*engine_, *marker_, *data, files_.HadDuplicates(source_, to));
    }
    if (wrong.empty()) return std::nullopt;
    return Violation{"restore", absl::StrCat("after ", what, ", the derived data ", wrong)};
  }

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

  // Spoils the form of the version's value, or adds a copy under a malformed key.
  void PutMalformed(std::string key, const VersionHistory::Version& version, env::KvBatch* batch) {
    std::string record = *version.record;
    const uint64_t dice = rng_.Below(7);
    if (dice < 2) {
      const std::string value = dice == 0 ? "" : std::string(1, '\0') + "x";
      return batch->Put(storage::VersionedKey(key, version.at), value);
    }
    if (dice == 2) record.replace(0, 1, "\2");
    if (dice == 3) record.resize(record.empty() ? 1 : rng_.Below(record.size()));
    if (dice == 4) key.pop_back();
    if (dice == 5) key.push_back('x');
    if (dice == 6) key[storage::kKeyHeadBytes + 1] ^= 1;
    storage::PutVersion(batch, key, version.at, record);
  }

  // Damages the graph or the marker, or lets a node run.
  void Disturb() {
    if (damaged_ || node_has_run_) return;
    const VersionHistory::State& graph = files_.At(source_, marker_->to_seq);
    const auto& [key, version] = *std::next(graph.begin(), rng_.Below(graph.size()));
    env::KvBatch batch;
    const uint64_t dice = rng_.Below(14);
    if (dice > 9) PutMalformed(key, version, &batch);
    if (dice == 0) batch.Put(storage::VersionedKey(key, version.at), "damaged");
    if (dice == 1) storage::PutTombstone(&batch, key, version.at);
    if (dice == 2) storage::PutTombstone(&batch, key, marker_->to_seq.Next());
    if (dice == 3) batch.Delete(storage::VersionedKey(key, version.at));
    if (dice == 4) storage::PutVersion(&batch, key, version.at, *version.record + "x");
    if (dice == 5 || dice == 6) {
      const Timestamp later = std::max(version.at.Next(), marker_->to_seq);
      storage::PutVersion(&batch, key, later, *version.record);
    }
    if (dice == 7 || dice == 8) {
      origin_.emplace().state = Marker::State::kComplete;
      origin_->source_cluster = marker_->source_cluster;
      origin_->to_seq = marker_->to_seq;
      env::KvBatch put;
      storage::PutRestoreMarker(&put, *std::exchange(marker_, std::nullopt));
      dice == 7 ? batch.Delete(put.ops()[0].key) : batch.Put(put.ops()[0].key, "");
    }
    if (dice == 9) batch.Put(shard::StateKey(ShardId(0)), "");
    (dice == 9 ? node_has_run_ : damaged_) = true;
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
    command.options.force_consistency =
        repairs || rng_.Chance(full && (HasBase() || damaged_) ? 4 : 1, 6);
    command.options.without_users = rng_.Chance(1, 6);
    command.options.limits = {uint64_t{64} << rng_.Below(8), size_t{1} << rng_.Below(7)};
    if (!marker_ && rng_.Chance(2, 3)) command.options.lost_marker = origin_;
    command.derives = rng_.Chance(5, 6);
    if (rng_.Chance(1, 5)) command.faults = PortFaults(rng_);
    const Timestamp to = command.file.header.to_seq;
    const uint64_t dice = rng_.Below(14);
    // The versions of a delta that the folder has passed are not examined.
    if (dice < 2 && (full || !marker_ || to > marker_->to_seq)) {
      command.file = files_.Contradict(command.file, rng_);
      command.damaged = true;
    } else if (dice == 2) {
      DamageBytes(&command);
    } else if (dice < 5 && full && !command.options.incremental && to > Timestamp(1)) {
      const Timestamp earlier(1 + rng_.Below(to.value() - 1));
      command.file.bytes = files_.Write(command.file.source, {}, earlier, false).bytes;
      command.changes = files_.Write(command.file.source, earlier, to, false);
    }
    return command;
  }

  void DamageBytes(RestoreCommand* command) {
    command->damaged = true;
    std::string& bytes = command->file.bytes;
    const size_t at = rng_.Chance(1, 4) ? bytes.size() - 2 : rng_.Below(bytes.size() - 1);
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng_.Below(8)));
    if (rng_.Chance(1, 2)) bytes.resize(at == 0 ? 0 : bytes.rfind('\n', at - 1) + 1);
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
    Timestamp had = command.options.lost_marker ? origin_->to_seq : Timestamp();
    if (marker_ && source_ == command.file.source) {
      had = std::max(marker_->pending_through, HasBase() ? marker_->to_seq : Timestamp());
    }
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
      if (command.options.lost_marker && origin_->source_cluster != header.cluster) return {};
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
  std::optional<Marker> origin_;  // what a file beside the engine knows of a lost marker
  uint32_t source_ = 0;
  bool damaged_ = false;  // the graph is damaged, or the marker is lost
  bool node_has_run_ = false;
};

}  // namespace

MaybeViolation TryFolders(int commands, Random& rng) {
  constexpr int kCommandsPerFolder = 10;
  for (int done = 0; done < commands; done += kCommandsPerFolder) {
    const SourceFiles files(rng, /*duplicates=*/done % (2 * kCommandsPerFolder) == 0);
    FolderTrial folder(files, rng);
    for (int i = 0; i < kCommandsPerFolder; ++i) {
      if (auto violation = folder.Step()) return violation;
    }
    if (auto violation = folder.ApplyADeltaToDamage()) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
