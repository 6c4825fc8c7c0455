#include "core/shard/change_log.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

std::string ChangeKey(ShardId shard, uint64_t number) {
  std::string suffix;
  PutBig64(&suffix, number);
  return storage::ShardKey(storage::Tag::kChangeLog, shard, suffix);
}

absl::Status NotStored(uint64_t number) {
  return absl::UnavailableError(
      absl::StrCat("record ", number, " of the change log is not stored on this replica"));
}

}  // namespace

void AppendChange(ShardId shard, v1::ChangeRecord record, v1::ChangeLogState* log,
                  env::KvBatch* batch) {
  record.set_number(log->next());
  batch->Put(ChangeKey(shard, record.number()), EncodeRecord(record));
  log->set_next(record.number() + 1);
}

void TrimChanges(ShardId shard, uint64_t first, v1::ChangeLogState* log, env::KvBatch* batch) {
  if (first <= log->first()) return;
  batch->DeleteRange(ChangeKey(shard, log->first()), ChangeKey(shard, first));
  log->set_first(first);
}

absl::StatusOr<v1::ChangePage> ReadChanges(ShardId shard, const env::KvReader& reader,
                                           const v1::ReadChanges& range, ChangePageLimits limits) {
  v1::ChangePage page;
  if (range.first() >= range.end()) return page;
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(ChangeKey(shard, range.first()), ChangeKey(shard, range.end()));
  size_t bytes = 0;
  for (size_t records = 0; it->Valid() && records < limits.records; it->Next(), ++records) {
    bytes += it->value().size();
    if (records > 0 && bytes > limits.bytes) break;
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("change record", it->value(), page.add_records()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return page;
}

absl::StatusOr<v1::ChangeRecord> ReadChange(ShardId shard, const env::KvReader& reader,
                                            uint64_t number) {
  GRAPHDB_ASSIGN_OR_RETURN(
      std::optional<v1::ChangeRecord> record,
      GetRecord<v1::ChangeRecord>(reader, "change record", ChangeKey(shard, number)));
  if (!record.has_value()) return NotStored(number);
  GRAPHDB_CHECK_SIM(record->number() == number);
  return *std::move(record);
}

absl::StatusOr<uint64_t> FirstChangeAbove(ShardId shard, const env::KvReader& reader,
                                          uint64_t first, uint64_t end, Timestamp timestamp) {
  while (first < end) {
    const uint64_t middle = first + (end - first) / 2;
    GRAPHDB_ASSIGN_OR_RETURN(const v1::ChangeRecord record, ReadChange(shard, reader, middle));
    if (record.highest() > timestamp.value()) {
      end = middle;
    } else {
      first = middle + 1;
    }
  }
  return first;
}

absl::StatusOr<v1::ChangePage> ReadPackedChanges(ShardId shard, const env::KvReader& reader,
                                                 const v1::ReadChanges& range,
                                                 ChangePageLimits limits) {
  uint64_t first = range.first();
  if (range.above() != 0) {
    GRAPHDB_ASSIGN_OR_RETURN(
        first, FirstChangeAbove(shard, reader, first, range.end(), Timestamp(range.above())));
  }
  v1::ChangePage page;
  page.set_next(first);
  if (first >= range.end()) return page;
  std::string& packed = *page.mutable_packed();
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(ChangeKey(shard, first), ChangeKey(shard, range.end()));
  for (; it->Valid() && page.next() - first < limits.records; it->Next()) {
    if (LoadBig64(it->key().end() - sizeof(uint64_t)) != page.next()) break;
    if (!packed.empty() && packed.size() + it->value().size() > limits.bytes) break;
    PutBytes(&packed, it->value());
    page.set_next(page.next() + 1);
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  if (packed.empty()) return NotStored(first);
  return page;
}

absl::Status ForEachPackedChange(absl::string_view packed,
                                 absl::FunctionRef<absl::Status(const v1::ChangeRecord&)> visit) {
  v1::ChangeRecord record;
  for (ByteReader in(packed); !in.empty();) {
    absl::string_view bytes;
    if (!in.Bytes(&bytes)) return absl::DataLossError("a change record is cut short");
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("change record", bytes, &record));
    GRAPHDB_RETURN_IF_ERROR(visit(record));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
