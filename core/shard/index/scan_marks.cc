#include "core/shard/index/scan_marks.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"

namespace graphdb::shard {
namespace {

bool HasScanWork(const v1::Schema& schema, const v1::IndexState& state, const v1::ScanMark& mark) {
  if (mark.generation() != 0) {
    return absl::c_linear_search(state.key_generations(), mark.generation()) &&
           absl::c_any_of(schema.key_sets(), [&](const v1::KeySet& set) {
             return set.generation() == mark.generation() && set.complete_from() == 0;
           });
  }
  return absl::c_any_of(schema.indexes(), [&](const v1::SchemaIndex& index) {
    return index.definition().name() == mark.name() && index.created() == mark.created() &&
           index.phase() == v1::INDEX_VALIDATING;
  });
}

}  // namespace

bool PutScanMark(const v1::Schema& schema, const v1::ScanMark& mark, v1::IndexState* state) {
  if (!HasScanWork(schema, *state, mark)) return false;
  auto& marks = *state->mutable_scan_marks();
  const auto same =
      absl::c_find_if(marks, [&](const v1::ScanMark& one) { return IsSameScan(one, mark); });
  *(same != marks.end() ? &*same : marks.Add()) = mark;
  return true;
}

void DropEndedScanMarks(const v1::Schema& schema, v1::IndexState* state) {
  auto& marks = *state->mutable_scan_marks();
  const auto has_ended = [&](const v1::ScanMark& one) { return !HasScanWork(schema, *state, one); };
  marks.erase(std::remove_if(marks.begin(), marks.end(), has_ended), marks.end());
}

std::string CopyStamp(absl::Span<const v1::ShardControlReply> shards) {
  std::string states;
  for (const v1::ShardControlReply& shard : shards) {
    PutBig64(&states, shard.import().token());
    PutBig64(&states, static_cast<uint64_t>(shard.import().step()));
    const v1::LiveShard& live = shard.live();
    PutBytes(&states, live.role().migration_id());
    // A primary takes no copies, so `finalize` need not restart the scans that a cutover began.
    // The timestamps tell whether the shard has been a follower in between.
    const bool serves =
        live.role().mode() == v1::LIVE_PRIMARY || live.role().mode() == v1::LIVE_NONE;
    if (!serves) {
      PutBig64(&states, live.role().epoch());
      continue;
    }
    for (const uint64_t ts :
         {live.serves_from(), live.serves_to(), live.through(), live.highest_stored()}) {
      PutBig64(&states, ts);
    }
  }
  std::string stamp;
  PutBig64(&stamp, KeyedHash128(Hash128(), states).low);
  return stamp;
}

v1::ScanMark Stamped(v1::ScanMark mark, absl::string_view stamp) {
  mark.set_cursor(absl::StrCat(stamp, mark.cursor()));
  return mark;
}

std::optional<v1::ScanMark> FindScanMark(const v1::ShardControlReply& first_shard,
                                         const v1::ScanMark& scan, absl::string_view stamp) {
  for (v1::ScanMark mark : first_shard.scan_marks()) {
    if (!IsSameScan(mark, scan) || !absl::StartsWith(mark.cursor(), stamp)) continue;
    mark.mutable_cursor()->erase(0, stamp.size());
    return mark;
  }
  return std::nullopt;
}

}  // namespace graphdb::shard
