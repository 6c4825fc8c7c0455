#include "core/shard/records.h"

#include <utility>

namespace graphdb::shard {
namespace {

using storage::ShardKey;
using storage::Tag;

std::string MetaKey(ShardId shard, absl::string_view kind, std::initializer_list<uint64_t> fields) {
  std::string key = ShardKey(Tag::kShardMeta, shard, kind);
  key.reserve(key.size() + fields.size() * sizeof(uint64_t));
  for (const uint64_t field : fields) PutBig64(&key, field);
  return key;
}

constexpr absl::string_view kState = "state";
constexpr absl::string_view kPrepared = "prepared/";
constexpr absl::string_view kDedupe = "dedupe/";
constexpr absl::string_view kAge = "age/";
constexpr absl::string_view kFence = "fence/";
constexpr absl::string_view kFenceAge = "fence-age/";
constexpr absl::string_view kDropped = "dropped/";
constexpr absl::string_view kPending = "pending/";
constexpr absl::string_view kPiece = "piece/";

constexpr size_t kNodeOffset = storage::kKeyHeadBytes + 2;  // in an edge's key, after the slot
constexpr size_t kEdgePrefixBytes = kNodeOffset + 8;

std::string EdgeRangeIntentPrefix(absl::string_view edge_key) {
  return storage::SlotKey(Tag::kSlotMeta, storage::SlotOfKey(edge_key),
                          absl::StrCat("Q", EdgePrefixOf(edge_key).substr(kNodeOffset)));
}

}  // namespace

std::string StateKey(ShardId shard) { return MetaKey(shard, kState, {}); }

std::string TxnRecordKey(Slot home, Timestamp start_ts) {
  std::string suffix;
  PutBig64(&suffix, start_ts.value());
  return storage::SlotKey(Tag::kTxnRecord, home, suffix);
}

std::string PreparedKey(ShardId shard, Timestamp start_ts) {
  return MetaKey(shard, kPrepared, {start_ts.value()});
}

std::string PieceKey(ShardId shard, Timestamp start_ts, uint32_t piece) {
  return MetaKey(shard, kPiece, {start_ts.value(), piece});
}

std::string DedupeKey(ShardId shard, uint64_t session, uint64_t sequence) {
  return MetaKey(shard, kDedupe, {session, sequence});
}

std::string DedupeAgeKey(ShardId shard, Timestamp commit_ts, uint64_t session, uint64_t sequence) {
  return MetaKey(shard, kAge, {commit_ts.value(), session, sequence});
}

std::string FenceKey(ShardId shard, uint64_t session, uint64_t sequence) {
  return MetaKey(shard, kFence, {session, sequence});
}

std::string FenceAgeKey(ShardId shard, Timestamp fence_ts, uint64_t session, uint64_t sequence) {
  return MetaKey(shard, kFenceAge, {fence_ts.value(), session, sequence});
}

std::string DroppedKey(ShardId shard, uint64_t session) {
  return MetaKey(shard, kDropped, {session});
}

std::string PendingKey(ShardId shard, uint64_t session, uint64_t sequence, Timestamp start_ts) {
  return MetaKey(shard, kPending, {session, sequence, start_ts.value()});
}

std::string EncodePending(const v1::TxnId& txn) {
  std::string out;
  PutBig16(&out, static_cast<uint16_t>(txn.home_slot()));
  PutBig64(&out, txn.attempt_ts());
  PutBig32(&out, txn.attempt());
  return out;
}

absl::StatusOr<v1::TxnId> DecodePending(absl::string_view key, absl::string_view value) {
  constexpr size_t kFields = 3 * 8;
  ByteReader in(value);
  uint16_t home = 0;
  uint64_t attempt_ts = 0;
  uint32_t attempt = 0;
  if (!in.Big16(&home) || !in.Big64(&attempt_ts) || !in.Big32(&attempt) || !in.empty() ||
      key.size() < kFields) {
    return absl::DataLossError("pending: malformed record");
  }
  const char* const fields = key.data() + key.size() - kFields;
  v1::TxnId txn;
  txn.set_session(LoadBig64(fields));
  txn.set_sequence(LoadBig64(fields + 8));
  txn.set_start_ts(LoadBig64(fields + 16));
  txn.set_home_slot(home);
  txn.set_attempt_ts(attempt_ts);
  txn.set_attempt(attempt);
  return txn;
}

storage::KeyRange PreparedRange(ShardId shard) {
  return storage::PrefixRange(MetaKey(shard, kPrepared, {}));
}
storage::KeyRange DedupeAgeRange(ShardId shard) {
  return storage::PrefixRange(MetaKey(shard, kAge, {}));
}
storage::KeyRange FenceAgeRange(ShardId shard) {
  return storage::PrefixRange(MetaKey(shard, kFenceAge, {}));
}
storage::KeyRange PendingRange(ShardId shard, uint64_t session, uint64_t sequence) {
  return storage::PrefixRange(MetaKey(shard, kPending, {session, sequence}));
}

absl::StatusOr<RequestAge> ParseAgeKey(absl::string_view key) {
  constexpr size_t kFields = 3 * 8;
  if (key.size() < kFields) return absl::DataLossError("age of a request: key too short");
  const char* fields = key.data() + key.size() - kFields;
  return RequestAge{Timestamp(LoadBig64(fields)), LoadBig64(fields + 8), LoadBig64(fields + 16)};
}

std::string WriteIntentKey(absl::string_view logical_key) {
  return storage::WrapKey(Tag::kWriteIntent, logical_key);
}

std::string ReadIntentKey(absl::string_view logical_key, Timestamp start_ts) {
  std::string suffix;
  PutBig64(&suffix, start_ts.value());
  return storage::WrapKey(Tag::kReadIntent, logical_key, suffix);
}

storage::KeyRange ReadIntentsOf(absl::string_view logical_key) {
  return storage::PrefixRange(storage::WrapKey(Tag::kReadIntent, logical_key));
}

std::string RangeIntentKey(const v1::KeyRange& range, Timestamp start_ts, uint32_t number) {
  std::string suffix;
  PutBig64(&suffix, start_ts.value());
  PutBig32(&suffix, number);
  return storage::SlotKey(Tag::kRangeIntent, storage::SlotOfKey(range.begin()), suffix);
}

absl::string_view EdgePrefixOf(absl::string_view edge_key) {
  return edge_key.substr(0, kEdgePrefixBytes);
}

bool IsWithinEdgesOfNode(const storage::KeyRange& range) {
  return range.begin.size() >= kEdgePrefixBytes &&
         range.begin[storage::kKeyHeadBytes - 1] == static_cast<char>(Tag::kEdge) &&
         range.end <= storage::PrefixRange(std::string(EdgePrefixOf(range.begin))).end;
}

std::string EdgeRangeIntentKey(absl::string_view begin, Timestamp start_ts, uint32_t number) {
  std::string key = EdgeRangeIntentPrefix(begin);
  PutBig64(&key, start_ts.value());
  PutBig32(&key, number);
  return key;
}

storage::KeyRange EdgeRangeIntentsOf(absl::string_view edge_key) {
  return storage::PrefixRange(EdgeRangeIntentPrefix(edge_key));
}

absl::StatusOr<Timestamp> StartOfReadIntent(absl::string_view engine_key) {
  if (engine_key.size() < 8) return absl::DataLossError("read intent: key too short");
  return Timestamp(LoadBig64(engine_key.data() + engine_key.size() - 8));
}

absl::Status ParseRecord(absl::string_view what, absl::string_view bytes,
                         google::protobuf::MessageLite* message) {
  if (bytes.empty()) return absl::DataLossError(absl::StrCat(what, ": empty record"));
  if (bytes[0] != kRecordFormat) {
    return absl::UnimplementedError(absl::StrCat(what, ": record format ", int{bytes[0]}));
  }
  if (!message->ParseFromArray(bytes.data() + 1, static_cast<int>(bytes.size() - 1))) {
    return absl::DataLossError(absl::StrCat(what, ": malformed record"));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
