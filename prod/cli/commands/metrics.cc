#include "prod/cli/commands/metrics.h"

#include <chrono>
#include <ctime>
#include <map>
#include <memory>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/activity.h"
#include "prod/cli/node_poller.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kMetricsTimeout = Duration::Seconds(2);
constexpr Duration kWatchCallTimeout = Duration::Seconds(5);

struct MetricsFlags {
  bool watch = false;
  double interval_s = 2;
  int64_t count = 0;
};

std::string Verdict(const char* kind, const Operations& operations, double target_ms) {
  const std::optional<double> p99 = operations.P99Ms();
  if (!p99.has_value())
    return absl::StrCat(kind, " p99: no requests (target ", target_ms, " ms)\n");
  return absl::StrCat(kind, " p99: ", operations.P99Text(),
                      *p99 <= target_ms ? ", within" : ", ABOVE", " the target of ", target_ms,
                      " ms\n");
}

std::string ToText(const std::vector<Activity>& all) {
  Table table({{"Node", 12},
               {"Reads/s", 0},
               {"Writes/s", 0},
               {"Errors/s", 0},
               {"Read p99", 0},
               {"Write p99", 0},
               {"Cache hits", 0},
               {"Elections", 0},
               {"Memory", 0}});
  std::string notes;
  const auto rate = [](double value) { return absl::StrFormat("%.1f", value); };
  for (const Activity& node : all) {
    if (!node.error.empty()) {
      table.AddRow({node.name, "-", "-", "-", "-", "-", "-", "-", "-"});
      notes += EscapeControl("No metrics from " + node.name + ": " + node.error) + "\n";
      continue;
    }
    table.AddRow({node.name, rate(node.reads.per_second), rate(node.writes.per_second),
                  rate(node.errors_per_second), node.reads.P99Text(), node.writes.P99Text(),
                  node.cache_lookups == 0 ? "-" : rate(node.HitRate() * 100) + "%",
                  absl::StrCat(node.elections), BytesText(node.memory_bytes)});
  }
  return absl::StrCat(table.ToString(), Verdict("Read", all.back().reads, kReadTargetMs),
                      Verdict("Write", all.back().writes, kWriteTargetMs), notes);
}

Json ActivityJson(const Operations& operations, double target_ms) {
  const std::optional<double> p99 = operations.P99Ms();
  return {{"count", operations.count},
          {"per_second", operations.per_second},
          {"p99_ms", p99.has_value() ? Json(*p99) : Json(nullptr)},
          {"target_ms", target_ms},
          {"within_target", p99.has_value() ? Json(*p99 <= target_ms) : Json(nullptr)}};
}

Json ActivityJson(const Activity& node) {
  if (!node.error.empty()) return {{"node", node.name}, {"error", node.error}};
  return {{"node", node.name},
          {"reads", ActivityJson(node.reads, kReadTargetMs)},
          {"writes", ActivityJson(node.writes, kWriteTargetMs)},
          {"errors_per_second", node.errors_per_second},
          {"cache_hit_rate", node.cache_lookups == 0 ? Json(nullptr) : Json(node.HitRate())},
          {"elections", node.elections},
          {"memory_bytes", node.memory_bytes}};
}

Json ActivityJson(const std::vector<Activity>& all) {
  Json out = {{"nodes", Json::array()}, {"total", ActivityJson(all.back())}};
  out["total"].erase("node");
  for (size_t i = 0; i + 1 < all.size(); ++i) out["nodes"].push_back(ActivityJson(all[i]));
  return out;
}

void PrintActivity(const std::vector<NodeReply>& now,
                   const std::map<std::string, v1::OperatorAnswer>& before,
                   const MetricsFlags& flags, const Console& console) {
  const std::string time = TimeText(std::time(nullptr));
  if (console.format != Format::kTable) {
    PrintJson({{"time", time},
               {"interval_seconds", flags.interval_s},
               {"interval", ActivityJson(ActivityBetween(before, now))},
               {"since_start", ActivityJson(ActivityBetween({}, now))}},
              {console.out, console.err, flags.watch ? Format::kJsonLines : console.format});
    return;
  }
  console.out << "Last " << flags.interval_s << " s, at " << time << "\n"
              << ToText(ActivityBetween(before, now)) << "\n";
  if (!flags.watch) console.out << "Since each node started\n" << ToText(ActivityBetween({}, now));
}

ExitCode Metrics(Invocation& call, const MetricsFlags& flags) {
  const Console& console = call.console();
  if (flags.count > 0 && !flags.watch) return Fail(kUsage, "--count needs --watch", console);
  ConnectOptions options;
  if (flags.watch && !call.flags().timeout_s.has_value()) options.timeout = kWatchCallTimeout;
  client::Client* const client = call.Connect(options);
  if (client == nullptr) return kUsage;
  NodePoller poller(&call, client, kMetricsTimeout);
  v1::OperatorQuestion question;
  question.mutable_metrics();
  std::map<std::string, v1::OperatorAnswer> before;
  const int64_t reports = flags.watch ? flags.count : 1;  // 0: until interrupted
  for (int64_t sample = 0;; ++sample) {
    const absl::StatusOr<std::vector<NodeReply>> now = poller.Ask(question);
    if (!now.ok() && (sample == 0 || !flags.watch)) return Report(now.status(), console);
    bool complete = now.ok();
    if (now.ok()) {
      if (sample > 0) PrintActivity(*now, before, flags, console);
      for (const NodeReply& reply : *now) {
        if (reply.error.empty()) before[reply.node] = reply.answer;
        complete = complete && reply.error.empty();
      }
    } else {
      PrintError(now.status().message(), console);
    }
    if (!console.out.flush().good()) return kRefused;
    if (sample > 0 && sample == reports) return complete ? kOk : kUnavailable;
    std::this_thread::sleep_for(std::chrono::duration<double>(flags.interval_s));
  }
}

}  // namespace

void AddMetricsCommand(CommandSet* set) {
  const auto flags = std::make_shared<MetricsFlags>();
  set->Add({.name = "metrics",
            .summary = "Show request rates, latency, cache hit rate and elections of all nodes.",
            .details = "The 99th percentile of latency is rounded up to a histogram bucket and\n"
                       "compared with the targets of 20 ms for reads and 50 ms for writes.",
            .examples = {"metrics", "metrics --watch", "metrics --watch --interval 10 --count 6"},
            .options = {{"-w,--watch", "Print a report after every interval until interrupted",
                         &flags->watch},
                        {"--interval", "Period over which rates are measured (default: 2)",
                         &flags->interval_s, "SECONDS", false, Option::Range{0.1, 3600}},
                        {"--count", "With --watch, stop after this many reports", &flags->count,
                         "N", false, Option::Range{1, 1e9}}},
            .formats = {"table", "json", "jsonl"},
            .run = [flags](Invocation& call) { return Metrics(call, *flags); }});
}

}  // namespace graphdb::cli
