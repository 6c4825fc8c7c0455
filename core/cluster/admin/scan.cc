// The job behind `diff` and `validate-consistency`: one page of stored elements.
#include <optional>
#include <utility>

#include "core/cluster/admin/jobs.h"
#include "core/cluster/control/copy_check.h"
#include "core/cluster/control/range_read.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/slots.h"

namespace graphdb::cluster::admin {
namespace {

absl::Status AddSampled(const v1::ScanRequest& request, v1::ReadRangeResult found,
                        v1::ScanPage* page) {
  for (v1::ReadEntry& entry : *found.mutable_entries()) {
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(entry.key()));
    if (request.relationships() && !key.outgoing) continue;
    const uint64_t id = request.relationships() ? key.relationship.value() : key.node.value();
    const uint64_t draw = storage::MixId(storage::MixId(id) ^ request.sample_salt());
    if (request.sample_max() != 0 && draw > request.sample_max()) continue;
    v1::StoredElement* const element = page->add_elements();
    element->set_key(std::move(*entry.mutable_key()));
    element->set_timestamp(entry.version());
    element->set_record(std::move(*entry.mutable_value()));
  }
  return absl::OkStatus();
}

}  // namespace

control::JobResult Scan(control::JobRef job) {
  using Extent = control::CopyCheck::Extent;
  const v1::ScanRequest& request = job->request.scan();
  const storage::Tag tag = request.relationships() ? storage::Tag::kEdge : storage::Tag::kNode;
  storage::KeyRange range = shard::AllKeysOf(tag);
  if (!request.cursor().empty()) range.begin = request.cursor();
  // At the end of the range, only the check can be left to do.
  if (request.timestamp() == 0 || !control::IsBound(tag, range.begin) ||
      (range.begin == range.end && !request.tally().compared())) {
    co_return absl::InvalidArgumentError(
        "a scan needs a timestamp and the cursor of its last page");
  }
  v1::ReadRequest read;
  read.set_read_ts(request.timestamp());
  read.set_plain_scan(true);
  read.set_copied(request.copied());
  std::optional<control::CopyCheck> check;
  if (request.has_tally()) {
    check.emplace(job->context, request.relationships() ? Extent::kRelationships : Extent::kNodes,
                  request.tally());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await check->Begin(read, request.cursor().empty()));
  }
  v1::ClientResponse response;
  v1::ScanPage* const page = response.mutable_admin()->mutable_scan();
  if (range.begin != range.end) {
    control::CopyCheck* const told = check.has_value() ? &*check : nullptr;
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        v1::ReadRangeResult found,
        co_await control::ReadPage(job->context, std::move(read), &range, 0, told));
    GRAPHDB_CO_RETURN_IF_ERROR(AddSampled(request, std::move(found), page));
  }
  page->set_done(1);
  if (range.begin != range.end) {
    page->set_done(static_cast<double>(storage::SlotOfKey(range.begin).value()) / kSlotCount);
    page->set_next(std::move(range.begin));
  } else if (check.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool passed, co_await check->Conclude());
    if (!passed) page->set_next(std::move(range.end));
  }
  if (check.has_value()) *page->mutable_tally() = check->tally();
  co_return response;
}

}  // namespace graphdb::cluster::admin
