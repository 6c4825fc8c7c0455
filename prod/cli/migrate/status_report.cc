#include "prod/cli/migrate/status_report.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;
using Lines = std::vector<std::pair<const char*, std::string>>;

std::string PhaseWithRemark(const v1::MigrationStatus& status) {
  std::string text = PhaseText(status.phase());
  if (status.paused()) return text + ", paused";
  if (status.phase() == v1::MIGRATION_STREAMING) {
    return text + (status.synced() ? ", synced" : ", catching up");
  }
  if (!IsRunning(status) && !status.settled()) return text + ", but a side has not confirmed it";
  return text;
}

std::string BackfillText(const v1::MigrationStatus& status) {
  if (status.keys_total() == 0) {
    return absl::StrCat(status.keys_copied(), " keys; the total is being counted");
  }
  // Rounded down, so that 100.0% means complete.
  const uint64_t permille = status.keys_copied() * 1000 / status.keys_total();
  return absl::StrFormat("%d of %d keys (%d.%d%%)", status.keys_copied(), status.keys_total(),
                         permille / 10, permille % 10);
}

// The server reports 0 ms until the follower has completed a round.
bool KnowsLag(const v1::MigrationStatus& status) { return status.synced() || status.lag_ms() != 0; }

std::string LagText(const v1::MigrationStatus& status) {
  if (!KnowsLag(status)) return "unknown";
  // The count is as of the follower's last round, which may be long ago.
  if (!status.synced() && status.lag_records() == 0) return ElapsedText(status.lag_ms());
  return absl::StrCat(status.synced() ? "" : "at least ",
                      CountText(static_cast<int64_t>(status.lag_records()), "record"), ", ",
                      ElapsedText(status.lag_ms()));
}

std::string RemainingText(const v1::MigrationStatus& status) {
  if (status.synced()) return "none";
  const bool advances = !status.paused() && status.phase() != v1::MIGRATION_STOPPED;
  if (status.remaining_ms() == 0 || !advances) return "unknown";
  return "about " + ElapsedText(status.remaining_ms());
}

std::string ReadsText(const v1::MigrationStatus& status) {
  if (status.cluster_is_primary()) return "all on the cluster";
  std::string text = absl::StrCat(status.read_percent(), "% on the cluster");
  if (!status.schedule().empty()) {
    absl::StrAppend(&text, ", then ", absl::StrJoin(status.schedule(), "%, "), "% (next step in ",
                    ElapsedText(status.next_step_ms()), ")");
  }
  absl::StrAppend(&text, "; ", status.reads_compared(), " compared, ", status.read_mismatches(),
                  " mismatched");
  if (status.reads_not_compared() != 0) {
    absl::StrAppend(&text, ", ", status.reads_not_compared(), " could not be compared");
  }
  return text;
}

std::string VerificationText(const v1::MigrationStatus& status) {
  if (!status.has_verification()) return "not run";
  const v1::MigrationVerification& last = status.verification();
  return absl::StrCat(CountText(static_cast<int64_t>(last.differences()), "difference"), " in ",
                      CountText(static_cast<int64_t>(last.compared()), "element"), " at timestamp ",
                      last.timestamp());
}

std::string LastSwitchText(const v1::MigrationStatus& status) {
  std::string text = absl::StrCat(status.switches() % 2 == 1 ? "cutover" : "rollback",
                                  " at fence timestamp ", status.fence_timestamp());
  if (status.last_pause_us() == 0) return text;
  return absl::StrFormat("%s; writes paused for %.1f ms", text,
                         static_cast<double>(status.last_pause_us()) / 1000);
}

void AddProgress(const v1::MigrationStatus& status, Lines* lines) {
  if (status.phase() == v1::MIGRATION_BACKFILLING || status.keys_copied() != 0) {
    lines->emplace_back("Backfill", BackfillText(status));
  }
  if (status.through() != 0) {
    lines->emplace_back("Applied", absl::StrCat("through timestamp ", status.through()));
  }
  lines->emplace_back("Lag", LagText(status));
  lines->emplace_back("Remaining", RemainingText(status));
  lines->emplace_back("Reads", ReadsText(status));
  lines->emplace_back("Verified", VerificationText(status));
}

Json OrNull(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }
Json OrNull(uint64_t number) { return number == 0 ? Json(nullptr) : Json(number); }

}  // namespace

std::string PhaseText(v1::MigrationPhase phase) {
  if (!v1::MigrationPhase_IsValid(phase)) return absl::StrCat("phase ", static_cast<int>(phase));
  return absl::AsciiStrToLower(absl::StripPrefix(v1::MigrationPhase_Name(phase), "MIGRATION_"));
}

std::string ElapsedText(uint64_t ms) {
  const uint64_t seconds = ms / 1000;
  if (seconds < 10 && (seconds == 0 || ms % 1000 != 0)) return absl::StrCat(ms, " ms");
  if (seconds < 120) return absl::StrCat(seconds, " s");
  if (seconds < 3600) return absl::StrCat(seconds / 60, " min");
  const uint64_t minutes = seconds % 3600 / 60;
  return absl::StrCat(seconds / 3600, " h", minutes == 0 ? "" : absl::StrCat(" ", minutes, " min"));
}

std::string MigrationSummary(const v1::MigrationStatus& status) {
  const bool copies = status.phase() == v1::MIGRATION_BACKFILLING;
  return absl::StrCat(PhaseWithRemark(status), "; ",
                      copies ? BackfillText(status) : "lag: " + LagText(status),
                      "; remaining: ", RemainingText(status), status.problem().empty() ? "" : "; ",
                      status.problem());
}

std::string MigrationText(const v1::MigrationStatus& status) {
  Lines lines;
  if (status.phase() == v1::MIGRATION_NONE) {
    lines.emplace_back("Phase", "none; no migration has been started");
  } else {
    lines.emplace_back("Migration", status.migration_id());
    lines.emplace_back("Source", status.source());
    lines.emplace_back("Phase", PhaseWithRemark(status));
    lines.emplace_back("Primary", status.cluster_is_primary() ? "cluster" : "source");
  }
  if (IsRunning(status)) AddProgress(status, &lines);
  if (status.throttle() != 0) {
    lines.emplace_back("Throttle", absl::StrCat(status.throttle(), " keys per second"));
  }
  if (status.switches() != 0) lines.emplace_back("Switched", LastSwitchText(status));
  if (!status.problem().empty()) lines.emplace_back("Problem", status.problem());
  if (!status.next_command().empty()) lines.emplace_back("Next", status.next_command());
  std::string text;
  for (const auto& [name, value] : lines) {
    absl::StrAppendFormat(&text, "%-11s%s\n", absl::StrCat(name, ":"), EscapeControl(value));
  }
  return text;
}

std::string SwitchChecksText(const v1::MigrationStatus& status) {
  Table table({{"Check"}, {"Value"}, {"Limit"}, {"Verdict"}, {"Remedy"}});
  for (const v1::MigrationCheck& check : status.checks()) {
    table.AddRow({check.name(), check.value(), check.limit(), check.passed() ? "passed" : "FAILED",
                  OrDash(check.remedy())});
  }
  return table.ToString();
}

Json MigrationJson(const v1::MigrationStatus& status) {
  const bool started = status.phase() != v1::MIGRATION_NONE;
  Json json = {
      {"migration_id", OrNull(status.migration_id())},
      {"phase", PhaseText(status.phase())},
      {"primary", OrNull(!started ? "" : (status.cluster_is_primary() ? "cluster" : "source"))},
      {"source", OrNull(status.source())},
      {"source_cluster", OrNull(status.source_cluster())},
      {"epoch", status.epoch()},
      {"settled", status.settled()},
      {"paused", status.paused()},
      {"synced", status.synced()},
      {"throttle", OrNull(status.throttle())},
      {"keys_copied", status.keys_copied()},
      {"keys_total", OrNull(status.keys_total())},
      {"through", status.through()},
      {"records_shipped", status.records_shipped()},
      {"lag_records", KnowsLag(status) ? Json(status.lag_records()) : Json(nullptr)},
      {"lag_ms", KnowsLag(status) ? Json(status.lag_ms()) : Json(nullptr)},
      {"remaining_ms", status.synced() ? Json(0) : OrNull(status.remaining_ms())},
      {"read_percent", status.read_percent()},
      {"schedule", List(status.schedule())},
      {"next_step_ms", status.schedule().empty() ? Json(nullptr) : Json(status.next_step_ms())},
      {"reads_compared", status.reads_compared()},
      {"reads_not_compared", status.reads_not_compared()},
      {"read_mismatches", status.read_mismatches()},
      {"verification", nullptr},
      {"switches", status.switches()},
      {"last_switch", nullptr},
      {"problem", OrNull(status.problem())},
      {"next_command", OrNull(status.next_command())},
      {"checks", Json::array()}};
  if (status.has_verification()) {
    json["verification"] = {{"timestamp", status.verification().timestamp()},
                            {"compared", status.verification().compared()},
                            {"differences", status.verification().differences()}};
  }
  if (status.switches() != 0) {
    json["last_switch"] = {{"fence_timestamp", status.fence_timestamp()},
                           {"digest", status.digest()},
                           {"pause_us", OrNull(status.last_pause_us())}};
  }
  if (status.has_feed_loss()) {
    json["feed_loss"] = {{"continues_from", OrNull(status.feed_loss().continues_from())},
                         {"warning", status.feed_loss().warning()}};
  }
  for (const v1::MigrationCheck& check : status.checks()) {
    json["checks"].push_back({{"name", check.name()},
                              {"value", check.value()},
                              {"limit", check.limit()},
                              {"passed", check.passed()},
                              {"remedy", OrNull(check.remedy())}});
  }
  return json;
}

}  // namespace graphdb::cli
