#include "core/cluster/read_cache/image_file.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/env/workers.h"
#include "core/storage/image/image_codec.h"

namespace graphdb::cluster::read_cache {
namespace {

constexpr int64_t kPausesPerSave = 10;  // times its duration
constexpr Duration kPauseAfterFailedSave = Duration::Seconds(60);
constexpr Duration kAppendPeriod = Duration::Seconds(1);
// The image is written again when its changes amount to this fraction of it.
constexpr uint64_t kChangesDivisor = 32;
constexpr uint64_t kChangedBytesAllowed = 64u << 10;
constexpr uint64_t kBytesPerSavedChanges = 64;  // what even an empty record counts as

// Calls `step` on workers until it returns true or an error, within the budget for background work.
template <typename Step>
Task<absl::Status> RepeatOnWorker(const control::Context& context, const char* kind, Step& step) {
  const auto slice = [workers = context.env.workers, &step] {
    absl::StatusOr<bool> done = step();
    while (!done.value_or(true) && (workers == nullptr || !workers->SliceIsOver())) done = step();
    return done;
  };
  for (bool done = false; !done;) {
    auto job = context.background.StepOnWorker(kind, slice);
    GRAPHDB_CO_ASSIGN_OR_RETURN(done, co_await job);
  }
  co_return absl::OkStatus();
}

std::string TitleOfFile(const control::Context& context, const std::string& origin) {
  return absl::StrCat("read cache ", image::kImageLayout, " ",
                      context.options.tuning.image_block_bits, " ", origin);
}

// Reads a file, one record at a time.
struct FileDecoder {
  absl::StatusOr<bool> operator()() {
    const absl::StatusOr<std::string> record = records.Read();
    if (blocks.done()) return record.ok() ? AddChanges(*record) : true;
    GRAPHDB_RETURN_IF_ERROR(record.status());
    GRAPHDB_RETURN_IF_ERROR(date.lineages.empty() ? AddHead(*record) : blocks.Add(*record));
    return false;
  }
  absl::Status AddHead(absl::string_view record) {
    image::Archive in(record);
    std::string found;
    in(found, date.ts, date.lineages);
    if (in.ok() && found == title) return absl::OkStatus();
    return absl::FailedPreconditionError("it belongs to another store, history or release");
  }
  absl::StatusOr<bool> AddChanges(absl::string_view record) {
    image::Archive in(record);
    v1::ImagePage page;
    in(date.ts, *page.mutable_nodes(), *page.mutable_relationships());
    if (!in.ok()) return absl::DataLossError("a record of changes is malformed");
    changed_bytes += kBytesPerSavedChanges + record.size();
    if (page.ByteSizeLong() > 0 && !GRAPHDB_MUTANT("rule-R4.applies-saved-changes")) {
      GRAPHDB_COVER("image.saved_changes_read");
      changes.push_back(std::move(page));
    }
    return false;
  }

  std::string title;
  SavedRecords records;
  image::ImageDecoder blocks;
  ImageDate date = {};
  Pages changes = {};
  uint64_t changed_bytes = 0;
};

}  // namespace

bool ImageFile::readable() const {
  const env::CacheFiles* const files = context_.env.cache_files;
  return files != nullptr && !busy_ && files->saved_bytes() > 0;
}

txn::AsyncOr<DatedImage> ImageFile::Read(std::string origin) {
  busy_ = true;
  absl::StatusOr<DatedImage> read = co_await Decode(std::move(origin));
  if (read.ok() && discarded_) read = absl::FailedPreconditionError("it has been discarded");
  if (!read.ok()) discarded_ = true;
  EndOperation();
  co_return read;
}

txn::AsyncOr<DatedImage> ImageFile::Decode(std::string origin) {
  const auto bits = static_cast<int>(context_.options.tuning.image_block_bits);
  FileDecoder decoder{TitleOfFile(context_, origin), SavedRecords(context_.env.cache_files),
                      image::ImageDecoder(bits, SpaceForImages(context_))};
  const auto step = [&decoder] {
    absl::StatusOr<bool> done = decoder();
    if (!done.ok()) decoder.blocks.Take();  // frees it on the worker
    return done;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.restore", step));
  DatedImage dated{decoder.date, nullptr};
  auto apply = ApplyChanges(context_, decoder.blocks.Take(), std::move(decoder.changes));
  GRAPHDB_CO_ASSIGN_OR_RETURN(dated.image, co_await apply);
  content_ = {decoder.date, dated.image->has_relationships, decoder.changed_bytes, decoder.records};
  co_return dated;
}

void ImageFile::Follow(const DatedImage& newest, const std::string& origin) {
  const Instant begun = context_.env.clock.Monotonic();
  if (context_.env.cache_files == nullptr || busy_ || begun < next_append_) return;
  const image::Footprint size = newest.image->footprint();
  const uint64_t changed_bytes_max =
      std::max(kChangedBytesAllowed,
               std::min(ChangedBytesMax(context_), (size.heap + size.mapped) / kChangesDivisor));
  const bool has_grown =
      content_.has_value() && content_->has_relationships != newest.image->has_relationships;
  if (content_.has_value() && !has_grown && content_->changed_bytes <= changed_bytes_max) {
    if (newest.ts <= content_->date.ts) return;
    busy_ = true;
    next_append_ = begun + kAppendPeriod;
    Spawn(AppendChanges(*content_, newest.ts), [this](const absl::Status&) { EndOperation(); });
    return;
  }
  // The columns that were dropped would still be missing when there is space again.
  if ((begun < next_write_ && !has_grown) || newest.image->lacked_space) return;
  busy_ = true;
  Spawn(Write(newest, origin), [this, begun](const absl::Status& status) {
    const Instant now = context_.env.clock.Monotonic();
    next_write_ = now + (now - begun) * kPausesPerSave;
    if (!status.ok()) {
      context_.env.log.Log(env::LogLevel::kWarning, "read_cache",
                           absl::StrCat("the read cache is not saved: ", status.message()));
      next_write_ = next_write_ + kPauseAfterFailedSave;
      discarded_ = true;
    }
    EndOperation();
  });
}

Task<absl::Status> ImageFile::Write(DatedImage newest, std::string origin) {
  content_.reset();
  const auto kept = transactions_.KeepJournals(newest.ts);  // for the first AppendChanges
  Content content{newest, newest.image->has_relationships, 0,
                  SavedRecords(context_.env.cache_files)};
  std::string title = TitleOfFile(context_, origin);
  std::optional<image::ImageEncoder> encoder;
  const auto step = [&]() -> absl::StatusOr<bool> {
    absl::StatusOr<std::string> record = std::string();
    if (encoder.has_value()) {
      record = encoder->Next();
    } else {
      image::Archive out(&*record);
      out(title, newest.ts, newest.lineages);
      encoder.emplace(*newest.image);
    }
    const absl::Status status = record.ok() ? content.records.Write(*record) : record.status();
    if (status.ok() && !encoder->done()) return false;
    encoder.reset();  // these two may be the last owners of the blocks
    newest.image.reset();
    GRAPHDB_RETURN_IF_ERROR(status);
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.save", step));
  GRAPHDB_COVER("image.saved");
  content_ = std::move(content);
  co_return absl::OkStatus();
}

Task<absl::Status> ImageFile::AppendChanges(Content content, Timestamp ts) {
  const ImageSource source{context_, transactions_.client()};
  const absl::StatusOr<Pages> pages = co_await ReadJournals(source, content.date, ts);
  if (!absl::IsUnavailable(pages.status())) content_.reset();
  GRAPHDB_CO_RETURN_IF_ERROR(pages.status());
  const auto step = [&]() -> absl::StatusOr<bool> {
    std::string nodes;
    std::string relationships;
    for (const v1::ImagePage& page : *pages) {
      nodes += page.nodes();
      if (content.has_relationships) relationships += page.relationships();
    }
    std::string record;
    image::Archive out(&record);
    out(ts, nodes, relationships);
    content.date.ts = ts;
    content.changed_bytes += kBytesPerSavedChanges + record.size();
    GRAPHDB_RETURN_IF_ERROR(content.records.Write(record));
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.save", step));
  content_ = std::move(content);
  co_return absl::OkStatus();
}

void ImageFile::Discard() {
  if (!busy_ && !readable() && !content_.has_value()) return;
  discarded_ = true;
  if (!busy_) EndOperation();
}

void ImageFile::EndOperation() {
  busy_ = discarded_;
  if (!discarded_) return;
  content_.reset();
  Spawn(Remove(), [this] { busy_ = discarded_ = false; });
}

Task<void> ImageFile::Remove() {
  const auto step = [files = context_.env.cache_files]() -> absl::StatusOr<bool> {
    files->RemoveSaved();
    return true;
  };
  (void)co_await RepeatOnWorker(context_, "image.remove", step);
}

}  // namespace graphdb::cluster::read_cache
