// Changes to an image that no commit would conflict with, given the visits of a statement (rule
// R3). The statement must have the same result after all of them at once.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/cluster/read_cache/image_pages.h"
#include "core/env/random.h"
#include "core/storage/image/graph_image.h"
#include "core/txn/client/graph_transaction.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {

// Makes about half of the possible changes: it deletes, adds and rewrites relationships of the
// types R and S, and rewrites nodes. The image has the nodes 1 to `nodes`; one more may be added.
v1::ImagePage DrawUnvisitedChanges(const image::GraphImage& image, uint64_t nodes,
                                   const txn::Visited& visited, Random& rng);

absl::StatusOr<image::ImageRef> WithChanges(image::ImageRef image,
                                            const cluster::read_cache::Pages& pages);

}  // namespace graphdb::sim
