// Past: the committed state of each database at any point of a journal. A point is a position in
// Journal::writes(), and the state at it includes the write at that position.
//
// Immutable after construction; thread-safe.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "proto/live.pb.h"
#include "proto/records.pb.h"
#include "sim/explain/cause/journal.h"

namespace graphdb::sim::cause {

inline constexpr size_t kEnd = std::numeric_limits<size_t>::max();

// One stored version of a node or of one of the three keys of a relationship.
struct Version {
  Timestamp ts;
  bool tombstone = false;
  absl::string_view value;
  size_t written = 0;
  size_t removed = kEnd;
  bool by_client = false;  // committed on this database, and not copied to it
  bool collected = false;  // removed by garbage collection
};
using Versions = std::vector<Version>;

// These accept null, which stands for an element that does not exist.
inline bool Exists(const Version* version) { return version != nullptr && !version->tombstone; }
bool SameContent(const Version* a, const Version* b);

// The newest version at or below `at` among those that `counts` accepts, or null.
const Version* Newest(const Versions& versions, Timestamp at,
                      absl::FunctionRef<bool(const Version&)> counts);
// The same among the versions that are stored at `position`.
const Version* Stored(const Versions& versions, Timestamp at, size_t position);

// The value that the batch puts under `key`, or null.
const std::string* PutValue(const Write& write, absl::string_view key);

class Past {
 public:
  // `journal` outlives it.
  explicit Past(const Journal& journal);

  const Journal& journal() const { return journal_; }
  const Write& write(size_t position) const { return journal_.writes()[position]; }
  // The writes that make up the database's history, in order.
  const std::vector<const Write*>& history(Db db) const { return Of(db).history; }
  // The position of the last write of `event` or before it.
  size_t PositionAt(uint64_t event) const;

  // By logical key.
  const std::map<std::string, Versions>& keys(Db db) const { return Of(db).keys; }
  const Versions& VersionsOf(Db db, const std::string& key) const;
  ShardId ShardOf(Db db, absl::string_view logical_key) const;

  // The writes of the group's state record, in order.
  const std::vector<const Write*>& StateWrites(Db db, ShardId group) const;
  v1::ShardStateRecord ShardAt(Db db, ShardId shard, size_t position) const;
  v1::MetaStateView MetaAt(Db db, size_t position) const;
  v1::LiveState MigrationAt(size_t position) const;
  // Empty unless the write applies a command of a shard.
  v1::ShardCommand CommandOf(const Write& write) const;

  void WithStoreAt(Db db, size_t position,
                   absl::FunctionRef<void(const env::KvReader&)> read) const;
  // Returns a write before which `is_wrong` is false and after which it is true, preferring the
  // ones close to `position`, or null. Requires that it is true at `position`.
  const Write* FindTurn(Db db, size_t position,
                        absl::FunctionRef<bool(const env::KvReader&)> is_wrong) const;

 private:
  struct Database {
    std::vector<const Write*> history;
    std::map<std::string, Versions> keys;
    std::map<ShardId, std::vector<const Write*>> state_writes;
  };

  const Database& Of(Db db) const { return databases_[static_cast<size_t>(db)]; }
  void AddVersions(const Write& write, Database* database) const;
  void LoadState(Db db, ShardId group, size_t position, google::protobuf::Message* state) const;

  const Journal& journal_;
  Database databases_[2];
  const Versions no_versions_;
  const std::vector<const Write*> no_writes_;
};

}  // namespace graphdb::sim::cause
