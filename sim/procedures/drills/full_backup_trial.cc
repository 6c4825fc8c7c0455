#include "sim/procedures/drills/full_backup_trial.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/cluster/backup/piece.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/target_loss.h"

namespace graphdb::sim {
namespace {

// The first manifest or second part of a full snapshot above `after`. A second part is written only
// after the first one has its checkpoint.
std::optional<cluster::backup::PieceObject> FindLaterFull(const SimBucket& bucket,
                                                          Timestamp after) {
  for (const auto& [name, bytes] : bucket.store.objects) {
    const auto object = cluster::backup::ParseObjectName(name);
    if (object && object->piece.full && object->piece.to > after && object->part != 1)
      return object;
  }
  return std::nullopt;
}

}  // namespace

void InterruptAFullSnapshot(Console& console) {
  World& world = console.world();
  SimBucket& bucket = world.bucket();
  bucket.down_until = bucket.full_until = Duration();
  bucket.unconfirmed.clear();
  const Timestamp asked(AskBackupStatus(console).present());
  (void)console.Send(console.DrawGateway(), AdminCommand("backup { now: true }"));
  std::optional<cluster::backup::PieceObject> seen;
  size_t objects = 0;
  console.RunUntil(Duration::Seconds(15), [&] {
    if (objects != bucket.store.objects.size()) seen = FindLaterFull(bucket, asked);
    objects = bucket.store.objects.size();
    return seen.has_value();
  });
  const std::optional<NodeId> leader = world.LeaderOf(kMetaGroup);
  if (!console.ok() || !seen.has_value() || seen->part == 0 || !leader.has_value()) return;
  console.Note("interrupt a full snapshot");
  GRAPHDB_COVER("drill.full_interrupted");
  // An isolated leader may still store a part.
  console.rng().Chance(1, 2) ? console.Crash(*leader) : console.Isolate(*leader);
  console.RunFor(console.rng().UniformDuration(Duration::Seconds(2)));
  console.Calm();
  const cluster::backup::Piece piece = seen->piece;
  console.Eventually([&]() -> MaybeViolation {
    if (bucket.store.objects.contains(piece.ObjectName())) return std::nullopt;
    return Violation{"", "an interrupted full snapshot is not finished"};
  });
  AwaitCurrentBackup(console);
  if (!console.ok()) return;
  const absl::Status restored = RestoreMoment(bucket.store, piece.to).status();
  console.Expect(restored.ok(), absl::StrCat("a continued full snapshot cannot be restored: ",
                                             restored.message()));
}

}  // namespace graphdb::sim
