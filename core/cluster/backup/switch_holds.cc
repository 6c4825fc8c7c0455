#include "core/cluster/backup/switch_holds.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"
#include "core/cluster/control/switch_hold.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::backup {
namespace {

using control::Context;
using control::ControlReplies;

// Like that of any hold which the meta group has recorded.
constexpr uint64_t kRecordedHoldMs = uint64_t{1} << 52;

// One hold, as all shards have it.
struct SwitchHold {
  v1::ShardHold earliest;  // the shards may have become the primary at different timestamps
  size_t shards = 0;
  bool intact = true;
  bool keeps_versions = false;
  bool expires_soon = false;

  Timestamp begin() const { return Timestamp(earliest.primary_from().timestamp()); }
};

// The ids ascend with the switches.
std::map<std::string, SwitchHold> SwitchHoldsOf(const v1::MetaStateView& meta,
                                                const ControlReplies& shards) {
  std::map<std::string, SwitchHold> found;
  for (const v1::ShardControlReply& shard : shards) {
    for (const v1::ShardHold& hold : shard.holds()) {
      if (!control::IsSwitchHoldOf(meta, hold)) continue;
      SwitchHold& all = found[hold.id()];
      if (all.shards++ == 0 || hold.primary_from().timestamp() < all.begin().value()) {
        all.earliest = hold;
      }
      all.intact = all.intact && hold.keeps_changes() && !hold.over_budget();
      all.keeps_versions = all.keeps_versions || hold.keeps_versions_from() != 0;
      all.expires_soon = all.expires_soon ||
                         hold.expires_ms() < shard.hold_clock_ms() + control::kSwitchHoldMs / 2;
    }
  }
  return found;
}

// Adds the holds that no shard has any longer, and that the backup has not reached.
void AddEndedHolds(const v1::MetaStateView& meta, const ControlReplies& shards,
                   std::map<std::string, SwitchHold>* holds) {
  std::map<std::string, uint64_t> begins;
  const auto add = [&](const v1::SwitchHoldMark& mark) {
    if (!control::IsSwitchHoldOf(meta, mark) || holds->contains(mark.id())) return;
    uint64_t& begin = begins.try_emplace(mark.id(), mark.primary_from()).first->second;
    begin = std::min(begin, mark.primary_from());
  };
  for (const v1::ShardControlReply& shard : shards) {
    add(shard.live().last_switch_hold());
    for (const v1::ShardHold& hold : shard.holds()) add(hold.previous());
  }
  for (const auto& [id, begin] : begins) {
    if (begin <= meta.backup().through().timestamp()) continue;
    GRAPHDB_COVER("backup.switch_hold_ended");
    v1::ShardHold& hold = (*holds)[id].earliest;
    hold.set_id(id);
    hold.mutable_primary_from()->set_timestamp(begin);
  }
}

v1::StandingHold StandingHoldOf(const v1::MetaStateView& meta, const SwitchHold& found) {
  v1::StandingHold hold;
  hold.set_id(found.earliest.id());
  hold.set_taken_at(found.earliest.taken_at());
  hold.set_begin(found.begin().value());
  hold.set_history(control::HistoryOf(meta).id);
  return hold;
}

absl::StatusOr<NextChain> PlanChain(const Context& context, const v1::MetaStateView& meta,
                                    const SwitchHold& found) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<v1::CatalogVersion> catalogs,
                           ReadCatalogs(context, meta, found.begin(), found.begin()));
  if (catalogs.empty()) return absl::UnavailableError("the schema of the switch is not known yet");
  NextChain next{StandingHoldOf(meta, found), {}, found.earliest.primary_lost()};
  v1::RunningFull& run = next.first_full;
  run.set_backup_hold(next.hold.id());
  run.set_part_bytes(context.options.history.backup_part_bytes);
  run.set_id_bound(meta.id_bound());
  *run.mutable_catalog() = catalogs.front();
  run.mutable_full()->set_history(next.hold.history());
  run.mutable_full()->set_chain(next.hold.begin());
  *run.mutable_full()->mutable_moment() = found.earliest.primary_from();
  return next;
}

bool KeepChangesFor(const ControlReplies& shards, const v1::StandingHold& hold) {
  const auto keeps = [&hold](const v1::ShardHold& one) {
    return one.id() == hold.id() && one.keeps_changes() && !one.over_budget() &&
           one.primary_from().timestamp() >= hold.begin();
  };
  return absl::c_all_of(shards, [&keeps](const v1::ShardControlReply& shard) {
    return absl::c_any_of(shard.holds(), keeps);
  });
}

bool HaveOneRole(const ControlReplies& shards) {
  return absl::c_all_of(shards, [&shards](const v1::ShardControlReply& one) {
    return one.live().role().epoch() == shards.front().live().role().epoch();
  });
}

// Another leader may have used the hold and begun to release it.
Task<absl::Status> GiveUp(const Context& context, v1::MetaStateView meta, SwitchHold found) {
  const v1::StandingHold hold = StandingHoldOf(meta, found);
  const std::string token = meta.backup().token();
  const Edit note = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (state->token() == token && state->through().timestamp() < hold.begin()) {
      RecordNote(MakeNote(v1::BackupNote::BEGINS_LATE, hold.history(), Timestamp(hold.begin())),
                 state);
    }
    return absl::OkStatus();
  };
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Update(context, std::move(meta), note)).status());
  if (found.shards == 0) co_return absl::OkStatus();
  co_return co_await control::ReleaseStandingHold(context, hold);
}

}  // namespace

bool AwaitsFirstFull(const v1::BackupState& state) {
  const v1::RunningFull& run = state.running_full();
  return state.has_first_full() ||
         (run.has_catalog() && run.backup_hold() == state.hold().id() && !run.abandoned());
}

Task<absl::StatusOr<std::optional<NextChain>>> FindNextChain(const Context& context,
                                                             v1::MetaStateView meta,
                                                             ControlReplies shards) {
  std::map<std::string, SwitchHold> holds = SwitchHoldsOf(meta, shards);
  if (!GRAPHDB_MUTANT("rule-B11.notices-ended-hold")) AddEndedHolds(meta, shards, &holds);
  for (const auto& [id, found] : holds) {
    if (id == meta.backup().hold().id()) continue;
    const bool everywhere = found.shards == shards.size();
    const bool passed = found.begin().value() <= meta.backup().through().timestamp();
    if (!passed && found.intact && everywhere) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(NextChain next, PlanChain(context, meta, found));
      GRAPHDB_CHECK_SIM(KeepChangesFor(shards, next.hold)) << "a shard lacks changes of the chain";
      co_return std::optional(std::move(next));
    }
    if (!passed && !everywhere && !HaveOneRole(shards)) {
      co_return absl::UnavailableError("a live migration is changing the role of this database");
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await GiveUp(context, meta, found));
  }
  co_return std::optional<NextChain>();
}

Task<absl::Status> MaintainSwitchHolds(const Context& context, v1::MetaStateView meta,
                                       ControlReplies shards) {
  const std::map<std::string, SwitchHold> holds = SwitchHoldsOf(meta, shards);
  for (const auto& [id, found] : holds) {
    const bool in_use = id == meta.backup().hold().id();
    if (!in_use) GRAPHDB_COVER("backup.switch_hold_waits");
    if (in_use ? !found.keeps_versions || AwaitsFirstFull(meta.backup()) : !found.expires_soon) {
      continue;
    }
    v1::ShardControl control;
    control.mutable_renew_hold()->set_id(id);
    control.mutable_renew_hold()->set_duration_ms(in_use ? kRecordedHoldMs
                                                         : control::kSwitchHoldMs);
    control.mutable_renew_hold()->set_finish(in_use);
    GRAPHDB_CO_RETURN_IF_ERROR((co_await control::ControlAll(context, control)).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ReleaseSwitchHolds(const Context& context, v1::MetaStateView meta) {
  if (!shard::FeaturesOf(meta).backup_switch) co_return absl::OkStatus();
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  const std::map<std::string, SwitchHold> holds = SwitchHoldsOf(meta, shards);
  for (const auto& [id, found] : holds) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await control::ReleaseStandingHold(context, StandingHoldOf(meta, found)));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::backup
