#include "prod/cli/commands/logs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/node_poller.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr auto kPollLogsEvery = std::chrono::milliseconds(500);
constexpr Duration kLogsTimeout = Duration::Seconds(2);
// While following, a node that stops answering is soon replaced by another.
constexpr Duration kFollowCallTimeout = Duration::Seconds(5);
constexpr const char* kLevels[] = {"debug", "info", "warning", "error"};  // by LogSeverity

struct LogsFlags {
  bool follow = false;
  std::string level = "info";
  std::string since;
};

absl::StatusOr<v1::LogSeverity> ParseLevel(const std::string& text) {
  const std::string name = absl::AsciiStrToLower(text);
  if (name == "warn") return v1::SEVERITY_WARNING;
  for (int level = 0; level <= v1::SEVERITY_ERROR; ++level) {
    if (name == kLevels[level]) return static_cast<v1::LogSeverity>(level);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--level: got '", text, "', expected debug, info, warning or error"));
}

absl::StatusOr<absl::Time> ParseSince(const std::string& text) {
  if (text.empty()) return absl::UnixEpoch();
  absl::Duration age;
  if (absl::ParseDuration(text, &age) && age >= absl::ZeroDuration()) return absl::Now() - age;
  absl::string_view number = text;
  uint32_t days = 0;
  if (absl::ConsumeSuffix(&number, "d") && absl::SimpleAtoi(number, &days)) {
    return absl::Now() - absl::Hours(24) * days;
  }
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return time;
  return absl::InvalidArgumentError(absl::StrCat(
      "--since: got '", text,
      "', expected an age such as 90s, 15m, 2h or 1d, or a time such as 2026-01-02T15:04:05Z"));
}

absl::StatusOr<v1::OperatorQuestion> QuestionOf(const LogsFlags& flags) {
  GRAPHDB_ASSIGN_OR_RETURN(const v1::LogSeverity least, ParseLevel(flags.level));
  GRAPHDB_ASSIGN_OR_RETURN(const absl::Time since, ParseSince(flags.since));
  v1::OperatorQuestion question;
  question.mutable_logs()->set_least(least);
  question.mutable_logs()->set_since_unix_us(absl::ToUnixMicros(since));
  return question;
}

// Prints the lines of all nodes in the order of their timestamps.
void PrintMerged(const std::vector<NodeReply>& replies, const Console& console) {
  std::vector<std::pair<const NodeReply*, const v1::LogEntry*>> lines;
  for (const NodeReply& reply : replies) {
    for (const auto& entry : reply.answer.logs().entries()) lines.emplace_back(&reply, &entry);
    if (reply.answer.logs().incomplete()) {
      PrintError(reply.node +
                     " no longer has some of the requested lines in memory; see its "
                     "standard error or journal",
                 console);
    }
  }
  std::stable_sort(lines.begin(), lines.end(), [](const auto& a, const auto& b) {
    return a.second->unix_us() < b.second->unix_us();
  });
  Json all = Json::array();
  for (const auto& [reply, entry] : lines) {
    const std::string time = absl::FormatTime(
        "%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMicros(entry->unix_us()), absl::UTCTimeZone());
    const char* const level = kLevels[std::clamp<int>(entry->severity(), 0, v1::SEVERITY_ERROR)];
    if (console.format == Format::kTable) {
      console.out << EscapeControl(absl::StrCat(time, " ", level, " ", reply->node, " ",
                                                entry->component(), ": ", entry->text()))
                  << "\n";
      continue;
    }
    Json line = {{"time", time},
                 {"level", level},
                 {"node", reply->node},
                 {"component", entry->component()},
                 {"message", entry->text()}};
    if (console.format == Format::kJsonLines) {
      PrintJson(line, console);
    } else {
      all.push_back(std::move(line));
    }
  }
  if (console.format == Format::kJson) PrintJson(all, console);
}

// Runs until the process is interrupted or its output is closed.
ExitCode Follow(NodePoller& poller, v1::OperatorQuestion question, std::vector<NodeReply> replies,
                const Console& console) {
  std::map<std::string, v1::LogCursor> cursors;  // by node
  std::set<std::string> silent;
  for (;;) {
    PrintMerged(replies, console);
    if (!console.out.flush().good()) return kRefused;
    for (const NodeReply& reply : replies) {
      if (!reply.error.empty()) {
        if (silent.insert(reply.node).second) {
          PrintError(absl::StrCat("no logs from ", reply.node, ": ", reply.error), console);
        }
        continue;
      }
      if (silent.erase(reply.node) > 0) PrintError(reply.node + " is responding again", console);
      cursors[reply.node].set_process(reply.answer.process());
      cursors[reply.node].set_next(reply.answer.logs().next());
    }
    question.mutable_logs()->clear_cursors();
    for (const auto& entry : cursors) *question.mutable_logs()->add_cursors() = entry.second;
    std::this_thread::sleep_for(kPollLogsEvery);
    absl::StatusOr<std::vector<NodeReply>> next = poller.Ask(question);
    if (next.ok()) {
      replies = *std::move(next);
    } else {
      for (NodeReply& reply : replies) {
        reply.error = std::string(next.status().message());
        reply.answer.Clear();
      }
    }
  }
}

ExitCode Logs(Invocation& call, const LogsFlags& flags) {
  const Console& console = call.console();
  const absl::StatusOr<v1::OperatorQuestion> question = QuestionOf(flags);
  if (!question.ok()) return Fail(kUsage, question.status().message(), console);
  ConnectOptions options;
  if (flags.follow && !call.flags().timeout_s.has_value()) options.timeout = kFollowCallTimeout;
  client::Client* const client = call.Connect(options);
  if (client == nullptr) return kUsage;
  NodePoller poller(&call, client, kLogsTimeout);
  absl::StatusOr<std::vector<NodeReply>> replies = poller.Ask(*question);
  if (!replies.ok()) return Report(replies.status(), console);
  poller.AskMissingDirectly(*question, &*replies);
  if (flags.follow) {
    const Console lines{console.out, console.err,
                        call.json() ? Format::kJsonLines : Format::kTable};
    return Follow(poller, *question, *std::move(replies), lines);
  }
  PrintMerged(*replies, console);
  ExitCode code = kOk;
  for (const NodeReply& reply : *replies) {
    if (reply.error.empty()) continue;
    code =
        Fail(kUnavailable, absl::StrCat("no logs from ", reply.node, ": ", reply.error), console);
  }
  return code;
}

}  // namespace

void AddLogsCommand(CommandSet* set) {
  const auto flags = std::make_shared<LogsFlags>();
  set->Add(
      {.name = "logs",
       .summary = "Show the recent log lines of all nodes, merged by time.",
       .details = "Each node keeps up to 10,000 lines in memory, until it restarts.",
       .examples = {"logs --since 15m", "logs --follow --level=error"},
       .options = {{"-f,--follow", "Keep printing new lines until interrupted", &flags->follow},
                   {"--level", "Lowest level: debug, info (default), warning or error",
                    &flags->level, "LEVEL"},
                   {"--since", "An age (90s, 15m, 2h, 1d) or an RFC 3339 time", &flags->since,
                    "WHEN"}},
       .formats = {"table", "json", "jsonl"},
       .run = [flags](Invocation& call) { return Logs(call, *flags); }});
}

}  // namespace graphdb::cli
