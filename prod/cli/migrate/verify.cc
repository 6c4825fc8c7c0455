// `migrate verify`.
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/compare.h"
#include "prod/cli/commands/compare_report.h"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/migrate/status_report.h"

namespace graphdb::cli {
namespace {

struct VerifyFlags {
  std::string source;
  int64_t limit = 100;
};

// Empty if the follower has a complete graph that is being kept up to date.
std::string WhyNotComparable(const v1::MigrationStatus& status) {
  if (status.phase() == v1::MIGRATION_STREAMING || status.phase() == v1::MIGRATION_SWITCHING) {
    return "";
  }
  const std::string& next = status.next_command();
  return absl::StrCat(
      status.phase() == v1::MIGRATION_NONE ? "no migration has been started"
                                           : "the migration is " + PhaseText(status.phase()),
      next.empty() ? "; `graphdb-cli diff` compares any two databases" : "; run `" + next + "`");
}

absl::StatusOr<v1::MigrateResponse> Record(client::Client* cluster,
                                           const migrate::Comparison& result) {
  v1::MigrateRequest request;
  v1::MigrationVerification* const verified = request.mutable_verified();
  verified->set_timestamp(result.source_timestamp);
  verified->set_compared(result.nodes + result.relationships);
  verified->set_differences(result.differences());
  return CallMigrate(cluster, request);
}

ExitCode Verify(Invocation& call, const VerifyFlags& flags) {
  const Console& console = call.console();
  client::Client* const cluster = call.Connect({.long_running = true});
  if (cluster == nullptr) return kUsage;
  const absl::StatusOr<v1::MigrationStatus> status = MigrationStatusOf(cluster);
  if (!status.ok()) return Report(status.status(), console);
  if (const std::string why = WhyNotComparable(*status); !why.empty()) {
    return Fail(kRefused, "cannot verify: " + why, console);
  }
  client::Client* const source = call.Connect(SourceTarget(flags.source, *status));
  if (source == nullptr) return kUsage;
  if (const absl::Status same = CheckIsSource(source, *status); !same.ok()) {
    return Report(same, console);
  }
  const absl::StatusOr<migrate::Comparison> result =
      CompareWithProgress(AdminCallOf(source, "source"), AdminCallOf(cluster, "cluster"),
                          {.listed_max = static_cast<size_t>(flags.limit)});
  if (!result.ok()) return Report(result.status(), console);
  if (result->source_timestamp != result->target_timestamp) {
    return Fail(kUnavailable, "the sides changed their roles as the comparison began; run it again",
                console);
  }
  const absl::StatusOr<v1::MigrateResponse> recorded = Record(cluster, *result);
  if (call.json()) {
    nlohmann::ordered_json json = ComparisonJson(*result, 1);
    json["recorded"] = recorded.ok();
    PrintJson(json, console);
  } else {
    console.out << ComparisonText(*result, {"source", "cluster"}, 1) << std::flush;
  }
  if (!recorded.ok()) {
    PrintError("the result was not recorded", console);
    const ExitCode code = ReportUnanswered(recorded.status(), console);
    return result->differences() == 0 ? code : kRefused;
  }
  if (result->differences() == 0) return kOk;
  return Fail(kRefused,
              "the follower differs from the primary; `graphdb-cli migrate repair` copies it anew",
              console);
}

}  // namespace

void AddMigrateVerifyCommand(CommandSet* set) {
  const auto flags = std::make_shared<VerifyFlags>();
  set->Add(
      {.name = "migrate verify",
       .summary = "Compare every element of both sides at one timestamp, while writes go on.",
       .details = "The result is recorded in the migration. After a difference, the exit status\n"
                  "is 1, and no cutover or rollback begins until `migrate repair` has run.",
       .examples = {"migrate verify --cluster new", "migrate verify --source old --limit 10"},
       .options = {{"--source", "How to reach the source (default: as given to `migrate start`)",
                    &flags->source, "NAME|ADDRESS"},
                   {"--limit", "List at most this many differences (default: 100)", &flags->limit,
                    "COUNT", false, Option::Range{0, 1e6}}},
       .run = [flags](Invocation& call) { return Verify(call, *flags); }});
}

}  // namespace graphdb::cli
