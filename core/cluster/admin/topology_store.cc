#include "core/cluster/admin/topology_store.h"

#include <utility>

#include "core/cluster/control/version_gate.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kVersionArrivesWithin = Duration::Seconds(6);
constexpr Duration kPause = Duration::Milliseconds(50);
constexpr int kOffersMax = 20;

}  // namespace

Task<absl::StatusOr<v1::MetaStateView>> MetaWithTopology(const control::Context& context) {
  const Instant begun = context.env.clock.Monotonic();
  for (;;) {  // ends with the time
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
    if (shard::HasTopology(meta) && meta.formed()) co_return meta;
    if (context.env.clock.Monotonic() - begun >= kVersionArrivesWithin) {
      if (shard::HasTopology(meta))
        co_return absl::UnavailableError("the cluster is still forming");
      co_return control::VersionRefusal(context, "this command needs",
                                        shard::VersionWith(&shard::Features::membership));
    }
    co_await context.router.Sleep(kPause);
  }
}

Task<absl::StatusOr<v1::MetaStateView>> UpdateTopology(const control::Context& context,
                                                       v1::MetaStateView meta, TopologyEdit edit) {
  for (int offer = 0; offer < kOffersMax; ++offer) {
    v1::MetaRequest request;
    v1::Topology& next = *request.mutable_put_topology()->mutable_topology();
    next = meta.topology();
    GRAPHDB_CO_RETURN_IF_ERROR(edit(meta, &next));
    if (next.SerializeAsString() == meta.topology().SerializeAsString()) co_return meta;
    next.set_revision(next.revision() + 1);
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaResponse response,
                                co_await context.router.AskMeta(std::move(request)));
    meta = std::move(*response.mutable_state());
  }
  co_return absl::UnavailableError("other commands keep changing the members; try again");
}

}  // namespace graphdb::cluster::admin
