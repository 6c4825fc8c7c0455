#include "core/shard/meta_past.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

// Records that one entry or one request reads or removes.
constexpr Threshold kRecordsPerStepMax{"mark-blocks", 64};
// A backup without a hold is about to learn of the one that a switch has taken for it (rule B11).
constexpr uint64_t kWaitingBackupMarksMs = 3'600'000;

std::string NumberedKey(std::string prefix, uint64_t number) {
  PutBig64(&prefix, number);
  return storage::ShardKey(storage::Tag::kShardMeta, kMetaGroup, prefix);
}

std::string MarkKey(uint64_t number) { return NumberedKey("marks/", number); }
std::string CatalogKey(uint64_t number) { return NumberedKey("catalog/", number); }

template <typename Message>
absl::StatusOr<Message> ReadNumbered(const env::KvReader& reader, const char* what,
                                     const std::string& key) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<Message> record, GetRecord<Message>(reader, what, key));
  if (!record.has_value()) return absl::UnavailableError(absl::StrCat("a ", what, " is missing"));
  return *std::move(record);
}

absl::StatusOr<v1::MarkBlock> ReadBlock(const env::KvReader& reader, uint64_t number) {
  return ReadNumbered<v1::MarkBlock>(reader, "block of time marks", MarkKey(number));
}

// The first block of [first, end) whose first mark is `late`; `end` if there is none.
absl::StatusOr<uint64_t> FirstLateBlock(const env::KvReader& reader, uint64_t first, uint64_t end,
                                        absl::FunctionRef<bool(const TimeMark&)> late) {
  while (first < end) {
    const uint64_t middle = first + (end - first) / 2;
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<TimeMark> marks, ReadMarkBlock(reader, middle));
    if (late(marks.front())) {
      end = middle;
    } else {
      first = middle + 1;
    }
  }
  return first;
}

// The last block that is older than the retention stays, because it has the state at its boundary.
absl::Status DropOldMarks(uint64_t retention_ms, const env::KvReader& reader,
                          v1::MetaStateView* state, env::KvBatch* batch) {
  v1::PastState& past = *state->mutable_past();
  for (size_t i = 0; i < kRecordsPerStepMax() && past.kept_block() + 1 < past.next_block(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::MarkBlock next, ReadBlock(reader, past.kept_block() + 1));
    if (next.clock_ms() + retention_ms > past.clock_ms()) break;
    past.set_kept_block(past.kept_block() + 1);
    past.set_kept_from(next.marks().timestamps(0));
  }
  const v1::BackupState& backup = state->backup();
  const bool awaits_switches = FeaturesOf(*state).backup_switch;
  for (size_t i = 0; i < kRecordsPerStepMax() && past.first_block() < past.kept_block(); ++i) {
    if (backup.running() && (backup.has_hold() || awaits_switches)) {
      GRAPHDB_ASSIGN_OR_RETURN(const v1::MarkBlock next, ReadBlock(reader, past.first_block() + 1));
      const bool needed = backup.has_hold()
                              ? next.marks().timestamps(0) > backup.through().timestamp()
                              : next.clock_ms() + kWaitingBackupMarksMs > past.clock_ms();
      if (needed) break;
    }
    batch->Delete(MarkKey(past.first_block()));
    past.set_first_block(past.first_block() + 1);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ApplyMarks(const v1::AddMarks& add, const env::KvReader& reader,
                        v1::MetaStateView* state, env::KvBatch* batch) {
  v1::PastState& past = *state->mutable_past();
  past.set_clock_ms(std::max(past.clock_ms(), add.block().clock_ms()));
  past.set_keeps_versions(add.keeps_versions());
  GRAPHDB_RETURN_IF_ERROR(DropOldMarks(add.retention_ms(), reader, state, batch));
  std::vector<TimeMark> marks = UnpackMarks(add.block().marks());
  std::erase_if(marks, [&past](const TimeMark& mark) {
    return mark.timestamp.value() <= past.last_timestamp() &&
           !GRAPHDB_MUTANT("rule-B5.marks-ascend");
  });
  if (marks.empty()) return absl::OkStatus();
  for (const v1::ClockStep& step : add.steps()) {
    if (step.timestamp() <= past.last_timestamp() || !FeaturesOf(*state).clock_steps) continue;
    GRAPHDB_RETURN_IF_ERROR(AppendStep(reader, step, &past));
  }
  v1::MarkBlock block;
  block.set_clock_ms(past.clock_ms());
  *block.mutable_marks() = PackMarks(marks);
  batch->Put(MarkKey(past.next_block()), EncodeRecord(block));
  if (past.next_block() == 0) past.set_kept_from(marks.front().timestamp.value());
  past.set_next_block(past.next_block() + 1);
  past.set_last_timestamp(marks.back().timestamp.value());
  return absl::OkStatus();
}

absl::Status AppendStep(const env::KvReader& reader, v1::ClockStep step, v1::PastState* past) {
  if (!past->steps().empty()) {
    step.set_since_unix_ms(past->steps().rbegin()->to_unix_ms());
  } else if (past->next_block() > 0) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto oldest, ReadMarkBlock(reader, past->kept_block()));
    step.set_since_unix_ms(oldest.front().unix_ms);
  }
  *past->add_steps() = std::move(step);
  if (past->steps_size() > kClockStepsMax) past->mutable_steps()->DeleteSubrange(0, 1);
  return absl::OkStatus();
}

absl::Status ApplyBackup(const v1::BackupState& next, const env::KvReader& reader,
                         v1::MetaStateView* state, env::KvBatch* batch) {
  if (next.revision() != state->backup().revision() + 1) return absl::OkStatus();
  const bool was_running = state->backup().running();
  *state->mutable_backup() = next;
  v1::PastState& past = *state->mutable_past();
  if (was_running != next.running()) {
    if (was_running) {
      batch->DeleteRange(CatalogKey(past.first_catalog()), CatalogKey(past.next_catalog()));
    }
    past.set_first_catalog(past.next_catalog());
    AddCatalogVersion(Timestamp(), state, batch);
    return absl::OkStatus();
  }
  for (size_t i = 0; i < kRecordsPerStepMax() && past.first_catalog() + 1 < past.next_catalog();
       ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::CatalogVersion later,
                             ReadCatalogVersion(reader, past.first_catalog() + 1));
    if (later.timestamp() > next.through().timestamp()) break;
    batch->Delete(CatalogKey(past.first_catalog()));
    past.set_first_catalog(past.first_catalog() + 1);
  }
  return absl::OkStatus();
}

void AddCatalogVersion(Timestamp timestamp, v1::MetaStateView* state, env::KvBatch* batch) {
  if (!state->backup().running()) return;
  v1::CatalogVersion version;
  version.set_timestamp(timestamp.value());
  *version.mutable_indexes() = state->schema().indexes();
  *version.mutable_users() = state->users().users();
  v1::PastState& past = *state->mutable_past();
  batch->Put(CatalogKey(past.next_catalog()), EncodeRecord(version));
  past.set_next_catalog(past.next_catalog() + 1);
}

absl::StatusOr<std::vector<TimeMark>> ReadMarkBlock(const env::KvReader& reader, uint64_t number) {
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MarkBlock block, ReadBlock(reader, number));
  std::vector<TimeMark> marks = UnpackMarks(block.marks());
  if (marks.empty()) return absl::DataLossError("a block of time marks is empty");
  return marks;
}

absl::StatusOr<std::optional<TimeMark>> StoredMarkBefore(const env::KvReader& reader,
                                                         const v1::PastState& past, int64_t unix_ms,
                                                         SteadyPeriod period) {
  // The latest blocks are read in turn, so that a step that was not recorded is less likely to
  // mislead.
  uint64_t end = past.next_block();
  for (size_t i = 0; i < kRecordsPerStepMax() && end > past.kept_block(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<TimeMark> marks, ReadMarkBlock(reader, --end));
    if (const auto mark = LastMarkBefore(marks, unix_ms, period)) return mark;
  }
  const auto late = [&](const TimeMark& mark) { return !IsBefore(mark, unix_ms, period); };
  GRAPHDB_ASSIGN_OR_RETURN(end, FirstLateBlock(reader, past.kept_block(), end, late));
  if (end == past.kept_block()) return std::optional<TimeMark>();
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<TimeMark> marks, ReadMarkBlock(reader, end - 1));
  return LastMarkBefore(marks, unix_ms, period);
}

absl::StatusOr<std::vector<TimeMark>> StoredMarksFrom(const env::KvReader& reader,
                                                      const v1::PastState& past, Timestamp from) {
  const auto late = [from](const TimeMark& mark) { return mark.timestamp > from; };
  GRAPHDB_ASSIGN_OR_RETURN(uint64_t number,
                           FirstLateBlock(reader, past.first_block(), past.next_block(), late));
  if (number > past.first_block()) --number;
  std::vector<TimeMark> found;
  for (size_t i = 0; i < kRecordsPerStepMax() && number < past.next_block(); ++i, ++number) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<TimeMark> marks, ReadMarkBlock(reader, number));
    for (const TimeMark& mark : marks) {
      if (mark.timestamp >= from) found.push_back(mark);
    }
  }
  return found;
}

absl::StatusOr<v1::CatalogVersion> ReadCatalogVersion(const env::KvReader& reader,
                                                      uint64_t number) {
  return ReadNumbered<v1::CatalogVersion>(reader, "version of the schema and the users",
                                          CatalogKey(number));
}

}  // namespace graphdb::shard
