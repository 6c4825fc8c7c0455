#include "prod/cli/commands/shard_validate.h"

#include <map>
#include <string>
#include <vector>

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

// The result of comparing the replicas of one shard with its leader.
struct ShardResult {
  const v1::ShardStats* leader = nullptr;
  int equal = 0;  // including the leader
  int replicas = 0;
  bool damaged = false;

  const char* Status() const {
    if (damaged) return "FAILED";
    return equal == replicas ? "ok" : "incomplete";
  }
};

struct Validation {
  std::map<uint32_t, ShardResult> shards;
  uint64_t dangling = 0;  // on the leaders
  std::vector<std::string> problems;
  std::vector<std::string> not_checked;
};

bool SameContents(const v1::ShardStats& a, const v1::ShardStats& b) {
  return a.digest() == b.digest() && a.nodes() == b.nodes() && a.edges() == b.edges() &&
         a.out_ends() == b.out_ends() && a.in_ends() == b.in_ends() &&
         a.record_ends() == b.record_ends();
}

Validation Evaluate(const v1::Stats& stats) {
  Validation result;
  for (const v1::ShardStats& replica : stats.shards()) {
    ShardResult& shard = result.shards[replica.shard()];
    if (shard.leader == nullptr || replica.leader()) shard.leader = &replica;
  }
  for (const v1::ShardStats& replica : stats.shards()) {
    ShardResult& shard = result.shards[replica.shard()];
    const std::string where = absl::StrCat("shard ", replica.shard(), " on ", replica.node());
    const bool same = SameContents(replica, *shard.leader);
    ++shard.replicas;
    if (same) {
      ++shard.equal;
    } else {
      result.problems.push_back(where + " differs from the leader, " + shard.leader->node());
    }
    if (replica.dangling() > 0) {
      result.problems.push_back(absl::StrCat(
          where, " has relationship halves whose node does not exist: ", replica.dangling()));
    }
    if (&replica == shard.leader) result.dangling += replica.dangling();
    shard.damaged = shard.damaged || !same || replica.dangling() > 0;
  }
  for (const v1::SkippedReplica& skipped : stats.skipped()) {
    const auto shard = result.shards.find(skipped.shard());
    if (shard != result.shards.end()) ++shard->second.replicas;
    result.not_checked.push_back(
        absl::StrCat("shard ", skipped.shard(), " on ", skipped.node(), ": ", skipped.reason()));
  }
  if (!stats.halves_equal()) {
    result.problems.emplace_back(
        "some relationship is missing at its start node, at its end node or under its id; "
        "see `graphdb-cli shard repair`");
  }
  if (result.problems.empty() && stats.skipped().empty() && !stats.replicas_equal()) {
    result.problems.emplace_back("the server reports that replicas differ");
  }
  return result;
}

std::string Lines(const char* prefix, const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) {
    absl::StrAppend(&out, prefix, EscapeControl(line), "\n");
  }
  return out;
}

void PrintValidation(const v1::Stats& stats, const Validation& result, const Console& console) {
  Table table({{"Shard", 0},
               {"Leader", 12},
               {"Nodes", 8},
               {"Edges", 8},
               {"Equal replicas", 0},
               {"Dangling", 0},
               {"Status", 0}});
  Json shards = Json::array();
  for (const auto& [number, shard] : result.shards) {
    const v1::ShardStats& leader = *shard.leader;
    table.AddRow({absl::StrCat(number), leader.node(), absl::StrCat(leader.nodes()),
                  absl::StrCat(leader.edges()), absl::StrCat(shard.equal, " of ", shard.replicas),
                  absl::StrCat(leader.dangling()), shard.Status()});
    shards.push_back({{"shard", number},
                      {"leader", leader.node()},
                      {"nodes", leader.nodes()},
                      {"edges", leader.edges()},
                      {"replicas", shard.replicas},
                      {"equal_replicas", shard.equal},
                      {"dangling", leader.dangling()}});
  }
  const bool valid = result.problems.empty() && result.not_checked.empty();
  if (console.format != Format::kTable) {
    PrintJson({{"valid", valid},
               {"timestamp", stats.timestamp()},
               {"nodes", stats.nodes()},
               {"edges", stats.edges()},
               {"digest", stats.digest()},
               {"halves_equal", stats.halves_equal()},
               {"dangling", result.dangling},
               {"shards", shards},
               {"problems", result.problems},
               {"not_checked", result.not_checked}},
              console);
    return;
  }
  console.out << "Timestamp: " << stats.timestamp() << "\n"
              << table.ToString() << Lines("Problem: ", result.problems)
              << Lines("Not checked: ", result.not_checked);
  if (valid) {
    console.out << "All shards are valid: the replicas are equal, and every relationship has both "
                   "halves and both nodes.\n";
  }
}

ExitCode Conclude(size_t problems, size_t not_checked, const char* what, const Console& console) {
  if (problems > 0) {
    return Fail(kRefused,
                "validation found " + CountText(static_cast<int64_t>(problems), "problem"),
                console);
  }
  if (not_checked == 0) return kOk;
  return Fail(kUnavailable,
              CountText(static_cast<int64_t>(not_checked), what) +
                  " could not be checked; try again when all nodes are up",
              console);
}

ExitCode ValidateShards(Invocation& call) {
  v1::AdminRequest request;
  request.mutable_stats()->set_digest(true);
  request.mutable_stats()->set_structure(true);
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response, {.long_running = true});
  if (code != kOk) return code;
  const v1::Stats& stats = response.stats();
  // An older server ignores `structure`.
  for (const v1::ShardStats& replica : stats.shards()) {
    if (!replica.out_ends().empty()) continue;
    return Fail(kRefused,
                replica.node() +
                    " runs a version that cannot validate shards; upgrade it, or "
                    "compare the replicas with `graphdb-cli stats --digest`",
                call.console());
  }
  const Validation result = Evaluate(stats);
  PrintValidation(stats, result, call.console());
  return Conclude(result.problems.size(), result.not_checked.size(), "replica", call.console());
}

ExitCode ValidateMap(Invocation& call) {
  v1::AdminRequest request;
  request.mutable_check_shard_map();
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  const v1::ShardMapCheck& check = response.shard_map_check();
  const std::vector<std::string> problems = List(check.problems());
  const std::vector<std::string> unreachable = List(check.nodes_unreachable());
  const bool valid = problems.empty() && unreachable.empty();
  const Console& console = call.console();
  if (call.json()) {
    PrintJson({{"valid", valid},
               {"epoch", check.map().epoch()},
               {"shards", check.map().shards_size()},
               {"nodes_checked", List(check.nodes_checked())},
               {"nodes_unreachable", unreachable},
               {"problems", problems}},
              console);
  } else {
    console.out << "Map epoch: " << check.map().epoch() << "\nShards: " << check.map().shards_size()
                << "\n"
                << Lines("Checked: ", {OrDash(absl::StrJoin(check.nodes_checked(), ", "))})
                << Lines("Problem: ", problems) << Lines("Not checked: ", unreachable)
                << (valid ? "The shard map is consistent on all nodes.\n" : "");
  }
  return Conclude(problems.size(), unreachable.size(), "node", console);
}

}  // namespace

void AddShardValidateCommands(CommandSet* set) {
  set->Add({.name = "shard validate",
            .summary = "Check that replicas are equal and relationships are complete.",
            .details =
                "Every replica is scanned at one timestamp while the cluster keeps serving.\n"
                "The exit status is 1 if a check fails, and 3 if a replica is unreachable.",
            .examples = {"shard validate", "shard validate --cluster=new --format json"},
            .run = ValidateShards});
  set->Add({.name = "shard map validate",
            .summary = "Check that all nodes and replicas agree on the shard map.",
            .details = "The exit status is 1 if they disagree, and 3 if a node is unreachable.",
            .examples = {"shard map validate"},
            .run = ValidateMap});
}

}  // namespace graphdb::cli
