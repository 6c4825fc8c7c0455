// What the `migrate` commands share: their requests to the new cluster, and the way to the source.
//
// Not synchronised.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "prod/cli/invocation.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

// Sends `request` in the name of the user who runs the program.
absl::StatusOr<v1::MigrateResponse> CallMigrate(client::Client* client, v1::MigrateRequest request);
absl::StatusOr<v1::MigrationStatus> MigrationStatusOf(client::Client* client);
absl::StatusOr<v1::ClusterStatus> ClusterStatusOf(client::Client* client);

// Like Report, for a command that may have taken effect although no answer arrived.
ExitCode ReportUnanswered(const absl::Status& status, const Console& console);

// True from `start` until `finalize` or `abort`.
bool IsRunning(const v1::MigrationStatus& status);

// The addresses that a context name or an address in --source stands for.
absl::StatusOr<std::string> SourceAddresses(const std::string& flag);

// How to connect to the source: as --source says, or else at the addresses of the migration. A
// context with those addresses supplies the CA.
ConnectOptions SourceTarget(const std::string& flag, const v1::MigrationStatus& status);

// Fails unless `source` is connected to the source of the migration.
absl::Status CheckIsSource(client::Client* source, const v1::MigrationStatus& status);

// Parses a positive duration such as 90s, 15m or 1h30m. An error names `flag`.
absl::StatusOr<Duration> ParsePeriod(const std::string& text, const char* flag);

}  // namespace graphdb::cli
