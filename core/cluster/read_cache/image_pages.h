// ImagePages: the pages of one part of an image from all shards, round by round (rule R1).
//
// The leader of a shard gives the first page, after it has waited for earlier writers. A replica on
// this node gives the further pages of a scan, once it has applied as much as the leader had.
//
// Errors: kOutOfRange if a shard cannot give such pages, kFailedPrecondition if its data is no
// longer what the earlier pages came from, and those of a read.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::read_cache {

using Lineages = std::map<ShardId, std::string>;  // as in ImagePage
using Pages = std::vector<v1::ImagePage>;

struct ImageSource {
  const control::Context& context;
  txn::ShardClient& shards;
};

class ImagePages {
 public:
  // It adds the lineages that are missing, and checks the others.
  ImagePages(ImageSource source, v1::ReadRequest request, Lineages* lineages);

  bool done() const { return open_.empty(); }
  txn::AsyncOr<Pages> Next();

 private:
  struct Cursor {
    ShardId shard;
    std::string from;
    LogIndex applied;  // 0: the leader has to be asked
  };

  // The page is empty if the replica has turned out not to have it.
  std::optional<Completion<v1::ImagePage>> ReadLocally(const Cursor& cursor) const;
  absl::Status Take(Cursor cursor, v1::ImagePage page, Pages* pages);

  const ImageSource source_;
  const v1::ReadRequest request_;
  Lineages* const lineages_;
  std::deque<Cursor> open_;
};

}  // namespace graphdb::cluster::read_cache
