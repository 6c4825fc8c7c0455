#include "prod/cli/migrate/calls.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "prod/cli/contexts.h"
#include "prod/cli/target.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

constexpr size_t kActorBytesMax = 128;  // as in MigrateRequest.actor

// USER@HOST, in printable ASCII.
std::string Actor() {
  std::array<char, 4096> buffer{};
  passwd entry{};
  passwd* found = nullptr;
  getpwuid_r(geteuid(), &entry, buffer.data(), buffer.size(), &found);
  std::string actor = found == nullptr ? absl::StrCat(geteuid()) : std::string(found->pw_name);
  std::array<char, 256> host{};
  if (gethostname(host.data(), host.size() - 1) == 0) absl::StrAppend(&actor, "@", host.data());
  std::replace_if(
      actor.begin(), actor.end(),
      [](char c) { return !absl::ascii_isprint(static_cast<unsigned char>(c)); }, '?');
  return actor.substr(0, kActorBytesMax);
}

absl::StatusOr<std::string> Normalized(const std::string& addresses) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> split,
                           SplitAddresses(addresses, "--source"));
  return absl::StrJoin(split, ",");
}

}  // namespace

absl::StatusOr<v1::MigrateResponse> CallMigrate(client::Client* client,
                                                v1::MigrateRequest request) {
  request.set_actor(Actor());
  v1::AdminRequest admin;
  *admin.mutable_migrate() = std::move(request);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, client->Admin(std::move(admin)));
  if (response.has_migrate()) return response.migrate();
  return absl::UnimplementedError("this server does not support live migration; upgrade it");
}

absl::StatusOr<v1::MigrationStatus> MigrationStatusOf(client::Client* client) {
  v1::MigrateRequest request;
  request.set_status(true);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MigrateResponse response, CallMigrate(client, request));
  return response.status();
}

absl::StatusOr<v1::ClusterStatus> ClusterStatusOf(client::Client* client) {
  v1::AdminRequest request;
  request.mutable_cluster_status();
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, client->Admin(std::move(request)));
  return response.cluster_status();
}

ExitCode ReportUnanswered(const absl::Status& status, const Console& console) {
  if (prod::ExitCodeOfAnswer(status) != kUnavailable) return Report(status, console);
  PrintError(prod::ToErrorInfo(status).message(), console);
  console.err << "The command may have taken effect. It is safe to run it again; `graphdb-cli "
                 "migrate status` shows the present state.\n";
  return kUnavailable;
}

bool IsRunning(const v1::MigrationStatus& status) {
  return status.phase() != v1::MIGRATION_NONE && status.phase() != v1::MIGRATION_FINALIZED &&
         status.phase() != v1::MIGRATION_ABORTED;
}

absl::StatusOr<std::string> SourceAddresses(const std::string& flag) {
  GRAPHDB_ASSIGN_OR_RETURN(const Contexts contexts, LoadContexts(ContextsPath()));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Context> context,
                           ResolveContext(contexts, flag, "--source"));
  return Normalized(context.has_value() ? context->address : flag);
}

ConnectOptions SourceTarget(const std::string& flag, const v1::MigrationStatus& status) {
  ConnectOptions target{.cluster = flag, .flag = "--source", .long_running = true};
  if (!flag.empty()) return target;
  target.cluster = status.source();
  // Connect reports a damaged contexts file.
  for (const auto& [name, context] : LoadContexts(ContextsPath()).value_or(Contexts())) {
    if (Normalized(context.address).value_or("") != status.source()) continue;
    target.cluster = name;
    break;
  }
  return target;
}

absl::Status CheckIsSource(client::Client* source, const v1::MigrationStatus& status) {
  GRAPHDB_ASSIGN_OR_RETURN(const v1::ClusterStatus found, ClusterStatusOf(source));
  if (found.cluster_id() == status.source_cluster()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the source of the migration is cluster ", status.source_cluster(),
                   ", but the database at that address is cluster ", found.cluster_id(),
                   "; name the source with --source"));
}

absl::StatusOr<Duration> ParsePeriod(const std::string& text, const char* flag) {
  absl::Duration period;
  if (absl::ParseDuration(text, &period) && period >= absl::Milliseconds(1) &&
      period <= absl::Seconds(kTimeoutSecondsMax)) {
    return Duration::Milliseconds(absl::ToInt64Milliseconds(period));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      flag, ": got '", text, "', expected a duration from 1ms to 720h, such as 90s, 15m or 1h"));
}

}  // namespace graphdb::cli
