// Targets: env::ObjectStores for file: and s3: URLs.
//
//   Targets targets(settings, nullptr);
//   GRAPHDB_ASSIGN_OR_RETURN(auto store, targets.Open("s3://bucket/graph"));
//   env::RunBlocking(ListChains(*store), [&] { targets.Pump(); });
//
// For one thread, as CallPool. The stores must not be called after it has been destroyed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/env/object_store.h"
#include "prod/backup/call_pool.h"
#include "prod/backup/s3_store.h"
#include "prod/config/config.h"

namespace graphdb::backup {

class Targets final : public env::ObjectStores {
 public:
  // `loop` is null in a program that calls Pump.
  Targets(config::BackupConfig settings, env::Scheduler* loop)
      : settings_(std::move(settings)),
        pool_(loop),
        s3_(MakeS3Access(settings_, loop != nullptr ? kNodeRetries : kOfflineRetries,
                         pool_.stopping())) {}

  absl::StatusOr<std::shared_ptr<env::ObjectStore>> Open(const std::string& url) override;
  void Pump() { pool_.Pump(); }
  void Stop() { pool_.Stop(); }

 private:
  const config::BackupConfig settings_;
  CallPool pool_;
  const absl::StatusOr<S3Access> s3_;  // its error concerns only s3: URLs
};

// Reads the files that the section `backup` names. The error begins with the place of the key.
absl::Status CheckSecretFiles(const config::Config& config);

// For a program that reads a target without a node: the section `backup` of the given config, or
// else of the machine's if there is one. A `key_file` that is not empty replaces the section's.
absl::StatusOr<config::BackupConfig> OfflineSettings(const std::optional<std::string>& config_file,
                                                     const std::string& key_file);

// A URL for a message, without any user name, password or query in it.
std::string ShownUrl(absl::string_view url);

}  // namespace graphdb::backup
