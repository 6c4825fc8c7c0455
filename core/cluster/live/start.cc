#include "core/cluster/live/start.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/mutant.h"
#include "core/cluster/control/copy_state.h"
#include "core/cluster/control/range_read.h"
#include "core/cluster/live/audit.h"
#include "core/cluster/live/side_indexes.h"
#include "core/shard/index/version_reader.h"

namespace graphdb::cluster::live {
namespace {

absl::Status CheckSource(const std::string& source) {
  if (source.size() > kSourceBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the source has ", source.size(),
                                                   " bytes; migration.source_bytes_max is ",
                                                   kSourceBytesMax));
  }
  const size_t addresses = SplitAddresses(source).size();
  if (addresses == 0 || addresses > kSourceAddressesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the source has ", addresses, " addresses; expected 1 to ", kSourceAddressesMax));
  }
  if (std::all_of(source.begin(), source.end(), absl::ascii_isprint)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the source \"", absl::CHexEscape(source),
                                                 "\" is not a list of HOST:PORT addresses"));
}

SideResult Describe(Link& link, SourceName source, Side side, uint64_t hold_covering) {
  v1::SideRequest request;
  request.mutable_describe()->set_hold_covering(hold_covering);
  request.mutable_describe()->set_bolt_addresses(hold_covering == 0);
  return link.Call(std::move(source), side, std::move(request));
}

Task<absl::StatusOr<bool>> IsEmpty(const Context& context) {
  v1::ReadRequest read;
  read.set_read_ts(kMaxTimestamp.value());
  read.set_copied(true);
  storage::KeyRange nodes = shard::AllKeysOf(storage::Tag::kNode);
  while (nodes.begin < nodes.end) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ReadRangeResult page,
                                co_await control::ReadPage(context, read, &nodes));
    if (!page.entries().empty()) co_return false;
  }
  co_return true;
}

// The source's timestamp through which this cluster is a copy of it, or 0 if the cluster is empty.
// kFailedPrecondition if it holds any other graph.
Task<absl::StatusOr<uint64_t>> CopiedThrough(const Context& context, v1::SideState own,
                                             std::string source_cluster) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  const v1::CopyState& copy = meta.copy();
  if (own.importing() || copy.phase() != v1::COPY_IDLE || control::IsPartial(copy)) {
    co_return control::Refuse("an import into this cluster is unfinished; let it end, or run ",
                              "`graphdb-cli import --abort`");
  }
  if (!own.written() && copy.source() == source_cluster) co_return copy.through();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool empty, co_await IsEmpty(context));
  if (empty || GRAPHDB_MUTANT("rule-M1.start-keeps-other-graph")) co_return 0;
  if (own.written() || copy.source().empty()) {
    co_return control::Refuse(
        "this cluster has a graph of its own, which the migration would remove; ",
        "migrate into a new cluster");
  }
  co_return control::Refuse("this cluster is a copy of cluster ", copy.source(),
                            ", but the source is ", "cluster ", source_cluster,
                            "; check --source, or migrate into a new cluster");
}

Task<absl::StatusOr<v1::SideState>> DescribeSource(Link& link, std::string source) {
  absl::StatusOr<v1::SideReply> reply;
  const SourceName name{source, ""};
  for (size_t i = SplitAddresses(source).size(); i > 0 && !reply.ok(); --i) {
    reply = co_await Describe(link, name, Side::kSource, 0);
  }
  if (reply.ok()) co_return reply->state();
  if (absl::IsInvalidArgument(reply.status())) {
    co_return control::Refuse(
        "the source does not support live migration; upgrade it to this version");
  }
  co_return control::Refuse(reply.status().message());
}

absl::Status CheckRoles(const v1::LiveState& previous, const v1::SideState& own,
                        const v1::SideState& source) {
  if (own.cluster_id() == source.cluster_id()) {
    return control::Refuse(
        "the source is this cluster itself; send `migrate start` to the new cluster, ",
        "and give the old node's address as --source");
  }
  if (HasEnded(previous) && !previous.settled() &&
      previous.source_cluster() == source.cluster_id()) {
    return absl::UnavailableError("the last migration is still ending");
  }
  if (source.role().mode() != v1::LIVE_NONE) {
    return control::Refuse("the source is part of migration ", source.role().migration_id(),
                           "; end that one with `graphdb-cli migrate abort` on its cluster");
  }
  if (source.importing()) return control::Refuse("an import into the source is unfinished");
  if (own.role().mode() == v1::LIVE_NONE) return absl::OkStatus();
  if (own.role().migration_id() != previous.migration_id()) {
    if (!MayBeSource(previous)) return absl::UnavailableError("the last migration is still ending");
    return control::Refuse("this database is the source of migration ", own.role().migration_id(),
                           "; send `migrate` commands to that migration's new cluster");
  }
  if (previous.abandoned()) {
    return control::Refuse(
        "this cluster has writes that its last source lacks; migrate into a new cluster");
  }
  if (previous.phase() == v1::MIGRATION_ABORTED && !previous.cluster_released() && own.uniform()) {
    return absl::OkStatus();
  }
  return absl::UnavailableError("the last migration is still ending");
}

}  // namespace

Task<absl::StatusOr<v1::LiveState>> PlanMigration(const Context& context, Link& link,
                                                  v1::LiveState previous, std::string source) {
  GRAPHDB_CO_RETURN_IF_ERROR(CheckSource(source));
  const SourceName none;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply own,
                              co_await Describe(link, none, Side::kCluster, 0));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideState other, co_await DescribeSource(link, source));
  GRAPHDB_CO_RETURN_IF_ERROR(CheckRoles(previous, own.state(), other));
  // What an aborted migration left behind is a stale copy that no client has seen.
  const bool disposable = own.state().role().mode() == v1::LIVE_FOLLOWER;
  if (disposable && previous.source_cluster() != other.cluster_id()) {
    co_return control::Refuse("this cluster holds a copy of cluster ", previous.source_cluster(),
                              " from an aborted migration; migrate into a new cluster");
  }
  if (!disposable) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        (co_await CopiedThrough(context, own.state(), other.cluster_id())).status());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckKeepsOwnIndexes(context, other));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
  Random random = context.env.random.Stream("cluster.migration", now.value());
  const uint64_t high = random.Next();
  v1::LiveState state;
  state.set_migration_id(absl::StrFormat("%016x%016x", high, random.Next()));
  state.set_source(source);
  state.set_source_cluster(other.cluster_id());
  *state.mutable_source_bolt() = other.bolt_addresses();
  *state.mutable_cluster_bolt() = own.state().bolt_addresses();
  state.set_epoch(std::max({previous.epoch(), own.state().role().epoch(), other.role().epoch()}));
  state.set_throttle(previous.throttle());
  *state.mutable_audit() = previous.audit();
  state.set_audit_base_hash(previous.audit_base_hash());
  if (disposable) {
    BeginStream(v1::MIGRATION_BACKFILLING, 0, &state);
  } else {
    EnterPhase(v1::MIGRATION_STARTING, &state);
  }
  co_return state;
}

Task<absl::Status> ChooseFirstStream(const Context& context, StateStore& store, Link& link,
                                     v1::LiveState state) {
  v1::SideRequest request;
  *request.mutable_assign() = AssignmentOf(context, state, Side::kCluster);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply own,
                              co_await link.Call(SourceOf(state), Side::kCluster, request));
  absl::StatusOr<uint64_t> base =
      control::Refuse("an import or another migration began at the same time");
  if (!own.refused()) base = co_await CopiedThrough(context, own.state(), state.source_cluster());
  if (!base.ok() && !absl::IsFailedPrecondition(base.status())) co_return base.status();
  std::string hold;
  if (base.ok() && *base != 0) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply source,
                                co_await Describe(link, SourceOf(state), Side::kSource, *base));
    hold = source.covering_hold();
  }
  const StateStore::Edit choose = [&](v1::LiveState* next) {
    if (next->epoch() != state.epoch()) return false;
    AuditEvent event{context.env.clock.WallUnixMilliseconds(), "", "backfill",
                     "into an empty graph"};
    if (base.ok()) {
      BeginStream(v1::MIGRATION_BACKFILLING, hold.empty() ? 0 : *base, next);
      next->mutable_stream()->set_base_hold(hold);
      if (*base != 0) event.detail = "anew, because the source has no hold for this cluster's copy";
      if (!hold.empty()) event.detail = absl::StrCat("continues the copy at timestamp ", *base);
    } else {
      EnterPhase(v1::MIGRATION_ABORTED, next);
      next->set_cluster_released(true);
      next->set_problem(std::string(base.status().message()));
      event.event = "abort";
      event.detail = next->problem();
    }
    AppendAudit(std::move(event), next);
    return true;
  };
  co_return (co_await store.Update(choose, /*forget_copy=*/base.ok())).status();
}

}  // namespace graphdb::cluster::live
