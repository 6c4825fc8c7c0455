#include "prod/metrics/status_page.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/cluster/api/health_text.h"

namespace graphdb::prod {
namespace {

constexpr char kHead[] = R"(<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="refresh" content="5">
<style>
:root { color-scheme: light dark; --line: #8884; --good: #1a7f37; --bad: #cf222e; --warn: #9a6700;
  --reads: #0969da; --writes: #bc4c00; }
@media (prefers-color-scheme: dark) {
  :root { --good: #3fb950; --bad: #ff7b72; --warn: #d29922; --reads: #58a6ff;
    --writes: #f0883e; } }
body { font: 15px/1.45 system-ui, sans-serif; max-width: 68rem; margin: 1.5rem auto;
  padding: 0 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.5rem; margin: 0; } h2 { font-size: 1.1rem; margin: 1.8rem 0 .5rem; }
.scroll { overflow-x: auto; } table { border-collapse: collapse; overflow-wrap: normal; }
th, td { padding: .3rem .7rem; border-bottom: 1px solid var(--line); text-align: left; }
#shards td { text-align: center; font-weight: 600; border: 1px solid var(--line); }
th { white-space: nowrap; } .good { color: var(--good); } .bad { color: var(--bad); }
.leader { background: #0969da; color: #fff; } .replica { background: #0969da33; }
.moving { background: #d4a72c66; } .quiet { opacity: .75; }
.down { background: #cf222e; color: #fff; } .warn { color: var(--warn); }
#health { border-left: .4rem solid; background: #8881; padding: .2rem 1rem; margin: 1rem 0; }
#health h2 { font-size: 1.25rem; margin: .5rem 0; }
#health p { color: CanvasText; margin: .4rem 0; }
#nodes td:last-child { overflow-wrap: anywhere; min-width: 12rem; } time { white-space: nowrap; }
code { background: #8883; padding: 0 .2rem; }
.charts { display: flex; flex-wrap: wrap; gap: 1.5rem; } figure { margin: 0; flex: 1 1 20rem; }
svg text { fill: currentColor; font-size: 12px; } svg line { stroke: var(--line); }
polyline { fill: none; stroke: currentColor; stroke-width: 2; }
.reads { color: var(--reads); } .writes { color: var(--writes); } progress { width: 16rem; }
</style>
)";

std::string Text(absl::string_view text) {
  return absl::StrReplaceAll(
      text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"'", "&#39;"}});
}

std::string Word(absl::string_view name, absl::string_view prefix) {
  return absl::AsciiStrToLower(absl::StripPrefix(name, prefix));
}

// The list of members needs a majority of the meta group.
std::string MembershipWord(const StatusView& view, const std::string& name) {
  for (const v1::MemberInfo& member : view.members.nodes()) {
    if (member.name() == name) return Word(v1::MemberInfo::State_Name(member.state()), "");
  }
  return "unknown";
}

// Escapes the text, and shows what is between backticks as code.
std::string Prose(absl::string_view text) {
  std::string out;
  bool code = false;
  for (const absl::string_view part : absl::StrSplit(text, '`')) {
    absl::StrAppend(&out, code ? "<code>" : "", Text(part), code ? "</code>" : "");
    code = !code;
  }
  return out;
}

// Empty if there is no backup, or if it protects the data.
std::string BackupAlarm(const v1::BackupStatus& backup) {
  if (!backup.has_settings() || !backup.waiting().empty()) return "";
  if (!backup.has_newest()) return "Nothing can be restored from the backup.";
  return backup.running() && !backup.problem().empty() ? "The backup is failing." : "";
}

// What is wrong although every group has its replicas, such as a full disk.
std::vector<std::string> OtherAlarms(const StatusView& view) {
  std::vector<std::string> alarms;
  std::vector<std::string> unwell;
  for (const v1::NodeStatus& node : view.cluster.nodes()) {
    if (node.health() != v1::HEALTHY) unwell.push_back(node.name());
  }
  if (!unwell.empty() && view.cluster.health().problems().empty())
    alarms.push_back(absl::StrCat("Not healthy: ", absl::StrJoin(unwell, ", "), "."));
  if (std::string alarm = BackupAlarm(view.backup); !alarm.empty())
    alarms.push_back(std::move(alarm));
  return alarms;
}

struct Headline {
  const char* style;
  const char* text;
};

Headline HeadlineOf(const v1::ClusterHealth& health, bool has_alarms) {
  if (health.groups().empty()) return {"warn", "The health of the cluster is not known"};
  const v1::GroupHealth& first = health.groups(0);
  if (first.group() == kMetaGroup.value() && cluster::IsUnavailable(first))
    return {"bad", "Outage: no shard serves without the meta group"};
  if (absl::c_any_of(health.groups(), cluster::IsUnavailable))
    return {"bad", "Outage: requests fail or time out"};
  if (!health.problems().empty()) return {"warn", "All shards serve, but replicas are missing"};
  if (has_alarms) return {"warn", "All shards serve, but the cluster needs attention"};
  return {"good", "All shards are available"};
}

// The state of the whole cluster comes first, because a ready node says nothing about that.
std::string Banner(const StatusView& view) {
  const v1::ClusterHealth& health = view.cluster.health();
  const std::vector<std::string> alarms = OtherAlarms(view);
  const Headline headline = HeadlineOf(health, !alarms.empty());
  std::string out =
      absl::StrCat("<div id=health class=", headline.style, "><h2>", headline.text, "</h2>\n");
  for (const std::string& problem : health.problems()) {
    absl::StrAppend(&out, "<p><b>", Prose(problem), "</b></p>\n");
  }
  for (const std::string& remedy : health.remedies()) {
    absl::StrAppend(&out, "<p>", Prose(remedy), "</p>\n");
  }
  for (const std::string& alarm : alarms)
    absl::StrAppend(&out, "<p><b>", Text(alarm), "</b></p>\n");
  return out + "</div>\n";
}

std::string OwnState(const StatusView& view) {
  if (!view.problem.empty()) return "<b class=bad>Not ready: " + Prose(view.problem) + "</b>";
  const v1::ClusterHealth& health = view.cluster.health();
  const bool whole = !health.groups().empty() && health.problems().empty();
  return whole ? "<b class=good>Ready</b>" : "This node accepts requests";
}

// A node is also degraded through no fault of its own.
std::string NoteOn(const v1::NodeStatus& node, const v1::ClusterHealth& health) {
  const int64_t offset_ms = node.fitness().clock_offset_ms();
  if (node.note().empty() && offset_ms != 0) return cluster::ClockOffsetText(offset_ms);
  if (!node.note().empty() || node.health() != v1::DEGRADED) return node.note();
  std::vector<uint32_t> groups;
  for (const v1::GroupHealth& group : health.groups()) {
    if (cluster::IsUnavailable(group) && absl::c_linear_search(group.current(), node.name()))
      groups.push_back(group.group());
  }
  return groups.empty() ? ""
                        : "it waits for the other replicas of " + cluster::GroupListText(groups);
}

std::string Nodes(const StatusView& view) {
  std::string out = "<h2>Nodes</h2>\n";
  if (view.cluster.nodes().empty())
    return out + "<p>The state of the cluster is not available.</p>\n";
  out +=
      "<div class=scroll><table id=nodes><tr><th>Node<th>Client address<th>Health<th>Membership"
      "<th>Shards led<th>Note\n";
  for (const v1::NodeStatus& node : view.cluster.nodes()) {
    absl::StrAppend(&out, "<tr><th>", Text(node.name()),
                    node.meta_leader() ? " <span class=quiet>(meta leader)</span>" : "", "<td>",
                    Text(node.client_address()),
                    "<td class=", node.health() == v1::HEALTHY ? "good>" : "bad>",
                    Word(v1::NodeHealth_Name(node.health()), "NODE_"), "<td>",
                    MembershipWord(view, node.name()), "<td>", node.shards_led_size(), "<td>",
                    Prose(NoteOn(node, view.cluster.health())), "\n");
  }
  return out + "</table></div>\n";
}

// Whether the node is to give its replica of the shard up.
bool IsGivingUp(const StatusView& view, const std::string& node, uint32_t group) {
  return group < static_cast<uint32_t>(view.members.shards_size()) &&
         !absl::c_linear_search(view.members.shards(static_cast<int>(group)).target(), node);
}

const char* Cell(const StatusView& view, const std::string& node, const v1::GroupHealth& group) {
  const auto among = [&node](const auto& names) { return absl::c_linear_search(names, node); };
  if (among(group.down())) return "<td class=down>&times;";
  if (among(group.awaited())) return "<td class=down>+";
  if (among(group.copying())) return "<td class=moving>+";
  if (among(group.behind())) return "<td class=moving>!";
  if (!among(group.current())) return "<td>";
  if (group.leader() == node) return "<td class=leader>L";
  return IsGivingUp(view, node, group.group()) ? "<td class=moving>&minus;" : "<td class=replica>R";
}

std::string Shards(const StatusView& view) {
  const auto& groups = view.cluster.health().groups();
  if (groups.empty()) return "";
  std::string out = "<h2>Shards</h2>\n<div class=scroll><table id=shards><tr><th>";
  for (const v1::GroupHealth& group : groups) {
    const char* const style = cluster::IsUnavailable(group) ? "<th class=down>" : "<th>";
    absl::StrAppend(&out, group.state() == v1::GroupHealth::SHORT ? "<th class=warn>" : style,
                    group.group() == kMetaGroup.value() ? "meta" : absl::StrCat(group.group()));
  }
  for (const v1::NodeStatus& node : view.cluster.nodes()) {
    absl::StrAppend(&out, "\n<tr><th>", Text(node.name()));
    for (const v1::GroupHealth& group : groups) out += Cell(view, node.name(), group);
  }
  return out +
         "</table></div>\n<p class=quiet>L leader, R replica, ! replica that is behind or damaged, "
         "&times; replica that is down, + replica being added (red: its node is down), "
         "&minus; replica being removed. A red heading marks an unavailable group, and an amber "
         "one "
         "a group that is short of replicas.</p>\n";
}

std::string Moves(const StatusView& view) {
  const int shards = view.members.shards_size();
  const auto settled = absl::c_count_if(
      view.members.shards(), [](const v1::ShardPlacement& shard) { return shard.settled(); });
  if (settled == shards) return "";
  std::string out =
      absl::StrCat("<h2>Moves</h2>\n<p id=moves><progress max=", shards, " value=", settled,
                   "></progress> ", settled, " of ", shards, " shards are in place</p>\n<ul>");
  for (const v1::NodeStatus& node : view.cluster.nodes()) {
    for (const v1::ReplicaTransfer& transfer : node.transfers()) {
      const bool meta = transfer.group() >= view.cluster.num_shards();
      absl::StrAppendFormat(&out, "<li>%s from %s to %s: %.1f MiB copied\n",
                            meta ? "Meta group" : absl::StrCat("Shard ", transfer.group()),
                            Text(node.name()), Text(transfer.to()),
                            static_cast<double>(transfer.bytes()) / (1 << 20));
    }
  }
  return out + "</ul>\n";
}

std::string ZoneCell(const v1::ClusterStatus& cluster, const v1::ZoneStatus& zone) {
  const auto answers = [&zone](const v1::NodeStatus& node) {
    return node.health() != v1::UNREACHABLE && absl::c_linear_search(zone.nodes(), node.name());
  };
  if (absl::c_none_of(cluster.nodes(), answers)) return "<td class=bad>it is already down\n";
  if (zone.groups_lost().empty()) return "<td class=good>the cluster keeps serving\n";
  return absl::StrCat("<td class=bad>no majority in ", zone.groups_lost_size(), " of ",
                      cluster.num_shards() + 1, " groups\n");
}

std::string Zones(const v1::ClusterStatus& cluster) {
  std::string out;
  if (!cluster.zones().empty())
    out =
        "<h2>Zones</h2>\n<div class=scroll><table id=zones><tr><th>Zone<th>Nodes<th>If it fails\n";
  for (const v1::ZoneStatus& zone : cluster.zones()) {
    absl::StrAppend(&out, "<tr><th>", zone.name().empty() ? "(none)" : Text(zone.name()), "<td>",
                    Text(absl::StrJoin(zone.nodes(), ", ")), ZoneCell(cluster, zone));
  }
  if (!out.empty()) out += "</table></div>\n";
  if (!cluster.repair_note().empty())
    absl::StrAppend(&out, "<p class=bad>Automatic repair: ", Prose(cluster.repair_note()),
                    "</p>\n");
  return out;
}

std::string TimeOf(int64_t unix_ms) {
  return absl::FormatTime("<time>%Y-%m-%dT%H:%M:%SZ</time>", absl::FromUnixMillis(unix_ms),
                          absl::UTCTimeZone());
}

const char* BackupActivity(const v1::BackupStatus& backup) {
  if (!backup.running()) return "<b class=bad>Stopped</b>";
  if (!backup.problem().empty()) return "<b class=bad>Failing</b>";
  if (!backup.waiting().empty()) return "<b class=warn>Waiting</b>";
  return backup.has_newest() ? "<b class=good>Running</b>" : "<b class=warn>Running</b>";
}

std::string Backup(const StatusView& view) {
  const v1::BackupStatus& backup = view.backup;
  std::string out = "<h2>Backup</h2>\n<p id=backup>";
  if (!backup.has_settings()) return out + "No continuous backup has been started.</p>\n";
  const bool failing = !backup.problem().empty();
  absl::StrAppend(&out, BackupActivity(backup),
                  view.shows_backup_target ? ", to " + Text(backup.settings().url()) : "",
                  backup.encrypted() ? ", encrypted. " : ". ");
  if (backup.has_newest()) {
    absl::StrAppend(&out, "The newest restorable moment is ", TimeOf(backup.newest().unix_ms()),
                    ", ", backup.age_ms() / 1000, " s ago, and the oldest is ",
                    TimeOf(backup.oldest().unix_ms()), ". The last full snapshot is of ",
                    TimeOf(backup.last_full().unix_ms()), ".</p>\n");
  } else if (backup.running()) {
    out += "Nothing can be restored until a full snapshot is complete.</p>\n";
  } else {
    out += Prose("Nothing can be restored; run `graphdb-cli backup start`.") + "</p>\n";
  }
  if (backup.losses() > 0) {
    absl::StrAppend(&out, "<p class=warn>Part of the backup was found to be lost at ",
                    TimeOf(backup.last_loss_unix_ms()),
                    view.shows_backup_target ? ": " + Text(backup.last_loss()) : "", ".</p>\n");
  }
  if (!backup.waiting().empty()) absl::StrAppend(&out, "<p>", Text(backup.waiting()), "</p>\n");
  if (!backup.warnings().empty()) {
    out += "<p class=bad>Rights on the target are missing; see graphdb-cli backup status.</p>\n";
  }
  if (!failing) return out;
  return absl::StrCat(
      out, "<p class=bad>",
      view.shows_backup_target ? Text(backup.problem()) : "Run graphdb-cli backup status.",
      "</p>\n");
}

std::string Migration(const v1::MigrationStatus& status) {
  if (status.phase() == v1::MIGRATION_NONE) return "";
  std::string out =
      absl::StrCat("<h2>Live migration</h2>\n<p id=migration>From ", Text(status.source()), ": <b>",
                   Word(v1::MigrationPhase_Name(status.phase()), "MIGRATION_"), "</b>",
                   status.paused() ? " (paused)" : "", ". The primary is the ",
                   status.cluster_is_primary() ? "cluster" : "source", ".</p>\n");
  if (status.phase() == v1::MIGRATION_BACKFILLING && status.keys_total() > 0) {
    absl::StrAppend(&out, "<p><progress max=", status.keys_total(), " value=", status.keys_copied(),
                    "></progress> ", status.keys_copied(), " of ", status.keys_total(),
                    " keys copied</p>\n");
  }
  if (status.phase() == v1::MIGRATION_STREAMING) {
    absl::StrAppend(&out, "<p>The follower is ", status.lag_ms(), " ms behind; ",
                    status.read_percent(), " % of reads are shifted.</p>\n");
  }
  if (!status.problem().empty())
    absl::StrAppend(&out, "<p class=bad>", Text(status.problem()), "</p>\n");
  return out;
}

// The smallest of 1, 2, 5, 10, 20, ... that is at least `value`.
double AxisTop(double value) {
  const double power = std::pow(10, std::floor(std::log10(std::max(value, 1.0))));
  for (const double step : {1, 2, 5}) {
    if (step * power >= value) return step * power;
  }
  return 10 * power;
}

std::string Chart(const char* title, const std::deque<History::Point>& history,
                  double History::Load::* value) {
  constexpr int kLeft = 56;
  constexpr int kRight = 476;
  constexpr int kBottom = 130;
  constexpr int kHeight = 120;
  constexpr size_t kPointsMin = 30;
  double highest = 0;
  for (const History::Point& point : history)
    highest = std::max({highest, point.reads.*value, point.writes.*value});
  const double top = AxisTop(highest);
  const size_t span = std::max(history.size(), kPointsMin);
  const History::Point last = history.empty() ? History::Point() : history.back();
  std::string out = absl::StrFormat(
      "<figure><figcaption>%s: <b class=reads>reads %g</b>, <b class=writes>writes "
      "%g</b></figcaption>\n"
      "<svg viewBox='0 0 480 150' role=img aria-label='%s'>",
      title, std::round(last.reads.*value * 100) / 100, std::round(last.writes.*value * 100) / 100,
      title);
  for (const int half : {0, 1, 2}) {
    const int y = kBottom - half * kHeight / 2;
    absl::StrAppendFormat(
        &out,
        "<line x1='%d' x2='%d' y1='%d' y2='%d'/><text x='%d' y='%d' text-anchor='end'>%g</text>",
        kLeft, kRight, y, y, kLeft - 6, y + 4, top * half / 2);
  }
  absl::StrAppendFormat(
      &out, "<text x='%d' y='146'>%d s ago</text><text x='%d' y='146' text-anchor='end'>now</text>",
      kLeft, static_cast<int64_t>(span) * History::kPeriod.milliseconds() / 1000, kRight);
  for (const bool writes : {false, true}) {
    absl::StrAppend(&out, "\n<polyline class=", writes ? "writes" : "reads", " points='");
    size_t age = history.size();
    for (const History::Point& point : history) {
      const double x =
          kRight - static_cast<double>(--age * (kRight - kLeft)) / static_cast<double>(span - 1);
      absl::StrAppendFormat(&out, "%.1f,%.1f ", x,
                            kBottom - (writes ? point.writes : point.reads).*value / top * kHeight);
    }
    out += "'/>";
  }
  return out + "</svg></figure>\n";
}

}  // namespace

std::string StatusPage(const StatusView& view) {
  const std::string node = Text(view.node);
  return absl::StrCat(kHead, "<title>", node, " - GraphDB</title></head><body>\n<h1>GraphDB ", node,
                      "</h1>\n", Banner(view), "<p id=state>", OwnState(view),
                      " <span class=quiet>&middot; version ", Text(view.version),
                      view.cluster.cluster_id().empty()
                          ? ""
                          : absl::StrCat(" &middot; cluster ", Text(view.cluster.cluster_id())),
                      "</span></p>\n", Nodes(view), Zones(view.cluster), Shards(view), Moves(view),
                      Backup(view), Migration(view.migration),
                      "<h2>Load on this node</h2>\n<div class=charts>",
                      Chart("Requests per second", view.history, &History::Load::per_second),
                      Chart("99th percentile latency in ms", view.history, &History::Load::p99_ms),
                      "</div>\n<p class=quiet><a href=metrics>Metrics</a> &middot; This page "
                      "reloads every 5 seconds.</p>\n</body></html>\n");
}

}  // namespace graphdb::prod
