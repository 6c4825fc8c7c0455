// Removes the pieces that no kept moment needs (rule B3).
#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/steps.h"

namespace graphdb::cluster::backup {
namespace {

// In the order of the names, a full snapshot goes before its log and a manifest before its parts.
// So whatever an interruption leaves of a chain can still be restored.
Task<absl::Status> PruneHistory(const control::Context& context, const v1::MetaStateView& meta,
                                env::ObjectStore& store, std::string history) {
  for (std::string after = history;;) {  // ends with the objects
    auto listed = store.List(after);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const env::ObjectPage page, co_await listed);
    for (const env::ObjectPage::Object& object : page.objects) {
      if (object.name.compare(0, history.size(), history) > 0) co_return absl::OkStatus();
      const std::optional<PieceObject> parsed = ParseObjectName(object.name);
      if (!parsed ||
          !IsExpired(meta, parsed->piece.history, parsed->piece.full, parsed->piece.to)) {
        continue;
      }
      if (!IsInCharge(context, meta.backup().hold())) co_return absl::CancelledError("");
      GRAPHDB_COVER("backup.pruned");
      auto removed = store.Remove(object.name);
      const absl::Status status = co_await removed;
      GRAPHDB_CO_RETURN_IF_ERROR(AboutObject(object.name, status));
    }
    if (!page.more) co_return absl::OkStatus();
    after = page.objects.back().name;
  }
}

}  // namespace

bool IsPruningDue(const v1::MetaStateView& meta) {
  const v1::FullBackup* const horizon = HorizonOf(meta);
  return meta.backup().running() && horizon != nullptr &&
         horizon->moment().timestamp() > meta.backup().pruned_below();
}

Task<absl::Status> Prune(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!IsPruningDue(meta)) co_return absl::OkStatus();
  const v1::BackupState& state = meta.backup();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, state.settings().url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, state.token()));
  const uint64_t horizon = HorizonOf(meta)->moment().timestamp();
  std::set<std::string> histories;
  for (const v1::FullBackup& full : state.fulls()) {
    if (full.moment().timestamp() > horizon || !histories.insert(full.history()).second) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PruneHistory(context, meta, *store, full.history()));
  }
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* next) {
    if (next->token() != state.token()) return absl::OkStatus();
    next->set_pruned_below(std::max(next->pruned_below(), horizon));
    auto& fulls = *next->mutable_fulls();
    while (fulls.size() > 1 && fulls[0].moment().timestamp() < horizon) fulls.DeleteSubrange(0, 1);
    UpdateNewest(next);
    return absl::OkStatus();
  };
  co_return (co_await Update(context, meta, record)).status();
}

}  // namespace graphdb::cluster::backup
