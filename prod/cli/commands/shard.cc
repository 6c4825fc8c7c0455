#include "prod/cli/commands/shard.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

ExitCode ShardMap(Invocation& call) {
  v1::AdminRequest request;
  request.mutable_shard_map();
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  if (call.json()) {
    PrintJson(ShardMapJson(response.shard_map()), call.console());
  } else {
    call.console().out << ShardMapText(response.shard_map());
  }
  return kOk;
}

}  // namespace

std::string ShardMapText(const v1::ShardMap& map) {
  Table table({{"Shard", 0}, {"Slots", 12}, {"Leader", 12}, {"Replicas", 12}, {"Epoch", 0}});
  for (const v1::ShardInfo& shard : map.shards()) {
    const std::string slots =
        absl::StrJoin(shard.slots(), ",", [](std::string* out, const v1::SlotRange& range) {
          absl::StrAppend(out, range.first(), "-", range.last());
        });
    table.AddRow({absl::StrCat(shard.shard()), OrDash(slots), OrDash(shard.leader()),
                  absl::StrJoin(shard.replicas(), ","), absl::StrCat(shard.epoch())});
  }
  return absl::StrCat("Map epoch: ", map.epoch(), "\n", table.ToString());
}

Json ShardMapJson(const v1::ShardMap& map) {
  Json out;
  out["epoch"] = map.epoch();
  out["shards"] = Json::array();
  for (const v1::ShardInfo& shard : map.shards()) {
    Json line;
    line["shard"] = shard.shard();
    line["slots"] = Json::array();
    for (const v1::SlotRange& range : shard.slots()) {
      line["slots"].push_back({{"first", range.first()}, {"last", range.last()}});
    }
    line["leader"] = shard.leader();
    line["replicas"] = List(shard.replicas());
    line["epoch"] = shard.epoch();
    out["shards"].push_back(std::move(line));
  }
  return out;
}

void AddShardCommands(CommandSet* set) {
  set->AddGroup("shard", "Inspect, validate and move the shards.");
  set->Add({.name = "shard map",
            .summary = "Show the slots, leader and replicas of each shard.",
            .examples = {"shard map", "shard map --format json"},
            .run = ShardMap});
}

}  // namespace graphdb::cli
