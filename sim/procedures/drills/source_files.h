// SourceFiles: three imaginary sources with a few elements that change at every moment, and the
// snapshots and deltas that they would write. Source 1 is a later history of source 0, and source 2
// is another database. Moments count from 1.
//
// Plain value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/env/random.h"
#include "core/snapshot/snapshot_lines.h"
#include "core/storage/digest.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class SourceFiles {
 public:
  struct File {
    uint32_t source = 0;
    snapshot::SnapshotHeader header;
    std::string bytes;
    storage::GraphDigest digest;
  };

  explicit SourceFiles(Random& rng);

  // Mostly a file that could follow a copy of `source` that is complete through `through`.
  File Draw(uint32_t source, Timestamp through, bool full, Random& rng) const;
  // `from` is 0 for a full snapshot.
  File Write(uint32_t source, Timestamp from, Timestamp to, bool with_users) const;
  // Every key of the graph: also the in edges and the records of relationships by id.
  const VersionHistory::State& At(uint32_t source, Timestamp at) const {
    return states_[source].at(at);
  }

 private:
  std::vector<std::map<Timestamp, VersionHistory::State>> states_;
};

// What SourceFiles::At is compared with.
VersionHistory::State StoredAt(const env::KvReader& engine, Timestamp at);

}  // namespace graphdb::sim
