#include "sim/procedures/standard/source.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/storage/slots.h"
#include "sim/client/users.h"
#include "sim/model/batches.h"
#include "sim/procedures/standard/file_trials.h"
#include "sim/procedures/standard/source_inspection.h"

namespace graphdb::sim {
namespace {

using File = MigrationPlan::File;
using Transfer = MigrationPlan::Transfer;

// Clients keep writing for this long after a step, while its faults play out.
constexpr Duration kAfterStep = Duration::Milliseconds(300);
constexpr int kDeletesPerBatch = 25;
// A snapshot whose hold ends under load is repeated so often before the load is stopped.
constexpr int kSnapshotsUnderLoad = 3;

v1::SnapshotRequest DeltaSince(const MigrationFile& base, bool by_id) {
  v1::SnapshotRequest request;
  request.set_incremental(true);
  request.set_base_id(base.id);
  // `--base` takes an id, or a file from which the CLI also reads the timestamp.
  if (!by_id) request.set_base_timestamp(base.to.value());
  return request;
}

SchemaChanges::Send SendToAnyNode(World& world) {
  return [&world](const v1::ClientRequest& request, Random& random, SchemaChanges::Done done) {
    const NodeId node(static_cast<uint32_t>(random.Below(world.options().nodes)));
    world.Call(
        kSchemaClient, node, request, /*write=*/true,
        [done = std::move(done)](const CallResult& result) {
          done(result.kind == CallResult::Kind::kAnswered && result.response.error().code() == 0);
        });
  };
}

}  // namespace

Source::Source(Deployment& deployment, Application& application, MigrationResult& result)
    : plan_(*deployment.outside().options().migration),
      result_(result),
      application_(application),
      database_(deployment, Side::kSource,
                {.clients = plan_.clients,
                 .ids = plan_.ids,
                 .twins = plan_.schema_ms != 0,
                 .seed = StreamSeed(plan_.seed, "migration.source", 0),
                 .think_max = Duration::Milliseconds(plan_.think_ms + 1)}),
      schema_(database_.world(), plan_.seed, plan_.schema_ms, SendToAnyNode(database_.world())) {}

bool Source::holds_may_end() const {
  return plan_.hold_ms != 0 || plan_.hold_bytes != 0 || plan_.release_hold || warned_ ||
         plan_.lease_ms != 0;
}

bool Source::TakeFiles() {
  if (!Load() || !Purge(plan_.purge_percent)) return false;
  // Without a delta, later writes do not reach the cluster.
  const bool offline = plan_.transfer == Transfer::kSnapshot && !application_.empty();
  if (offline && !(application_.Stop() && database_.StopClients())) return false;
  database_.Begin("snapshot");
  if (!TakeFull(&files_, plan_.snapshot_crashes)) return false;
  if (plan_.transfer == Transfer::kSnapshot) return database_.For(kAfterStep) && CheckFiles();
  for (const File kind : plan_.rounds) {
    if (!Round(kind)) return false;
  }
  if (plan_.release_hold) {
    v1::AdminRequest request;
    request.mutable_hold()->set_release(files_.front().id);
    // The hold may be gone already, so a refusal is no failure.
    if (!database_.Admin(request)) return false;
  }
  return database_.For(Duration::Milliseconds(plan_.round_ms)) && Purge(plan_.late_purge_percent) &&
         Fence() && application_.Stop() && RestartWhileFenced() && TakeLastFile() && CheckFiles() &&
         CheckFenceHeld();
}

bool Source::SetUp() {
  database_.deployment().SetPrograms(Side::kSource, NodesOf(plan_));
  for (uint32_t n = 0; n < plan_.source_nodes; ++n) database_.Start(NodeId(n));
  // A plain snapshot also works before and during the switch, though without a hold.
  const bool needs_holds = plan_.transfer != Transfer::kSnapshot || plan_.retention_periods != 0;
  if ((needs_holds || plan_.schema_ms != 0 || !application_.empty()) &&
      !database_.WaitForNewestVersion())
    return false;
  if (!AddUsers(database_.deployment(), Side::kSource)) return false;
  if (application_.empty()) return true;
  // The cluster will choose ids above the largest one, so that must be above the workloads' ranges.
  constexpr uint64_t kLargestId = 950'000'000;
  v1::ClientRequest request;
  AddCreateNode(request.mutable_batch(), kLargestId, "Largest");
  Operator(database_.deployment()).Ask(request, {.side = Side::kSource});
  application_.driver().ConnectTo(Gateways(database_.world()));
  return application_.CreateData();
}

bool Source::Load() {
  GraphClients& clients = database_.clients();
  clients.Start();
  schema_.Start();
  if (!database_.Until("the first write", [&] { return clients.last() > Timestamp(); }))
    return false;
  database_.Begin("load", plan_.source);
  return database_.For(Duration::Milliseconds(plan_.load_ms));
}

// The clients create many of the deleted ids again afterwards.
bool Source::Purge(uint32_t percent) {
  if (percent == 0) return true;
  database_.Begin("mass delete");
  if (!database_.StopClients()) return false;
  const std::optional<LedgerGraph> graph = database_.LedgerAt(kMaxTimestamp);
  if (!graph) return false;
  Random rng(StreamSeed(plan_.seed, "migration.purge", files_.size()));
  std::vector<v1::BatchRequest> batches;
  for (const auto& [id, node] : graph->nodes) {
    if (!rng.Chance(percent, 100)) continue;
    if (batches.empty() || batches.back().ops_size() == kDeletesPerBatch) batches.emplace_back();
    AddDeleteNode(&batches.back(), id, /*detach=*/true);
  }
  for (const v1::BatchRequest& batch : batches) {
    bool answered = false;
    database_.clients().Write(batch, std::nullopt, [&](const OpOutcome&) { answered = true; });
    if (!database_.Until("the answer to a mass delete", [&] { return answered; })) return false;
  }
  database_.clients().Start();
  return true;
}

bool Source::Round(File kind) {
  if (!database_.For(Duration::Milliseconds(plan_.round_ms))) return false;
  database_.Begin(kind == File::kFull ? "scheduled backup" : "delta", plan_.round_faults);
  return kind == File::kFull ? TakeFull(&backups_, {}) : TakeDelta(kind);
}

bool Source::Fence() {
  database_.Begin("readonly enable", plan_.fence_faults);
  const std::optional<v1::ReadOnlyState> state = database_.SetReadOnly(true);
  if (!state) return false;
  fence_ = Timestamp(state->fence_timestamp());
  return fence_ > Timestamp() ||
         database_.Check(Violation{"fence", "readonly enable returned no timestamp",
                                   WithValues(AtLeast(1), 0)});
}

bool Source::RestartWhileFenced() {
  for (uint32_t i = 0; i < plan_.fence_restarts; ++i) {
    database_.Begin("restart while read-only");
    for (uint32_t n = 0; n < plan_.source_nodes; ++n) database_.Reboot(NodeId(n), /*power=*/true);
    if (!database_.CheckRefusesWrites("after a restart of the read-only database")) return false;
  }
  return true;
}

bool Source::TakeLastFile() {
  database_.Begin("last file", plan_.delta_faults);
  // A folder that holds a restored graph takes deltas only.
  const bool full = plan_.last == File::kFull && plan_.transfer != Transfer::kRestore;
  if (!(full ? TakeFull(&files_, {}) : TakeDelta(plan_.last))) return false;
  if (plan_.wrong_files && !delta_with_gap_ && files_.size() > 1) {
    if (!Take(DeltaSince(files_.back(), /*by_id=*/false), {}, &delta_with_gap_)) return false;
  }
  return database_.For(kAfterStep);
}

bool Source::TakeFull(std::vector<MigrationFile>* out, const std::vector<uint32_t>& crashes) {
  std::optional<MigrationFile> file;
  for (int i = 0; i <= kSnapshotsUnderLoad; ++i) {
    if (i == kSnapshotsUnderLoad && !(database_.StopClients() && application_.Stop())) return false;
    if (!Take(v1::SnapshotRequest(), crashes, &file)) return false;
    if (!file) continue;
    out->push_back(*std::move(file));
    return true;
  }
  return database_.Fail("snapshot", "an idle database refuses a full snapshot");
}

// Follows the runbook: after a gap it names the base, and after a refusal it starts over with a
// full snapshot.
bool Source::TakeDelta(File kind) {
  std::optional<MigrationFile> file;
  if (kind != File::kChained) {
    v1::SnapshotRequest request;
    request.set_incremental(true);
    if (!Take(request, {}, &file)) return false;
    if (file && file->from > files_.back().to) {
      if (!holds_may_end()) {
        return database_.Check(Mismatch("delta", "the start of a delta without --base",
                                        AtMost(TimestampText(files_.back().to)),
                                        TimestampText(file->from)));
      }
      delta_with_gap_ = std::exchange(file, std::nullopt);
    }
  }
  const bool by_id = (plan_.seed + files_.size()) % 2 == 0;
  if (!file && !Take(DeltaSince(files_.back(), by_id), {}, &file)) return false;
  if (file) {
    files_.push_back(*std::move(file));
    return true;
  }
  ++result_.deltas_refused;
  if (plan_.transfer == Transfer::kRestore) {
    std::move(files_.begin(), files_.end(), std::back_inserter(backups_));
    files_.clear();
    delta_with_gap_.reset();
  }
  return TakeFull(&files_, {});
}

bool Source::Take(const v1::SnapshotRequest& request, const std::vector<uint32_t>& crashes,
                  std::optional<MigrationFile>* file) {
  v1::AdminRequest admin;
  *admin.mutable_snapshot() = request;
  if (database_.world().options().users) {
    admin.mutable_snapshot()->set_users(v1::SnapshotRequest::USERS_INCLUDE);
  }
  std::vector<uint32_t> events_left = crashes;
  const KnownDefinitions before = schema_.known();
  std::optional<v1::ClientResponse> answer =
      database_.Admin(admin, [&](uint32_t attempt, NodeId gateway) {
        if (attempt >= events_left.size() || events_left[attempt] == 0) return;
        if (!database_.JustRan(gateway) || --events_left[attempt] != 0) return;
        ++result_.snapshots_broken;
        database_.Reboot(gateway, /*power=*/attempt % 2 == 0);
      });
  if (!answer) return false;
  const char* const oracle = request.incremental() ? "delta" : "snapshot";
  if (answer->error().code() != 0) {
    const bool hold_ended = answer->error().reason() == v1::WRONG_STATE ||
                            answer->error().code() == static_cast<int>(absl::StatusCode::kAborted);
    const bool may_end =
        request.incremental() ? holds_may_end() : plan_.hold_bytes != 0 || plan_.lease_ms != 0;
    if (hold_ended && may_end) return true;
    return database_.Fail(oracle,
                          absl::StrCat("the request was refused although no hold has ended: ",
                                       answer->error().message()));
  }
  warned_ = warned_ || !answer->admin().snapshot().warning().empty();
  absl::StatusOr<MigrationFile> read = ReadMigrationFile(answer->admin().snapshot().data());
  if (!read.ok()) {
    return database_.Fail(oracle,
                          absl::StrCat("the file does not verify: ", read.status().message()));
  }
  if (read->delta != request.incremental() || read->to.value() != answer->commit_timestamp()) {
    return database_.Fail(oracle, "the file's header does not match the request and its answer");
  }
  const v1::SnapshotChunk& chunk = answer->admin().snapshot();
  if (chunk.records() != read->versions.size() || chunk.snapshot_id() != read->id ||
      chunk.phase_done() != 1) {
    return database_.Fail(oracle, "the progress report does not match the file");
  }
  *file = *std::move(read);
  return database_.Check(CheckAcknowledged((*file)->indexes, before, schema_.known(), "a file"));
}

bool Source::CheckFiles() {
  schema_.Stop();
  if (!database_.Until("the last change of an index", [&] { return schema_.idle(); })) return false;
  if (!database_.StopClients()) return false;
  for (std::vector<MigrationFile>* list : {&files_, &backups_}) {
    for (MigrationFile& file : *list) {
      if (!CheckFile(&file)) return false;
    }
  }
  for (size_t i = 1; i < files_.size(); ++i) {
    if (files_[i].from <= files_[i - 1].to) continue;
    return database_.Check(Mismatch("delta", "the start of a delta",
                                    AtMost(TimestampText(files_[i - 1].to)),
                                    TimestampText(files_[i].from)));
  }
  for (const MigrationFile* file : {&files_.front(), &files_.back()}) {
    if (plan_.inspect && !database_.Check(TryFile(*file, plan_.seed))) return false;
  }
  result_.nodes = files_.back().graph.nodes.size();
  result_.relationships = files_.back().graph.relationships.size();
  result_.files = files_.size();
  return !delta_with_gap_ || CheckFile(&*delta_with_gap_);
}

// A delta holds every version, so it must also give the ledger's graph halfway through.
bool Source::CheckFile(MigrationFile* file) {
  const char* const oracle = file->delta ? "delta" : "snapshot";
  const std::optional<LedgerGraph> base = database_.GraphAt(file->from);
  if (!base) return false;
  std::vector<Timestamp> moments = {file->to};
  if (file->delta && !file->versions.empty()) {
    moments.insert(moments.begin(), file->versions[file->versions.size() / 2].ts);
  }
  for (const Timestamp at : moments) {
    std::optional<LedgerGraph> expected = database_.GraphAt(at);
    if (!expected) return false;
    Clue clue;
    const std::string difference = Difference(Applied(*base, *file, at), *expected, &clue);
    if (!difference.empty()) {
      return database_.Check(Violation{
          oracle,
          absl::StrCat("the file for timestamps ", file->from.value(), " to ", file->to.value(),
                       " differs from the ledger at ", at.value(), ": ", difference),
          clue});
    }
    file->graph = *std::move(expected);
  }
  // The database has chosen the id of every relationship. Before the fence, a commit at a spare
  // timestamp may be in the file although it took its id after the bound was read.
  const bool fenced = file == &files_.back() && plan_.transfer != Transfer::kSnapshot;
  for (const auto& [id, relationship] : file->graph.relationships) {
    if (!fenced || (storage::IsPlainId(id) ? id : storage::CounterOf(id)) <= file->id_bound)
      continue;
    return database_.Check(Violation{
        oracle,
        absl::StrCat("relationship ", id, " is above the file's id bound ", file->id_bound),
        {.elements = {id}}});
  }
  if (!database_.Check(CheckConstraintsHold(file->indexes, file->graph, "a file"))) return false;
  return file->delta || file->digest == file->graph.Digest().exact.ToHex() ||
         database_.Check(Mismatch(oracle, "the file's digest", file->graph.Digest().exact.ToHex(),
                                  file->digest));
}

bool Source::CheckFenceHeld() {
  if (!database_.CheckRefusesWrites("while the database was read-only")) return false;
  const Timestamp last = database_.clients().last();
  const Timestamp bound = std::min(fence_, files_.back().to);
  return last <= bound ||
         database_.Check(Mismatch("fence",
                                  last > fence_ ? "a write was acknowledged above the fence"
                                                : "a write was acknowledged after the last file",
                                  AtMost(TimestampText(bound)), TimestampText(last)));
}

bool Source::RollBack() {
  if (!CheckFenceHeld()) return false;
  database_.Begin("rollback: readonly disable", plan_.rollback_faults);
  return database_.SetReadOnly(false) &&
         database_.CheckReads(files_.back().graph, "after the rollback") &&
         database_.TakeWrites(plan_.writes);
}

std::optional<MigrationFile> Source::Export() {
  if (!TakeFull(&backups_, {}) || !CheckFile(&backups_.back())) return std::nullopt;
  return backups_.back();
}

// With a short retention every hold must end by itself, and no delta can be taken afterwards.
bool Source::CheckHoldsEnd() {
  constexpr Duration kPoll = Duration::Seconds(1);
  if (plan_.hold_ms == 0 || plan_.transfer == Transfer::kSnapshot) return true;
  const Duration end =
      database_.world().now() + Duration::Milliseconds(plan_.hold_ms) + Deployment::kLimit;
  v1::AdminRequest list;
  list.mutable_hold()->set_list(true);
  const auto is_base = [&](const v1::HoldInfo& hold) {
    return hold.id() == files_.back().id && hold.lost().empty();
  };
  for (;;) {
    const std::optional<v1::AdminResponse> answer = database_.Require(list);
    if (!answer) return false;
    const auto& holds = answer->holds().holds();
    if (std::none_of(holds.begin(), holds.end(), is_base)) break;
    if (database_.world().now() > end)
      return database_.Fail("hold", "a hold outlives its retention");
    if (!database_.For(kPoll)) return false;
  }
  std::optional<MigrationFile> file;
  if (!Take(DeltaSince(files_.back(), /*by_id=*/false), {}, &file)) return false;
  // Another hold may still cover the changes. The delta must then be complete.
  return !file || CheckFile(&*file);
}

bool Source::CheckAtRest() {
  if (!database_.CheckAtRest()) return false;
  // Unlike the cluster, the old database has no version that its own log does not explain.
  const Observer& observer = database_.observer();
  const bool inspects = plan_.inspect && plan_.transfer != Transfer::kSnapshot;
  return database_.Check(observer.transactions().Check(*database_.world().engine(NodeId(0)),
                                                       observer.collected().versions(),
                                                       database_.clients().writes(), {})) &&
         (!inspects || InspectSource(database_, plan_, files_, !holds_may_end())) &&
         CheckHoldsEnd();
}

}  // namespace graphdb::sim
