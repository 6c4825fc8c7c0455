#include "core/cluster/statement/image_reader.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/image/image_editor.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/read_status.h"

namespace graphdb::cluster::statement {
namespace {

using Pages = std::vector<v1::ImagePage>;
using Editor = std::shared_ptr<image::ImageEditor>;

// A load reads this many shards at a time, which bounds its pages in memory.
constexpr Threshold kShardsLoadedAtOnce{"image-load-shards", 8};
// A new image leaves this fraction of the budget for growth, and changes may take as much.
constexpr size_t kSpareDivisor = 8;

// The pages of one part from all shards, round by round.
class PageReader {
 public:
  PageReader(txn::ShardClient& shards, v1::ReadRequest request, size_t shards_at_once,
             std::map<ShardId, std::string>* lineages)
      : shards_(shards),
        request_(std::move(request)),
        at_once_(shards_at_once),
        lineages_(lineages) {
    for (const shard::ShardEntry& entry : shards.map().shards()) open_.push_back({entry.shard, ""});
  }

  bool done() const { return open_.empty(); }

  txn::AsyncOr<Pages> Next() {
    std::vector<std::pair<ShardId, v1::ShardRequest>> requests(std::min(open_.size(), at_once_));
    for (size_t i = 0; i < requests.size(); ++i) {
      requests[i].first = open_[i].first;
      *requests[i].second.mutable_read() = request_;
      requests[i].second.mutable_read()->mutable_image()->set_from(open_[i].second);
    }
    std::vector<absl::StatusOr<v1::ShardResponse>> answers =
        co_await txn::SendAll(shards_, std::move(requests));
    Pages pages;
    for (absl::StatusOr<v1::ShardResponse>& answer : answers) {
      GRAPHDB_CO_RETURN_IF_ERROR(txn::ReadStatus(answer));
      const ShardId shard = open_.front().first;
      open_.pop_front();
      v1::ImagePage& page = pages.emplace_back(std::move(*answer->mutable_read()->mutable_image()));
      if (page.lineage().empty() ||
          lineages_->try_emplace(shard, page.lineage()).first->second != page.lineage()) {
        co_return absl::FailedPreconditionError("a shard cannot tell what has changed");
      }
      if (!page.resume().empty()) open_.emplace_back(shard, page.resume());
    }
    co_return pages;
  }

 private:
  txn::ShardClient& shards_;
  const v1::ReadRequest request_;
  const size_t at_once_;
  std::map<ShardId, std::string>* const lineages_;
  std::deque<std::pair<ShardId, std::string>> open_;  // with the position of the next page
};

absl::Status PutAll(image::ImageEditor& editor, const Pages& pages) {
  for (const v1::ImagePage& page : pages) GRAPHDB_RETURN_IF_ERROR(editor.PutNodes(page.nodes()));
  for (const v1::ImagePage& page : pages) {
    GRAPHDB_RETURN_IF_ERROR(editor.PutRelationships(page.relationships()));
  }
  return absl::OkStatus();
}

// The editor is freed on a worker too, with an image that it has not finished.
txn::AsyncOr<image::ImageRef> Finish(env::Workers* workers, env::Workers::Lane lane, Editor editor,
                                     Pages pages, absl::Status status) {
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
  while (true) {
    Completion<absl::StatusOr<image::ImageRef>> step = env::OnWorker(
        workers, lane, "image.finish", [&work, workers] { return work.Step(workers); });
    absl::StatusOr<image::ImageRef> image = co_await step;
    if (!image.ok() || *image != nullptr) co_return image;
  }
}

// One round of pages is decoded while the next is read.
Task<absl::Status> LoadPart(ImageSource source, v1::ImageRead::Part part,
                            image::ImageEditor* editor, DatedImage* dated) {
  v1::ReadRequest request;
  request.set_read_ts(dated->ts.value());
  request.mutable_image()->set_part(part);
  PageReader reader(source.shards, std::move(request), kShardsLoadedAtOnce(), &dated->lineages);
  for (Pages pages; !reader.done() || !pages.empty();) {
    Completion<absl::Status> decoded =
        env::OnWorker(source.workers, env::Workers::Lane::kBackground, "image.decode",
                      [editor, &pages] { return PutAll(*editor, std::exchange(pages, {})); });
    absl::StatusOr<Pages> next = co_await reader.Next();
    const absl::Status status = co_await decoded;
    GRAPHDB_CO_RETURN_IF_ERROR(status);
    GRAPHDB_CO_ASSIGN_OR_RETURN(pages, std::move(next));
  }
  co_return absl::OkStatus();
}

}  // namespace

txn::AsyncOr<DatedImage> LoadImage(ImageSource source, Timestamp ts) {
  Editor editor =
      std::make_shared<image::ImageEditor>(std::make_shared<image::GraphImage>(source.block_bits),
                                           source.bytes_max - source.bytes_max / kSpareDivisor);
  DatedImage dated;
  dated.ts = ts;
  absl::Status status = co_await LoadPart(source, v1::ImageRead::NODES, editor.get(), &dated);
  if (status.ok()) {
    status = co_await LoadPart(source, v1::ImageRead::RELATIONSHIPS, editor.get(), &dated);
  }
  txn::AsyncOr<image::ImageRef> finish =
      Finish(source.workers, env::Workers::Lane::kBackground, std::move(editor), {}, status);
  GRAPHDB_CO_ASSIGN_OR_RETURN(dated.image, co_await finish);
  co_return dated;
}

txn::AsyncOr<DatedImage> MoveImage(ImageSource source, DatedImage base, Timestamp ts) {
  base.changed_bytes = 0;
  if (ts == base.ts) co_return base;
  v1::ReadRequest request;
  request.set_read_ts(std::max(ts, base.ts).value());
  request.mutable_image()->set_part(v1::ImageRead::CHANGES);
  request.mutable_image()->set_since(std::min(ts, base.ts).value());
  request.mutable_image()->set_backward(ts < base.ts);
  Pages changes;
  for (PageReader reader(source.shards, request, SIZE_MAX, &base.lineages); !reader.done();) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(Pages pages, co_await reader.Next());
    for (v1::ImagePage& page : pages) {
      const size_t bytes = page.nodes().size() + page.relationships().size();
      base.changed_bytes += bytes;
      if (bytes > 0) changes.push_back(std::move(page));
    }
    if (base.changed_bytes > source.bytes_max / kSpareDivisor) {
      co_return absl::FailedPreconditionError("too much has changed");
    }
  }
  base.ts = ts;
  if (changes.empty()) co_return base;
  if (request.image().backward()) GRAPHDB_COVER("image.moved_backward");
  GRAPHDB_COVER("image.changed");
  txn::AsyncOr<image::ImageRef> finish =
      Finish(source.workers, env::Workers::Lane::kRead,
             std::make_shared<image::ImageEditor>(std::move(base.image), source.bytes_max),
             std::move(changes), absl::OkStatus());
  GRAPHDB_CO_ASSIGN_OR_RETURN(base.image, co_await finish);
  co_return base;
}

}  // namespace graphdb::cluster::statement
