#include "sim/procedures/live/live_schema.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/graph/schema_proto.h"

namespace graphdb::sim {

SchemaChanges::Send SendToEitherSide(RemoteNetwork& network, const MigrationWatch& watch) {
  return [&network, &watch](const v1::ClientRequest& request, Random& random,
                            SchemaChanges::Done done) {
    constexpr Duration kPatience = Duration::Seconds(3);
    // Until the cluster follows, it is another database.
    const bool strays = random.Chance(1, 8) && watch.cluster_attached();
    const std::vector<Host> nodes =
        network.NodesOf(strays ? OtherSide(watch.primary()) : watch.primary());
    network.Ask({Host::Kind::kClient, kSchemaClient}, nodes[random.Below(nodes.size())], request,
                kPatience,
                [done = std::move(done)](const absl::Status& status, bool,
                                         const v1::ClientResponse& response) {
                  done(status.ok() && response.error().code() == 0);
                });
  };
}

bool CheckDefinitionsOfPrimary(LiveParts& parts, const LedgerGraph& graph) {
  if (parts.migration.schema_ms == 0) return true;
  const Side side = parts.watch.primary();
  v1::AdminRequest request;
  request.mutable_cluster_status()->set_indexes(true);
  const std::optional<v1::AdminResponse> answer = parts.terminals.Require(side, request);
  if (!answer.has_value()) return false;
  const IndexDefinitions found = graph::FromProto(answer->cluster_status().indexes());
  const std::string where = absl::StrCat("at the end ", SideName(side));
  if (!parts.deployment.Check(side, CheckConstraintsHold(found, graph, where))) return false;
  // With the cluster, the source has lost the last statements that the cluster acknowledged.
  if (parts.watch.state().abandoned()) return true;
  const KnownDefinitions& known = parts.schema.known();
  return parts.deployment.Check(side, CheckAcknowledged(found, known, known, where));
}

}  // namespace graphdb::sim
