#include "sim/procedures/live/inspections.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/model/batches.h"
#include "sim/procedures/live/event_rules.h"
#include "sim/procedures/live/operator_tasks.h"
#include "sim/procedures/migration/bad_requests.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

constexpr Duration kPause = Duration::Milliseconds(100);
constexpr uint32_t kScheduleMs = 150;
// With a shorter wait, the follower may be too slow for every shifted read.
constexpr uint32_t kSufficientReadWaitMs = 250;
constexpr size_t kBadRequestsAtOnce = 8;

// Repeats `attempt` until it returns true, or the migration is no longer in the same stream.
bool Eventually(LiveParts& parts, absl::string_view what, absl::FunctionRef<bool()> attempt) {
  const v1::LiveState& state = parts.watch.state();
  const uint64_t epoch = state.epoch();
  const Duration end = parts.deployment.now() + Deployment::kLimit;
  while (!attempt() && parts.deployment.For(kPause)) {
    if (state.epoch() != epoch || state.paused() || state.phase() == v1::MIGRATION_STOPPED) break;
    if (parts.deployment.now() > end) {
      return parts.deployment.FailToProgress(absl::StrCat("timed out waiting for ", what), what);
    }
  }
  return !parts.deployment.ended();
}

std::vector<v1::HoldInfo> MigrationHolds(LiveParts& parts, Side side) {
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const v1::AdminResponse list =
      parts.terminals.Require(side, request).value_or(v1::AdminResponse());
  std::vector<v1::HoldInfo> holds;
  for (const v1::HoldInfo& hold : list.holds().holds()) {
    if (hold.kind() == v1::HOLD_MIGRATION) holds.push_back(hold);
  }
  return holds;
}

BadRequest Refusal(absl::string_view words) {
  return BadRequest{{}, absl::StatusCode::kFailedPrecondition, std::string(words)};
}

// Sends a request that must be refused if the migration stays in the epoch and phase of `before`.
bool ExpectRefusal(LiveParts& parts, const v1::LiveState& before, Side side,
                   const BadRequest& bad) {
  const std::optional<v1::ClientResponse> answer = parts.terminals.Admin(side, bad.request);
  const v1::LiveState& after = parts.watch.state();
  if (!answer || after.epoch() != before.epoch() || after.phase() != before.phase()) {
    return !parts.deployment.ended();
  }
  return parts.deployment.Check(Side::kCluster, CheckRefused(bad, answer->error()));
}

// A copy that is incomplete or out of date is not described as if it were the graph.
bool MisuseCopy(LiveParts& parts) {
  const v1::LiveState state = parts.watch.state();
  const bool copies = state.phase() == v1::MIGRATION_BACKFILLING && state.stream().base() == 0;
  const bool aborted = state.phase() == v1::MIGRATION_ABORTED && !state.abandoned();
  if (!(copies || aborted) || !parts.watch.cluster_attached() || parts.watch.RolesAreChanging()) {
    return true;
  }
  BadRequest stats = Refusal(copies ? "still copying" : "out of date");
  stats.request.mutable_stats()->set_digest(true);
  return ExpectRefusal(parts, state, OtherSide(parts.watch.primary()), stats);
}

// Requests that are valid, but not for this side or at this time.
bool MisuseSides(LiveParts& parts) {
  const v1::LiveState state = parts.watch.state();
  if (state.phase() != v1::MIGRATION_STREAMING || parts.watch.RolesAreChanging()) return true;
  BadRequest stale = Refusal("older than the follower's copy");
  stale.request.mutable_migrate()->mutable_verified()->set_timestamp(
      std::max(state.stream().base(), state.stream().progress().copy_at()) - 1);
  BadRequest elsewhere = Refusal("is running");
  elsewhere.request.mutable_migrate()->set_start("nowhere:1");
  BadRequest other_id = Refusal("nothing was changed");
  other_id.request.mutable_read_only()->set_arbiter_lost("another");
  // A late copy of these would have an effect in another state.
  if (parts.plan.late_percent != 0) return ExpectRefusal(parts, state, Side::kSource, other_id);
  return ExpectRefusal(parts, state, Side::kCluster, stale) &&
         ExpectRefusal(parts, state, Side::kCluster, elsewhere) &&
         ExpectRefusal(parts, state, Side::kSource, other_id);
}

// A comparison at the very timestamp at which the copy begins is accepted, once there is a copy.
bool RecordEarliestComparison(LiveParts& parts) {
  const v1::LiveState state = parts.watch.state();
  if (!IsRunning(state) || IsKnownToDiffer(state)) return true;
  v1::AdminRequest request;
  request.mutable_migrate()->mutable_verified()->set_timestamp(
      std::max(state.stream().base(), state.stream().progress().copy_at()));
  const std::optional<v1::ClientResponse> answer = parts.terminals.Admin(Side::kCluster, request);
  if (!answer || parts.watch.state().epoch() != state.epoch() ||
      !state.stream().progress().copy_done()) {
    return !parts.deployment.ended();
  }
  return (answer->error().code() == 0 && parts.watch.state().has_verification()) ||
         parts.deployment.Fail("command", "a comparison of the complete copy was not recorded: " +
                                              answer->error().message());
}

// `migrate start` with another spelling of the source's addresses.
bool MoveSource(LiveParts& parts) {
  if (!IsRunning(parts.watch.state()) || parts.plan.late_percent != 0) return true;
  const std::string first = Host::Node(Side::kSource, 0).address();
  std::vector<std::string> addresses;
  for (const Host host : parts.network.NodesOf(Side::kSource)) addresses.push_back(host.address());
  addresses.push_back(first);
  v1::AdminRequest request;
  request.mutable_migrate()->set_start(absl::StrJoin(addresses, ", "));
  const std::optional<v1::ClientResponse> answer = parts.terminals.Admin(Side::kCluster, request);
  if (!answer || answer->error().code() != 0) return !parts.deployment.ended();
  return absl::c_any_of(parts.watch.states(),
                        [&](const v1::LiveState& state) {
                          return state.source() == request.migrate().start();
                        }) ||
         parts.deployment.Fail("command",
                               "`start` succeeded, but the source's address is unchanged");
}

// These would do harm if a fault delayed them until the migration has ended.
bool MisuseArbiter(LiveParts& parts) {
  const v1::LiveState state = parts.watch.state();
  BadRequest leave = Refusal("the arbiter is not lost");
  leave.request.mutable_read_only()->set_arbiter_lost(state.migration_id());
  BadRequest start = Refusal("is the source of migration");
  start.request.mutable_migrate()->set_start(Host::Node(Side::kCluster, 0).address());
  return ExpectRefusal(parts, state, Side::kCluster, leave) &&
         ExpectRefusal(parts, state, Side::kSource, start);
}

// A cutover must not make a read-only database the primary.
bool InspectReadOnlyFollower(LiveParts& parts, Random& random) {
  v1::AdminRequest request;
  request.mutable_read_only()->set_enable(true);
  if (!parts.terminals.Require(Side::kCluster, request)) return false;
  // Only after a round does the driver know, and refuse to begin.
  if (random.Chance(1, 4) &&
      !parts.deployment.For(Duration::Milliseconds(parts.plan.checkpoint_ms))) {
    return false;
  }
  if (!parts.terminals.Command(Action::kCutover)) return false;
  if (parts.watch.primary() == Side::kCluster) {
    return parts.deployment.Fail("command", "`cutover` made a read-only cluster the primary");
  }
  request.mutable_read_only()->set_enable(false);
  return parts.terminals.Require(Side::kCluster, request).has_value();
}

v1::ClientRequest DrawReadOfCanary(Random& random) {
  constexpr const char* kResults[] = {"n", "[1.5, labels(n)]", "{labels: labels(n)}"};
  const uint64_t canary = IdOf(FixedNode::kCanary);
  if (random.Chance(1, 2)) {
    return CypherCommand(absl::StrCat("MATCH (n) WHERE id(n) = ", canary, " RETURN 1, ",
                                      kResults[random.Below(std::size(kResults))]));
  }
  v1::ClientRequest read;
  AddGetNode(read.mutable_batch(), IdOf(FixedNode::kAnchor));
  AddGetNode(read.mutable_batch(), canary);
  return read;
}

// Shifted reads find a damaged node. The cluster then passes its reads to the source.
bool InspectMismatch(LiveParts& parts, Random& random) {
  const v1::LiveState& state = parts.watch.state();
  const v1::ClientRequest read = DrawReadOfCanary(random);
  const auto ask = [&](Side side) {
    v1::ClientResponse answer = parts.terminals.Ask(side, read).value_or(v1::ClientResponse());
    return answer.rows().SerializeAsString() + answer.batch().SerializeAsString();
  };
  // Earlier damage may concern a node that this read does not see.
  if (!parts.watch.Differences(kMaxTimestamp).empty()) DamageFollower(parts, 0);
  const auto found = [&] {
    if (parts.watch.Differences(kMaxTimestamp).empty()) DamageFollower(parts, 0);
    ask(Side::kCluster);
    return state.read_mismatches() != 0;
  };
  const auto avoided = [&] { return ask(Side::kCluster) == ask(Side::kSource); };
  return Eventually(parts, "a shifted read to find a damaged node", found) &&
         Eventually(parts, "reads to avoid the damaged cluster", avoided) &&
         parts.terminals.GiveFutileCommands();
}

// Cursors that this database cannot have given out.
bool MisuseFeed(LiveParts& parts) {
  constexpr size_t kHistoryDigits = 32;
  const auto expect = [&](absl::string_view words, std::string from) {
    BadRequest bad = Refusal(words);
    bad.request.mutable_changes()->set_from(std::move(from));
    bad.request.mutable_changes()->set_until_now(true);
    return ExpectRefusal(parts, v1::LiveState(parts.watch.state()), parts.watch.primary(), bad);
  };
  const uint64_t newest = parts.history.newest_commit().value();
  return expect("belongs to history",
                absl::StrCat(std::string(kHistoryDigits, 'a'), ":", newest)) &&
         expect("in the future", absl::StrCat(uint64_t{1} << 61));
}

bool InspectAudit(LiveParts& parts) {
  v1::AdminRequest request;
  request.mutable_migrate()->set_audit(true);
  const std::optional<v1::AdminResponse> answer = parts.terminals.Require(Side::kCluster, request);
  if (!answer) return false;
  const auto same = [](const auto& a, const auto& b) {
    return a.SerializeAsString() == b.SerializeAsString();
  };
  const auto log = [](const auto& one) {
    return absl::StrCat(one.audit_size(), " entries after the hash '", one.audit_base_hash(), "'");
  };
  const v1::LiveState& state = parts.watch.state();
  return (absl::c_equal(answer->migrate().audit(), state.audit(), same) &&
          answer->migrate().audit_base_hash() == state.audit_base_hash()) ||
         parts.deployment.Fail(
             Violation{"audit", "`migrate audit` does not return the stored log",
                       WithValues(log(state), log(answer->migrate()), {.groups = {kMetaGroup}})});
}

}  // namespace

bool MisuseCommands(LiveParts& parts) {
  parts.deployment.SayStep("sends invalid requests");
  if (!MisuseCopy(parts)) return false;
  const std::vector<BadRequest> all = MalformedRequests();
  Random random(StreamSeed(parts.deployment.seed(), "live.misuse", parts.history.size()));
  for (size_t i = 0; i < kBadRequestsAtOnce; ++i) {
    const v1::LiveState state = parts.watch.state();
    if (!ExpectRefusal(parts, state, Side::kCluster, all[random.Below(all.size())])) return false;
  }
  return parts.terminals.GiveFutileCommands() && MisuseSides(parts) &&
         RecordEarliestComparison(parts) && (random.Chance(1, 2) || MoveSource(parts));
}

bool InspectShiftedReads(LiveParts& parts) {
  const v1::LiveState& state = parts.watch.state();
  const auto accepted = [&](Action action, uint32_t number) {
    const std::optional<v1::ClientResponse> answer = parts.terminals.Command(action, number);
    return answer && answer->error().code() == 0;
  };
  const Duration begun = parts.deployment.now();
  if (!accepted(Action::kSchedule, kScheduleMs) ||
      !Eventually(parts, "the schedule to end", [&] { return state.schedule().empty(); })) {
    return !parts.deployment.ended();
  }
  // It has two intervals; the nodes' clocks may be fast.
  if (state.read_percent() == 100 &&
      parts.deployment.now() - begun < Duration::Milliseconds(kScheduleMs * 3 / 2)) {
    return parts.deployment.Fail("command", "a schedule did not wait for its intervals");
  }
  if (parts.plan.read_wait_ms < kSufficientReadWaitMs || !accepted(Action::kShift, 100)) {
    return !parts.deployment.ended();
  }
  const uint64_t shifted = parts.proxies.at(0).counters().shifted_reads;
  const uint64_t compared = state.reads_compared();
  const v1::BatchRequest read = ReadsOf({IdOf(FixedNode::kAnchor)}, 1)[0];
  return Eventually(parts, "a read to be shifted and compared", [&] {
    const bool served = parts.proxies.at(0).counters().shifted_reads > shifted;
    return state.read_percent() != 100 || (served && state.reads_compared() > compared) ||
           parts.clients.Run(read, /*write=*/false, {Host::Kind::kProxy, 0}) == nullptr;
  });
}

bool InspectSafeguards(LiveParts& parts) {
  const v1::LiveState& state = parts.watch.state();
  if (state.phase() != v1::MIGRATION_STREAMING || state.cluster_is_primary()) return true;
  if (!MisuseArbiter(parts)) return false;
  Random random(StreamSeed(parts.deployment.seed(), "live.safeguards", 0));
  const bool compares = state.read_percent() == 100 && state.compare_one_in() == 1 &&
                        parts.plan.read_wait_ms >= kSufficientReadWaitMs;
  return compares && MayDamageFollower(parts) && random.Chance(2, 3)
             ? InspectMismatch(parts, random)
             : InspectReadOnlyFollower(parts, random);
}

bool InspectHold(LiveParts& parts) {
  return Eventually(parts, "the migration's hold to release what the follower has", [&] {
    const std::vector<v1::HoldInfo> holds = MigrationHolds(parts, parts.watch.primary());
    return holds.size() == 1 && holds[0].bytes() == 0 && !holds[0].keeps_versions();
  });
}

bool InspectFeed(LiveParts& parts) {
  return !parts.feed.begun() || (parts.feed.ReadAgain() && MisuseFeed(parts));
}

bool InspectForeignRequest(LiveParts& parts) {
  v1::ClientRequest request;
  AddGetNode(request.mutable_batch(), IdOf(FixedNode::kAnchor));
  request.mutable_routing()->set_migration_id("another");
  request.set_retry(parts.deployment.seed() % 2 == 0);
  const auto unanswered = [](const CallResult& result) { return !Answered(result); };
  const CallResult result = parts.terminals.first().Ask(request, {.repeats = unanswered});
  const v1::ErrorInfo& error = result.response.error();
  const v1::ErrorReason expected = request.retry() ? v1::OUTCOME_UNKNOWN : v1::UNAVAILABLE_SHARD;
  if (error.code() != 0 && !error.has_redirect()) return !parts.deployment.ended();  // it is down
  return (error.redirect().kind() == v1::Redirect::MOVED && error.reason() == expected) ||
         parts.deployment.Fail(Mismatch("refusal", "a request for another migration",
                                        v1::ErrorReason_Name(expected) + " with a redirect",
                                        Describe(result)));
}

bool InspectEnd(LiveParts& parts) {
  if (!parts.terminals.GiveFutileCommands() || !MisuseCopy(parts) || !InspectAudit(parts)) {
    return false;
  }
  if (!MigrationHolds(parts, parts.watch.primary()).empty()) {
    return parts.deployment.Fail("hold",
                                 "the primary still has the hold of a migration that has ended");
  }
  const bool cut_over = parts.watch.primary() == Side::kCluster;
  return Eventually(parts, "every proxy to report the final state", [&] {
    for (uint32_t number = 0; number < parts.proxies.count(); ++number) {
      const migrate::WriteProxy& proxy = parts.proxies.at(number);
      const migrate::WriteProxyView view = proxy.View();
      if ((view.primary == migrate::ProxySide::kCluster) != cut_over || view.read_percent != 0 ||
          !view.source_reachable || !view.cluster_reachable || !view.proxy_address.empty() ||
          proxy.counters().held_now != 0 || !view.status.has_value() ||
          view.status->phase() != parts.watch.state().phase()) {
        return false;
      }
    }
    return true;
  });
}

}  // namespace graphdb::sim
