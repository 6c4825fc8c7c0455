#include "prod/cli/commands/node.h"

#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "prod/cli/commands/health.h"
#include "prod/cli/commands/membership.h"
#include "prod/cli/period.h"
#include "prod/cli/text.h"
#include "prod/config/config.h"

namespace graphdb::cli {
namespace {

struct NodeFlags {
  std::string name;
  std::string raft_address;
  std::string client_address;
  bool wait = false;
  bool no_wait = false;
  bool cancel = false;
};

// Writes the addresses as a config file's reader does, so that the two compare equal.
ExitCode FillChange(const Invocation& call, const NodeFlags& flags, v1::NodeChange* change) {
  change->set_name(flags.name);
  for (const auto& [flag, given, out] :
       {std::tuple("--raft-address", flags.raft_address, change->mutable_raft_address()),
        {"--client-address", flags.client_address, change->mutable_client_address()}}) {
    if (given.empty()) continue;
    const absl::StatusOr<config::HostPort> address = config::ParseHostPort(given);
    if (!address.ok() || address->is_any_host()) {
      return Fail(kUsage,
                  absl::StrCat(flag, ": got '", given,
                               "', expected the HOST:PORT at which others reach the node"),
                  call.console());
    }
    *out = address->ToString();
  }
  return kOk;
}

bool IsAtRest(const v1::MembershipState& state) {
  return IsSettled(state) && absl::c_all_of(state.nodes(), [](const v1::MemberInfo& node) {
           return node.state() == v1::MemberInfo::ACTIVE || node.state() == v1::MemberInfo::DRAINED;
         });
}

ExitCode ListNodes(Invocation& call, const NodeFlags& flags) {
  Membership members(&call);
  ExitCode code = members.List();
  if (code == kOk && flags.wait) code = members.Wait(IsAtRest);
  return code != kOk ? code : members.PrintWithLeaders();
}

ExitCode Add(Invocation& call, const NodeFlags& flags) {
  Membership members(&call);
  v1::MembershipRequest request;
  ExitCode code = FillChange(call, flags, request.mutable_add());
  if (code == kOk) code = members.Ask(request);
  if (code != kOk) return code;
  return members.Print(
      absl::StrCat(MembersText(members.state()), "Start ", flags.name,
                   " with empty data folders, with raft.bootstrap: false, and with "
                   "all these nodes\nin raft.peers and sharding.cluster_nodes. Then run "
                   "`graphdb-cli shard balance`.\n"));
}

ExitCode Replace(Invocation& call, const NodeFlags& flags) {
  Membership members(&call);
  v1::MembershipRequest request;
  ExitCode code = FillChange(call, flags, request.mutable_replace());
  if (code == kOk) code = members.List();
  if (code != kOk) return code;
  if (const v1::MemberInfo* const member = FindMember(members.state(), flags.name)) {
    request.mutable_replace()->set_store_id(member->store_id());
  }
  code = members.Ask(request);
  if (code != kOk) return code;
  return members.Print(absl::StrCat(
      "The old data of ", flags.name, " will not be used again. Start ", flags.name,
      "; it is then rebuilt from its peers.\n`graphdb-cli node list --wait` waits for that.\n"));
}

ExitCode SetAddress(Invocation& call, const NodeFlags& flags) {
  if (flags.raft_address.empty() && flags.client_address.empty()) {
    return Fail(kUsage, "node set-address needs --raft-address or --client-address",
                call.console());
  }
  Membership members(&call);
  v1::MembershipRequest request;
  ExitCode code = FillChange(call, flags, request.mutable_set_address());
  if (code == kOk) code = members.Ask(request);
  if (code != kOk) return code;
  return members.Print(absl::StrCat(MembersText(members.state()),
                                    "Put the new address into the config file of ", flags.name,
                                    " and restart it.\n"));
}

ExitCode DrainAndWait(Membership* members, const NodeFlags& flags) {
  v1::MembershipRequest request;
  request.set_drain(flags.name);
  const ExitCode code = members->Ask(request);
  if (code != kOk || flags.no_wait) return code;
  members->Avoid(flags.name);
  return members->Wait([&flags](const v1::MembershipState& state) {
    const v1::MemberInfo* const member = FindMember(state, flags.name);
    return member == nullptr || member->state() != v1::MemberInfo::DRAINING;
  });
}

ExitCode Drain(Invocation& call, const NodeFlags& flags) {
  Membership members(&call);
  v1::MembershipRequest cancel;
  cancel.set_cancel_drain(flags.name);
  const ExitCode code = flags.cancel ? members.Ask(cancel) : DrainAndWait(&members, flags);
  return code != kOk ? code : members.Print(MembersText(members.state()));
}

ExitCode Remove(Invocation& call, const NodeFlags& flags) {
  Membership members(&call);
  v1::MembershipRequest request;
  request.set_remove(flags.name);
  ExitCode code = members.List();
  if (code == kOk && FindMember(members.state(), flags.name) != nullptr)
    code = DrainAndWait(&members, flags);
  if (code == kOk) code = members.Ask(request);
  if (code != kOk) return code;
  return members.Print(
      absl::StrCat(MembersText(members.state()), flags.name,
                   " has been removed. Disable its service; its data folders can be deleted.\n"));
}

// `after` is null to disable it.
ExitCode SetAutoRepair(Invocation& call, const std::string* after) {
  const absl::StatusOr<uint64_t> ms = after == nullptr ? 0 : ParsePeriod("--after", *after);
  if (!ms.ok()) return Fail(kUsage, ms.status().message(), call.console());
  Membership members(&call);
  v1::MembershipRequest request;
  request.set_repair_after_ms(*ms);
  if (const ExitCode code = members.Ask(request); code != kOk) return code;
  return members.Print(MembersText(members.state()) +
                       (*ms == 0 ? "Automatic repair: disabled\n" : ""));
}

void AddAutoRepairCommands(CommandSet* set) {
  const auto after = std::make_shared<std::string>("10m");
  set->AddGroup("node auto-repair", "Rebuild the replicas of a node that stays down.");
  set->Add({.name = "node auto-repair enable",
            .summary = "Move the replicas of a node that stays down to the other nodes.",
            .details = "The node receives replicas again when it returns. Nothing is moved while\n"
                       "more than one node and more than a fifth of the nodes are down, or if no\n"
                       "other node can take the replicas.",
            .examples = {"node auto-repair enable --after 15m"},
            .options = {{"--after", "How long the node must be down (default: 10m)", after.get(),
                         "PERIOD"}},
            .run = [after](Invocation& call) { return SetAutoRepair(call, after.get()); }});
  set->Add({.name = "node auto-repair disable",
            .summary = "Leave the replicas of a node that is down where they are.",
            .examples = {"node auto-repair disable"},
            .run = [](Invocation& call) { return SetAutoRepair(call, nullptr); }});
}

void AddCanStopCommand(CommandSet* set) {
  const auto name = std::make_shared<std::string>();
  set->Add({.name = "node can-stop",
            .summary = "Check that every shard keeps its majority without a node.",
            .details = "Exits with 0 only if that is certain, and otherwise with 1. Only replicas\n"
                       "that are running and have caught up count. Nothing is changed or reserved.",
            .examples = {"node can-stop node2"},
            .options = {{"name", "The node_id of the node", name.get(), "", /*required=*/true}},
            .run = [name](Invocation& call) { return CanStop(call, *name); }});
}

}  // namespace

void AddNodeCommands(CommandSet* set) {
  const auto flags = std::make_shared<NodeFlags>();
  const auto with = [flags](auto run) {
    return [flags, run](Invocation& call) { return run(call, *flags); };
  };
  const Option name{"name", "The node_id of the node", &flags->name, "", /*required=*/true};
  const auto addressed = [&](bool required) -> std::vector<Option> {
    return {name,
            {"--raft-address", "Its address in raft.peers", &flags->raft_address, "HOST:PORT",
             required},
            {"--client-address", "Its address in sharding.cluster_nodes", &flags->client_address,
             "HOST:PORT", required}};
  };
  set->AddGroup("node", "Add, replace and remove the nodes of a cluster.");
  set->Add({.name = "node list",
            .summary = "List the members, their addresses and their replicas.",
            .examples = {"node list", "node list --wait"},
            .options = {{"--wait", "Wait until every node has joined and no replica is moving",
                         &flags->wait}},
            .run = with(ListNodes)});
  set->Add(
      {.name = "node add",
       .summary = "Allow a new node to join.",
       .details = "Start the node afterwards, and give it replicas with `shard balance`.",
       .examples = {"node add node4 --raft-address 10.0.1.13:7000 --client-address 10.0.1.13:9000"},
       .options = addressed(true),
       .run = with(Add)});
  set->Add(
      {.name = "node replace",
       .summary = "Give up a node's data, so that it is rebuilt from its peers.",
       .details =
           "Use it for a node whose disk is lost, damaged or out of date. Then start the node\n"
           "with its old config. It moves whatever is left of its data aside.",
       .examples =
           {"node replace node2",
            "node replace node2 --raft-address 10.0.1.21:7000 --client-address 10.0.1.21:9000"},
       .options = addressed(false),
       .run = with(Replace)});
  set->Add({.name = "node set-address",
            .summary = "Change the addresses of a member.",
            .examples = {"node set-address node2 --raft-address 10.0.1.21:7000"},
            .options = addressed(false),
            .run = with(SetAddress)});
  set->Add({.name = "node drain",
            .summary = "Move all replicas off a node, and wait for that.",
            .details = "The moves continue if the command is interrupted.",
            .examples = {"node drain node5", "node drain node5 --cancel"},
            .options = {name,
                        {"--no-wait", "Return once the moves have begun", &flags->no_wait},
                        {"--cancel", "Let the node receive replicas again", &flags->cancel}},
            .run = with(Drain)});
  set->Add({.name = "node remove",
            .summary = "Drain a node and remove it from the cluster.",
            .details = "The node may be down. If it is running, it stops.",
            .examples = {"node remove node5"},
            .options = {name},
            .run = with(Remove)});
  AddCanStopCommand(set);
  AddAutoRepairCommands(set);
}

}  // namespace graphdb::cli
