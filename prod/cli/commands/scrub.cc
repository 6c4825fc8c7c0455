#include "prod/cli/commands/scrub.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "core/base/ids.h"
#include "core/cluster/api/scrub_verdict.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/membership.h"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using cluster::HasFindings;
using cluster::IsCompleteScrub;
using cluster::ScrubVerdict;

constexpr auto kPollScrubEvery = std::chrono::milliseconds(200);

enum class Action : uint8_t { kStatus, kStart, kStartAndWait, kAcknowledge };

struct ScrubFlags {
  std::string name;
  bool no_wait = false;
};

std::string CheckedText(int64_t unix_ms) {
  return unix_ms == 0 ? "never" : TimeText(unix_ms / 1000);
}

nlohmann::ordered_json CheckedJson(int64_t unix_ms) {
  return unix_ms == 0 ? nlohmann::ordered_json() : nlohmann::ordered_json(CheckedText(unix_ms));
}

std::string CheckedGroup(uint32_t group) {
  return group == kMetaGroup.value() ? "meta" : absl::StrCat(group);
}

std::string FilesResult(const v1::NodeScrub& node) {
  if (!node.record().damage().files().empty()) return "damaged";
  if (!node.error().empty()) return "unknown: " + node.error();
  if (!node.record().files().error().empty()) return "unknown: " + node.record().files().error();
  return node.record().files().ended_unix_ms() == 0 ? "-" : "intact";
}

std::string ScrubText(const v1::ScrubReport& report) {
  Table nodes({{"Node", 12}, {"Verified", 20}, {"Files"}});
  std::string findings;
  for (const v1::NodeScrub& node : report.nodes()) {
    const int64_t ended = node.record().files().ended_unix_ms();
    nodes.AddRow({node.name(), node.error().empty() ? CheckedText(ended) : "-", FilesResult(node)});
    if (node.finding().empty()) continue;
    absl::StrAppend(&findings, EscapeControl(absl::StrCat(node.name(), ": ", node.finding())),
                    "\n");
  }
  for (const v1::RepairedDamage& one : report.repaired()) {
    absl::StrAppend(&findings, EscapeControl(one.node()), ": it was damaged (",
                    EscapeControl(one.finding()), "), and automatic repair began to rebuild it at ",
                    CheckedText(one.unix_ms()),
                    "; check its disk, delete its folders replaced-*, and run `graphdb-cli cluster "
                    "scrub acknowledge`\n");
  }
  Table groups({{"Shard", 12}, {"Compared", 20}, {"Equal"}, {"Different"}, {"Not compared"}});
  const auto names = [](const auto& some, const auto& more) {
    std::vector<std::string> all = List(some);
    all.insert(all.end(), more.begin(), more.end());
    absl::c_sort(all);
    return OrDash(absl::StrJoin(all, ","));
  };
  for (const v1::ReplicaCheck& check : report.groups()) {
    groups.AddRow({CheckedGroup(check.group()), CheckedText(check.ended_unix_ms()),
                   names(check.equal(), std::vector<std::string>()),
                   names(check.differing(), check.disputed()),
                   names(check.missing(), check.excluded())});
  }
  return absl::StrCat(nodes.ToString(), "\n", groups.ToString(),
                      findings.empty() ? "No damage has been found.\n" : findings,
                      report.running() ? "A scrub is running.\n" : "");
}

nlohmann::ordered_json ScrubJson(const v1::ScrubReport& report, bool damage_found) {
  nlohmann::ordered_json out = {{"running", report.running()},
                                {"complete", IsCompleteScrub(report)},
                                {"damage_found", damage_found},
                                {"repaired", nlohmann::ordered_json::array()},
                                {"nodes", nlohmann::ordered_json::array()},
                                {"shards", nlohmann::ordered_json::array()}};
  for (const v1::NodeScrub& node : report.nodes()) {
    out["nodes"].push_back({{"node", node.name()},
                            {"verified", CheckedJson(node.record().files().ended_unix_ms())},
                            {"files", FilesResult(node)},
                            {"finding", node.finding()}});
  }
  for (const v1::RepairedDamage& one : report.repaired()) {
    out["repaired"].push_back(
        {{"node", one.node()}, {"finding", one.finding()}, {"at", CheckedJson(one.unix_ms())}});
  }
  for (const v1::ReplicaCheck& check : report.groups()) {
    out["shards"].push_back({{"shard", CheckedGroup(check.group())},
                             {"compared", CheckedJson(check.ended_unix_ms())},
                             {"keys", check.keys()},
                             {"equal", List(check.equal())},
                             {"differing", List(check.differing())},
                             {"disputed", List(check.disputed())},
                             {"missing", List(check.missing())},
                             {"excluded", List(check.excluded())}});
  }
  return out;
}

ExitCode RunScrub(Invocation& call, Action action) {
  const bool wait = action == Action::kStartAndWait;
  const bool start = wait || action == Action::kStart;
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  const Console& console = call.console();
  const auto begun = std::chrono::steady_clock::now();
  v1::AdminRequest request;
  request.mutable_scrub()->set_start(start);
  request.mutable_scrub()->set_acknowledge(action == Action::kAcknowledge);
  absl::StatusOr<v1::AdminResponse> answer = client->Admin(request);
  if (!answer.ok()) return Report(answer.status(), console);
  const v1::ScrubReport first = answer->scrub();
  request.mutable_scrub()->Clear();
  while (wait && answer.ok() &&
         cluster::JudgeScrub(first, answer->scrub()) == ScrubVerdict::kRunning) {
    const std::optional<int64_t> limit = call.flags().timeout_s;
    if (limit.has_value() &&
        std::chrono::steady_clock::now() - begun >= std::chrono::seconds(*limit)) {
      return Fail(kUnavailable,
                  absl::StrCat("stopped waiting after ", *limit,
                               " s; the scrub continues, and `cluster scrub status` shows it"),
                  console);
    }
    std::this_thread::sleep_for(kPollScrubEvery);
    answer = client->Admin(request);
  }
  if (!answer.ok()) return Report(answer.status(), console);
  const v1::ScrubReport& report = answer->scrub();
  const ScrubVerdict verdict = cluster::JudgeScrub(first, report);
  const bool damage_found = wait ? verdict == ScrubVerdict::kDamaged : HasFindings(report, 0);
  if (call.json()) {
    PrintJson(ScrubJson(report, damage_found), console);
  } else {
    console.out << ScrubText(report);
  }
  if (start && !wait) return kOk;
  if (damage_found) return Fail(kRefused, "damaged data has been found", console);
  if (!wait || verdict == ScrubVerdict::kIntact) return kOk;
  return Fail(kUnavailable,
              "some files or replicas could not be checked; start all nodes, and try again",
              console);
}

ExitCode RunRebuild(Invocation& call, const ScrubFlags& flags) {
  Membership members(&call);
  if (const ExitCode code = members.List(); code != kOk) return code;
  const v1::MemberInfo* const before = FindMember(members.state(), flags.name);
  v1::MembershipRequest request;
  request.mutable_rebuild()->set_name(flags.name);
  if (before != nullptr) request.mutable_rebuild()->set_store_id(before->store_id());
  // Without a store to name, a late request could hit the one that is about to join.
  const bool has_begun = before != nullptr && before->store_id() == 0;
  members.Avoid(flags.name);
  ExitCode code = has_begun ? kOk : members.Ask(request);
  if (code != kOk) return code;
  if (flags.no_wait) {
    return members.Print(absl::StrCat(
        flags.name, " is being rebuilt. `graphdb-cli node list --wait` waits for that.\n"));
  }
  code = members.Wait([&](const v1::MembershipState& state) {
    const v1::MemberInfo* const member = FindMember(state, flags.name);
    const uint64_t old_store = request.rebuild().store_id();
    return member == nullptr ||
           (member->store_id() != 0 && member->store_id() != old_store && IsSettled(state));
  });
  if (code != kOk) return code;
  return members.Print(absl::StrCat(MembersText(members.state()), flags.name,
                                    " has been rebuilt. Its old files are in the folders "
                                    "replaced-*, which can be deleted.\n"));
}

}  // namespace

void AddScrubCommands(CommandSet* set) {
  const auto flags = std::make_shared<ScrubFlags>();
  const Option no_wait{"--no-wait", "Return once it has begun", &flags->no_wait};
  set->AddGroup("cluster scrub", "Search the files and replicas of all nodes for damage.");
  set->Add({.name = "cluster scrub start",
            .summary = "Verify all files and compare all replicas now, and wait for the result.",
            .details =
                "The scrub continues if the command is interrupted. The exit status is 1 if\n"
                "damage is found, and 3 if something could not be checked.",
            .examples = {"cluster scrub start", "cluster scrub start --no-wait"},
            .options = {no_wait},
            .run = [flags](Invocation& call) {
              return RunScrub(call, flags->no_wait ? Action::kStart : Action::kStartAndWait);
            }});
  set->Add({.name = "cluster scrub status",
            .summary = "Show the latest results of the search for damage.",
            .details = "The exit status is 1 if damage has been found.",
            .examples = {"cluster scrub status"},
            .run = [](Invocation& call) { return RunScrub(call, Action::kStatus); }});
  set->Add({.name = "cluster scrub acknowledge",
            .summary = "Forget the damage that automatic repair has removed.",
            .details = "Until then, `cluster scrub status` and an alert report it.",
            .examples = {"cluster scrub acknowledge"},
            .run = [](Invocation& call) { return RunScrub(call, Action::kAcknowledge); }});
  set->Add({.name = "node rebuild",
            .summary = "Rebuild a node with damaged data from its peers, and wait for that.",
            .details = "The node may be running. It moves its files aside and copies its shards\n"
                       "again. The command is refused unless the other nodes have an intact\n"
                       "majority of each of these shards.",
            .examples = {"node rebuild node2"},
            .options = {{"name", "The node_id of the node", &flags->name, "", /*required=*/true},
                        no_wait},
            .run = [flags](Invocation& call) { return RunRebuild(call, *flags); }});
}

}  // namespace graphdb::cli
