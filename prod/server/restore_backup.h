// BackupInput: the input of `graphdb restore --from`.
//
// For one thread; calls block.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/migrate/backup_source.h"
#include "prod/backup/targets.h"
#include "prod/server/restore_command.h"

namespace graphdb::prod {

class BackupInput {
 public:
  // Finds the pieces of the moment that `options` names. Errors begin with a flag or the URL.
  static absl::StatusOr<std::unique_ptr<BackupInput>> Open(const RestoreOptions& options);

  explicit BackupInput(config::BackupConfig settings) : targets_(std::move(settings), nullptr) {}

  migrate::BackupSource& source() { return *source_; }
  // One line that says what is being read.
  std::string Describe() const;

 private:
  backup::Targets targets_;
  std::shared_ptr<env::ObjectStore> store_;
  std::unique_ptr<migrate::BackupSource> source_;
};

}  // namespace graphdb::prod
