#include "core/cluster/control/snapshot_source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/env/workers.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::control {
namespace {

// A copy waits for a shard that does not answer as long as it has been running, up to this time.
constexpr Duration kShardAwaitedMax = Duration::Seconds(30);

// NodeOptions::snapshot_page_entries is normally lower.
constexpr Threshold kPageEntriesMax{"snapshot-page-entries", 1u << 20};

storage::KeyRange RangeOf(storage::Tag tag, const shard::SlotSpan& span) {
  return storage::LogicalRange(tag, storage::SlotRange{span.first, span.last});
}

}  // namespace

SnapshotSource::SnapshotSource(const Context& context, shard::ShardMap map, Timestamp at,
                               const v1::SnapshotCursor& from)
    : context_(context),
      map_(std::move(map)),
      at_(at),
      begun_(context.env.clock.Monotonic()),
      check_(context, CopyCheck::Extent::kElements, from.tally()),
      phase_(static_cast<Phase>(std::min(from.phase(), static_cast<uint32_t>(Phase::kCheck)))),
      shard_(std::min<size_t>(from.shard(), map_.shards().size() - 1)),
      span_(std::min<size_t>(from.span(), map_.shards()[shard_].slots.size() - 1)),
      resume_(from.resume()) {}

v1::SnapshotCursor SnapshotSource::Cursor() const {
  v1::SnapshotCursor cursor;
  cursor.set_phase(static_cast<uint32_t>(phase_));
  cursor.set_shard(static_cast<uint32_t>(shard_));
  cursor.set_span(static_cast<uint32_t>(span_));
  cursor.set_resume(resume_);
  *cursor.mutable_tally() = check_.tally();
  return cursor;
}

std::string SnapshotSource::BeginOfRange() const {
  return RangeOf(tag(), map_.shards()[shard_].slots[span_]).begin;
}

std::string SnapshotSource::EndOfRange() const {
  return RangeOf(tag(), map_.shards()[shard_].slots[span_]).end;
}

void SnapshotSource::NextRange() {
  resume_.clear();
  if (++span_ < map_.shards()[shard_].slots.size()) return;
  span_ = 0;
  if (++shard_ < map_.shards().size()) return;
  shard_ = 0;
  phase_ = phase_ == Phase::kNodes ? Phase::kRelationships : Phase::kCheck;
}

double SnapshotSource::PhaseDone() const {
  if (phase_ >= Phase::kCheck) return 1;
  const Slot slot =
      resume_.empty() ? map_.shards()[shard_].slots[span_].first : storage::SlotOfKey(resume_);
  return static_cast<double>(slot.value()) / kSlotCount;
}

Task<absl::Status> SnapshotSource::Next(Visit visit) {
  if (phase_ != Phase::kCheck) {
    v1::ReadRequest read;
    read.set_read_ts(at_.value());
    read.set_copied(any_role_);
    const bool at_one_timestamp = !GRAPHDB_MUTANT("prop-P7.at-one-timestamp");
    GRAPHDB_CO_RETURN_IF_ERROR(co_await check_.Begin(std::move(read), at_one_timestamp));
    Task<absl::Status> page = CopyPage(std::move(visit));
    if (!yields_) co_return co_await page;
    if (context_.background.limited()) GRAPHDB_COVER("cluster.copy_yields");
    co_return co_await context_.background.Step(std::move(page));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool passed, co_await check_.Conclude());
  if (passed) phase_ = Phase::kDone;
  co_return absl::OkStatus();
}

Task<absl::Status> SnapshotSource::CopyPage(Visit visit) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadPage());
  co_return co_await VisitPage(std::move(visit));
}

Task<absl::Status> SnapshotSource::ReadPage() {
  const ShardId shard = map_.shards()[shard_].shard;
  v1::ShardRequest request;
  request.mutable_read()->set_read_ts(at_.value());
  request.mutable_read()->set_for_copy(true);
  request.mutable_read()->set_copied(any_role_);
  if (GRAPHDB_MUTANT("prop-P7.at-one-timestamp")) {
    const absl::StatusOr<Timestamp> now = co_await context_.router.GetTimestamp();
    if (now.ok()) request.mutable_read()->set_read_ts(now->value());
  }
  v1::ReadRange* range = request.mutable_read()->add_ranges();
  const auto entries =
      std::min(context_.options.snapshot_page_entries, static_cast<uint32_t>(kPageEntriesMax()));
  range->set_limit(yields_ ? context_.background.StepItems(entries) : entries);
  range->mutable_range()->set_begin(resume_.empty() ? BeginOfRange() : resume_);
  range->mutable_range()->set_end(EndOfRange());
  v1::ShardResponse* const response = &response_;
  const Instant asked = context_.env.clock.Monotonic();
  const Instant give_up = asked + std::min(asked - begun_, kShardAwaitedMax);
  absl::Status sent = co_await context_.router.SendInto(shard, request, response);
  while (!sent.ok() && context_.env.clock.Monotonic() < give_up) {
    co_await context_.router.Sleep(Router::kPauseMax);
    sent = co_await context_.router.SendInto(shard, request, response);
  }
  if (!sent.ok()) co_return sent;
  if (response->status() == v1::SHARD_TOO_OLD) {
    co_return absl::AbortedError(
        "the versions that the snapshot reads are no longer kept, because its hold has ended; "
        "create the snapshot again");
  }
  if (response->status() != v1::SHARD_OK || response->read().ranges_size() != 1) {
    co_return absl::UnavailableError(
        absl::StrCat("shard ", shard.value(), ": ", response->message()));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SnapshotSource::VisitPage(Visit visit) {
  v1::ReadRangeResult& result = *response_.mutable_read()->mutable_ranges(0);
  int count = result.entries_size();
  if (GRAPHDB_MUTANT("prop-P7.page-boundary") && !result.resume().empty()) --count;
  const auto visit_all = [&]() -> absl::Status {
    for (int i = 0; i < count; ++i) {
      const v1::ReadEntry& entry = result.entries(i);
      if (!storage::IsElementKey(entry.key())) continue;
      GRAPHDB_RETURN_IF_ERROR(visit({entry.key(), Timestamp(entry.version()), entry.value()}));
      if (full_ == nullptr || i + 1 == result.entries_size() || !full_()) continue;
      result.set_resume(result.entries(i + 1).key());
      result.mutable_entries()->DeleteSubrange(i + 1, result.entries_size() - i - 1);
      break;
    }
    return absl::OkStatus();
  };
  auto visited =
      OnWorker(context_.env.workers, env::Workers::Lane::kBackground, "snapshot.encode", visit_all);
  const absl::Status status = co_await visited;
  if (!status.ok()) co_return status;
  GRAPHDB_CO_RETURN_IF_ERROR(check_.NotePage(map_.shards()[shard_].shard, tag(), response_.read()));
  if (result.resume().empty()) {
    NextRange();
  } else {
    resume_ = result.resume();
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::control
