#include "prod/cli/commands/raft.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr uint32_t kMetaNumber = 65535;

std::string GroupText(uint32_t group) {
  return group == kMetaNumber ? "meta" : absl::StrCat(group);
}

ExitCode RaftStats(Invocation& call) {
  v1::AdminRequest request;
  request.mutable_raft_stats();
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  if (call.json()) {
    PrintJson(RaftJson(response.raft_stats()), call.console());
  } else {
    call.console().out << RaftText(response.raft_stats());
  }
  return kOk;
}

ExitCode CompactLog(Invocation& call) {
  v1::AdminRequest request;
  request.mutable_compact_log();
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response, {.long_running = true});
  if (code != kOk) return code;
  Table table({{"Node", 12},
               {"Entries before", 0},
               {"Entries after", 0},
               {"Size before", 0},
               {"Size after", 0}});
  Json nodes = Json::array();
  for (const v1::CompactedLog& log : response.compact_log().nodes()) {
    if (!log.error().empty()) {
      table.AddRow({log.node(), "-", "-", "-", "-"});
      nodes.push_back({{"node", log.node()}, {"error", log.error()}});
      continue;
    }
    table.AddRow({log.node(), absl::StrCat(log.entries_before()), absl::StrCat(log.entries_after()),
                  BytesText(log.bytes_before()), BytesText(log.bytes_after())});
    nodes.push_back({{"node", log.node()},
                     {"entries_before", log.entries_before()},
                     {"entries_after", log.entries_after()},
                     {"bytes_before", log.bytes_before()},
                     {"bytes_after", log.bytes_after()}});
  }
  if (call.json()) {
    PrintJson({{"nodes", nodes}}, call.console());
  } else {
    call.console().out << table.ToString();
  }
  ExitCode result = kOk;
  for (const v1::CompactedLog& log : response.compact_log().nodes()) {
    if (log.error().empty()) continue;
    result = Fail(kUnavailable, "the log of " + log.node() + " was not compacted: " + log.error(),
                  call.console());
  }
  return result;
}

}  // namespace

std::string RaftText(const v1::RaftStats& stats) {
  Table table({{"Group", 0},
               {"Role", 8},
               {"Term", 0},
               {"Commit", 8},
               {"Applied", 8},
               {"Log", 8},
               {"Leader", 8},
               {"Voters", 8},
               {"Learners", 0}});
  for (const v1::RaftGroupStats& group : stats.groups()) {
    table.AddRow({GroupText(group.group()), group.role(), absl::StrCat(group.term()),
                  absl::StrCat(group.commit()), absl::StrCat(group.applied()),
                  absl::StrCat(group.first_index(), "..", group.last_index()),
                  OrDash(group.leader()), OrDash(absl::StrJoin(group.voters(), ",")),
                  OrDash(absl::StrJoin(group.learners(), ","))});
  }
  return absl::StrCat("Node: ", EscapeControl(stats.node()), "\n", table.ToString(),
                      "Log: ", BytesText(stats.log_bytes()), "\n");
}

Json RaftJson(const v1::RaftStats& stats) {
  Json out;
  out["node"] = stats.node();
  out["log_bytes"] = stats.log_bytes();
  out["groups"] = Json::array();
  for (const v1::RaftGroupStats& group : stats.groups()) {
    Json line;
    line["group"] = GroupText(group.group());
    line["role"] = group.role();
    line["term"] = group.term();
    line["commit"] = group.commit();
    line["applied"] = group.applied();
    line["first_index"] = group.first_index();
    line["last_index"] = group.last_index();
    line["leader"] = group.leader();
    line["voters"] = List(group.voters());
    line["learners"] = List(group.learners());
    out["groups"].push_back(std::move(line));
  }
  return out;
}

void AddRaftCommands(CommandSet* set) {
  set->AddGroup("raft", "Inspect replication and compact the Raft log.");
  set->Add({.name = "raft stats",
            .summary = "Show the role, term and log indexes of each Raft group on one node.",
            .examples = {"raft stats", "raft stats --address 10.0.1.11:9000"},
            .run = RaftStats});
  set->Add({.name = "raft snapshot",
            .summary = "Compact the Raft log on every node.",
            .details = "Each node flushes its storage engine and drops the log entries that it no\n"
                       "longer needs. This is not a backup; for that, use `snapshot create`.",
            .examples = {"raft snapshot"},
            .run = CompactLog});
}

}  // namespace graphdb::cli
