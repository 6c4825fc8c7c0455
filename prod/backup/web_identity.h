// WebIdentity: temporary S3 credentials, which a token service (STS) gives in exchange for the
// token in a file (AssumeRoleWithWebIdentity).
//
// Invariants:
//   1. The file is read for each exchange, because its issuer replaces it.
//   2. Credentials are renewed before they expire. While that fails, they stay in use.
//   3. No error contains the token or a credential.
//
// Thread-safe. Calls block, also for the exchange of another thread.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "prod/backup/secret_files.h"
#include "prod/config/config.h"

namespace graphdb::backup {

class WebIdentity {
 public:
  // `settings` come from CompleteS3Settings, and have a role.
  WebIdentity(config::BackupConfig settings, std::shared_ptr<const std::atomic<bool>> stopping)
      : settings_(std::move(settings)), stopping_(std::move(stopping)) {}

  // Sends at most one request. Its error may be transient (retries.h).
  absl::StatusOr<S3Credentials> Credentials();
  // For credentials that the S3 server no longer accepts.
  void Discard(const S3Credentials& refused);

 private:
  struct Session {
    S3Credentials credentials;
    absl::Time renew_at;
    absl::Time expires_at;
  };

  absl::StatusOr<Session> Exchange() const;

  const config::BackupConfig settings_;
  const std::shared_ptr<const std::atomic<bool>> stopping_;
  std::mutex mutex_;
  std::optional<Session> session_;  // guarded by mutex_
};

}  // namespace graphdb::backup
