// LiveDigest: maintains a shard's digest during a live migration, so that a cutover can compare
// both sides without reading their graphs.
//
// The digest is the sum of a keyed hash of the key and the value of each newest version that is not
// a tombstone. It covers all three keys of a relationship, and no timestamps.
//
// Invariants:
//   1. The digest covers exactly the keys below its cursor. Extend moves the cursor, and every
//      write is reported to NoteWrite.
//   2. Versions may be reported in any order and more than once.
//   3. A digest that awaits a scan has no cursor, and counts every write. It therefore differs from
//      the true digest by a constant, which any snapshot of any replica shows.
//
// Lives for one log entry; `reader` does not show that entry's writes. Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"
#include "core/storage/packed_versions.h"
#include "core/storage/slots.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

class LiveDigest {
 public:
  LiveDigest(const env::KvReader& reader, v1::ShardDigest* digest)
      : reader_(reader), digest_(digest) {}

  // The bytes of `version` must outlive this object.
  absl::Status NoteWrite(const storage::VersionView& version);
  // Instead of NoteWrite, for a key below the cursor that has no other version.
  void NoteOnlyVersion(const storage::VersionView& version);
  // Adds up to `entries_max` more keys of `slots`.
  absl::Status Extend(const storage::SlotSet& slots, uint32_t entries_max);

 private:
  void Count(absl::string_view key, absl::string_view value, bool add);

  const env::KvReader& reader_;
  v1::ShardDigest* const digest_;
  std::map<absl::string_view, storage::VersionView>
      newest_;          // of the keys that this entry has written
  std::string hashed_;  // reused by Count
};

// What has to be added to `part` to get `whole`. The counts wrap around.
v1::ShardDigest DigestDifference(const v1::ShardDigest& whole, const v1::ShardDigest& part);

// Adds a shard's digest to that of a whole database, which starts out complete.
void AddDigest(const v1::ShardDigest& shard, v1::ShardDigest* sum);

}  // namespace graphdb::shard
