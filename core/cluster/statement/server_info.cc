#include "core/cluster/statement/server_info.h"

#include <utility>

#include "absl/strings/escaping.h"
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
    if (state.write_fence().enabled() || shard::BlocksWrites(state.import()) ||
        !shard::ServesClients(state.live().role().mode())) {
      return true;
    }
  }
  return false;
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
  server.current_user = std::move(current_user);
  return server;
}

}  // namespace graphdb::cluster::statement
