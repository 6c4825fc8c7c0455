// The job behind `cluster key status` and `cluster key rotate` (rule A5).
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/control/past.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {
namespace {

uint64_t GenerationOf(const v1::MetaStateView& meta) { return meta.key_epoch() / 2 + 1; }

}  // namespace

control::JobResult ClusterKey(control::JobRef job) {
  const control::Context& context = job->context;
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await control::AwaitOperationsVersion(
                                                          context, "replacing the cluster key"));
  if (job->request.key().rotate_generation() == GenerationOf(meta) && meta.next_key().empty()) {
    v1::MetaRequest request;
    request.mutable_rotate_key()->set_key_epoch(meta.key_epoch());
    request.mutable_rotate_key()->set_next_key(context.env.random.Secret(kClusterKeyBytes));
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaResponse answer,
                                co_await context.router.AskMeta(std::move(request)));
    meta = std::move(*answer.mutable_state());
  }
  v1::ClientResponse response;
  v1::KeyState& state = *response.mutable_admin()->mutable_key();
  state.set_generation(GenerationOf(meta));
  state.set_rotating(!meta.next_key().empty());
  for (const v1::MetaMember& member : meta.members()) {
    if (state.rotating() && member.key_epoch() < meta.key_epoch())
      state.add_waiting_for(member.name());
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
