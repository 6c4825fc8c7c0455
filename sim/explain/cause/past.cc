#include "sim/explain/cause/past.h"

#include <algorithm>

#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/storage/element_keys.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim::cause {
namespace {

using OpKind = env::KvBatch::Kind;
using storage::Tag;

bool SplitVersion(absl::string_view key, absl::string_view* logical, Timestamp* ts) {
  if (key.size() < storage::kKeyHeadBytes) return false;
  const Tag tag = storage::TagOfKey(key);
  return (tag == Tag::kNode || tag == Tag::kEdge || tag == Tag::kRelationship) &&
         storage::SplitVersionedKey(key, logical, ts);
}

// The number of `writes` at or before `position`.
size_t CountThrough(const std::vector<const Write*>& writes, size_t position) {
  const auto within = [position](const Write* write) { return write->position <= position; };
  return static_cast<size_t>(std::partition_point(writes.begin(), writes.end(), within) -
                             writes.begin());
}

}  // namespace

bool SameContent(const Version* a, const Version* b) {
  return Exists(a) == Exists(b) && (!Exists(a) || a->value == b->value);
}

const Version* Newest(const Versions& versions, Timestamp at,
                      absl::FunctionRef<bool(const Version&)> counts) {
  const Version* newest = nullptr;
  for (const Version& version : versions) {
    if (version.ts > at || (newest != nullptr && version.ts < newest->ts)) continue;
    if (counts(version)) newest = &version;
  }
  return newest;
}

const Version* Stored(const Versions& versions, Timestamp at, size_t position) {
  return Newest(versions, at, [position](const Version& version) {
    return version.written <= position && (version.removed == kEnd || version.removed > position);
  });
}

const std::string* PutValue(const Write& write, absl::string_view key) {
  const std::string* value = nullptr;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    if (op.kind == OpKind::kPut && op.key == key) value = &op.value;
  }
  return value;
}

Past::Past(const Journal& journal) : journal_(journal) {
  for (const Write& write : journal.writes()) {
    if (!write.first) continue;
    Database& database = databases_[static_cast<size_t>(write.db)];
    database.history.push_back(&write);
    if (PutValue(write, shard::StateKey(write.group)) != nullptr) {
      database.state_writes[write.group].push_back(&write);
    }
    AddVersions(write, &database);
  }
}

void Past::AddVersions(const Write& write, Database* database) const {
  const v1::ShardCommand command = CommandOf(write);
  const bool copies = write.kind != Write::Kind::kEntry || command.has_control() ||
                      command.has_import() || command.has_adopt();
  const auto remove = [&](Version& version) {
    if (version.removed != kEnd) return;
    version.removed = write.position;
    version.collected = !copies;
  };
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    if (op.kind == OpKind::kDeleteRange) {
      auto it = database->keys.lower_bound(op.key);
      for (; it != database->keys.end() && it->first < op.value; ++it) {
        std::for_each(it->second.begin(), it->second.end(), remove);
      }
      continue;
    }
    absl::string_view logical;
    Timestamp ts;
    if (!SplitVersion(op.key, &logical, &ts)) continue;
    Versions& versions = database->keys[std::string(logical)];
    const Version put{.ts = ts,
                      .tombstone = storage::IsTombstone(op.key, op.value).value_or(true),
                      .value = absl::ClippedSubstr(op.value, 1),
                      .written = write.position,
                      .by_client = !copies};
    bool adds = op.kind == OpKind::kPut;
    for (Version& version : versions) {
      if (version.ts != ts || version.removed != kEnd) continue;
      adds = adds && !SameContent(&version, &put);
      if (adds || op.kind == OpKind::kDelete) remove(version);
    }
    if (adds) versions.push_back(put);
  }
}

size_t Past::PositionAt(uint64_t event) const {
  const std::deque<Write>& writes = journal_.writes();
  const auto after = std::partition_point(writes.begin(), writes.end(),
                                          [event](const Write& w) { return w.event <= event; });
  return after == writes.begin() ? 0 : std::prev(after)->position;
}

const Versions& Past::VersionsOf(Db db, const std::string& key) const {
  const auto found = keys(db).find(key);
  return found == keys(db).end() ? no_versions_ : found->second;
}

ShardId Past::ShardOf(Db db, absl::string_view logical_key) const {
  return shard::ShardMap::Equal(std::max<uint32_t>(journal_.shards(db), 1u))
      .ShardOf(storage::SlotOfKey(logical_key));
}

const std::vector<const Write*>& Past::StateWrites(Db db, ShardId group) const {
  const auto found = Of(db).state_writes.find(group);
  return found == Of(db).state_writes.end() ? no_writes_ : found->second;
}

void Past::LoadState(Db db, ShardId group, size_t position,
                     google::protobuf::Message* state) const {
  const std::vector<const Write*>& writes = StateWrites(db, group);
  const size_t count = CountThrough(writes, position);
  if (count == 0) return;
  const std::string& bytes = *PutValue(*writes[count - 1], shard::StateKey(group));
  if (!shard::ParseRecord("state", bytes, state).ok()) state->Clear();
}

v1::ShardStateRecord Past::ShardAt(Db db, ShardId shard, size_t position) const {
  v1::ShardStateRecord state;
  LoadState(db, shard, position, &state);
  return state;
}

v1::MetaStateView Past::MetaAt(Db db, size_t position) const {
  v1::MetaStateView state;
  LoadState(db, kMetaGroup, position, &state);
  return state;
}

v1::LiveState Past::MigrationAt(size_t position) const {
  v1::LiveState state;
  if (!state.ParseFromString(MetaAt(Db::kCluster, position).live().state())) state.Clear();
  return state;
}

v1::ShardCommand Past::CommandOf(const Write& write) const {
  v1::ShardCommand command;
  if (write.kind != Write::Kind::kEntry || write.group == kMetaGroup) return command;
  const LogEntry* const logged = journal_.FindEntry(write.db, write.group, write.index);
  if (logged == nullptr || logged->entry.kind != raft::EntryKind::kNormal) return command;
  if (!command.ParseFromString(logged->entry.data)) command.Clear();
  return command;
}

void Past::WithStoreAt(Db db, size_t position,
                       absl::FunctionRef<void(const env::KvReader&)> read) const {
  storage::MemoryKv store;
  for (const Write* write : history(db)) {
    if (write->position > position) break;
    store.Write(write->group, write->index, write->batch).IgnoreError();
  }
  read(store);
}

const Write* Past::FindTurn(Db db, size_t position,
                            absl::FunctionRef<bool(const env::KvReader&)> is_wrong) const {
  const std::vector<const Write*>& writes = history(db);
  const auto wrong_after = [&](size_t count) {
    bool found = false;
    if (count == 0) return found;
    WithStoreAt(db, writes[count - 1]->position,
                [&](const env::KvReader& store) { found = is_wrong(store); });
    return found;
  };
  size_t wrong = CountThrough(writes, position);
  if (wrong == 0) return nullptr;
  // Steps back in growing strides to a right state, and then bisects the last stride.
  size_t right = wrong - 1;
  for (size_t stride = 2; wrong_after(right); stride *= 2) {
    wrong = right;
    right -= std::min(stride, right);
  }
  while (wrong - right > 1) {
    const size_t middle = right + (wrong - right) / 2;
    (wrong_after(middle) ? wrong : right) = middle;
  }
  return writes[wrong - 1];
}

}  // namespace graphdb::sim::cause
