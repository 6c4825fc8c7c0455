#include "core/cluster/read_cache/image_reader.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/workers.h"
#include "core/storage/image/image_editor.h"
#include "core/txn/client/read_status.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::read_cache {
namespace {

using Editor = std::shared_ptr<image::ImageEditor>;

// Without files, a new image leaves this fraction of the budget for growth. Changes may take as
// much.
constexpr size_t kSpareDivisor = 8;

size_t ElementBytes(const v1::ImagePage& page) {
  return page.nodes().size() + page.relationships().size();
}

absl::Status PutAll(image::ImageEditor& editor, const Pages& pages) {
  for (const v1::ImagePage& page : pages) GRAPHDB_RETURN_IF_ERROR(editor.PutNodes(page.nodes()));
  for (auto page = pages.rbegin(); page != pages.rend(); ++page) {
    GRAPHDB_RETURN_IF_ERROR(editor.PutRelationships(page->relationships()));
  }
  return absl::OkStatus();
}

// The editor is freed on a worker too, with an image that it has not finished.
txn::AsyncOr<image::ImageRef> Finish(const control::Context& context, env::Workers::Lane lane,
                                     Editor editor, Pages pages, absl::Status status) {
  struct Work {
    absl::StatusOr<image::ImageRef> Step(env::Workers* on) {
      if (status.ok()) status = PutAll(*editor, std::exchange(pages, {}));
      while (status.ok()) {
        const absl::StatusOr<bool> done = editor->Step();
        status = done.status();
        if (done.value_or(false)) return std::exchange(editor, nullptr)->Take();
        if (status.ok() && on != nullptr && on->SliceIsOver()) return nullptr;
      }
      editor.reset();
      return status;
    }

    Editor editor;
    Pages pages;
    absl::Status status;
  };
  Work work{std::move(editor), std::move(pages), std::move(status)};
  const auto slice = [&work, workers = context.env.workers] { return work.Step(workers); };
  while (true) {
    absl::StatusOr<image::ImageRef> image;
    if (lane == env::Workers::Lane::kBackground) {
      image = co_await context.background.StepOnWorker("image.finish", slice);
    } else {
      image = co_await env::OnWorker(context.env.workers, lane, "image.finish", slice);
    }
    if (!image.ok() || *image != nullptr) co_return image;
  }
}

// One round of pages is decoded while the next is read. `since` is as in ImageRead.
Task<absl::Status> ScanPart(ImageSource source, v1::ImageRead::Part part, Timestamp since,
                            image::ImageEditor* editor, ImageDate* date) {
  v1::ReadRequest request;
  request.set_read_ts(date->ts.value());
  request.mutable_image()->set_part(part);
  request.mutable_image()->set_since(since.value());
  ImagePages reader(source, std::move(request), &date->lineages);
  for (Pages pages; !reader.done() || !pages.empty();) {
    const Instant admitted = co_await source.context.background.Admit();
    Completion<absl::Status> decoded =
        env::OnWorker(source.context.env.workers, env::Workers::Lane::kBackground, "image.decode",
                      [editor, &pages] { return PutAll(*editor, std::exchange(pages, {})); });
    absl::StatusOr<Pages> next = co_await reader.Next();
    const absl::Status status = co_await decoded;
    source.context.background.Charge(admitted);
    GRAPHDB_CO_RETURN_IF_ERROR(status);
    GRAPHDB_CO_ASSIGN_OR_RETURN(pages, std::move(next));
  }
  co_return absl::OkStatus();
}

Editor EditorForScan(const control::Context& context, image::ImageRef base, bool loads) {
  image::ImageSpace space = SpaceForImages(context);
  if (loads && space.files == nullptr) space.memory_bytes -= space.memory_bytes / kSpareDivisor;
  return std::make_shared<image::ImageEditor>(std::move(base), space, /*may_repeat=*/false);
}

// Gives `editor` the elements as of dated.ts, and returns `dated` with its image.
txn::AsyncOr<DatedImage> ScanParts(ImageSource source, DatedImage dated, Editor editor,
                                   image::ImageEditor::Needed parts, Timestamp since) {
  absl::Status status;
  if (parts.nodes) {
    status = co_await ScanPart(source, v1::ImageRead::NODES, since, editor.get(), &dated);
  }
  if (parts.relationships && status.ok()) {
    status = co_await ScanPart(source, v1::ImageRead::RELATIONSHIPS, since, editor.get(), &dated);
  }
  txn::AsyncOr<image::ImageRef> finish =
      Finish(source.context, env::Workers::Lane::kBackground, std::move(editor), {}, status);
  GRAPHDB_CO_ASSIGN_OR_RETURN(dated.image, co_await finish);
  co_return dated;
}

txn::AsyncOr<DatedImage> ScanChanges(ImageSource source, DatedImage base, Timestamp ts) {
  GRAPHDB_COVER("image.changes_scanned");
  const image::ImageEditor::Needed parts{true, base.image->scope.has_relationships()};
  const Timestamp since = std::exchange(base.ts, ts);
  Editor editor = EditorForScan(source.context, std::move(base.image), /*loads=*/false);
  return ScanParts(source, std::move(base), std::move(editor), parts, since);
}

struct ElementCounts {
  uint64_t nodes = 0;
  uint64_t relationships = 0;
};

// Counts only the relationships of `types`.
txn::AsyncOr<ElementCounts> CountOnShards(txn::ShardClient& shards, Timestamp ts,
                                          graph::NameSet types) {
  v1::ShardRequest request;
  request.mutable_read()->set_read_ts(ts.value());
  request.mutable_read()->add_counts();
  if (types.all) types.names = {""};
  for (const std::string& type : types.names) {
    v1::CountElements* const count = request.mutable_read()->add_counts();
    count->set_relationships(true);
    count->set_name(type);
  }
  txn::ShardRequests requests;
  for (const shard::ShardEntry& entry : shards.map().shards())
    requests.emplace_back(entry.shard, request);
  const txn::ShardAnswers answers = co_await txn::SendAll(shards, std::move(requests));
  ElementCounts counts;
  for (const absl::StatusOr<v1::ShardResponse>& answer : answers) {
    GRAPHDB_CO_RETURN_IF_ERROR(txn::ReadStatus(answer));
    const auto& found = answer->read().counts();
    if (found.size() != request.read().counts_size()) {
      co_return absl::OutOfRangeError("a shard has no counts");
    }
    counts.nodes += found[0];
    for (int i = 1; i < found.size(); ++i) counts.relationships += found[i];
  }
  co_return counts;
}

}  // namespace

image::ImageSpace SpaceForImages(const control::Context& context) {
  return {context.options.read_cache_bytes, context.env.cache_files};
}

uint64_t ChangedBytesMax(const control::Context& context) {
  return context.options.read_cache_bytes / kSpareDivisor;
}

txn::AsyncOr<DatedImage> LoadNodes(ImageSource source, Timestamp ts, graph::NameSet keys) {
  auto empty = std::make_shared<image::GraphImage>(source.context.options.tuning.image_block_bits);
  empty->scope = {std::move(keys)};
  return ScanParts(source, {{ts, {}}, nullptr},
                   EditorForScan(source.context, std::move(empty), /*loads=*/true), {.nodes = true},
                   Timestamp());
}

txn::AsyncOr<DatedImage> WidenImage(ImageSource source, DatedImage base, graph::ReadScope more) {
  Editor editor = EditorForScan(source.context, std::move(base.image), /*loads=*/true);
  const image::ImageEditor::Needed parts = editor->Widen(more);
  if (parts.nodes) GRAPHDB_COVER("image.columns_added");
  return ScanParts(source, std::move(base), std::move(editor), parts, Timestamp());
}

txn::AsyncOr<Pages> ReadJournals(ImageSource source, ImageDate base, Timestamp ts) {
  v1::ReadRequest request;
  request.set_read_ts(std::max(ts, base.ts).value());
  request.mutable_image()->set_part(v1::ImageRead::CHANGES);
  request.mutable_image()->set_since(std::min(ts, base.ts).value());
  request.mutable_image()->set_backward(ts < base.ts);
  Pages changes;
  uint64_t bytes = 0;
  for (ImagePages reader(source, request, &base.lineages); !reader.done();) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(Pages pages, co_await reader.Next());
    for (v1::ImagePage& page : pages) bytes += ElementBytes(changes.emplace_back(std::move(page)));
    if (bytes > ChangedBytesMax(source.context))
      co_return absl::OutOfRangeError("too much has changed");
  }
  co_return changes;
}

txn::AsyncOr<image::ImageRef> ApplyChanges(const control::Context& context, image::ImageRef base,
                                           Pages changes) {
  return Finish(context, env::Workers::Lane::kRead,
                std::make_shared<image::ImageEditor>(std::move(base), SpaceForImages(context),
                                                     /*may_repeat=*/true),
                std::move(changes), absl::OkStatus());
}

txn::AsyncOr<DatedImage> MoveImage(ImageSource source, DatedImage base, Timestamp ts) {
  base.changed_bytes = 0;
  if (ts == base.ts) co_return base;
  GRAPHDB_CO_ASSIGN_OR_RETURN(Pages changes, co_await ReadJournals(source, base, ts));
  const bool backward = ts < std::exchange(base.ts, ts);
  if (changes.empty()) co_return base;
  for (const v1::ImagePage& page : changes) base.changed_bytes += ElementBytes(page);
  if (backward) GRAPHDB_COVER("image.moved_backward");
  GRAPHDB_COVER("image.changed");
  auto apply = ApplyChanges(source.context, std::move(base.image), std::move(changes));
  GRAPHDB_CO_ASSIGN_OR_RETURN(base.image, co_await apply);
  co_return base;
}

// A scan finds every change except a deletion that has been collected. The image therefore has all
// live elements, and equal counts prove that it has no others.
txn::AsyncOr<DatedImage> CatchUp(ImageSource source, DatedImage base, Timestamp ts, bool may_scan) {
  if (ts <= base.ts) co_return absl::FailedPreconditionError("it is newer than the database");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ElementCounts counts,
                              co_await CountOnShards(source.shards, ts, base.image->scope.types));
  absl::StatusOr<DatedImage> moved = co_await MoveImage(source, base, ts);
  if (absl::IsOutOfRange(moved.status()) && may_scan && source.shards.features().large_queries) {
    moved = co_await ScanChanges(source, std::move(base), ts);
  }
  if (!moved.ok() || GRAPHDB_MUTANT("rule-R4.compares-counts")) co_return moved;
  const image::GraphImage& image = *moved->image;
  if (image.nodes.live() != counts.nodes || image.relationships.live() != counts.relationships) {
    co_return absl::FailedPreconditionError("it has missed changes");
  }
  co_return moved;
}

}  // namespace graphdb::cluster::read_cache
