#include "core/cluster/admin/import_sorted.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/import_batch.h"
#include "core/cluster/control/run_sender.h"
#include "core/env/workers.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::cluster::admin {
namespace {

// The views point into the job's request.
struct CheckedPage {
  absl::string_view first_key;
  absl::string_view last_key;
  uint64_t versions = 0;
};

absl::Status CheckSortedVersion(const storage::VersionView& version, const VersionBounds& bounds) {
  if (version.tombstone) return absl::InvalidArgumentError("a sorted import deletes nothing");
  if (storage::IsUniqueKey(version.key)) return absl::InvalidArgumentError("it is no element");
  GRAPHDB_RETURN_IF_ERROR(CheckBounds(bounds, version.ts.value(), version.value.size()));
  if (storage::IsElementKey(version.key)) return CheckRecord(version.key, version.value);
  if (storage::TagOfKey(version.key) == storage::Tag::kRelationship) {
    return graph::DecodeEnds(version.value).status();
  }
  return version.value.empty() ? absl::OkStatus()
                               : absl::InvalidArgumentError("an in edge has no value");
}

absl::StatusOr<CheckedPage> CheckPage(absl::string_view packed, const VersionBounds& bounds) {
  CheckedPage page;
  GRAPHDB_RETURN_IF_ERROR(storage::ForEachVersion(packed, [&](const storage::VersionView& version) {
    absl::Status status = version.key > page.last_key
                              ? CheckSortedVersion(version, bounds)
                              : absl::InvalidArgumentError("it is out of order");
    if (!status.ok()) return CannotImport(version.key, status);
    if (page.versions++ == 0) page.first_key = version.key;
    page.last_key = version.key;
    return status;
  }));
  if (page.versions == 0) return absl::InvalidArgumentError("a page of the batch is empty");
  return page;
}

Task<absl::Status> CheckPages(control::JobRef job, VersionBounds bounds) {
  const v1::ImportBatch& batch = job->request.import().batch();
  if (batch.pages_size() > kImportBatchPagesMax) {
    co_return absl::InvalidArgumentError(absl::StrCat("the batch has ", batch.pages_size(),
                                                      " pages; import.batch_pages_max is ",
                                                      kImportBatchPagesMax));
  }
  std::vector<Completion<absl::StatusOr<CheckedPage>>> pages;
  for (int i = 0; i < batch.pages_size(); ++i) {
    pages.push_back(env::OnWorker(
        job->context.env.workers, env::Workers::Lane::kBackground, "import.check",
        [job, bounds, i] { return CheckPage(job->request.import().batch().pages(i), bounds); }));
  }
  absl::Status status;
  absl::string_view last_key;
  uint64_t versions = 0;
  for (Completion<absl::StatusOr<CheckedPage>>& pending : pages) {
    const absl::StatusOr<CheckedPage> page = co_await pending;
    status.Update(page.status());
    if (!page.ok()) continue;
    if (page->first_key <= std::exchange(last_key, page->last_key)) {
      status.Update(absl::InvalidArgumentError("the pages of the batch are out of order"));
    }
    versions += page->versions;
  }
  if (status.ok() && batch.versions_before() + versions != batch.versions_done()) {
    co_return absl::InvalidArgumentError("versions_done does not match the pages of the batch");
  }
  co_return status;
}

Task<absl::Status> SendPages(control::JobRef job, uint64_t token) {
  v1::RunOwner owner;
  owner.set_import_token(token);
  control::RunSender runs(job->context, owner);
  for (std::string& page : *job->request.mutable_import()->mutable_batch()->mutable_pages()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await runs.Add(std::move(page)));
  }
  co_return co_await runs.Ingest();
}

}  // namespace

Task<absl::Status> StoreSortedBatch(control::JobRef job, v1::CopyState copy) {
  const v1::ImportBatch& batch = job->request.import().batch();
  if (!copy.sorted() || !batch.elements().empty()) {
    co_return absl::InvalidArgumentError("only a sorted import takes pages, and no elements");
  }
  if (job->context.router.map().empty()) {
    co_return absl::UnavailableError("this node does not know the shard map yet");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckPages(job, BoundsOf(job->context, copy)));
  GRAPHDB_COVER("cluster.import_sorted_batch");
  const absl::Status sent = co_await SendPages(job, copy.token());
  // If another import has taken over, the repeated request learns that from the meta group.
  co_return absl::IsAborted(sent) ? absl::UnavailableError(sent.message()) : sent;
}

}  // namespace graphdb::cluster::admin
