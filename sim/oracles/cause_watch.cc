#include "sim/oracles/cause_watch.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

using enum ChoiceKind;

// These sites only choose another path or cause a short delay. Any other may fail a request.
bool IsHarmless(absl::string_view site) {
  constexpr absl::string_view kPrefixes[] = {"cluster.early_",
                                             "cluster.needless_detour",
                                             "cluster.read_without_mark",
                                             "cluster.snapshot_",
                                             "image.",
                                             "query.needless_combine",
                                             "raft.",
                                             "storage.",
                                             "txn.coarse_filters",
                                             "txn.constraints_in_steps",
                                             "txn.no_spare_timestamps",
                                             "txn.nodes_bypass_cache",
                                             "txn.own_nodes_in_steps",
                                             "txn.read_ts_asked_for",
                                             "txn.short_read",
                                             "txn.tiny_read_cache"};
  return absl::c_any_of(kPrefixes,
                        [site](absl::string_view one) { return absl::StartsWith(site, one); });
}

// The same reasons are also given for causes that are no fault, such as a retry that is too old.
bool BlamesPeer(const v1::ErrorInfo& error) {
  constexpr absl::string_view kPhrases[] = {"no answer", "not answer", "no leader", "no timestamp"};
  const auto says = [&error](absl::string_view phrase) {
    return absl::StrContains(error.message(), phrase);
  };
  return (error.reason() == v1::UNAVAILABLE_SHARD || error.reason() == v1::OUTCOME_UNKNOWN) &&
         absl::c_any_of(kPhrases, says);
}

// Whether the run's machines alone can make a call time out.
bool IsSlow(const RunOptions& options) {
  const Duration longest =
      std::max({options.disk.sync_latency_max, options.hop_max, options.worker_delay_max});
  return longest > Duration::Milliseconds(10) || options.network != LinkProfile() ||
         !options.slow_links.empty() || options.join_delay != Duration();
}

Violation Needless(NodeId node, absl::string_view what, absl::string_view absent) {
  return Violation{
      "cause", absl::StrCat(NodeName(node), " ", what, "; but ", absent), {.nodes = {node}}};
}

constexpr absl::string_view kIntact = "no device has failed, and no folder or config was changed";

}  // namespace

bool CauseWatch::Damaged() const {
  return world_.incidents().tampered() || world_.options().mistake != Mistake::kNone ||
         world_.loop().choices().AnyHappened({kWriteError, kSyncError, kReadError, kNameError,
                                              kCorrupt, kEngineError, kFlushError, kEngineRead,
                                              kShortRead});
}

bool CauseWatch::Disturbed() const {
  const NetworkCounters& lost = world_.fabric().counters();
  return Damaged() || world_.incidents().disturbed() ||
         lost.dropped + lost.cut + lost.overflowed + lost.late + lost.reset > 0 ||
         world_.loop().choices().AnyHappened(
             {kStall, kEngineStall, kEngineBehind, kLost, kLate, kImpatient}) ||
         !absl::c_all_of(buggify_.fired(), IsHarmless);
}

// Other oracles judge a node that is refused because it is too old, removed or half restored.
MaybeViolation CauseWatch::Judge(const Incidents::Stop& stop) const {
  if (absl::IsFailedPrecondition(stop.reason) || Damaged()) return std::nullopt;
  return Needless(stop.node, absl::StrCat("stopped with ", stop.reason.ToString()), kIntact);
}

MaybeViolation CauseWatch::Judge(const Incidents::FailedCall& call) const {
  const v1::ErrorInfo& error = call.error;
  const auto code = static_cast<absl::StatusCode>(error.code());
  const auto answered = [&error] {
    return absl::StrCat("answered a request with ", v1::ErrorReason_Name(error.reason()), ": ",
                        error.message());
  };
  // A file that is imported can be damaged too.
  const bool blames_itself =
      code == absl::StatusCode::kInternal ||
      (code == absl::StatusCode::kDataLoss && error.reason() != v1::WRONG_STATE);
  if (blames_itself && !Damaged()) return Needless(call.gateway, answered(), kIntact);
  if (!BlamesPeer(error) || IsSlow(world_.options()) || Disturbed()) return std::nullopt;
  return Needless(call.gateway, answered(), "no fault has happened");
}

MaybeViolation CauseWatch::Look() {
  for (const Incidents::Stop& stop : world_.incidents().TakeStops()) {
    if (auto violation = Judge(stop)) stopped_ = {stop.node, world_.now(), *std::move(violation)};
  }
  // A node that keeps stopping is a failure of liveness, whose report says more.
  constexpr Duration kRecoveredAfter = Duration::Milliseconds(100);
  if (stopped_.has_value() && world_.Up(stopped_->node) &&
      world_.now() > stopped_->at + world_.options().supervisor_delay + kRecoveredAfter) {
    return stopped_->violation;
  }
  for (const Incidents::FailedCall& call : world_.incidents().TakeFailedCalls()) {
    if (auto violation = Judge(call)) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
