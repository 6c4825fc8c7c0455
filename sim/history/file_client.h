// FileClient: the oracle `delta`. An operator takes many snapshots and deltas, on any base, and
// lists and releases their holds. Each file must have the versions of its timestamps, and a delta
// must not be refused while a hold has its changes.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/snapshot/snapshot_lines.h"
#include "sim/history/caller.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class FileClient {
 public:
  explicit FileClient(Caller& caller) : caller_(caller) {}

  Task<void> Run();
  MaybeViolation Judge(const VersionHistory& model) const;

 private:
  struct File {
    snapshot::SnapshotHeader header;
    std::map<Timestamp, VersionHistory::State> commits;
    bool held = false;      // its hold was finished, and the operator has not tried to release it
    bool released = false;  // the release has succeeded
    size_t deltas = 0;      // requested until then
  };

  // The database releases some of many holds of deltas (rule C5).
  bool HasOwnHold(const File& file) const;
  Task<bool> Take(v1::SnapshotRequest request, Timestamp base, bool must_succeed);
  Task<bool> TakeDelta();
  Task<bool> AskForHolds(bool releases);

  Caller& caller_;
  std::vector<File> files_;
  size_t deltas_ = 0;
};

}  // namespace graphdb::sim
