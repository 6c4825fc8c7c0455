#include "sim/procedures/drills/memory_import_target.h"

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/storage/packed_versions.h"

namespace graphdb::sim {

migrate::AdminCall MemoryImportTarget::call() {
  return [this](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
    v1::AdminResponse response;
    GRAPHDB_ASSIGN_OR_RETURN(*response.mutable_import(), Answer(request.import()));
    return response;
  };
}

absl::StatusOr<v1::ImportProgress> MemoryImportTarget::Answer(const v1::ImportRequest& request) {
  v1::ImportProgress progress;
  if (request.has_inspect()) {
    progress.mutable_target();
    return progress;
  }
  if (request.has_abort_run()) {
    if (refuses_abort) return absl::UnavailableError("the abort has failed (injected)");
    aborted = true;
    return progress;
  }
  GRAPHDB_RETURN_IF_ERROR(failure.Next());
  begun = true;
  if (request.has_finish()) finish = request.finish();
  for (const std::string& page : request.batch().pages()) {
    if (forgets_batches) break;
    GRAPHDB_CHECK_OK(storage::ForEachVersion(page, [this](const storage::VersionView& version) {
      versions[std::string(version.key)] = std::string(version.value);
      return absl::OkStatus();
    }));
  }
  progress.set_sorted(true);
  progress.set_rows_timestamp(kRowsTimestamp);
  progress.set_versions_done(versions.size());
  return progress;
}

}  // namespace graphdb::sim
