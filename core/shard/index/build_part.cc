#include "core/shard/index/build_part.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"

namespace graphdb::shard {
namespace {

// A replica that has restarted derives a part while its group is paused, so these bound that pause.
constexpr Threshold kPartVersionsMax{"build-part-versions", 500'000};
constexpr Threshold kPartEntriesMax{"build-part-entries", 2'000'000};
constexpr size_t kPartBytesMax = 256u << 20;
// Each part makes compaction rewrite the earlier ones. From cluster version 11 a part is therefore
// so many times as large, which nearly always covers the shard.
constexpr Threshold kWholePartFactor{"build-part-factor", 24};
constexpr Threshold kStepsBetweenPauses{"build-pause-steps", 32};

}  // namespace

PartWriter::Size PartWriter::LargestPart(const v1::ShardStateRecord& state) {
  const size_t factor = FeaturesOf(state).whole_builds ? kWholePartFactor() : 1;
  return {factor * kPartVersionsMax(), factor * kPartBytesMax, factor * kPartEntriesMax()};
}

PartWriter::PartWriter(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end,
                       Tools tools)
    : shard_(shard),
      state_(std::move(state)),
      end_given_(end.has_value()),
      end_(std::move(end).value_or("")),
      tools_(std::move(tools)),
      deriver_(shard),
      most_(LargestPart(state_)) {
  *only_.Add() = *FindOpenPart(state_.indexes());
}

absl::StatusOr<bool> PartWriter::Continue(absl::FunctionRef<bool()> should_pause) {
  if (!source_.has_value()) {
    const v1::ShardIndex& index = only_[0];
    GRAPHDB_ASSIGN_OR_RETURN(
        const bool dense, IsDenseLabel(*tools_.snapshot, shard_, state_.indexes(), index.label()));
    source_.emplace(*tools_.snapshot, shard_, state_, index, dense && !index.relationships());
  }
  for (size_t left = kStepsBetweenPauses();;) {  // each round passes a version or an entry
    GRAPHDB_ASSIGN_OR_RETURN(const bool more, sorted_ ? LoadNext() : DeriveNext());
    if (!more && std::exchange(sorted_, true)) {
      if (size_.entries > 0) GRAPHDB_RETURN_IF_ERROR(tools_.load->EndRun());
      return true;
    }
    if (!more) GRAPHDB_RETURN_IF_ERROR(tools_.sorter->Finish());
    if (--left > 0) continue;
    if (!sorted_) position_ = std::string(source_->key());
    if (should_pause()) return false;
    left = kStepsBetweenPauses();
  }
}

bool PartWriter::EndsAt(absl::string_view key) const {
  if (end_given_) return !end_.empty() && key >= end_;
  return size_.versions >= most_.versions || size_.entries >= most_.entries ||
         size_.bytes >= most_.bytes;
}

absl::StatusOr<bool> PartWriter::DeriveNext() {
  GRAPHDB_ASSIGN_OR_RETURN(const bool found, source_->Next());
  if (!found) return false;
  const absl::string_view key = source_->key();
  if (EndsAt(key)) {
    if (!end_given_) end_ = std::string(key);
    return false;
  }
  ++size_.versions;
  size_.bytes += source_->value().size();
  absl::Status added;
  const auto add = [&](absl::string_view entry, absl::string_view value) {
    ++size_.entries;
    if (added.ok()) added = tools_.sorter->Add(entry, value);
  };
  GRAPHDB_RETURN_IF_ERROR(deriver_.ForEachEntry(only_, key, source_->value(), add));
  GRAPHDB_RETURN_IF_ERROR(added);
  return true;
}

absl::StatusOr<bool> PartWriter::LoadNext() {
  env::Sorter& sorter = *tools_.sorter;
  if (!sorter.Valid()) return false;
  GRAPHDB_RETURN_IF_ERROR(tools_.load->Add(sorter.key(), sorter.value()));
  GRAPHDB_RETURN_IF_ERROR(sorter.Next());
  return true;
}

std::unique_ptr<env::SortedLoad> PartWriter::TakeLoad() {
  return size_.entries > 0 ? std::move(tools_.load) : nullptr;
}

}  // namespace graphdb::shard
