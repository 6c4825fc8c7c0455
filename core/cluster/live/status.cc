#include "core/cluster/live/status.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::cluster::live {
namespace {

constexpr char kStart[] = "graphdb-cli migrate start --source ADDRESS";
constexpr char kWait[] = "graphdb-cli migrate status --wait-synced";
constexpr char kRepair[] = "graphdb-cli migrate repair";
constexpr char kResume[] = "graphdb-cli migrate resume";
constexpr char kVerify[] = "graphdb-cli migrate verify";

v1::MigrationCheck Check(std::string name, std::string value, std::string limit, bool passed,
                         absl::string_view command) {
  v1::MigrationCheck check;
  check.set_name(std::move(name));
  check.set_value(std::move(value));
  check.set_limit(std::move(limit));
  check.set_passed(passed);
  if (!passed) check.set_remedy(absl::StrCat("run `", command, "`"));
  return check;
}

bool IsClose(const Driver& driver, const Stream* stream) {
  const std::optional<Duration> lag = stream == nullptr ? std::nullopt : stream->Lag();
  return lag.has_value() && *lag <= driver.context().options.live.lag_max;
}

v1::MigrationCheck LagCheck(const Driver& driver, const Stream* stream) {
  const std::optional<Duration> lag = stream == nullptr ? std::nullopt : stream->Lag();
  return Check(
      "lag", lag.has_value() ? absl::StrCat(lag->milliseconds(), " ms") : "unknown",
      absl::StrCat("at most ", driver.context().options.live.lag_max.milliseconds(), " ms"),
      IsClose(driver, stream), kWait);
}

std::string NextCommand(const v1::LiveState& state, bool synced) {
  if (state.phase() == v1::MIGRATION_FINALIZED || state.abandoned()) return "";
  if (!IsActive(state)) return kStart;
  if (state.phase() == v1::MIGRATION_STOPPED) return kRepair;
  if (state.diverged() || state.verification().differences() != 0) return kRepair;
  if (state.paused()) return kResume;
  if (!synced) return kWait;
  if (state.cluster_is_primary()) return "graphdb-cli migrate finalize";
  if (!state.has_verification() || state.read_mismatches() != 0) return kVerify;
  if (!state.schedule().empty()) return "graphdb-cli migrate status";
  if (state.read_percent() == 0) return "graphdb-cli migrate shift-reads 10";
  if (state.read_percent() < 100) return "graphdb-cli migrate shift-reads 100";
  return "graphdb-cli migrate cutover";
}

}  // namespace

std::vector<v1::MigrationCheck> ChecksOf(const Driver& driver, const v1::LiveState& state,
                                         Purpose purpose) {
  const Stream* const stream = driver.StreamOf(state);
  const bool stopped = state.phase() == v1::MIGRATION_STOPPED;
  const uint64_t differences = state.verification().differences();
  std::vector<v1::MigrationCheck> checks;
  checks.push_back(Check("phase", PhaseName(state.phase()), "streaming",
                         state.phase() == v1::MIGRATION_STREAMING, stopped ? kRepair : kWait));
  checks.push_back(Check("paused", state.paused() ? "yes" : "no", "no", !state.paused(), kResume));
  checks.push_back(LagCheck(driver, stream));
  checks.push_back(Check("read mismatches", absl::StrCat(state.read_mismatches()), "0",
                         state.read_mismatches() == 0, kVerify));
  checks.push_back(Check("differences in the last verification",
                         state.has_verification() ? absl::StrCat(differences) : "not run", "0",
                         differences == 0, kRepair));
  const bool ready = stream != nullptr && stream->DigestsReady();
  if (state.diverged()) {
    checks.push_back(Check("digests", "different", "equal", false, kRepair));
  } else if (purpose == Purpose::kSwitch) {
    checks.push_back(Check("digests", ready ? "ready" : "being computed", "ready", ready, kWait));
  }
  if (purpose == Purpose::kReads) return checks;
  checks.push_back(IndexFollower::Check(stream == nullptr ? nullptr : stream->indexes().get()));
  const bool read_only = stream != nullptr && stream->FollowerIsReadOnly();
  checks.push_back(Check("follower is read-only", read_only ? "yes" : "no", "no", !read_only,
                         "graphdb-cli readonly disable"));
  if (read_only) checks.back().mutable_remedy()->append(" on the follower");
  return checks;
}

std::string FailedChecks(const std::vector<v1::MigrationCheck>& checks) {
  std::string failed;
  std::string remedy;
  for (const v1::MigrationCheck& check : checks) {
    if (check.passed()) continue;
    absl::StrAppend(&failed, failed.empty() ? "" : ", ", check.name(), ": ", check.value(),
                    " (expected ", check.limit(), ")");
    if (remedy.empty()) remedy = check.remedy();
  }
  return failed.empty() ? failed : absl::StrCat(failed, "; ", remedy);
}

v1::MigrationStatus StatusOf(const Driver& driver, const v1::LiveState& state) {
  v1::MigrationStatus status;
  status.set_migration_id(state.migration_id());
  status.set_phase(state.phase());
  status.set_cluster_is_primary(state.cluster_is_primary());
  status.set_epoch(state.epoch());
  status.set_source(state.source());
  status.set_source_cluster(state.source_cluster());
  status.set_paused(state.paused());
  status.set_throttle(state.throttle());
  status.set_keys_copied(state.stream().progress().keys_copied());
  status.set_through(state.stream().progress().through());
  status.set_read_percent(state.read_percent());
  *status.mutable_schedule() = state.schedule();
  status.set_reads_compared(state.reads_compared());
  status.set_reads_not_compared(state.reads_not_compared());
  status.set_read_mismatches(state.read_mismatches());
  if (state.has_verification()) *status.mutable_verification() = state.verification();
  status.set_problem(state.problem());
  status.set_switches(state.switches());
  status.set_fence_timestamp(state.last_switch().fence_timestamp());
  status.set_digest(state.last_switch().digest());
  driver.Describe(state, &status);
  const Stream* const stream = driver.StreamOf(state);
  status.set_synced(state.phase() == v1::MIGRATION_STREAMING && !state.paused() &&
                    status.settled() && IsClose(driver, stream) && stream->DigestsReady() &&
                    stream->indexes()->settled());
  status.set_next_command(NextCommand(state, status.synced()));
  if (!IsActive(state)) return status;
  for (v1::MigrationCheck& check : ChecksOf(driver, state, Purpose::kSwitch)) {
    *status.add_checks() = std::move(check);
  }
  return status;
}

}  // namespace graphdb::cluster::live
