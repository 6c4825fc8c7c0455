#include "prod/cli/commands/backup_report.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/escape.h"
#include "core/cluster/api/moment.h"
#include "nlohmann/json.hpp"
#include "prod/cli/period.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using cluster::MomentTimeText;
using Json = nlohmann::ordered_json;

std::string MomentText(const v1::Moment& moment) {
  return absl::StrCat(MomentTimeText(moment.unix_ms()), " (timestamp ", moment.timestamp(), ")");
}

Json MomentJson(const v1::Moment& moment) {
  if (moment.timestamp() == 0) return nullptr;
  return {{"time", MomentTimeText(moment.unix_ms())}, {"timestamp", moment.timestamp()}};
}

std::string Count(uint64_t count, const char* noun) {
  return CountText(static_cast<int64_t>(count), noun);
}

const char* BackupStateText(const v1::BackupStatus& status) {
  if (!status.running()) return "stopped";
  if (!status.problem().empty()) return "failing";
  return status.waiting().empty() ? "running" : "waiting";
}

}  // namespace

std::string BackupText(const v1::BackupStatus& status) {
  if (!status.has_settings()) return "no backup has been started; see `graphdb-cli backup start`\n";
  std::string out;
  const auto line = [&out](const char* name, const std::string& value) {
    absl::StrAppendFormat(&out, "%-15s%s\n", name, EscapeControl(value));
  };
  const v1::StartBackup& settings = status.settings();
  line("State:", BackupStateText(status));
  line("Target:", absl::StrCat(settings.url(), status.encrypted() ? ", encrypted" : ""));
  line("Schedule:", absl::StrCat("log every ", PeriodText(settings.flush_every_ms()),
                                 ", full snapshot every ", PeriodText(settings.full_every_ms()),
                                 ", kept for ", PeriodText(settings.keep_ms())));
  if (status.has_oldest()) line("Oldest moment:", MomentText(status.oldest()));
  if (status.has_newest()) {
    line("Newest moment:", absl::StrFormat("%s, %.1f s ago", MomentText(status.newest()),
                                           static_cast<double>(status.age_ms()) / 1000));
    line("Last full:", MomentText(status.last_full()));
  } else {
    line("Newest moment:", status.has_last_full() || status.losses() > 0
                               ? "none; `backup list` shows any earlier periods"
                               : "none until the first full snapshot is complete");
  }
  if (status.full_bytes() > 0) {
    line("Writing:", "a full snapshot, " + BytesText(status.full_bytes()) + " so far");
  } else if (status.full_wanted() != 0) {
    line("Writing:", "a full snapshot is due");
  }
  if (status.gaps() > 0) {
    line("Gaps:", absl::StrCat(status.gaps(), "; the last at ",
                               MomentTimeText(status.last_gap_unix_ms()), ": ", status.last_gap()));
  }
  for (const std::string& hole : status.holes()) line("Hole:", hole);
  if (status.losses() > 0) {
    line("Losses:",
         absl::StrCat(status.losses(), "; the last found at ",
                      MomentTimeText(status.last_loss_unix_ms()), ": ", status.last_loss()));
  }
  if (!status.waiting().empty()) line("Waiting:", status.waiting());
  if (!status.problem().empty()) line("Problem:", status.problem());
  for (const std::string& warning : status.warnings()) line("Warning:", warning);
  return out;
}

Json BackupJson(const v1::BackupStatus& status) {
  const v1::StartBackup& settings = status.settings();
  return {{"running", status.running()},
          {"url", settings.url()},
          {"encrypted", status.encrypted()},
          {"flush_every_ms", settings.flush_every_ms()},
          {"full_every_ms", settings.full_every_ms()},
          {"keep_ms", settings.keep_ms()},
          {"history", status.history()},
          {"newest", MomentJson(status.newest())},
          {"age_ms", status.has_newest() ? Json(status.age_ms()) : Json()},
          {"last_full", MomentJson(status.last_full())},
          {"full_bytes_written", status.full_bytes()},
          {"gaps", status.gaps()},
          {"last_gap", status.last_gap()},
          {"problem", status.problem()},
          {"state", BackupStateText(status)},
          {"oldest", MomentJson(status.oldest())},
          {"full_requested", status.full_wanted() != 0},
          {"losses", status.losses()},
          {"last_loss", status.last_loss()},
          {"waiting", status.waiting()},
          {"warnings", List(status.warnings())},
          {"holes", List(status.holes())}};
}

std::string InventoryText(const v1::BackupInventory& inventory, bool verified) {
  std::string out = "no moment can be restored\n";
  if (!inventory.ranges().empty()) {
    Table ranges({{"History"}, {"Restorable from"}, {"To"}});
    for (const v1::BackupRange& range : inventory.ranges())
      ranges.AddRow({range.history(), MomentText(range.first()), MomentText(range.last())});
    Table fulls({{"History"}, {"Full snapshot"}, {"Size"}});
    for (const v1::BackupSnapshot& full : inventory.snapshots())
      fulls.AddRow({full.history(), MomentText(full.moment()), BytesText(full.bytes())});
    out = absl::StrCat(ranges.ToString(), "\n", fulls.ToString(), "\n");
  }
  for (const std::string& problem : inventory.problems())
    absl::StrAppend(&out, "problem: ", EscapeControl(problem), "\n");
  for (const std::string& hole : inventory.holes())
    absl::StrAppend(&out, "hole: ", EscapeControl(hole), "\n");
  return absl::StrCat(out, verified ? "verified " : "", Count(inventory.pieces(), "piece"), ", ",
                      BytesText(inventory.bytes()),
                      verified || inventory.problem_count() > 0
                          ? ", " + Count(inventory.problem_count(), "problem")
                          : "",
                      inventory.holes().empty()
                          ? ""
                          : ", " + CountText(inventory.holes_size(), "hole") + " at a migration",
                      "\n");
}

Json InventoryJson(const v1::BackupInventory& inventory) {
  Json out = {{"ranges", Json::array()},
              {"snapshots", Json::array()},
              {"pieces", inventory.pieces()},
              {"pieces_verified", inventory.pieces_verified()},
              {"bytes", inventory.bytes()},
              {"problem_count", inventory.problem_count()},
              {"problems", List(inventory.problems())},
              {"holes", List(inventory.holes())}};
  for (const v1::BackupRange& range : inventory.ranges()) {
    out["ranges"].push_back({{"history", range.history()},
                             {"first", MomentJson(range.first())},
                             {"last", MomentJson(range.last())}});
  }
  for (const v1::BackupSnapshot& full : inventory.snapshots()) {
    out["snapshots"].push_back({{"history", full.history()},
                                {"moment", MomentJson(full.moment())},
                                {"bytes", full.bytes()}});
  }
  return out;
}

}  // namespace graphdb::cli
