// The calls between the driver and a side: those that a side must refuse, a change log with gaps,
// and answers that the driver cannot use.
#include <set>
#include <string>
#include <vector>

#include "core/base/utf8.h"
#include "core/cluster/live/stream_calls.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

constexpr uint64_t kBeyondTimestamps = (uint64_t{1} << 62) + 1;

Verdict DrawMalformedRole(Random& rng, v1::SetLiveRole* set) {
  *set->mutable_role() = RoleOf(v1::LIVE_FOLLOWER, kStreamId + 1);
  const uint64_t dice = rng.Below(9);
  if (dice == 0) set->mutable_role()->add_other_side(std::string(64u << 10, 'x'));
  if (dice == 1) set->mutable_role()->clear_migration_id();
  if (dice == 2) set->mutable_role()->set_mode(static_cast<v1::LiveMode>(v1::LiveMode_MAX + 1));
  if (dice == 3) set->mutable_role()->set_epoch(kBeyondTimestamps);
  if (dice == 4) set->set_base(kBeyondTimestamps);
  if (dice == 5) set->set_serves_from(1);
  if (dice == 6) set->mutable_backup_hold();
  if (dice == 7) set->mutable_last_switch()->set_timestamp(kBeyondTimestamps);
  if (dice == 8) set->set_attach(true);
  return Invalid(dice == 8 ? "as the follower" : "role is malformed");
}

Verdict DrawMalformedCall(Random& rng, uint32_t shards, v1::SideRequest* call) {
  switch (rng.Below(20)) {
    case 0:
      return Invalid("does not know");
    case 1:
      call->set_cluster_id(rng.Chance(1, 2) ? "" : "another");
      call->mutable_raise()->set_timestamp(5'000);
      return Refused("has cluster id");
    case 2:
      call->mutable_apply()->set_stream(kStreamId);
      call->set_every_shard(true);
      rng.Chance(1, 2) ? call->mutable_apply()->set_through(kBeyondTimestamps)
                       : call->mutable_apply()->set_versions("\xff");
      return Invalid("");
    case 3:
      call->mutable_digest();
      call->set_digest_shard(shards + 1);
      return Invalid("no such shard");
    case 4:
      call->mutable_read_retries()->mutable_position()->set_shard(shards);
      return Invalid("no such shard");
    case 5:
    case 6:
      rng.Chance(1, 2) ? call->mutable_raise()->set_timestamp(kBeyondTimestamps)
                       : call->mutable_raise()->set_id(~uint64_t{0});
      return Invalid("beyond the range");
    case 7:
      call->mutable_read_page()->set_after(storage::NodeKey(ElementId(1)) + "x");
      return Invalid("position of the backfill");
    case 8:
      call->mutable_adopt()->set_stream(kStreamId);
      call->mutable_adopt()->mutable_indexes()->add_indexes()->set_name("without a property");
      return Invalid("");
    case 9:
    case 10: {
      const uint64_t dice = rng.Below(3);
      call->mutable_follow_feed()->set_stream(dice == 0 ? 0 : kStreamId);
      call->mutable_follow_feed()->mutable_primary()->set_cursor_history(
          std::string(dice == 1 ? 31 : 32, dice == 2 ? 'x' : 'a'));
      return Invalid("feed is malformed");
    }
    default:
      return DrawMalformedRole(rng, call->mutable_assign()->mutable_set());
  }
}

enum class LogFlaw : uint8_t { kNone, kGap, kTrimmed, kShorter, kEmptyPage, kWrongShards };

// Record n of a shard has the timestamp 600 + 10 * shard + n. The flaw is in the last shard.
v1::ShardResponse PageOfLog(uint16_t shard, const v1::ReadChanges& range, LogFlaw flaw) {
  v1::ShardResponse response;
  if (flaw == LogFlaw::kTrimmed) response.set_status(v1::SHARD_TOO_OLD);
  if (flaw == LogFlaw::kTrimmed || flaw == LogFlaw::kEmptyPage) return response;
  for (uint64_t number = range.first(); number < range.end(); ++number) {
    v1::ChangeRecord& record = *response.mutable_changes()->add_records();
    record.set_number(flaw == LogFlaw::kGap && number > 0 ? number + 1 : number);
    record.set_commit_ts(600 + uint64_t{10} * shard + number);
    record.add_writes()->set_key(storage::NodeKey(ElementId(1)));
  }
  return response;
}

}  // namespace

void TryMalformedCall(Random& rng, Findings& findings) {
  findings.Begin("refusal", "a malformed call to a side");
  ScriptedSides sides(rng);
  sides.BeginStream(/*cluster_is_primary=*/true);
  ScriptedNode& side = sides.source;
  v1::SideRequest call;
  call.set_cluster_id(side.cluster_id());
  const Verdict expected = DrawMalformedCall(rng, side.options.num_shards, &call);
  v1::AdminRequest request;
  request.set_migration_link(call.SerializeAsString());
  const uint64_t issued = side.last_timestamp;
  findings.Ends(expected, side.Await(cluster::live::ServeLink(side.NewJob(request))).status());
  findings.Holds("nothing has changed", side.applied.empty() && side.last_timestamp == issued);
}

void TryPull(Random& rng, Findings& findings) {
  constexpr uint64_t kRecords = 3;
  findings.Begin("copy", "a pull");
  ScriptedSides sides(rng);
  sides.BeginStream(rng.Chance(1, 2));
  ScriptedNode& primary = sides.primary();
  primary.options.live.pull_bytes = rng.Chance(1, 2) ? 1 : 1'000;
  const auto flaw = static_cast<LogFlaw>(rng.Below(6));
  const auto shards = static_cast<int>(primary.shards.size());
  for (v1::ShardControlReply& shard : primary.shards) shard.set_next_change(kRecords);
  primary.on_read = [=](uint16_t shard, const v1::ShardRequest& request) {
    return PageOfLog(shard, request.changes(), shard + 1 == shards ? flaw : LogFlaw::kNone);
  };
  v1::SideRequest call;
  v1::LogPosition& from = *call.mutable_pull()->mutable_from();
  from.mutable_next()->Resize(shards, 0);
  from.mutable_bytes()->Resize(shards, 0);
  if (flaw == LogFlaw::kShorter) from.set_next(shards - 1, kRecords + 1);
  if (flaw == LogFlaw::kWrongShards) rng.Chance(1, 2) ? from.add_next(0) : from.add_bytes(0);
  std::multiset<uint64_t> pulled;
  const auto collect = [&pulled](const storage::VersionView& version) {
    pulled.insert(version.ts.value());
    return absl::OkStatus();
  };
  absl::Status status;
  for (uint64_t left = kRecords; left > 0 && status.ok(); --left) {
    const auto reply = primary.AwaitDespite(flaw == LogFlaw::kNone ? DrawFailure(rng, 8) : 0, [&] {
      return cluster::live::CallPrimary(sides.Ends(), call);
    });
    status = reply.ok() ? storage::ForEachVersion(reply->versions(), collect) : reply.status();
    if (reply.ok()) from = reply->read_to();
  }
  Verdict expected{absl::StatusCode::kOutOfRange, "no longer has changes"};
  if (flaw == LogFlaw::kNone) expected = {};
  if (flaw == LogFlaw::kEmptyPage) expected = TryLater("");
  if (flaw == LogFlaw::kWrongShards) expected = Invalid("number of shards");
  if (!findings.Ends(expected, status) || !status.ok()) return;
  findings.Holds("each record arrives once",
                 pulled.size() == kRecords * primary.shards.size() &&
                     pulled.size() == std::set(pulled.begin(), pulled.end()).size());
}

void TryLink(Random& rng, Findings& findings) {
  constexpr uint64_t kVersions = 6;
  findings.Begin("copy", "a call in parts");
  ScriptedSides sides(rng);
  sides.BeginStream(/*cluster_is_primary=*/true);
  v1::ApplyCopy copy;
  copy.set_through(kStreamThrough);
  for (uint64_t id = 1; id <= kVersions; ++id) {
    storage::PackVersion({storage::NodeKey(ElementId(id)), Timestamp(600), false, "value"},
                         copy.mutable_versions());
  }
  const size_t half = copy.versions().size() / 2;
  const std::vector<v1::ApplyCopy> parts = cluster::live::SplitCopy(copy, half).value();
  for (const v1::ApplyCopy& part : parts) {
    findings.Holds("a part is within its size", part.versions().size() <= half);
  }
  const uint64_t dice = rng.Below(4);
  int entries = 0;
  sides.source.accepts = [&](uint16_t, const v1::ShardControl&) {
    return ++entries != 1 || dice != 1;
  };
  v1::ClientResponse useless;
  if (dice == 2) useless.mutable_admin()->set_migration_link("\xff");
  if (dice == 3) {
    // The driver quotes the first kilobyte, which ends within a character.
    useless = cluster::ErrorResponse(absl::StatusCode::kUnavailable, v1::FORMING,
                                     std::string(1'023, 'a') + "\xc3\xa9");
  }
  if (dice > 1) sides.cluster.on_call = [&](auto&, auto&, const auto& reply) { reply(useless); };
  const absl::Status status =
      sides.cluster.Await(cluster::live::ApplyToFollower(sides.Ends(), copy, false, 1)).status();
  const Verdict verdicts[] = {
      {}, {absl::StatusCode::kAborted}, Invalid("does not answer"), TryLater("source reports")};
  findings.Ends(verdicts[dice], status);
  findings.Holds("the state can hold the error", !FirstInvalidUtf8(status.message()).has_value());
  findings.Equal("the parts that were applied", dice == 0 ? kVersions : 0,
                 sides.source.applied.size());
}

}  // namespace graphdb::sim::jobs
