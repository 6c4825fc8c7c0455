// Images of a MemoryGraph.
//
// Tests only; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cypher/api/query.h"
#include "core/cypher/testing/memory_graph.h"
#include "core/storage/image/image_space.h"

namespace graphdb::cypher {

// Applies the differences between two states to an image of the first.
absl::StatusOr<image::ImageRef> EditImage(image::ImageRef image, const GraphState& from,
                                          const GraphState& to, image::ImageSpace space = {});
absl::StatusOr<image::ImageRef> ImageOf(const GraphState& state, int block_bits = 1,
                                        image::ImageSpace space = {});

}  // namespace graphdb::cypher
