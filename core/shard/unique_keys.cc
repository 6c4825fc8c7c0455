#include "core/shard/unique_keys.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

constexpr Hash128 kUniqueHashKey{0x6772617068646220, 0x756e697175652031};

std::string KeyWriteKey(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "key-write");
}

absl::StatusOr<Timestamp> NewestKeyWrite(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> value, reader.Get(KeyWriteKey(shard)));
  if (!value.has_value()) return Timestamp();
  if (value->size() != sizeof(uint64_t)) {
    return absl::DataLossError("the timestamp of the newest unique key is malformed");
  }
  return Timestamp(LoadBig64(value->data()));
}

struct KeyBuilder {
  uint64_t session = 0;
  Timestamp newest;
};

std::string KeyBuilderKey(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "key-builder");
}

absl::StatusOr<KeyBuilder> LastKeyBuilder(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> value,
                           reader.Get(KeyBuilderKey(shard)));
  if (!value.has_value()) return KeyBuilder();
  if (value->size() != 2 * sizeof(uint64_t)) {
    return absl::DataLossError("the record of the newest batch of unique keys is malformed");
  }
  return KeyBuilder{LoadBig64(value->data()),
                    Timestamp(LoadBig64(value->data() + sizeof(uint64_t)))};
}

}  // namespace

uint64_t KeyGeneration(uint64_t revision, uint32_t n) {
  GRAPHDB_CHECK_LT(n, kSetsPerRevision);
  return revision * kSetsPerRevision + n;
}

uint64_t GenerationOfKey(absl::string_view unique_key) {
  return LoadBig64(unique_key.data() + unique_key.size() - sizeof(uint64_t));
}

std::string UniqueKeyOf(absl::string_view exact, uint64_t generation) {
  return storage::UniqueKey(KeyedHash128(kUniqueHashKey, exact), generation);
}

absl::StatusOr<std::optional<Hash128>> HashOfValues(
    absl::string_view record, const google::protobuf::RepeatedPtrField<std::string>& properties) {
  std::string exact;
  for (const std::string& name : properties) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value, graph::DecodeNodeProperty(record, name));
    if (value.is_null()) return std::nullopt;
    graph::AppendExactKey(value, &exact);
  }
  return KeyedHash128(kUniqueHashKey, exact);
}

std::string EncodeHolder(ElementId node) {
  std::string value;
  PutBig64(&value, node.value());
  return value;
}

std::optional<ElementId> DecodeHolder(absl::string_view value) {
  if (value.size() != sizeof(uint64_t)) return std::nullopt;
  return ElementId(LoadBig64(value.data()));
}

bool VouchesFor(const v1::IndexState& state, uint64_t generation) {
  return generation / kSetsPerRevision > state.schema_revision() ||
         absl::c_linear_search(state.key_generations(), generation);
}

void FollowKeySets(const v1::Schema& schema, v1::IndexState* state) {
  google::protobuf::RepeatedField<uint64_t> kept;
  for (const v1::KeySet& set : schema.key_sets()) {
    if (!set.retired() && VouchesFor(*state, set.generation())) kept.Add(set.generation());
  }
  state->mutable_key_generations()->Swap(&kept);
}

absl::StatusOr<Timestamp> NewestForeignKeyWrite(const env::KvReader& reader, ShardId shard,
                                                uint64_t session) {
  GRAPHDB_ASSIGN_OR_RETURN(const Timestamp newest, NewestKeyWrite(reader, shard));
  GRAPHDB_ASSIGN_OR_RETURN(const KeyBuilder last, LastKeyBuilder(reader, shard));
  return last.session == session ? newest : std::max(newest, last.newest);
}

absl::Status NoteKeyBatch(const env::KvReader& reader, ShardId shard, uint64_t session,
                          Timestamp ts, env::KvBatch* batch) {
  if (GRAPHDB_MUTANT("rule-X7.notes-key-batches")) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const KeyBuilder last, LastKeyBuilder(reader, shard));
  std::string value;
  PutBig64(&value, session);
  PutBig64(&value, std::max(ts, last.newest).value());
  batch->Put(KeyBuilderKey(shard), std::move(value));
  return last.session == session ? absl::OkStatus()
                                 : NoteKeyWrite(reader, shard, last.newest, batch);
}

absl::Status NoteKeyWrite(const env::KvReader& reader, ShardId shard, Timestamp ts,
                          env::KvBatch* batch) {
  GRAPHDB_ASSIGN_OR_RETURN(const Timestamp newest, NewestKeyWrite(reader, shard));
  if (ts <= newest || GRAPHDB_MUTANT("rule-X7.notes-key-writes")) return absl::OkStatus();
  std::string value;
  PutBig64(&value, ts.value());
  batch->Put(KeyWriteKey(shard), std::move(value));
  return absl::OkStatus();
}

}  // namespace graphdb::shard
