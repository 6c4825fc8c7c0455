// Reads images of the graph from the shards: a whole one, or one from another by the changes in
// between (rules R1 and R2).
//
// Errors: kFailedPrecondition if a shard cannot give the pages, or its data is no longer what the
// earlier pages came from; those of image::ImageEditor; and those of a read.
//
// Deterministic thread only. The pages are decoded on workers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/env/workers.h"
#include "core/storage/image/graph_image.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::statement {

struct DatedImage {
  image::ImageRef image;
  Timestamp ts;
  std::map<ShardId, std::string> lineages;  // as in ImagePage
  uint64_t changed_bytes = 0;               // of the pages of changes that it was made with
};

struct ImageSource {
  txn::ShardClient& shards;
  env::Workers* workers;  // may be null
  int block_bits;
  size_t bytes_max;
};

txn::AsyncOr<DatedImage> LoadImage(ImageSource source, Timestamp ts);
// `ts` may be before or after that of `base`.
txn::AsyncOr<DatedImage> MoveImage(ImageSource source, DatedImage base, Timestamp ts);

}  // namespace graphdb::cluster::statement
