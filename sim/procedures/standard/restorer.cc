#include "sim/procedures/standard/restorer.h"

#include "absl/strings/str_cat.h"
#include "core/shard/import_target.h"
#include "core/storage/keys.h"
#include "core/storage/restore_marker.h"
#include "sim/procedures/standard/database.h"

namespace graphdb::sim {
namespace {

using Way = MigrationResult::Way;

constexpr NodeId kFirst{0};
constexpr Duration kReboot = Duration::Milliseconds(200);
// Longer than a founder waits for its peers.
constexpr Duration kUnfinishedRunsFor = Duration::Milliseconds(2500);

bool HoldsAnything(const env::KvReader& engine) {
  const auto it = engine.Iterate(std::string(), std::string(1, '\xff'));
  return it->status().ok() && it->Valid();
}

bool HoldsVersionAbove(const env::KvReader& engine, Timestamp through) {
  for (const storage::KeyRange& range : shard::VersionRanges(storage::SlotSet::All())) {
    for (auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      absl::string_view key;
      Timestamp ts;
      if (storage::SplitVersionedKey(it->key(), &key, &ts) && ts > through) return true;
    }
  }
  return false;
}

}  // namespace

Restorer::Restorer(const MigrationPlan& plan, MigrationResult& result)
    : plan_(plan), result_(result), nodes_(NodesOf(plan)) {
  job_.batch = plan.batch;
  job_.derives = plan.restore_derives;
  job_.read_error_percent = plan.read_error_percent;
  job_.rng = Random(StreamSeed(plan.seed, "migration.read", 0));
}

std::unique_ptr<Program> Restorer::Make(const ProgramOptions& options, env::Env& env) {
  if (slot_ == Slot::kNode) return nodes_(options, env);
  if (options.self != kFirst) return MakeIdleProgram();
  if (slot_ == Slot::kRestore) return MakeRestoreProgram(&job_, env);
  const auto marker = storage::ReadRestoreMarker(env.kv);
  if (!marker.ok()) return nodes_(options, env);
  // A node would found a cluster on an empty folder, or on one that still needs a delta. The
  // operator does not start it there.
  if (!marker->has_value()) {
    if (HoldsAnything(env.kv)) left_behind_ = "restored data without a restore marker";
    return MakeIdleProgram();
  }
  if ((*marker)->state != storage::RestoreMarker::State::kComplete) return nodes_(options, env);
  if (HoldsVersionAbove(env.kv, (*marker)->to_seq)) {
    left_behind_ = "part of a delta in a folder that is marked as complete";
  }
  if (plan_.transfer == MigrationPlan::Transfer::kRestore) return MakeIdleProgram();
  founded_ = true;
  return nodes_(options, env);
}

bool Restorer::Restore(Database& cluster, const MigrationFile& file) {
  job_.file = Damaged(plan_, file.bytes);
  job_.incremental = file.delta;
  const bool damaged = job_.file != file.bytes;
  cluster.Begin(absl::StrCat(file.delta ? "restore --incremental" : "restore",
                             damaged ? " of a damaged copy" : ""));
  for (size_t i = 0;; ++i) {  // ends with the plan's crashes
    uint64_t crash_after = 0;
    if (i < plan_.restore_crashes.size()) {
      crash_after = 1 + ExpectedEvents(file) * plan_.restore_crashes[i] / 1000;
    }
    if (!RunOnce(cluster, crash_after, /*power=*/i % 2 == 0)) return false;
    if (job_.result.has_value()) break;
    ++result_.restores_crashed;
    if (result_.way == Way::kAtOnce) result_.way = Way::kReentered;
    if (plan_.start_unfinished && !StartOnUnfinished(cluster)) return false;
    // The restore had finished just before the crash, and the folder now belongs to a cluster.
    if (founded_) return !damaged || cluster.Fail("restore", "a damaged copy was restored");
  }
  if (job_.result->ok() && damaged) return cluster.Fail("restore", "a damaged copy was restored");
  if (!job_.result->ok() && !Rerun(cluster, file, damaged)) return false;
  const Timestamp through = (*job_.result)->to_seq;
  return through == file.to ||
         cluster.Check(Mismatch("restore", "the end of the restored folder", TimestampText(file.to),
                                TimestampText(through)));
}

std::optional<absl::Status> Restorer::Offer(Database& cluster, const std::string& delta) {
  job_.file = delta;
  job_.incremental = true;
  // An engine failure is not the answer that the caller wants to see.
  cluster.world().LetDevicesFail(false);
  if (!RunOnce(cluster, /*crash_after=*/0, /*power=*/true)) return std::nullopt;
  if (result_.way != Way::kRerun) cluster.world().LetDevicesFail(true);
  return job_.result->status();
}

// An estimate for an undisturbed restore: two passes over the file, one over the engine, two
// more for derived data, and a dozen single steps.
uint64_t Restorer::ExpectedEvents(const MigrationFile& file) const {
  const migrate::Restore::Limits limits = LimitsOf(job_);
  const uint64_t entries = file.graph.nodes.size() + 3 * file.graph.relationships.size();
  const uint64_t passes = job_.derives ? 3 : 1;
  return 2 * (job_.file.size() / limits.piece_bytes) + passes * entries / limits.compare_entries +
         12;
}

bool Restorer::RunOnce(Database& cluster, uint64_t crash_after, bool power) {
  slot_ = Slot::kRestore;
  job_.result.reset();
  cluster.Start(kFirst);
  uint64_t events = 0;
  const Duration end = cluster.world().now() + Deployment::kLimit;
  while (!job_.result.has_value() && (crash_after == 0 || events < crash_after)) {
    if (!cluster.deployment().Step()) return false;
    if (cluster.JustRan(kFirst)) ++events;
    if (cluster.world().now() > end) {
      return cluster.Check(
          Violation{"liveness", "the restore does not end",
                    WithValues("the restore ends", "a timeout", {.nodes = {kFirst}})});
    }
  }
  // Whether the command has ended or not, only what is durable stays.
  cluster.Stop(kFirst, power);
  return cluster.For(kReboot);
}

// The operator or the service manager starts the node on what a crash has left.
bool Restorer::StartOnUnfinished(Database& cluster) {
  slot_ = Slot::kUnfinished;
  cluster.Start(kFirst);
  if (!left_behind_.empty()) return cluster.Fail("restore", "a crash left " + left_behind_);
  // A node that refuses to start has ended by now.
  if (!cluster.world().loop().HasLife(NodeActor(kFirst))) ++result_.starts_refused;
  if (!cluster.For(kUnfinishedRunsFor)) return false;
  cluster.Stop(kFirst, /*power=*/true);
  return cluster.For(kReboot);
}

bool Restorer::Rerun(Database& cluster, const MigrationFile& file, bool damaged) {
  const absl::Status refusal = job_.result->status();
  const bool engine_may_fail = plan_.write_error_percent + plan_.flush_error_percent > 0;
  const bool unavailable = absl::IsUnavailable(refusal);
  if (unavailable ? !engine_may_fail : !damaged) {
    return cluster.Check(
        Mismatch("restore", "a valid file was refused without a fault", "OK", refusal.ToString()));
  }
  result_.refused_for = unavailable ? "engine failure" : "damaged copy";
  result_.way = Way::kRerun;
  job_.file = file.bytes;
  job_.read_error_percent = 0;
  cluster.world().LetDevicesFail(false);
  if (!RunOnce(cluster, /*crash_after=*/0, /*power=*/true)) return false;
  return job_.result->ok() ||
         cluster.Check(Mismatch("restore", "a valid file was refused after the faults had ended",
                                "OK", job_.result->status().ToString()));
}

}  // namespace graphdb::sim
