#include "sim/procedures/standard/source_inspection.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/procedures/migration/bad_requests.h"

namespace graphdb::sim {
namespace {

constexpr Duration kPoll = Duration::Milliseconds(500);
constexpr uint64_t kLeaseMsDefault = uint64_t{3600} * 1000;
constexpr uint64_t kRetentionMsDefault = 48 * kLeaseMsDefault;
// A shard lists the remaining time by its replicated clock, which is advanced only now and then.
constexpr uint64_t kClockLagMs = 120'000;

// The result has no id if there is no such hold, or if the run has ended.
v1::HoldInfo FindHold(Database& source, const std::string& id) {
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const v1::AdminResponse list = source.Require(request).value_or(v1::AdminResponse());
  for (const v1::HoldInfo& hold : list.holds().holds()) {
    if (hold.id() == id) return hold;
  }
  return {};
}

bool Fail(Database& source, absl::string_view what, const v1::HoldInfo& hold) {
  return !source.ended() &&
         source.Fail("hold", absl::StrCat(what, " is {", hold.ShortDebugString(), "}"));
}

bool CheckHoldOfFile(Database& source, const MigrationFile& file) {
  const v1::HoldInfo hold = FindHold(source, file.id);
  const bool right = hold.kind() == (file.delta ? v1::HOLD_DELTA : v1::HOLD_SNAPSHOT) &&
                     hold.timestamp() == file.to.value() && hold.keeps_changes() &&
                     !hold.keeps_versions() && hold.lost().empty() && hold.created_unix_ms() != 0 &&
                     hold.remaining_ms() > kLeaseMsDefault &&
                     hold.remaining_ms() <= kRetentionMsDefault + kClockLagMs &&
                     hold.bytes() < hold.budget_bytes();
  return right || Fail(source, absl::StrCat("the hold of the file at ", file.to.value()), hold);
}

// With a short lease the reader stalls, and otherwise it releases its hold.
bool CheckReaderHold(Database& source, uint32_t lease_ms) {
  v1::AdminRequest request;
  request.mutable_hold()->set_take(0);
  const std::optional<v1::AdminResponse> answer = source.Require(request);
  if (!answer) return false;
  if (answer->holds().holds_size() != 1) return Fail(source, "a new reader's hold", {});
  const v1::HoldInfo taken = answer->holds().holds(0);
  const uint64_t lease = lease_ms != 0 ? lease_ms : kLeaseMsDefault;
  const auto is_right = [&](const v1::HoldInfo& hold) {
    return hold.kind() == v1::HOLD_READER && hold.keeps_versions() && !hold.keeps_changes() &&
           hold.timestamp() == taken.timestamp() && !hold.copied() &&
           hold.remaining_ms() <= lease + kClockLagMs;
  };
  if (!is_right(taken) || taken.remaining_ms() != lease ||
      taken.timestamp() < source.clients().last().value()) {
    return Fail(source, "a new reader's hold", taken);
  }
  request.mutable_hold()->set_renew(taken.id());
  if (lease_ms == 0) {
    const v1::HoldInfo listed = FindHold(source, taken.id());
    if (!is_right(listed)) return Fail(source, "a reader's hold in the list", listed);
    v1::AdminRequest release;
    release.mutable_hold()->set_release(taken.id());
    if (!source.Require(request) || !source.Require(release)) return false;
  }
  const Duration end = source.world().now() + Duration::Milliseconds(lease_ms) + Deployment::kLimit;
  for (v1::HoldInfo hold; !(hold = FindHold(source, taken.id())).id().empty();) {
    if (source.world().now() > end) return Fail(source, "a hold that should have ended", hold);
    if (!source.For(kPoll)) return false;
  }
  return !source.ended() &&
         source.CheckRefuses({{request, absl::StatusCode::kFailedPrecondition, "has ended"}});
}

// Makes a gateway take ids for nodes that are never committed, because the last operation fails.
void UseUpIds(Database& source) {
  constexpr int kIds = 12;
  constexpr uint64_t kAbsentId = uint64_t{1} << 39;
  v1::ClientRequest request;
  for (int i = 0; i < kIds; ++i) AddCreateNode(request.mutable_batch(), /*id=*/0, "Unborn");
  AddDelta(request.mutable_batch(), kAbsentId, "n", 1);
  Operator sender(source.deployment());
  sender.Await(sender.Send(Side::kSource, NodeId(0), request));
}

// The header must be the first one, although what it describes has changed.
bool CheckResumedExport(Database& source) {
  v1::AdminRequest request;
  request.mutable_snapshot()->set_resumable(true);
  const std::optional<v1::AdminResponse> first = source.Require(request);
  if (!first) return false;
  UseUpIds(source);
  request.mutable_snapshot()->set_resume_id(first->snapshot().snapshot_id());
  const std::optional<v1::AdminResponse> second = source.Require(request);
  if (!second) return false;
  return first->snapshot().data() == second->snapshot().data() ||
         source.Fail("snapshot", "a resumed export differs from the original one");
}

// Rule C5: a long chain of deltas keeps few holds, and every delta can still be a base.
bool CheckLongChain(Database& source, const MigrationFile& last) {
  constexpr size_t kDeltas = 36;
  constexpr size_t kHoldsMax = 32;
  constexpr size_t kLatestKept = 8;
  v1::AdminRequest request;
  request.mutable_snapshot()->set_incremental(true);
  const uint64_t repeats = source.repeats();
  std::vector<MigrationFile> chain = {last};
  for (size_t i = 0; i <= kDeltas; ++i) {
    const MigrationFile& base = i < kDeltas ? chain.back() : chain[1 + last.to.value() % kDeltas];
    request.mutable_snapshot()->set_base_id(base.id);
    request.mutable_snapshot()->set_base_timestamp(base.to.value());
    const std::optional<v1::AdminResponse> answer = source.Require(request);
    if (!answer) return false;
    absl::StatusOr<MigrationFile> delta = ReadMigrationFile(answer->snapshot().data());
    if (!delta.ok()) return source.Fail("delta", delta.status().message());
    chain.push_back(*std::move(delta));
  }
  // A request whose answer was lost has left a hold of its own.
  if (source.repeats() != repeats) return true;
  size_t kept = 0;
  for (size_t i = 1; i < chain.size(); ++i) {
    const bool has_hold = !FindHold(source, chain[i].id).id().empty();
    if (has_hold) ++kept;
    if (kept <= kHoldsMax && (has_hold || i + kLatestKept < chain.size())) continue;
    return !source.ended() &&
           source.Fail("hold", has_hold ? "a chain of deltas keeps too many holds"
                                        : "one of the latest deltas has lost its hold");
  }
  return true;
}

}  // namespace

bool InspectSource(Database& source, const MigrationPlan& plan,
                   const std::vector<MigrationFile>& files, bool held) {
  source.Begin("inspection of the source");
  if (held && !(CheckHoldOfFile(source, files.front()) && CheckHoldOfFile(source, files.back()))) {
    return false;
  }
  // The hold of a complete export keeps no versions, so a short retention may remove them.
  if (held && plan.retention_periods == 0 && !CheckResumedExport(source)) return false;
  if (held && plan.seed % 2 == 0 && !CheckLongChain(source, files.back())) return false;
  return CheckReaderHold(source, plan.lease_ms) && source.CheckRefuses(MalformedRequests()) &&
         source.CheckRefuses(ImpossibleFiles(files.back()));
}

}  // namespace graphdb::sim
