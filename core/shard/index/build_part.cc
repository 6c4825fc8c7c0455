#include "core/shard/index/build_part.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"

namespace graphdb::shard {
namespace {

// A replica that has restarted derives a part while its group is paused, so these bound that pause.
constexpr Threshold kPartVersionsMax{"build-part-versions", 500'000};
constexpr Threshold kPartEntriesMax{"build-part-entries", 2'000'000};
constexpr size_t kPartBytesMax = 256u << 20;  // of the versions

}  // namespace

PartWriter::PartWriter(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end,
                       Tools tools)
    : shard_(shard),
      state_(std::move(state)),
      end_given_(end.has_value()),
      end_(std::move(end).value_or("")),
      tools_(std::move(tools)) {
  *only_.Add() = *FindOpenPart(state_.indexes());
}

absl::StatusOr<bool> PartWriter::Continue(absl::FunctionRef<bool()> should_pause) {
  if (!source_.has_value()) {
    const v1::ShardIndex& index = only_[0];
    GRAPHDB_ASSIGN_OR_RETURN(
        const bool dense, IsDenseLabel(*tools_.snapshot, shard_, state_.indexes(), index.label()));
    source_.emplace(*tools_.snapshot, shard_, state_, index, dense && !index.relationships());
  }
  do {
    GRAPHDB_ASSIGN_OR_RETURN(const bool more, sorted_ ? LoadNext() : DeriveNext());
    if (more) continue;
    if (std::exchange(sorted_, true)) {
      if (entries_ > 0) GRAPHDB_RETURN_IF_ERROR(tools_.load->EndRun());
      return true;
    }
    GRAPHDB_RETURN_IF_ERROR(tools_.sorter->Finish());
  } while (!should_pause());
  return false;
}

bool PartWriter::EndsAt(absl::string_view key) const {
  if (end_given_) return !end_.empty() && key >= end_;
  return versions_ >= kPartVersionsMax() || entries_ >= kPartEntriesMax() ||
         bytes_ >= kPartBytesMax;
}

absl::StatusOr<bool> PartWriter::DeriveNext() {
  GRAPHDB_ASSIGN_OR_RETURN(const bool found, source_->Next());
  if (!found) return false;
  const absl::string_view key = source_->key();
  if (EndsAt(key)) {
    if (!end_given_) end_ = std::string(key);
    return false;
  }
  ++versions_;
  bytes_ += source_->value().size();
  absl::Status added;
  const auto add = [&](const std::string& entry, absl::string_view value) {
    ++entries_;
    if (added.ok()) added = tools_.sorter->Add(entry, value);
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachEntry(shard_, only_, key, source_->value(), add));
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
  return entries_ > 0 ? std::move(tools_.load) : nullptr;
}

}  // namespace graphdb::shard
