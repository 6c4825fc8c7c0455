// Reads images of the graph from the shards: a whole one, or one from another by the changes in
// between (rules R1, R2 and R4).
//
// Errors: those of ImagePages and of image::ImageEditor.
//
// Deterministic thread only. The pages are decoded on workers.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "core/cluster/read_cache/image_pages.h"
#include "core/storage/image/graph_image.h"
#include "core/storage/image/image_space.h"

namespace graphdb::cluster::read_cache {

// The state of the graph that an image shows.
struct ImageDate {
  Timestamp ts;
  Lineages lineages;
};

struct DatedImage : ImageDate {
  image::ImageRef image;
  uint64_t changed_bytes = 0;  // of the pages of changes that it was made with
};

image::ImageSpace SpaceForImages(const control::Context& context);
// Of the pages of changes that are held in memory together.
uint64_t ChangedBytesMax(const control::Context& context);

// The image has the properties `keys`, and no relationships yet.
txn::AsyncOr<DatedImage> LoadNodes(ImageSource source, Timestamp ts, graph::NameSet keys);
// Adds `more` to the scope of the image.
txn::AsyncOr<DatedImage> WidenImage(ImageSource source, DatedImage base, graph::ReadScope more);

// These read the journals. `ts` may be before or after that of `base`. kOutOfRange if the changes
// are too many or too old for that.
txn::AsyncOr<Pages> ReadJournals(ImageSource source, ImageDate base, Timestamp ts);
txn::AsyncOr<DatedImage> MoveImage(ImageSource source, DatedImage base, Timestamp ts);
// A later page overrides an earlier one.
txn::AsyncOr<image::ImageRef> ApplyChanges(const control::Context& context, image::ImageRef base,
                                           Pages changes);

// Moves an image forward that may be far behind, and checks it against the counts of the shards.
// Where the journals do not suffice and it `may_scan`, it finds the changes among all versions.
txn::AsyncOr<DatedImage> CatchUp(ImageSource source, DatedImage base, Timestamp ts, bool may_scan);

}  // namespace graphdb::cluster::read_cache
