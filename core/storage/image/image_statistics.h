// The planner's statistics of an image. Degrees are counted, and values are sampled.
//
// Pure function; thread-safe.
#pragma once

#include "core/graph/statistics.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::image {

graph::GraphStatistics StatisticsOf(const GraphImage& image);

}  // namespace graphdb::image
