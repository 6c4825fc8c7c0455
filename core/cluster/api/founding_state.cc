#include "core/cluster/api/founding_state.h"

#include <optional>

#include "core/base/status_macros.h"
#include "core/storage/restore_marker.h"

namespace graphdb::cluster {

absl::StatusOr<FoundingState> ReadFoundingState(const env::KvReader& reader) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<storage::RestoreMarker> marker,
                           storage::ReadRestoreMarker(reader));
  GRAPHDB_RETURN_IF_ERROR(storage::CheckRestoreFinished(marker));
  FoundingState state;
  if (!marker.has_value()) return state;
  state.restored = true;
  state.oracle_bound = marker->to_seq.value() + 1;
  state.id_bound = marker->id_bound;
  state.source_cluster = marker->source_cluster;
  state.source_through = marker->to_seq;
  state.indexes = marker->indexes;
  state.source_history = marker->source_history;
  state.users = marker->users;
  GRAPHDB_ASSIGN_OR_RETURN(state.without_garbage, storage::IsFullRestore(reader, *marker));
  return state;
}

}  // namespace graphdb::cluster
