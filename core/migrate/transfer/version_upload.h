// VersionUpload: sends the versions of a sorted import to the cluster, which stores each batch as
// table files (rule M9).
//
// The same input must give the same sequence of versions, because an import resumes by their
// number. Batches start small, so that an import shows progress early, and then grow.
//
// Errors are the cluster's. Not synchronised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/migrate/transfer/admin_call.h"
#include "core/migrate/transfer/version_sorter.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::migrate {

// Starts `work`, on any thread, and returns a function that waits for its end.
using Background = std::function<std::function<void()>(std::function<void()> work)>;

struct SortOptions {
  SorterFactory new_sorter = nullptr;
  // If set, a batch is sent while the next one is filled.
  Background background = nullptr;
  // If set as well, it takes every other batch, so that the cluster works on two at a time. It must
  // be usable while the first call is.
  AdminCall second_call = nullptr;
  // If set, it is told how many elements the cluster has.
  std::function<void(uint64_t records)> on_progress = nullptr;
  uint64_t first_batch_versions = 4096;
  uint64_t batch_versions_max = UINT64_MAX;
  size_t batch_bytes = size_t{6} << 20;  // below request_bytes_max
};

class VersionUpload {
 public:
  // `begun` is the cluster's answer to the first request of the import.
  VersionUpload(AdminCall call, uint64_t run, SortOptions options, const v1::ImportProgress& begun);
  ~VersionUpload() { Await().IgnoreError(); }
  VersionUpload(const VersionUpload&) = delete;
  VersionUpload& operator=(const VersionUpload&) = delete;

  // The keys of one tag ascend.
  absl::Status Add(const storage::VersionView& version);
  // Returns when the cluster has everything that was added.
  absl::Status Flush();
  // Returns when no request is in flight.
  absl::Status Await();

  uint64_t versions() const { return versions_; }
  // Of the elements among them: those that an earlier run has stored, and the others.
  uint64_t skipped() const { return skipped_; }
  uint64_t written() const { return records_ - skipped_; }
  // The error that a method has returned.
  const absl::Status& error() const { return error_; }

 private:
  // A request belongs to the background while `wait` is set.
  struct Lane {
    AdminCall call;
    v1::ImportRequest request = {};
    absl::StatusOr<v1::ImportProgress> answer = v1::ImportProgress();
    std::function<void()> wait = nullptr;
  };

  absl::Status Send();
  // Requires that the earlier requests have been collected.
  void Collect(Lane* lane);

  const uint64_t run_;
  const SortOptions options_;
  const uint64_t stored_before_;  // versions
  uint64_t versions_ = 0;
  uint64_t records_ = 0;
  uint64_t skipped_ = 0;

  v1::ImportBatch batch_;
  storage::Tag tag_ = storage::Tag::kNode;
  size_t batch_bytes_ = 0;
  uint64_t batch_versions_max_;

  std::vector<Lane> lanes_;
  size_t next_lane_ = 0;  // it has the oldest request
  absl::Status error_;
};

}  // namespace graphdb::migrate
