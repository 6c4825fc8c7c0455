#include "core/cluster/statement/server_info.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/statement/access.h"
#include "core/shard/import_target.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"

namespace graphdb::cluster::statement {
namespace {

bool RefusesWrites(const control::Context& context) {
  for (uint16_t number = 0; number < context.options.num_shards; ++number) {
    const auto stored = shard::GetRecord<v1::ShardStateRecord>(context.env.kv, "shard state",
                                                               shard::StateKey(ShardId(number)));
    if (!stored.ok() || !stored->has_value()) continue;
    const v1::ShardStateRecord& state = **stored;
    if (state.write_fence().enabled() || shard::FailsWrites(state.import()) ||
        !shard::ServesClients(state.live().role().mode())) {
      return true;
    }
  }
  return false;
}

std::vector<cypher::SettingInfo> SettingsOf(const NodeOptions& options) {
  const auto bytes = [](uint64_t count) { return absl::StrCat(count, "B"); };
  const auto time = [](Duration duration) { return absl::StrCat(duration.milliseconds(), "ms"); };
  return {
      {"query.memory_budget", bytes(options.memory_budget_bytes),
       "The memory of all running statements."},
      {"query.read_cache", bytes(options.read_cache_bytes), "The memory of the read cache."},
      {"query.read_cache_disk", bytes(options.read_cache_disk_bytes),
       "The disk space of the read cache."},
      {"query.slow_threshold", time(options.slow_statement), "A slower statement is logged."},
      {"query.statement_disk", bytes(options.statement_disk_bytes),
       "The temporary files of one statement."},
      {"query.statement_memory", bytes(options.statement_memory_bytes),
       "The memory of one statement."},
      {"sharding.num_shards", absl::StrCat(options.num_shards), "The number of shards."},
      {"storage.cache_size", absl::StrCat(options.adjacency_cache_lists),
       "The adjacency lists that are cached."},
      {"storage.min_free", bytes(options.min_free_bytes),
       "Writes are refused with less free space on the disk."},
      {"storage.node_cache", bytes(options.node_cache_bytes), "The size of the cache of nodes."},
      {"txn.check_constraints", options.checks_statements ? "statement" : "commit",
       "When an explicit transaction learns of a duplicate."}};
}

}  // namespace

cypher::ServerInfo DescribeServer(const control::Context& context, std::string current_user) {
  cypher::ServerInfo server;
  server.database_id = absl::BytesToHexString(context.identity.cluster_id);
  server.server_id = context.identity.node;
  server.address = context.options.bolt_address;
  server.read_only = RefusesWrites(context);
  for (const v1::User& user : context.host.Meta().users().users()) {
    server.users.push_back({user.name(), RoleText(user.role())});
  }
  for (const PeerSpec& peer : context.options.peers) {
    if (!peer.removed) server.members.push_back({peer.name, peer.client_address});
  }
  server.settings = SettingsOf(context.options);
  server.current_user = std::move(current_user);
  return server;
}

}  // namespace graphdb::cluster::statement
