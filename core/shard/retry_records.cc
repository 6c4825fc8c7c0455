#include "core/shard/retry_records.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"
#include "core/shard/session_marks.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kPageBytesMax{"retry-page-bytes", 1u << 20};

struct Table {
  v1::RetryRecord::Kind kind;
  absl::string_view prefix;
};

// In the order of a listing. A position is the number of a table, followed by a key in it.
constexpr Table kTables[] = {{v1::RetryRecord::COMMITTED, "dedupe/"},
                             {v1::RetryRecord::FENCED, "fence/"},
                             {v1::RetryRecord::DROPPED, "dropped/"}};

v1::RetryRecord RetryOf(v1::RetryRecord::Kind kind, uint64_t session, uint64_t sequence) {
  v1::RetryRecord retry;
  retry.set_kind(kind);
  retry.set_session(session);
  retry.set_sequence(sequence);
  return retry;
}

// `fields` is the part of the key behind the table's prefix.
absl::StatusOr<v1::RetryRecord> Decode(v1::RetryRecord::Kind kind, absl::string_view fields,
                                       absl::string_view value) {
  ByteReader in(fields);
  uint64_t session = 0;
  uint64_t sequence = 0;
  if (!in.Big64(&session) || (kind != v1::RetryRecord::DROPPED && !in.Big64(&sequence))) {
    return absl::DataLossError("the key of a retry record is too short");
  }
  if (kind == v1::RetryRecord::COMMITTED) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record, DecodeRecord<v1::DedupeRecord>("dedupe", value));
    return CommittedRetry(session, sequence, record);
  }
  if (kind == v1::RetryRecord::FENCED) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record, DecodeRecord<v1::FenceRecord>("fence", value));
    return FencedRetry(session, sequence, record);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const auto record, DecodeRecord<v1::DroppedRecord>("dropped", value));
  v1::RetryRecord mark = RetryOf(kind, session, record.sequence());
  mark.set_issued_unix_s(record.issued_unix_s());
  mark.set_held(record.held());
  return mark;
}

absl::Status ListForgotten(ShardId shard, const env::KvReader& reader,
                           v1::ShardControlReply* reply) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state,
                           GetRecord<v1::ShardStateRecord>(reader, "state", StateKey(shard)));
  v1::RetryRecord floors = RetryOf(v1::RetryRecord::FORGOTTEN, 0, 0);
  if (state.has_value()) *floors.mutable_forgotten() = ForgottenBy(*state);
  if (floors.forgotten().ByteSizeLong() != 0) *reply->add_retries() = std::move(floors);
  return absl::OkStatus();
}

// The record has no start timestamp: that of the other side could equal one of this side.
absl::Status StoreResult(ShardId shard, const env::KvReader& reader, const v1::RetryRecord& retry,
                         Timestamp age, uint32_t cluster_version, env::KvBatch* batch) {
  const std::string key = DedupeKey(shard, retry.session(), retry.sequence());
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> stored, reader.Get(key));
  if (stored.has_value()) return absl::OkStatus();
  v1::DedupeRecord record;
  record.set_commit_ts(retry.commit_ts());
  record.set_result(retry.result());
  if (Features{cluster_version}.forgotten_sessions) {
    record.set_issued_unix_s(retry.issued_unix_s());
  }
  PutResult(shard, retry.session(), retry.sequence(), record, age, batch);
  return absl::OkStatus();
}

absl::Status StoreFence(ShardId shard, const env::KvReader& reader,
                        std::pair<uint64_t, uint64_t> request, uint32_t attempt, Timestamp age,
                        env::KvBatch* batch) {
  const auto [session, sequence] = request;
  const std::string key = FenceKey(shard, session, sequence);
  GRAPHDB_ASSIGN_OR_RETURN(const auto stored, GetRecord<v1::FenceRecord>(reader, "fence", key));
  if (stored.has_value() &&
      std::pair(stored->attempt(), stored->fence_ts()) >= std::pair(attempt, age.value())) {
    return absl::OkStatus();
  }
  v1::FenceRecord record;
  record.set_attempt(attempt);
  record.set_fence_ts(age.value());
  batch->Put(key, EncodeRecord(record));
  batch->Put(FenceAgeKey(shard, age, session, sequence), std::string(1, kRecordFormat));
  return absl::OkStatus();
}

}  // namespace

v1::RetryRecord CommittedRetry(uint64_t session, uint64_t sequence,
                               const v1::DedupeRecord& record) {
  v1::RetryRecord retry = RetryOf(v1::RetryRecord::COMMITTED, session, sequence);
  retry.set_commit_ts(record.commit_ts());
  retry.set_result(record.result());
  retry.set_issued_unix_s(record.issued_unix_s());
  return retry;
}

v1::RetryRecord FencedRetry(uint64_t session, uint64_t sequence, const v1::FenceRecord& record) {
  v1::RetryRecord retry = RetryOf(v1::RetryRecord::FENCED, session, sequence);
  retry.set_attempt(record.attempt());
  return retry;
}

absl::Status ListRetryRecords(ShardId shard, const env::KvReader& reader,
                              const v1::ListRetries& page, v1::ShardControlReply* reply) {
  const std::string& after = page.after();
  const size_t first = after.empty() ? 0 : static_cast<uint8_t>(after[0]);
  size_t bytes = 0;
  for (size_t table = first; table < std::size(kTables); ++table) {
    const storage::KeyRange range = storage::PrefixRange(
        storage::ShardKey(storage::Tag::kShardMeta, shard, kTables[table].prefix));
    const bool continues = table == first && !after.empty();
    const std::unique_ptr<env::KvIterator> it =
        reader.Iterate(continues ? range.begin + after.substr(1) + '\0' : range.begin, range.end);
    for (; it->Valid(); it->Next()) {
      const absl::string_view fields = it->key().substr(range.begin.size());
      GRAPHDB_ASSIGN_OR_RETURN(*reply->add_retries(),
                               Decode(kTables[table].kind, fields, it->value()));
      bytes += it->value().size();
      if (static_cast<uint32_t>(reply->retries_size()) >= page.entries_max() ||
          bytes >= kPageBytesMax()) {
        reply->set_retries_after(static_cast<char>(table) + std::string(fields));
        return absl::OkStatus();
      }
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return ListForgotten(shard, reader, reply);
}

absl::Status StoreRetryRecords(ShardId shard, const env::KvReader& reader,
                               const v1::ApplyCopy& copy, Timestamp age,
                               v1::ShardStateRecord* state, env::KvBatch* batch) {
  // The reader does not show this batch, so the records of one request are merged first.
  std::map<std::pair<uint64_t, uint64_t>, uint32_t> attempts;
  MarksBySession marks;
  SessionMarks stored(shard, reader, state, batch);
  for (const v1::RetryRecord& retry : copy.retries()) {
    if (retry.kind() == v1::RetryRecord::COMMITTED && !GRAPHDB_MUTANT("rule-M4.carries-results")) {
      GRAPHDB_RETURN_IF_ERROR(
          StoreResult(shard, reader, retry, age, state->cluster_version(), batch));
    }
    if (retry.kind() == v1::RetryRecord::FENCED && !GRAPHDB_MUTANT("rule-M4.carries-fences")) {
      uint32_t& attempt = attempts[{retry.session(), retry.sequence()}];
      attempt = std::max(attempt, retry.attempt());
    }
    if (retry.kind() == v1::RetryRecord::DROPPED && !GRAPHDB_MUTANT("rule-M4.carries-marks")) {
      v1::DroppedRecord mark;
      mark.set_sequence(retry.sequence());
      mark.set_issued_unix_s(retry.issued_unix_s());
      mark.set_held(retry.held());
      MergeMark(mark, &marks[retry.session()]);
    }
    if (retry.kind() == v1::RetryRecord::FORGOTTEN && !GRAPHDB_MUTANT("rule-M4.carries-floors")) {
      stored.Import(retry.forgotten());
    }
  }
  for (const auto& [request, attempt] : attempts) {
    GRAPHDB_RETURN_IF_ERROR(StoreFence(shard, reader, request, attempt, age, batch));
  }
  return stored.Import(marks);
}

void PutResult(ShardId shard, uint64_t session, uint64_t sequence, const v1::DedupeRecord& record,
               Timestamp age, env::KvBatch* batch) {
  batch->Put(DedupeKey(shard, session, sequence), EncodeRecord(record));
  v1::AgeRecord entry;
  entry.set_issued_unix_s(record.issued_unix_s());
  batch->Put(DedupeAgeKey(shard, age, session, sequence), EncodeRecord(entry));
}

}  // namespace graphdb::shard
