#include "core/migrate/transfer/version_upload.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/storage/element_keys.h"

namespace graphdb::migrate {
namespace {

// A node checks the pages of a batch on several workers.
constexpr size_t kPagesPerBatch = 8;
// The most that PackVersion adds to a key and its value.
constexpr size_t kPackingBytesMax = 21;
// A page ends with the version that takes it past its size.
constexpr size_t kPageSlackBytes = 1024;

}  // namespace

VersionUpload::VersionUpload(AdminCall call, uint64_t run, SortOptions options,
                             const v1::ImportProgress& begun)
    : run_(run),
      options_(std::move(options)),
      stored_before_(begun.versions_done()),
      batch_versions_max_(options_.first_batch_versions) {
  lanes_.push_back({std::move(call)});
  if (options_.second_call != nullptr) lanes_.push_back({options_.second_call});
}

absl::Status VersionUpload::Add(const storage::VersionView& version) {
  const uint64_t elements = storage::IsElementKey(version.key) ? 1 : 0;
  if (versions_ < stored_before_) {
    skipped_ += elements;
  } else {
    const storage::Tag tag = storage::TagOfKey(version.key);
    const size_t bytes = version.key.size() + version.value.size() + kPackingBytesMax;
    if (tag != tag_ || batch_bytes_ + bytes > options_.batch_bytes ||
        versions_ - batch_.versions_before() >= batch_versions_max_) {
      GRAPHDB_RETURN_IF_ERROR(Send());
    }
    tag_ = tag;
    auto& pages = *batch_.mutable_pages();
    if (pages.empty()) batch_.set_versions_before(versions_);
    if (pages.empty() || pages.rbegin()->size() >= options_.batch_bytes / kPagesPerBatch) {
      pages.Add()->reserve(options_.batch_bytes / kPagesPerBatch + kPageSlackBytes);
    }
    std::string& page = *pages.rbegin();
    const size_t size_before = page.size();
    storage::PackVersion(version, &page);
    batch_bytes_ += page.size() - size_before;
  }
  ++versions_;
  records_ += elements;
  return absl::OkStatus();
}

absl::Status VersionUpload::Send() {
  if (batch_.pages().empty()) return absl::OkStatus();
  Lane* const lane = &lanes_[next_lane_];
  Collect(lane);
  if (!error_.ok()) return Await();
  const Lane& previous = lanes_[(next_lane_ + lanes_.size() - 1) % lanes_.size()];
  GRAPHDB_CHECK_SIM(batch_.versions_before() ==
                    std::max(stored_before_, previous.request.batch().versions_done()))
      << "the batch after version " << batch_.versions_before() << " continues no other";
  next_lane_ = (next_lane_ + 1) % lanes_.size();
  batch_.set_versions_done(versions_);
  batch_.set_records_done(records_);
  lane->request.set_run(run_);
  *lane->request.mutable_batch() = std::exchange(batch_, {});
  batch_bytes_ = 0;
  // A version has more than one byte, so this bound only keeps the number from overflowing.
  batch_versions_max_ = std::min<uint64_t>(
      {4 * batch_versions_max_, options_.batch_versions_max, options_.batch_bytes});
  const auto send = [lane] { lane->answer = CallImport(lane->call, lane->request); };
  if (options_.background != nullptr) {
    lane->wait = options_.background(send);
    return absl::OkStatus();
  }
  lane->wait = send;
  return Await();
}

void VersionUpload::Collect(Lane* lane) {
  if (lane->wait == nullptr) return;
  std::exchange(lane->wait, nullptr)();
  if (!error_.ok()) return;
  const auto is_unrecorded = [lane] {
    return lane->answer.ok() &&
           lane->answer->versions_done() < lane->request.batch().versions_done();
  };
  // The cluster has given up waiting for the batch before this one.
  if (is_unrecorded()) lane->answer = CallImport(lane->call, lane->request);
  error_ = is_unrecorded() ? absl::DataLossError("the cluster lacks a batch that it had confirmed")
                           : lane->answer.status();
  if (error_.ok() && options_.on_progress != nullptr) {
    options_.on_progress(lane->answer->records_done());
  }
}

absl::Status VersionUpload::Await() {
  for (size_t i = 0; i < lanes_.size(); ++i) Collect(&lanes_[(next_lane_ + i) % lanes_.size()]);
  return error_;
}

absl::Status VersionUpload::Flush() {
  GRAPHDB_RETURN_IF_ERROR(Send());
  GRAPHDB_RETURN_IF_ERROR(Await());
  const auto has_all = [this](const Lane& lane) {
    return lane.answer.ok() && lane.answer->versions_done() >= versions_;
  };
  GRAPHDB_CHECK_SIM(versions_ <= stored_before_ || absl::c_any_of(lanes_, has_all))
      << "the cluster has not confirmed all " << versions_ << " versions";
  return absl::OkStatus();
}

}  // namespace graphdb::migrate
