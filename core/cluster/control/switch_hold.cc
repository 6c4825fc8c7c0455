#include "core/cluster/control/switch_hold.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/cluster/control/past.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::control {
namespace {

constexpr size_t kBackupNameDigits = 16;

std::string NameOfBackup(const v1::MetaStateView& meta) {
  const v1::BackupState& backup = meta.backup();
  return Sha256Of(absl::StrCat(HistoryOf(meta).id, backup.token(), backup.started_unix_ms()))
      .ToHex()
      .substr(0, kBackupNameDigits);
}

}  // namespace

void AddSwitchHold(const Context& context, const v1::MetaStateView& meta, Timestamp copied_through,
                   v1::SetLiveRole* set) {
  if (!meta.backup().running() || !shard::FeaturesOf(meta).backup_switch) {
    return;
  }
  set->mutable_backup_hold()->set_duration_ms(kSwitchHoldMs);
  v1::ShardHold& hold = *set->mutable_backup_hold()->mutable_hold();
  hold.set_id(absl::StrFormat("%s%016x", NameOfBackup(meta), copied_through.value()));
  hold.set_kind(v1::HOLD_BACKUP);
  hold.set_taken_at(copied_through.value());
  hold.set_keeps_changes(true);
  if (!GRAPHDB_MUTANT("rule-B11.keeps-graph")) hold.set_keeps_versions_from(copied_through.value());
  hold.set_budget_bytes(context.options.holds.budget_bytes / context.options.num_shards);
  hold.set_created_unix_ms(context.env.clock.WallUnixMilliseconds());
}

bool IsSwitchHoldOf(const v1::MetaStateView& meta, const v1::ShardHold& hold) {
  return hold.has_primary_from() && absl::StartsWith(hold.id(), NameOfBackup(meta));
}

bool IsSwitchHoldOf(const v1::MetaStateView& meta, const v1::SwitchHoldMark& mark) {
  return absl::StartsWith(mark.id(), NameOfBackup(meta));
}

}  // namespace graphdb::cluster::control
