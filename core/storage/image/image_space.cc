#include "core/storage/image/image_space.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"

namespace graphdb::image {
namespace {

// The headers of blocks may take this much even if the memory is less.
constexpr size_t kFixedBytesAllowed = 1u << 20;

// So much is moved at once, which keeps the blocks of a column together and a step short.
size_t BytesPerMove(const ImageSpace& space) {
  constexpr size_t kMost = 32u << 20;
  return std::clamp<size_t>(space.memory_bytes / 4, 1, kMost);
}

absl::Status MoveToFiles(size_t bytes, env::CacheFiles& files, GraphImage* image) {
  const TableTest is_on_heap = [](const BlockTable& table) { return table.footprint().heap > 0; };
  const std::vector<BlockTable*> tables = image->EditTables(is_on_heap);
  env::Pager pager(files);
  absl::Status added;
  for (BlockTable* const table : tables) {
    GRAPHDB_COVER("image.paged_out");
    const size_t heap = table->footprint().heap;
    const size_t share = std::min(heap, bytes);
    if (added.ok()) added = table->PageOut(pager, heap - share);
    bytes -= share;
  }
  const absl::Status finished = pager.Finish();
  for (BlockTable* const table : tables) table->Settle();
  return finished.ok() ? added : finished;
}

}  // namespace

absl::Status FitImage(const ImageSpace& space, GraphImage* image) {
  const TableTest has_changed = [](const BlockTable& table) { return !table.settled(); };
  for (BlockTable* const table : image->EditTables(has_changed)) table->Settle();
  const Footprint used = image->footprint();
  if (used.memory() <= space.memory_bytes) return absl::OkStatus();
  constexpr absl::string_view kTooLarge = "the graph does not fit into query.read_cache";
  if (space.files == nullptr || used.fixed > std::max(space.memory_bytes, kFixedBytesAllowed)) {
    return absl::ResourceExhaustedError(kTooLarge);
  }
  const size_t excess = used.memory() - space.memory_bytes;
  absl::Status moved = MoveToFiles(excess + BytesPerMove(space), *space.files, image);
  if (absl::IsDataLoss(moved)) return moved;
  if (moved.ok() || image->footprint().memory() <= space.memory_bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(kTooLarge, ", and ", moved.message()));
}

bool MakeRoomForPages(const ImageSpace& space, GraphImage* image) {
  const Footprint used = image->footprint();
  return used.mapped > 0 && used.heap > space.memory_bytes / 2 &&
         MoveToFiles(BytesPerMove(space), *space.files, image).ok();
}

}  // namespace graphdb::image
