#include "core/migrate/transfer/version_upload.h"

#include <algorithm>

#include "core/base/status_macros.h"
#include "core/storage/element_keys.h"

namespace graphdb::migrate {
namespace {

// A node checks the pages of a batch on several workers.
constexpr size_t kPagesPerBatch = 8;
// The most that PackVersion adds to a key and its value.
constexpr size_t kPackingBytesMax = 21;

}  // namespace

VersionUpload::VersionUpload(AdminCall call, uint64_t run, SortOptions options,
                             const v1::ImportProgress& begun)
    : call_(std::move(call)),
      run_(run),
      options_(std::move(options)),
      stored_before_(begun.versions_done()),
      batch_versions_max_(options_.first_batch_versions) {}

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
      pages.Add();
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
  GRAPHDB_RETURN_IF_ERROR(Await());
  batch_.set_versions_done(versions_);
  batch_.set_records_done(records_);
  sending_.set_run(run_);
  *sending_.mutable_batch() = std::exchange(batch_, {});
  batch_bytes_ = 0;
  // A version has more than one byte, so this bound only keeps the number from overflowing.
  batch_versions_max_ = std::min<uint64_t>(
      {4 * batch_versions_max_, options_.batch_versions_max, options_.batch_bytes});
  const auto send = [this] { answer_ = CallImport(call_, std::exchange(sending_, {})); };
  if (options_.background != nullptr) {
    wait_ = options_.background(send);
    return absl::OkStatus();
  }
  wait_ = send;
  return Await();
}

absl::Status VersionUpload::Await() {
  if (wait_ == nullptr) return error_;
  std::exchange(wait_, nullptr)();
  error_ = answer_.status();
  if (error_.ok() && options_.on_progress != nullptr) options_.on_progress(answer_->records_done());
  return error_;
}

absl::Status VersionUpload::Flush() {
  GRAPHDB_RETURN_IF_ERROR(Send());
  return Await();
}

}  // namespace graphdb::migrate
