#include "core/shard/change_log.h"

#include <memory>
#include <string>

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

}  // namespace graphdb::shard
