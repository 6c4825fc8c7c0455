// CopyCheck: checks a copy of the whole graph, which is read in pages from the shards' leaders,
// against a source that did not come through the same iterators (rule K1).
//
//   CopyCheck check(context, CopyCheck::Extent::kElements);
//   status = co_await check.Begin(read, /*from_start=*/true);
//   ... for each page: check.NotePage(shard, tag, response) ...
//   while (!*co_await check.Conclude()) {}
//
// Invariants:
//   1. The second source is each shard's counts at the copy's timestamp. They are read first,
//      because a shard can tell them only for a recent timestamp (rule X4).
//   2. If a shard has none, every node that served one of its pages verifies the files with the
//      shard's elements, after the last page. Nodes of a release without this rule are not asked.
//   3. A mismatch stops no node, because pages and counts may come from different replicas.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "core/storage/keys.h"
#include "proto/client.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::control {

class CopyCheck {
 public:
  enum class Extent : uint8_t {
    kNodes,
    kRelationships,
    kElements,  // both
    kAllKeys,   // also the in edge and the record by id of each relationship
  };

  // Continues from `tally`, which may come from a client. One that does not fit is ignored.
  CopyCheck(const Context& context, Extent extent, v1::CopyTally tally = {});

  // `read` has the timestamp and the flags of the pages. Does nothing if the check has begun. A
  // check that does not see the pages `from_start` cannot use counts.
  Task<absl::Status> Begin(v1::ReadRequest read, bool from_start);
  // `page` answers a read with `for_copy` and one range of keys with this tag.
  absl::Status NotePage(ShardId shard, storage::Tag tag, const v1::ReadResponse& page);
  // After the last page. Returns false, within a second, while files are being verified; call it
  // again then. kDataLoss if the copy is not complete.
  Task<absl::StatusOr<bool>> Conclude();

  const v1::CopyTally& tally() const { return tally_; }

 private:
  absl::Status CompareCounts(ShardId shard) const;
  // Whether the copy has three keys for each relationship, if it is meant to.
  bool HasAllKeys() const;

  const Context& context_;
  const Extent extent_;
  v1::CopyTally tally_;
};

}  // namespace graphdb::cluster::control
