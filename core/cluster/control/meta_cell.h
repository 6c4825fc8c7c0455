// Changes the state of the backup or of the change feed in the meta group, by compare and set.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <type_traits>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

// May run several times, also on its own result, which it must then leave as it is.
template <typename Cell>
using CellEdit = std::function<absl::Status(const v1::MetaStateView&, Cell*)>;

// Offers what `edit` makes of the cell, until it leaves the stored one as it is. `meta` may be out
// of date, unless the edit leaves it unchanged or fails. Returns the last state.
template <typename Cell>
Task<absl::StatusOr<v1::MetaStateView>> UpdateCell(const Context& context, v1::MetaStateView meta,
                                                   CellEdit<Cell> edit) {
  constexpr int kOffersMax = 20;
  for (int offer = 0; offer < kOffersMax; ++offer) {
    v1::MetaRequest request;
    Cell* next = nullptr;
    if constexpr (std::is_same_v<Cell, v1::BackupState>) {
      next = &(*request.mutable_put_backup() = meta.backup());
    } else {
      next = &(*request.mutable_put_feed() = meta.feed());
    }
    const std::string before = next->SerializeAsString();
    GRAPHDB_CO_RETURN_IF_ERROR(edit(meta, next));
    if (next->SerializeAsString() == before) co_return meta;
    next->set_revision(next->revision() + 1);
    absl::StatusOr<v1::MetaResponse> answer = co_await context.router.AskMeta(std::move(request));
    if (!answer.ok()) co_return absl::UnavailableError(answer.status().message());
    meta = std::move(*answer->mutable_state());
  }
  co_return absl::UnavailableError("other requests keep changing the same state; try again");
}

}  // namespace graphdb::cluster::control
