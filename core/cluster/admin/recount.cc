#include "core/cluster/admin/recount.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/stats.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/control/version_gate.h"
#include "core/shard/cluster_version.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

using ScansOfShard = std::vector<const v1::ShardStats*>;

// Replicas are scanned at different log indexes, so only the differences can be compared.
std::pair<uint64_t, uint64_t> LossOf(const v1::ShardStats& scan) {
  const auto minus = [](int64_t a, int64_t b) {
    return static_cast<uint64_t>(a) - static_cast<uint64_t>(b);
  };
  const v1::Miscount& wrong = scan.miscount();
  return {minus(wrong.counted_nodes(), wrong.found_nodes()),
          minus(wrong.counted_relationships(), wrong.found_relationships())};
}

// A replica that waits for a copy cannot be scanned, and gets none while the counts are wrong. So a
// majority has to be enough.
absl::Status CheckLossIsShared(uint32_t number, const ScansOfShard& scans,
                               const v1::MetaStateView& meta) {
  const auto agrees = [&scans](const v1::ShardStats* one) {
    return SameContent(*one, *scans[0]) && LossOf(*one) == LossOf(*scans[0]);
  };
  if (!absl::c_all_of(scans, agrees)) {
    const auto describe = [](std::string* out, const v1::ShardStats* one) {
      absl::StrAppend(out, one->node(), one->has_miscount() ? " has" : " has no", " wrong counts");
    };
    return absl::FailedPreconditionError(absl::StrCat(
        "shard ", number, " is not recounted, because its replicas differ (",
        absl::StrJoin(scans, ", ", describe),
        "); run `graphdb-cli cluster scrub start`, and rebuild the node that is damaged"));
  }
  const auto index = static_cast<int>(number);
  const int voters = index < meta.replicas_size() ? meta.replicas(index).voters_size() : 0;
  const size_t needed = shard::MajorityOf(static_cast<size_t>(std::max(voters, 1)));
  if (scans.size() >= needed) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("shard ", number, " is not recounted, because only ", scans.size(), " of its ",
                   voters, " replicas could be scanned; start the others and try again"));
}

}  // namespace

absl::StatusOr<std::vector<v1::Miscount>> SharedMiscounts(const v1::Stats& scans,
                                                          const v1::MetaStateView& meta) {
  std::vector<v1::Miscount> miscounts;
  for (uint32_t number = 0; number < meta.num_shards(); ++number) {
    ScansOfShard replicas;
    for (const v1::ShardStats& one : scans.shards()) {
      if (one.shard() == number) replicas.push_back(&one);
    }
    if (absl::c_none_of(replicas, [](const auto* one) { return one->has_miscount(); })) continue;
    if (!GRAPHDB_MUTANT("rule-K1.recount-shared")) {
      GRAPHDB_RETURN_IF_ERROR(CheckLossIsShared(number, replicas, meta));
    }
    miscounts.push_back(replicas[0]->miscount());
  }
  return miscounts;
}

Task<absl::StatusOr<std::vector<v1::Miscount>>> Recount(control::JobRef job, bool apply) {
  const control::Context& context = job->context;
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const v1::MetaStateView meta,
      co_await control::AwaitClusterVersion(context, "a recount needs",
                                            shard::VersionWith(&shard::Features::integrity)));
  ScanScope scope;
  scope.all_replicas = scope.structure = scope.recount = true;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::Stats scans, co_await ScanReplicas(job, scope));
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<v1::Miscount> miscounts, SharedMiscounts(scans, meta));
  if (!apply) co_return miscounts;
  control::ShardControls controls;
  for (const v1::Miscount& one : miscounts) {
    controls.emplace_back(ShardId(static_cast<uint16_t>(one.shard())), v1::ShardControl());
    controls.back().second.set_recount(true);
    // The log keeps the numbers even if the answer is lost.
    context.env.log.Log(
        env::LogLevel::kWarning, "cluster",
        absl::StrCat("recounting shard ", one.shard(), ", which has ", one.found_nodes(), " of ",
                     one.counted_nodes(), " nodes and ", one.found_relationships(), " of ",
                     one.counted_relationships(), " relationships"));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::Control(context, std::move(controls)));
  if (control::AnyRefused(replies)) {
    co_return absl::UnavailableError("a shard has not switched its cluster version yet; try again");
  }
  co_return miscounts;
}

}  // namespace graphdb::cluster::admin
