#include "core/cluster/live/side.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/switch_hold.h"
#include "core/cluster/control/version_gate.h"
#include "core/cluster/live/bolt_addresses.h"
#include "core/cluster/live/checked_page.h"
#include "core/cluster/live/side_changes.h"
#include "core/cluster/live/side_feed.h"
#include "core/cluster/live/side_indexes.h"
#include "core/shard/import_target.h"
#include "core/shard/live_digest.h"
#include "core/shard/live_side.h"
#include "core/storage/packed_versions.h"
#include "core/storage/slots.h"

namespace graphdb::cluster::live {
namespace {

using control::Context;
using control::ControlReplies;
using control::JobRef;

constexpr Threshold kEntryBytesMax{"live-entry-bytes", 1u << 20};
// Leaves the oracle room above any copied timestamp.
constexpr uint64_t kTimestampMax = uint64_t{1} << 62;

void AddHold(const v1::ShardControlReply& shard, v1::SideState* state) {
  const auto hold = std::find_if(shard.holds().begin(), shard.holds().end(),
                                 [](const auto& one) { return one.kind() == v1::HOLD_MIGRATION; });
  const bool found = hold != shard.holds().end();
  state->mutable_hold()->add_next(found ? hold->first_change() : 0);
  state->mutable_hold()->add_bytes(found ? hold->bytes_at_start() : 0);
  if (!found) state->set_hold_lost("the hold that kept them was released or has expired");
  if (found && hold->over_budget()) state->set_hold_lost("they exceeded holds.budget");
}

SideResult Describe(const Context& context, v1::DescribeSide request) {
  uint64_t covering = request.hold_covering();
  if (covering != 0) {
    // A copy from before a recovery may hold writes that this side has lost (rule C4).
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
    if (covering < meta.history().forked_at()) covering = 0;
  }
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  v1::SideReply reply = Summarize(context, replies);
  for (const control::HoldView& hold : control::MergeHolds(replies)) {
    const v1::HoldInfo& info = hold.info;
    if (info.keeps_changes() && info.lost().empty() && info.timestamp() != 0 &&
        info.timestamp() <= covering) {
      reply.set_covering_hold(info.id());
    }
  }
  if (request.bolt_addresses()) co_await AddBoltAddresses(context, reply.mutable_state());
  co_return reply;
}

absl::Status CheckAssignment(const v1::SetLiveRole& set) {
  constexpr size_t kAssignmentBytesMax = 64u << 10;
  const v1::LiveRole& role = set.role();
  if (set.ByteSizeLong() > kAssignmentBytesMax || role.migration_id().empty() ||
      !v1::LiveMode_IsValid(role.mode()) || role.epoch() > kTimestampMax ||
      set.base() > kTimestampMax || set.serves_from() != 0 || set.has_backup_hold() ||
      set.last_switch().timestamp() > kTimestampMax) {
    return absl::InvalidArgumentError("the role is malformed");
  }
  return absl::OkStatus();
}

// As RaiseAllocators, but without a log entry if an earlier call has had the same effect. No node
// hands out an id at or below the floor.
Task<absl::StatusOr<Timestamp>> EnsureRaised(const Context& context, uint64_t timestamp_bound,
                                             uint64_t id_bound) {
  if (context.host.Meta().id_floor() >= id_bound) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
    if (now.value() > timestamp_bound) co_return now;
  }
  co_return co_await RaiseAllocators(context, timestamp_bound, id_bound);
}

// Completes the entry that lets a side serve after a switch. Clients are waiting, so the two calls
// to the meta group overlap.
Task<absl::Status> PrepareToServe(const Context& context, const v1::AssignRole& assign,
                                  v1::SetLiveRole* set) {
  using Meta = absl::StatusOr<v1::MetaStateView>;
  const bool carries_backup = context.router.features().backup_switch;
  Completion<Meta> read;
  if (carries_backup) {
    Spawn(context.MetaState(), [read](Meta meta) mutable { read.Resolve(std::move(meta)); });
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Timestamp above,
      co_await EnsureRaised(context, assign.timestamp_bound(), assign.id_bound()));
  set->set_serves_from(above.value());
  GRAPHDB_CHECK_SIM(set->serves_from() > assign.timestamp_bound())
      << "the new primary would commit below the fence at " << assign.timestamp_bound();
  if (!carries_backup) co_return absl::OkStatus();
  const Meta meta = co_await read;
  GRAPHDB_CO_RETURN_IF_ERROR(meta.status());
  control::AddSwitchHold(context, *meta, Timestamp(assign.timestamp_bound()), set);
  // An arbiter of release cfc64e6 or earlier does not tell the time.
  if (set->last_switch().unix_ms() == 0) {
    set->mutable_last_switch()->set_unix_ms(context.env.clock.WallUnixMilliseconds());
  }
  co_return absl::OkStatus();
}

SideResult Assign(JobRef job, v1::AssignRole assign) {
  const Context& context = job->context;
  GRAPHDB_CO_RETURN_IF_ERROR(CheckAssignment(assign.set()));
  v1::ShardControl control;
  v1::SetLiveRole& set = *control.mutable_live_role();
  set = assign.set();
  set.mutable_hold()->set_budget_bytes(context.options.holds.budget_bytes /
                                       context.options.num_shards);
  set.mutable_hold()->set_created_unix_ms(context.env.clock.WallUnixMilliseconds());
  const v1::LiveMode mode = set.role().mode();
  if (shard::ServesClients(mode) && assign.timestamp_bound() != 0) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PrepareToServe(context, assign, &set));
  }
  // An arbiter of release cfc64e6 or earlier tells the fence timestamp only as the base.
  if (mode == v1::LIVE_FOLLOWER && !set.has_last_switch() && !set.attach() && set.base() != 0) {
    set.mutable_last_switch()->set_timestamp(set.base());
  }
  // A transaction that was prepared on all its shards before they stopped serving may still commit.
  const std::function<bool(const v1::ShardControlReply&)> settled = [mode](const auto& shard) {
    return shard::ServesClients(mode) || control::NothingPrepared(shard) ||
           GRAPHDB_MUTANT("rule-M3.fence-drains");
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                              co_await control::ControlUntil(job, control, settled));
  v1::SideReply reply = Summarize(context, replies);
  if (reply.refused()) co_return reply;
  if (mode == v1::LIVE_NONE && !GRAPHDB_MUTANT("rule-X7.abort-retires-keys")) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await RetireVoidKeySets(context, replies));
  }
  if (mode == v1::LIVE_FENCED && !set.role().abandoned()) {
    co_return co_await ReadLastChanges(context, replies, assign.from());
  }
  if (mode == v1::LIVE_PRIMARY && set.base() == 0) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
    reply.set_timestamp(now.value());
  }
  if (mode == v1::LIVE_FOLLOWER && set.base() == 0) {
    // The floors may stem from an earlier source, whose timestamps this oracle has not passed.
    uint64_t highest = 0;
    for (const auto& shard : replies) highest = std::max(highest, shard.live().highest());
    if (highest != 0) {
      GRAPHDB_CO_RETURN_IF_ERROR((co_await RaiseAllocators(context, highest, 0)).status());
    }
  }
  co_return reply;
}

// Each part has the settings of `whole`, and together they have its content in its order.
void CheckParts(const v1::ApplyCopy& whole, const std::vector<v1::ApplyCopy>& parts) {
  std::string versions;
  int retries = 0;
  for (const v1::ApplyCopy& part : parts) {
    GRAPHDB_CHECK(part.stream() == whole.stream() && part.through() == whole.through());
    versions += part.versions();
    retries += part.retries_size();
  }
  GRAPHDB_CHECK(versions == whole.versions()) << "the parts have other versions than the copy";
  GRAPHDB_CHECK_EQ(retries, whole.retries_size());
}

// A retry asks every shard, so one shard is enough for a result. A late attempt may write to any
// shard, so each needs the fences and marks.
absl::StatusOr<std::vector<v1::ApplyCopy>> ByShard(const Context& context, v1::ApplyCopy copy) {
  const std::string versions = std::move(*copy.mutable_versions());
  const auto retries = std::move(*copy.mutable_retries());
  copy.clear_versions();
  copy.clear_retries();
  std::vector<v1::ApplyCopy> copies(context.options.num_shards, copy);
  const shard::ShardMap& map = context.router.map();
  if (map.empty()) return absl::UnavailableError("this node does not know the shard map yet");
  GRAPHDB_RETURN_IF_ERROR(
      storage::ForEachVersion(versions, [&](const storage::VersionView& version) {
        ShardId shard(0);
        if (!GRAPHDB_MUTANT("rule-M1.copy-by-shard-map")) {
          shard = map.ShardOf(storage::SlotOfKey(version.key));
        }
        storage::PackVersion(version, copies[shard.value()].mutable_versions());
        return absl::OkStatus();
      }));
  for (const v1::RetryRecord& retry : retries) {
    if (retry.kind() == v1::RetryRecord::COMMITTED) {
      *copies[storage::MixId(retry.session()) % copies.size()].add_retries() = retry;
      continue;
    }
    for (v1::ApplyCopy& one : copies) *one.add_retries() = retry;
  }
  return copies;
}

SideResult Apply(const Context& context, v1::ApplyCopy copy, bool every_shard) {
  if (copy.through() > kTimestampMax) co_return absl::InvalidArgumentError("through is too large");
  // These are the writes of the primary's clients. Builds here must not make the stream lag.
  if (copy.through() != 0 && !copy.versions().empty()) context.background.NoteRequests(1);
  // A shard finds the value that a tombstone replaces among what it has applied before (rule B8).
  // A backfill, which has no `through`, brings no tombstones.
  const bool in_order = copy.through() != 0 && !GRAPHDB_MUTANT("rule-B8.parts-in-order");
  size_t unsent_bytes = copy.versions().size();
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<v1::ApplyCopy> copies, ByShard(context, std::move(copy)));
  std::vector<control::ShardControls> waves;  // one after the other
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) {
    if (!every_shard && copies[shard].versions().empty() && copies[shard].retries().empty()) {
      continue;
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<v1::ApplyCopy> parts,
                                SplitCopy(std::move(copies[shard]), kEntryBytesMax()));
    for (size_t i = 0; i < parts.size(); ++i) {
      const size_t wave = in_order ? i : 0;
      if (wave == waves.size()) waves.emplace_back();
      waves[wave].emplace_back(ShardId(shard), v1::ShardControl());
      *waves[wave].back().second.mutable_apply_copy() = std::move(parts[i]);
    }
  }
  bool refused = false;
  std::map<ShardId, v1::ShardControlReply> newest;
  for (control::ShardControls& wave : waves) {
    std::vector<ShardId> shards;
    for (const auto& one : wave) {
      shards.push_back(one.first);
      unsent_bytes -= one.second.apply_copy().versions().size();
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(ControlReplies replies,
                                co_await control::Control(context, std::move(wave)));
    refused = control::AnyRefused(replies);
    for (size_t i = 0; i < replies.size(); ++i) {
      v1::ShardControlReply& known = newest[shards[i]];
      if (replies[i].applied_index() > known.applied_index()) known.Swap(&replies[i]);
    }
    if (refused) break;
  }
  GRAPHDB_CHECK_SIM(refused || unsent_bytes == 0) << "versions were not sent to their shard";
  GRAPHDB_CHECK_SIM(refused || !every_shard || newest.size() == context.options.num_shards)
      << "a shard was not told the progress";
  ControlReplies last;
  for (auto& one : newest) last.push_back(std::move(one.second));
  v1::SideReply reply = Summarize(context, last);
  reply.set_refused(refused);
  co_return reply;
}

// Each entry is small, so that clients' entries get their turn in between. The whole call is one
// step of the budget. That admits steps in turn whatever their lengths, so a single entry would get
// a small part of the time beside a scrub, and would spend most of it waiting for the log. A shard
// whose digest awaits a scan reads all keys of the call on a worker, before a single entry.
// `shard` is as in SideRequest.digest_shard.
SideResult ExtendDigest(const Context& context, v1::DigestStep step, uint32_t shard) {
  constexpr int kEntriesMax = 32;
  constexpr Duration kCallMax = Duration::Milliseconds(200);
  const Instant end = context.router.Now() + kCallMax;
  const uint32_t shards = context.options.num_shards;
  if (shard > shards) co_return absl::InvalidArgumentError("no such shard");
  const uint32_t entry_keys = context.background.StepItems(
      std::clamp(step.entries_max(), 1u, context.options.live.digest_keys));
  v1::ShardControl control;
  *control.mutable_digest_step() = step;
  control.mutable_digest_step()->set_entries_max(entry_keys);
  if (context.router.features().digest_scans) {
    control.mutable_digest_step()->set_scan_keys_max(
        std::min(step.entries_max(), context.options.live.digest_keys * kEntriesMax));
  }
  control::ShardControls controls;
  for (uint16_t number = 0; number < static_cast<uint16_t>(shards); ++number) {
    if (shard == 0 || shard == number + 1u) controls.emplace_back(ShardId(number), control);
  }
  v1::SideReply reply;
  uint64_t keys = 0;
  for (int entry = 0; entry < kEntriesMax && keys < std::max(step.entries_max(), 1u); ++entry) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                                co_await control::Control(context, controls));
    reply = Summarize(context, replies);
    reply.set_digest_is_paced(shard::Features{context.options.newest_version}.background_budget);
    const bool complete = std::all_of(replies.begin(), replies.end(), [](const auto& one) {
      return one.live().digest().complete();
    });
    reply.set_digest_shard(complete && shard != 0 ? (shard + 1) % (shards + 1) : shard);
    const auto scans = [](const auto& one) { return one.live().digest().awaits_scan(); };
    if (reply.refused() || complete || std::ranges::any_of(replies, scans)) break;
    if (context.background.limited() && context.router.Now() >= end) break;
    keys += uint64_t{entry_keys} * replies.size();
  }
  co_return reply;
}

SideResult Raise(const Context& context, v1::RaiseAllocators raise) {
  GRAPHDB_CO_RETURN_IF_ERROR(
      (co_await RaiseAllocators(context, raise.timestamp(), raise.id())).status());
  co_return v1::SideReply();
}

}  // namespace

v1::SideReply Summarize(const Context& context, const ControlReplies& replies) {
  v1::SideReply reply;
  reply.set_refused(control::AnyRefused(replies));
  v1::SideState& state = *reply.mutable_state();
  state.set_cluster_id(absl::BytesToHexString(context.identity.cluster_id));
  state.set_uniform(true);
  state.mutable_digest()->set_complete(replies.size() == context.options.num_shards);
  for (const v1::ShardControlReply& shard : replies) {
    const v1::LiveRole& role = shard.live().role();
    const v1::LiveRole& first = replies.front().live().role();
    if (role.epoch() > state.role().epoch()) *state.mutable_role() = role;
    if (role.epoch() != first.epoch() || role.migration_id() != first.migration_id()) {
      state.set_uniform(false);
    }
    if (shard.written()) state.set_written(true);
    if (shard.write_fence().enabled()) state.set_read_only(true);
    if (shard::BlocksWrites(shard.import())) state.set_importing(true);
    shard::AddDigest(shard.live().digest(), state.mutable_digest());
    if (!shard.digest_damage().empty()) state.set_digest_damage(shard.digest_damage());
    AddHold(shard, &state);
  }
  DescribeIndexes(context, replies, &state);
  DescribeFeedHolds(replies, &state);
  return reply;
}

Task<absl::StatusOr<Timestamp>> RaiseAllocators(const Context& context, uint64_t timestamp_bound,
                                                uint64_t id_bound) {
  if (timestamp_bound > kTimestampMax || id_bound > storage::kCounterMax + 1) {
    co_return absl::InvalidArgumentError("a bound is beyond the range of timestamps or ids");
  }
  if (!shard::FeaturesOf(context.host.Meta()).migration) {
    co_return absl::UnavailableError(
        control::VersionRefusal(context, "a live migration needs",
                                shard::VersionWith(&shard::Features::migration))
            .message());
  }
  v1::MetaRequest request;
  v1::RaiseAllocators* const raise = request.mutable_raise_allocators();
  if (!GRAPHDB_MUTANT("rule-M1.switch-raises-oracle")) raise->set_timestamp(timestamp_bound);
  if (!GRAPHDB_MUTANT("rule-M1.switch-raises-ids")) raise->set_id(id_bound);
  GRAPHDB_CO_RETURN_IF_ERROR((co_await context.router.AskMeta(std::move(request))).status());
  co_return co_await context.router.GetTimestamp();
}

absl::StatusOr<std::vector<v1::ApplyCopy>> SplitCopy(v1::ApplyCopy copy, size_t bytes_max,
                                                     size_t items_max) {
  constexpr size_t kTinyPartBytes = 256;
  if (GRAPHDB_BUGGIFY("live.tiny_parts")) bytes_max = kTinyPartBytes;
  std::vector<v1::ApplyCopy> parts;
  // Each item takes at least a byte.
  if (copy.ByteSizeLong() <= std::min(bytes_max, items_max)) {
    parts.push_back(std::move(copy));
    return parts;
  }
  const v1::ApplyCopy whole = CostlyChecksEnabled() ? copy : v1::ApplyCopy();
  const std::string versions = std::move(*copy.mutable_versions());
  const auto retries = std::move(*copy.mutable_retries());
  copy.clear_versions();
  copy.clear_retries();
  size_t bytes = 0;
  size_t items = 0;
  const auto part_for = [&](size_t size) {
    if (parts.empty() || bytes + size > bytes_max || items == items_max) {
      parts.push_back(copy);
      bytes = items = 0;
    }
    ++items;
    bytes += size;
    return &parts.back();
  };
  GRAPHDB_RETURN_IF_ERROR(
      storage::ForEachVersion(versions, [&](const storage::VersionView& version) {
        constexpr size_t kFramingBytes = 16;
        const size_t size = version.key.size() + version.value.size() + kFramingBytes;
        storage::PackVersion(version, part_for(size)->mutable_versions());
        return absl::OkStatus();
      }));
  for (const v1::RetryRecord& retry : retries)
    *part_for(retry.ByteSizeLong())->add_retries() = retry;
  if (parts.empty()) parts.push_back(std::move(copy));
  if (CostlyChecksEnabled()) CheckParts(whole, parts);
  return parts;
}

SideResult ServeSide(JobRef job, v1::SideRequest request) {
  const Context& context = job->context;
  const std::string cluster = absl::BytesToHexString(context.identity.cluster_id);
  const bool asks = request.has_describe() && request.cluster_id().empty();
  if (!asks && request.cluster_id() != cluster) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("the database at this address has cluster id ", cluster, ", not ",
                     absl::CHexEscape(request.cluster_id().substr(0, 64))));
  }
  switch (request.call_case()) {
    case v1::SideRequest::kDescribe:
      co_return co_await Describe(context, request.describe());
    case v1::SideRequest::kAssign:
      co_return co_await Assign(job, request.assign());
    case v1::SideRequest::kPull:
      co_return co_await PullChanges(context, request.pull());
    case v1::SideRequest::kReadPage:
      co_return co_await context.background.Step(ReadCheckedPage(context, request.read_page()));
    case v1::SideRequest::kReadRetries:
      co_return co_await ReadRetries(context, request.read_retries());
    case v1::SideRequest::kApply:
      co_return co_await Apply(context, std::move(*request.mutable_apply()), request.every_shard());
    case v1::SideRequest::kReadIndexes:
      co_return co_await ReadIndexes(context, request.read_indexes());
    case v1::SideRequest::kAdopt:
      co_return co_await AdoptIndexes(context, request.adopt());
    case v1::SideRequest::kReadFeed:
      co_return co_await ReadFeed(context);
    case v1::SideRequest::kFollowFeed:
      co_return co_await FollowFeed(context, request.follow_feed());
    case v1::SideRequest::kDigest:
      co_return co_await context.background.Step(
          ExtendDigest(context, request.digest(), request.digest_shard()));
    case v1::SideRequest::kRaise:
      co_return co_await Raise(context, request.raise());
    case v1::SideRequest::CALL_NOT_SET:
      break;
  }
  co_return absl::InvalidArgumentError("this server does not know the migration call");
}

control::JobResult ServeLink(JobRef job) {
  v1::SideRequest request;
  if (!request.ParseFromString(job->request.migration_link())) {
    co_return absl::InvalidArgumentError("migration_link is malformed");
  }
  // Only a cluster's own driver may begin a migration that removes the cluster's graph.
  const v1::SetLiveRole& set = request.assign().set();
  if (set.attach() && set.role().mode() == v1::LIVE_FOLLOWER) {
    co_return absl::InvalidArgumentError("a source cannot begin a migration as the follower");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply reply,
                              co_await ServeSide(job, std::move(request)));
  v1::ClientResponse response;
  response.mutable_admin()->set_migration_link(reply.SerializeAsString());
  co_return response;
}

}  // namespace graphdb::cluster::live
