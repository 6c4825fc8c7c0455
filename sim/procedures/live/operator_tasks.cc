#include "sim/procedures/live/operator_tasks.h"

#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/migrate/transfer/comparison.h"
#include "core/migrate/transfer/importer.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"
#include "sim/model/batches.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim {
namespace {

constexpr Duration kStatusPeriod = Duration::Milliseconds(60);
// The follower ignores a version at or below its `through`, which rises meanwhile.
constexpr uint64_t kDamageAhead = 12;
constexpr Duration kDamageVisibleAfter = Duration::Milliseconds(400);

bool IsStreaming(const MigrationWatch& watch) {
  return watch.state().phase() == v1::MIGRATION_STREAMING && !watch.RolesAreChanging();
}

bool HasStrayNode(const LiveParts& parts) {
  const std::string key = storage::NodeKey(ElementId(IdOf(FixedNode::kStray)));
  return parts.watch.committed(Side::kCluster).ContentAt(kMaxTimestamp).contains(key);
}

Clue ClueOf(const migrate::Comparison& comparison) {
  if (comparison.listed.empty()) {
    return {.elements = {IdOf(FixedNode::kCanary), IdOf(FixedNode::kStray)}};
  }
  const migrate::Difference& first = comparison.listed.front();
  return {.elements = ElementsOfKey(first.source ? first.source->key() : first.target->key())};
}

// The cluster is still a database of its own, so the request is not part of the history.
void WriteToCluster(LiveParts& parts, const v1::BatchRequest& batch) {
  v1::ClientRequest request;
  *request.mutable_batch() = batch;
  parts.terminals.Ask(Side::kCluster, request);
}

}  // namespace

bool AwaitSync(LiveParts& parts, Duration limit) {
  const Duration end = parts.deployment.now() + limit;
  do {
    const std::optional<v1::MigrationStatus> status = parts.terminals.Status();
    if (!status.has_value()) return false;
    if (status->synced()) return true;
    const v1::LiveState& state = parts.watch.state();
    if (!IsRunning(state) || state.paused() || state.phase() == v1::MIGRATION_STOPPED) return false;
  } while (parts.deployment.For(kStatusPeriod) && parts.deployment.now() < end);
  return false;
}

bool Verify(LiveParts& parts) {
  if (!IsStreaming(parts.watch)) return false;
  parts.deployment.SayStep("runs `verify`");
  const uint64_t epoch = parts.watch.state().epoch();
  // The true differences are taken while both holds last, because a side may collect afterwards.
  const Side follower = OtherSide(parts.watch.primary());
  Timestamp scanned_at;
  std::optional<std::vector<std::string>> true_differences;
  const auto call_to = [&](Side side) -> migrate::AdminCall {
    return [&, side, call = parts.terminals.CallTo(side)](v1::AdminRequest admin) {
      if (admin.has_scan() && side == follower) scanned_at = Timestamp(admin.scan().timestamp());
      if (admin.hold().has_release() && scanned_at != Timestamp() && !true_differences) {
        true_differences = parts.watch.Differences(scanned_at);
      }
      return call(std::move(admin));
    };
  };
  const absl::StatusOr<migrate::Comparison> comparison =
      migrate::CompareGraphs(call_to(Side::kSource), call_to(Side::kCluster), {});
  if (parts.deployment.ended() || parts.watch.state().epoch() != epoch) return false;
  if (!comparison.ok()) {
    parts.deployment.SayStep("`verify` fails: " + comparison.status().ToString());
    return false;
  }
  if (!true_differences) return parts.deployment.Fail("comparison", "`verify` released no hold");
  const bool source_follows = parts.watch.primary() == Side::kCluster;
  v1::AdminRequest request;
  v1::MigrationVerification* const result = request.mutable_migrate()->mutable_verified();
  result->set_timestamp(source_follows ? comparison->source_timestamp
                                       : comparison->target_timestamp);
  result->set_compared(comparison->nodes + comparison->relationships);
  result->set_differences(comparison->differences());
  // Only the canary and the stray node may differ, and collection does not hide that.
  const std::vector<std::string>& keys = *true_differences;
  const auto damaged = std::count_if(keys.begin(), keys.end(), [](const std::string& key) {
    return key == storage::NodeKey(ElementId(IdOf(FixedNode::kCanary))) ||
           key == storage::NodeKey(ElementId(IdOf(FixedNode::kStray)));
  });
  if (result->differences() != static_cast<uint64_t>(damaged)) {
    return parts.deployment.Fail(Mismatch(
        "comparison",
        absl::StrCat("the differences that `verify` reports at timestamp ", result->timestamp()),
        damaged, result->differences(), ClueOf(*comparison)));
  }
  return parts.terminals.Admin(Side::kCluster, request).has_value();
}

void ImportSnapshot(LiveParts& parts) {
  parts.deployment.SayStep("runs `export | import`");
  v1::AdminRequest request;
  request.mutable_snapshot();
  const std::optional<v1::ClientResponse> file = parts.terminals.Admin(Side::kSource, request);
  if (!file.has_value() || file->error().code() != 0) return;
  if (parts.first_snapshot.empty()) parts.first_snapshot = file->admin().snapshot().data();
  const auto run = static_cast<uint64_t>(parts.deployment.now().nanoseconds());
  migrate::Importer importer(parts.terminals.CallTo(Side::kCluster), {.run = run});
  snapshot::SnapshotReader reader(&importer);
  absl::Status status = reader.Feed(file->admin().snapshot().data());
  if (status.ok()) status = reader.Finish().status();
  parts.deployment.SayStep("the import ends: " + status.ToString());
  const migrate::ImportReport& report = importer.report();
  if (status.ok() && (report.through < file->commit_timestamp() ||
                      report.records != file->admin().snapshot().records())) {
    parts.deployment.Fail(Violation{
        "import", "an import succeeded before the cluster had the file's data",
        WithValues(absl::StrCat(file->admin().snapshot().records(), " records through timestamp ",
                                file->commit_timestamp()),
                   absl::StrCat(report.records, " records through timestamp ", report.through))});
  }
  if (status.ok() || !importer.cluster_error().ok()) return;
  parts.deployment.Fail(Violation{"import",
                                  "the source wrote an invalid snapshot: " + status.ToString(),
                                  WithValues("OK", status.ToString())});
}

void ReleaseHolds(LiveParts& parts) {
  const Side side = parts.watch.primary();
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const std::optional<v1::AdminResponse> list = parts.terminals.Require(side, request);
  if (!list.has_value()) return;
  for (const v1::HoldInfo& hold : list->holds().holds()) {
    if (!hold.keeps_changes()) continue;
    parts.deployment.SayStep(absl::StrCat("releases hold ", hold.id(), " on ", SideName(side)));
    parts.watch.AllowLostLog();
    request.mutable_hold()->set_release(hold.id());
    parts.terminals.Admin(side, request);
  }
}

void StartOnOccupiedCluster(LiveParts& parts) {
  // A request that is under way could start the migration first, or write after it has started.
  if (!parts.watch.state().migration_id().empty() || parts.plan.late_percent != 0) return;
  v1::BatchRequest batch;
  AddCreateNode(&batch, IdOf(FixedNode::kStray), "Own");
  WriteToCluster(parts, batch);
  if (!HasStrayNode(parts)) return;
  const std::optional<v1::ClientResponse> answer =
      parts.terminals.Command(LiveStep::Action::kStart);
  // If the write and a start came at the same time, the migration aborts by itself.
  const auto decided = [&] { return parts.watch.state().phase() != v1::MIGRATION_STARTING; };
  if (!answer.has_value() || !parts.deployment.Until("the start to be decided", decided)) return;
  if (parts.watch.cluster_attached()) {
    parts.deployment.Fail("command", "`start` accepted a cluster that has a graph of its own");
  }
  VacateCluster(parts);
}

void VacateCluster(LiveParts& parts) {
  if (parts.watch.cluster_attached() || IsRunning(parts.watch.state())) return;
  const v1::CopyState& copy = parts.watch.committed(Side::kCluster).meta().copy();
  if (copy.ByteSizeLong() != 0) {
    const auto run = static_cast<uint64_t>(parts.deployment.now().nanoseconds());
    migrate::AbortImport(parts.terminals.CallTo(Side::kCluster), run).IgnoreError();
  }
  if (!HasStrayNode(parts)) return;
  // After a write of its own, the cluster is no longer a copy, so the whole graph has to go.
  v1::BatchRequest batch;
  for (const auto& [key, value] : parts.watch.committed(Side::kCluster).ContentAt(kMaxTimestamp)) {
    if (storage::TagOfKey(key) != storage::Tag::kNode) continue;
    AddDeleteNode(&batch, storage::ParseLogicalKey(key)->node.value(), /*detach=*/true);
  }
  WriteToCluster(parts, batch);
}

bool MayDamageFollower(const LiveParts& parts) {
  const auto loses = [](const LiveStep& step) {
    return step.action == LiveStep::Action::kLoseCluster;
  };
  // Without the arbiter, nothing keeps a damaged follower from serving.
  return IsStreaming(parts.watch) &&
         std::none_of(parts.plan.steps.begin(), parts.plan.steps.end(), loses);
}

void DamageFollower(LiveParts& parts, uint32_t kind) {
  if (!MayDamageFollower(parts)) return;
  const Side follower = OtherSide(parts.watch.primary());
  uint64_t closed = parts.watch.state().stream().progress().through();
  for (const v1::ShardStateRecord& shard : parts.watch.committed(parts.watch.primary()).shards()) {
    closed = std::max(closed, shard.closed());
  }
  graph::Node node;
  node.id = ElementId(IdOf(kind == 2 ? FixedNode::kStray : FixedNode::kCanary));
  node.labels = {"Wrong"};
  const std::string key = storage::NodeKey(node.id);
  const std::string value = kind == 1 ? "" : graph::EncodeNode(node);
  v1::SideRequest forged;
  forged.set_cluster_id(
      absl::BytesToHexString(parts.watch.committed(follower).meta().cluster_id()));
  forged.mutable_apply()->set_stream(parts.watch.state().stream().id());
  storage::PackVersion({key, Timestamp(closed + kDamageAhead), kind == 1, value},
                       forged.mutable_apply()->mutable_versions());
  parts.deployment.SayFault(
      absl::StrCat("node ", node.id.value(), " is damaged on ", SideName(follower)));
  parts.watch.AllowDamage(key);
  parts.deployment.planted_nodes().emplace_back(closed + kDamageAhead);
  v1::AdminRequest request;
  request.set_migration_link(forged.SerializeAsString());
  if (!parts.terminals.Require(follower, request) || follower == Side::kSource) return;
  // If this shifted read is compared, the migration learns of the damage.
  v1::ClientRequest read;
  AddGetNode(read.mutable_batch(), node.id.value());
  if (parts.deployment.For(kDamageVisibleAfter)) parts.terminals.Ask(follower, read);
}

}  // namespace graphdb::sim
