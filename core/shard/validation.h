// Validation: what a transaction's part touches on a shard, and whether it may
// commit there: rules T1 (versions; for intents see intents.h) and T8 (graph constraints).
//
// Place: ShardStateMachine validates with it when an entry is applied.
//
// Pure functions over a reader. Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/edge_changes.h"
#include "core/storage/keys.h"
#include "core/storage/node_cache.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Everything a part touches: what was read and written, and what the graph
// constraints of its writes look at (rule T1, first sentence).
// It points into the part.
struct Touched {
  using Writes = std::vector<const v1::TxnWrite*>;

  std::vector<std::string> reads;  // sorted; none is also written
  std::vector<storage::KeyRange> ranges;
  Writes writes;  // sorted by key

  // The first write at or after `key`.
  Writes::const_iterator FirstWriteFrom(absl::string_view key) const;
  const v1::TxnWrite* WriteOf(absl::string_view key) const;  // null: there is none
  // How many of the keys and ranges are of edges, not counting those that are created.
  size_t StoredEdges() const;
};

// kInvalidArgument where a key is not a logical key, a range is not one of
// logical keys, or a write comes twice.
absl::StatusOr<Touched> Touch(const v1::TxnPart& part);
absl::StatusOr<storage::KeyRange> CheckRange(const v1::KeyRange& range);
// kInvalidArgument for what isn't a whole logical key.
absl::Status CheckKey(absl::string_view key);

// False where a slot that is touched is not in `slots`.
bool Owns(const storage::SlotSet& slots, const Touched& touched);
bool OwnsKey(const storage::SlotSet& slots, absl::string_view logical_key);
bool OwnsRange(const storage::SlotSet& slots, const storage::KeyRange& range);

// What the newest versions of the touched keys say. Each key is looked up once, in key order.
struct KeyVersions {
  std::optional<std::string> newer;  // a key with a version above start_ts; the rest is then unset
  std::vector<bool> reads_live;      // as Touched::reads
  std::vector<bool> writes_live;     // as Touched::writes
};
struct LookUpOptions {
  storage::NodeCache* nodes = nullptr;
  // The edges of a new relationship are taken to have no versions. Their keys contain its id, and
  // the same transaction creates the record of that id, which is looked up.
  bool skips_new_edges = false;
  // The record of a deleted relationship's id is not looked up if the part has its outgoing edge.
  bool skips_deleted_ids = false;
  // No unique key has a version above the start, so only those that are created are looked up.
  bool keys_unchanged = false;
  // Likewise for the edges that it rules out. May be null.
  const EdgeChanges* edges = nullptr;
};
absl::StatusOr<KeyVersions> LookUpKeys(const env::KvReader& reader, Timestamp start_ts,
                                       const Touched& touched, const LookUpOptions& options = {});

// Rule T8 on the newest committed state with the part's writes on top; what is violated, for
// people. Sound at any later time while the intents stand. Of a node's relationships it reads
// `edge_page` at once. If `own_nodes`, earlier pieces have write intents on nodes; the caller has
// found no foreign intent on what is touched.
absl::StatusOr<std::optional<std::string>> Violation(const env::KvReader& reader,
                                                     const v1::TxnPart& part,
                                                     const Touched& touched,
                                                     const KeyVersions& versions, bool own_nodes,
                                                     uint32_t edge_page);

}  // namespace graphdb::shard
