#include "sim/procedures/live/arbiter_rules.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/sha256.h"

namespace graphdb::sim {
namespace {

// Within one migration. In addition, every running phase may be aborted.
constexpr std::pair<v1::MigrationPhase, v1::MigrationPhase> kTransitions[] = {
    {v1::MIGRATION_STARTING, v1::MIGRATION_BACKFILLING},
    {v1::MIGRATION_BACKFILLING, v1::MIGRATION_STREAMING},
    {v1::MIGRATION_BACKFILLING, v1::MIGRATION_STOPPED},
    {v1::MIGRATION_BACKFILLING, v1::MIGRATION_FINALIZED},
    {v1::MIGRATION_STREAMING, v1::MIGRATION_BACKFILLING},
    {v1::MIGRATION_STREAMING, v1::MIGRATION_SWITCHING},
    {v1::MIGRATION_STREAMING, v1::MIGRATION_STOPPED},
    {v1::MIGRATION_STREAMING, v1::MIGRATION_FINALIZED},
    {v1::MIGRATION_SWITCHING, v1::MIGRATION_STREAMING},
    {v1::MIGRATION_STOPPED, v1::MIGRATION_BACKFILLING},
    {v1::MIGRATION_STOPPED, v1::MIGRATION_FINALIZED}};

// Empty if the change is legal.
std::string WhyIllegal(const v1::LiveState& before, const v1::LiveState& after) {
  if (after.epoch() < before.epoch()) return "the epoch fell";
  if (after.migration_id() != before.migration_id()) {
    const bool begins =
        after.phase() == v1::MIGRATION_STARTING || after.phase() == v1::MIGRATION_BACKFILLING;
    if (IsRunning(before)) return "a running migration was replaced";
    return begins && !after.cluster_is_primary() ? "" : "a migration began in the middle";
  }
  const bool aborts = IsRunning(before) && after.phase() == v1::MIGRATION_ABORTED;
  const auto change = std::pair(before.phase(), after.phase());
  if (before.phase() != after.phase() && !aborts &&
      std::find(std::begin(kTransitions), std::end(kTransitions), change) ==
          std::end(kTransitions)) {
    return "there is no such transition";
  }
  if (after.phase() == v1::MIGRATION_FINALIZED && !after.cluster_is_primary()) {
    return "it was finalized while the source was the primary";
  }
  if (before.cluster_is_primary() == after.cluster_is_primary()) {
    return after.switches() == before.switches() ? "" : "a switch left the primary unchanged";
  }
  if (aborts && after.abandoned()) return "";
  const bool decided = change == std::pair(v1::MIGRATION_SWITCHING, v1::MIGRATION_STREAMING) &&
                       after.switches() == before.switches() + 1 && after.epoch() > before.epoch();
  return decided ? "" : "the primary changed without a cutover or rollback";
}

std::string WhyAuditIsWrong(const v1::LiveState& before, const v1::LiveState& after) {
  if (after.audit().empty()) return "it is empty";
  const uint64_t known = before.audit().empty() ? 0 : before.audit().rbegin()->number();
  std::string hash = before.audit().empty() ? "" : before.audit().rbegin()->hash();
  uint64_t number = known;
  for (const v1::MigrationAuditEntry& entry : after.audit()) {
    if (entry.number() == known && entry.hash() != hash) return "an old entry has changed";
    if (entry.number() <= known) continue;
    v1::MigrationAuditEntry unsigned_entry = entry;
    unsigned_entry.clear_hash();
    hash = Sha256Of(hash + unsigned_entry.SerializeAsString()).ToHex();
    if (entry.number() != ++number || entry.hash() != hash) {
      return absl::StrCat("entry ", entry.number(), " does not continue the hash chain");
    }
  }
  const v1::MigrationAuditEntry& last = *after.audit().rbegin();
  if (last.number() != number) return "an entry was removed from its end";
  const auto described = [](const auto& one) {
    return std::tuple(one.migration_id(), one.phase(), one.cluster_is_primary(), one.epoch());
  };
  if (described(last) != described(after)) return "its last entry does not describe the state";
  const auto settings = [](const v1::LiveState& one) {
    return std::tuple(one.paused(), one.throttle(), one.read_percent());
  };
  return number == known && settings(before) != settings(after)
             ? "a setting changed without an entry"
             : "";
}

std::string Summary(const v1::LiveState& state) {
  return absl::StrCat("\"", DescribePhase(state), "\" at epoch ", state.epoch());
}

}  // namespace

std::string DescribePhase(const v1::LiveState& state) {
  const char* const follower = state.cluster_is_primary() ? "the source" : "the cluster";
  switch (state.phase()) {
    case v1::MIGRATION_STARTING:
      return "starting";
    case v1::MIGRATION_BACKFILLING:
      return absl::StrCat("backfilling ", follower);
    case v1::MIGRATION_STREAMING:
      return absl::StrCat("streaming to ", follower);
    case v1::MIGRATION_SWITCHING:
      return state.cluster_is_primary() ? "rollback" : "cutover";
    case v1::MIGRATION_STOPPED:
      return "stopped";
    case v1::MIGRATION_FINALIZED:
      return "finalized";
    case v1::MIGRATION_ABORTED:
      return "aborted";
    default:
      return "not started";
  }
}

MaybeViolation CheckTransition(const v1::LiveState& before, const v1::LiveState& after) {
  const std::string why = WhyIllegal(before, after);
  if (why.empty()) return std::nullopt;
  return Violation{"transition",
                   absl::StrCat("the migration went from ", Summary(before), " to ", Summary(after),
                                ", but ", why),
                   WithValues("a legal successor of " + Summary(before), Summary(after),
                              {.groups = {kMetaGroup}})};
}

MaybeViolation CheckAudit(const v1::LiveState& before, const v1::LiveState& after) {
  const std::string why = WhyAuditIsWrong(before, after);
  if (why.empty()) return std::nullopt;
  return Violation{
      "audit",
      absl::StrCat("in the phase \"", DescribePhase(after), "\" the audit log is wrong: ", why),
      WithValues("an intact log that ends in " + Summary(after), why, {.groups = {kMetaGroup}})};
}

}  // namespace graphdb::sim
