#include "prod/cli/commands/shard_move.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "prod/cli/commands/membership.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

struct MoveFlags {
  int64_t shard = 0;
  std::string from;
  std::string to;
  std::string factor;
  bool dry_run = false;
  bool no_wait = false;
};

std::string PlanText(const v1::MembershipState& state) {
  if (state.moves().empty() && state.leader_moves().empty()) return "Nothing has to move.\n";
  Table table({{"Shard"}, {"Moves", 8}, {"From", 12}, {"To", 12}});
  for (const v1::ReplicaMove& move : state.moves()) {
    table.AddRow({absl::StrCat(move.shard()), "replica", OrDash(move.from()), OrDash(move.to())});
  }
  for (const v1::ReplicaMove& move : state.leader_moves()) {
    table.AddRow({absl::StrCat(move.shard()), "leader", move.from(), move.to()});
  }
  return table.ToString();
}

ExitCode RunMove(Invocation& call, const MoveFlags& flags, const v1::MembershipRequest& request) {
  Membership members(&call);
  ExitCode code = members.Ask(request);
  if (code != kOk) return code;
  if (!call.json()) call.console().out << PlanText(members.state()) << std::flush;
  if (flags.dry_run) return members.Print("This was a dry run; nothing was changed.\n");
  if (!flags.no_wait) code = members.Wait(IsSettled);
  return code != kOk ? code : members.Print("\n" + MembersText(members.state()));
}

ExitCode Move(Invocation& call, const MoveFlags& flags) {
  v1::MembershipRequest request;
  request.mutable_move()->set_shard(static_cast<uint32_t>(flags.shard));
  request.mutable_move()->set_from(flags.from);
  request.mutable_move()->set_to(flags.to);
  return RunMove(call, flags, request);
}

ExitCode Balance(Invocation& call, const MoveFlags& flags) {
  uint32_t factor = 0;
  const bool all = flags.factor == "all";
  if (!flags.factor.empty() && !all && (!absl::SimpleAtoi(flags.factor, &factor) || factor == 0)) {
    return Fail(kUsage,
                absl::StrCat("--replication-factor: got '", flags.factor,
                             "', expected a number from 1 on, or all"),
                call.console());
  }
  v1::MembershipRequest request;
  request.mutable_balance()->set_dry_run(flags.dry_run);
  request.mutable_balance()->set_replication_factor(factor);
  request.mutable_balance()->set_on_every_node(all);
  return RunMove(call, flags, request);
}

}  // namespace

void AddShardMoveCommands(CommandSet* set) {
  const auto flags = std::make_shared<MoveFlags>();
  const Option no_wait{"--no-wait", "Return once the moves have begun", &flags->no_wait};
  set->Add(
      {.name = "shard move",
       .summary = "Move one replica of a shard to another node.",
       .details = "Clients are not affected. The move continues if the command is interrupted.",
       .examples = {"shard move 4 --from node1 --to node5"},
       .options = {{"shard", "The number of the shard", &flags->shard, "", true,
                    Option::Range{0, 65534}},
                   {"--from", "The node that gives the replica up", &flags->from, "NODE", true},
                   {"--to", "The node that receives it", &flags->to, "NODE", true},
                   no_wait},
       .run = [flags](Invocation& call) { return Move(call, *flags); }});
  set->Add(
      {.name = "shard balance",
       .summary = "Spread replicas and leaders evenly over the nodes.",
       .details = "Clients are not affected. The moves continue if the command is interrupted.",
       .examples = {"shard balance --dry-run", "shard balance --replication-factor 3"},
       .options = {{"--dry-run", "Show the moves and change nothing", &flags->dry_run},
                   {"--replication-factor", "Replicas of each shard, or all (default: unchanged)",
                    &flags->factor, "N"},
                   no_wait},
       .run = [flags](Invocation& call) { return Balance(call, *flags); }});
}

}  // namespace graphdb::cli
