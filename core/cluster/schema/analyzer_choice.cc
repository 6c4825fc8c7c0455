#include "core/cluster/schema/analyzer_choice.h"

#include "core/base/status_macros.h"
#include "core/cluster/control/shard_control.h"
#include "core/graph/text/analyzer.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::schema {
namespace {

static_assert(text::kAnalyzerVersion == 2, "a new analyzer version needs its cluster version");

// A new cluster passes through the earlier versions, and its first indexes must not be left there.
constexpr Duration kVersionRisesWithin = Duration::Seconds(2);
constexpr Duration kVersionReadEvery = Duration::Milliseconds(50);

}  // namespace

Task<absl::StatusOr<uint32_t>> NewAnalyzerVersion(const control::Context& context) {
  if (!shard::Features{context.options.newest_version}.later_analyzers) co_return 1u;
  const Instant end = context.env.clock.Monotonic() + kVersionRisesWithin;
  for (;;) {  // ends with the time
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
    if (shard::FeaturesOf(meta).later_analyzers) break;
    if (context.host.holds_version() || context.env.clock.Monotonic() >= end) co_return 1u;
    co_await context.router.Sleep(kVersionReadEvery);
  }
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  for (const v1::ShardControlReply& reply : shards) {
    if (reply.live().role().mode() != v1::LIVE_NONE) co_return 1u;
  }
  co_return text::kAnalyzerVersion;
}

}  // namespace graphdb::cluster::schema
