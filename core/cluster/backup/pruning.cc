// Removes the pieces that no kept moment needs (rule B3).
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/steps.h"

namespace graphdb::cluster::backup {
namespace {

// While pruning keeps failing, the same snapshot is not read more often than this.
constexpr Duration kReadAgainAfter = Duration::Seconds(6 * 3600);

using control::Context;

// Earlier releases did not record the chain. It stays 0 if the target lacks the snapshot.
Task<absl::StatusOr<Piece>> PieceOf(env::ObjectStore& store, v1::FullBackup full, Retry retry) {
  Piece piece{full.history(),
              Timestamp(full.chain()),
              true,
              Timestamp(),
              Timestamp(full.moment().timestamp()),
              full.moment().unix_ms()};
  if (full.chain() != 0) co_return piece;
  const VisitPage find = [&piece](const Objects& objects) {
    for (const env::ObjectPage::Object& object : objects) {
      if (object.name.find("/full-") == std::string::npos) continue;
      const std::optional<PieceObject> parsed = ParseObjectName(object.name);
      if (parsed.has_value() && parsed->piece.to == piece.to) piece = parsed->piece;
    }
    return Finished(absl::OkStatus());
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachPage(store, full.history(), retry, find));
  co_return piece;
}

// Reads the full snapshot that is about to become the oldest. If that fails, the earlier ones stay.
Task<absl::Status> VerifyHorizon(const Context& context, const v1::MetaStateView& meta,
                                 StoreRef store, Progress* progress) {
  const v1::FullBackup& horizon = *HorizonOf(meta);
  if (progress->verified_full == horizon.moment().timestamp() &&
      context.env.clock.Monotonic() < progress->verified_at + kReadAgainAfter) {
    co_return absl::OkStatus();
  }
  CheckOptions check;
  InventoryOptions options;
  options.workers = context.env.workers;
  options.retry = RetryOnNode(context);
  options.on_fault = [&check](Fault fault) { check.faults.push_back(std::move(fault)); };
  options.on_progress = [&](const v1::BackupInventory&) {
    const bool in_charge = IsInCharge(context, meta.backup().hold());
    return Finished(in_charge ? absl::OkStatus() : absl::CancelledError(""));
  };
  std::vector<Piece> pieces(1);
  GRAPHDB_CO_ASSIGN_OR_RETURN(pieces[0], co_await PieceOf(*store, horizon, options.retry));
  v1::BackupInventory inventory;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await VerifyPieces(*store, options, pieces, &inventory));
  if (check.faults.empty()) {
    progress->verified_full = horizon.moment().timestamp();
    progress->verified_at = context.env.clock.Monotonic();
    co_return absl::OkStatus();
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckTarget(context, std::move(check)));
  co_return absl::CancelledError("");
}

// In the order of the names, a full snapshot goes before its log and a manifest before its parts.
// So whatever an interruption leaves of a chain can still be restored.
Task<absl::Status> RemoveExpired(const Context& context, const v1::MetaStateView& meta,
                                 env::ObjectStore& store, const Objects& objects) {
  for (const env::ObjectPage::Object& object : objects) {
    const std::optional<PieceObject> parsed = ParseObjectName(object.name);
    if (!parsed || !IsExpired(meta, parsed->piece.history, parsed->piece.full, parsed->piece.to)) {
      continue;
    }
    if (!IsInCharge(context, meta.backup().hold())) co_return absl::CancelledError("");
    const Timestamp base(HorizonOf(meta)->moment().timestamp());
    GRAPHDB_CHECK_SIM(parsed->piece.full ? parsed->piece.to < base : parsed->piece.to <= base)
        << object.name << " is needed from timestamp " << base.value() << " on";
    GRAPHDB_COVER("backup.pruned");
    auto removed = store.Remove(object.name);
    const absl::Status status = co_await removed;
    GRAPHDB_CO_RETURN_IF_ERROR(AboutObject(object.name, status));
  }
  co_return absl::OkStatus();
}

// The status stops promising the earlier moments before their pieces go, even if the backup is
// stopped or told to keep more in the middle of it.
Task<absl::Status> GiveUpBelow(const Context& context, v1::MetaStateView meta, uint64_t horizon) {
  const auto is_horizon = [horizon](const v1::FullBackup& full) {
    return full.moment().timestamp() == horizon;
  };
  const Edit give_up = [&](const v1::MetaStateView&, v1::BackupState* next) {
    if (absl::c_none_of(next->fulls(), is_horizon)) return absl::CancelledError("");
    next->set_usable_from(std::max(next->usable_from(), horizon));
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await context.MetaState());
  co_return (co_await Update(context, std::move(meta), give_up)).status();
}

}  // namespace

bool IsPruningDue(const v1::MetaStateView& meta) {
  const v1::FullBackup* const horizon = HorizonOf(meta);
  return meta.backup().running() && horizon != nullptr &&
         horizon->moment().timestamp() > meta.backup().pruned_below();
}

Task<absl::Status> Prune(const Context& context, Progress* progress) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!IsPruningDue(meta)) co_return absl::OkStatus();
  const v1::BackupState& state = meta.backup();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, co_await progress->claim.Open(meta));
  if (const absl::Status allowed = co_await ProbeRemove(store); !allowed.ok()) {
    co_return absl::Status(allowed.code(),
                           absl::StrCat("cannot delete expired pieces: ", allowed.message()));
  }
  if (!GRAPHDB_MUTANT("rule-B3.base-verified")) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await VerifyHorizon(context, meta, store, progress));
  }
  const uint64_t horizon = HorizonOf(meta)->moment().timestamp();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await GiveUpBelow(context, meta, horizon));
  GRAPHDB_CHECK_SIM(progress->verified_full == horizon) << "the remaining base has not been read";
  GRAPHDB_CHECK_SIM(HorizonOf(meta)->clock_ms() + state.settings().keep_ms() <=
                    meta.past().clock_ms())
      << "moments before timestamp " << horizon << " must still be kept";
  const VisitPage prune = [&](const Objects& objects) {
    return RemoveExpired(context, meta, *store, objects);
  };
  std::set<std::string> histories;
  for (const v1::FullBackup& full : state.fulls()) {
    if (full.moment().timestamp() > horizon || !histories.insert(full.history()).second) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachPage(*store, full.history(), nullptr, prune));
  }
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* next) {
    if (next->token() != state.token()) return absl::OkStatus();
    next->set_pruned_below(std::max(next->pruned_below(), horizon));
    auto& fulls = *next->mutable_fulls();
    while (!fulls.empty() && fulls[0].moment().timestamp() < horizon) fulls.DeleteSubrange(0, 1);
    UpdateNewest(next);
    return absl::OkStatus();
  };
  co_return (co_await Update(context, meta, record)).status();
}

}  // namespace graphdb::cluster::backup
