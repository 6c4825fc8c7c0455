// The target of an s3: URL. Its calls send checksums, and retry after passing failures.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/backup/blocking_store.h"
#include "prod/backup/retries.h"
#include "prod/backup/web_identity.h"
#include "prod/config/config.h"

namespace graphdb::backup {

// What the S3 targets of a program share.
struct S3Access {
  config::BackupConfig settings;              // from CompleteS3Settings
  std::shared_ptr<WebIdentity> web_identity;  // null if the credentials are keys
  RetryLimits retry_limits;
  std::shared_ptr<const std::atomic<bool>> stopping;  // a call gives up soon after it is true
};

// Neither function reads a file or sends a request.
absl::StatusOr<S3Access> MakeS3Access(config::BackupConfig settings, RetryLimits retry_limits,
                                      std::shared_ptr<const std::atomic<bool>> stopping);
// `location` is "BUCKET" or "BUCKET/PREFIX".
absl::StatusOr<StorePtr> MakeS3Store(absl::string_view location, const S3Access& access);

}  // namespace graphdb::backup
