#include "core/cluster/control/version_gate.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::control {
namespace {

// A new cluster switches to its newest version within a few seconds of its last member's arrival.
constexpr Duration kAwaitVersionFor = Duration::Seconds(6);
constexpr Duration kAwaitRiseFor = Duration::Seconds(2);
constexpr Duration kAwaitVersionEvery = Duration::Milliseconds(50);

}  // namespace

absl::Status VersionRefusal(const Context& context, absl::string_view subject, uint32_t needed) {
  return absl::FailedPreconditionError(
      absl::StrCat(subject, " cluster version ", needed, "; ",
                   shard::UpgradeAdvice(context.host.holds_version())));
}

Task<absl::StatusOr<v1::MetaStateView>> AwaitClusterVersion(const Context& context,
                                                            std::string subject, uint32_t needed) {
  const Instant end = context.env.clock.Monotonic() + kAwaitVersionFor;
  for (;;) {  // ends with the time
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
    if (meta.cluster_version() >= needed) co_return meta;
    if (context.host.holds_version() || context.env.clock.Monotonic() >= end)
      co_return VersionRefusal(context, subject, needed);
    co_await context.router.Sleep(kAwaitVersionEvery);
  }
}

Task<absl::StatusOr<v1::MetaStateView>> AwaitRisingVersion(const Context& context,
                                                           uint32_t wanted) {
  std::optional<uint32_t> seen;
  for (Instant end;;) {  // ends with the time or the versions
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
    const Instant now = context.env.clock.Monotonic();
    if (std::exchange(seen, meta.cluster_version()) != meta.cluster_version()) {
      end = now + kAwaitRiseFor;
    }
    if (meta.cluster_version() >= wanted || context.host.holds_version() || now >= end) {
      co_return meta;
    }
    co_await context.router.Sleep(kAwaitVersionEvery);
  }
}

}  // namespace graphdb::cluster::control
